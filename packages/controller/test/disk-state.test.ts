import { expect, test } from 'vitest'
import { handleCreateTopics } from '../src/create-topics.ts'
import { createTopics, TestCluster, topic } from './cluster.ts'

function clusterWithFull(...full: number[]): TestCluster {
  const cluster = new TestCluster(3)
  for (const id of full) cluster.heartbeat(id, { isDiskFull: true })
  return cluster
}

function created(cluster: TestCluster, name: string, replicationFactor: number) {
  cluster.run(handleCreateTopics, createTopics([topic(name, { numPartitions: 6, replicationFactor })]))
  expect(cluster.partitions(name)).toHaveLength(6)
  return cluster.partitions(name)
}

test('new partitions avoid a full broker until it has room again', () => {
  const cluster = clusterWithFull(2)
  expect(created(cluster, 'a', 2).flatMap(({ replicas }) => replicas)).not.toContain(2)
  cluster.heartbeat(2)
  expect(created(cluster, 'b', 2).map(({ leader }) => leader)).toContain(2)
})

test('a full broker that is needed as a replica neither leads nor is in sync', () => {
  for (const { replicas, isr } of created(clusterWithFull(2), 'a', 3)) {
    expect(replicas.at(-1)).toBe(2)
    expect(isr).toEqual(replicas.slice(0, 2))
  }
})

test('partitions get leaders although all brokers are full', () => {
  const leaders = created(clusterWithFull(1, 2, 3), 'a', 2).map(({ leader }) => leader)
  expect(new Set(leaders)).toEqual(new Set([1, 2, 3]))
})

test('a full disk is written down once', () => {
  const cluster = clusterWithFull(2)
  const { image } = cluster
  cluster.heartbeat(2, { isDiskFull: true })
  expect(cluster.image).toBe(image)
})
