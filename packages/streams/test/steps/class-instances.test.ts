/** An instance of a class would come back from state without its methods, so only a serde of its own can store it. */
import { json, nullable, store } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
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

const decimal = { encode: (value) => value.toJSON(), decode: (bytes) => new Decimal(String(bytes)) }

it.each([
  ['json()', json()],
  ['nullable(json())', nullable(json())],
])('a store with %s rejects them, and one with their own serde keeps them', (_, serde) =>
  withState(async ({ consumer, put, written, warnings }) => {
    const [plain, totals] = [store('plain', serde), store('totals', decimal)]
    await put(at(5, 7))
    consumer().transform(
      events,
      ({ key, value }, output, { state }) => {
        expect(() => state.set(plain, new Account(value))).toThrow(
          /store plain.* Account, .*Store plain data/,
        )
        expect(() => state.set(plain, [new Decimal(value)])).toThrow('type Decimal')
        state.set(totals, (state.get(totals) ?? new Decimal(0)).plus(value))
        output.send(results, { key, value: state.get(totals) })
      },
      { stores: [plain, totals] },
    )
    expect([(await written(2)).at(-1), warnings]).toEqual([['a', '12'], []])
  }),
)

it.each([
  ['an aggregate', source().aggregate('sum', { initial: () => 0, add: () => new Account() })],
  [
    'a repartition topic',
    source()
      .map(() => new Account())
      .keyBy('owner', () => 'ada'),
  ],
])('%s rejects them', (_, steps) =>
  withPipeline(async ({ start, put }) => {
    await put(at(5))
    await expect(start(steps.to(results)).done).rejects.toThrow('type Account, which would not come back')
  }),
)
