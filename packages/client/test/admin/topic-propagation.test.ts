import { Admin, Cluster } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { FakeCluster } from '../fake/fake-cluster.ts'

/** Two brokers that answer questions about topics with this error for their first `lateMs`. */
async function rig(
  lateMs: readonly [number, number],
  errorCode: number = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
) {
  const fake = await FakeCluster.start(2)
  const startMs = fake.env.clock.monoMs()
  const seconds = (): number => Math.round((fake.env.clock.monoMs() - startMs) / 1000)
  fake.intercept('Metadata', (request, broker) => {
    if (fake.env.clock.monoMs() - startMs >= lateMs[broker - 1]!) return undefined
    const topics = (request.topics ?? []).map(({ name }) => ({ name, errorCode, partitions: [] }))
    return { brokers: fake.brokers, clusterId: 'fake', topics }
  })
  const options = { bootstrap: fake.bootstrap, env: fake.env }
  return { fake, options, admin: new Admin(options), seconds }
}

describe('on brokers that take seconds to hear of a change', () => {
  it('createTopics resolves when the last one knows the topic', async () => {
    const { fake, admin, seconds } = await rig([1000, 7000])
    await fake.until(admin.createTopics([{ name: 'flights' }]))
    expect(seconds()).toBe(7)
  })

  it('createTopics succeeds though one is dead and the other stays behind', async () => {
    const { fake, admin, seconds } = await rig([Infinity, 0])
    await fake.killBroker(2)
    await fake.until(admin.createTopics([{ name: 'flights' }], { timeoutMs: 2000 }))
    expect(seconds()).toBe(2)
  })

  it('createPartitions resolves when the partitions show', async () => {
    const { fake, admin, seconds } = await rig([0, 0])
    fake.createTopic('flights', 1)
    fake.intercept('CreatePartitions', () => ({ results: [{ name: 'flights', errorCode: 0 }] }))
    fake.env.timers.after(3000, () => fake.createTopic('flights', 2))
    await fake.until(admin.createPartitions([{ name: 'flights', totalPartitions: 2 }], { force: true }))
    expect(seconds()).toBe(3)
  })

  it('a topic that is being created is waited for beyond unknownTopicTimeoutMs', async () => {
    const { fake, options } = await rig([8000, 8000], ErrorCode.LEADER_NOT_AVAILABLE)
    fake.createTopic('flights')
    const cluster = new Cluster({ ...options, allowAutoTopicCreation: true })
    expect(await fake.until(cluster.topic('flights', cluster.scope()))).toMatchObject({ name: 'flights' })
  })
})
