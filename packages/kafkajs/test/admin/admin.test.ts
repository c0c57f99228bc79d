/** What the suite in test/kafkajs can't compare: our admin with several brokers, with faults, and where kafkajs is racy. */
import { Admin as Client } from '@millrace/client'
import { Kafka, logLevel, type Admin, type KafkaConfig } from '@millrace/kafkajs'
import { Producer } from '@millrace/producer-client'
import { simulate } from '@millrace/testkit'
import { expect, test } from 'vitest'

function adminOf(bootstrap: string, config: Partial<KafkaConfig> = {}): Admin {
  return new Kafka({ brokers: bootstrap.split(','), logLevel: logLevel.NOTHING, ...config }).admin()
}

test('it lists a move in progress, and shows a partition without a leader', async () => {
  await simulate({ brokers: 3 }, async (sim) => {
    const admin = adminOf(sim.bootstrap)
    const [from, to] = (await admin.describeCluster()).brokers.map(({ nodeId }) => nodeId) as [number, number]
    await admin.createTopics({
      topics: [{ topic: 'a', replicaAssignment: [{ partition: 0, replicas: [from] }] }],
    })
    await sim.kill(from)
    const partition = async () =>
      (await admin.fetchTopicMetadata({ topics: ['a'] })).topics[0]!.partitions[0]!
    await sim.waitFor(async () => (await partition()).leader === -1)
    expect(await partition()).toMatchObject({
      partitionErrorCode: 5,
      replicas: [from],
      offlineReplicas: [from],
    })
    const partitionAssignment = [{ partition: 0, replicas: [to] }]
    await admin.alterPartitionReassignments({ topics: [{ topic: 'a', partitionAssignment }] })
    const move = { partition: 0, partitionIndex: 0, addingReplicas: [to], removingReplicas: [from] }
    expect(await admin.listPartitionReassignments({})).toMatchObject({
      topics: [{ topic: 'a', name: 'a', partitions: [move] }],
    })
    expect(await admin.listPartitionReassignments({ topics: [{ topic: 'a', partitions: [1] }] })).toEqual({
      topics: [],
    })
  })
})

test('disconnect lets a call finish, and the admin works again afterwards', async () => {
  await simulate({ brokers: 1 }, async (sim) => {
    const { createTopics, disconnect, listTopics } = adminOf(sim.bootstrap)
    const [isCreated] = await Promise.all([createTopics({ topics: [{ topic: 'a' }] }), disconnect()])
    expect(isCreated).toBe(true)
    expect(await listTopics()).toContain('a')
  })
})

test('fetchTopicOffsets waits for a topic that is created a moment later', async () => {
  await simulate({ brokers: 1 }, async (sim) => {
    const offsets = adminOf(sim.bootstrap).fetchTopicOffsets('late')
    await sim.sleep(1000)
    await sim.createTopic('late', { partitions: 1 })
    expect(await offsets).toEqual([{ partition: 0, offset: '0', high: '0', low: '0' }])
  })
})

test('a −2 that kafkajs has committed resolves to the start', async () => {
  await simulate({ brokers: 1 }, async (sim) => {
    await using client = new Client({ bootstrap: sim.bootstrap })
    await using producer = new Producer({ bootstrap: sim.bootstrap })
    await sim.createTopic('a', { partitions: 1 })
    await producer.send('a', { value: 'one' })
    await client.alterGroupOffsets('billing', [{ topic: 'a', partition: 0, offset: -2 }], {
      allowNegative: true,
    })
    expect(await client.listGroupOffsets('billing')).toEqual([])
    const fetch = (resolveOffsets: boolean) =>
      adminOf(sim.bootstrap).fetchOffsets({ groupId: 'billing', topics: ['a'], resolveOffsets })
    expect(await fetch(false)).toMatchObject([{ partitions: [{ offset: '-2' }] }])
    expect(await fetch(true)).toMatchObject([{ partitions: [{ offset: '0' }] }])
  })
})

test('arguments that would change the wrong thing are refused', async () => {
  await simulate({ brokers: 1 }, async (sim) => {
    const admin = adminOf(sim.bootstrap)
    await sim.createTopic('a')
    for (const offset of ['', null, '1.5', '9007199254740993'] as string[]) {
      const options = { groupId: 'billing', topic: 'a', partitions: [{ partition: 0, offset }] }
      await expect(admin.setOffsets(options)).rejects.toThrow('Invalid offset')
      await expect(admin.deleteTopicRecords(options)).rejects.toThrow('Invalid offset')
    }
    const gap = { topic: 'b', replicaAssignment: [{ partition: 1, replicas: [1] }] }
    await expect(admin.createTopics({ topics: [gap] })).rejects.toMatchObject({
      errors: [{ topic: 'b', type: 'INVALID_REPLICA_ASSIGNMENT' }],
    })
    const resource = { type: 2, name: 'a', configEntries: [] }
    await expect(
      admin.alterConfigs({ resources: [resource, resource], validateOnly: false }),
    ).rejects.toThrow('topic a occurs twice')
    await using client = new Client({ bootstrap: sim.bootstrap })
    await expect(client.replaceConfigs([{ type: 'topic', name: 'a' } as never])).rejects.toThrow(
      'needs configs',
    )
  })
})
