import fc from 'fast-check'
import { expect, test } from 'vitest'
import { TestRegistry, using } from './test-registry.ts'

const subject = fc.constantFrom('a', 'b')
const permanent = fc.constantFrom('', '?permanent=true')
const step = fc.oneof(
  fc
    .tuple(subject, fc.nat(4))
    .map(([s, n]) => [`POST /subjects/${s}/versions`, { schema: `s${n}` }] as const),
  fc
    .tuple(subject, subject)
    .map(([s, t]) => [`POST /subjects/${s}/versions`, { schema: 'r', ...using(t) }] as const),
  fc.tuple(subject, permanent).map(([s, p]) => [`DELETE /subjects/${s}${p}`, undefined] as const),
  fc
    .tuple(subject, fc.nat(3), permanent)
    .map(([s, v, p]) => [`DELETE /subjects/${s}/versions/${v + 1}${p}`, undefined] as const),
)

test('a compacted log gives the same registry as the whole log', () => {
  const seen = (r: TestRegistry) => [r.call('GET /schemas?deleted=true'), r.image.lastId, r.image.bytes]
  fc.assert(
    fc.property(fc.array(step, { minLength: 10, maxLength: 40 }), (steps) => {
      const r = new TestRegistry()
      r.call('PUT /config', { compatibility: 'NONE' })
      for (const [line, body] of steps) r.call(line, body)
      expect(seen(r.compacted())).toEqual(seen(r))
    }),
    { numRuns: 300 },
  )
})

test("another registry's log is read, and its texts are found in any spacing", () => {
  const schema = (name: string, id: number, text: string, more = '') => ({
    key: `{"keytype":"SCHEMA","subject":"${name}","version":1,"magic":1}`,
    value: `{"subject":"${name}","version":1,"id":${id},"schema":"${text}","deleted":false${more}}`,
  })
  const r = new TestRegistry().append([
    { key: '{"keytype":"NOOP","magic":0}', value: null },
    { key: '{"keytype":"CONFIG","subject":null,"magic":0}', value: '{"compatibilityLevel":"FULL","ts":1}' },
    schema(':.team:a', 41, 'of another context'),
    schema('a', 41, 'x   y'),
    schema('loop', 42, 'l', ',"references":[{"name":"loop","subject":"loop","version":1}]'),
    { key: 'no JSON', value: '[' },
    { ...schema('a', 41, ''), value: '{"id":"x"}' },
  ])
  expect([r.image.isForeign, r.call('GET /config')]).toEqual([true, { compatibilityLevel: 'FULL' }])
  expect([r.register('a', 'x y'), r.register('b', 'z', using('loop'))]).toEqual([41, 43])
  expect(r.log.at(-1)!.key).toBe(schema('b', 43, '').key)
})

test("another registry's log is recognized after compaction has dropped its NOOP", () => {
  const r = new TestRegistry()
  r.register('ours', 'x')
  r.call('DELETE /subjects/ours/versions/1')
  expect(r.image.isForeign).toBe(false)
  r.append([
    { key: '{"keytype":"NOOP","magic":0}', value: null },
    { key: '{"keytype":"SCHEMA","subject":"a","version":1,"magic":1}', value: '{"id":7,"schema":"y"}' },
  ])
  expect(r.compacted().image.isForeign).toBe(true)
})

test('the id of a schema of an unknown type is not given again', () => {
  const key = '{"keytype":"SCHEMA","subject":"a","version":1,"magic":1}'
  const r = new TestRegistry().append([{ key, value: '{"id":7,"schemaType":"XML","schema":"y"}' }])
  expect(r.register('b', 'x')).toBe(8)
})

test('a mirrored version that has lost its reference does not block its subject', () => {
  const key = '{"keytype":"SCHEMA","subject":"a","version":1,"magic":1}'
  const r = new TestRegistry().append([
    { key, value: JSON.stringify({ id: 7, schema: 'y', ...using('gone') }) },
  ])
  r.call('PUT /config/a', { compatibility: 'NONE' })
  expect(r.register('a', 'x')).toBe(8)
})
