import {
  ConfigHistoryType,
  groupConfigAge,
  groupConfigAgeRecords,
  NO_AGE,
  imageDifferenceRecords,
  imageRecords,
  MetadataDelta,
} from '@millrace/metadata'
import { encodeMetadataRecords, ErrorCode, metadataRecord } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { handleIncrementalAlterConfigs } from '../src/alter-configs.ts'
import { handleAlterRemoteState } from '../src/alter-remote-state.ts'
import { handleCreateTopics } from '../src/create-topics.ts'
import { uuid, TestCluster } from './cluster.ts'

const TIERED = { 'remote.storage.enable': 'true' }
const STORE = {
  ...{
    revision: 1,
    storeId: uuid(900),
    allowsTiering: true,
    backedUpSinceMs: 0,
    ancestors: [],
    takenOver: [],
  },
  ...{ checkpointNumber: 0, backupKey: '', problem: null },
}
const HEAD = {
  ...{
    number: 1,
    manifestKey: 'one',
    startOffset: 0,
    endOffset: 10,
    bytes: 100,
    maxTimestamp: 5,
    leaderEpoch: 0,
  },
  ...{ isTiered: true, isRestored: false, aborted: [], origin: null, restoredAtMs: -1 },
}

const alter = (cluster, change) =>
  cluster.run(handleAlterRemoteState, { log: null, store: null, restored: null, topic: null, ...change })
const entries = (configs) =>
  Object.entries(configs).map(([name, value]) => ({ name, value, configOperation: 0 }))
const headIn = (cluster) => cluster.partitions('orders')[0].head

function create(cluster, configs) {
  const topic = {
    name: 'orders',
    numPartitions: 1,
    replicationFactor: 3,
    assignments: [],
    configs: entries(configs),
  }
  return cluster.run(handleCreateTopics, { topics: [topic], timeoutMs: 0, validateOnly: false }).topics[0]
}

function configure(cluster, configs) {
  const resources = [{ resourceType: 2, resourceName: 'orders', configs: entries(configs) }]
  return cluster.run(handleIncrementalAlterConfigs, { resources, validateOnly: false }).responses[0]
}

function setHead(cluster, fields, leaderEpoch = 0) {
  const { id: topicId } = cluster.image.topics.byName('orders')
  return alter(cluster, { log: { topicId, partitionIndex: 0, leaderEpoch, head: { ...HEAD, ...fields } } })
    .errorCode
}

function withHead() {
  const cluster = new TestCluster(3)
  alter(cluster, { store: STORE })
  create(cluster, TIERED)
  setHead(cluster, {})
  return cluster
}

test('a head needs the present leader epoch, and the next number', () => {
  const cluster = withHead()
  expect(setHead(cluster, { number: 2 }, 1)).toBe(ErrorCode.FENCED_LEADER_EPOCH)
  expect(setHead(cluster, { number: 3 })).toBe(ErrorCode.INVALID_UPDATE_VERSION)
  setHead(cluster, { manifestKey: 'a rival', endOffset: 99 })
  expect(headIn(cluster)).toEqual(HEAD)
})

test('a late request lowers no start, and ends no tiering', () => {
  const cluster = withHead()
  setHead(cluster, { startOffset: 15 })
  expect(headIn(cluster)).toMatchObject({ manifestKey: '', startOffset: 15, endOffset: 15, bytes: 0 })
  setHead(cluster, { number: 2, manifestKey: 'two', endOffset: 20, isTiered: false })
  expect(headIn(cluster)).toMatchObject({
    manifestKey: 'two',
    startOffset: 15,
    endOffset: 20,
    isTiered: true,
  })
  expect(setHead(cluster, { number: 3, manifestKey: '', endOffset: 0, isTiered: false })).toBe(
    ErrorCode.INVALID_UPDATE_VERSION,
  )
})

test('heads and the store reach a node that gets a snapshot', () => {
  const cluster = withHead()
  const before = cluster.image
  setHead(cluster, { startOffset: 4 })
  alter(cluster, { store: { ...STORE, revision: 2, checkpointNumber: 1 } })
  const records = imageDifferenceRecords(before, cluster.image)
  expect(records.map(({ type }) => type)).toEqual(['RemoteLogRecord', 'RemoteStoreRecord'])
  const after = new MetadataDelta(before).replayAll(records).apply(before.position)
  expect([...imageRecords(after)]).toEqual([...imageRecords(cluster.image)])
})

test('the store needs the next revision', () => {
  expect(alter(withHead(), { store: STORE }).errorCode).toBe(ErrorCode.INVALID_UPDATE_VERSION)
})

test('tiering needs a bucket, excludes compaction, and ends only on request', () => {
  expect(create(new TestCluster(3), TIERED).errorMessage).toContain('remote.storage.url')
  const cluster = withHead()
  expect(configure(cluster, { 'cleanup.policy': 'compact' }).errorMessage).toContain('compacted topic')
  const off = { 'remote.storage.enable': 'false' }
  expect(configure(cluster, off).errorMessage).toContain('remote.log.delete.on.disable=true')
  configure(cluster, { ...off, 'remote.log.delete.on.disable': 'true', 'cleanup.policy': 'compact' })
  expect(configure(cluster, TIERED).errorMessage).toContain('compacted topic')
})

test('a restore keeps ids, heads and configs, and fits the replicas to the brokers', () => {
  const old = withHead()
  configure(old, { 'leader.replication.throttled.replicas': '0:3' })
  const restored = encodeMetadataRecords(imageRecords(old.image.with({ brokers: new Map() })))
  const cluster = new TestCluster(2)
  alter(cluster, { store: STORE, restored })
  const { id, partitions } = cluster.image.topics.byName('orders')
  expect(id).toBe(old.image.topics.byName('orders').id)
  expect(partitions[0]).toMatchObject({ head: HEAD, isr: [partitions[0].leader], leaderEpoch: 100_000 })
  expect(partitions[0].replicas).toHaveLength(2)
  expect(Object.fromEntries(cluster.image.configs.forTopic('orders'))).toEqual(TIERED)
  expect(alter(cluster, { store: { ...STORE, revision: 2 }, restored }).errorMessage).toContain(
    'has topics: orders',
  )

  const used = new TestCluster(1)
  used.apply([metadataRecord('ProducerIdsRecord', { brokerId: 1, brokerEpoch: 0, nextProducerId: 1000 })])
  expect(alter(used, { store: STORE, restored }).errorMessage).toContain('a producer has used')
  expect(alter(used, { store: STORE, restored: restored.subarray(0, -1) }).errorMessage).toContain('cut off')
})

test("a restore keeps the owners, and restarts the retention of groups' configs", () => {
  const old = withHead()
  const entry = (resourceType, resourceName, name, value) =>
    metadataRecord('ConfigRecord', { resourceType, resourceName, name, value })
  const { GROUP, TOPIC } = ConfigHistoryType
  const kept = [
    entry(32, 'g', 'consumer.session.timeout.ms', '7000'),
    entry(GROUP, 'g', 'owner', 'User:a'),
    entry(TOPIC, 'orders', 'owner', 'User:b'),
  ]
  old.apply([...kept, ...groupConfigAgeRecords(old.image, 'g', { missingMs: 1, isExpired: true })])
  const cluster = new TestCluster(2)
  alter(cluster, {
    store: STORE,
    restored: encodeMetadataRecords(imageRecords(old.image.with({ brokers: new Map() }))),
  })
  expect([...imageRecords(cluster.image)]).toEqual(expect.arrayContaining(kept))
  expect(groupConfigAge(cluster.image, 'g')).toEqual(NO_AGE)
})
