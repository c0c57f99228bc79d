/** Counts what an application would lose with one of its topics. */
import { retryGroup, scheduleTopicOf, sumField } from '@millrace/base'
import { type Admin, MillraceError, partitionName } from '@millrace/client'
import type { Consumer } from '@millrace/consumer-client'
import { ignoreErrorCodes } from '../ignore-error-codes.ts'
import { partitionLag, sharePartitionLag } from '../lag.ts'
import { fetchOffsetRanges } from '../partition-ranges.ts'
import type { Application } from './application.ts'
import type { TopicClaim } from './topic-kinds.ts'
import type { TopicPolicy } from './topic-policy.ts'

export interface CheckClients {
  readonly admin: Admin
  /** Few checks read records, so the consumer is opened only when one does. */
  consumer(): Promise<Consumer>
}

export interface Backlog {
  /** The unprocessed records. For a scheduler, its messages. For a control topic, the paused topics. */
  readonly waiting: number
  /** How many of them the new retention would delete within `EXPIRY_MARGIN_MS`. */
  readonly expiring: number
}

/** A stopped application has this long to start again before a shorter retention counts as a loss. */
export const EXPIRY_MARGIN_MS = 3_600_000

const RANGES_TIMEOUT_MS = 30_000

/**
 * @param policy the topic's policy after the change; null if it is deleted
 * @returns null if ACLs or an outage prevent the count
 */
export async function countBacklog(
  clients: CheckClients,
  application: Application,
  claim: TopicClaim,
  {
    policy,
    existing,
  }: { readonly policy: TopicPolicy | null; readonly existing: ReadonlyMap<string, unknown> },
): Promise<Backlog | null> {
  const all = (waiting: number): Backlog => ({ waiting, expiring: waiting })
  const countScheduled = async (target: string): Promise<number> =>
    (await (await clients.consumer()).scheduled(target).status()).count
  const { group, target, inputs } = application
  try {
    if (target !== null && claim.kind !== 'dead-letters') return all(await countScheduled(target))
    if (claim.kind === 'changelog' || claim.kind === 'checkpoint') return null
    if (claim.kind === 'control') {
      const consumer = await clients.consumer()
      const pauses = await Promise.all(inputs.map((topic) => consumer.jobs(topic, { group }).isPaused()))
      return all(pauses.filter((isPaused) => isPaused).length)
    }
    const unread = await countUnread(clients.admin, application, claim, policy)
    // A retry that is not due yet is a scheduled message for its job retry topic.
    const hasSchedule = claim.kind === 'job-retries' && existing.has(scheduleTopicOf(claim.topic))
    if (unread === null || policy !== null || !hasSchedule) return unread
    return all(unread.waiting + (await countScheduled(claim.topic)))
  } catch (error) {
    // The rules warn of what they can't count.
    if (error instanceof MillraceError) return null
    throw error
  }
}

/** The group has no offsets in a topic that it does not read, so all records of such a topic count. */
async function countUnread(
  admin: Admin,
  { group, type, commits }: Application,
  { topic, kind }: TopicClaim,
  policy: TopicPolicy | null,
): Promise<Backlog | null> {
  const read =
    kind === 'retry' && type === 'share'
      ? await admin.listGroupOffsets(retryGroup(group), { type: 'consumer' })
      : commits
  const commitByName = new Map(read.map((commit) => [partitionName(commit), commit]))
  const keptMs = (policy?.retentionMs ?? 0) - EXPIRY_MARGIN_MS
  const [described] = await admin.describeTopics([topic])
  const queries = described!.partitions.map((each) => ({
    ...each,
    topic,
    readOffset: commitByName.get(partitionName({ ...each, topic }))?.offset ?? 0,
    // The records that are older than this count as due.
    delayMs: keptMs > 0 && keptMs < Infinity ? keptMs : null,
  }))
  const ranges = await fetchOffsetRanges(admin, queries, RANGES_TIMEOUT_MS)
  if (ranges.size < queries.length) return null
  const tooLarge = await findLargerPartitions(admin, topic, policy?.retentionBytes ?? Infinity)
  const partitions = queries.map((query) => {
    const name = partitionName(query)
    const { startOffset, endOffset, skipped = 0, dueEnd } = ranges.get(name)!
    const { lag, delayed } = partitionLag(
      query.readOffset,
      startOffset,
      { offset: endOffset, skipped },
      dueEnd,
    )
    const waiting = sharePartitionLag(commitByName.get(name)?.share?.lag ?? null, lag + delayed)!
    const tooOld = keptMs === Infinity ? 0 : Math.min(lag, waiting)
    return { waiting, expiring: tooLarge.has(name) ? waiting : tooOld }
  })
  return { waiting: sumField(partitions, 'waiting'), expiring: sumField(partitions, 'expiring') }
}

/** Sizes need a permission on the cluster. Without it, no partition counts as larger. */
async function findLargerPartitions(admin: Admin, topic: string, bytesMax: number): Promise<Set<string>> {
  if (bytesMax === Infinity) return new Set()
  const described = await ignoreErrorCodes(['CLUSTER_AUTHORIZATION_FAILED'], admin.describeReplicas([topic]))
  const larger = described?.replicas.filter(({ sizeBytes }) => (sizeBytes ?? 0) > bytesMax)
  return new Set(larger?.map((replica) => partitionName(replica)))
}
