import { expect, it } from 'vitest'
import { RightsOrder } from '../src/rights-order.ts'

const RIGHT = { principal: 'User:a', host: '*', operation: 3, permissionType: 3 }
const grant = (...names: string[]) => ({
  creations: names.map((resourceName) => ({
    ...RIGHT,
    resourceType: 2,
    resourcePatternType: 3,
    resourceName,
  })),
})
const revoke = (...names: (string | null)[]) => ({
  filters: names.map((resourceNameFilter) => ({
    ...RIGHT,
    ...{
      resourceTypeFilter: 2,
      patternTypeFilter: 3,
      principalFilter: null,
      hostFilter: null,
      resourceNameFilter,
    },
  })),
})
const setUser = (name: string, mechanism = 1) => ({ deletions: [], upsertions: [{ name, mechanism }] })
const deleteUser = (name: string) => ({ deletions: [{ name, mechanism: 1 }], upsertions: [] })
const quota = (value: number, remove = false) => ({
  entries: [{ entity: [{ entityType: 'user', entityName: 'a' }], ops: [{ key: 'rate', value, remove }] }],
})
const names = (length: number): string[] => Array.from({ length }, (_, at) => `t${at}`)

it.each([
  ['a grant and its revocation', grant('b', 'a'), revoke(null), true],
  ['a revocation and its grant', revoke('a'), grant('a'), true],
  ['a grant and another revocation', grant('a'), revoke('b'), false],
  ['a grant and its retry', grant('a'), grant('a'), false],
  ['two large grants', grant(...names(10_000)), grant(...names(10_000)), false],
  ['too many comparisons', grant(...names(4000)), revoke(...names(4000).map((name) => `x${name}`)), true],
  ['a grant and more than is remembered', grant('a'), grant(...names(20_001)), true],
  ['a grant and a barrier', grant('a'), { ...deleteUser(''), isBarrier: true }, true],
  ['two passwords', setUser('a'), setUser('a'), true],
  ['two mechanisms', setUser('a'), setUser('a', 2), false],
  ['a user and its deletion', setUser('a'), deleteUser('a'), true],
  ['a deletion and its retry', deleteUser('a'), deleteUser('a'), false],
  ['a quota and its removal', quota(1), quota(1, true), true],
  ['a quota and its retry', quota(1), quota(1), false],
])('a request is late only if its sender did not know of a contrary one: %s', (_, first, second, isLate) => {
  const order = new RightsOrder(5)
  order.onAppended(second, 10)
  const verdicts = [-1, 4, 9, 10].map((knownOffset) => order.isLate({ ...first, knownOffset }))
  expect(verdicts).toEqual([false, true, isLate, false])
})
