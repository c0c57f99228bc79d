import { BlockList } from 'node:net'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  type AclEntry,
  AclOperationCode,
  AclPatternCode,
  AclPermissionCode,
} from '../../src/acl/acl-entry.ts'
import { AclIndex } from '../../src/acl/acl-index.ts'
import { canonicalHost } from '../../src/acl/canonical-host.ts'
import {
  type AccessPolicy,
  type AccessRequest,
  decideAccess,
  findExtraReader,
  mayAccessAny,
} from '../../src/acl/decide-access.ts'

const { All, Read, Write, Describe, ClusterAction } = AclOperationCode
const { Allow, Deny } = AclPermissionCode
const { Literal, Prefixed } = AclPatternCode
const STRICT: AccessPolicy = { superUsers: ['User:root'], allowsEveryoneWithoutAcl: false }
const LENIENT: AccessPolicy = { ...STRICT, allowsEveryoneWithoutAcl: true }

const ASKED: AccessRequest = {
  principal: 'User:a',
  host: '10.0.0.1',
  operation: Read,
  resourceType: 2,
  resourceName: 'flights',
}
const acl = (fields: Partial<AclEntry> = {}): AclEntry => ({
  ...ASKED,
  host: '*',
  patternType: Literal,
  permissionType: Allow,
  ...fields,
})
const decide = (acls: AclEntry[], asked: Partial<AccessRequest> = {}, policy = STRICT) =>
  decideAccess(new AclIndex(acls), { ...ASKED, ...asked }, policy)

describe('a decision', () => {
  it('names the ACL that denies, however specific the ACL that allows', () => {
    const denial = acl({ principal: 'User:*', resourceName: '*', operation: All, permissionType: Deny })
    expect(decide([acl()])).toEqual({ isAllowed: true, reason: 'acl', acl: acl() })
    expect(decide([acl(), denial])).toEqual({ isAllowed: false, reason: 'acl', acl: denial })
    expect(decide([denial], { principal: 'User:root' })).toMatchObject({
      isAllowed: true,
      reason: 'super-user',
    })
  })

  it('derives Describe from an ACL that allows, but not from one that denies', () => {
    const acls = [acl(), acl({ operation: Write, permissionType: Deny })]
    expect(decide(acls, { operation: Describe }).isAllowed).toBe(true)
  })

  it('allows everyone only on a resource without any ACL, and never to act as a node', () => {
    expect(decide([], {}, LENIENT)).toMatchObject({ isAllowed: true, reason: 'no-acls' })
    expect(decide([acl({ principal: 'User:b' })], {}, LENIENT)).toMatchObject({
      isAllowed: false,
      reason: 'no-match',
    })
    expect(decide([], { operation: ClusterAction, resourceType: 4 }, LENIENT).isAllowed).toBe(false)
  })
})

/** Each list has spellings of one address. */
const ADDRESSES = [
  ['10.0.0.1', '::ffff:10.0.0.1', '::FFFF:a00:1', '0:0:0:0:0:ffff:10.0.0.1'],
  ['::1', '0:0:0:0:0:0:0:1', '[::1]', '0000::0001'],
  ['fe80::a:0', 'fe80:0:0:0:0:0:a:0%eth0', 'FE80::A:0%2'],
  ['::10.0.0.1', '::a00:1'],
]

it.for([
  'localhost',
  '10.0.0.0/8',
  ':::1',
  '1::2::3',
  '1:2:3',
  '::g',
  '::ffff:10.0.0.256',
  '1:2:3:4::5:6:7:8',
])('the host %s is no address, and stays as it is', (host) => expect(canonicalHost(host)).toBe(host))

describe('an address range', () => {
  const contains = (range: string, host: string): boolean =>
    decide([acl({ host: range })], { host }).isAllowed

  it.for<[string, string, boolean]>([
    ['10.0.0.0/8', '::ffff:10.255.255.255', true],
    ['010.0.0.7/08', '10.0.0.0', true],
    ['0.0.0.0/0', '::1', false],
    ['::/0', '::ffff:10.0.0.1', false],
    ['[fe80::]/10', 'fe80::1%eth0', true],
    ['::ffff:10.0.0.0/104', '10.1.2.3', true],
    ['::ffff:10.0.0.0/104', '11.1.2.3', false],
    ['10.0.0.1/33', '10.0.0.1', false],
    ['::1/129', '::1', false],
    ['0.0.0.0/0', '*', false],
    ['0.0.0.0/0', '', false],
  ])('%s contains %j: %s', ([range, host, expected]) => expect(contains(range, host)).toBe(expected))

  it.for([
    ['ipv4', 32, 8, (parts: number[]) => parts.join('.')],
    ['ipv6', 128, 16, (parts: number[]) => parts.map((part) => part.toString(16)).join(':')],
  ] as const)("of %s contains what Node's BlockList does", ([family, bits, width, format]) => {
    const size = { minLength: bits / width, maxLength: bits / width }
    const anyAddress = fc.array(fc.integer({ min: 1, max: 2 ** width - 1 }), size)
    fc.assert(
      fc.property(anyAddress, fc.nat(bits), fc.nat(bits - 1), (parts, length, flipped) => {
        const at = Math.floor(flipped / width)
        const host = format(parts.with(at, parts[at]! ^ (1 << (flipped % width))))
        const list = new BlockList()
        list.addSubnet(format(parts), length, family)
        return contains(`${format(parts)}/${length}`, host) === list.check(host, family)
      }),
      { numRuns: 500 },
    )
  })
})

const IMPLIED_BY = new Map([
  [8, [3, 4, 6, 7]],
  [10, [11]],
])

/** Kafka's rules, applied to every ACL in turn. */
function naively(acls: readonly AclEntry[], asked: AccessRequest, policy: AccessPolicy): boolean {
  if (policy.superUsers.includes(asked.principal)) return true
  const ofResource = acls.filter(
    ({ resourceType, patternType, resourceName }) =>
      resourceType === asked.resourceType &&
      (patternType === Prefixed
        ? asked.resourceName.startsWith(resourceName)
        : [asked.resourceName, '*'].includes(resourceName)),
  )
  if (ofResource.length === 0) return policy.allowsEveryoneWithoutAcl && asked.operation !== ClusterAction
  const hosts = ['*', ...ADDRESSES.find((spellings) => spellings.includes(asked.host))!]
  const has = (permission: number, operations: number[]): boolean =>
    ofResource.some(
      ({ principal, host, operation, permissionType }) =>
        [asked.principal, 'User:*'].includes(principal) &&
        hosts.includes(host) &&
        permissionType === permission &&
        operations.includes(operation),
    )
  const direct = [All, asked.operation]
  return !has(Deny, direct) && has(Allow, [...direct, ...(IMPLIED_BY.get(asked.operation) ?? [])])
}

const NAMES = ['a', 'b', 'aa', 'ab', 'aab', '*', '*a']
const anyHost = fc.constantFrom(...ADDRESSES.flat())
const anyAcl: fc.Arbitrary<AclEntry> = fc.record({
  resourceType: fc.constantFrom(2, 2, 2, 3),
  resourceName: fc.constantFrom(...NAMES),
  patternType: fc.constantFrom(Literal, Prefixed),
  principal: fc.constantFrom('User:a', 'User:b', 'User:*', 'Group:a'),
  host: fc.oneof(fc.constant('*'), anyHost),
  operation: fc.oneof(fc.constant(All), fc.integer({ min: 3, max: 12 })),
  permissionType: fc.constantFrom(Allow, Allow, Deny),
})
const anyQuestion = fc.record({
  principal: fc.constantFrom('User:a', 'User:a', 'User:b', 'User:root'),
  host: anyHost,
  operation: fc.integer({ min: 3, max: 12 }),
  resourceType: fc.constantFrom(2, 2, 2, 3),
})

it('decides like a naive model, also after ACLs were removed from the index', () => {
  const changes = fc.array(fc.tuple(anyAcl, fc.boolean()), { maxLength: 40, size: 'max' })
  const outcomes = new Set<string>()
  fc.assert(
    fc.property(changes, anyQuestion, fc.constantFrom(STRICT, LENIENT), (added, asked, policy) => {
      const index = new AclIndex(added.map(([each]) => each))
      for (const [each, isKept] of added) if (!isKept) index.remove(each)
      const kept = added.filter(([, isKept]) => isKept).map(([each]) => each)
      const names = ['', ...NAMES].flatMap((name) => [name, `${name}z`])
      const expected = names.map((resourceName) => naively(kept, { ...asked, resourceName }, policy))
      const decisions = names.map((resourceName) => decideAccess(index, { ...asked, resourceName }, policy))
      expect(decisions.map(({ isAllowed }) => isAllowed)).toEqual(expected)
      expect(mayAccessAny(index, asked, policy)).toBe(expected.includes(true))
      for (const { isAllowed, reason } of decisions) outcomes.add(`${isAllowed} ${reason}`)
    }),
    { numRuns: 1500 },
  )
  expect(outcomes.size).toBe(6)
})

describe('a reader of a copy who may not read its source', () => {
  const copy = (fields = {}) => acl({ resourceName: 'dlq.g', ...fields })
  const everyone = { principal: 'User:*' }
  it.for<[string | null, AclEntry[], AccessPolicy?]>([
    [null, [copy(), acl()]],
    [null, [copy({ host: '10.0.0.1' }), acl({ host: '10.0.0.0/8' })]],
    [null, [copy({ principal: 'User:root' }), copy({ operation: Write })]],
    ['User:a', [copy({ resourceName: 'dlq.', patternType: Prefixed })]],
    ['User:a', [copy(), acl({ host: '10.0.0.1' })]],
    ['User:a', [copy(), acl(), acl({ ...everyone, host: '10.1.0.0/16', permissionType: Deny })]],
    ['User:a', [acl({ ...everyone, resourceName: '*' }), acl({ permissionType: Deny })]],
    ['User:*', [acl()], LENIENT],
  ])('is %s: %#', ([reader, acls, policy = STRICT]) => {
    expect(findExtraReader(new AclIndex(acls), policy, 'dlq.g', 'flights')).toBe(reader)
  })
})
