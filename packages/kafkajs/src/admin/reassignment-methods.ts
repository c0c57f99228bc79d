import { partitionName } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import { KafkaJSAggregateError, KafkaJSAlterPartitionReassignmentsError } from '../errors/error-classes.ts'
import { createProtocolError } from '../errors/protocol-error.ts'
import type { ListPartitionReassignmentsResponse, PartitionReassignment } from '../types/admin.ts'
import type { TopicPartitions } from '../types/client.ts'
import type { AdminContext } from './admin-session.ts'
import { checkArgument, checkTopicList, isNonNegativeNumber } from './arguments.ts'
import { collectBrokerErrors, hasCode } from './failures.ts'

export async function alterPartitionReassignments(
  { client }: AdminContext,
  { topics }: { topics: PartitionReassignment[] },
): Promise<void> {
  checkTopicList('topics', topics)
  for (const topic of topics) checkReassignment(topic)
  const moves = topics.flatMap(({ topic, partitionAssignment }) =>
    partitionAssignment.map(({ partition, replicas }) => ({ topic, partition, replicas: replicas ?? null })),
  )
  const failures = await collectBrokerErrors(
    client.alterPartitionReassignments(moves),
    moves.map(partitionName),
  )
  const errors = moves.flatMap((move) => {
    const cause = failures.get(partitionName(move))
    if (cause === undefined) return []
    const reason = createProtocolError(cause.errorCode, cause)
    if (hasCode(cause, ErrorCode.CLUSTER_AUTHORIZATION_FAILED)) throw reason
    return [
      Object.assign(new KafkaJSAlterPartitionReassignmentsError(reason, move.topic, move.partition), {
        cause,
      }),
    ]
  })
  if (errors.length > 0) throw new KafkaJSAggregateError('Errors altering partition reassignments', errors)
}

function checkReassignment({ topic, partitionAssignment }: PartitionReassignment): void {
  const shown = String(partitionAssignment as unknown)
  checkArgument(Array.isArray(partitionAssignment), `Invalid partitions array: ${shown} for topic: ${topic}`)
  for (const { partition, replicas } of partitionAssignment) {
    checkArgument(
      isNonNegativeNumber(partition),
      `Invalid partitions index: ${partition} for topic: ${topic}`,
    )
    const invalid = `Invalid replica assignment: ${String(replicas)} for topic: ${topic} on partition: ${partition}`
    checkArgument(Array.isArray(replicas), invalid)
    checkArgument(replicas.every(isNonNegativeNumber), `${invalid}. Replicas must be a non negative number`)
  }
}

export async function listPartitionReassignments(
  { client }: AdminContext,
  { topics }: { topics?: TopicPartitions[] | null } = {},
): Promise<ListPartitionReassignmentsResponse> {
  checkTopicList('topics', topics ?? [])
  for (const { topic, partitions } of topics ?? []) {
    const invalid = `Invalid partition array: ${String(partitions)} for topic: ${topic}`
    checkArgument(Array.isArray(partitions), invalid)
    checkArgument(
      partitions.every(isNonNegativeNumber),
      `${invalid}. The partition indices have to be a valid number greater than 0.`,
    )
  }
  const asked = topics?.flatMap(({ topic, partitions }) =>
    partitions.map((partition) => ({ topic, partition })),
  )
  const byTopic = Map.groupBy(await client.listPartitionReassignments(asked ?? null), ({ topic }) => topic)
  return {
    // Return both spellings: kafkajs's types declare `topic` and `partitionIndex`, but it returns `name` and `partition`.
    topics: [...byTopic].map(([topic, moves]) => ({
      topic,
      name: topic,
      partitions: moves.map(({ partition, replicas, addingReplicas, removingReplicas }) => ({
        partition,
        partitionIndex: partition,
        replicas: [...replicas],
        addingReplicas: [...addingReplicas],
        removingReplicas: [...removingReplicas],
      })),
    })),
  }
}
