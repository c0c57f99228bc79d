import { ConfigResourceType, ConfigTable } from '@millrace/metadata'
import { ErrorCode } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { handleIncrementalAlterConfigs, Operation } from '../src/alter-configs.ts'
import { handleAlterPartitionReassignments } from '../src/alter-partition-reassignments.ts'
import { cordonKeys } from '../src/cordon.ts'
import { handleCreatePartitions } from '../src/create-partitions.ts'
import { handleCreateTopics } from '../src/create-topics.ts'
import { addMissingReplicas } from '../src/replica-growth.ts'
import { handleUnregisterBroker } from '../src/unregister-broker.ts'
import { createTopics, TestCluster, topic } from './cluster.ts'

const GROUPS = '__consumer_offsets'

function cordon(cluster: TestCluster, id: number | '', value = '*'): number {
  cluster.config = { ...cluster.config, brokerKeys: new ConfigTable(cordonKeys) }
  const configs = [{ name: 'cordoned.log.dirs', configOperation: Operation.SET, value }]
  const resources = [{ resourceType: ConfigResourceType.BROKER, resourceName: String(id), configs }]
  return cluster.run(handleIncrementalAlterConfigs, { resources }).responses[0].errorCode
}

const create = (cluster: TestCluster, name: string, fields: object) =>
  cluster.run(handleCreateTopics, createTopics([topic(name, fields)])).topics[0]
const on = (...brokerIds: number[]) => ({ assignments: [{ partitionIndex: 0, brokerIds }] })
const holders = (cluster: TestCluster, name: string) => new Set(cluster.replicas(name).flat())
const refused = (errorCode: number) => ({
  errorCode,
  errorMessage: expect.stringMatching(/cordoned\.log\.dirs.*millrace broker uncordon 3/),
})

test.for([false, true])('new topics and partitions avoid a cordoned broker (fenced: %s)', (fenced) => {
  const cluster = new TestCluster([{ id: 1 }, { id: 2 }, { id: 3, fenced }])
  cordon(cluster, 3)
  create(cluster, 't', { numPartitions: 6 })
  cluster.run(handleCreatePartitions, { topics: [{ name: 't', count: 12, assignments: null }] })
  expect(cluster.replicas('t')).toHaveLength(12)
  expect(holders(cluster, 't')).toEqual(new Set([1, 2]))
  expect(create(cluster, 'u', { replicationFactor: 3 })).toMatchObject(
    refused(ErrorCode.INVALID_REPLICATION_FACTOR),
  )
  expect(create(cluster, 'u', on(1, 3))).toMatchObject(refused(ErrorCode.INVALID_REPLICA_ASSIGNMENT))
})

test('the refusal names the cordon if only cordoned brokers are live', () => {
  const cluster = new TestCluster([{ id: 1, fenced: true }, { id: 3 }])
  cordon(cluster, 3)
  expect(create(cluster, 't', {})).toMatchObject(refused(ErrorCode.INVALID_REPLICATION_FACTOR))
})

test('a reassignment may keep a cordoned broker, but not add one', () => {
  const cluster = new TestCluster(3)
  create(cluster, 'keeps', on(3))
  create(cluster, 'adds', on(1))
  cordon(cluster, 3)
  const topics = ['keeps', 'adds'].map((name) => ({
    name,
    partitions: [{ partitionIndex: 0, replicas: [1, 3] }],
  }))
  const { responses } = cluster.run(handleAlterPartitionReassignments, {
    topics,
    allowReplicationFactorChange: true,
  })
  expect(responses.flatMap(({ partitions }) => partitions)).toMatchObject([
    { errorCode: ErrorCode.NONE },
    refused(ErrorCode.INVALID_REPLICA_ASSIGNMENT),
  ])
})

test.for([[4], [3, 4], [1, 2, 3, 4]])(
  'an internal topic uses as few cordoned brokers as it must: %$',
  (ids) => {
    const cluster = new TestCluster([{ id: 1 }, { id: 2 }, { id: 3 }, { id: 4 }, { id: 5, fenced: true }])
    for (const id of ids) cordon(cluster, id)
    expect(create(cluster, GROUPS, { numPartitions: 8, replicationFactor: 3 }).errorCode).toBe(ErrorCode.NONE)
    for (const { isr } of cluster.partitions(GROUPS)) {
      expect(isr).toHaveLength(3)
      expect(isr.filter((id) => ids.includes(id))).toHaveLength(ids.length - 1)
    }
  },
)

test('an internal topic grows only onto brokers without a cordon', () => {
  const cluster = new TestCluster(4)
  create(cluster, GROUPS, on(1))
  cordon(cluster, 2)
  cluster.carryOut(addMissingReplicas(cluster.context()))
  expect(holders(cluster, GROUPS)).toEqual(new Set([1, 3, 4]))
})

test('a later broker with the id of an unregistered one has no cordon', () => {
  const cluster = new TestCluster(3)
  cordon(cluster, 3)
  cluster.run(handleUnregisterBroker, { brokerId: 3 })
  cluster.register(3)
  cluster.heartbeat(3)
  expect(create(cluster, 't', on(3)).errorCode).toBe(ErrorCode.NONE)
})

test('an empty value lifts a cordon, and a path or a default for all brokers is refused', () => {
  const cluster = new TestCluster(1)
  cordon(cluster, 1)
  cordon(cluster, 1, '')
  expect(cordon(cluster, 1, '/data')).toBe(ErrorCode.INVALID_CONFIG)
  expect(cordon(cluster, '')).toBe(ErrorCode.INVALID_CONFIG)
  expect(create(cluster, 't', {}).errorCode).toBe(ErrorCode.NONE)
})
