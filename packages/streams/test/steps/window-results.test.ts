import { expect, it } from 'vitest'
import { at, describeRecord, failingAt, listing, source, withPipeline } from '../pipeline-rig.ts'
import { results } from '../state-rig.ts'

const described = (...args) =>
  source()
    .aggregate('w', listing(...args))
    .map(describeRecord)
    .to(results)
const first = (...value) => ({ start: 0, end: 10, value })

it('corrects a result within the allowed lateness, also after a restart', () =>
  withPipeline(async ({ put, drain, advance, values, late }) => {
    const pipeline = described({ sizeMs: 10, allowedLatenessMs: 20 })
    await put(at(1))
    await advance(29)
    await drain(pipeline)
    await put([...at(2), ['é/\t', 3], ...at(30, 4)])
    await drain(pipeline)
    expect(await values()).toEqual([
      [first(1), 9, 'w@0/10/a'],
      [{ ...first(1, 2), replaces: [first(1)] }, 9, 'w@0/10/a@orders/0/2'],
      [first(3), 9, 'w@0/10/%c3%a9%2f%09'],
    ])
    expect(await late()).toMatchObject([{ time: 4 }])
  }))

it('an update has the time of its record, and updates go on for the allowed lateness', () =>
  withPipeline(async ({ put, start, advance, values, late }) => {
    for (const [value, watermarkMs] of [
      [1, 29],
      [2, 30],
      [3, 31],
    ]) {
      await put(at(value))
      await advance(watermarkMs)
    }
    start(described({ sizeMs: 10, allowedLatenessMs: 20 }, { emit: 'updates' }))
    expect(await values(2)).toEqual([
      [first(1), 1, 'w@0/10/a@orders/0/0'],
      [first(1, 2), 2, 'w@0/10/a@orders/0/2'],
    ])
    expect(await late()).toMatchObject([{ time: 3 }])
  }))

it('a correction names the sessions that it has merged, and has an id of its own', () =>
  withPipeline(async ({ put, start, advance, values }) => {
    await put(at(0, 20))
    await advance(50)
    start(described({ gapMs: 10, allowedLatenessMs: 100 }))
    const replaces = (await values(2)).map(([result]) => result)
    await put(at(10))
    await values(3)
    await put(at(11))
    const found = await values(4)
    expect(found[2][0]).toEqual({ start: 0, end: 20, value: expect.arrayContaining([0, 10, 20]), replaces })
    expect(found.map(([, time]) => time)).toEqual([0, 20, 20, 20])
    expect(new Set(found.map(([, , id]) => id)).size).toBe(4)
  }))

it.each([
  [{ calendar: 'day', timeZone: 'Europe/Berlin' }, '2021-03-27T23:00Z', '2021-03-28T22:00Z'],
  [{ calendar: 'week' }, '2021-03-22', '2021-03-29'],
  [{ calendar: 'week', weekStart: 'sunday' }, '2021-03-28', '2021-04-04'],
])('the window %j lasts from %s to %s', (window, from, until) =>
  withPipeline(async ({ put, start, values }) => {
    const [startMs, endMs] = [Date.parse(from), Date.parse(until)]
    await put(at(startMs, endMs - 1, endMs))
    start(source().aggregate('w', listing(window)).to(results))
    expect(await values(1)).toEqual([{ start: startMs, end: endMs, value: [startMs, endMs - 1] }])
  }),
)

it("stores aggregates with the application's serde", () =>
  withPipeline(async ({ put, start, values }) => {
    const serde = { encode: String, decode: (bytes) => Number(String(bytes)) }
    await put(at(3, 2, 10))
    start(
      described(undefined, {
        serde,
        initial: () => Infinity,
        add: (least, { value }) => Math.min(least, value),
      }),
    )
    expect(await values(1)).toEqual([[{ start: 0, end: 10, value: 2 }, 9, 'w@0/10/a']])
  }))

it('never skips a result on which a later step fails', () =>
  withPipeline(async ({ put, start, values }) => {
    const windows = source().aggregate('w', listing())
    await put(at(1, 10))
    await expect(start(windows.map(failingAt(9)).to(results), { onFailure: 'skip' }).done).rejects.toThrow(
      'the end of a window of the key "a" in the step w',
    )
    start(windows.to(results))
    expect(await values(1)).toEqual([first(1)])
  }))
