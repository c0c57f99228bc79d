import { MetadataDelta, MetadataImage } from '@millrace/metadata'
import { expect, it } from 'vitest'
import { budgetName, QuotaRules } from '../../src/quotas/quota-rules.ts'
import { type Entity, quotaRecord } from './quota-rig.ts'

/** From Kafka's documentation of quotas. */
const PRECEDENCE: Entity[] = [
  { user: 'u', clientId: 'c' },
  { user: 'u', clientId: null },
  { user: 'u' },
  { user: null, clientId: 'c' },
  { user: null, clientId: null },
  { user: null },
  { clientId: 'c' },
  { clientId: null },
]

function rulesOf(entities: readonly Entity[]): QuotaRules {
  const empty = MetadataImage.empty('cluster')
  const records = entities.map((entity) =>
    quotaRecord(entity, 'producer_byte_rate', PRECEDENCE.indexOf(entity)),
  )
  return new QuotaRules(
    new MetadataDelta(empty).replayAll(records).apply(empty.position).security.quotas,
    null,
  )
}

it.each([...PRECEDENCE.keys()])("rule %i of Kafka's precedence hides all later ones", (rank) => {
  const rules = rulesOf(PRECEDENCE.slice(rank))
  expect(rules.find('producer_byte_rate', 'u', 'c')?.value).toBe(rank)
  expect(rules.find('consumer_byte_rate', 'u', 'c')).toBeNull()
})

it('a client that is named like a default is not the default', () => {
  const rules = rulesOf([{ clientId: 'null' }, { user: 'undefined', clientId: 'c' }])
  expect(rules.find('producer_byte_rate', 'u', 'c')).toBeNull()
})

it.each<[Entity, number]>([
  [{ user: null }, 2],
  [{ clientId: null }, 3],
  [{ user: null, clientId: null }, 6],
])('%j gives two users with three client ids %i budgets', (entity, count) => {
  const rule = rulesOf([entity]).find('producer_byte_rate', 'u', 'c')!
  const names = ['u', 'v'].flatMap((user) => ['a', 'b', 'c'].map((id) => budgetName(rule, user, id)))
  expect(new Set(names).size).toBe(count)
})
