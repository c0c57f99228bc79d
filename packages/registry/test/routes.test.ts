import { beforeEach, describe, expect, test, vi } from 'vitest'
import { TestRegistry, using } from './test-registry.ts'

let r: TestRegistry
beforeEach(() => void (r = new TestRegistry()))

describe('registering', () => {
  test('one schema has one id in all subjects, whatever its spacing', () => {
    expect([r.register('a', 'x y'), r.register('a', ' x  y'), r.register('b/c', 'x\ny')]).toEqual([1, 1, 1])
    expect(r.register('d', 'x y', { schemaType: 'JSON' })).toBe(2)
    expect(r.register('e', 'x y', using('a'))).toBe(3)
    expect(r.call('GET /schemas/ids/1/versions')).toEqual([
      { subject: 'a', version: 1 },
      { subject: 'b/c', version: 1 },
    ])
    expect(r.call('GET /schemas/ids/3?fetchMaxId=True')).toMatchObject({ ...using('a'), maxId: 3 })
  })

  test('order counts unless the request or the subject normalizes', () => {
    r.register('a', 'y x')
    expect(r.code('POST /subjects/a', { schema: 'x y' })).toBe(40403)
    expect(r.call('POST /subjects/a?normalize=true', { schema: 'x y' }).id).toBe(1)
    r.call('PUT /config/a', { normalize: true })
    expect(r.register('a', 'x y')).toBe(1)
  })

  test('a look-up finds a version that was normalized, or that has references where the caller has their text', () => {
    r.call('POST /subjects/a/versions?normalize=true', { schema: 'y x' })
    r.register('b', 'z', using('a'))
    expect([
      r.call('POST /subjects/a', { schema: 'y x' }).id,
      r.call('POST /subjects/b', { schema: 'x y|z' }).id,
    ]).toEqual([1, 2])
    expect(r.code('POST /subjects/b', { schema: 'z' })).toBe(40403)
  })

  test('a long list needs pages, and a page of one always fits', () => {
    for (const name of ['a', 'b']) r.register(name, name.repeat(20_000))
    expect([r.code('GET /schemas'), r.code('GET /schemas?limit=1')]).toEqual([42209, 200])
  })

  test('a new version needs the same few tasks in a long subject', () => {
    r.call('PUT /config', { compatibility: 'none' })
    for (let i = 0; i < 100; i++) r.register('a', `v${i}`)
    expect(r.tasks).toBeLessThan(300)
  })

  test('metadata and rules are kept, inherited, and not needed for a look-up', () => {
    const extras = { metadata: { properties: { team: 'x' } }, ruleSet: { domainRules: [] } }
    expect([r.register('a', 'x', extras), r.register('a', 'x'), r.register('a', 'x y')]).toEqual([1, 1, 2])
    expect(r.register('a', 'x y', { metadata: { properties: { team: 'y' } } })).toBe(3)
    expect(r.call('GET /subjects/a/metadata?key=team&value=x')).toMatchObject({ id: 2, ...extras })
  })

  test('references reach a format once each, and those that are used come first', () => {
    const type = { schemaType: 'PROTOBUF' }
    r.register('base', 'b', type)
    r.register('mid', 'm', { ...type, ...using('base') })
    r.register('top', 't', { ...type, ...using('mid', 'base') })
    expect(r.call('GET /schemas/ids/3?format=serialized').schema).toBe('b|m|t')
    expect(r.call('GET /subjects/base/versions/1/referencedby')).toEqual([2, 3])
    expect(r.register('avro', 'a', using('base'))).toBe(42201)
  })

  test.each([
    ['NONE', [true, true, true]],
    ['BACKWARD', [true, false, true]],
    ['BACKWARD_TRANSITIVE', [false, false, false]],
    ['FORWARD', [false, true, true]],
    ['FORWARD_TRANSITIVE', [false, true, false]],
    ['FULL', [false, false, true]],
    ['FULL_TRANSITIVE', [false, false, false]],
  ])('the level %s', (compatibility, expected) => {
    r.call('PUT /config', { compatibility: 'NONE' })
    for (const schema of ['a b', 'b c']) r.register('s', schema)
    r.call('PUT /config/s', { compatibility })
    const verdicts = ['b c d', 'b', 'c b'].map(
      (schema) => r.call('POST /compatibility/subjects/s/versions', { schema }).is_compatible,
    )
    expect(verdicts).toEqual(expected)
    expect(r.register('s', 'b c d')).toBe(expected[0] === true ? 3 : 409)
  })

  test('a refusal names the level and the version, under the inherited policy', () => {
    r.register('s', 'a b')
    const ask = () =>
      r.call('POST /compatibility/subjects/s/versions/latest?verbose=true', { schema: 'a' }).messages
    expect(ask()).toEqual(['LENIENT lacks b. [BACKWARD, against version 1]'])
    r.call('PUT /config', { compatibilityPolicy: 'STRICT' })
    r.call('PUT /config/s', { compatibility: 'FULL' })
    expect(ask()).toEqual(['STRICT lacks b. [FULL, against version 1]'])
    expect(r.register('s', 'a b', { schemaType: 'JSON' })).toBe(409)
  })
})

describe('deleting', () => {
  test('a soft deletion keeps the id, and a hard one never frees it', () => {
    r.register('a', 'x')
    r.call('PUT /config/a', { compatibility: 'FULL' })
    expect(r.code('DELETE /subjects/a?permanent=true')).toBe(40405)
    expect(r.code('DELETE /subjects/a/versions/1?permanent=true')).toBe(40407)
    expect(r.call('DELETE /subjects/a')).toEqual([1])
    expect(
      ['DELETE /subjects/a', 'DELETE /subjects/a/versions/1', 'GET /config/a'].map((line) => r.code(line)),
    ).toEqual([40404, 40406, 40408])
    expect([r.call('GET /subjects'), r.call('GET /subjects?deletedOnly=true')]).toEqual([[], ['a']])
    expect(r.call('GET /schemas/ids/1/schema')).toBe('x')
    expect(r.call('POST /subjects/a/versions', { schema: 'x' })).toMatchObject({ id: 1, version: 2 })
    expect(r.call('DELETE /subjects/a/versions/latest')).toBe(2)
    expect(r.call('DELETE /subjects/a?permanent=true')).toEqual([1, 2])
    expect([r.code('GET /schemas/ids/1'), r.image.bytes]).toEqual([40403, 0])
    expect(r.compacted().register('b', 'y')).toBe(2)
  })

  test('a schema keeps what it references as long as its id works', () => {
    r.register('base', 'b')
    r.register('top', 't', using('base'))
    expect(r.code('DELETE /subjects/base')).toBe(42206)
    r.call('DELETE /subjects/top')
    expect(r.code('DELETE /subjects/base')).toBe(200)
    expect(r.register('other', 'o', using('base'))).toBe(42201)
    expect(r.code('DELETE /subjects/base/versions/1?permanent=true')).toBe(42206)
    r.call('DELETE /subjects/top?permanent=true')
    expect(r.code('DELETE /subjects/base?permanent=true')).toBe(200)
  })
})

describe('modes', () => {
  test('read-only still finds what it has', () => {
    r.register('a', 'x')
    r.call('PUT /mode', { mode: 'READONLY' })
    expect([r.register('a', 'x'), r.register('a', 'x y'), r.code('DELETE /subjects/a')]).toEqual([
      1, 42205, 42205,
    ])
    r.call('PUT /mode/a', { mode: 'READWRITE' })
    expect(r.register('a', 'x y')).toBe(2)
    r.call('PUT /mode', { mode: 'READONLY_OVERRIDE' })
    expect(r.register('a', 'x y z')).toBe(42205)
  })

  test('an import keeps ids and versions, can be repeated, and replaces nothing', () => {
    r.register('a', 'x')
    expect([r.register('b', 'y', { id: 7 }), r.code('PUT /mode', { mode: 'IMPORT' })]).toEqual([42205, 42205])
    r.call('PUT /mode?force=true', { mode: 'IMPORT' })
    const guid = '00000000-0000-0000-0000-000000000007'
    for (let i = 0; i < 2; i++) expect(r.register('b', 'y', { id: 7, version: 3, guid })).toBe(7)
    expect([
      r.register('b', 'z'),
      r.register('b', 'z', { id: 1 }),
      r.register('b', 'z', { id: 8, version: 3 }),
    ]).toEqual([42205, 42205, 42205])
    expect(r.register('b', 'y ', { id: 9, version: 5 })).toBe(9)
    expect(r.call(`GET /schemas/guids/${guid}`)).toMatchObject({ id: 7, schema: 'y' })
    r.call('DELETE /mode')
    expect([r.register('b', 'y z'), r.call('GET /subjects/b/versions')]).toEqual([10, [3, 5, 6]])
  })
})

test('a subject has the permissions of its topic, and its readers may read what it references', () => {
  r.register('money', 'm')
  r.register('orders-value', 'o', using('money'))
  r.register('salaries-key', 's')
  r.register('money', 'm secret')
  r.granted = ['Describe orders']
  expect(r.call('GET /subjects')).toEqual(['orders-value'])
  expect(r.call('GET /schemas')).toHaveLength(1)
  expect([1, 2, 3, 4].map((id) => r.code(`GET /schemas/ids/${id}`))).toEqual([200, 200, 40301, 40301])
  expect([r.code('GET /subjects/money/versions/1'), r.register('money', 'm')]).toEqual([200, 1])
  const refused = [
    'GET /subjects/money/versions/2',
    'GET /subjects/none/versions/1',
    'GET /subjects/salaries-key/versions',
    'POST /subjects/salaries-key',
    'POST /subjects/none',
    'POST /compatibility/subjects/money/versions',
    'POST /subjects/orders-value/versions',
    'DELETE /subjects/orders-value',
    'DELETE /subjects/orders-value/versions/1',
    'PUT /config/orders-value',
    'PUT /mode',
    'GET /config',
  ]
  expect(refused.filter((line) => r.code(line, { schema: 's' }) !== 40301)).toEqual([])
  r.granted.push('Write orders', 'AlterConfigs orders')
  expect([
    r.register('orders-value', 'o p', using('salaries-key')),
    r.register('orders-value', 'o p'),
  ]).toEqual([40301, 5])
  r.call('PUT /mode/orders-key', { mode: 'IMPORT' })
  expect(r.register('orders-key', 'k', { id: 2 ** 31 - 1 })).toBe(40301)
})

test('lists are sorted, filtered and paged', () => {
  for (const subject of ['b2', 'a', 'b1', 'b3']) r.register(subject, 'x')
  r.register('a', 'x y')
  expect(r.call('GET //subjects/?subjectPrefix=:*:b&offset=1&limit=1')).toEqual(['b2'])
  expect(r.call('GET /schemas?subjectPrefix=a&latestOnly=true&limit=-1')).toMatchObject([{ version: 2 }])
})

test.each<[string, number, unknown?]>([
  ['GET /associations/resources/-/a', 404],
  ['constructor /subjects', 405],
  ['GET /subjects/%zz/versions', 400],
  ['GET /subjects?offset=x', 400],
  ['GET /subjects/none/versions/1', 40401],
  ['GET /subjects/a/versions/2', 40402],
  ['GET /subjects/a/versions/0', 42202],
  ['GET /schemas/ids/x', 40403],
  ['GET /mode/a', 40409],
  ['POST /subjects/a/versions', 422],
  ['POST /subjects/a/versions', 400, `{"metadata":${'['.repeat(40_000)}${']'.repeat(40_000)}}`],
  ['POST /subjects/a/versions', 42201, { schema: { type: 'string' } }],
  ['POST /subjects/a/versions', 42201, { schema: '!' }],
  ['POST /subjects/a/versions', 42201, { schema: 'x', references: [null] }],
  ['POST /subjects/a/versions', 42209, { schema: 'x'.repeat(1_000_001) }],
  ['POST /subjects/a%0A/versions', 42208, { schema: 'x' }],
  ['POST /subjects/:.team:a/versions', 42208, { schema: 'x' }],
  ['PUT /config', 42203, { compatibility: 'SOME' }],
  ['PUT /config', 422, { compatibility: 'NONE', overrideRuleSet: {} }],
  ['PUT /mode', 42204, { mode: 3 }],
])('%s is refused with %i, and stores nothing', (line, code, body) => {
  r.register('a', 'x')
  expect([r.code(line, body), r.log.length]).toEqual([code, 1])
})

test('a body with too many values is refused, but those inside its schema do not count', () => {
  const padding = Array.from({ length: 60_000 }, () => ({}))
  expect(r.register('a', 'x\\', { padding })).toBe(42209)
  expect(r.register('a', `"${JSON.stringify(padding)}`)).toBe(1)
})

test('a long schema has one id too, until it is deleted for good', () => {
  const long = 'x'.repeat(20_000)
  expect([r.register('a', `${long}1`), r.register('b', `${long}2`), r.register('c', `${long}1`)]).toEqual([
    1, 2, 1,
  ])
  for (const query of ['', '?permanent=true']) r.call(`DELETE /subjects/b${query}`)
  expect(r.register('b', `${long}2`)).toBe(3)
})

test('a reference that is repeated is looked up once', () => {
  r.register('base', 'b')
  const sorts = vi.spyOn(r.image, 'versions')
  const references = Array.from({ length: 1000 }, (_, i) => ({ name: `n${i}`, subject: 'base', version: -1 }))
  expect(r.register('top', 't', { references })).toBe(2)
  expect(sorts.mock.calls.length).toBeLessThan(10)
})

test('ids that may have been lost are skipped once, also after compaction', () => {
  const registry = new TestRegistry()
  expect(registry.register('a', 'x')).toBe(1)
  registry.idsSkipped = 1000
  expect([registry.register('b', 'x'), registry.register('c', 'y'), registry.register('d', 'z')]).toEqual([
    1, 1002, 1003,
  ])
  registry.call('DELETE /subjects/d')
  registry.call('DELETE /subjects/d?permanent=true')
  const compacted = Object.assign(registry.compacted(), { idsSkipped: 1000 })
  expect(compacted.register('e', 'v')).toBe(1004)
  compacted.idsSkipped = 1500
  expect(compacted.register('f', 'w')).toBe(1505)
})

test('only a new schema is rejected for an invalid default', () => {
  const registry = Object.assign(new TestRegistry(), { validatesDefaults: false })
  expect(registry.register('old', 'bad-default')).toBe(1)
  registry.validatesDefaults = true
  expect(registry.register('new', 'x bad-default')).toBe(42201)
  expect(JSON.stringify(registry.call('POST /subjects/new/versions', { schema: 'x bad-default' }))).toContain(
    'validate.defaults=false',
  )
  expect(registry.code('POST /compatibility/subjects/old/versions', { schema: 'x bad-default' })).toBe(42201)
  expect([registry.register('old', ' bad-default'), registry.register('other', 'bad-default')]).toEqual([
    1, 1,
  ])
  expect(registry.call('POST /subjects/old', { schema: 'bad-default' }).id).toBe(1)
  expect(registry.register('user', 'y', using('old'))).toBe(2)
  registry.call('PUT /mode/imported', { mode: 'IMPORT' })
  expect(registry.register('imported', 'z bad-default', { id: 7 })).toBe(7)
})
