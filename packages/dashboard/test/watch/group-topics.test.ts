import type { Admin, OffsetQuery } from '@millrace/client'
import type { Consumer } from '@millrace/consumer-client'
import { notDueTimestamp } from '@millrace/operations/lag'
import { expect, it } from 'vitest'
import { ClusterModel } from '../../src/watch/cluster-model.ts'
import { ClusterReader, commitsOf, type GroupSnapshot } from '../../src/watch/cluster-reader.ts'
import { topicOwners } from '../../src/watch/group-topics.ts'

const START = 1_000_000
const RETRY = 'retry.billing.60000'

it('finds the owner of a topic only if the group exists, also with dots in its name', () => {
  const own = ['dlq.eu.billing', 'retry.eu.billing.0', 'retry.eu.billing.500', 'retry.eu.billing.redriven']
  const others = [
    'dlq.orders',
    'retry.eu.500',
    'retry.eu.billing.05',
    'retry.eu.billing.-1',
    'retry.eu.billing',
    'x.eu.billing',
  ]
  expect(
    [...topicOwners([...own, ...others], [{ group: 'eu.billing' }])].map(([topic, { role, delayMs }]) => [
      topic,
      role,
      delayMs,
    ]),
  ).toEqual([
    [own[0], 'dead-letters', 0],
    [own[1], 'retry', 0],
    [own[2], 'retry', 500],
    [own[3], 'redriven', 0],
  ])
})

it("finds a share group's job retry topics, whatever its topics are called", () => {
  const retries = 'retry.eu.jobs.mailer.jobs.mails.500'
  const own = [retries, `millrace-schedule.${retries}`, 'retry.eu.jobs.mailer.control']
  const groups = [{ group: 'eu.jobs.mailer', type: 'share' }, { group: 'billing' }]
  const owners = topicOwners([...own, 'retry.billing.jobs.mails', 'retry.billing.control'], groups)
  expect([...owners].map(([topic, { group, role }]) => [topic, group, role])).toEqual(
    ['job-retries', 'job-schedule', 'control'].map((role, at) => [own[at], 'eu.jobs.mailer', role]),
  )
})

it('takes a topic for a store only beside the checkpoints of the same group', () => {
  const own = ['store.eu.billing._checkpoint', 'store.eu.billing.sums']
  const owners = topicOwners([...own, 'store.eu.stock'], [{ group: 'eu.billing' }, { group: 'eu' }])
  expect([...owners]).toEqual(own.map((topic) => [topic, { group: 'eu.billing', role: 'store', delayMs: 0 }]))
})

/** The group stays at offset 0 of the retry topic, which gets a record each second from `START` on. */
async function watched(group: string, seconds: number): Promise<ClusterModel> {
  const memory = new ClusterModel({ bootstrap: [], isReadOnly: false })
  const topic = { name: RETRY, partitions: [{ partition: 0, leader: 1, isr: [1], replicas: [1] }] } as never
  const listOffsets = async (queries: readonly OffsetQuery[]) =>
    queries.map(({ at, ...place }) => {
      const { timestamp } = at as { timestamp: number }
      return { ...place, offset: Math.max(0, Math.ceil((timestamp - START) / 1000)) }
    })
  const reader = new ClusterReader({ admin: { listOffsets } as unknown as Admin, consumer: {} as Consumer })
  const offsets = [{ topic: RETRY, partition: 0, offset: 0 }]
  const groups = [
    { group, members: [], offsets },
    ...(group === 'billing' ? [] : [{ group: 'billing', members: [], offsets: [] }]),
  ]
  memory.onTopics(START, new Map([[RETRY, topic]]), new Map())
  for (let second = 0; second <= seconds; second += 4) {
    const now = START + second * 1000
    const ends = new Map([[`${RETRY} 0`, second + 1]])
    const { ends: dueEnds } = await reader.fetchRetryDueOffsets(
      topic,
      notDueTimestamp(now, 60_000),
      new Map(),
      new AbortController().signal,
      () => {},
    )
    memory.onGroups(now, groups as unknown as GroupSnapshot[], ends, new Map(), null, new Map(dueEnds))
  }
  return memory
}

it('messages in a retry topic are no lag and no problem until they are due', async () => {
  const memory = await watched('billing', 56)
  expect(memory.subscriptions()).toMatchObject([{ lag: 0, delayed: 57, standstill: null }])
  expect(memory.clusterView(START + 56_000).problems).toEqual([])
})

it('a group stands still in its retry topic from the time at which a message is due', async () => {
  const memory = await watched('billing', 92)
  expect(memory.subscriptions()).toMatchObject([
    { lag: 33, delayed: 60, standstill: { since: START + 60_000 } },
  ])
})

it("another group's retry topic has no delay for its readers", async () => {
  expect((await watched('audit', 32)).subscriptions()).toMatchObject([
    { lag: 33, delayed: 0, standstill: { since: START } },
    { group: 'billing', lag: 0, delayed: 33 },
  ])
})

it('due retries are lag before the first commit in their topic', async () => {
  expect((await watched('audit', 92)).subscriptions()[1]).toMatchObject({
    lag: 33,
    standstill: { offset: 0, since: START + 60_000 },
  })
})

it.each([
  ['audit', [4, 0]],
  ['billing', [4]],
])('after a commit of %s, the markers of a retry topic are counted from %j', (group, expected) => {
  const groups = [{ group, offsets: [{ topic: RETRY, partition: 0, offset: 4 }] }]
  const topics = [{ name: RETRY, partitions: [{ partition: 0 }] }]
  expect(commitsOf(groups as never, topics as never).get(`${RETRY} 0`)).toEqual(expected)
})

it("the headline counts only the topics and records of users, and no transaction's marker", () => {
  const own = ['orders', 'store.eu.stock', 'dlq.nobody']
  const others = [
    ...['sums', '_checkpoint', '_by', '_late'].map((store) => `store.billing.${store}`),
    ...[RETRY, 'dlq.billing', 'retry.billing.redriven', 'retry.mailer.jobs.orders', 'retry.mailer.control'],
    ...['millrace-schedule.orders', 'store.millrace-schedule.orders.due', '_schemas', '__consumer_offsets'],
  ]
  const names = [...own, ...others]
  const partitions = [{ partition: 0, leader: 1, isr: [1], replicas: [1] }]
  const topics = names.map((name) => [name, { name, isInternal: name.startsWith('__'), partitions }])
  const endsAt = (offset: number) => new Map(names.map((name) => [`${name} 0`, offset]))
  const groups = [{ group: 'billing' }, { group: 'mailer', type: 'share' }]
  const model = new ClusterModel({ bootstrap: [], isReadOnly: false })
  model.onCluster(START, { clusterId: 'c', brokers: [] } as never)
  model.onTopics(START, new Map(topics as never), new Map())
  model.onEndOffsets(START, endsAt(5))
  model.onEndOffsets(START + 1000, endsAt(15), new Map([['orders 0 5', { count: 4, nextOffset: 5 }]]))
  // Until the groups are known, their topics can't be told from the others.
  expect(model.clusterView(START).recordsPerSecond).toBeNull()
  model.onGroups(START, groups.map((group) => ({ ...group, members: [], offsets: [] })) as never, new Map())
  expect(model.clusterView(START)).toMatchObject({
    sentence: expect.stringContaining(' 3 topics'),
    recordsPerSecond: 26,
  })
})
