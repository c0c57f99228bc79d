/** Requests that name the same thing twice. */
import type { ApiName, RequestInputOf, ResponseOf } from '@millrace/protocol'
import { WAIT_MS } from '../../rig/time-limits.ts'
import { batchOf, createTopic, errorName, produce, scenario, type World } from '../scenario.ts'

const TOPIC = 2

/** On a connection of its own, which Kafka closes over some of them. */
async function ask<N extends ApiName>(
  world: World,
  api: N,
  version: number,
  body: object,
  reduce: (response: ResponseOf<N>) => unknown,
): Promise<unknown> {
  using connection = await world.open()
  connection.send(connection.encode(api, version, body as RequestInputOf<N>))
  try {
    return reduce(await connection.response(api, version))
  } catch (error) {
    if (connection.closed) return 'closed'
    throw error
  }
}

const errorsOf = (results: readonly { readonly errorCode: number }[]): string[] =>
  results.map(({ errorCode }) => errorName(errorCode)).toSorted()

async function partitionsOf(world: World, topic: string): Promise<number> {
  const body = { topics: [{ name: topic }], allowAutoTopicCreation: false }
  const { topics } = await world.connection.request('Metadata', 9, body as never)
  return topics[0]!.partitions.length
}

async function idOf(world: World, topic: string): Promise<string> {
  const body = { topics: [{ name: topic }], allowAutoTopicCreation: false }
  const { topics } = await world.connection.request('Metadata', 12, body as never)
  return topics[0]!.topicId
}

async function filled(world: World, hint: string): Promise<string> {
  const topic = await createTopic(world, hint, { partitions: 2 })
  for (const partition of [0, 1]) {
    await produce(world, topic, batchOf([{ value: 'a' }, { value: 'b' }, { value: 'c' }]), { partition })
  }
  return topic
}

const deletion = (world: World, version: number, body: object): Promise<unknown> =>
  ask(world, 'DeleteTopics', version, { timeoutMs: WAIT_MS, ...body }, ({ responses }) =>
    responses
      .map(({ name, errorCode }) => `${name === null ? 'no name' : 'name'} ${errorName(errorCode)}`)
      .toSorted(),
  )

export const doubles = [
  scenario('DeleteTopics: by name', async (world) => {
    const topic = await createTopic(world, 'twice')
    const beside = await createTopic(world, 'beside')
    const nowhere = world.topicName('nowhere')
    return {
      answer: await deletion(world, 5, { topicNames: [topic, topic] }),
      unknown: await deletion(world, 5, { topicNames: [nowhere, nowhere] }),
      left: await partitionsOf(world, topic),
      beside: await deletion(world, 5, { topicNames: [beside, topic, topic] }),
      leftBeside: await partitionsOf(world, topic),
    }
  }),
  scenario('DeleteTopics: by id, by name and id, and neither', async (world) => {
    const topic = await createTopic(world, 'twice')
    const topicId = await idOf(world, topic)
    const unknown = { name: null, topicId: 'AAAAAAAAQACAAAAAAABHEQ' }
    const byId = { name: null, topicId }
    const byName = { name: topic }
    return {
      ids: await deletion(world, 6, { topics: [byId, byId] }),
      names: await deletion(world, 6, { topics: [byName, byName] }),
      both: await deletion(world, 6, { topics: [byId, byName] }),
      bothReversed: await deletion(world, 6, { topics: [byName, byId] }),
      unknown: await deletion(world, 6, { topics: [unknown, unknown] }),
      atOnce: await deletion(world, 6, { topics: [{ name: topic, topicId }] }),
      neither: await deletion(world, 6, { topics: [{ name: null }, { name: null }] }),
      left: await partitionsOf(world, topic),
    }
  }),
  scenario('CreatePartitions', async (world) => {
    const name = await createTopic(world, 'twice')
    const beside = await createTopic(world, 'beside')
    const body = {
      topics: [
        { name, count: 2, assignments: null },
        { name, count: 3, assignments: null },
        { name: beside, count: 2, assignments: null },
      ],
      timeoutMs: WAIT_MS,
      validateOnly: false,
    }
    const answer = await ask(world, 'CreatePartitions', 2, body, ({ results }) => errorsOf(results))
    return { answer, left: await partitionsOf(world, name) }
  }),
  // To AlterConfigs, Kafka never answers.
  scenario('IncrementalAlterConfigs', async (world) => {
    const resourceName = await createTopic(world, 'twice')
    const beside = await createTopic(world, 'beside')
    const set = (name: string, value: string) => ({
      resourceType: TOPIC,
      resourceName: name,
      configs: [{ name: 'retention.ms', configOperation: 0, value }],
    })
    const resources = [set(resourceName, '1'), set(resourceName, '2'), set(beside, '3')]
    const body = { resources, validateOnly: false }
    return ask(world, 'IncrementalAlterConfigs', 1, body, ({ responses }) => errorsOf(responses))
  }),
  scenario('DescribeConfigs', async (world) => {
    const resourceName = await createTopic(world, 'twice')
    const resource = { resourceType: TOPIC, resourceName }
    const describe = (resources: readonly object[]): Promise<unknown> =>
      ask(world, 'DescribeConfigs', 4, { resources }, ({ results }) =>
        results.map(({ errorCode, configs }) => [errorName(errorCode), configs.map(({ name }) => name)]),
      )
    const keys = { configurationKeys: ['retention.ms', 'retention.ms'] }
    const once = { configurationKeys: ['retention.ms'] }
    return {
      resources: await describe([
        { ...resource, ...once },
        { ...resource, ...once },
      ]),
      keys: await describe([{ ...resource, ...keys }]),
    }
  }),
  scenario('DeleteRecords', async (world) => {
    const name = await filled(world, 'twice')
    const remove = (topics: readonly object[]): Promise<unknown> =>
      ask(world, 'DeleteRecords', 2, { topics, timeoutMs: WAIT_MS }, (response) =>
        response.topics.flatMap(({ partitions }) =>
          partitions
            .map(
              ({ partitionIndex, errorCode, lowWatermark }) =>
                `${partitionIndex}: ${errorName(errorCode)} ${lowWatermark}`,
            )
            .toSorted(),
        ),
      )
    const at = (partitionIndex: number, offset: number) => ({ partitionIndex, offset })
    return {
      partitions: await remove([{ name, partitions: [at(0, 1), at(0, 2)] }]),
      topics: await remove([
        { name, partitions: [at(1, 2)] },
        { name, partitions: [at(1, 1)] },
      ]),
      halves: await remove([
        { name, partitions: [at(0, 3)] },
        { name, partitions: [at(1, 3)] },
      ]),
    }
  }),
  scenario('ElectLeaders', async (world) => {
    const topic = await createTopic(world, 'twice')
    const elect = (topicPartitions: readonly object[]): Promise<unknown> =>
      ask(world, 'ElectLeaders', 2, { electionType: 0, topicPartitions, timeoutMs: WAIT_MS }, (response) => [
        errorName(response.errorCode),
        ...response.replicaElectionResults.map(({ partitionResult }) => errorsOf(partitionResult)),
      ])
    return {
      partitions: await elect([{ topic, partitions: [0, 0] }]),
      topics: await elect([
        { topic, partitions: [0] },
        { topic, partitions: [0] },
      ]),
    }
  }),
  scenario('AlterPartitionReassignments and its list', async (world) => {
    const name = await createTopic(world, 'twice')
    const partition = { partitionIndex: 0, replicas: null }
    const reassign = (topics: readonly object[]): Promise<unknown> =>
      ask(world, 'AlterPartitionReassignments', 0, { timeoutMs: WAIT_MS, topics }, (response) => [
        errorName(response.errorCode),
        ...response.responses.map(({ partitions }) => errorsOf(partitions)),
      ])
    const twice = { name, partitionIndexes: [0, 0] }
    return {
      partitions: await reassign([{ name, partitions: [partition, partition] }]),
      topics: await reassign([
        { name, partitions: [partition] },
        { name, partitions: [partition] },
      ]),
      list: await ask(
        world,
        'ListPartitionReassignments',
        0,
        { timeoutMs: WAIT_MS, topics: [twice, twice] },
        ({ errorCode, topics }) => [errorName(errorCode), topics.length],
      ),
    }
  }),
  scenario('ListOffsets', async (world) => {
    const name = await filled(world, 'twice')
    const list = (topics: readonly object[]): Promise<unknown> =>
      ask(world, 'ListOffsets', 5, { replicaId: -1, isolationLevel: 0, topics }, (response) =>
        response.topics.map(({ partitions }) =>
          partitions
            .map(
              ({ partitionIndex, errorCode, offset }) =>
                `${partitionIndex}: ${errorName(errorCode)} ${offset}`,
            )
            .toSorted(),
        ),
      )
    const at = (partitionIndex: number, timestamp: number) => ({ partitionIndex, timestamp })
    return {
      partitions: await list([{ name, partitions: [at(0, -1), at(0, -2), at(1, -1)] }]),
      topics: await list([
        { name, partitions: [at(0, -1)] },
        { name, partitions: [at(0, -2)] },
      ]),
    }
  }),
  scenario('OffsetForLeaderEpoch', async (world) => {
    const topic = await filled(world, 'twice')
    const partition = { partition: 0, currentLeaderEpoch: -1, leaderEpoch: 0 }
    const list = (topics: readonly object[]): Promise<unknown> =>
      ask(world, 'OffsetForLeaderEpoch', 4, { replicaId: -1, topics }, (response) =>
        response.topics.map(({ partitions }) => errorsOf(partitions)),
      )
    return {
      partitions: await list([{ topic, partitions: [partition, partition] }]),
      topics: await list([
        { topic, partitions: [partition] },
        { topic, partitions: [partition] },
      ]),
    }
  }),
  scenario('Metadata and DescribeTopicPartitions', async (world) => {
    const name = await createTopic(world, 'twice')
    const body = { topics: [{ name }, { name }], allowAutoTopicCreation: false }
    return {
      metadata: await ask(world, 'Metadata', 9, body, ({ topics }) => errorsOf(topics)),
      described: await ask(world, 'DescribeTopicPartitions', 0, { topics: body.topics }, ({ topics }) =>
        errorsOf(topics),
      ),
    }
  }),
  scenario('Produce', async (world) => {
    const name = await createTopic(world, 'twice')
    const send = (topicData: readonly object[]): Promise<unknown> =>
      ask(
        world,
        'Produce',
        9,
        { transactionalId: null, acks: -1, timeoutMs: WAIT_MS, topicData },
        (response) => response.responses.map(({ partitionResponses }) => errorsOf(partitionResponses)),
      )
    const data = (value: string) => ({ index: 0, records: batchOf([{ value }]) })
    return {
      partitions: await send([{ name, partitionData: [data('a'), data('b')] }]),
      topics: await send([
        { name, partitionData: [data('c')] },
        { name, partitionData: [data('d')] },
      ]),
    }
  }),
  scenario('Fetch', async (world) => {
    const topic = await filled(world, 'twice')
    const at = (fetchOffset: number) => ({ partition: 0, fetchOffset, partitionMaxBytes: 1 << 20 })
    const fetch = (topics: readonly object[]): Promise<unknown> => {
      const body = { maxWaitMs: 0, minBytes: 0, maxBytes: 1 << 20, isolationLevel: 0, topics }
      return ask(world, 'Fetch', 12, { replicaId: -1, forgottenTopicsData: [], ...body }, (response) => [
        errorName(response.errorCode),
        ...response.responses.map(({ partitions }) => errorsOf(partitions)),
      ])
    }
    return {
      partitions: await fetch([{ topic, partitions: [at(0), at(3)] }]),
      topics: await fetch([
        { topic, partitions: [at(0)] },
        { topic, partitions: [at(3)] },
      ]),
    }
  }),
  scenario('DescribeLogDirs and AlterReplicaLogDirs', async (world) => {
    const topic = await createTopic(world, 'twice')
    const asked = { topic, partitions: [0, 0] }
    const described = await ask(world, 'DescribeLogDirs', 4, { topics: [asked, asked] }, ({ results }) =>
      results.map(({ topics }) => topics.map(({ partitions }) => partitions.length)),
    )
    const replica = { name: topic, partitions: [0, 0] }
    const dirs = [{ path: '/nowhere', topics: [replica, replica] }]
    const moved = await ask(world, 'AlterReplicaLogDirs', 2, { dirs }, ({ results }) =>
      results.map(({ partitions }) => errorsOf(partitions)),
    )
    return { described, moved }
  }),
]
