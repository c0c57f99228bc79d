import { Producer } from '@millrace/producer-client'
import { parseCommitMetadata } from '@millrace/protocol'
import { expect, it } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { range } from '../../../handlers/test/run/run-rig.ts'
import { at, listing, passOn, prices, source, time, withPipeline } from '../pipeline-rig.ts'
import { events, results, sums } from '../state-rig.ts'

const LARGE = 'x'.repeat(5000)
const windowed = (input) => input.aggregate('w', listing())

sampledTests(1, [
  ['state changes', (_output, state) => state.set(sums, LARGE)],
  ['output records', (output) => output.send('results', { value: LARGE })],
])('limits the %s that wait for a slow message', (_name, write) =>
  withPipeline(async ({ sim, put, consumer, finished }) => {
    const slow = Promise.withResolvers()
    await put(range(20).map((i) => [`k${i}`, i]))
    const run = consumer().transform(
      events,
      ({ value }, output, { state }) => (value === 0 ? slow.promise : write(output, state)),
      { stores: [sums], order: 'key', concurrency: 2, outputBytesMax: 20_000 },
    )
    await run.ready
    await sim.sleep(500)
    expect(run.status().handled).toBe(4)
    slow.resolve()
    expect((await finished(run)).status().handled).toBe(20)
  }),
)

it('a restore waits for an open transaction, shows its progress, and keeps the committed watermark', () =>
  withPipeline(async ({ sim, put, start, drain, committed }) => {
    const pipeline = windowed(source()).to(results)
    const metadata = async () => parseCommitMetadata((await committed()).metadata)
    await put(at(7))
    await drain(pipeline)
    const before = await metadata()
    const ending = Promise.withResolvers()
    const open = new Producer({ bootstrap: sim.bootstrap, transactionalId: 'stalled' }).transaction(
      async (transaction) => {
        await transaction.send('store.billing._state', { key: '_w/0:a', value: '[]' })
        await ending.promise
        throw new Error('aborted')
      },
    )
    await sim.sleep(500)
    const run = start(pipeline)
    await sim.sleep(1500)
    expect(run.status().keyedState).toMatchObject({
      restoring: [{ partition: 0, read: 1, total: 3 }],
      eventTime: null,
    })
    expect(await metadata()).toMatchObject({
      watermark: before.watermark,
      checkpoint: before.checkpoint,
      statistics: { ...before.statistics, restorePercent: 33 },
    })
    await expect(run.queryWindows('a', { timeoutMs: 10 })).rejects.toThrow('not restored yet')
    const query = run.queryWindows('a', { time: 0 })
    ending.resolve()
    await expect(open).rejects.toThrow('aborted')
    expect((await query).value).toMatchObject([{ value: [7] }])
    expect(run.status().keyedState).toMatchObject({ restoring: [], eventTime: 7 })
  }))

it('a sparse input does not hold back a replay', () =>
  withPipeline(async ({ sim, put, start, advance, values }) => {
    const slowly = ({ value }) => sim.sleep(200).then(() => value)
    await put(at(1, 10, 11))
    await advance(100, [prices])
    start(windowed(source().merge(source(prices)).map(slowly).to(results)).to(results))
    expect(await values(4)).toMatchObject([1, 10, { value: [1] }, 11])
  }))

it('commits no output watermark beyond a window whose result is still on its way', () =>
  withPipeline(async ({ sim, put, start, committed }) => {
    const slow = Promise.withResolvers()
    const watermark = async () => {
      await sim.sleep(1500)
      return parseCommitMetadata((await committed()).metadata).watermark
    }
    await put(at(1, 50))
    start(
      source()
        .aggregate('w', listing({ sizeMs: 10, graceMs: 3 }))
        .map(() => slow.promise)
        .to(results),
    )
    expect(await watermark()).toMatchObject({ outputMs: 9, inputMs: 50, producerMs: 50 })
    slow.resolve(1)
    expect(await watermark()).toMatchObject({ outputMs: 47 })
  }))

it("fails a record that is too large for the pipeline's changelog topic", () =>
  withPipeline(async ({ sim, put, start }) => {
    await sim.createTopic('store.billing._state', {
      partitions: 1,
      configs: { 'cleanup.policy': 'compact', 'max.message.bytes': '1000' },
    })
    await put(at({ at: 1, text: LARGE }))
    await expect(start(source().process('p', passOn)).done).rejects.toThrow(
      /store _p-buffer .* room for 862.* of store.billing._state/,
    )
  }))

it('fails a handler that returns a record instead of sending it', () =>
  withPipeline(async ({ put, consumer }) => {
    await put(at(1))
    const options = { stores: [sums], time, retry: { attempts: 1 } }
    const run = consumer().transform(events, ({ key, value }) => ({ key, value }), options)
    await expect(run.done).rejects.toThrow('has returned a record')
  }))
