/** Records of `__consumer_offsets`: against bytes that Kafka's own classes wrote, and against damage. */
import { readFileSync } from 'node:fs'
import { type LeaderEpoch, type Offset, type TimestampMs } from '@millrace/base'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { decodeCoordinatorRecord, encodeCoordinatorRecord } from '../../src/coordinator-record/codec.ts'
import {
  coordinatorRecord,
  type CoordinatorRecord,
  coordinatorRecordSchemas,
} from '../../src/coordinator-record/coordinator-record.ts'
import { arbitraryBody } from '../arbitrary-message.ts'

interface Vector {
  /** Kafka's name, also of records that we skip. */
  record: string
  recordType: number
  version: number
  fill: string
  key: string
  value: string | null
  /** Kafka's JSON form, byte arrays as base64. */
  keyFields: object
  fields: object | null
}

const file = new URL('../../../../test/vectors/coordinator-records-kafka.ndjson', import.meta.url)
const vectors = readFileSync(file, 'utf8')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line) as Vector)

/** The types from 1000 on are our own. */
const kafkaSchemas = coordinatorRecordSchemas.filter(({ key }) => key < 1000)
const names: readonly string[] = kafkaSchemas.map(({ name }) => name)
const known = vectors.filter(({ record }) => names.includes(record))
const hex = (text: string) => Buffer.from(text.replaceAll(' ', ''), 'hex')
const bytes = (text: string | null) => (text === null ? null : hex(text))
const text = (encoded: Uint8Array | null) => (encoded === null ? null : Buffer.from(encoded).toString('hex'))
const title = ({ record, version, fill }: Vector) => `${record} v${version} (${fill})`

/** The versions that are written; others are only read. */
const WRITTEN: Readonly<Record<string, readonly number[]>> = {
  ...Object.fromEntries(coordinatorRecordSchemas.map(({ name }) => [name, [0]])),
  OffsetCommit: [1, 4],
  GroupMetadata: [3],
}

/** Byte arrays as Kafka's JSON has them. */
function asJson(value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64')
  if (Array.isArray(value)) return value.map(asJson)
  if (value === null || typeof value !== 'object') return value
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, asJson(field)]))
}

describe('coordinator records made by Kafka', () => {
  it('cover every record in every version, and deletions', () => {
    const seen = new Set(known.map(({ record, version }) => `${record} ${version}`))
    const declared = kafkaSchemas.flatMap(({ name, versions }) =>
      Array.from({ length: versions.max + 1 }, (_, version) => `${name} ${version}`),
    )
    expect(declared.filter((record) => !seen.has(record))).toEqual([])
    expect(known.filter(({ value }) => value === null)).toHaveLength(kafkaSchemas.length)
  })

  it.for(known.map((vector) => [title(vector), vector] as const))(
    '%s is read, and written to the same bytes if it is a version that is written',
    ([, { record, version, fill, key, value, keyFields, fields }]) => {
      const decoded = decodeCoordinatorRecord(hex(key), bytes(value))
      expect(asJson(decoded)).toMatchObject({ type: record, key: keyFields, value: fields })
      const encoded = encodeCoordinatorRecord(decoded as CoordinatorRecord)
      expect(text(encoded.key)).toBe(key)
      // By default the first version with a time to expire has none, and is written in the last one.
      if (!WRITTEN[record]!.includes(version) || (version === 1 && fill === 'default')) return
      // Kafka's default is a classic member without protocols, which no coordinator writes. We read it as no classic member.
      if (record === 'ConsumerGroupMemberMetadata' && fill === 'default') return
      expect(text(encoded.value)).toBe(value)
    },
  )

  it.for(
    vectors.filter((vector) => !known.includes(vector)).map((vector) => [title(vector), vector] as const),
  )('%s is known to be unknown', ([, { recordType, key, value }]) => {
    expect(decodeCoordinatorRecord(hex(key), bytes(value))).toEqual({ kind: 'unknown-record', recordType })
  })
})

/** Every record, with random fields, as it is written. */
const anyRecord = fc.oneof(
  ...coordinatorRecordSchemas.map((schema) => {
    const version = WRITTEN[schema.name]!.at(-1)!
    return fc
      .tuple(arbitraryBody(schema.keyFields, 0), fc.option(arbitraryBody(schema.fields, version)))
      .map(([key, value]) => ({ type: schema.name, key, value }) as CoordinatorRecord)
  }),
)

describe('a coordinator record', () => {
  it('survives the round trip, large byte arrays included', () => {
    fc.assert(
      fc.property(anyRecord, (record) => {
        const { key, value } = encodeCoordinatorRecord(record)
        expect(decodeCoordinatorRecord(key, value)).toEqual(record)
      }),
    )
  })

  it('keeps its own bytes when the memory that it was read from is overwritten', () => {
    const { key, value } = known.find(({ record, fill }) => record === 'GroupMetadata' && fill === 'filled')!
    const memory = hex(value!)
    const decoded = decodeCoordinatorRecord(hex(key), memory)
    const before = asJson(decoded)
    memory.fill(0xff)
    expect(asJson(decoded)).toEqual(before)
  })

  it('has the time at which an offset expires only if the client gave one', () => {
    const key = { group: 'g', topic: 't', partition: 0 }
    const fields = {
      offset: 5 as Offset,
      leaderEpoch: 3 as LeaderEpoch,
      metadata: '',
      commitTimestamp: 10 as TimestampMs,
    }
    const versionOf = (record: CoordinatorRecord) =>
      Buffer.from(encodeCoordinatorRecord(record).value!).readInt16BE(0)
    expect(versionOf(coordinatorRecord('OffsetCommit', key, fields))).toBe(4)
    const expiring = coordinatorRecord('OffsetCommit', key, { ...fields, expireTimestamp: 20 as TimestampMs })
    expect(versionOf(expiring)).toBe(1)
  })

  it.for<[string, string | null, string | null, string]>([
    ['of a later version', '0002 0001 67', '0005 00', 'version 5 of GroupMetadata is unknown'],
    ['with bytes behind its key', '0002 0001 67 00', null, '1 bytes too many'],
    ['with bytes behind its value', '0003 0001 67', '0000 00000001 00 00', '1 bytes too many'],
    ['without a key', null, '0000', 'a coordinator record without a key'],
  ])('is unreadable, with a reason: %s', ([, key, value, reason]) => {
    expect(decodeCoordinatorRecord(bytes(key), bytes(value))).toEqual({ kind: 'unreadable-record', reason })
  })

  it('never makes decoding throw, however it was damaged', () => {
    const anyBytes = fc.uint8Array({ maxLength: 64 })
    fc.assert(fc.property(anyBytes, anyBytes, (key, value) => void decodeCoordinatorRecord(key, value)))
    fc.assert(
      fc.property(anyRecord, fc.nat(), fc.nat(7), (record, at, bit) => {
        const { key, value } = encodeCoordinatorRecord(record)
        const damaged = Buffer.from(value ?? key)
        damaged[at % damaged.length]! ^= 1 << bit
        void (value === null ? decodeCoordinatorRecord(damaged, null) : decodeCoordinatorRecord(key, damaged))
      }),
    )
  })
})
