import type { Admin, OffsetQuery } from '@millrace/client'
import type { Consumer } from '@millrace/consumer-client'
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import type { ClusterUpdate, SubscriptionView, TopicView } from '../../src/shared/cluster-view.ts'
import { ClusterWatch } from '../../src/watch/cluster-watch.ts'

// Fake timers don't reach this module.
vi.mock('node:timers/promises', () => ({
  setTimeout: (delayMs: number, _value: unknown, { signal }: { readonly signal: AbortSignal }) =>
    new Promise((resolve) => {
      setTimeout(resolve, delayMs)
      signal.addEventListener('abort', resolve)
    }),
}))

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

/** Broker N leads partition N of `a` and coordinates group `gN`, which has committed 4 of its 10 records. */
function watchTwoBrokers(state: { silent: number | null; full?: number }) {
  const ids = [0, 1]
  const answer = async <T>(asked: readonly number[], result: T): Promise<T> => {
    if (asked.some((id) => id === state.silent)) throw new Error('no answer')
    return result
  }
  const idOf = (group: string): number => Number(group.slice(1))
  const partitions = ids.map((id) => ({ partition: id, leader: id, replicas: [id], isr: [id] }))
  const admin = {
    describeCluster: async () => ({
      clusterId: 'c',
      brokers: ids.map((nodeId) => ({
        nodeId,
        host: 'h',
        port: 1,
        rack: null,
        isFenced: false,
        isDiskFull: nodeId === state.full,
      })),
    }),
    describeQuorum: async () => ({ leaderId: 0, voters: [], observers: [] }),
    describeReplicas: async () => ({ replicas: [], unreachable: [] }),
    listTopics: async () => [{ name: 'a' }],
    describeTopics: async () => [{ name: 'a', topicId: 'a', isInternal: false, partitions }],
    listOffsets: (queries: readonly OffsetQuery[]) =>
      answer(
        queries.map(({ partition }) => partition),
        queries.map((query) => ({ ...query, offset: query.at === 'latest' ? 10 : 0, timestamp: -1 })),
      ),
    listGroups({ broker }: { readonly broker?: number }) {
      const asked = broker === undefined ? ids : [broker]
      return answer(
        asked,
        asked.map((id) => ({ group: `g${id}`, state: 'Empty' })),
      )
    },
    listGroupOffsets: (group: string) =>
      answer([idOf(group)], [{ topic: 'a', partition: idOf(group), offset: 4 }]),
  } as unknown as Admin
  const watch = new ClusterWatch({ admin, consumer: {} as Consumer }, { bootstrap: [], isReadOnly: false })
  onTestFinished(() => watch.close())
  const seen = {
    cluster: null as ClusterUpdate['cluster'] | null,
    topic: null as TopicView | null,
    lags: {} as Record<string, SubscriptionView['lag']>,
    problems: () => seen.cluster!.problems.map(({ what }) => what),
  }
  watch.addViewer(({ cluster, topics, readings }) => {
    seen.cluster = cluster
    seen.topic = topics[0] ?? seen.topic
    for (const { group, lag } of readings) seen.lags[group] = lag
  })
  return seen
}

it('shows the figures of the other brokers while one does not answer, and says that some are missing', async () => {
  const state = { silent: 1 as number | null }
  const seen = watchTwoBrokers(state)
  await vi.advanceTimersByTimeAsync(15_000)
  expect(seen.topic!.partitions.map(({ endOffset }) => endOffset)).toEqual([10, null])
  expect(seen.lags).toEqual({ g0: 6 })
  expect(seen.problems()).toEqual(['The cluster does not report the offsets of its groups'])
  state.silent = null
  await vi.advanceTimersByTimeAsync(6000)
  expect(seen.lags).toEqual({ g0: 6, g1: 6 })
  expect(seen.topic!.recordsPerSecond).toBe(0)
  expect(seen.problems()).toEqual([])
})

it('keeps a group whose coordinator falls silent, without a lag', async () => {
  const state = { silent: null as number | null }
  const seen = watchTwoBrokers(state)
  await vi.advanceTimersByTimeAsync(1000)
  state.silent = 1
  await vi.advanceTimersByTimeAsync(6000)
  expect(seen.lags).toEqual({ g0: 6, g1: null })
})

it('shows a broker with a full disk as full', async () => {
  const seen = watchTwoBrokers({ silent: null, full: 1 })
  await vi.advanceTimersByTimeAsync(1000)
  expect(seen.cluster!.brokers.map(({ isDiskFull }) => isDiskFull)).toEqual([false, true])
  expect(seen.cluster!.problems).toMatchObject([{ level: 'bad', what: 'The disk of broker 1 is full' }])
})
