/** Moving partitions to other brokers (KIP-455). */
import { nodeId } from '@millrace/base'
import type { NodeId } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import type { ResponseOf } from '@millrace/protocol'
import { brokerTimeoutMs } from '../client-options.ts'
import { groupByTopic, partitionName } from '../cluster/topic-partition.ts'
import type { TopicPartition } from '../cluster/topic-partition.ts'
import type { Cluster } from '../cluster/cluster.ts'
import { splitIntoRequests } from '../cluster/request-chunks.ts'
import { resultOrError, runBatchOperation } from '../cluster/batch-operation.ts'
import type { ItemOutcome } from '../cluster/batch-operation.ts'
import { ConfigError } from '../errors.ts'
import type { CallScope } from '../retry/call-scope.ts'
import { mayHaveTakenEffect } from '../retry/retry-policy.ts'
import { requireArray } from './require-list.ts'
import { requireSuccess } from './quorum-operations.ts'

export interface PartitionReassignment extends TopicPartition {
  /** The target brokers, the preferred leader first. Null cancels the reassignment in progress. */
  readonly replicas: readonly number[] | null
}

export interface OngoingReassignment extends TopicPartition {
  /** All current replicas, including those that are being added or removed. */
  readonly replicas: readonly NodeId[]
  /** New replicas, which are copying the partition. */
  readonly addingReplicas: readonly NodeId[]
  /** Replicas that are removed once the new ones have caught up. */
  readonly removingReplicas: readonly NodeId[]
}

/**
 * Resolves when the controller has started the reassignments. `listPartitionReassignments` lists those in progress.
 * @throws BrokerError INVALID_REPLICA_ASSIGNMENT, NO_REASSIGNMENT_IN_PROGRESS, UNKNOWN_TOPIC_OR_PARTITION for one
 * partition, PartialFailureError for several
 */
export async function alterPartitionReassignments(
  cluster: Cluster,
  reassignments: readonly PartitionReassignment[],
  allowReplicationFactorChange: boolean,
  scope: CallScope,
): Promise<void> {
  requireArray('alterPartitionReassignments', reassignments, {
    topic: 'orders',
    partition: 0,
    replicas: [1, 2],
  })
  const what = 'reassign partitions'
  // Other fields are no mistake, because an item may come from the result of another call.
  if (reassignments.some(({ replicas }) => replicas === undefined))
    throw new ConfigError(
      'an item of alterPartitionReassignments needs replicas: a list of brokers, or null to cancel',
    )
  const byName = new Map(reassignments.map((reassignment) => [partitionName(reassignment), reassignment]))
  /** Partitions that an earlier attempt may already have changed. */
  const tried = new Set<string>()
  const sendAttempt = async (pending: readonly string[], signal: AbortSignal) => {
    const request = {
      timeoutMs: brokerTimeoutMs(cluster.options.requestTimeoutMs),
      allowReplicationFactorChange,
      topics: groupByTopic(pending.map((name) => byName.get(name)!)).map(([name, asked]) => ({
        name,
        partitions: asked.map(({ partition, replicas }) => ({
          partitionIndex: partition,
          replicas: replicas?.map(nodeId) ?? null,
        })),
      })),
    }
    let result: ResponseOf<'AlterPartitionReassignments'>
    try {
      result = await cluster.requestController('AlterPartitionReassignments', request, signal)
      requireSuccess(result, what, cluster.needs('alter'))
    } catch (error) {
      if (mayHaveTakenEffect(error)) for (const name of pending) tried.add(name)
      throw error
    }
    const outcomes = new Map<string, ItemOutcome<true>>()
    for (const { name: topic, partitions } of result.responses) {
      for (const { partitionIndex: partition, errorCode, errorMessage } of partitions) {
        const name = partitionName({ topic, partition })
        // An earlier attempt may have cancelled the reassignment although its response was lost.
        const isCancelled = tried.has(name) && errorCode === ErrorCode.NO_REASSIGNMENT_IN_PROGRESS
        const code = isCancelled ? ErrorCode.NONE : errorCode
        outcomes.set(
          name,
          resultOrError(code, `reassign ${name}`, errorMessage, () => true),
        )
      }
    }
    for (const name of pending) tried.add(name)
    return outcomes
  }
  await runBatchOperation(cluster, { what, keys: [...byName.keys()] }, scope, sendAttempt)
}

/** @param partitions null for all partitions */
export async function listPartitionReassignments(
  cluster: Cluster,
  partitions: readonly TopicPartition[] | null,
  scope: CallScope,
): Promise<OngoingReassignment[]> {
  requireArray('listPartitionReassignments', partitions ?? [], { topic: 'orders', partition: 0 })
  const what = 'list reassignments'
  const topicLists: ResponseOf<'ListPartitionReassignments'>['topics'][] = []
  for (const part of partitions === null ? [null] : splitIntoRequests(partitions)) {
    const topics =
      part === null
        ? null
        : groupByTopic(part).map(([name, asked]) => ({
            name,
            partitionIndexes: asked.map(({ partition }) => partition),
          }))
    const result = await cluster.retrying(what, scope, async (signal) => {
      const request = { timeoutMs: brokerTimeoutMs(cluster.options.requestTimeoutMs), topics }
      const response = await cluster.requestController('ListPartitionReassignments', request, signal)
      requireSuccess(response, what, cluster.needs('describe'))
      return response
    })
    topicLists.push(result.topics)
  }
  return topicLists
    .flat()
    .flatMap(({ name: topic, partitions: ongoing }) =>
      ongoing.map(({ partitionIndex: partition, replicas, addingReplicas, removingReplicas }) => ({
        topic,
        partition,
        replicas,
        addingReplicas,
        removingReplicas,
      })),
    )
    .toSorted((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1))
}
