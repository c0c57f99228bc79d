/** The records that Apache Kafka 4.2 wrote for groups of the consumer protocol. */
import { readFileSync } from 'node:fs'
import { assert, type Offset } from '@millrace/base'
import { type CoordinatorRecord, decodeCoordinatorRecord, encodeCoordinatorRecord } from '@millrace/protocol'
import { expect, it } from 'vitest'
import { GroupDriver } from './group-driver.ts'

/** Only Kafka 4.0 used this record. Later versions write its tombstone, which loading skips. */
const PARTITION_METADATA = 4

interface Vector {
  readonly recordType: number
  readonly key: string
  readonly value: string | null
  /** Kafka's JSON form. */
  readonly keyFields: object
  readonly fields: object | null
}

const vectors = readFileSync(
  new URL('../../../test/vectors/consumer-groups-kafka.ndjson', import.meta.url),
  'utf8',
)
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line, comparable) as Vector)
  .filter(({ recordType }) => recordType !== PARTITION_METADATA)

/** Kafka's hash has more bits than a number. Its JSON has the metadata of classic members in base64. */
function comparable(name: string, value: unknown): unknown {
  if (name === 'metadataHash') return undefined
  return name === 'metadata' && value !== '' ? Buffer.from(value as string, 'base64') : value
}

function decoded({ key, value }: Vector): CoordinatorRecord {
  const record = decodeCoordinatorRecord(
    Buffer.from(key, 'hex'),
    value === null ? null : Buffer.from(value, 'hex'),
  )
  assert(!('kind' in record), JSON.stringify(record))
  return record
}

it('reads each record as Kafka does, and writes the same bytes', () => {
  for (const vector of vectors) {
    const record = decoded(vector)
    // Kafka's tool prints the opaque bytes of a classic group in decoded form.
    if (record.type !== 'GroupMetadata')
      expect(record).toMatchObject({ key: vector.keyFields, value: vector.fields })
    if (record.type === 'ConsumerGroupMetadata') continue
    const { value } = encodeCoordinatorRecord(record)
    expect(value && Buffer.from(value).toString('hex')).toBe(vector.value)
  }
})

it.for(['whole', 'compacted'])('loads the groups that Kafka described from the %s log', (form) => {
  const isLive = (vector: Vector): boolean =>
    vector.value !== null && vector === vectors.findLast(({ key }) => key === vector.key)
  const kept = form === 'whole' ? vectors : vectors.filter(isLive)
  const driver = new GroupDriver()
  driver.log.push(...kept.map((vector, offset) => ({ offset: offset as Offset, record: decoded(vector) })))
  driver.failOver()
  const listed = driver.ask('ListGroups', {}).groups
  const groupIds = listed.map(({ groupId }) => groupId)
  const described = driver
    .ask('ConsumerGroupDescribe', { groupIds })
    .groups.map(({ members }, index) =>
      [
        `${listed[index]!.groupType} ${listed[index]!.groupState}`,
        ...members
          .map(
            ({ instanceId, memberId, memberEpoch, memberType }) =>
              `${instanceId ?? memberId} of type ${memberType} in ${memberEpoch}`,
          )
          .sort(),
      ].join(', '),
    )
  expect(described.sort()).toEqual([
    'classic Stable',
    'consumer Reconciling, one of type 0 in 2, two of type 0 in 1, ~a of type 1 in 2',
    'consumer Reconciling, one of type 1 in 3, ~b of type 1 in 2',
    'consumer Stable, ~a of type 1 in 3',
  ])
})
