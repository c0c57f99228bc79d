/**
 * Plans and executes `group restore`, which returns a stateful application's topics and offsets to one backup. The caller
 * restores the single topics, because that request is Millrace's own.
 *
 * Invariant: the checkpoints are deleted first and come back last, and the group never loses its offsets. After an interrupted
 * restore, the application therefore finds offsets without their checkpoints, and fails to start.
 * Repeating the restore begins again.
 */
import { changelogTopicOf, SCHEDULE_STORES, shellWord } from '@millrace/base'
import { type Admin, type CommittedOffset, partitionName } from '@millrace/client'
import { formatCommitMetadata, parseCommitMetadata, topicTag } from '@millrace/protocol'
import { fetchApplication, isKnownStore, storeNamesOf } from '../applications/application.ts'
import { claimsOf, isState } from '../applications/topic-kinds.ts'
import { OperationError } from '../operation-error.ts'
import {
  deleteStateTopics,
  fenceApplication,
  isCheckpointTopic,
  nonEmptyGroupError,
  planApplicationReset,
} from './application-reset.ts'
import { migrateGroup } from './group-migration.ts'

/** What a backup has of a group. */
interface BackedUpGroup {
  readonly topics: readonly string[]
  /** `isContinued` tells whether the topic still exists, with the same records at the same offsets. */
  readonly offsets: readonly (CommittedOffset & { readonly isContinued: boolean })[]
}

export interface RestorePlan {
  readonly group: string
  /** The topics that are replaced with those of the backup. */
  readonly topics: readonly string[]
  /** The topics of stores and steps that were added after the backup. */
  readonly deletedTopics: readonly string[]
  readonly offsets: readonly CommittedOffset[]
  /** The inputs that lack records from the backup's offsets on. */
  readonly incompleteInputs: readonly string[]
}

/** Changes nothing. @throws OperationError NON_EMPTY_GROUP, STATE_MISMATCH */
export async function planApplicationRestore(
  admin: Admin,
  group: string,
  backedUp: BackedUpGroup,
): Promise<RestorePlan> {
  const live = await fetchApplication(admin, group, await admin.listTopics())
  if (live.memberCount > 0) throw nonEmptyGroupError(group, live.memberCount, 'restored')
  const { offsets } = backedUp
  const missing = findMissing(group, backedUp, live.target !== null)
  if (missing !== null)
    throw new OperationError(
      'STATE_MISMATCH',
      `the backup lacks ${missing}, so the state of group ${group} can't be continued from it`,
      `Choose an earlier backup, or drop the state with \`millrace group reset ${shellWord(group)} --execute\`.`,
    )
  const isUsed = (topic: string): boolean =>
    isKnownStore(group, topic, offsets) || (storeNamesOf(offsets) === null && !live.namesakes.includes(topic))
  const topics = backedUp.topics.filter((topic) => claimsOf(topic).some(isState) && isUsed(topic))
  const inputs = offsets.filter(({ topic }) => !topics.includes(topic))
  const continued = inputs.filter(({ isContinued }) => isContinued)
  const [starts, ends] = await Promise.all([
    listOffsetsAt(admin, continued, 'earliest'),
    listOffsetsAt(admin, continued, 'latest'),
  ])
  const incomplete = inputs.filter((commit) => {
    const name = partitionName(commit)
    return !commit.isContinued || commit.offset < starts.get(name)! || commit.offset > ends.get(name)!
  })
  return {
    group,
    topics,
    deletedTopics: live.topics.flatMap((each) =>
      isState(each) && !backedUp.topics.includes(each.topic) ? each.topic : [],
    ),
    offsets: offsets.map(({ isContinued, ...commit }) =>
      // All records of a recreated input are unread. A scheduler's input is restored with it.
      isContinued || topics.includes(commit.topic) || live.target !== null
        ? commit
        : { ...commit, offset: 0 },
    ),
    incompleteInputs: [...new Set(incomplete.map(({ topic }) => topic))],
  }
}

/** A backup from after the mistake has the mistake too. @returns what it lacks; null if it seems complete */
function findMissing(group: string, { topics, offsets }: BackedUpGroup, isScheduler: boolean): string | null {
  // A scheduler finds its position in its checkpoints.
  if (offsets.length === 0 && !isScheduler) return "the group's offsets"
  // All stores of a pipeline share this topic.
  if (topics.includes(changelogTopicOf(group, '_state'))) return null
  const stores = isScheduler ? Object.values(SCHEDULE_STORES) : (storeNamesOf(offsets) ?? [])
  const store = stores.find((name) => !topics.includes(changelogTopicOf(group, name)))
  return store === undefined ? null : `the changelog topic of the store ${store}`
}

/**
 * @param restoreTopic creates a deleted topic from the backup, and waits until it is online
 * @throws OperationError NON_EMPTY_GROUP, UNSTABLE_OFFSET_COMMIT
 */
export async function restoreApplication(
  admin: Admin,
  plan: RestorePlan,
  restoreTopic: (topic: string) => Promise<void>,
  signal: AbortSignal,
): Promise<void> {
  const { group, topics, deletedTopics } = plan
  const replaced = [...topics, ...deletedTopics]
  await fenceApplication(admin, await planApplicationReset(admin, group), signal)
  await deleteStateTopics(admin, replaced.filter(isCheckpointTopic), signal)
  // The group may have no offsets. Without any offsets and stores, the application would start anew.
  await commitOffsets(admin, plan)
  await deleteStateTopics(
    admin,
    replaced.filter((topic) => !isCheckpointTopic(topic)),
    signal,
  )
  for (const topic of topics.filter((name) => !isCheckpointTopic(name))) await restoreTopic(topic)
  // The restore of a repartition topic gives the group its last offsets there, which are not the backup's.
  const committed = await commitOffsets(admin, plan)
  const present = await admin.listGroupOffsets(group, { type: 'consumer', includeExpired: true })
  const newer = present.filter((commit) => !committed.has(partitionName(commit)))
  await admin.deleteGroupOffsets(group, newer, { type: 'consumer' })
  for (const topic of topics.filter(isCheckpointTopic)) await restoreTopic(topic)
}

/** Commits the backup's offsets in the partitions that exist, with the ids that their topics have now. @returns their names */
async function commitOffsets(admin: Admin, plan: RestorePlan): Promise<Set<string>> {
  const { group, offsets, topics, incompleteInputs } = plan
  const [listed, { clusterId }] = await Promise.all([admin.listTopics(), admin.describeCluster()])
  const byName = new Map(listed.map((listing) => [listing.name, listing]))
  const possible = offsets.filter(({ topic, partition }) => partition < (byName.get(topic)?.partitions ?? 0))
  // A restored topic without records starts behind the offsets of the deleted one. An input that was complete keeps its offsets,
  // so that the application stops if retention has deleted records since the plan.
  const movable = possible.filter(({ topic }) => topics.includes(topic) || incompleteInputs.includes(topic))
  const starts = await listOffsetsAt(admin, movable, 'earliest')
  const planned = possible.map((commit) => {
    const { topic, partition, offset } = commit
    const metadata = parseCommitMetadata(commit.metadata)
    const { topicId } = byName.get(topic)!
    const tag = metadata.topic && topicTag(clusterId, topicId)
    const to = Math.max(offset, starts.get(partitionName(commit)) ?? 0)
    return {
      topic,
      topicId,
      partition,
      from: offset,
      to,
      metadata: formatCommitMetadata({ ...metadata, topic: tag }),
    }
  })
  await migrateGroup(admin, group, planned)
  return new Set(planned.map((commit) => partitionName(commit)))
}

async function listOffsetsAt(
  admin: Admin,
  commits: readonly CommittedOffset[],
  at: 'earliest' | 'latest',
): Promise<Map<string, number>> {
  const queries = commits.map(({ topic, partition }) => ({ topic, partition, at }))
  const found = await admin.listOffsets(queries, { isolationLevel: 'read_uncommitted' })
  return new Map(found.map((each) => [partitionName(each), each.offset]))
}
