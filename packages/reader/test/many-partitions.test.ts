/** The work for a batch, a commit or a failure does not grow with the number of partitions. These tests count operations. */
import { offset } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import { afterEach, expect, it, vi } from 'vitest'
import { OwnedPartition } from '../../member/src/owned-partition.ts'
import { PartitionCursor } from '../src/fetch/partition-cursor.ts'
import { GroupRig } from './group/group-rig.ts'
import { fill, take } from './reader-rig.ts'

const PARTITIONS = 400

afterEach(() => void vi.restoreAllMocks())

async function filled(records: number) {
  const rig = await GroupRig.start(PARTITIONS)
  for (let partition = 0; partition < PARTITIONS; partition++) fill(rig.cluster, records, partition)
  return rig
}

it.each(['read', 'subscribe', 'run'] as const)(
  '%s looks at a partition a few times for each of its batches',
  async (kind) => {
    const rig = await filled(10)
    const checks = vi.spyOn(PartitionCursor.prototype, 'canFetch')
    const consumer = rig.consumer({ prefetchBytes: kind === 'run' ? 200_000 : undefined })
    const all = Promise.withResolvers<unknown>()
    let count = 0
    if (kind === 'run') consumer.run('flights', () => void (++count === 10 * PARTITIONS && all.resolve(null)))
    else all.resolve(take(consumer[kind]('flights', { from: 'earliest' }).messages(), 10 * PARTITIONS))
    await rig.cluster.until(all.promise)
    expect(checks.mock.calls.length / PARTITIONS).toBeLessThan(20)
    await rig.cluster.until(consumer.close())
  },
)

it('a commit of one message looks at one partition', async () => {
  const rig = await filled(1)
  const reader = rig.consumer().subscribe('flights', { commit: 'manual' })
  const messages = reader.messages()
  const commitNext = async () => await reader.commit((await messages.next()).value)
  await rig.cluster.until(commitNext())
  await rig.cluster.until(commitNext())
  const reports = vi.spyOn(OwnedPartition.prototype, 'onProgress')
  for (let count = 0; count < 20; count++) await rig.cluster.until(commitNext())
  expect(reports).toHaveBeenCalledTimes(20)
  await rig.cluster.until(reader.close())
})

it('a backlog in a few partitions is fetched without naming the others each time', async () => {
  const rig = await filled(0)
  const { cluster } = rig
  fill(cluster, 300, 7)
  const consumer = rig.consumer({ partitionMaxBytes: 1 })
  await cluster.until(take(consumer.read('flights', { from: 'earliest' }).messages(), 300))
  const sizes = cluster.requests('Fetch').map(({ topics }) => topics[0]!.partitions.length)
  expect(sizes.length).toBeGreaterThanOrEqual(30)
  expect(sizes.filter((size) => size > 1).length).toBeLessThan(5)
  await cluster.until(consumer.close())
})

it('waits at the broker for a backlog that is not ready, as in tiered storage', async () => {
  const rig = await filled(0)
  const { cluster } = rig
  cluster.intercept('Fetch', async ({ topics, maxWaitMs }) => {
    await new Promise<void>((resolve) => cluster.env.timers.after(1 + maxWaitMs, resolve))
    const pending = { highWatermark: offset(9), lastStableOffset: offset(9), records: new Uint8Array() }
    return {
      responses: topics.map(({ topic, topicId, partitions }) => ({
        topic,
        topicId,
        partitions: partitions.map(({ partition }) => ({ partitionIndex: partition, ...pending })),
      })),
    }
  })
  const consumer = rig.consumer()
  const reader = consumer.read('flights', { from: { offset: 0 } })
  await cluster.until(reader.connect())
  void reader.messages().next()
  await cluster.advance(3000)
  expect(cluster.requests('Fetch').length).toBeLessThan(40)
  await cluster.until(consumer.close())
})

it('partitions that fail together are retried together', async () => {
  const rig = await filled(0)
  const { cluster } = rig
  cluster.intercept('Fetch', () => ({ errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER, responses: [] }))
  const consumer = rig.consumer()
  const reader = consumer.read('flights', { from: { offset: 0 } })
  await cluster.until(reader.connect())
  void reader.messages().next()
  await cluster.advance(3000)
  const sizes = cluster.requests('Fetch').map(({ topics }) => topics[0]!.partitions.length)
  expect(sizes.length).toBeGreaterThan(2)
  expect(new Set(sizes)).toEqual(new Set([PARTITIONS]))
  await cluster.until(consumer.close())
})

it('a lookup that times out is split into a few, not into one for each partition', async () => {
  const rig = await filled(0)
  const { cluster } = rig
  cluster.intercept('ListOffsets', ({ topics }) => {
    if (topics[0]!.partitions.length < PARTITIONS) return undefined
    return new Promise((resolve) => cluster.env.timers.after(4500, () => resolve({ topics: [] })))
  })
  const consumer = rig.consumer()
  await cluster.until(consumer.read('flights', { from: 'latest' }).connect())
  expect(cluster.requests('ListOffsets')).toHaveLength(17)
  await cluster.until(consumer.close())
})
