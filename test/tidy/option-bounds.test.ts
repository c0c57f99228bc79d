/** Every option table rejects what is out of bounds, and accepts its own defaults. */
import { expect, it } from 'vitest'
import { type AnyOption, findOptionProblem } from '../../packages/base/src/index.ts'
import { Admin, Consumer, Producer } from '../../packages/cli/src/index.ts'
import { CLIENT_OPTIONS } from '../../packages/client/src/index.ts'
import { optionsOf } from './option-tables.ts'
import { SOURCE_TABLES } from './source-tables.ts'

const bootstrap = '127.0.0.1:9092'

/** The values at each bound of a rule and just beyond it, with whether they are valid. */
function probesOf({ min, max, item, alternatives = [] }: AnyOption): [unknown, boolean][] {
  if (item !== undefined) return probesOf(item).map(([value, isValid]) => [[value], isValid])
  if (min === undefined || max === undefined) return alternatives.flatMap(probesOf)
  return [
    [min, true],
    [max, true],
    [min - 1, false],
    [max + 1, false],
    [min + 0.5, false],
    [NaN, false],
  ]
}

it('finds the tables, also those that are not exported', () => {
  expect(SOURCE_TABLES.map(({ name }) => name)).toEqual(
    expect.arrayContaining([
      'client CLIENT_OPTIONS',
      'client listTransactions',
      'producer-client SCHEDULE_OPTIONS',
    ]),
  )
})

it.each(SOURCE_TABLES)('$name keeps its bounds', ({ table }) => {
  expect(findOptionProblem('call', table, { qqqq: 1 })).toContain('call has no option qqqq')
  for (const [name, option] of Object.entries(table)) {
    const probes = probesOf(option)
    // A default of null stands for "none".
    if (option.default !== undefined && option.default !== null) probes.push([option.default, true])
    for (const [value, isValid] of probes)
      expect(
        findOptionProblem('call', { [name]: option }, { [name]: value }),
        `${name}: ${String(value)}`,
      ).toEqual(isValid ? null : expect.stringContaining(`${name} must be`))
  }
})

it.each([
  ['Admin', Admin, /^ClientOptions/],
  ['Producer', Producer, /^ClientOptions|\bProducerOptions/],
  ['Consumer', Consumer, /^(Client|Consumer|Group)Options/],
])('%s applies its tables', (_, Client, type) => {
  const options = SOURCE_TABLES.filter((each) => type.test(each.type)).flatMap(({ table }) =>
    Object.entries(table),
  )
  expect(options.length).toBeGreaterThan(20)
  for (const [name, option] of options)
    for (const [value] of probesOf(option).filter(([, isValid]) => !isValid))
      expect(() => new Client({ bootstrap, group: 'billing', [name]: value })).toThrow(`${name} must be`)
})

it("a client accepts the other clients' options, so that all can share one object", async () => {
  const names = [
    ...optionsOf('TracingOptions', 'client/src/observe/tracing-options.ts'),
    ...optionsOf('ProducerOptions', 'producer-client/src/producer-options.ts'),
    ...optionsOf('ConsumerOptions', 'reader/src/consumer-options.ts'),
    ...optionsOf('GroupOptions', 'reader/src/group/group-options.ts'),
  ].map(({ name }) => name)
  expect(names.filter((name) => name in CLIENT_OPTIONS)).toEqual([])
  await new Admin({ ...Object.fromEntries(names.map((name) => [name, 1])), bootstrap }).close()
  const shared = { bootstrap, group: 'billing', lingerMs: 1 }
  await Promise.all([new Producer(shared).close(), new Consumer(shared).close()])
})
