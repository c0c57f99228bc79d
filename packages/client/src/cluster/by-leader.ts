/**
 * Sends requests about partitions to their leaders: groups the partitions by leader, sends one request to each leader,
 * and retries the partitions that have moved to another leader.
 */
import { ErrorCode } from '@millrace/protocol'
import { type Endpoint, formatEndpoint, getOrInsert } from '@millrace/base'
import { runBatchOperation } from './batch-operation.ts'
import type { ItemOutcome } from './batch-operation.ts'
import { BrokerError, ConnectionError } from '../errors.ts'
import type { CallScope } from '../retry/call-scope.ts'
import type { Cluster } from './cluster.ts'
import { type TopicPartition, partitionName } from './topic-partition.ts'

/**
 * @param send sends one request to a leader, without retries, and returns outcomes keyed by `partitionName`
 * @returns results in the order of `partitions`
 */
export async function requestByLeader<Query extends TopicPartition, Result>(
  cluster: Cluster,
  what: string,
  scope: CallScope,
  partitions: readonly Query[],
  send: (
    leader: Endpoint,
    asked: readonly Query[],
    signal: AbortSignal,
  ) => Promise<ReadonlyMap<string, ItemOutcome<Result>>>,
): Promise<Result[]> {
  const byName = new Map(partitions.map((partition) => [partitionName(partition), partition]))
  for (const topic of new Set(partitions.map((partition) => partition.topic)))
    await cluster.topic(topic, scope)
  const { unknownTopicTimeoutMs } = cluster.options
  const batch = { what, keys: [...byName.keys()], unknownTopicTimeoutMs }
  return await runBatchOperation(cluster, batch, scope, async (pending, signal) => {
    const outcomes = new Map<string, ItemOutcome<Result>>()
    const leaders = new Map<string, { readonly leader: Endpoint; readonly asked: Query[] }>()
    for (const name of pending) {
      const asked = byName.get(name)!
      const leader = cluster.route(asked.topic, asked.partition)
      if (leader === undefined) outcomes.set(name, createNoLeaderError(cluster, what, asked))
      else getOrCreateLeaderQueries(leaders, leader).push(asked)
    }
    const responses = [...leaders.values()].map(async ({ leader, asked }) => ({
      asked,
      answer: await catchConnectionError(send(leader, asked, signal)),
    }))
    for (const { asked, answer } of await Promise.all(responses)) {
      for (const partition of asked) {
        const name = partitionName(partition)
        const outcome = answer instanceof BrokerError ? answer : answer.get(name)
        if (outcome !== undefined) outcomes.set(name, outcome)
        if (outcome instanceof BrokerError && outcome.refreshMetadata)
          cluster.metadata.forgetShardPort(partition)
      }
    }
    return outcomes
  })
}

function getOrCreateLeaderQueries<Query>(
  leaders: Map<string, { readonly leader: Endpoint; readonly asked: Query[] }>,
  leader: Endpoint,
): Query[] {
  const key = formatEndpoint(leader)
  const group = getOrInsert(leaders, key, () => ({ leader, asked: [] }))
  return group.asked
}

function createNoLeaderError(cluster: Cluster, what: string, asked: TopicPartition): BrokerError {
  const context = `${what} of ${partitionName(asked)}`
  const partitions = cluster.metadata.topic(asked.topic)?.partitions.length ?? 0
  if (asked.partition < partitions) return new BrokerError(ErrorCode.LEADER_NOT_AVAILABLE, context)
  const detail = partitions === 0 ? null : `the topic has partitions 0 to ${partitions - 1}`
  return new BrokerError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, context, detail)
}

/**
 * Returns a connection error as a `BrokerError` instead of throwing it, so that the responses of the other leaders are kept when
 * one leader is unreachable.
 */
async function catchConnectionError<T>(response: Promise<T>): Promise<T | BrokerError> {
  try {
    return await response
  } catch (error) {
    if (error instanceof ConnectionError) {
      return new BrokerError(ErrorCode.NETWORK_EXCEPTION, 'request to the leader', error.message)
    }
    throw error
  }
}
