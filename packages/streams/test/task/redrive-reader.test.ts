import { stream } from '@millrace/consumer-client'
import { parseCommitMetadata } from '@millrace/protocol'
import { expect, it } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { range } from '../../../handlers/test/run/run-rig.ts'
import { at, LATE_TOPIC, listing, prices, source, time, withPipeline, withoutHash } from '../pipeline-rig.ts'
import { events, results } from '../state-rig.ts'

const REDRIVE_TOPIC = 'store.billing._redrive'
const combine = (value, row) => `${value} at ${row}`
const priced = (records = source(), options = {}) =>
  records.joinTable('priced', prices, { time, combine, graceMs: 0, ...options })

const withRedrive = (test, options) =>
  withPipeline((rig) => {
    const letters = rig.consumer().deadLetters({ topic: LATE_TOPIC })
    return test({ ...rig, letters, settle: () => rig.sim.sleep(6000) })
  }, options)

it('takes a record through its step and the later ones exactly once, with the next row of its key', () =>
  withRedrive(
    async ({ sim, producer, put, start, advance, values, late, letters, settle }) => {
      const earlier = []
      const pipeline = () =>
        priced(
          source()
            .deduplicate('seen', { id: ({ value }) => value, withinMs: 1e9 })
            .map(({ value }) => (earlier.push(value), new Set([value])))
            .keyBy('customer', ({ value }) => `c${[...value][0]}`),
          { combine: (set, row) => `${[...set][0]} at ${row}` },
        )
          .map(({ key, value, id, time: timeMs, header }) => [
            key,
            value,
            withoutHash(id),
            timeMs,
            header('own'),
            header('millrace.late') ?? null,
          ])
          .to(results)
      for (const value of range(4))
        await producer.send(events, { key: 'a', value, partition: 1, headers: { own: 'kept' } })
      await advance()
      const run = start(pipeline())
      await late(4)
      await put(
        range(4).flatMap((i) => [
          [`c${i}`, 200_000],
          [`c${i}`, 300_000],
        ]),
        prices,
      )
      expect(await letters.plan()).toMatchObject({
        letters: 4,
        sources: [{ topic: 'orders', target: REDRIVE_TOPIC }],
        errors: [{ exception: 'no-row' }],
      })
      expect(await letters.redrive()).toEqual({ sent: 4 })
      const expected = range(4).map((i) => [`c${i}`, `${i} at 200000`, `orders/1/${i}`, i, 'kept', null])
      expect((await values(4)).toSorted()).toEqual(expected)
      expect(await letters.redrive({ includeRedriven: true })).toEqual({ sent: 4 })
      await settle()
      await run.close()
      start(pipeline())
      await settle()
      expect(await sim.records(results)).toHaveLength(4)
      expect(earlier).toEqual(range(4))
    },
    { partitions: 2 },
  ))

it("prefers the row of the record's time, reports a record again that still has none, and waits for the table's backlog", () =>
  withRedrive(async ({ sim, put, start, drain, advance, values, late, letters }) => {
    await put([...at(50), ['b', 60]])
    await advance()
    await drain(priced().to(results))
    // A slow record keeps the rows waiting until after the first poll.
    await put([['slow', 100_001]])
    start(priced(source().filter(() => sim.sleep(8000).then(() => false))).to(results))
    await sim.sleep(2000)
    await put(at(40, 70), prices)
    await letters.redrive()
    expect(await values(1)).toEqual(['50 at 40'])
    expect((await late(3)).map(({ key, reason }) => `${key} ${reason}`)).toEqual([
      'a no-row',
      'b no-row',
      'b no-row',
    ])
    await put([['b', 200_000]], prices)
    expect(await letters.redrive()).toEqual({ sent: 1 })
    expect(await values(2)).toEqual(['50 at 40', '60 at 200000'])
  }))

sampledTests(1, [
  ['in its stage', (records) => records],
  ['after a keyBy', (records) => records.keyBy('again', ({ key }) => key)],
])(
  'counts a record in an open window %s, reports one whose window has closed, and keeps the watermark',
  (_name, next) =>
    withRedrive(async ({ put, start, advance, values, late, letters, settle, committed }) => {
      await put(at(5, 1005))
      await advance(1500)
      start(
        next(priced())
          .aggregate('listed', listing({ sizeMs: 1000 }))
          .to(results),
      )
      await late(2)
      await put(at(1500), prices)
      await settle()
      const outputMs = async () => parseCommitMetadata((await committed()).metadata).watermark.outputMs
      const beforeMs = await outputMs()
      await letters.redrive()
      expect((await late(3)).at(-1)).toMatchObject({ step: 'listed', reason: 'late', value: '"5 at 1500"' })
      expect(await outputMs()).toBe(beforeMs)
      expect(await letters.plan()).toMatchObject({ letters: 0, unreadable: 1 })
      await advance()
      expect(await values(1)).toEqual([{ start: 1000, end: 2000, value: ['1005 at 1500'] }])
    }),
)

it('reports a record on which a later step fails, which can be redriven after a fix', () =>
  withRedrive(async ({ put, start, advance, values, late, letters }) => {
    let isFixed = false
    const fragile = ({ value }) => {
      if (!isFixed) throw new Error('no tariff')
      return value
    }
    await put(at(5))
    await advance()
    start(priced().map(fragile).to(results), { onFailure: 'skip' })
    await late(1)
    await put(at(200_000), prices)
    await letters.redrive()
    expect((await late(2)).at(-1)).toMatchObject({ reason: 'failed', error: 'no tariff', value: '5' })
    isFixed = true
    await letters.redrive()
    expect(await values(1)).toEqual(['5 at 200000'])
  }))

it('stops at a failing record without onFailure, and takes it after a restart', () =>
  withRedrive(async ({ put, start, advance, values, late, letters }) => {
    await put(at(5))
    await advance()
    const run = start(
      priced()
        .map(() => Promise.reject(new Error('no tariff')))
        .to(results),
    )
    await late(1)
    await put(at(200_000), prices)
    await letters.redrive()
    await expect(run.done).rejects.toThrow('a redriven record of the key "a"')
    start(priced().to(results))
    expect(await values(1)).toEqual(['5 at 200000'])
  }))

it('rejects an edit and the source as the target, and warns of records that it leaves out', () =>
  withRedrive(async ({ producer, put, start, drain, advance, letters, settle, warnings }) => {
    await put(at(5))
    await advance()
    await drain(priced().to(results))
    for (const options of [{ to: 'source' }, { edit: () => ({}) }])
      await expect(letters.redrive(options)).rejects.toThrow('neither edited nor sent to its source')
    await letters.redrive()
    await producer.send(REDRIVE_TOPIC, { key: 'a', value: '1', headers: { 'millrace.redrive': '[' } })
    start(source().joinTable('renamed', prices, { time, combine }).to(results))
    await settle()
    expect(warnings.filter((text) => text.includes('leaves out'))).toEqual([
      expect.stringContaining('has no joinTable or map named priced'),
      expect.stringContaining('no redrive has written it'),
    ])
  }))

it('takes the records that have failed in a concurrent map through it again, once, also without a key', () =>
  withRedrive(async ({ sim, producer, start, late, letters, settle }) => {
    let failing = [1, 2, 3]
    const call = async ({ value }) => {
      if (failing.includes(Number(value))) throw new Error('the service is down')
      return Number(value)
    }
    const restart = () =>
      start(stream('orders').map('called', call, { concurrency: 4 }).to('results'), {
        onFailure: 'dead-letter',
      })
    await producer.sendMany(
      'orders',
      range(5).map((n) => ({ key: n === 2 ? null : 'a', value: String(n) })),
    )
    const run = restart()
    await late(3)
    failing = [3]
    expect(await letters.redrive()).toEqual({ sent: 3 })
    expect((await late(4)).at(-1)).toMatchObject({ step: 'called', reason: 'failed', value: '3' })
    failing = []
    await letters.redrive({ includeRedriven: true })
    await settle()
    await run.close()
    restart()
    await settle()
    expect((await sim.records('results')).map(({ value }) => value).join()).toBe('0,4,1,2,3')
  }))
