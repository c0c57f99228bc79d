import { silentLog } from '@millrace/base/node'
import { ErrorCode } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { hasDefaultRetention, UnfinishedJobs } from '../../src/share/unfinished-jobs.ts'

const WEEK_MS = 7 * 86_400_000
const FINISHED = { groupId: '', offset: Infinity }
const NO_GROUPS = { errorCode: 0, groups: [], shareStarts: [] }

/** @param respond gets the broker, the API and the request */
async function findFirst(partitions, respond, leaders = [1, 2, 1]) {
  const requests = []
  const timeouts = new Set()
  const jobs = new UnfinishedJobs({
    timers: { endOfTurn: queueMicrotask },
    deadlines: {
      after: (_, onDue) => timeouts.add(onDue) && onDue,
      cancel: (onDue) => timeouts.delete(onDue),
    },
    logger: silentLog,
    brokers: { send: async (...call) => (requests.push(call.slice(0, 3)), respond(...call)) },
    image: () => ({
      topics: { byName: () => ({ partitions: leaders.map((leader) => ({ leader })) }) },
      remoteStore: { topicRestores: [{ topicId: 'restoring' }] },
    }),
  })
  const found = partitions.map(([topic, index]) => jobs.findFirst({ topic, topicId: topic, index }))
  await new Promise(setImmediate)
  for (const onDue of timeouts) onDue()
  return { found: await Promise.all(found), requests }
}

test('partitions share one request to each broker, and get the lowest start offset of all', async () => {
  const { found, requests } = await findFirst(
    [
      ['jobs', 0],
      ['jobs', 1],
      ['restoring', 0],
    ],
    (broker) => ({
      ...NO_GROUPS,
      shareStarts: [{ topicId: 'jobs', partition: 0, groupId: `of-${broker}`, offset: 10 - broker }],
    }),
  )
  expect(found).toEqual([{ groupId: 'of-2', offset: 8 }, FINISHED, null])
  expect(requests.map(([broker, , { shareQuery }]) => [broker, shareQuery.coordinators])).toEqual([
    [1, [0, 2]],
    [2, [1]],
  ])
})

test.each([
  ['is loading', () => ({ errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, groups: [] })],
  ['is down', () => Promise.reject(new Error('refused'))],
  ['hangs', () => new Promise(() => {})],
  ['has no leader', () => NO_GROUPS, [1, -1]],
])('nothing is known while one coordinator %s', async (_, respond, leaders) => {
  const { found } = await findFirst(
    [['jobs', 0]],
    (broker) => (broker === 1 ? NO_GROUPS : respond()),
    leaders,
  )
  expect(found).toEqual([null])
})

test("a broker of the last release describes its share groups' offsets instead", async () => {
  const partitions = [{ partitionIndex: 0, startOffset: 7 }]
  const { found } = await findFirst(
    [
      ['jobs', 0],
      ['jobs', 1],
      ['other', 0],
    ],
    (_, api) =>
      api === 'ListGroups'
        ? { errorCode: 0, groups: [{ groupId: 'g' }], shareStarts: null }
        : { groups: [{ groupId: 'g', errorCode: 0, topics: [{ topicId: 'jobs', partitions }] }] },
  )
  expect(found).toEqual([{ groupId: 'g', offset: 7 }, { groupId: 'g', offset: 0 }, FINISHED])
})

test("a queue's retry topics are kept from the first job that its workers have not taken", async () => {
  const asked = [
    ['retry.g.jobs.mails', 0],
    ['retry.g.5000', 0],
    ['retry.g.5000', 1],
    ['retry.run.5000', 0],
  ]
  const { found } = await findFirst(asked, (_, api, request) => {
    if (api === 'ListGroups') return { ...NO_GROUPS, groups: [{ groupId: 'g' }] }
    const [{ groupId, topics }] = request.groups
    const committedOffset = groupId === 'g.retry' && topics[0].partitionIndexes[0] === 0 ? 4 : -1
    return { groups: [{ topics: [{ partitions: [{ committedOffset, errorCode: 0 }] }] }] }
  })
  expect(found).toEqual([...[0, 4, 0].map((offset) => ({ groupId: 'g', offset })), FINISHED])
})

test.each([
  ['jobs', {}, {}, true],
  ['jobs', { 'retention.bytes': 1 }, {}, true],
  ['jobs', { 'retention.ms': WEEK_MS }, {}, false],
  ['jobs', {}, { 'log.retention.hours': 168 }, false],
  ['retry.g.jobs.mails', { 'retention.ms': WEEK_MS }, {}, true],
  ['retry.g.5000', { 'retention.ms': WEEK_MS + 5000 }, {}, true],
  ['retry.g.5000', { 'retention.ms': WEEK_MS }, {}, false],
])('the retention of %s with %j on a broker with %j is a default: %s', (topic, own, broker, expected) => {
  const entries = (values) => new Map(Object.entries(values).map(([name, value]) => [name, String(value)]))
  const sources = { broker: new Map(), allBrokers: new Map(), static: entries(broker) }
  expect(hasDefaultRetention(topic, entries(own), sources)).toBe(expected)
})
