/** Describes a stream task's stores and input offsets, for the comparison with its checkpoint. */
import { ZERO_UUID } from '@millrace/base'
import type { StateLayout } from '../core/checkpoint.ts'
import { BufferPlaces } from '../steps/buffer-place.ts'
import type { RestoreResult } from './restore.ts'
import type { StateTopics } from './state-topics.ts'
import type { CommittableTask } from './task-commit-unit.ts'

export function describeLayout(
  { stage, plan, partitions }: Pick<CommittableTask, 'stage' | 'plan' | 'partitions'>,
  topics: StateTopics,
): StateLayout {
  const checkpointTopicId = topics.topicIdOf(stage.checkpointStore)
  return {
    shape: stage.shape,
    inputs: partitions.map(({ feed: { topic, cursor, storedOffset }, stored }) => ({
      topic,
      topicId: cursor.topicId ?? '',
      offset: storedOffset,
      sequence: stored.checkpoint ?? null,
      partCount: new Map(stored.parts).get(storedOffset),
      committedTopicId: stored.topic?.split(':').at(-1),
    })),
    checkpointTopicId: checkpointTopicId === ZERO_UUID ? undefined : checkpointTopicId,
    partitionCount: topics.partitionCountOf(stage.inputs[0]!.topic),
    graceMs: stage.stores[0]?.step.graceMs ?? 0,
    stores: stage.stores.map((store) => (plan.isPipeline ? store : { ...store, shape: undefined })),
    otherStores: plan.stages.flatMap((other) =>
      other.stores === stage.stores ? [] : other.stores.map(({ name }) => name),
    ),
    places: new BufferPlaces(stage).list(),
    ttls: stage.stores.flatMap(({ name, ttlMs = Infinity }) =>
      ttlMs < Infinity ? [[name, ttlMs] as const] : [],
    ),
  }
}

/** A recreated or restored repartition topic has lost unread records. One that was migrated with the checkpoint has not. */
export function wasRepartitionTopicRecreated(
  { stage, checkpoint }: RestoreResult,
  { inputs, checkpointTopicId }: StateLayout,
): boolean {
  return inputs.some(
    ({ topic, topicId, committedTopicId }, at) =>
      stage.inputs[at]!.upstream !== null &&
      (committedTopicId !== topicId || checkpoint?.topicId === checkpointTopicId) &&
      checkpoint?.inputs.some((stored) => stored.topic === topic && stored.topicId !== topicId),
  )
}
