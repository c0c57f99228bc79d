/** Turns the flags of `group reset-offsets` into a plan, without changing anything. */
import type { Admin, OffsetTarget, TopicPartition } from '@millrace/client'
import { partitionName } from '@millrace/client'
import { groupPositions, type OffsetChange, planOffsetChanges } from '@millrace/client/offset-plan'
import { retriedTopicOf } from '@millrace/operations/lag'
import { parseCommitMetadata } from '@millrace/protocol'
import { usageError } from '../program/cli-error.ts'
import { selectTopicPartitions } from '../partitions/selection.ts'
import type { StartPosition } from '../records/start-position.ts'
import type { Output } from '../terminal/output.ts'
import type { TopicChoice } from './topic-choice.ts'

export interface ResetPlanOptions {
  /** If empty, all topics for which the group has committed an offset are reset, except its job retry topics. */
  readonly topics: readonly TopicChoice[]
  readonly to?: StartPosition | undefined
  readonly shiftBy?: number | undefined
  /** The group's type, if it is known. */
  readonly type?: string | undefined
}

export interface ResetPlan {
  readonly changes: OffsetChange[]
  /** The new offsets, with the ids of the topics in which they were looked up. */
  readonly offsets: OffsetTarget[]
}

/** @throws CliError */
export async function planReset(
  admin: Admin,
  group: string,
  { topics, to, shiftBy, type }: ResetPlanOptions,
): Promise<ResetPlan> {
  const committed = await admin.listGroupOffsets(group, { type, includeExpired: true })
  // Rewinding a job retry topic would run a job once more for each retry that it has had.
  const all = [...new Set(committed.map(({ topic }) => topic))]
    .filter((topic) => retriedTopicOf(group, topic) === null)
    .map((topic) => ({ topic, partition: undefined }))
  const partitions = await resolvePartitions(admin, topics.length > 0 ? topics : all)
  if (partitions.length === 0)
    throw usageError(
      `group ${group} has committed nothing`,
      'Name the topics to set offsets for: --topic NAME.',
    )
  const chosen = new Set(partitions.map(partitionName))
  const packed = committed.find(
    (each) => chosen.has(partitionName(each)) && parseCommitMetadata(each.metadata).parts !== undefined,
  )
  if (shiftBy !== undefined && packed !== undefined)
    throw usageError(
      `--shift-by counts records, but an offset of ${partitionName(packed)} can hold many of them`,
      "To pass only a failing record, set the pipeline's onFailure. To pass all records before an offset, use --to.",
    )
  // A shift starts from the committed offsets. List them again, so that they are not older than the topics' ids.
  const current =
    shiftBy === undefined ? committed : await admin.listGroupOffsets(group, { type, includeExpired: true })
  const positions = await groupPositions(admin, partitions, current)
  const changes = await planOffsetChanges(
    admin,
    positions,
    shiftBy === undefined ? (to ?? 'earliest') : { shiftBy },
  )
  const topicIds = new Map(partitions.map(({ topic, topicId }) => [topic, topicId]))
  const offsets = changes.map(({ topic, partition, to: offset }) => ({
    topic,
    topicId: topicIds.get(topic),
    partition,
    offset,
  }))
  return { changes, offsets }
}

/** A share group also remembers which records above its start offset are finished, and a reset forgets that. */
export async function maybeWarnOfRedelivery(
  admin: Admin,
  group: string,
  changes: readonly OffsetChange[],
  output: Output,
): Promise<void> {
  const shared = new Set(
    (await admin.listGroupOffsets(group, { type: 'share' })).map((each) => partitionName(each)),
  )
  const moves = changes.filter((change) => shared.has(partitionName(change)))
  const ends = await admin.listOffsets(
    moves.map(({ topic, partition }) => ({ topic, partition, at: 'latest' })),
  )
  if (moves.some(({ to }, index) => to < ends[index]!.offset))
    output.warn(
      `share group ${group} gets every record from the new offsets on, even those that it has finished`,
    )
}

/** Lists the selected partitions without duplicates. @throws CliError if a partition does not exist */
async function resolvePartitions(
  admin: Admin,
  choices: readonly TopicChoice[],
): Promise<(TopicPartition & { readonly topicId: string })[]> {
  const byTopic = Map.groupBy(choices, ({ topic }) => topic)
  const described = byTopic.size === 0 ? [] : await admin.describeTopics([...byTopic.keys()])
  const partitions = described.flatMap((topic) =>
    byTopic
      .get(topic.name)!
      .flatMap(({ partition }) => selectTopicPartitions(topic, partition))
      .map((each) => ({ ...each, topicId: topic.topicId })),
  )
  return [
    ...new Map(partitions.map((topicPartition) => [partitionName(topicPartition), topicPartition])).values(),
  ]
}
