import { expect, it } from 'vitest'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { range } from '../../../handlers/test/run/run-rig.ts'
import { at, failingAt, passOn, source, withPipeline, withoutHash } from '../pipeline-rig.ts'
import { events, results } from '../state-rig.ts'

const REPARTITION = 'store.billing._by-k'
const keyed = source().keyBy('k', () => 'a')

/** The number of records that were ever written to the topic, with the transactions' markers. */
async function endOffsetOf(admin, topic) {
  return (await admin.listOffsets([{ topic, partition: 0, at: 'latest' }]))[0].offset
}

sampledTests(1, [
  ['a new pipeline', [], true],
  ['topics that accept only small records', ['8191'], false],
  ['such topics, once their limit is raised', ['8191', '8192'], true],
])('decides whether to pack for %s', (_, limits, isPacked) =>
  withPipeline(async ({ put, advance, drain, admin, values }) => {
    const steps = keyed.process('p', passOn).to(results)
    const setLimit = (bytes) =>
      admin.alterConfigs([
        { type: 'topic', name: 'store.billing._checkpoint', set: { 'max.message.bytes': bytes } },
      ])
    for (const bytes of limits) {
      await drain(steps)
      await setLimit(bytes)
    }
    await put(at(...range(1000)))
    await drain(steps)
    for (const topic of [REPARTITION, 'store.billing._state'])
      expect((await endOffsetOf(admin, topic)) < 100).toBe(isPacked)
    // Either format is read, whichever the worker writes.
    await advance()
    await setLimit(isPacked ? '8191' : '8192')
    await drain(steps)
    expect(await values(1000)).toEqual(range(1000))
  }),
)

it('keeps keys, values, headers and order, also among records that are too large for a pack', () =>
  withPipeline(async ({ producer, advance, start, values }) => {
    const texts = ['', 'é\n\0😀', 'x'.repeat(5000), 'y', 'z'.repeat(4000), '[']
    await producer.sendMany(
      events,
      texts.map((text) => ({ key: 'a', value: { at: 7, text }, headers: { trace: text.slice(0, 9) } })),
    )
    await advance()
    const key = 'a long key with ü, a colon: and more'
    const describe = ({ key: given, value, header, id }) => [
      given,
      value.text,
      header('trace'),
      withoutHash(id),
    ]
    start(
      source()
        .keyBy('k', () => key)
        .process('p', { onRecord: (record, { emit }) => emit(describe(record)) })
        .to(results),
    )
    expect(await values(6)).toEqual(texts.map((text, n) => [key, text, text.slice(0, 9), `orders/0/${n}`]))
  }))

it('commits within a pack, and repeats no record of it after a handover', () =>
  withPipeline(async ({ sim, put, start, values }) => {
    const handled = []
    const steps = keyed
      .map(async ({ value }) => (handled.push(value), await sim.sleep(50), value))
      .to(results)
    await put(at(...range(40)))
    for (const count of [5, 15, 40]) {
      const run = start(steps)
      await sim.waitForRecords(results, count)
      await run.close()
      expect(handled.length).toBeLessThan(count + 10)
    }
    expect([handled, await values()]).toEqual([range(40), range(40)])
  }))

it('makes dead letters of single records of a pack, which can be redriven', () =>
  withPipeline(async ({ put, drain, consumer, values }) => {
    await put(at(...range(6)))
    await drain(keyed.map(failingAt(2)).map(failingAt(3)).to(results), { onFailure: 'dead-letter' })
    expect(await consumer().deadLetters().redrive({ to: 'source' })).toEqual({ sent: 2 })
    await drain(keyed.to(results))
    expect(await values()).toEqual([0, 1, 4, 5, 2, 3])
  }))

it('blames only the record of a pack that kills the worker', () =>
  withPipeline(async ({ sim, put, consumer, values, letters }) => {
    const steps = keyed
      .map(async ({ value }) => (value === 4 ? await sim.restart('worker') : value))
      .to(results)
    await put(at(...range(9)))
    sim.start(
      'worker',
      () => consumer({ groupInstanceId: 'one' }).pipeline(steps, { onFailure: 'dead-letter' }).done,
    )
    expect(await values(8)).toEqual([0, 1, 2, 3, 5, 6, 7, 8])
    expect((await letters()).map(({ value }) => String(value))).toEqual(['4'])
  }))

it.each([
  ['a pack', keyed, ({ letters }) => letters()],
  ['a sorted run', source().process('p', passOn), ({ late }) => late(1)],
])('fails only the record of %s whose output is rejected', (_, before, failed) =>
  withPipeline(async (rig) => {
    await rig.put(at(...range(6)))
    await rig.advance()
    const steps = before.map(({ value }) => (value === 3 ? 'x'.repeat(2_000_000) : value)).to(results)
    rig.start(steps, { onFailure: 'dead-letter' })
    expect(await rig.values(5)).toEqual([0, 1, 2, 4, 5])
    expect((await failed(rig)).map(({ value }) => String(value))).toEqual(['3'])
  }),
)

volumeTest('stops at a pack that is cut off', () =>
  withPipeline(async ({ producer, start }) => {
    const run = start(keyed.to(results))
    await run.ready
    await producer.send(REPARTITION, { value: 'short', headers: { 'millrace.pack': '0' } })
    await expect(run.done).rejects.toThrow('a packed record is cut off')
  }),
)

it("does not take a producer's record for a pack because of its header", () =>
  withPipeline(async ({ producer, drain, values }) => {
    const value = { at: 7, text: 'x'.repeat(5000) }
    await producer.send(events, { key: 'a', value, headers: { 'millrace.pack': '1' } })
    await drain(keyed.map(({ header }) => header('millrace.pack')).to(results))
    expect(await values()).toEqual(['1'])
  }))
