import { json, store } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { at, listing, source, withPipeline } from '../pipeline-rig.ts'
import { results, sums } from '../state-rig.ts'

const recent = store('recent', json(), { ttlMs: 20 })
const remembering = {
  stores: [recent],
  graceMs: 5,
  onRecord: ({ value }, { state }) => state.set(recent, new Date(value)),
}

it('finds the open windows of the named step that contain a time', () =>
  withPipeline(async ({ put, start, finished }) => {
    await put(at(5, 15, 21))
    const run = await finished(
      start(
        source()
          .aggregate('hopping', listing({ sizeMs: 20, advanceMs: 10 }))
          .map(({ value }) => value.value.length)
          .aggregate('sessions', listing({ gapMs: 100 }))
          .to(results),
      ),
    )
    const find = async (key, step, time) => (await run.queryWindows(key, { step, time })).value
    expect(await find('a', 'hopping', new Date(20))).toEqual([
      { start: 10, end: 30, value: [15, 21] },
      { start: 20, end: 40, value: [21] },
    ])
    expect(await find(Buffer.from('a'), 'sessions', 10)).toEqual([{ start: 9, end: 19, value: [1, 2] }])
    expect(await find('a', 'hopping', 5)).toEqual([])
    expect(await find('b', 'hopping', 20)).toEqual([])
    for (const step of [undefined, 'daily'])
      await expect(find('a', step, 0)).rejects.toThrow('aggregates: hopping, sessions')
    await expect(find('a', 'hopping', 'today')).rejects.toThrow('the option time must be')
  }))

it("finds a value by its new key, until the step's watermark reaches its expiry", () =>
  withPipeline(async ({ sim, put, start, drain, advance }) => {
    const pipeline = source()
      .keyBy('k', () => 'é')
      .process('p', remembering)
    await put(at(1))
    await advance(25)
    await drain(pipeline)
    const run = start(pipeline)
    await run.ready
    expect(await run.query(recent, 'é')).toEqual({ isLocal: true, value: new Date(1) })
    await advance(26)
    await sim.sleep(1500)
    expect(await run.query(recent, 'é')).toEqual({ isLocal: true, value: undefined })
    await expect(run.query(sums, 'é')).rejects.toThrow("one of the run's stores")
    await expect(run.query(recent, 'é', { partition: 1 })).rejects.toThrow('partition')
    await expect(run.queryWindows('é')).rejects.toThrow('needs an aggregate')
    await run.close()
    await expect(run.query(recent, 'é')).rejects.toMatchObject({ name: 'ClosedError' })
  }))
