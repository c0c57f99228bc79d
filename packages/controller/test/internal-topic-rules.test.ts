import { ZERO_UUID } from '@millrace/base'
import { ConfigResourceType } from '@millrace/metadata'
import { ErrorCode } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { Operation } from '../src/alter-configs.ts'
import { controllerHandlers as handlers } from '../src/controller-handlers.ts'
import { createTopics, TestCluster, topic } from './cluster.ts'

const GROUPS = '__consumer_offsets'
const RESOURCE = { resourceType: ConfigResourceType.TOPIC, resourceName: GROUPS }
const REFUSED = [{ errorCode: ErrorCode.POLICY_VIOLATION }]

function started(): TestCluster {
  const cluster = new TestCluster(1)
  cluster.run(handlers.CreateTopics, createTopics([topic(GROUPS, { replicationFactor: 1 })]))
  return cluster
}

function alter(name: string, configOperation: number, value: string | null) {
  const resources = [{ ...RESOURCE, configs: [{ name, configOperation, value }] }]
  return handlers.IncrementalAlterConfigs({ resources, validateOnly: false }, started().context())
}

test('an internal topic gets no more partitions', () => {
  const request = {
    topics: [{ name: GROUPS, count: 51, assignments: null }],
    timeoutMs: 0,
    validateOnly: false,
  }
  expect(handlers.CreatePartitions(request, started().context())).toMatchObject({
    records: [],
    response: { results: REFUSED },
  })
})

test('an internal topic is deleted neither by name nor by id', () => {
  const cluster = started()
  const byId = { name: null, topicId: cluster.image.topics.byName(GROUPS)!.id }
  for (const target of [byId, { name: GROUPS, topicId: ZERO_UUID }]) {
    const decision = handlers.DeleteTopics(
      { topicNames: [], topics: [target], timeoutMs: 0 },
      cluster.context(),
    )
    expect(decision).toMatchObject({ records: [], response: { responses: REFUSED } })
  }
})

test.each([
  ['cleanup.policy', Operation.SET, 'delete'],
  ['cleanup.policy', Operation.APPEND, 'delete'],
  ['cleanup.policy', Operation.DELETE, null],
  ['max.message.bytes', Operation.SET, '100'],
])('%s of an internal topic is not ruined by operation %d with %s', (name, operation, value) => {
  expect(alter(name, operation, value)).toMatchObject({ records: [], response: { responses: REFUSED } })
})

test('AlterConfigs does not take the policy away by leaving it out', () => {
  const resources = [{ ...RESOURCE, configs: [{ name: 'segment.ms', value: '60000' }] }]
  const decision = handlers.AlterConfigs({ resources, validateOnly: false }, started().context())
  expect(decision).toMatchObject({ records: [], response: { responses: REFUSED } })
})

test('an internal topic can be tuned', () => {
  expect(alter('max.message.bytes', Operation.SET, '8000000').records).toHaveLength(1)
})

test('an internal topic that a client creates is compacted, and no other topic takes its name away', () => {
  expect(started().image.configs.forTopic(GROUPS).get('cleanup.policy')).toBe('compact')
  const configs = [{ name: 'cleanup.policy', value: 'delete' }]
  const topics = [
    topic(GROUPS, { replicationFactor: 1, configs }),
    topic('__consumer.offsets', { replicationFactor: 1 }),
  ]
  expect(handlers.CreateTopics(createTopics(topics), new TestCluster(1).context())).toMatchObject({
    records: [],
    response: { topics: [...REFUSED, { errorCode: ErrorCode.INVALID_TOPIC_EXCEPTION }] },
  })
})
