import type { Logger } from '@millrace/base'
import { Admin } from '@millrace/client'
import { expect, it } from 'vitest'
import { type Simulation, simulate } from '../../src/index.ts'

const config = {
  'allow.insecure': true,
  'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT',
  'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256',
  'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-256',
  'sasl.node.username': 'node',
  'sasl.node.password': 'of-node',
  'initial.user.name': 'first',
  'initial.user.password': 'of-first',
  'metadata.log.max.snapshot.interval.ms': 1000,
}

function adminOf({ bootstrap }: Simulation, username: string, mechanism: 'plain' | 'scram-sha-256'): Admin {
  return new Admin({ bootstrap, sasl: { mechanism, username, password: `of-${username}` } })
}

async function run(): Promise<string[]> {
  const lines: string[] = []
  const note = (_fields: object, message: string): void => void lines.push(`${Date.now()} ${message}`)
  const log: Logger = { debug() {}, info: note, warn: note, error: note, child: () => log }
  await simulate({ seed: 1, brokers: 2, controllers: 3, config, log }, async (sim) => {
    await using first = adminOf(sim, 'first', 'scram-sha-256')
    await first.setScramUsers([{ name: 'second', password: 'of-second' }])
    await using second = adminOf(sim, 'second', 'plain')
    await sim.kill(2)
    await second.deleteScramUsers(['first'])
    await expect(first.listTopics()).rejects.toMatchObject({ name: 'AuthenticationError' })
    await sim.sleep(3000)
    // Broker 2 has missed the deletion. Every node starts again, and a new controller becomes active.
    for (const id of [101, 102, 103, 1]) await sim.kill(id)
    const restarts = Promise.all([2, 101, 102, 103, 1].map((id) => sim.restart(id)))
    await using returning = adminOf(sim, 'first', 'plain')
    await expect(returning.listTopics()).rejects.toMatchObject({ name: 'AuthenticationError' })
    await restarts
    expect(await second.describeScramUsers(null)).toMatchObject([{ name: 'second' }])
  })
  return lines
}

it('the first user is stored once and stays deleted, and a run with logins repeats exactly', async () => {
  const lines = await run()
  expect(lines.filter((line) => line.endsWith('the first user is stored'))).toHaveLength(1)
  expect(lines.filter((line) => line.includes('snapshot'))).not.toEqual([])
  expect(await run()).toEqual(lines)
})
