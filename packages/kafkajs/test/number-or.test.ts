import { resolveConsumerOptions, resolveGroupOptions } from '@millrace/reader'
import { expect, test } from 'vitest'
import { sampledTests } from '../../../test/rig/volume.ts'
import { resolveMemberSettings, resolveRunSettings } from '../src/consumer/run-settings.ts'
import { KafkaContext, parseTimeoutMs } from '../src/context.ts'
import { resolveRetry, retryTimeMs } from '../src/retry.ts'
import { inSimulation } from './consumer/consumer-rig.ts'

sampledTests(1, [NaN, null])('a numeric option that is %s has its default', (unset) => {
  expect(parseTimeoutMs(unset, 30_000)).toBe(30_000)
  for (const name of Object.keys(resolveRetry()))
    expect(resolveRetry({ [name]: 7 }, { [name]: unset })).toEqual(resolveRetry({ [name]: 7 }))
  const times = ['sessionTimeout', 'rebalanceTimeout', 'heartbeatInterval', 'maxWaitTimeInMs']
  for (const name of [...times, 'minBytes', 'maxBytes', 'maxBytesPerPartition'])
    expect(resolveMemberSettings({ groupId: 'g', [name]: unset })).toEqual(
      resolveMemberSettings({ groupId: 'g' }),
    )
  for (const name of ['autoCommitInterval', 'autoCommitThreshold', 'partitionsConsumedConcurrently'])
    expect(resolveRunSettings({}, new Map(), { [name]: unset })).toEqual(
      resolveRunSettings({}, new Map(), {}),
    )
})

test('retry options may be text, and are never negative', () => {
  expect(resolveRetry({ retries: '3', initialRetryTime: -1 })).toMatchObject({
    retries: 3,
    initialRetryTime: 0,
  })
})

sampledTests(2, [NaN, null, '7', 0, -1, Infinity, 7.5])(
  '%s in a numeric option works, or its error names the option',
  (odd) => {
    for (const name of Object.keys(resolveRetry()))
      for (const others of [{}, { retries: Infinity }, { initialRetryTime: 0, multiplier: Infinity }]) {
        const context = new KafkaContext({ brokers: ['127.0.0.1:1'], retry: { ...others, [name]: odd } })
        const times = [context.clientOptions().apiTimeoutMs, retryTimeMs(context.retry, 100, 0)]
        expect(times.filter((ms) => !(Number.isInteger(ms) && ms >= 0 && ms < 2 ** 31))).toEqual([])
      }
    const times = ['sessionTimeout', 'rebalanceTimeout', 'heartbeatInterval', 'maxWaitTimeInMs']
    const refusals = [...times, 'minBytes', 'maxBytes', 'maxBytesPerPartition', 'rackId'].flatMap((name) => {
      try {
        const { consumer } = resolveMemberSettings({ groupId: 'g', [name]: odd })
        resolveConsumerOptions(consumer)
        resolveGroupOptions(consumer)
        return []
      } catch (error) {
        return error.message.includes(`${name} `) ? [] : error.message
      }
    })
    expect(refusals).toEqual([])
  },
)

test('the producer and the admin take text and fractions as numbers, and 0 as false', () =>
  inSimulation(async ({ kafka }) => {
    const [admin, producer] = [kafka.admin(), kafka.producer({ maxInFlightRequests: 2.5 })]
    const topics = [{ topic: 'odd', numPartitions: '2', replicationFactor: 1.5 }]
    await admin.createTopics({ topics, validateOnly: 0 })
    await admin.createPartitions({ topicPartitions: [{ topic: 'odd', count: '3' }], validateOnly: null })
    await producer.connect()
    await producer.send({ topic: 'odd', acks: 1.5, timeout: NaN, messages: [{ value: 'a', partition: 2 }] })
    expect((await admin.fetchTopicOffsets('odd')).map(({ high }) => high)).toEqual(['0', '0', '1'])
    await Promise.all([admin.disconnect(), producer.disconnect()])
  }))
