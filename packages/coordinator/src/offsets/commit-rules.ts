/** The rules that OffsetCommit and TxnOffsetCommit share. */
import { NO_TIMESTAMP, type TimestampMs } from '@millrace/base'
import { ErrorCode, type RequestOf } from '@millrace/protocol'
import type { GroupContext } from '../consumer/group-change.ts'
import type { LiveGroups } from '../live-groups.ts'
import type { TopicView } from '../message.ts'
import type { CommittedOffset } from '../stored-group.ts'

export type CommitPartition = RequestOf<'TxnOffsetCommit'>['topics'][number]['partitions'][number]

export function validateCommitPartition(
  live: LiveGroups,
  topic: TopicView | undefined,
  { partitionIndex, committedMetadata }: CommitPartition,
): ErrorCode {
  if (topic === undefined || partitionIndex < 0 || partitionIndex >= topic.partitions.length) {
    return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
  }
  const isTooLarge = (committedMetadata?.length ?? 0) > live.config.offsetMetadataMaxBytes
  return isTooLarge ? ErrorCode.OFFSET_METADATA_TOO_LARGE : ErrorCode.NONE
}

export function toCommittedOffset(
  { committedOffset, committedLeaderEpoch, committedMetadata }: CommitPartition,
  topic: TopicView,
  {
    live,
    turn,
    request,
  }: Pick<GroupContext, 'live' | 'turn'> & { readonly request: { readonly groupId: string } },
): CommittedOffset {
  return {
    offset: committedOffset,
    leaderEpoch: committedLeaderEpoch,
    metadata: committedMetadata ?? '',
    commitTimestamp: turn.now.wallMs as TimestampMs,
    expireTimestamp: NO_TIMESTAMP,
    topicId: topic.id,
    firstPartitionCount: live.store.firstPartitionCount(request.groupId, topic) ?? topic.partitions.length,
  }
}

interface TopicResponse {
  readonly partitions: readonly { readonly errorCode: ErrorCode }[]
}

/** The response after a failed write. Partitions that had an error of their own keep it. */
export function failAcceptedPartitions<Topic extends TopicResponse>(
  topics: readonly Topic[],
  errorCode: ErrorCode,
): { topics: Topic[] } {
  return {
    topics: topics.map((topic) => ({
      ...topic,
      partitions: topic.partitions.map((partition) =>
        partition.errorCode === ErrorCode.NONE ? { ...partition, errorCode } : partition,
      ),
    })),
  }
}
