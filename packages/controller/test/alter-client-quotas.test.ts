import { describeClientQuotas } from '@millrace/metadata'
import { ErrorCode, type RequestOf } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { handleAlterClientQuotas } from '../src/alter-client-quotas.ts'
import { TestCluster } from './cluster.ts'

type Entry = RequestOf<'AlterClientQuotas'>['entries'][number]

const entry = (entityType: string, entityName: string, key = 'producer_byte_rate', value = 1000): Entry => ({
  entity: [{ entityType, entityName }],
  ops: [{ key, value, remove: false }],
})
const alter = (cluster: TestCluster, entries: Entry[]) =>
  cluster.run(handleAlterClientQuotas, { entries, validateOnly: false }).entries
const stored = ({ image }: TestCluster) =>
  describeClientQuotas({ components: [], strict: false }, image.security).entries

test.each<[Entry, string]>([
  [entry('ip', '10.0.0.1', 'connection_creation_rate'), 'max.connections.per.ip'],
  [entry('user', 'a', 'controller_mutation_rate'), 'does not enforce a quota controller_mutation_rate'],
  [entry('user', 'a', 'request_percentage', NaN), 'greater than 0'],
  [entry('user', 'a', 'request_percentage', Infinity), 'greater than 0'],
  [entry('user', 'a', 'producer_byte_rate', 1e-9), 'whole number'],
  [entry('user', 'a'.repeat(1025)), '1 to 1024 characters'],
])('a quota that would not be enforced is refused, and the others are stored: %#', (refused, text) => {
  const cluster = new TestCluster(1)
  const [result] = alter(cluster, [refused, entry('user', 'b')])
  expect(result).toMatchObject({
    errorCode: ErrorCode.INVALID_REQUEST,
    errorMessage: expect.stringContaining(text),
  })
  expect(stored(cluster)).toMatchObject([{ entity: [{ entityName: 'b' }] }])
})

test('an entity that is named twice is not changed', () => {
  const cluster = new TestCluster(1)
  expect(alter(cluster, [entry('user', 'a'), entry('user', 'a')])).toMatchObject([
    { errorCode: ErrorCode.INVALID_REQUEST },
  ])
  expect(stored(cluster)).toEqual([])
})

test('answers name the client id before the user, as Kafka does', () => {
  const cluster = new TestCluster(1)
  const [user, client] = [entry('user', 'ann'), entry('client-id', 'shop')]
  const expected = [{ entity: [...client.entity, ...user.entity] }]
  expect(alter(cluster, [{ ...user, entity: [...user.entity, ...client.entity] }])).toMatchObject(expected)
  expect(stored(cluster)).toMatchObject(expected)
})

test("an entity's values are described in Kafka's order, whatever its name", () => {
  const cluster = new TestCluster(1)
  const keys = ['producer_byte_rate', 'consumer_byte_rate', 'request_percentage']
  const ops = keys.map((key) => ({ key, value: 1000, remove: false }))
  alter(
    cluster,
    ['ann', 'bob', 'eve'].map((name) => ({ ...entry('user', name), ops })),
  )
  expect(stored(cluster).map(({ values }) => values.map(({ key }) => key))).toEqual(
    Array(3).fill([keys[1], keys[2], keys[0]]),
  )
})
