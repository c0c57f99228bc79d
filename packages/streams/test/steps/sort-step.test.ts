import { stream } from '@millrace/consumer-client'
import { describe, expect, it } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { range } from '../../../handlers/test/run/run-rig.ts'
import { at, failingAt, listing, passOn, source, withPipeline } from '../pipeline-rig.ts'
import { events, results, sums } from '../state-rig.ts'

it('holds records until the watermark has passed them, and releases older ones at once', () =>
  withPipeline(async ({ put, start, values }) => {
    await put(at(3, 1, 2, 8))
    start(
      source()
        .process('p', { ...passOn, graceMs: 5 })
        .to(results),
    )
    expect(await values(2)).toEqual([1, 2])
    await put(at(0, 9))
    expect(await values(4)).toEqual([1, 2, 0, 3])
  }))

it('releases records with the same time in order of their offsets, also after a restore', () =>
  withPipeline(async ({ put, drain, start, advance, values }) => {
    const pipeline = source().process('p', passOn).to(results)
    const records = range(12).map((n) => ({ at: 1, n }))
    await put(at(...records))
    await drain(pipeline)
    await advance()
    start(pipeline)
    expect(await values(12)).toEqual(records)
  }))

it.each([
  [undefined, [3, 1, 2]],
  ['event-time', [1, 2, 3]],
])('an aggregate with the order %s adds %j, and has the same late records', (order, value) =>
  withPipeline(async ({ put, start, values, late }) => {
    await put(at(3, 1, 2, 15, 4))
    start(
      source()
        .aggregate('w', listing({ sizeMs: 10, graceMs: 5 }, { order }))
        .to(results),
    )
    expect(await values(1)).toEqual([{ start: 0, end: 10, value }])
    expect(await late(1)).toMatchObject([{ time: 4 }])
  }),
)

describe('a buffered record that keeps failing', () => {
  const adding = source().process('p', {
    stores: [sums],
    onRecord({ value }, { state, emit }) {
      state.set(sums, (state.get(sums) ?? 0) + value)
      emit(state.get(sums))
    },
  })
  const failing = adding.map(failingAt(2)).to(results)
  const withInput = (test) =>
    withPipeline(async (rig) => {
      await rig.put(at(1, 2, 4))
      await rig.advance()
      await test(rig)
    })

  sampledTests(1, ['skip', 'dead-letter'])(
    'is kept in the late topic, and changes no state: %s',
    (onFailure) =>
      withInput(async ({ start, values, late, warnings }) => {
        start(failing, { onFailure, retry: { attempts: 2 } })
        expect(await values(2)).toEqual([1, 5])
        expect(await late()).toEqual([
          {
            key: 'a',
            value: '2',
            time: 2,
            id: 'orders/0/1',
            step: 'p',
            reason: 'failed',
            error: 'no tariff for 2',
          },
        ])
        expect(warnings).toContainEqual(expect.stringContaining('has failed (no tariff for 2) in the step p'))
      }),
  )

  it.each([
    ['by default', {}],
    ['if onLate fails too', { onFailure: 'skip', onLate: failingAt(2) }],
  ])('stops the run %s, and is handled after a fix', (_name, options) =>
    withInput(async ({ start, values }) => {
      await expect(start(failing, options).done).rejects.toThrow(
        /a buffered record of the key "a" in the step p.*no tariff/,
      )
      start(adding.to(results))
      expect(await values(3)).toEqual([1, 3, 7])
    }),
  )
})

it('a buffered record whose output a topic rejects stops the run, or is reported with onFailure', () =>
  withPipeline(async ({ sim, put, start, advance, values, late }) => {
    await sim.createTopic('small', { partitions: 1, configs: { 'max.message.bytes': '500' } })
    await put(at(1, 2, 3))
    await advance()
    const pipeline = source()
      .process('p', passOn)
      .to(results)
      .map(({ value }) => 'x'.repeat(value === 2 ? 1000 : 1))
      .to('small')
    await expect(start(pipeline).done).rejects.toThrow(/a buffered record.*max.message.bytes/)
    start(pipeline, { onFailure: 'skip' })
    expect(await values(2)).toEqual([1, 3])
    expect(await late()).toMatchObject([{ time: 2, reason: 'failed' }])
  }))

it('an invalid value fails before it is buffered, and releases nothing', () =>
  withPipeline(async ({ producer, put, drain, values, failures }) => {
    await put([['a', 1, 1]])
    await producer.send('orders', { key: 'a', value: '{', timestamp: 5000 })
    await drain(stream(events).process('p', passOn).to(results), { onFailure: 'dead-letter' })
    expect(await failures()).toMatchObject([{ exception: 'SerdeError' }])
    expect(await values()).toEqual([])
  }))
