/** Programs that keep instances of their own classes in state, as 0.4.0 allowed. */
import { json, nullable, store } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { at, source, withPipeline } from '../pipeline-rig.ts'
import { events, results, withState } from '../state-rig.ts'

class Account {
  constructor(cents = 0) {
    this.cents = cents
  }

  plus(cents) {
    return new Account(this.cents + cents)
  }
}

class Decimal {
  #units

  constructor(text) {
    this.#units = BigInt(text)
  }

  plus(units) {
    return new Decimal(this.#units + BigInt(units))
  }

  toJSON() {
    return String(this.#units)
  }
}

sampledTests(1, [
  ['json()', json()],
  ['nullable(json())', nullable(json())],
])('a store with %s keeps their fields or their toJSON, and warns once for each type', (_, serde) =>
  withState(async ({ sim, consumer, put, written, warnings }) => {
    const [accounts, totals] = [store('accounts', serde), store('totals', serde)]
    await put(at(5, 7))
    consumer().transform(
      events,
      ({ key, value }, output, { state }) => {
        state.set(accounts, new Account(state.get(accounts)?.cents).plus(value))
        state.set(totals, new Decimal(state.get(totals) ?? 0).plus(value))
        output.send(results, { key, value: [state.get(accounts), state.get(totals)] })
      },
      { stores: [accounts, totals] },
    )
    expect((await written(2)).at(-1)).toEqual(['a', [{ cents: 12 }, '12']])
    expect(String((await sim.records('store.billing.totals')).at(-1).value)).toBe('"12"')
    expect(warnings).toEqual([
      expect.stringMatching(/store accounts: .* Account, .* Convert it to plain data/),
      expect.stringMatching(/store totals: .* Decimal, /),
    ])
  }),
)

sampledTests(1, [
  ['Account', () => new Account(), (sum, { value }) => new Account(sum.cents).plus(value), { cents: 12 }],
  ['Decimal', () => '0', (sum, { value }) => new Decimal(sum).plus(value), '12'],
])('an aggregate may return the class %s', (name, initial, add, value) =>
  withState(async ({ consumer, put, written, warnings }) => {
    await put(at(5, 7).map((row) => [...row, 1000]))
    consumer().aggregate(events, { window: { sizeMs: 5000 }, initial, add, to: results })
    expect(await written(1)).toEqual([['a', { start: 0, end: 5000, value }]])
    expect(warnings).toEqual([expect.stringMatching(`sum of a window: .* ${name}, `)])
  }),
)

it('a pipeline sends them through a repartition topic as plain data', () =>
  withPipeline(async ({ start, put, written, warnings }) => {
    await put(at(5, 7))
    const accounts = source().map(({ value }) => new Account(value))
    start(accounts.keyBy('owner', () => 'ada').to(results))
    expect(await written(2)).toEqual([
      ['ada', { cents: 5 }],
      ['ada', { cents: 7 }],
    ])
    expect(warnings).toEqual([expect.stringMatching(/step owner: .* Account, /)])
  }))

const dayOf = (previous) => ({ at: new Date(0), day: previous?.at.slice(0, 10) ?? null })
const visits = store('visits', json())

sampledTests(1, [
  [
    'transform',
    (member, options) =>
      member.transform(events, (_, __, { state }) => state.set(visits, dayOf(state.get(visits))), {
        stores: [visits],
        ...options,
      }),
  ],
  [
    'aggregate',
    (member, options) =>
      member.aggregate(events, {
        window: { sizeMs: 5000 },
        initial: () => null,
        add: dayOf,
        to: results,
        ...options,
      }),
  ],
])('%s names the remedy if its code expects a stored Date as a string', (_, start) =>
  withState(async ({ consumer, put }) => {
    await put(at(5, 7).map((row) => [...row, 1000]))
    await expect(start(consumer(), { retry: { attempts: 1 } }).done).rejects.toThrow(
      /slice is not a function\. State returns a Date .*JSON\.stringify/,
    )
  }),
)
