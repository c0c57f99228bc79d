import { stream } from '@millrace/consumer-client'
import { topicHash } from '@millrace/protocol'
import { expect, it, onTestFinished, vi } from 'vitest'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { WatchedLink } from '../../../client/src/cluster/watched-link.ts'
import { range } from '../../../handlers/test/run/run-rig.ts'
import { WriterReader } from '../../src/time/writer-reader.ts'
import { events, sums } from '../state-rig.ts'
import { clean, copy, counting, HOUR_MS, QUICK, withChain } from './time-rig.ts'

const history = { time: () => Date.UTC(2019, 0), idleMs: Infinity }
const rekeyed = () => stream(events).keyBy('all', () => 'a')

/** Apache Kafka ignores the field with which a client asks where aborted records end. */
function ignoreSkippedFrom() {
  const { request } = WatchedLink.prototype
  const spy = vi.spyOn(WatchedLink.prototype, 'request').mockImplementation(function (api, body, options) {
    if (api === 'ListOffsets')
      for (const each of body.topics.flatMap(({ partitions }) => partitions)) each.skippedFrom = []
    return request.call(this, api, body, options)
  })
  onTestFinished(() => spy.mockRestore())
}

/** Runs the writer until `clean` has its record. */
async function importOne({ sim, put, consumer }, start, options = {}) {
  const member = consumer({ group: 'cleaner', ...options })
  await put([['a', 1]])
  start(member)
  await sim.waitForRecords(clean, 1)
  await member.close()
}

sampledTests(2, [
  ['transform', (member) => member.transform(events, copy, QUICK)],
  [
    'transform of the classic protocol',
    (member) => member.transform(events, copy, QUICK),
    { groupProtocol: 'classic' },
  ],
  [
    'transform with a retry topic',
    (member) => member.transform(events, copy, { ...QUICK, retry: { delaysMs: [50] } }),
  ],
  ['import of history', (member) => member.transform(events, copy, history)],
  [
    'transform with state',
    (member) =>
      member.transform(
        events,
        (message, output, { state }) => {
          state.set(sums, 1)
          copy(message, output)
        },
        {
          ...QUICK,
          stores: [sums],
        },
      ),
  ],
  [
    'pipeline',
    (member) =>
      member.pipeline(
        rekeyed()
          .deduplicate('seen', { id: () => 'x', withinMs: HOUR_MS, order: 'arrival' })
          .to(clean),
        QUICK,
      ),
  ],
])('closes live windows after a finished %s', (_name, start, options) =>
  withChain(
    async (rig) => {
      const { sim, put, consumer, counts, warnings } = rig
      await importOne(rig, start, options)
      consumer().aggregate(clean, { ...counting(1000), by: () => 'all' })
      await sim.sleep(2000)
      await put([['a', 2]], clean)
      expect([await counts(2), warnings]).toEqual([[1, 1], []])
    },
    { partitions: 2 },
  ),
)

it("follows the clock for a finished writer, and waits again while that writer's input has unread records", () =>
  withChain(async (rig) => {
    const { sim, put, consumer, cleaner, counts } = rig
    await importOne(rig, (member) => member.transform(events, copy, QUICK))
    const run = consumer().aggregate(clean, counting(1000))
    await counts(1)
    await put([['a', 2]], clean)
    await counts(2)
    const timestamp = Date.now()
    await put([['a', 3, timestamp]])
    await put([['a', 4, timestamp]], clean)
    await sim.sleep(8000)
    expect([await counts(), run.status().watermark.reason]).toEqual([[1, 1], 'writer'])
    cleaner()
    expect([await counts(3), run.status().keyedState.late]).toEqual([[1, 1, 2], 0])
  }))

it('goes on after a finished pipeline whose source topic is deleted', () =>
  withChain(async (rig) => {
    await importOne(rig, (member) => member.pipeline(rekeyed().to(clean), QUICK))
    await rig.admin.deleteTopics(['orders'])
    rig.consumer().aggregate(clean, counting(1000))
    expect(await rig.counts(1)).toEqual([1])
  }))

sampledTests(1, ['Millrace', 'Apache Kafka'])(
  'does not take aborted records for unread ones on %s',
  (broker) =>
    withChain(async (rig) => {
      const { sim, consumer, producer, counts } = rig
      await importOne(rig, (member) => member.transform(events, copy, QUICK))
      const aborting = new producer.constructor({ bootstrap: sim.bootstrap, transactionalId: 'aborting' })
      const send = async (transaction) => {
        await transaction.send(events, { key: 'a', value: 2 })
        throw new Error('never mind')
      }
      if (broker === 'Apache Kafka') ignoreSkippedFrom()
      await expect(aborting.transaction(send)).rejects.toThrow('never mind')
      consumer().aggregate(clean, counting(1000))
      expect(await counts(1)).toEqual([1])
    }),
)

it('goes on when the session of a crashed writer has expired', () =>
  withChain(async ({ sim, put, consumer, counts }) => {
    await put([['a', 1]])
    const options = { group: 'cleaner', groupProtocol: 'classic', sessionTimeoutMs: 10_000 }
    sim.start('cleaner', () => consumer(options).transform(events, copy, QUICK).done)
    await sim.waitForRecords(clean, 1)
    await sim.kill('cleaner')
    consumer().aggregate(clean, counting(1000))
    expect(await counts(1)).toEqual([1])
  }))

it("keeps a finished writer's own idleMs while no other record is newer", () =>
  withChain(async (rig) => {
    await importOne(rig, (member) => member.transform(events, copy, { idleMs: Infinity }))
    const run = rig.consumer().aggregate(clean, counting(1000))
    await rig.sim.sleep(20_000)
    expect([await rig.counts(), run.status().watermark.reason]).toEqual([[], 'writer'])
  }))

sampledTests(1, [HOUR_MS, Infinity])('follows a writer that sorts, although idleMs is %d', (idleMs) =>
  withChain(async ({ sim, put, consumer, counts }) => {
    const sorted = stream(events).process('p', { onRecord: ({ value }, { emit }) => emit(value) })
    consumer({ group: 'cleaner' }).pipeline(sorted.to(clean))
    consumer().aggregate(clean, { ...counting(1000), idleMs })
    for (const value of range(10)) await Promise.all([put([['a', value]]), sim.sleep(1000)])
    expect((await counts(1)).length).toBeGreaterThan(2)
  }),
)

it('waits for a stopped writer that has an open window', () =>
  withChain(async ({ sim, put, consumer, counts, finished, nextWindow }) => {
    const start = () => consumer({ group: 'cleaner' }).aggregate(events, { ...counting(4000), to: clean })
    const writer = start()
    await nextWindow(4000)
    await put([['a', 1]])
    await (await finished(writer)).close()
    const run = consumer().aggregate(clean, counting(4000))
    await put([['a', 2]], clean)
    await sim.sleep(15_000)
    start()
    expect([await counts(1), run.status().keyedState.late]).toEqual([[2], 0])
  }))

volumeTest(
  'warns and goes on when a writer with an open window has been stopped for two minutes, and newer records wait',
  () =>
    withChain(async ({ sim, put, consumer, counts, finished, warnings }) => {
      await put([1, 2].map((hours) => ['a', 1, Date.now() - (3 - hours) * HOUR_MS]))
      const options = { ...counting(1000), idleMs: Infinity, to: clean }
      const writer = consumer({ group: 'cleaner' }).aggregate(events, options)
      await sim.waitForRecords(clean, 1)
      await (await finished(writer)).close()
      consumer().aggregate(clean, counting(1000))
      await put([['a', 2]], clean)
      await sim.sleep(110_000)
      expect(await counts()).toEqual([1])
      expect([await counts(2), warnings.at(-1)]).toEqual([
        [1, 1],
        expect.stringContaining('no longer waits for group cleaner, which has stopped'),
      ])
    }),
)

sampledTests(1, ['has unread records', 'may not be described'])(
  'waits for a finished writer while a stopped writer before it %s',
  (how) =>
    withChain(async ({ sim, put, consumer, counts }) => {
      const { fetchCommits } = WriterReader.prototype
      const denial = vi.spyOn(WriterReader.prototype, 'fetchCommits')
      onTestFinished(() => denial.mockRestore())
      await sim.createTopic('middle')
      const first = () =>
        consumer({ group: 'first' }).transform(
          'orders',
          ({ raw }, output) => output.send('middle', raw),
          QUICK,
        )
      const second = () =>
        consumer({ group: 'second' }).transform(
          'middle',
          ({ raw }, output) => output.send('clean', raw),
          QUICK,
        )
      const timestamp = Date.now()
      await put([['a', 1, timestamp]])
      const runs = [first(), second()]
      await sim.waitForRecords(clean, 1)
      await Promise.all(runs.map((run) => run.close()))
      await put([['a', 2, timestamp]])
      denial.mockImplementation(function (group) {
        return group === 'first' && how === 'may not be described' ? null : fetchCommits.call(this, group)
      })
      consumer().aggregate(clean, counting(1000))
      await sim.sleep(10_000)
      expect(await counts()).toEqual([])
      denial.mockRestore()
      runs.splice(0, 2, first(), second())
      await sim.waitForRecords(clean, 2)
      await Promise.all(runs.map((run) => run.close()))
      expect(await counts(1)).toEqual([2])
    }),
)

volumeTest(
  'stops waiting for a running group that only names the topic as its output, also after a restart',
  () =>
    withChain(async ({ sim, put, consumer, cleaner, counts, warnings }) => {
      await put([['a', 1]])
      await cleaner({ outputs: [clean], time: () => Date.now() - HOUR_MS }, () => {}).ready
      await put([['a', 1]], clean)
      const run = consumer().aggregate(clean, counting(1000))
      await sim.sleep(25_000)
      expect(await counts()).toEqual([])
      expect([await counts(1), warnings]).toEqual([
        [1],
        [expect.stringContaining('no longer waits for group cleaner')],
      ])
      await run.close()
      consumer().aggregate(clean, counting(1000))
      await put([['a', 2]], clean)
      await sim.sleep(8000)
      expect(await counts()).toEqual([1, 1])
    }),
)

it('closes no window early for a group that claims the topic with a watermark from the future', () =>
  withChain(async ({ sim, admin, put, consumer, counts }) => {
    const timeMs = Date.now() + 9 * HOUR_MS
    const metadata = `;watermark:${timeMs},${timeMs},idle,1,,,,0,${topicHash('orders')},${topicHash('clean')},,`
    await admin.alterGroupOffsets('blog', [{ topic: 'orders', partition: 0, offset: 0 }], { metadata })
    await put([['a', 1]], clean)
    const run = consumer().aggregate(clean, counting(HOUR_MS))
    await sim.sleep(5000)
    expect([await counts(), run.status().watermark.writer.group]).toEqual([[], 'blog'])
  }))

it('keeps waiting in every partition for a writer whose records are in only one', () =>
  withChain(
    async ({ sim, put, consumer, cleaner, watermarks, finished }) => {
      await put([['a', 1]])
      await (await finished(cleaner())).close()
      await put([['a', 2]])
      for (const member of [consumer(), consumer()]) member.aggregate(clean, counting(1000))
      await sim.sleep(20_000)
      const committed = await watermarks('billing')
      expect(committed.map(({ writers, unprovenWriters }) => [writers, unprovenWriters])).toEqual(
        range(2).map(() => [['cleaner'], undefined]),
      )
    },
    { partitions: 2 },
  ))
