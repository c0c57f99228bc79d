import { DEFAULT_MIN_ISR_FEATURE, pendingReplicationFactor } from '@millrace/metadata'
import { ErrorCode, metadataRecord } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { handleAlterPartitionReassignments } from '../src/alter-partition-reassignments.ts'
import { handleCreatePartitions } from '../src/create-partitions.ts'
import { handleCreateTopics } from '../src/create-topics.ts'
import { PartitionChanges } from '../src/partition-changes.ts'
import { addMissingReplicas } from '../src/replica-growth.ts'
import { restoredTopicRecords } from '../src/restore-backup.ts'
import { createTopics, node, TestCluster, topic, uuid } from './cluster.ts'

const GROUPS = '__consumer_offsets'

/** Brokers come after the first has created the topic. */
function started(partitions: number, later: readonly number[]): TestCluster {
  const cluster = new TestCluster(1)
  const request = topic(GROUPS, { numPartitions: partitions, replicationFactor: 1 })
  cluster.run(handleCreateTopics, createTopics([request, topic('t', { replicationFactor: 1 })]))
  for (const id of later) {
    cluster.register(id)
    cluster.heartbeat(id)
  }
  return cluster
}

test('a topic of the cluster itself gets replicas on brokers that come later, and preferred leaders all over them', () => {
  const cluster = started(6, [2, 3, 4])
  const decision = addMissingReplicas(cluster.context())
  expect(decision.response).toEqual({ partitions: 6 })
  cluster.carryOut(decision)
  const { partitions } = cluster.image.topics.byName(GROUPS)!
  for (const { replicas, leader, isr } of partitions) {
    expect(replicas).toHaveLength(3)
    expect(new Set(replicas).size).toBe(3)
    // The replica with the records keeps leading until others have them too.
    expect([replicas.includes(node(1)), leader, isr]).toEqual([true, 1, [1]])
  }
  expect(new Set(partitions.map(({ replicas }) => replicas[0])).size).toBeGreaterThan(2)
  expect(cluster.image.partition('t', 0)!.replicas).toEqual([1])
})

test('it is left alone when it has enough, and when there is nobody to add', () => {
  const alone = started(2, [])
  expect(addMissingReplicas(alone.context()).records).toEqual([])
  const cluster = started(2, [2])
  cluster.carryOut(addMissingReplicas(cluster.context()))
  expect(cluster.image.partition(GROUPS, 0)!.replicas).toHaveLength(2)
  expect(addMissingReplicas(cluster.context()).records).toEqual([])
  cluster.config = { ...cluster.config, internalReplicationFactor: 1 }
  const enough = started(2, [2, 3])
  enough.config = cluster.config
  expect(addMissingReplicas(enough.context()).records).toEqual([])
})

test('the topic of transactions grows to its own replication factor', () => {
  const cluster = started(1, [2, 3])
  cluster.config = { ...cluster.config, transactionsReplicationFactor: 2 }
  cluster.run(handleCreateTopics, createTopics([topic('__transaction_state', { replicationFactor: 1 })]))
  cluster.carryOut(addMissingReplicas(cluster.context()))
  expect(cluster.image.partition('__transaction_state', 0)!.replicas).toHaveLength(2)
  expect(cluster.image.partition(GROUPS, 0)!.replicas).toHaveLength(3)
})

/** A cluster without settings, whose topic is `t`. */
class DefaultCluster extends TestCluster {
  constructor(brokers: number) {
    super(0)
    this.config = { ...this.config, defaultReplicationFactor: 3 }
    for (let id = 1; id <= brokers; id++) this.join(id)
  }

  join(id: number, fields = {}): void {
    this.register(id, { features: [DEFAULT_MIN_ISR_FEATURE], ...fields })
    this.heartbeat(id)
    this.grow()
  }

  stop(id: number): void {
    this.heartbeat(id, { wantFence: true })
    this.grow()
  }

  create(fields = {}, name = 't') {
    return this.run(handleCreateTopics, createTopics([topic(name, fields)])).topics[0]
  }

  grow(): void {
    this.carryOut(addMissingReplicas(this.context()))
  }

  /** By default, every replica catches up. */
  setIsr(isr?: number[]): void {
    const changes = new PartitionChanges(this.context())
    const found = this.image.topics.byName('t')!
    for (const [id, { replicas }] of found.partitions.entries())
      changes.change(changes.find(found, id)!, { isr: isr ?? replicas })
    this.carryOut(changes)
    this.grow()
  }

  reassign(replicas: number[]): void {
    const topics = [{ name: 't', partitions: [{ partitionIndex: 0, replicas }] }]
    this.run(handleAlterPartitionReassignments, { topics, allowReplicationFactorChange: true })
    this.grow()
  }

  get brokersOfTopic(): string[] {
    return this.replicas('t').map((ids) => ids.toSorted((a, b) => a - b).join(''))
  }
}

test.each([
  [1, [], 1, '1'],
  [2, [], 2, '1'],
  [2, [2], 1, '1'],
  [3, [3], 3, '2'],
  [3, [2, 3], 1, '1'],
  [5, [], 3, '2'],
])(
  'of %i brokers with %j down, a topic gets %i replicas and the minimum %s',
  (brokers, down, factor, minimum) => {
    const cluster = new DefaultCluster(brokers)
    for (const id of down) cluster.stop(id)
    const { replicationFactor, configs } = cluster.create()
    expect(replicationFactor).toBe(factor)
    expect(configs.find(({ name }) => name === 'min.insync.replicas').value).toBe(minimum)
  },
)

test('a topic and its added partitions gain replicas as brokers join, also after a snapshot, until they have three', () => {
  const cluster = new DefaultCluster(1)
  cluster.create()
  cluster.run(handleCreatePartitions, { topics: [{ name: 't', count: 3, assignments: null }] })
  cluster.loadSnapshot()
  cluster.join(2)
  expect(cluster.brokersOfTopic).toEqual(['12', '12', '12'])
  cluster.join(3)
  cluster.setIsr()
  cluster.join(4)
  expect(cluster.brokersOfTopic).toEqual(['123', '123', '123'])
  expect(pendingReplicationFactor(cluster.image, 't')).toBeNull()
})

test.each([{ replicationFactor: 1 }, { assignments: [{ partitionIndex: 0, brokerIds: [1] }] }])(
  'a topic that was created with %j keeps its replicas',
  (fields) => {
    const cluster = new DefaultCluster(1)
    cluster.create(fields)
    cluster.join(2)
    expect(cluster.brokersOfTopic[0]).toBe('1')
  },
)

test('a default.replication.factor that is set is exact', () => {
  const cluster = new DefaultCluster(2)
  cluster.config = { ...cluster.config, staticEntries: new Map([['default.replication.factor', '3']]) }
  expect(cluster.create().errorCode).toBe(ErrorCode.INVALID_REPLICATION_FACTOR)
})

test.each([
  [[2, 1], '123'],
  [[2], '2'],
])('after a reassignment of two replicas to %j, a third broker leaves them on %s', (target, brokers) => {
  const cluster = new DefaultCluster(2)
  cluster.create({ numPartitions: 1 })
  cluster.reassign(target)
  cluster.join(3)
  expect(cluster.brokersOfTopic).toEqual([brokers])
})

test('another broker replaces a new replica that stopped before it caught up', () => {
  const cluster = new DefaultCluster(1)
  cluster.create({ numPartitions: 1 })
  cluster.join(2)
  cluster.stop(2)
  cluster.join(3)
  expect(cluster.brokersOfTopic).toEqual(['13'])
})

test('a cordoned broker gets its replica once the cordon is lifted', () => {
  const cluster = new DefaultCluster(3)
  const cordon = (value: string | null): void => {
    const resource = { resourceType: 4, resourceName: '3', name: 'cordoned.log.dirs' }
    cluster.apply([metadataRecord('ConfigRecord', { ...resource, value })])
    cluster.grow()
  }
  cordon('*')
  cluster.create({ numPartitions: 1 })
  cluster.grow()
  expect(cluster.brokersOfTopic).toEqual(['12'])
  cordon(null)
  expect(cluster.brokersOfTopic).toEqual(['123'])
})

test('topics of one partition get different preferred leaders', () => {
  const cluster = new DefaultCluster(1)
  const names = ['a', 'b', 'c']
  for (const name of names) cluster.create({ numPartitions: 1 }, name)
  for (const id of [2, 3]) cluster.join(id)
  expect(new Set(names.map((name) => cluster.replicas(name)[0]![0])).size).toBe(3)
})

test('a topic that is restored on too few brokers gains the rest', () => {
  const cluster = new DefaultCluster(1)
  const restored = { name: 't', id: uuid(500), partitions: [{ leaderEpoch: 0 }] }
  cluster.apply(restoredTopicRecords(restored, 2, cluster.image, 0))
  for (const id of [2, 3]) cluster.join(id)
  expect(cluster.brokersOfTopic).toEqual(['12'])
})

test.each([
  ['uses the default', [DEFAULT_MIN_ISR_FEATURE], 2],
  ['may commit alone', [], 0],
])(
  'if a broker %s, a last in-sync replica leaves the right ones eligible (KIP-966)',
  (_, features, eligible) => {
    const cluster = new DefaultCluster(2)
    cluster.join(3, { features })
    cluster.create({ numPartitions: 1 })
    cluster.setIsr([cluster.partitions('t')[0]!.leader])
    expect(cluster.partitions('t')[0]!.eligibleLeaderReplicas).toHaveLength(eligible)
  },
)

test('a new replica that falls behind is not eligible, because the leader goes on without it', () => {
  const cluster = new DefaultCluster(1)
  cluster.create({ configs: [{ name: 'min.insync.replicas', value: '2' }] })
  for (const id of [2, 3]) cluster.join(id)
  cluster.setIsr([1, 2])
  cluster.setIsr([1])
  expect(cluster.partitions('t')[0]!.eligibleLeaderReplicas).toEqual([])
})
