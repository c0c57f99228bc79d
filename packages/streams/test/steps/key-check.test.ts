import { int32, int64, json, raw, store, stream, string, topic, uuid } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { sampledSuites, sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { range, sorted } from '../../../handlers/test/run/run-rig.ts'
import { SchemaRegistry } from '../../../schemas/src/index.ts'
import { messageOf, proto3 } from '../../../schemas/test/protobuf/sample-messages.ts'
import { listing, withPipeline } from '../pipeline-rig.ts'
import { events } from '../state-rig.ts'

const registry = new SchemaRegistry()
const IDS = range(6)
const avroKey = (namespace, more = [], options = {}) =>
  registry.avro(
    { type: 'record', name: 'Key', namespace, fields: [{ name: 'id', type: 'int' }, ...more] },
    options,
  )
const protobufKey = (name) => registry.protobuf(messageOf(proto3(`message ${name} { int32 id = 1; }`), name))
const NOTE = { name: 'note', type: 'string', default: '' }
/** A second schema id in one topic. The topic's own subject would reject it. */
const laterKey = avroKey('a', [NOTE], { subject: () => 'later' })
const [same, text, withId] = [(id) => id, (id) => `c${id}`, (id) => ({ id })]
const prefixed = { encode: (key) => `user:${key}`, decode: (bytes) => String(bytes).slice(5) }

const combine = (left, right) => (left === right ? left : 'no match')
const join = (left, right) => left.join('j', right, { withinMs: 1000, kind: 'left', combine })
const joinTable = (left, right) => left.joinTable('j', right, { kind: 'left', combine })

/** A side is its serde, the key of an id, and then any `[serde, keyOf]` that its producers use instead. */
function withSides(sides, test) {
  return withPipeline(
    async (rig) => {
      const { sim, producer, consumer, warnings } = rig
      const topics = []
      for (const [at, [key, keyOf, ...writers]] of sides.entries()) {
        const name = ['left', 'right'][at]
        await sim.createTopic(name, { partitions: 3 })
        topics.push(topic(name, { key, value: json() }))
        for (const [written, writtenKeyOf = keyOf] of writers.length > 0 ? writers : [[key]])
          await producer.sendMany(
            topic(name, { key: written, value: json() }),
            IDS.map((id) => ({
              key: writtenKeyOf(id),
              value: id,
              timestamp: Date.now() - 1000 + 500 * (1 - at),
            })),
          )
      }
      /** Returns the results, and the error or warning about keys. */
      const run = async (steps, group = 'first') => {
        const output = `${group}-results`
        if (!outputs.has(output)) await sim.createTopic(output)
        outputs.add(output)
        warnings.length = 0
        const options = { idleMs: 500, retry: { attempts: 1 }, onFailure: 'skip' }
        let error = null
        try {
          const running = consumer({ group }).pipeline(steps.to(output), options)
          await Promise.race([running.done, sim.sleep(8000)])
          await running.close()
        } catch (thrown) {
          error = thrown.message
        }
        const values = (await sim.records(output)).map(({ value }) => JSON.parse(value))
        return { values, error, warning: warnings.findLast((each) => each.includes('equal keys')) ?? null }
      }
      const outputs = new Set()
      await test({ ...rig, run, left: topics[0], right: topics[1] })
    },
    { schemaRegistry: true, partitions: 3 },
  )
}

/** Evaluates the code that a message suggests. */
function evaluate(code, scope) {
  const names = { json, stream, topic, ...scope }
  // oxlint-disable-next-line typescript/no-implied-eval -- the suggested code is what is tested
  return new Function(...Object.keys(names), `return ${code}`)(...Object.values(names))
}

const keyBysIn = (message) =>
  [...message.matchAll(/[Aa]dd (\.keyBy\(.*?\}\)) (?:to|before|after) the/g)].map(([, code]) => code)

function expectMatches({ values, error, warning }) {
  expect([error, warning]).toEqual([null, null])
  expect(sorted([...new Set(values)])).toEqual(IDS)
}

const spaced = [raw(), (id) => `{"id": ${id}}`]
const CONFLICTS = [
  ['strings and JSON', 'error', [string(), text], [json(), text]],
  ['strings and Avro', 'error', [string(), text], [registry.avro('string'), text]],
  ['JSON and Avro', 'error', [json(), withId], [avroKey('a'), withId]],
  ['int32 and int64', 'error', [int32(), same], [int64(), same]],
  ['two Avro schemas', 'error', [avroKey('a'), withId], [avroKey('b'), withId]],
  ['two Protobuf messages', 'error', [protobufKey('A'), withId], [protobufKey('B'), withId]],
  [
    'two writer schemas',
    'warning',
    [registry.generic(), withId, [avroKey('a')]],
    [registry.generic(), withId, [avroKey('b')]],
  ],
  ['a new schema id', 'warning', [avroKey('a'), withId], [avroKey('a'), withId, [avroKey('a')], [laterKey]]],
  ['digits as strings and JSON', 'warning', [string(), String], [json(), String]],
  ['a custom serde', 'warning', [string(), text], [prefixed, text]],
  [
    'two orders of properties',
    'warning',
    [json(), (id) => ({ id, zone: 1 })],
    [json(), (id) => ({ zone: 1, id })],
  ],
  ['whitespace', 'warning', [json(), withId], [json(), withId, spaced]],
]

sampledSuites(2, CONFLICTS)('keys that differ by %s', (_name, kind, ...sides) => {
  const expectReport = (outcome) => {
    expect(outcome[kind]).toMatch(/equal keys of left and right .* in the step j,/)
    if (kind === 'error') expect(outcome.values).toEqual([])
    else expect(outcome.error).toBeNull()
    return outcome[kind]
  }

  it('are reported by a join, with a remedy that makes them meet', () =>
    withSides(sides, async ({ run, left, right }) => {
      const message = expectReport(await run(join(stream(left), stream(right))))
      const [one, other] = keyBysIn(message).map((code, at) =>
        evaluate(`stream(${['left', 'right'][at]})${code}`, { left, right }),
      )
      expectMatches(await run(join(one, other), 'second'))
    }))

  volumeTest('are reported by a table join, with a remedy that makes them meet', () =>
    withSides(sides, async ({ sim, consumer, run, left, right }) => {
      const message = expectReport(await run(joinTable(stream(left), right)))
      const [, copying, serde] =
        /and run (.*) in another group. Join that topic with the key serde (.*?), and add/.exec(message) ?? []
      let table = right
      if (copying !== undefined) {
        await sim.createTopic('right-by-key', { partitions: 2 })
        consumer({ group: 'copy' }).pipeline(evaluate(copying, { right }), { idleMs: 500 })
        await sim.sleep(2000)
        table = topic('right-by-key', { key: evaluate(serde, { right }), value: json() })
      }
      expectMatches(
        await run(
          joinTable(evaluate(`stream(left)${keyBysIn(message)[0]}`, { left, right }), table),
          'second',
        ),
      )
    }),
  )
})

sampledTests(2, [
  ['raw bytes and strings', [raw(), text], [string(), text]],
  ['raw bytes and Avro', [raw(), withId, [avroKey('a')]], [avroKey('a'), withId]],
  ['a custom serde with the same bytes', [{ encode: String, decode: String }, text], [string(), text]],
  ['JSON text and JSON', [string(), (id) => JSON.stringify({ id })], [json(), withId]],
  ['digits and JSON numbers', [string(), String], [json(z.number()), same]],
  [
    'two readers of one writer schema',
    [avroKey('a', [NOTE]), withId, [avroKey('a')]],
    [avroKey('a'), withId],
  ],
  ['the same whitespace', [json(), withId, spaced], [json(), withId, spaced]],
  [
    'strings and uuids',
    [string(), (id) => `${id}`.repeat(8) + '-0000'.repeat(3) + '-' + '0'.repeat(12)],
    [uuid(), (id) => `${id}`.repeat(8) + '-0000'.repeat(3) + '-' + '0'.repeat(12)],
  ],
])('joins %s without a word', (_name, ...sides) =>
  withSides(sides, async ({ run, left, right }) => expectMatches(await run(joinTable(stream(left), right)))),
)

it('joins a keyBy that writes JSON itself, and stops one that does not', () =>
  withSides(
    [
      [string(), text],
      [json(), text],
    ],
    async ({ run, left, right }) => {
      expectMatches(
        await run(
          joinTable(
            stream(left).keyBy('k', ({ key }) => JSON.stringify(key)),
            right,
          ),
        ),
      )
      expect(
        await run(
          joinTable(
            stream(left).keyBy('k', ({ key }) => key),
            right,
          ),
          'second',
        ),
      ).toMatchObject({
        values: [],
        error: expect.stringContaining('Give keyBy k the option { serde: right.key }'),
      })
    },
  ))

sampledTests(1, [
  ['a table join', (left, right) => joinTable(left, right)],
  ['a join', (left, right) => left.join('j', stream(right), { withinMs: 3_600_000, combine })],
])('stops %s again after a restart, when only its state has the other side', (_name, joined) =>
  withSides(
    [
      [string(), text],
      [json(), text],
    ],
    async ({ run, producer, left, right }) => {
      const longJoined = (keeps) => joined(stream(left).filterValues(keeps), right)
      expect(await run(longJoined(() => false))).toMatchObject({ error: null })
      await producer.send(left, { key: 'c1', value: 1 })
      for (let restarts = 0; restarts < 2; restarts++)
        expect(await run(longJoined(() => true))).toMatchObject({
          values: [],
          error: expect.stringContaining("can't meet"),
        })
    },
  ),
)

it('only warns if one stream of a merge meets the table', () =>
  withSides(
    [
      [string(), text],
      [json(), text],
    ],
    async ({ run, put, left, right }) => {
      await put([['"c1"', 1]])
      const { values, error, warning } = await run(joinTable(stream(left).merge(stream(events)), right))
      expect([values.includes(1), error, warning]).toEqual([
        true,
        null,
        expect.stringContaining('after the merge'),
      ])
    },
  ))

const counting = (steps) => steps.aggregate('n', { initial: () => 0, add: (count) => count + 1 })

sampledTests(0, [
  [
    'a merge',
    [
      [string(), text],
      [json(), text],
    ],
    (left, right) => stream(left).merge(stream(right)),
  ],
  ['a new schema id', [[avroKey('a'), withId, [avroKey('a')], [laterKey]]], (left) => stream(left)],
  [
    'two orders of properties',
    [[json(), null, [json(), (id) => ({ id, a: 1 })], [json(), (id) => ({ a: 1, id })]]],
    (left) => stream(left),
  ],
])('warns of state that %s splits, with a remedy that unites it', (_name, sides, input) =>
  withSides(sides, async ({ run, left, right }) => {
    expect(await run(input(left, right), 'stateless')).toMatchObject({ error: null, warning: null })
    const { error, warning } = await run(counting(input(left, right)))
    expect([error, warning]).toEqual([null, expect.stringContaining('may have separate state in the step n')])
    const mended = await run(
      counting(evaluate(`input${keyBysIn(warning)[0]}`, { input: input(left, right), left, right })),
      'second',
    )
    expect(mended).toMatchObject({ error: null, warning: null })
    expect(mended.values.filter((count) => count === 2)).toHaveLength(IDS.length)
  }),
)

it("stops consumer.join, and warns a transform, whose topics' keys differ", () =>
  withSides(
    [
      [string(), text],
      [json(), text],
    ],
    async ({ sim, consumer, warnings, left, right }) => {
      const joining = consumer({ group: 'join' }).join(left, right, {
        withinMs: 1000,
        combine,
        to: 'results',
      })
      await expect(joining.done).rejects.toThrow(
        /left and right can't meet, .* Use a pipeline, and add .keyBy/,
      )
      consumer().transform([left, right], () => undefined, { stores: [store('s', json())] })
      await sim.waitFor(() =>
        warnings.some((each) => each.includes('left and right may have separate state')),
      )
    },
  ))

volumeTest("stops if a deploy changes the serde of a keyBy, and not for any step's own keys", () =>
  withSides([[string(), text]], async ({ run, left }) => {
    const seen = store('seen', json())
    const steps = [
      counting,
      (keyed) => keyed.aggregate('n', listing({ gapMs: 3_600_000 })),
      (keyed) => keyed.deduplicate('n', { id: ({ value }) => value, withinMs: 3_600_000 }),
      (keyed) => keyed.process('n', { stores: [seen], onRecord: (_record, { state }) => state.set(seen, 1) }),
    ]
    for (const [at, step] of steps.entries()) {
      const deploy = async (serde) =>
        (await run(step(stream(left).keyBy('k', ({ key }) => `:${key}`, { serde })), `g${at}`)).error
      expect([await deploy(json()), await deploy(json())]).toEqual([null, null])
      expect(await deploy(registry.avro('string'))).toContain("which the serde of keyBy k can't have written")
    }
  }),
)

it('names the keyBy at the first record of a merge whose key serdes are incompatible', () =>
  withPipeline(async ({ sim, producer, start, warnings }) => {
    const numbered = topic('prices', { key: int32(), value: json() })
    await producer.send(numbered, { key: 7, value: 1 })
    const merged = stream(topic('orders', { key: json(), value: json() })).merge(stream(numbered))
    start(merged.aggregate('w', listing()).to('results'))
    await sim.waitFor(() => warnings.some((warning) => /keyBy.*\{ serde: /.test(warning)))
    expect(warnings).toHaveLength(1)
  }))
