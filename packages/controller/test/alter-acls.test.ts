import { describeAcls } from '@millrace/metadata'
import { ErrorCode, type RequestOf } from '@millrace/protocol'
import type { Uuid } from '@millrace/base'
import { beforeEach, describe, expect, it } from 'vitest'
import { aclIdsNeeded, handleCreateAcls, handleDeleteAcls } from '../src/alter-acls.ts'
import { unenforcedAclWarnings } from '../src/unenforced-acls.ts'
import { TestCluster } from './cluster.ts'

type Creation = RequestOf<'CreateAcls'>['creations'][number]
type Filter = RequestOf<'DescribeAcls'>

const READ: Creation = {
  resourceType: 2,
  resourceName: 'flights',
  resourcePatternType: 3,
  principal: 'User:a',
  host: '*',
  operation: 3,
  permissionType: 3,
}
const EVERY: Filter = {
  resourceTypeFilter: 1,
  resourceNameFilter: null,
  patternTypeFilter: 1,
  principalFilter: null,
  hostFilter: null,
  operation: 1,
  permissionType: 1,
}

let cluster: TestCluster
let nextId = 0

const storedWarnings = () => unenforcedAclWarnings(cluster.image.security.acls.values())

beforeEach(() => {
  cluster = new TestCluster(1)
  cluster.config = { ...cluster.config, hasAuthorizer: true }
})

function create(changes: Partial<Creation>[]): (number | undefined)[] {
  const request = { creations: changes.map((change) => ({ ...READ, ...change })) }
  const aclIds = Array.from({ length: aclIdsNeeded(request) }, () => `id${nextId++}` as Uuid)
  const context = cluster.context()
  const decision = handleCreateAcls(request, { ...context, random: { ...context.random, aclIds } })
  cluster.carryOut(decision)
  return decision.response.results.map(({ errorCode }) => errorCode)
}

function remove(filters: Partial<Filter>[]): [number | undefined, number][] {
  const request = { filters: filters.map((filter) => ({ ...EVERY, ...filter })) }
  const { filterResults } = cluster.run(handleDeleteAcls, request)
  return filterResults.map(({ errorCode, matchingAcls }) => [errorCode, matchingAcls.length])
}

/** The names of the matching ACLs; a prefix ends in `…`. */
function listed(filter: Partial<Filter> = {}): string[] {
  return describeAcls({ ...EVERY, ...filter }, cluster.image, true)
    .resources.flatMap(({ resourceName, patternType, acls }) =>
      acls.map(() => `${resourceName}${patternType === 4 ? '…' : ''}`),
    )
    .toSorted()
}

const many = (count: number, host = '*'): Partial<Creation>[] =>
  Array.from({ length: count }, (_, at) => ({ resourceName: `t${at}`, host }))

describe('CreateAcls', () => {
  it('stores an ACL once, however often it is created', () => {
    expect([...create([{}, {}]), ...create([{}])]).toEqual([0, 0, 0])
    expect(listed()).toEqual(['flights'])
  })

  it.for<Partial<Creation>>([
    { resourceType: 1 },
    { resourcePatternType: 2 },
    { operation: 1 },
    { operation: 99 },
    { permissionType: 0 },
    { resourceName: '' },
    { resourceType: 4 },
    { principal: 'a' },
    { host: '' },
    { host: '10.0.0.0/33' },
    { host: 'example.com/8' },
    { host: '::ffff:10.0.0.0/104' },
  ])('refuses %o, and creates the other ACLs of the request', (change) => {
    expect(create([change, {}])).toEqual([ErrorCode.INVALID_REQUEST, 0])
    expect(listed()).toEqual(['flights'])
  })

  it('creates nothing if the request is too large', () => {
    expect(new Set(create(many(10_001)))).toEqual(new Set([ErrorCode.POLICY_VIOLATION]))
    expect(new Set(create(many(200, 'x'.repeat(30_000))))).toEqual(new Set([ErrorCode.POLICY_VIOLATION]))
    expect(listed()).toEqual([])
  })

  it.for<Partial<Creation>>([
    { host: 'localhost' },
    { host: '10.0.0.*' },
    { host: '010.0.0.1' },
    { host: '10.0.0.1:9092' },
    { host: '10.0.0.1,10.0.0.2' },
    { host: '0.0.0.0' },
    { principal: 'Group:ops' },
    { principal: 'user:a' },
    { principal: 'User:' },
    { resourceName: 'secret*' },
    { resourceName: '*', resourcePatternType: 4 },
  ])('rejects a deny ACL with %o, which would deny nothing, and warns of such an allow ACL', (change) => {
    expect(create([{ ...change, permissionType: 2 }, change, {}])).toEqual([ErrorCode.INVALID_REQUEST, 0, 0])
    expect(storedWarnings()).toMatchObject([{ fields: { count: 1 } }])
  })

  it.for(['0.0.0.0/32', '::/128'])('rejects the range %s, in which no client is', (host) => {
    expect(create([{ host, permissionType: 2 }])).toEqual([ErrorCode.INVALID_REQUEST])
  })

  it('stores an address range, and lists it only by its own text', () => {
    const ranges = [{ host: '10.0.0.0/8', permissionType: 2 }, { host: 'fd00::/8' }]
    expect(create(ranges)).toEqual([0, 0])
    expect(storedWarnings()).toEqual([])
    expect([listed({ hostFilter: '10.0.0.0/8' }), listed({ hostFilter: '10.0.0.1' })]).toEqual([
      ['flights'],
      [],
    ])
  })
})

it('all three APIs answer SECURITY_DISABLED without an authorizer', () => {
  cluster.config = { ...cluster.config, hasAuthorizer: false }
  const codes = [create([{}])[0], remove([{}])[0]![0], describeAcls(EVERY, cluster.image, false).errorCode]
  expect(codes).toEqual([54, 54, 54])
})

describe('a filter', () => {
  beforeEach(() => {
    const prefixed = ['fl', 'flights', 'flightsX', '*'].map((resourceName) => ({
      resourceName,
      resourcePatternType: 4,
    }))
    create([
      {},
      { resourceName: '*', principal: 'User:*' },
      { resourceName: 'fl', resourceType: 3, host: '::1' },
      ...prefixed,
    ])
  })

  it.for<[Partial<Filter>, string[]]>([
    [{ resourceNameFilter: 'flights' }, ['flights', 'flights…']],
    [{ resourceNameFilter: 'flights', patternTypeFilter: 3 }, ['flights']],
    [{ resourceNameFilter: 'flights', patternTypeFilter: 2 }, ['*', 'flights', 'flights…', 'fl…']],
    [{ principalFilter: 'User:*' }, ['*']],
    [{ hostFilter: '::1' }, ['fl']],
    [{ resourceTypeFilter: 3, patternTypeFilter: 2 }, ['fl']],
    [{ operation: 8 }, []],
    [{ permissionType: 2 }, []],
  ])('%o lists and deletes %o', ([filter, names]) => {
    expect(listed(filter)).toEqual(names)
    expect(remove([filter, filter])).toEqual([
      [0, names.length],
      [0, names.length],
    ])
    expect(listed()).toHaveLength(7 - names.length)
  })

  it('with an unknown number deletes nothing', () => {
    expect(remove([{ operation: 0 }])).toEqual([[ErrorCode.INVALID_REQUEST, 0]])
    expect(describeAcls({ ...EVERY, patternTypeFilter: 9 }, cluster.image, true).errorCode).toBe(
      ErrorCode.INVALID_REQUEST,
    )
  })

  it('deletes nothing if it matches too much, or comes with too many others', () => {
    create(many(10_000))
    expect(remove([{}, { resourceTypeFilter: 3 }])).toEqual([
      [ErrorCode.INVALID_REQUEST, 0],
      [0, 1],
    ])
    expect(remove(many(2001).map(() => ({ hostFilter: '*' })))[0]).toEqual([ErrorCode.POLICY_VIOLATION, 0])
    expect(cluster.image.security.acls.size).toBe(10_006)
  })
})
