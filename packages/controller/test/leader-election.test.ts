import { NO_NODE } from '@millrace/base'
import { ConfigResourceType } from '@millrace/metadata'
import { describe, expect, test } from 'vitest'
import { handleBrokerHeartbeat } from '../src/broker-heartbeat.ts'
import { handleCreateTopics } from '../src/create-topics.ts'
import { fenceBroker } from '../src/fence-broker.ts'
import { createTopics, node, TestCluster, topic, uuid } from './cluster.ts'
import { callsOf } from './image-calls.ts'
import { ReplicatedCluster } from './replicated-cluster.ts'

test('a broker that is gone leaves ISRs and leads nothing; eligible replicas take over when none in sync is live', () => {
  const cluster = new ReplicatedCluster()
  cluster.crash(1)
  expect(cluster.partition()).toMatchObject({ leader: 2, leaderEpoch: 1, isr: [2, 3] })
  cluster.crash(3)
  expect(cluster.partition()).toMatchObject({
    leader: 2,
    leaderEpoch: 1,
    isr: [2],
    eligibleLeaderReplicas: [3],
  })
  cluster.crash(2)
  expect(cluster.partition()).toMatchObject({
    leader: NO_NODE,
    leaderEpoch: 2,
    isr: [2],
    eligibleLeaderReplicas: [3],
  })
  cluster.heartbeat(1)
  expect(cluster.partition(), '1 left before the ISR was too small').toMatchObject({ leader: NO_NODE })
  cluster.heartbeat(3)
  expect(cluster.partition()).toMatchObject({
    leader: 3,
    leaderEpoch: 3,
    isr: [3],
    eligibleLeaderReplicas: [2],
  })
  expect(cluster.uncleanElections).toEqual([])
})

describe('a new process', () => {
  const crashed = (configs: Record<string, string>) => {
    const cluster = new ReplicatedCluster([[1, 2, 3]], configs)
    cluster.alter([1])
    cluster.crash(2, 3, 1)
    expect(cluster.partition()).toMatchObject({ isr: [1], eligibleLeaderReplicas: [2, 3] })
    return cluster
  }

  test('stays eligible after a crash where acknowledged records are on disk', () => {
    const cluster = crashed({})
    cluster.restart(2)
    expect(cluster.partition()).toMatchObject({ leader: 2, isr: [2], eligibleLeaderReplicas: [1, 3] })
  })

  test('is not eligible after a crash where the operating system had them', () => {
    const cluster = crashed({ 'flush.policy': 'os' })
    cluster.restart(2)
    expect(cluster.partition()).toMatchObject({
      leader: NO_NODE,
      isr: [1],
      eligibleLeaderReplicas: [3],
      lastKnownElr: [2],
    })
  })

  test('is not eligible either where the broker alone was started like that, unless the topic says otherwise', () => {
    const fields = { acknowledgesUnflushed: true }
    const cluster = crashed({})
    cluster.restart(2, fields)
    expect(cluster.partition()).toMatchObject({ leader: NO_NODE, eligibleLeaderReplicas: [3] })
    const flushing = crashed({ 'flush.policy': 'commit' })
    flushing.restart(2, fields)
    expect(flushing.partition()).toMatchObject({ leader: 2, isr: [2] })
  })

  test('is judged by how the process that crashed was started, not the new one', () => {
    const cluster = new ReplicatedCluster([[1, 2, 3]])
    cluster.restart(2, { acknowledgesUnflushed: true })
    cluster.alter([1, 2, 3])
    cluster.alter([1])
    cluster.crash(2, 3, 1)
    cluster.restart(2, { acknowledgesUnflushed: false })
    expect(cluster.partition()).toMatchObject({ leader: NO_NODE, isr: [1], eligibleLeaderReplicas: [3] })
  })

  const ofTopic = ['flush.policy', ConfigResourceType.TOPIC] as const
  const ofBrokers = ['log.flush.policy', ConfigResourceType.BROKER] as const
  test.each([
    ['of the topic', ofTopic, [ofTopic]],
    ['of all brokers', ofBrokers, [ofBrokers]],
    ['of brokers, for the topic alone,', ofBrokers, [ofTopic]],
    ['of brokers, and then of the topic,', ofBrokers, [ofBrokers, ofTopic]],
  ])('is not eligible where the policy %s became safer after the crash', (_, [key, type], changes) => {
    const cluster = new ReplicatedCluster()
    cluster.configure(key, 'interval', type)
    cluster.alter([1])
    cluster.crash(2, 3, 1)
    for (const [changed, changedType] of changes) cluster.configure(changed, 'commit', changedType)
    cluster.restart(2)
    expect(cluster.partition()).toMatchObject({ leader: NO_NODE, isr: [1], eligibleLeaderReplicas: [3] })
  })

  test('is eligible where the policy became safer before the process that crashed began', () => {
    const cluster = new ReplicatedCluster([[1, 2, 3]], { 'flush.policy': 'os' })
    cluster.configure('flush.policy', 'commit')
    cluster.restart(2)
    cluster.alter([1, 2, 3])
    cluster.alter([1])
    cluster.crash(2, 3, 1)
    cluster.restart(2)
    expect(cluster.partition()).toMatchObject({ leader: 2, isr: [2] })
  })

  test('is eligible there after a clean end', () => {
    const cluster = crashed({ 'flush.policy': 'os' })
    cluster.restart(2, { previousBrokerEpoch: cluster.epochOf(2) })
    expect(cluster.partition()).toMatchObject({ leader: 2, isr: [2] })
  })

  test('with another disk is neither eligible nor in sync while somebody else may have everything', () => {
    const cluster = crashed({})
    cluster.restart(2, { logDirs: [uuid(6001)] })
    expect(cluster.partition()).toMatchObject({ leader: NO_NODE, isr: [1], eligibleLeaderReplicas: [3] })
    cluster.restart(1, { logDirs: [uuid(6002)] })
    expect(cluster.partition()).toMatchObject({ leader: NO_NODE, isr: [], eligibleLeaderReplicas: [3] })
    cluster.restart(3)
    expect(cluster.partition()).toMatchObject({ leader: 3, isr: [3] })
  })
})

describe('the last replica in sync, whose disk was replaced', () => {
  /** 1 was the last of 1, 2 and 3. */
  const replaced = (configs: Record<string, string> = {}) => {
    const cluster = new ReplicatedCluster([[1, 2, 3]], { 'min.insync.replicas': '1', ...configs })
    cluster.crash(2, 3)
    cluster.restart(1, { logDirs: [uuid(6001)] })
    return cluster
  }

  test('does not lead while another replica may have records', () => {
    const cluster = replaced()
    expect(cluster.partition()).toMatchObject({ leader: NO_NODE, isr: [1] })
    cluster.restart(1, { logDirs: [uuid(6001)] })
    cluster.restart(2)
    expect(cluster.partition()).toMatchObject({ leader: NO_NODE, isr: [1] })
    expect(cluster.uncleanElections).toEqual([])
  })

  test('leads, and nothing is lost, when the disk comes back', () => {
    const cluster = replaced()
    cluster.restart(2)
    cluster.restart(1, { logDirs: [uuid(7001)] })
    expect(cluster.partition()).toMatchObject({ leader: 1, isr: [1], leaderRecoveryState: 0 })
  })

  test('does not lead when the disk comes back after another has led', () => {
    const cluster = replaced({ 'unclean.leader.election.enable': 'true' })
    cluster.restart(2)
    expect(cluster.partition()).toMatchObject({ leader: 2, isr: [2], leaderRecoveryState: 1 })
    cluster.configure('unclean.leader.election.enable', 'false')
    cluster.crash(2)
    cluster.restart(1, { logDirs: [uuid(7001)] })
    expect(cluster.partition()).toMatchObject({ leader: NO_NODE, isr: [2] })
  })

  test('leads where the disks of all others were replaced, too, since anybody led', () => {
    const cluster = replaced()
    cluster.restart(2, { logDirs: [uuid(6002)] })
    expect(cluster.partition()).toMatchObject({ leader: NO_NODE })
    cluster.restart(3, { logDirs: [uuid(6003)] })
    expect(cluster.partition()).toMatchObject({ leader: 1, isr: [1], leaderRecoveryState: 0 })
    cluster.alter([1, 2])
    expect(cluster.partition().directories.slice(0, 2)).toEqual([uuid(6001), uuid(6002)])
  })

  test('does not lead where another was on its way back with a new disk: it may have fetched nearly everything', () => {
    const cluster = new ReplicatedCluster([[1, 2]], { 'min.insync.replicas': '1' })
    cluster.restart(2, { logDirs: [uuid(6002)] })
    cluster.restart(1, { logDirs: [uuid(6001)] })
    expect(cluster.partition()).toMatchObject({ leader: NO_NODE, isr: [1] })
  })

  test('leads where another was on its way back, and got yet another disk when nobody led any more', () => {
    const cluster = new ReplicatedCluster([[1, 2]], { 'min.insync.replicas': '1' })
    cluster.restart(2, { logDirs: [uuid(6002)] })
    cluster.restart(1, { logDirs: [uuid(6001)] })
    cluster.restart(2, { logDirs: [uuid(6003)] })
    expect(cluster.partition()).toMatchObject({ leader: 1, isr: [1], leaderRecoveryState: 0 })
  })

  test('leads alone: nobody else has the partition', () => {
    const cluster = new ReplicatedCluster([[1]])
    cluster.restart(1, { logDirs: [uuid(6001)] })
    expect(cluster.partition()).toMatchObject({ leader: 1, isr: [1], leaderRecoveryState: 0 })
  })
})

test('controlled shutdown moves leaderships inside the ISR; what is left below the minimum is eligible', () => {
  const cluster = new ReplicatedCluster()
  cluster.heartbeat(1, { wantShutDown: true })
  expect(cluster.partition()).toMatchObject({ leader: 2, leaderEpoch: 1, isr: [2, 3] })
  cluster.heartbeat(2, { wantShutDown: true })
  expect(cluster.partition()).toMatchObject({
    leader: 3,
    leaderEpoch: 2,
    isr: [3],
    eligibleLeaderReplicas: [2],
  })
  cluster.heartbeat(3, { wantShutDown: true })
  expect(cluster.partition(), 'it leads on until it is fenced').toMatchObject({ leader: NO_NODE, isr: [3] })
})

test('where the topic allows it a broker that comes is elected although it may lack records, and that is told', () => {
  const configs = { 'unclean.leader.election.enable': 'true', 'min.insync.replicas': '1' }
  const cluster = new ReplicatedCluster([[1, 2]], configs)
  cluster.crash(1)
  cluster.crash(2)
  cluster.restart(1)
  expect(cluster.partition()).toMatchObject({ leader: 1, isr: [1], leaderRecoveryState: 1 })
  const [election] = cluster.uncleanElections
  expect(election).toMatchObject({ topic: 't', partition: 0, leader: 1 })
})

test('a broker whose disk was replaced again since anybody led is not elected, not even uncleanly', () => {
  const configs = { 'unclean.leader.election.enable': 'true', 'min.insync.replicas': '1' }
  const cluster = new ReplicatedCluster([[1, 2]], configs)
  cluster.restart(2, { logDirs: [uuid(6002)] })
  cluster.crash(2, 1)
  cluster.restart(2, { logDirs: [uuid(6003)] })
  expect(cluster.partition()).toMatchObject({ leader: NO_NODE, isr: [1] })
  cluster.restart(2, { logDirs: [uuid(6002)] })
  expect(cluster.partition()).toMatchObject({ leader: 2, leaderRecoveryState: 1 })
})

test('a broker that is fenced and unfenced costs as much for each of its partitions, however many it has', () => {
  const costs = (topicCount: number) => {
    const cluster = new TestCluster(3)
    const configs = [{ name: 'min.insync.replicas', value: '2' }]
    const topics = Array.from({ length: topicCount }, (_, index) =>
      topic(`t${index}`, { numPartitions: 3, replicationFactor: 3, configs }),
    )
    cluster.run(handleCreateTopics, createTopics(topics))
    const callsFor = (decide: () => readonly unknown[]): Map<string, number> =>
      callsOf(cluster, () => expect(decide().length).toBe(3 * topicCount + 1))
    const brokerOf = (id: number) => ({ brokerId: node(id), brokerEpoch: cluster.broker(id)!.epoch })
    const context = cluster.context()
    const fenced = callsFor(() => fenceBroker(brokerOf(1), context).records)
    for (const id of [1, 2, 3]) cluster.fence(brokerOf(id))
    const without = cluster.context()
    const { lastOffset: currentMetadataOffset } = cluster.image.position
    const heartbeat = {
      wantFence: false,
      wantShutDown: false,
      offlineLogDirs: [],
      isDiskFull: false,
      currentMetadataOffset,
    }
    const unfenced = callsFor(() => handleBrokerHeartbeat({ ...brokerOf(3), ...heartbeat }, without).records)
    return [...fenced, ...unfenced]
  }
  const few = costs(20)
  expect(few.reduce((sum, [, calls]) => sum + calls, 0)).toBeGreaterThan(2 * 60)
  const many = costs(200)
  expect(many.map(([name]) => name)).toEqual(few.map(([name]) => name))
  for (const [at, [name, calls]] of many.entries()) expect(calls, name).toBeLessThanOrEqual(10 * few[at]![1])
})
