/** Folders in which `__transaction_state` and other partitions are from different moments, as in a copy of a running broker. */
import { cpSync, mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Cluster } from '@millrace/client'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { WAIT_MS } from '../../../test/rig/time-limits.ts'
import { sampledTests } from '../../../test/rig/volume.ts'
import { RawProducer } from '../../testkit/test/transactions/raw-producer.ts'
import { Admin, Consumer, startServer } from '../src/index.ts'
import { callCli } from './run-cli.ts'

const STATE = '__transaction_state-0'
const DATA = ['orders-0', '__consumer_offsets-0']
const root = mkdtempSync(join(tmpdir(), 'millrace-repair-'))
const live = join(root, 'live')
let copies = 0

/** Its producer, unlike a client, does not retry a refused epoch. */
async function start(folder: string) {
  const server = await startServer({
    settings: {
      'log.dirs': folder,
      listeners: '127.0.0.1:0',
      shards: 0,
      'offsets.topic.num.partitions': 1,
      'transaction.state.log.num.partitions': 1,
      'log.dir.reserve.bytes': 0,
    },
  })
  const { bootstrap } = server
  const cluster = new Cluster({ bootstrap, wire: 'kafka', allowAutoTopicCreation: false })
  const producer = new RawProducer({ sleep }, cluster, 'payments')
  return {
    bootstrap,
    cluster,
    producer,
    async write(value: string, committedOffset: number): Promise<void> {
      expect(await producer.produce('orders', 0, value, 12)).toBe('NONE')
      const topics = [{ name: 'orders', partitions: [{ partitionIndex: 0, committedOffset }] }]
      await producer.ask('TxnOffsetCommit', { ...producer.identity, groupId: 'g', topics }, 5, 'g')
    },
    async commit(): Promise<void> {
      expect(await producer.end(true, 5)).toBe('NONE')
      await vi.waitFor(async () => expect(await producer.state()).toBe('CompleteCommit'), WAIT_MS)
    },
    async [Symbol.asyncDispose]() {
      cluster.close()
      await server.close()
    },
  }
}

function keep(moment: string): void {
  for (const name of [STATE, ...DATA]) cpSync(join(live, name), join(root, moment, name), { recursive: true })
}

function dropLastBatch(path: string): void {
  const bytes = readFileSync(path)
  let last = 0
  for (let at = 0; at < bytes.length; at += 12 + bytes.readInt32BE(at + 8)) last = at
  truncateSync(path, last)
}

/** Without checkpoints, no log is known to lack records. */
function mixed(stateMoment: string, dataMoment: string): string {
  const folder = join(root, `copy-${copies++}`)
  cpSync(live, folder, { recursive: true })
  for (const name of ['recovery-point-offset-checkpoint', 'replication-offset-checkpoint'])
    for (const suffix of ['', '.copy']) rmSync(join(folder, name + suffix))
  // The broker's own mark is valid only with its recovery points.
  writeFileSync(join(folder, '.kafka_cleanshutdown'), '{"version":0}')
  for (const name of [STATE, ...DATA]) {
    rmSync(join(folder, name), { recursive: true })
    cpSync(join(root, name === STATE ? stateMoment : dataMoment, name), join(folder, name), {
      recursive: true,
    })
  }
  return folder
}

async function repair(folder: string, ...flags: string[]): Promise<string> {
  const { code, stdout, stderr } = await callCli(['log', 'repair', folder, ...flags])
  expect(code, stderr).toBe(0)
  return stdout
}

/** Commits `z` with a new producer. @returns the group's stable offset before that, and all committed values after it */
async function resume(folder: string): Promise<[number, string]> {
  await using node = await start(folder)
  await node.producer.init()
  const asked = { groupId: 'g', topics: null, requireStable: true }
  const { topics } = await node.producer.ask('OffsetFetch', asked, 7, 'g')
  await node.write('z', 0)
  await node.commit()
  await using consumer = new Consumer({ bootstrap: node.bootstrap })
  let values = ''
  for await (const { value } of consumer.read('orders', { from: 'earliest', until: 'end' }))
    values += String(value)
  return [topics[0]?.partitions[0]?.committedOffset ?? -1, values]
}

beforeAll(async () => {
  await using node = await start(live)
  await using admin = new Admin({ bootstrap: node.bootstrap })
  await admin.createTopics([{ name: 'orders', partitions: 1 }])
  await admin.alterGroupOffsets('g', [{ topic: 'orders', partition: 0, offset: 0 }])
  await new RawProducer({ sleep }, node.cluster, 'other').init()
  keep('before')
  await node.producer.init()
  for (const [index, value] of ['a', 'b', 'c', 'd'].entries()) {
    await node.write(value, index + 1)
    keep(`${value} open`)
    await node.commit()
    keep(`${value} done`)
  }
  // The older protocol keeps the epoch from one transaction to the next.
  for (const value of ['e', 'f']) {
    const { transactionalId, producerId, producerEpoch } = node.producer
    const added = {
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: producerId,
      v3AndBelowProducerEpoch: producerEpoch,
      v3AndBelowTopics: [{ name: 'orders', partitions: [0] }],
    }
    await node.producer.ask('AddPartitionsToTxn', added, 3)
    expect(await node.producer.produce('orders', 0, value, 9)).toBe('NONE')
    keep(`${value} open`)
    expect(await node.producer.end(value === 'f', 3)).toBe('NONE')
    await vi.waitFor(async () => expect(await node.producer.state()).toContain('Complete'), WAIT_MS)
  }
  keep('f decided')
  dropLastBatch(join(root, 'f decided', STATE, `${'0'.repeat(20)}.log`))
  expect(await node.producer.produce('orders', 0, 'g', 12)).toBe('NONE')
  keep('g open')
})
afterAll(() => rmSync(root, { recursive: true }))

sampledTests(1, [
  ['a done', 'd done', 'payments would be reset', 4, 'abcdz'],
  ['before', 'b open', 'No coordinator knows producer', 1, 'az'],
  ['b done', 'b open', '__consumer_offsets-0 from offset 3 would be committed', 2, 'abz'],
  ['f decided', 'e open', 'orders-0 from offset 8 would be aborted', 4, 'abcdz'],
  ['f open', 'e open', 'orders-0 from offset 8 would be aborted', 4, 'abcdz'],
  ['f decided', 'g open', 'orders-0 from offset 12 would be aborted', 4, 'abcdfz'],
])(
  'a transactional id works at once, and nothing hangs, with its state from "%s" and partitions from "%s"',
  async (stateMoment, dataMoment, line, offset, values) => {
    const folder = mixed(stateMoment, dataMoment)
    expect(await repair(folder)).toContain(line)
    expect(await repair(folder, '--execute')).toContain('may be partial')
    expect(await repair(folder)).toContain('No log is known to lack records')
    expect(await resume(folder)).toEqual([offset, values])
  },
)

test('a state that also ends below its recovery point is repaired in the same run', async () => {
  const folder = mixed('a done', 'd open')
  const checkpoint = 'recovery-point-offset-checkpoint'
  cpSync(join(live, checkpoint), join(folder, checkpoint))
  expect(await repair(folder, '--execute')).toContain(`${STATE} lacks offsets`)
  expect(await resume(folder)).toEqual([3, 'abcz'])
})

test.each(['b open', 'b done', 'e open', 'f open'])(
  'logs that are all from "%s" need no repair',
  async (moment) => {
    expect(await repair(mixed(moment, moment), '--execute')).toBe('No log is known to lack records.\n')
  },
)

test('a decided commit of the older protocol still reaches a partition that lacks only its marker', async () => {
  const folder = mixed('f decided', 'f open')
  expect(await repair(folder, '--execute')).toBe('No log is known to lack records.\n')
  expect(await resume(folder)).toEqual([4, 'abcdfz'])
})
