import { expect, it } from 'vitest'
import {
  applyDefaults,
  callback,
  either,
  findOptionProblem,
  flag,
  int,
  listOf,
  nested,
  oneOf,
  type OptionTable,
  required,
  text,
  withDefault,
} from '../src/option-table.ts'

interface Options {
  readonly concurrency?: number | undefined
  readonly order?: 'key' | 'none' | (() => string) | undefined
  readonly password?: string | undefined
  readonly retry?: false | { readonly delaysMs?: readonly number[] } | undefined
  readonly topics?: readonly { readonly name: string }[] | undefined
}

const TABLE = {
  concurrency: int(1, 9, 1),
  order: withDefault(either(oneOf(['key', 'none']), callback()), 'key'),
  password: text(),
  retry: either(flag(), nested({ delaysMs: listOf(int(1, 9)) })),
  topics: listOf(nested({ name: required(text()) })),
} satisfies OptionTable<Options>

it.each([
  [{ concurency: 2 }, 'run has no option concurency: did you mean concurrency?'],
  [{ toString: 2 }, 'run has no option toString: it has concurrency, order, password, retry, topics'],
  [{ retry: { delays: [] } }, 'retry has no option delays: did you mean delaysMs?'],
  [{ topics: [{ name: 'a' }, { nane: 'b' }] }, 'an item of topics has no option nane: did you mean name?'],
  [{ topics: [{}] }, 'topics.name must be a string'],
  [{ concurrency: '2' }, 'concurrency must be a whole number from 1 to 9, not the string "2"'],
  [{ concurrency: null }, 'concurrency must be a whole number from 1 to 9, not null'],
  [{ retry: { delaysMs: [1, 1.5] } }, 'each of retry.delaysMs must be a whole number from 1 to 9, not 1.5'],
  [{ order: 'keys' }, `order must be 'key', 'none' or a function, not "keys"`],
  [{ password: 1234 }, 'password must be a string'],
  [() => {}, 'run takes an object of options, not a callback: await its result'],
  ['secret', 'run takes an object of options, not a string'],
])('rejects %j', (options, problem) => {
  expect(findOptionProblem('run', TABLE, options)).toBe(problem)
})

it.each([undefined, null, { concurrency: undefined, other: undefined }, { retry: false }, { group: 'a' }])(
  'accepts %j',
  (options) => {
    expect(findOptionProblem('run', TABLE, options, { ignored: ['group'] })).toBeNull()
  },
)

it('returns only the options that have a default', () => {
  const options: Options = { concurrency: 2, order: undefined, password: 'secret' }
  const values = applyDefaults(TABLE, options)
  expect(values).toEqual({ concurrency: 2, order: 'key' })
})
