import { completeAcl } from '@millrace/client'
import { expect, it } from 'vitest'
import { aclPresets } from '../../src/index.ts'

const topicOf = (name: string) => ({
  resourceType: 'topic',
  resourceName: name.length > 1 ? name.replace(/\*$/, '') : name,
  patternType: name.length > 1 && name.endsWith('*') ? 'prefixed' : 'literal',
})
const write = (user: string, name: string, more = {}) =>
  completeAcl({ principal: `User:${user}`, operation: 'write', ...topicOf(name), ...more })
const preset = (user: string, kind: 'schedule' | 'scheduler', name: string) => [
  write(user, name),
  ...aclPresets[kind](topicOf(name)).map((grant) => completeAcl({ principal: `User:${user}`, ...grant })),
]
const TOPICS = ['shop.orders', 'shop.orders.eu', 'shop.cards'].flatMap((name) => [
  name,
  `millrace-schedule.${name}`,
])
const DENY = { permission: 'deny', operation: 'all' }

function escalations(adding, acls = []): string[] {
  const found = aclPresets.escalations(adding, { acls, topics: TOPICS })
  return found.map(({ principal, deny }) => `${principal} ${deny.resourceName}`)
}

it.each(['shop.orders', 'shop.*', '*'])(
  'the presets for %s reach the schedules of no other topics',
  (name) => {
    expect(escalations([...preset('a', 'schedule', name), ...preset('b', 'scheduler', name)])).toEqual([])
  },
)

it("no prefix of a team's topics reaches a schedule", () => {
  const prefixes = ['shop.orders.*', 'schedule.*', 'millrace.*', 'store.millrace.*', 'store.shop.*']
  expect(escalations(prefixes.map((prefix) => write('a', prefix)))).toEqual([])
})

it('finds who may write a schedule topic or a changelog, but not the target', () => {
  const schedule = 'millrace-schedule.shop.cards'
  expect(escalations([write('a', schedule)])).toEqual([`User:a ${schedule}`])
  expect(escalations([write('a', 'store.*')])).toContain(`User:a store.${schedule}._messages`)
  expect(escalations([write('a', schedule)], [write('a', 'shop.cards', { host: '10.0.0.7' })])).toHaveLength(
    1,
  )
  expect(escalations([write('a', schedule)], [write('*', 'shop.*')])).toEqual([])
})

it('finds a deny ACL that the schedule topic lacks, also before that topic exists, but only once', () => {
  const allowed = preset('a', 'schedule', 'shop.*')
  const denied = write('a', 'shop.secrets', DENY)
  expect(escalations([denied], allowed)).toEqual(['User:a millrace-schedule.shop.secrets'])
  expect(escalations(allowed, [denied])).toEqual(['User:a millrace-schedule.shop.secrets'])
  expect(escalations(allowed, [denied, write('a', 'millrace-schedule.shop.secrets', DENY)])).toEqual([])
  expect(escalations([write('b', 'other')], [...allowed, denied])).toEqual([])
})
