import { describe, expect, it } from 'vitest'
import { aclPresets } from '../../../consumer-client/src/index.ts'

/** A name that ends with `*` is a prefix. */
const patternOf = (name) => ({
  resourceName: name.replace(/(?<=.)\*$/, ''),
  patternType: /.\*$/.test(name) ? 'prefixed' : 'literal',
})
const nameOf = ({ resourceName, patternType }) => resourceName + (patternType === 'prefixed' ? '*' : '')
const allow = (name, more) => ({
  principal: 'ann',
  host: '*',
  permission: 'allow',
  operation: 'write',
  resourceType: 'topic',
  ...patternOf(name),
  ...more,
})
const deny = (name, more) => allow(name, { permission: 'deny', operation: 'all', ...more })
const group = (name, principal = 'bob') => allow(name, { resourceType: 'group', principal })

describe('the rights for retries', () => {
  const prefixes = [1, 2, 3, 4, 5, 6, 7, 8, 9].map((digit) => `retry.pay.${digit}*`)
  it.each([
    ['pay', [[500]], ['retry.pay.0', 'retry.pay.500', 'retry.pay.redriven', 'dlq.pay'], []],
    ['pay', [], ['retry.pay.0', ...prefixes, 'retry.pay.redriven', 'dlq.pay'], ['would also cover']],
    ['pay*', [], [], ['leaves out']],
    ['*', [], [], ['leaves out']],
    ['*', [undefined, true], ['retry.*', 'dlq.*'], ['opens']],
    ['pay.*', [undefined, true], ['retry.pay.*', 'dlq.pay.*'], ['opens', 'the group pay']],
    ['a b', [], [], ['not legal']],
  ])('of the group %s with %j', (name, args, topics, texts) => {
    const { rights, warnings } = aclPresets.retries(patternOf(name), ...args)
    expect([...new Set(rights.map(nameOf))]).toEqual(topics)
    expect(warnings).toEqual(texts.map((text) => expect.stringContaining(text)))
  })

  it.each([
    ['*', 1],
    ['pay*', 1],
    ['pay', 0],
    ['pay', 1.5],
  ])('of %s refuse the delay %d', (name, delayMs) =>
    expect(() => aclPresets.retries(patternOf(name), [delayMs])).toThrow('retry delay'),
  )
})

describe("a prefix for one group's delays", () => {
  const [PREFIX, OTHER, ALL] = [allow('retry.pay.3*'), 'retry.pay.3ds.1000', 'retry.pay.3ds.*']
  const toDeny = (adding, acls, topics) =>
    aclPresets.overlaps([adding], { acls, topics }).map((each) => each.deny && nameOf(each.deny))

  it.each([
    ["another group's topic", [], [OTHER], [ALL]],
    ["another group's ACL", [group('pay.3ds')], [], [ALL]],
    ['a prefix of groups', [group('pay.3d*')], [], ['retry.pay.3d*']],
    ['a topic of no group', [allow('retry.pay.3x', { principal: 'bob' })], [], ['retry.pay.3x']],
    ['a topic that is only readable', [allow(ALL, { operation: 'read' })], [OTHER], [ALL]],
    [
      'denials that leave a gap',
      [
        deny('*'),
        deny(ALL, { host: 'a' }),
        deny(ALL, { operation: 'read' }),
        deny(ALL, { resourceType: 'group' }),
        deny('else*'),
      ],
      [OTHER],
      [ALL],
    ],
  ])('reaches too far with %s', (_, acls, topics, expected) =>
    expect(toDeny(PREFIX, acls, topics)).toEqual(expected),
  )

  it.each([
    ['its own and unrelated topics', [group('pay.3 x')], ['retry.pay.3000', 'retry.else.3', 'pay']],
    ['denied topics', [deny(ALL), deny('retry.pay.3x')], [OTHER, 'retry.pay.3x']],
    ['topics that are allowed anyway', [allow('retry.pay.3ds.redriven'), allow('retry.pay.3x')], [OTHER]],
  ])('is harmless with %s', (_, acls, topics) => expect(toDeny(PREFIX, acls, topics)).toEqual([]))

  it('is reported only if a new ACL has a part in the overlap, and the prefix was not written by hand', () => {
    expect(toDeny(allow(OTHER, { principal: 'bob' }), [PREFIX], [])).toEqual([ALL])
    for (const adding of [
      allow('else'),
      allow('retry.pay*', { principal: 'bob' }),
      allow('retry.pay.3', { principal: 'bob' }),
    ])
      expect(toDeny(adding, [PREFIX], [OTHER])).toEqual([])
  })

  it('has no remedy if it stands for the groups pay.*, and reaches the group pay', () =>
    expect(toDeny(allow('retry.pay.*'), [group('pay.*', 'ann')], ['retry.pay.5', OTHER])).toEqual([null]))
})

it.each([
  ['pay', ['store.pay.*'], '"pay.eu"'],
  ['pay*', ['store.pay*'], 'all topics that start with "store.pay"'],
  ['*', ['store.*'], 'all topics that start with "store."'],
  ['a b', [], 'not legal'],
])('the rights for the state of the group %s cover %j', (name, topics, text) => {
  const { rights, warnings } = aclPresets.state(patternOf(name))
  const operations = ['create', 'describe', 'describe-configs', 'read', 'write', 'delete']
  expect(rights.map((right) => `${right.operation} ${nameOf(right)}`)).toEqual(
    topics.flatMap((topic) => operations.map((operation) => `${operation} ${topic}`)),
  )
  expect(warnings).toEqual([expect.stringContaining(text)])
})
