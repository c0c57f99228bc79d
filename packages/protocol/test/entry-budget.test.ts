import {
  type ApiName,
  apiOf,
  decodeKafkaRequest,
  decodeNativeRequest,
  encodeKafkaRequest,
  encodeNativeRequest,
} from '@millrace/protocol'
import { describe, expect, it } from 'vitest'

const times = <T>(length: number, make: (index: number) => T): T[] =>
  Array.from({ length }, (_, index) => make(index))

describe.each([
  ['kafka', encodeKafkaRequest, decodeKafkaRequest],
  ['native', encodeNativeRequest, decodeNativeRequest],
] as const)('on the %s wire', (_, encode, decode) => {
  function verdict(api: ApiName, body: object, version = apiOf(api).served.max, heapBytes?: number): string {
    const chunks = encode(api, version, { correlationId: 1, clientId: null }, body as never)
    const decoded = decode(Buffer.concat(chunks).subarray(4), false, heapBytes)
    return decoded.kind === 'corrupt' ? decoded.reason : decoded.kind
  }

  it('a small heap lowers the limits on entries and text, but not on records', () => {
    const small = (api: ApiName, body: object) => verdict(api, body, undefined, 64 * 2 ** 20)
    const named = (count: number, name: string) =>
      small('DeleteGroups', { groupsNames: times(count, () => name) })
    expect(named(6250, 'billing')).toBe('request')
    expect(named(6251, 'billing')).toContain('which may have 6250')
    expect(named(100, 'x'.repeat(10_000))).toBe('request')
    expect(named(110, 'x'.repeat(10_000))).toContain('too much text')
    const topicData = [{ name: 't', partitionData: [{ index: 0, records: Buffer.alloc(8e6) }] }]
    expect(small('Produce', { transactionalId: null, acks: 1, timeoutMs: 0, topicData })).toBe('request')
  })

  it('many entries must be paid for with bytes, up to a maximum', () => {
    const named = (count: number, name: string): string =>
      verdict('DeleteGroups', { groupsNames: times(count, () => name) })
    expect(named(20_000, '')).toBe('request')
    expect(named(25_000, '')).toContain('split the request')
    expect(named(50_000, 'billing-europe-1')).toBe('request')
    expect(named(50_001, 'billing-europe-1')).toContain('which may have 50000')
  })

  it('a share consumer can acknowledge 30,000 records one by one, even to a small heap', () => {
    const acknowledgementBatches = [
      { firstOffset: 0, lastOffset: 1999, acknowledgeTypes: times(2000, (at) => 1 + (at % 2)) },
    ]
    const partitions = times(15, (partitionIndex) => ({ partitionIndex, acknowledgementBatches }))
    const topics = [{ topicId: 'AAAAAAAAAAAAAAAAAAAAAQ', partitions }]
    const request = { groupId: 'g', memberId: 'm', shareSessionEpoch: 1, topics }
    expect(verdict('ShareAcknowledge', request, undefined, 64 * 2 ** 20)).toBe('request')
  })

  it('the largest topic can be created with its replicas named', () => {
    const assignments = times(10_000, (partitionIndex) => ({ partitionIndex, brokerIds: [1, 2, 3, 4, 5] }))
    const topics = [{ name: 't', numPartitions: -1, replicationFactor: -1, assignments, configs: [] }]
    expect(verdict('CreateTopics', { topics, timeoutMs: 1, validateOnly: false })).toBe('request')
  })

  it('10,000 topics can be created, altered and described with five settings each', () => {
    const keys = ['retention.ms', 'cleanup.policy', 'min.insync.replicas', 'segment.bytes', 'segment.ms']
    const configs = keys.map((name) => ({ name, configOperation: 0, value: '1' }))
    const names = times(10_000, (index) => `t${index}`)
    const topics = names.map((name) => ({
      name,
      numPartitions: 1,
      replicationFactor: 3,
      assignments: [],
      configs,
    }))
    expect(verdict('CreateTopics', { topics, timeoutMs: 1, validateOnly: false })).toBe('request')
    const resources = names.map((resourceName) => ({
      resourceType: 2,
      resourceName,
      configs,
      configurationKeys: keys,
    }))
    for (const api of ['AlterConfigs', 'IncrementalAlterConfigs', 'DescribeConfigs'] as const)
      expect(verdict(api, { resources, validateOnly: false })).toBe('request')
  })

  const topicNames = times(30_000, (index) => `topic${String(index).padStart(5, '0')}`)

  it('30,000 topics can be deleted, or their records', () => {
    expect(verdict('DeleteTopics', { topics: topicNames.map((name) => ({ name })), timeoutMs: 1 })).toBe(
      'request',
    )
    expect(verdict('DeleteTopics', { topicNames, timeoutMs: 1 }, 5)).toBe('request')
    const topics = topicNames.map((name) => ({ name, partitions: [{ partitionIndex: 0, offset: -1 }] }))
    expect(verdict('DeleteRecords', { topics, timeoutMs: 1 })).toBe('request')
  })

  it.each([1, 2, 3, 10, 100, 30_000])(
    'leaders can be elected for 30,000 partitions, %i in each topic',
    (count) => {
      const partitions = times(count, (index) => index)
      const topicPartitions = topicNames.slice(0, 30_000 / count).map((topic) => ({ topic, partitions }))
      expect(verdict('ElectLeaders', { topicPartitions })).toBe('request')
    },
  )

  it('a group can ask for the offsets of 30,000 topics with short names', () => {
    const topics = times(30_000, (topic) => ({ name: `t${topic}`, partitionIndexes: [0] }))
    expect(verdict('OffsetFetch', { groups: [{ groupId: 'g', topics }] })).toBe('request')
  })

  it('a group can ask for the offsets of 40,000 partitions', () => {
    const topics = times(400, (topic) => ({
      name: `orders-${topic}`,
      partitionIndexes: times(100, (index) => index),
    }))
    expect(verdict('OffsetFetch', { groups: [{ groupId: 'g', topics }] })).toBe('request')
  })
})
