import { stream } from '@millrace/consumer-client'
import { topicHash } from '@millrace/protocol'
import { expect, it } from 'vitest'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { range } from '../../../handlers/test/run/run-rig.ts'
import { events } from '../state-rig.ts'
import { clean, copy, counting, HOUR_MS, QUICK, withChain } from './time-rig.ts'

it('waits for a writer that is down, also through its own restart, and names it', () =>
  withChain(async ({ sim, put, consumer, cleaner, counts, nextWindow, watermarks, warnings }) => {
    const [writer, first] = [cleaner(), consumer().aggregate(clean, counting(4000))]
    await Promise.all([writer.ready, first.ready])
    const start = await nextWindow(4000)
    await put([['a', 1, start]])
    await sim.sleep(1000)
    await writer.close()
    await put([['a', 2]])
    await sim.sleep(7000)
    await first.close()
    const second = consumer().aggregate(clean, counting(4000))
    await sim.sleep(13_000)
    expect(await counts()).toEqual([])
    expect(second.status().watermark).toEqual({
      topic: 'clean',
      partition: 0,
      time: start,
      reason: 'writer',
      writer: { group: 'cleaner', input: { topic: 'orders', partition: 0 } },
    })
    const [inputs, outputs, upstream] = ['clean', 'results', 'orders'].map((name) => [topicHash(name)])
    expect(await watermarks('billing')).toMatchObject([
      {
        inputMs: start,
        outputMs: start - 1000,
        reason: 'writer',
        writers: ['cleaner'],
        inputs,
        outputs,
        upstream,
      },
    ])
    cleaner()
    expect(await counts(1)).toEqual([2])
    expect([(await sim.records(clean)).length, warnings]).toEqual([2, []])
  }))

volumeTest('warns of a writer that stands still, and goes on when its group is deleted', () =>
  withChain(async ({ sim, admin, put, consumer, cleaner, counts, finished, warnings }) => {
    await put([['a', 1]])
    await (await finished(cleaner({ idleMs: Infinity }))).close()
    const run = consumer({ maxWaitMs: 5000 }).aggregate(clean, counting(1000))
    await sim.sleep(290_000)
    expect([await counts(), warnings]).toEqual([[], []])
    await sim.sleep(20_000)
    expect(warnings).toEqual([
      expect.stringMatching(/clean-0 has held back.* 300 s.*behind in orders-0.*group delete cleaner/),
    ])
    await admin.deleteGroups(['cleaner'])
    expect(await counts(1)).toEqual([1])
    expect(run.status().watermark).toMatchObject({ reason: 'idle', writer: null })
    expect(warnings.slice(1)).toEqual([
      expect.stringContaining('sees no committed watermark of group cleaner'),
    ])
  }),
)

it('knows a writer before its first record', () =>
  withChain(async ({ sim, consumer }) => {
    const reader = consumer().aggregate(clean, counting(1000))
    await reader.ready
    consumer({ group: 'hourly' }).aggregate(events, { ...counting(HOUR_MS), to: clean })
    await sim.sleep(14_000)
    expect(reader.status().watermark).toMatchObject({ reason: 'writer', writer: { group: 'hourly' } })
  }))

it('replays the output of two writers, although all of one comes before the other', () =>
  withChain(async ({ sim, put, consumer, cleaner, counts, finished }) => {
    const start = (Math.floor(Date.now() / HOUR_MS) - 9) * HOUR_MS
    const first = cleaner({ idleMs: 5000 })
    for (const hour of range(4)) {
      await put([['a', 1, start + hour * HOUR_MS]])
      await finished(first)
      await sim.sleep(1000)
    }
    await finished(consumer({ group: 'other' }).transform(events, copy, QUICK))
    consumer().aggregate(clean, counting(HOUR_MS))
    expect(await counts(4)).toEqual([2, 2, 2, 2])
  }))

sampledTests(1, [
  ['a retry topic', { retry: { attempts: 1, delaysMs: [3000, 4000] } }],
  ['a retry in place', { retry: { backoffMs: 4000 }, order: 'none', concurrency: 4 }],
])('holds the watermark for a message that waits in %s', (_name, options) =>
  withChain(async ({ sim, put, consumer, cleaner, counts, nextWindow }) => {
    const flaky = (message, output, { number }) => {
      if (message.value === 'flaky' && number < 3) throw new Error('not yet')
      copy(message, output)
    }
    await Promise.all([cleaner(options, flaky).ready, consumer().aggregate(clean, counting(1000)).ready])
    await nextWindow(1000)
    await put([
      ['a', 'good'],
      ['a', 'flaky'],
    ])
    await sim.sleep(2500)
    await put([['a', 'later']])
    expect(await counts(2)).toEqual([2, 1])
  }),
)

it('does not wait for itself in a cycle of runs', () =>
  withChain(async ({ put, consumer, cleaner, counts, warnings }) => {
    const countDown = ({ key, value }, output) =>
      void (value > 0 && output.send(events, { key, value: value - 1 }))
    await Promise.all([cleaner().ready, consumer({ group: 'back' }).transform(clean, countDown, QUICK).ready])
    await put([['a', 2]])
    consumer().aggregate(clean, counting(1000))
    expect([await counts(1), warnings]).toEqual([[3], []])
  }))

sampledTests(1, [
  ['a pattern', /^ord/],
  ['a topic that does not exist', ['orders', 'missing']],
])('follows a writer that reads %s', (_name, topics) =>
  withChain(async ({ put, consumer, counts }) => {
    await put([['a', 1]])
    consumer({ group: 'cleaner' }).transform(topics, ({ raw }, output) => output.send('clean', raw), QUICK)
    const run = consumer().aggregate(clean, counting(1000))
    expect([await counts(1), run.status().watermark.reason]).toEqual([[1], 'writer'])
  }),
)

volumeTest("counts history whose time is in the value, although the writer's watermark is the present", () =>
  withChain(
    async ({ put, consumer, cleaner, counts }) => {
      cleaner({}, ({ value }, output) => output.send(clean, { key: 'all', value }))
      const run = consumer().aggregate(clean, { ...counting(HOUR_MS), time: ({ value }) => value })
      await put(range(31).map((index) => [`k${index}`, (index * HOUR_MS) / 10]))
      expect([await counts(3), run.status().keyedState.late]).toEqual([[10, 10, 10], 0])
    },
    { partitions: 3 },
  ),
)

sampledTests(0, [
  [
    'retry delays',
    (member, isOld) =>
      member.transform(events, copy, { ...QUICK, retry: { delaysMs: isOld ? [50, 60] : [70] } }),
  ],
  [
    'a keyBy',
    (member, isOld) =>
      member.pipeline(
        stream(events)
          .keyBy(isOld ? 'old' : 'new', () => 'a')
          .to(clean),
        QUICK,
      ),
  ],
])('does not wait for the topics of %s that a deploy has replaced', (_name, deploy) =>
  withChain(async ({ sim, put, consumer, counts }) => {
    await put([['a', 1]])
    const old = deploy(consumer({ group: 'cleaner' }), true)
    consumer().aggregate(clean, counting(1000))
    await counts(1)
    await old.close()
    await sim.sleep(2000)
    deploy(consumer({ group: 'cleaner' }), false)
    await put([['a', 2]])
    expect(await counts(2)).toEqual([1, 1])
  }),
)

it('knows a transform that declares its outputs', () =>
  withChain(async ({ sim, consumer, cleaner }) => {
    await cleaner({ outputs: [clean] }).ready
    await sim.sleep(500)
    const reader = consumer().aggregate(clean, counting(1000))
    await sim.sleep(5000)
    expect(reader.status().watermark).toMatchObject({ reason: 'writer', writer: { group: 'cleaner' } })
  }))

volumeTest('gives a transform that has not written yet a minute to fill an empty topic', () =>
  withChain(async ({ sim, consumer, cleaner }) => {
    cleaner()
    const reader = consumer().aggregate(clean, { ...counting(1000), idleMs: undefined })
    await sim.sleep(55_000)
    expect(reader.status().watermark).toMatchObject({ reason: 'producers', time: null })
    await sim.sleep(20_000)
    expect(reader.status().watermark.reason).toBe('idle')
  }),
)
