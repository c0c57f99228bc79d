/**
 * Clients read from the follower in their rack (KIP-392), and neither stall, skip nor repeat when it fails. Broker 1 leads,
 * and each client has its own topic. A client that stays with a failed follower does so for five minutes or more.
 */
import { spawn } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { Producer } from '@millrace/producer-client'
import { afterAll, beforeAll, expect, it } from 'vitest'
import type { ClusterOptions } from '../rig/cluster.ts'
import { installedMain } from '../rig/installed-main.ts'
import { PATIENT } from '../rig/patient-settings.ts'
import { BYTES_OUT, FOLLOWER_BYTES_OUT, startRackCluster } from '../rig/rack-cluster.ts'
import { WAIT_MS } from '../rig/time-limits.ts'
import { installRackClients, type RackCommand } from './rack-client.ts'

const RACK = 'rack-2'
const PATIENCE = { timeout: WAIT_MS, interval: 500 }
const SETTINGS = { ...PATIENT, shards: 2, 'offsets.topic.num.partitions': 1 }
const RACK_AWARE = { 'replica.selector.class': 'org.apache.kafka.common.replica.RackAwareReplicaSelector' }
/** They would wait for a dead follower, so they read from the leader unless the selector is set. */
const KEPT_AT_LEADER = ['kcat', 'kafkajs']
/** The load lasts 15 s, in which @platformatic/kafka asks the leader again at least twice. */
const LOAD = { records: 60, pauseMs: 250 }

const millrace = installedMain()
const folder = mkdtempSync(join(tmpdir(), 'millrace-rack-clients-'))
let commands: Readonly<Record<string, RackCommand>>
beforeAll(async () => {
  commands = await installRackClients(folder, millrace)
})
afterAll(() => rmSync(folder, { recursive: true }))

function startReader(running: AsyncDisposableStack, [program, ...args]: readonly string[]): string[] {
  const lines: string[] = []
  const child = spawn(program!, args, { stdio: ['ignore', 'pipe', 'ignore'] })
  createInterface(child.stdout).on('line', (line) => lines.push(line))
  child.on('exit', (code) => lines.push(`the client exited with ${code}`))
  running.defer(() => void child.kill('SIGKILL'))
  return lines
}

async function startReaders(
  running: AsyncDisposableStack,
  clients: readonly string[],
  options: ClusterOptions = {},
) {
  const racks = running.use(
    await startRackCluster({ ...options, settings: { ...SETTINGS, ...options.settings } }),
  )
  const { cluster } = racks
  const bootstrap = `127.0.0.1:${cluster.node(1).publicPort}`
  const [admin, producer] = [running.use(cluster.admin()), running.use(new Producer({ bootstrap }))]
  await admin.createTopics(clients.map((name) => ({ name, assignments: [[1, 2, 3]] })))
  // A failover of their coordinator could make the members of groups repeat records.
  await admin.listGroupOffsets('kafkajs')
  await admin.alterPartitionReassignments([{ topic: '__consumer_offsets', partition: 0, replicas: [1, 3] }])
  const read = new Map(
    clients.map((name) => [name, startReader(running, commands[name]!(bootstrap, name, RACK))]),
  )
  const sent: string[] = []
  const send = async (step: string): Promise<void> => {
    const value = `${sent.length} ${step}`
    sent.push(value)
    await Promise.all(clients.map((topic) => producer.send(topic, { value })))
  }
  const bytes = (broker: number, metric: string): Promise<number[]> =>
    Promise.all(clients.map((topic) => racks.counter(broker, metric, topic)))
  const expectRead = async (step: string, judged = clients): Promise<void> => {
    await send(step)
    const differing = () =>
      judged.map((name) => [name, read.get(name)!]).filter(([, lines]) => String(lines) !== String(sent))
    await expect
      .poll(differing, { ...PATIENCE, message: `${sent.length} records, the last "${step}"` })
      .toEqual([])
  }
  return {
    cluster,
    expectRead,
    async expectAtFollower(judged = clients): Promise<void> {
      const before = await bytes(2, FOLLOWER_BYTES_OUT)
      const elsewhere = async (): Promise<string[]> => {
        await send('near')
        const now = await bytes(2, FOLLOWER_BYTES_OUT)
        return clients.filter((name, i) => judged.includes(name) && now[i] === before[i])
      }
      await expect.poll(elsewhere, PATIENCE).toEqual([])
    },
    /** @returns for each client, the percentage of a steady load that it reads from the follower */
    async measureShares(): Promise<Record<string, number>> {
      const count = () => Promise.all([bytes(1, BYTES_OUT), bytes(2, FOLLOWER_BYTES_OUT)])
      const before = await count()
      for (let i = 0; i < LOAD.records; i++) await Promise.all([send('load'), delay(LOAD.pauseMs)])
      await expectRead('loaded')
      const [far, near] = (await count()).map((after, side) => after.map((sum, i) => sum - before[side]![i]!))
      return Object.fromEntries(
        clients.map((name, i) => [name, Math.round((100 * near![i]!) / (near![i]! + far![i]!))]),
      )
    },
    async moveTo(replicas: number[]): Promise<void> {
      await admin.alterPartitionReassignments(clients.map((topic) => ({ topic, partition: 0, replicas })))
      await expect.poll(() => admin.listPartitionReassignments(), PATIENCE).toEqual([])
    },
  }
}

it('by default, clients read from their rack, continue when the follower is killed, and return to it', async () => {
  await using running = new AsyncDisposableStack()
  const clients = Object.keys(commands)
  const redirected = clients.filter((name) => !KEPT_AT_LEADER.includes(name))
  const readers = await startReaders(running, clients)
  await readers.expectRead('first')
  await readers.expectAtFollower(redirected)
  const before = await readers.measureShares()
  await readers.cluster.node(2).kill()
  await readers.expectRead('killed')
  await readers.cluster.startAll()
  await readers.expectRead('restarted')
  await readers.expectAtFollower(redirected)
  const after = await readers.measureShares()
  console.table(
    Object.fromEntries(
      clients.map((name) => [name, { '% from its rack': before[name], '% after the restart': after[name] }]),
    ),
  )
  for (const shares of [before, after])
    expect(redirected.filter((name) => !(shares[name]! >= 80))).toEqual([])
})

it('with the selector set, all clients leave a follower that is moved or cut off, and return to it', async () => {
  await using running = new AsyncDisposableStack()
  const clients = Object.keys(commands)
  const readers = await startReaders(running, clients, { proxied: true, settings: RACK_AWARE })
  const { cluster } = readers
  const allBut = (...names: readonly string[]): string[] => clients.filter((name) => !names.includes(name))
  await readers.expectRead('first')
  await readers.expectAtFollower()
  await readers.moveTo([1, 3])
  await readers.expectRead('moved')
  await readers.moveTo([1, 2, 3])
  await readers.expectAtFollower()
  cluster.isolate(cluster.node(2))
  await readers.expectRead('cut off')
  cluster.heal()
  // kafkajs may stall when it is sent to a broker that has just come back, so it is not judged from here on.
  await readers.expectAtFollower(allBut('kafkajs'))
  await cluster.node(2).kill()
  await readers.expectRead('killed', allBut(...KEPT_AT_LEADER))
  await cluster.startAll()
  await readers.expectRead('restarted', allBut('kafkajs'))
})
