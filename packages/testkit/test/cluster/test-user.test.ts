import { expect, test } from 'vitest'
import { aclsOf, type UserRights } from '../../src/cluster/test-user.ts'

const letterTopics = (rights: UserRights): Set<unknown> =>
  new Set(
    aclsOf('web', rights)
      .map(({ resourceName }) => resourceName)
      .filter((name) => name?.startsWith('dlq.')),
  )

test('a user gets the dead letters of the groups that are named in full, unless retries says otherwise', () => {
  const groups = ['web', 'team-*', '*']
  expect(letterTopics({ groups })).toEqual(new Set(['dlq.web']))
  expect(letterTopics({ groups, retries: true })).toEqual(new Set(['dlq.web', 'dlq.team-', 'dlq.']))
  expect(letterTopics({ groups, retries: false })).toEqual(new Set())
})

test("a user's rights never become everyone's", () => {
  expect(() => aclsOf('*', { consume: ['orders'] })).toThrow('would apply to everyone')
})
