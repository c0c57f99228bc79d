/** Other people's clients keep a fetch session with us (KIP-227), and read through it what their requests no longer name. */
import { spawn } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { Admin } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import type { RequestOf } from '@millrace/protocol'
import { startEmbeddedServer } from '@millrace/server'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { requestChannel, type ServedRequest } from '../../packages/net/src/index.ts'
import { type Commands, installClients } from './group-client.ts'

const PARTITIONS = 50

const folder = mkdtempSync(join(tmpdir(), 'millrace-session-clients-'))
let commands: Commands
beforeAll(async () => void (commands = await installClients(folder)))
afterAll(() => rmSync(folder, { recursive: true }))

it.each(['Java', 'franz-go'] as const)('%s names only the partitions that change', async (client) => {
  await using server = await startEmbeddedServer()
  const { bootstrap } = server
  await using admin = new Admin({ bootstrap })
  await using producer = new Producer({ bootstrap })
  await admin.createTopics([{ name: 'flights', partitions: PARTITIONS }])
  using running = new DisposableStack()
  const fetches: RequestOf<'Fetch'>[] = []
  const onRequest = (message: unknown): void => {
    const { request } = message as ServedRequest
    if (request.api === 'Fetch') fetches.push(request.body)
  }
  requestChannel.subscribe(onRequest)
  running.defer(() => requestChannel.unsubscribe(onRequest))
  const [program, ...given] = commands[client]
  const member = spawn(program!, [...given, bootstrap, 'readers', 'classic', 'flights', ''], {
    stdio: ['ignore', 'pipe', 'ignore'],
  })
  running.defer(() => void member.kill('SIGKILL'))
  const lines: string[] = []
  createInterface(member.stdout).on('line', (line) => lines.push(line))
  const deliver = async (value: string, partition: number): Promise<void> => {
    await producer.send('flights', { value, partition })
    await expect.poll(() => lines).toContain(value)
  }

  for (let partition = 0; partition < PARTITIONS; partition++) await deliver(`first-${partition}`, partition)
  fetches.length = 0
  for (const partition of [3, 40, 3, 17]) await deliver(`later-${lines.length}`, partition)
  const named = fetches.map(({ topics }) => topics.flatMap(({ partitions }) => partitions).length)
  expect(fetches.filter(({ sessionEpoch }) => sessionEpoch <= 0)).toEqual([])
  expect(Math.max(...named)).toBeGreaterThan(0)
  expect(Math.max(...named)).toBeLessThan(5)
})
