/** A group whose topics are replaced by copies, as MirrorMaker makes them in another cluster. */
import { formatCommitMetadata, parseCommitMetadata, topicTag } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { DAY, orders, SCHEDULE_TOPIC, withSchedules } from '../schedule/schedule-rig.ts'
import { source, withPipeline } from '../pipeline-rig.ts'
import { addUp, events, results, sums, withState } from '../state-rig.ts'

const ANOTHER_CLUSTER = 'another'
const stores = [sums]

/** Replaces the group's inputs and state topics. @returns its earlier commits, which are deleted */
async function replaceByCopies(
  { sim, admin, producer, consumer },
  group,
  { edit = (value) => value, without = /^$/ } = {},
) {
  const commits = await admin.listGroupOffsets(group)
  await admin.deleteGroups([group])
  for (const { name, partitions } of await admin.listTopics()) {
    if (!name.startsWith(`store.${group}.`) && !commits.some(({ topic }) => topic === name)) continue
    const records = await Array.fromAsync(consumer().read(name, { from: 'earliest', until: 'end' }))
    await admin.deleteTopics([name])
    await sim.sleep(100)
    if (without.test(name)) continue
    const configs = {
      'cleanup.policy': name.startsWith('store.') ? 'compact' : 'delete',
      'retention.ms': '-1',
    }
    await admin.createTopics([{ name, partitions, configs }])
    for (const { key, value, headers, timestamp, partition } of records)
      await producer.send(name, {
        key,
        value: name.endsWith('_checkpoint') ? edit(value) : value,
        headers,
        timestamp,
        partition,
      })
  }
  return commits
}

/** @param tagOf returns the topic tag; undefined leaves out all metadata */
async function commitAgain({ admin }, group, commits, offsetOf, tagOf) {
  for (const { topic, partition, ...commit } of commits) {
    const stored = parseCommitMetadata(commit.metadata)
    const tag = await tagOf(stored.topic, topic)
    const metadata = tag === undefined ? '' : formatCommitMetadata({ ...stored, topic: tag })
    await admin.alterGroupOffsets(group, [{ topic, partition, offset: offsetOf(commit.offset) }], {
      metadata,
    })
  }
}

const mirrored = (tag) => `${ANOTHER_CLUSTER}:${tag.split(':')[1]}`
const migrated =
  ({ admin }) =>
  async (_tag, name) =>
    topicTag(
      (await admin.describeCluster()).clusterId,
      (await admin.listTopics()).find((each) => each.name === name).topicId,
    )
const asOfEarlierRelease = (value) => JSON.stringify({ ...JSON.parse(value), topicId: undefined })

/** The key `a` has the sum 3, and no run is left. */
const withSum = (test) =>
  withState(async (rig) => {
    const start = () => rig.consumer().transform(events, addUp, { stores })
    await rig.put([
      ['a', 1],
      ['a', 2],
    ])
    await (await rig.finished(start())).close()
    await test({ ...rig, start })
  })

const COPIED = { code: 'STATE_MISMATCH', message: expect.stringContaining('millrace group migrate') }

describe('a run stops, also at its second start, if a copy has', () => {
  sampledTests(3, [
    ['offsets with their metadata', {}, mirrored],
    ['offsets without metadata', {}, () => undefined],
    ['no offsets', {}, null],
    ['no state', { without: /^store/ }, mirrored],
    ['no checkpoints', { without: /_checkpoint/ }, mirrored],
    ["an earlier release's checkpoint", { edit: asOfEarlierRelease }, mirrored],
    ["an earlier release's checkpoint, and no offsets", { edit: asOfEarlierRelease }, null],
  ])('%s', (_name, copy, tagOf) =>
    withSum(async (rig) => {
      const commits = await replaceByCopies(rig, 'billing', copy)
      if (tagOf !== null) await commitAgain(rig, 'billing', commits, () => 1, tagOf)
      for (let start = 0; start < 2; start++) await expect(rig.start().done).rejects.toMatchObject(COPIED)
      expect(await rig.written()).toHaveLength(2)
    }),
  )
})

it('names only group migrate if a copied offset is out of range', () =>
  withSum(async (rig) => {
    await commitAgain(rig, 'billing', await replaceByCopies(rig, 'billing'), () => 100, mirrored)
    const error = await rig.start().done.catch((thrown) => thrown)
    expect(error).toMatchObject(COPIED)
    expect(error.message).not.toContain('reset-offsets')
  }))

it('names only reset-offsets if records were deleted unread', () =>
  withSum(async (rig) => {
    await rig.put([['a', 4]])
    await rig.admin.deleteRecords([{ topic: 'orders', partition: 0, before: 3 }])
    const error = await rig.start().done.catch((thrown) => thrown)
    expect(error.message).toContain('reset-offsets')
    expect(error.message).not.toContain('migrate')
  }))

it('warns if a run starts without state at offsets that another tool has set', () =>
  withSum(async (rig) => {
    const commits = await replaceByCopies(rig, 'billing', { without: /^store/ })
    await commitAgain(
      rig,
      'billing',
      commits,
      () => 1,
      () => undefined,
    )
    await rig.start().ready
    expect(rig.warnings).toEqual([expect.stringContaining('lacks the messages from offset 0')])
  }))

it('stops a join if only one of its inputs was migrated', () =>
  withState(async (rig) => {
    await rig.sim.createTopic('payments', { partitions: 1 })
    const start = () =>
      rig.consumer().join(events, 'payments', { withinMs: DAY, combine: () => 1, to: results })
    await rig.put([['a', 1]])
    await rig.producer.send('payments', { key: 'a', value: '1' })
    await (await rig.finished(start())).close()
    const commits = await replaceByCopies(rig, 'billing')
    const tagOf = (tag, name) => (name === 'orders' ? migrated(rig) : mirrored)(tag, name)
    await commitAgain(rig, 'billing', commits, () => 0, tagOf)
    await expect(start().done).rejects.toThrow(/copied from another cluster.*payments-0/)
  }))

it('replaces the copied checkpoint even without new records, so that it guards the new offsets', () =>
  withSum(async (rig) => {
    await commitAgain(
      rig,
      'billing',
      await replaceByCopies(rig, 'billing'),
      (offset) => offset,
      migrated(rig),
    )
    const run = rig.start()
    await rig.sim.sleep(5000)
    await run.close()
    await rig.admin.deleteGroups(['billing'])
    await expect(rig.start().done).rejects.toThrow("set the group's offset of orders-0 to 2")
  }))

it.each([
  ['this', (value) => value],
  ['an earlier', asOfEarlierRelease],
])('adds the records of a recreated input to the state of %s release', (_name, edit) =>
  withSum(async (rig) => {
    const name = 'store.billing._checkpoint'
    const { key, value } = (await rig.sim.records(name)).at(-1)
    await rig
      .newProducer({ transactionalId: 'earlier' })
      .transaction((tx) => tx.send(name, { key, value: edit(value) }))
    await rig.admin.deleteTopics(['orders'])
    await rig.sim.createTopic('orders', { partitions: 1 })
    await rig.put([['a', 4]])
    rig.start()
    expect((await rig.written(3)).at(-1)).toEqual(['a', 7])
  }),
)

it('stops a copied scheduler until it is migrated, and then sends each message once', () =>
  withSchedules(async (rig) => {
    await rig.schedule('sent', { delayMs: 0 })
    await rig.schedule('waiting', { delayMs: 60_000 })
    const run = await rig.startScheduler()
    await rig.sim.waitForRecords('orders', 1)
    await run.close()
    const commits = await replaceByCopies(rig, SCHEDULE_TOPIC)
    await commitAgain(rig, SCHEDULE_TOPIC, commits, () => 0, mirrored)
    await expect(rig.consumer().runScheduler(orders).done).rejects.toMatchObject(COPIED)
    for (const commit of commits)
      [{ offset: commit.offset }] = await rig.admin.listOffsets([{ ...commit, at: 'latest' }])
    await commitAgain(rig, SCHEDULE_TOPIC, commits, (offset) => offset, migrated(rig))
    await rig.startScheduler()
    await rig.sim.waitForRecords('orders', 2, { timeoutMs: 120_000 })
    expect(await rig.values()).toEqual(['sent', 'waiting'])
  }))

it('stops if only the repartition topic was restored, although the offset has its new id', () =>
  withPipeline(async (rig) => {
    const name = 'store.billing._by-k'
    const pipeline = () =>
      source()
        .keyBy('k', () => 'k')
        .to(results)
    await rig.put([['a', 1]])
    await rig.drain(pipeline())
    const commit = await rig.committed(name)
    await rig.admin.deleteTopics([name])
    await rig.admin.createTopics([{ name, partitions: 1, configs: { 'retention.ms': '-1' } }])
    await commitAgain(rig, 'billing', [commit], () => 0, migrated(rig))
    await expect(rig.start(pipeline()).done).rejects.toThrow('is gone')
  }))
