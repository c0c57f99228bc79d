/** Counts what would be lost with a topic, or with a shorter retention. */
import { retryGroup, scheduleTopicOf, sumField } from '@millrace/base'
import { type Admin, type CommittedOffset, MillraceError, partitionName } from '@millrace/client'
import type { Consumer } from '@millrace/consumer-client'
import { partitionLag, sharePartitionLag } from '../lag.ts'
import { fetchOffsetRanges } from '../partition-ranges.ts'
import type { Application } from './application.ts'
import type { TopicClaim } from './topic-kinds.ts'
import type { Retention } from './topic-policy.ts'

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

/** A shorter retention counts as a loss if it deletes a record within this time. */
export const EXPIRY_MARGIN_MS = 3_600_000

const RANGES_TIMEOUT_MS = 30_000

/** @param retention the limits that the change lowers; null if the topic is deleted @throws MillraceError */
export async function countBacklog(
  clients: CheckClients,
  { group, type, target, inputs, commits }: Application,
  { topic, kind }: TopicClaim,
  {
    retention,
    existing,
  }: { readonly retention: Retention | null; readonly existing: ReadonlyMap<string, unknown> },
): Promise<Backlog> {
  const all = (waiting: number): Backlog => ({ waiting, expiring: waiting })
  const countScheduled = async (name: string): Promise<number> =>
    (await (await clients.consumer()).scheduled(name).status()).count
  if (target !== null && kind !== 'dead-letters') return all(await countScheduled(target))
  // State is no backlog. The rules protect it whatever it holds.
  if (kind === 'changelog' || kind === 'checkpoint') return all(0)
  if (kind === 'control') {
    const consumer = await clients.consumer()
    const pauses = await Promise.all(inputs.map((input) => consumer.jobs(input, { group }).isPaused()))
    return all(pauses.filter((isPaused) => isPaused).length)
  }
  const read =
    kind === 'retry' && type === 'share'
      ? await clients.admin.listGroupOffsets(retryGroup(group), { type: 'consumer', includeExpired: true })
      : commits
  const unread = await countRecords(clients.admin, topic, retention, read)
  // A retry that is not due yet is a scheduled message for its job retry topic.
  const hasSchedule = kind === 'job-retries' && existing.has(scheduleTopicOf(topic))
  return retention === null && hasSchedule ? all(unread.waiting + (await countScheduled(topic))) : unread
}

/**
 * Counts the records after a group's offsets, or else all. Those of open transactions count too.
 * @throws MillraceError
 */
export async function countRecords(
  admin: Admin,
  topic: string,
  retention: Retention | null = null,
  commits: readonly CommittedOffset[] = [],
): Promise<Backlog> {
  const commitByName = new Map(commits.map((commit) => [partitionName(commit), commit]))
  const keptMs = (retention?.retentionMs ?? 0) - EXPIRY_MARGIN_MS
  const [described] = await admin.describeTopics([topic])
  const queries = described!.partitions.map((each) => ({
    ...each,
    topic,
    readOffset: commitByName.get(partitionName({ ...each, topic }))?.offset ?? 0,
    // The records that are older than this count as due.
    delayMs: keptMs > 0 && keptMs < Infinity ? keptMs : null,
  }))
  const ranges = await fetchOffsetRanges(admin, queries, RANGES_TIMEOUT_MS)
  const partitions = queries.map((query) => {
    const name = partitionName(query)
    const range = ranges.get(name)
    if (range === undefined) throw new MillraceError('LEADER_NOT_AVAILABLE', `no leader responds for ${name}`)
    const { startOffset, endOffset, skipped = 0, held = 0, dueEnd } = range
    const end = { offset: endOffset, skipped }
    const { lag, delayed } = partitionLag(query.readOffset, startOffset, end, dueEnd)
    const waiting = sharePartitionLag(commitByName.get(name)?.share?.lag ?? null, lag + delayed)! + held
    const tooOld = keptMs <= 0 ? waiting : keptMs === Infinity ? 0 : Math.min(lag, waiting)
    return { name, waiting, tooOld }
  })
  const waiting = sumField(partitions, 'waiting')
  const bytesMax = retention?.retentionBytes ?? Infinity
  const fitting = waiting === 0 || bytesMax === Infinity ? null : await findFitting(admin, topic, bytesMax)
  const expiring = partitions.map((each) => ({
    count: fitting?.has(each.name) === false ? each.waiting : each.tooOld,
  }))
  return { waiting, expiring: sumField(expiring, 'count') }
}

/** The partitions that are known to have at most `bytesMax`, with their remote segments. */
async function findFitting(admin: Admin, topic: string, bytesMax: number): Promise<Set<string>> {
  const { replicas } = await admin.describeReplicas([topic])
  const measured = replicas.filter(({ sizeBytes }) => sizeBytes !== null)
  const fitting = new Set(measured.map((replica) => partitionName(replica)))
  for (const { sizeBytes, remote, ...partition } of measured)
    if (sizeBytes! + (remote?.isTiered === true ? remote.bytes : 0) > bytesMax)
      fitting.delete(partitionName(partition))
  return fitting
}
