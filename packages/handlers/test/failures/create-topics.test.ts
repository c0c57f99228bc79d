import { Admin } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { FakeCluster } from '../../../client/test/fake/fake-cluster.ts'
import { createFailureTopics } from '../../src/failures/create-topics.ts'

const DYNAMIC_TOPIC = 1
const DEFAULT = 5
const MISSING = [
  { name: 'dlq.billing', delayMs: null },
  { name: 'retry.billing.60000', delayMs: 60_000 },
]

/** @param configs name, value and source, by topic; a topic without an entry refuses to show them */
async function rig(configs: Record<string, [string, string, number][]>) {
  const cluster = await FakeCluster.start()
  cluster.createTopic('orders', 3)
  cluster.createTopic('trips', 40)
  cluster.intercept('DescribeConfigs', ({ resources }) => ({
    results: resources.map((resource) => ({
      ...resource,
      errorCode: resource.resourceName in configs ? 0 : ErrorCode.TOPIC_AUTHORIZATION_FAILED,
      errorMessage: null,
      configs: (configs[resource.resourceName] ?? []).map(([name, value, configSource]) => ({
        name,
        value,
        configSource,
        readOnly: false,
        isSensitive: false,
        synonyms: [],
        documentation: null,
      })),
    })),
  }))
  const admin = new Admin({ bootstrap: cluster.bootstrap, env: cluster.env })
  const create = async (sources: string[]) => {
    await cluster.until(createFailureTopics(admin, sources, MISSING, {}))
    return cluster
      .requests('CreateTopics')
      .flatMap(({ topics, validateOnly }) => (validateOnly ? [] : topics))
      .map((topic) => ({
        ...topic,
        configs: Object.fromEntries(topic.configs.map(({ name, value }) => [name, value])),
      }))
  }
  return { cluster, create }
}

test('the topics suit the most demanding source, and keep their records long enough', async () => {
  const { create } = await rig({
    orders: [
      ['max.message.bytes', '5000000', DYNAMIC_TOPIC],
      ['min.insync.replicas', '3', DEFAULT],
    ],
    trips: [['min.insync.replicas', '2', DYNAMIC_TOPIC]],
  })
  const shared = { 'max.message.bytes': '5016384', 'min.insync.replicas': '2', 'cleanup.policy': 'delete' }
  expect(await create(['orders', 'trips'])).toMatchObject([
    {
      numPartitions: 16,
      configs: { ...shared, 'retention.ms': '-1', 'retention.bytes': '-1' },
    },
    { numPartitions: 16, configs: { ...shared, 'retention.ms': String(60_000 + 7 * 86_400_000) } },
  ])
})

test("a source that hides its configs, or no source at all, leaves the cluster's defaults", async () => {
  const [hidden] = await (await rig({})).create(['orders'])
  expect(hidden).toMatchObject({ numPartitions: 3, configs: { 'max.message.bytes': '1064972' } })
  const [none] = await (await rig({})).create([])
  expect(none).toMatchObject({ numPartitions: -1, replicationFactor: -1 })
})

test.each([
  [{ errorCode: 0, replicationFactor: 3 }, -1],
  [{ errorCode: 0, replicationFactor: 2 }, -1],
  [{ errorCode: 0, replicationFactor: 1 }, 2],
  [{ errorCode: ErrorCode.INVALID_REPLICATION_FACTOR }, 2],
  [{ errorCode: ErrorCode.POLICY_VIOLATION }, 2],
])(
  "if the cluster's default gives %j, a source with two replicas gives the factor %i",
  async (result, factor) => {
    const { cluster, create } = await rig({ orders: [] })
    for (const partition of cluster.topics.get('orders').partitions) partition.followers = [9]
    cluster.intercept('CreateTopics', ({ topics: [{ name }], validateOnly }) =>
      validateOnly ? { topics: [{ name, errorMessage: null, ...result }] } : undefined,
    )
    expect((await create(['orders']))[0].replicationFactor).toBe(factor)
  },
)

test('a topic that another member has just created is no error', async () => {
  const { cluster, create } = await rig({ orders: [] })
  cluster.createTopic('dlq.billing')
  await create(['orders'])
  expect(cluster.topics.has('retry.billing.60000')).toBe(true)
})

test('a refusal names the topic and the remedy', async () => {
  const { cluster, create } = await rig({ orders: [] })
  cluster.intercept('CreateTopics', ({ topics }) => ({
    topics: topics.map(({ name }) => ({
      name,
      errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED,
      errorMessage: null,
    })),
  }))
  await expect(create(['orders'])).rejects.toMatchObject({
    code: 'CREATE_FAILED',
    message: expect.stringMatching(/^the dead-letter topic dlq.billing does not exist.*Create it yourself/),
  })
})

test.each([
  ['All brokers are currently fenced.', [], true],
  ['none of 3 registered broker(s) is live', [], true],
  ['Replication factor: 3 larger than available brokers: 2', ['orders'], true],
  ['Replication factor: 3 larger than available brokers: 1', [], false],
  ['only 1 broker(s) are registered', ['orders'], false],
])(
  'too few brokers are waited for only if they can come back: %s',
  async (errorMessage, sources, retriable) => {
    const { cluster, create } = await rig({ orders: [] })
    const errorCode = ErrorCode.INVALID_REPLICATION_FACTOR
    cluster.intercept('CreateTopics', ({ topics }) => ({
      topics: topics.map(({ name }) => ({ name, errorCode, errorMessage })),
    }))
    const message = expect.stringContaining(
      retriable ? 'Start the brokers that are down, or' : 'Add brokers, or',
    )
    await expect(create(sources)).rejects.toMatchObject({ code: 'CREATE_FAILED', retriable, message })
  },
)
