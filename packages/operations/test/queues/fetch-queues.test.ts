import { BrokerError } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { fetchQueues, toQueueRows } from '../../src/queues/index.ts'

const UNREPORTED = { acquiredCount: null, discardedCount: null }

/** One group without members on Apache Kafka. Each topic has two partitions, with 10 offsets each. */
function fetchFromKafka(offsets: object[], skipped = 0) {
  const denied = () => Promise.reject(new BrokerError(ErrorCode.TOPIC_AUTHORIZATION_FAILED, 'read'))
  const admin = {
    listTopics: async () => ['a', 'b', 'dlq.g', 'millrace-schedule.c'].map((name) => ({ name })),
    listGroups: async () => [
      { group: 'g', type: 'share', state: 'Empty' },
      { group: 'other', type: 'classic' },
    ],
    describeConfigs: async () => [],
    listGroupOffsets: async () => offsets,
    describeTopics: async (names: string[]) =>
      names.map((name) => ({
        name,
        partitions: [0, 1].map((partition) => ({ partition, leader: 1, replicas: [1], isr: [1] })),
      })),
    listOffsets: async (queries: { at: string }[]) =>
      queries.map((query) => ({
        ...query,
        offset: query.at === 'latest' ? 10 : 0,
        skipped: [{ count: skipped }],
      })),
  }
  const consumer = {
    assign: () => ({
      [Symbol.asyncIterator]: () => ({ next: denied }),
      [Symbol.asyncDispose]: async () => {},
    }),
    deadLetters: () => ({ count: async () => ({ waiting: 7 }) }),
    scheduled: () => ({ status: denied }),
  }
  return fetchQueues({ admin, consumer } as never, { timeoutMs: 1000 })
}

const startAt = (topic: string, partition: number, offset: number, lag: number | null) => ({
  topic,
  partition,
  offset,
  share: { lag, ...UNREPORTED },
})

test('what the broker does not report, or the user may not read, is unknown and not 0', async () => {
  const { queues, schedules, problems } = await fetchFromKafka([
    startAt('a', 0, 4, 3),
    startAt('b', 0, -1, null),
  ])
  expect(queues[0]!.topics).toEqual([
    { topic: 'a', waiting: 3, active: null, discarded: null, uncountedPartitions: 1, oldestAt: null },
    { topic: 'b', waiting: null, active: null, discarded: null, uncountedPartitions: 2, oldestAt: null },
  ])
  expect(schedules).toMatchObject([{ topic: 'c', scheduled: null, overdueMs: null }])
  expect(problems).toEqual([
    expect.stringContaining('the oldest message of a'),
    expect.stringContaining('the scheduled messages of c'),
  ])
})

test('a group for which Kafka reports no lag, as after a reset, is counted from its start offset', async () => {
  const { queues } = await fetchFromKafka([startAt('a', 0, 4, null)])
  expect(queues[0]!.topics).toMatchObject([{ waiting: 6 }])
})

test('transaction markers are not waiting messages', async () => {
  const { queues } = await fetchFromKafka([startAt('a', 0, 4, 6)], 3)
  expect(queues[0]!.topics).toMatchObject([{ waiting: 3 }])
})

test('the dead letters of a group with several topics are in one row', async () => {
  const rows = toQueueRows(await fetchFromKafka([startAt('a', 0, 10, 0), startAt('b', 0, 10, 0)]))
  expect(rows.map(({ group, topic, deadLetters }) => [group, topic, deadLetters])).toEqual([
    ['g', 'a', undefined],
    ['g', 'b', undefined],
    ['g', null, 7],
    [null, 'c', undefined],
  ])
})
