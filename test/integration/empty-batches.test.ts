/**
 * Logs with consecutive and trailing empty batches, as compaction in 0.2.0 left them. Every client reads each record
 * once, and then goes idle.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { LeaderEpoch, Offset } from '@millrace/base'
import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { CompressionType, buildEmptyBatch, RecordBatchBuilder, RecordBatchView } from '@millrace/record'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { BrokerProcess } from '../rig/broker-process.ts'
import { groupClients, GroupMember, kafkaGo } from '../rig/group-member.ts'
import { RawConnection } from '../rig/raw-connection.ts'
import { WAIT_MS } from '../rig/time-limits.ts'
import { findKafkaPython, runTool } from '../rig/tool.ts'

const PATIENCE = { timeout: WAIT_MS, interval: 100 }
/** The batches of each partition: a letter is a record, a number an empty batch of so many offsets. */
const LOGS = [
  ['a', 1, 2, 1, 'b'],
  [1, 1, 'c', 'd', 1, 2],
  [2, 1],
  ['e', 500],
] as const
const ENDS = [6, 7, 3, 501]
const CLIENTS = [
  ...groupClients.filter(({ name }) => ['kcat', 'kafkajs', 'kafka-python'].includes(name)),
  kafkaGo,
]
const TOPICS = ['old', ...CLIENTS.map(({ name }) => name)]

let broker: BrokerProcess
beforeAll(async () => {
  broker = await BrokerProcess.start({ config: { 'offsets.topic.num.partitions': 1 } })
  await using admin = new Admin({ bootstrap: broker.bootstrap })
  await admin.createTopics(TOPICS.map((name) => ({ name, partitions: LOGS.length })))
  await using producer = new Producer({ bootstrap: broker.bootstrap })
  for (const name of TOPICS)
    for (const partition of LOGS.keys()) await producer.send(name, { partition, value: 'replaced' })
  await broker.kill()
  for (const name of TOPICS)
    for (const [partition, batches] of LOGS.entries()) {
      const path = join(broker.data, `${name}-${partition}`, '00000000000000000000.log')
      writeFileSync(path, segmentOf(batches, new RecordBatchView(readFileSync(path)).partitionLeaderEpoch))
    }
  await broker.startAgain()
})
afterAll(() => broker[Symbol.asyncDispose]())

function segmentOf(batches: readonly (string | number)[], epoch: LeaderEpoch): Buffer {
  let next = 0
  const parts = batches.map((batch) => {
    const base = next as Offset
    next += typeof batch === 'number' ? batch : 1
    if (typeof batch === 'number') return buildEmptyBatch(base, (next - 1) as Offset, epoch)
    const builder = new RecordBatchBuilder({ maxBytes: 1000 })
    builder.tryAppend(Date.now(), batch, batch)
    const bytes = Buffer.from(builder.build({ compression: CompressionType.gzip }))
    bytes.writeBigInt64BE(BigInt(base), 0)
    bytes.writeInt32BE(epoch, 12)
    return bytes
  })
  return Buffer.concat(parts)
}

it.for(CLIENTS)('$name gets each record once, and what follows', async (client, { skip }) => {
  const command = client.command(broker.bootstrap, client.name, client.name)
  if (command === null) return skip(`${client.name} is not installed`)
  await using member = new GroupMember(command)
  await expect.poll(() => member.values.toSorted().join(''), PATIENCE).toBe('abcde')
  await using producer = new Producer({ bootstrap: broker.bootstrap })
  for (const partition of LOGS.keys()) await producer.send(client.name, { partition, value: 'z' })
  await expect.poll(() => member.values.toSorted().join(''), PATIENCE).toBe('abcdezzzz')
})

it('kafka-python reaches the end offset from inside an empty tail', async ({ skip }) => {
  const python = findKafkaPython()
  if (python === null) return skip('kafka-python is not installed')
  const program = `import kafka
consumer = kafka.KafkaConsumer(bootstrap_servers='${broker.bootstrap}', api_version_auto_timeout_ms=60000)
partition = kafka.TopicPartition('old', 3)
consumer.assign([partition])
consumer.seek(partition, 7)
for attempt in range(300):
    assert not consumer.poll(100)
    if consumer.position(partition) > 7: break
print(consumer.position(partition))`
  const { stdout, stderr } = await runTool(python, ['-c', program])
  expect(stdout.toString(), stderr).toBe('501\n')
})

it.each(['native', 'kafka'] as const)('our consumer reaches the end on the %s wire', async (wire) => {
  await using consumer = new Consumer({ bootstrap: broker.bootstrap, wire })
  const records = await Array.fromAsync(consumer.read('old', { from: 'earliest', until: 'end' }))
  expect(records.map(({ value }) => String(value)).sort()).toEqual(['a', 'b', 'c', 'd', 'e'])
})

it('a fetch gets an empty batch only alone, at the end, and from version 12 on', async () => {
  using connection = await RawConnection.open(broker.port, 'kafka')
  const shape = async (version: number, partition: number, from: number): Promise<string> => {
    const partitions = [{ partition, fetchOffset: from as Offset, partitionMaxBytes: 10_000 }]
    const { responses } = await connection.request('Fetch', version, {
      maxWaitMs: 0,
      minBytes: 1,
      topics: [{ topic: 'old', partitions }],
    })
    const { records, highWatermark } = responses[0]!.partitions[0]!
    const bytes = Buffer.from(records ?? [])
    const batches: string[] = []
    for (let at = 0; at < bytes.length; at = new RecordBatchView(bytes, at).end) {
      const { baseOffset, lastOffset, recordCount } = new RecordBatchView(bytes, at)
      batches.push(`${recordCount} in ${baseOffset}..${lastOffset}`)
    }
    return [...batches, `end ${highWatermark}`].join(', ')
  }
  expect(await shape(12, 0, 0)).toBe(`1 in 0..0, 1 in 5..5, end ${ENDS[0]}`)
  expect(await shape(12, 1, 0)).toBe(`1 in 2..2, 1 in 3..3, end ${ENDS[1]}`)
  expect(await shape(12, 1, 4)).toBe(`0 in 5..6, end ${ENDS[1]}`)
  expect(await shape(10, 1, 5)).toBe(`1 in 3..6, end ${ENDS[1]}`)
  expect(await shape(10, 2, 0)).toBe('end 0')
  expect(await shape(10, 3, 1)).toBe(`1 in 0..500, end ${ENDS[3]}`)
  expect(await shape(11, 3, 1)).toBe('end 1')
})
