/** Judges a backup as it lies in the bucket, so that every backup is tried, and not only the one that is restored. */
import { type MetadataImage, TRANSACTIONS_TOPIC } from '@millrace/metadata'
import type { RemoteHead, StalePartition } from '@millrace/protocol'
import { WALL_START_MS } from '../cluster/cluster-target.ts'
import { type Batch, BatchList, tableDifference, tableOf } from './batch-list.ts'
import type { HeadContent } from './bucket-reader.ts'
import type { CommittedLog } from './committed-log.ts'
import type { Finding } from './head-judge.ts'
import type { Ledger } from './ledger.ts'

/** Where a log begins, or ends. */
type OffsetOf = (log: CommittedLog) => number

export function endsIn(image: MetadataImage): OffsetOf {
  return ({ identity: { topic, partition } }) => {
    const head = image.partition(topic, partition)?.head
    return head === undefined ? 0 : Math.max(head.startOffset, head.endOffset)
  }
}

export function startsIn(image: MetadataImage): OffsetOf {
  return ({ identity: { topic, partition } }) => image.partition(topic, partition)?.head?.startOffset ?? 0
}

function staleEntryOf(
  { identity }: CommittedLog,
  stale: readonly StalePartition[],
): StalePartition | undefined {
  return stale.find(({ topic, partition }) => topic === identity.topic && partition === identity.partition)
}

export function isStale(log: CommittedLog, stale: readonly StalePartition[]): boolean {
  return staleEntryOf(log, stale) !== undefined
}

/** A coordinator that is down may have written only some of the markers of its own transactions. */
function mayLackMarkers(ledger: Ledger, { transaction }: Batch, stale: readonly StalePartition[]): boolean {
  const coordinator = ledger.coordinators.get(transaction ?? '')
  return stale.some(({ topic, partition }) => topic === TRANSACTIONS_TOPIC && partition === coordinator)
}

/** A restore must be told to rewind the groups of a stale partition. */
export function judgeStaleHead(head: RemoteHead): Finding | null {
  const endOffset = Math.max(head.endOffset, ...head.aborted.map(({ markerOffset }) => markerOffset + 1))
  if (head.staleEndOffset !== endOffset)
    return ['group-within-log', `it ends at ${endOffset}, but groups are rewound to ${head.staleEndOffset}`]
  return null
}

/** Except in its stale partitions, the backup must have all that was committed, acknowledged or deleted before that time. */
export function judgeCompleteness(
  ledger: Ledger,
  image: MetadataImage,
  beforeMs: number,
  stale: readonly StalePartition[] = [],
): Finding | null {
  const lacks = (details: string): Finding => ['backup-is-complete', `it lacks ${details}`]
  const endOf = endsIn(image)
  for (const { name, createdMs, removedMs } of ledger.cluster.checks.facts.topics) {
    const isDue = createdMs < beforeMs && removedMs === null && ledger.log({ topic: name, partition: 0 })
    if (isDue && image.topics.byName(name) === undefined) return lacks(`the topic ${name}`)
  }
  for (const log of ledger.logsOf(image)) {
    const old = staleEntryOf(log, stale)
    if (
      old !== undefined &&
      old.atMs >= 0 &&
      endOf(log) < log.endAt(old.atMs - WALL_START_MS - ledger.skewMs)
    )
      return lacks(`records that ${log.name} had at the time that the backup names`)
    if (old !== undefined) continue
    const [endOffset, dueOffset] = [endOf(log), log.endAt(beforeMs)]
    if (endOffset < dueOffset) return lacks(`${log.name} from ${endOffset} to ${dueOffset}`)
    const startOffset = startsIn(image)(log)
    if (startOffset < log.deletedAt(beforeMs))
      return lacks(`the deletion of ${log.name} from ${startOffset} to ${log.deletedAt(beforeMs)}`)
    for (const batch of log.batches) {
      if (mayLackMarkers(ledger, batch, stale)) continue
      const isDue = (ledger.commitsMs.get(batch.transaction ?? '') ?? Infinity) < beforeMs
      if (isDue && !log.isCommitted(batch, endOffset))
        return lacks(`the commit of ${batch.transaction} in ${log.name}`)
    }
  }
  return null
}

/** If the logs were cut there, each transaction must be whole or absent, and no group beyond an end. Stale logs are exempt. */
export function judgeCut(
  ledger: Ledger,
  logs: readonly CommittedLog[],
  endOf: OffsetOf,
  startOf: OffsetOf,
  stale: readonly StalePartition[] = [],
): Finding | null {
  const seen = new Map<string, { readonly isCommitted: boolean; readonly place: string }>()
  for (const log of logs) {
    if (isStale(log, stale)) continue
    const endOffset = endOf(log)
    for (const batch of log.batches) {
      if (mayLackMarkers(ledger, batch, stale)) continue
      if (batch.transaction === undefined || batch.kind !== 'pending') continue
      // A deletion may have passed the cut, and has then moved the backup's end.
      if (batch.lastOffset < startOf(log)) continue
      const own = { isCommitted: log.isCommitted(batch, endOffset), place: `${log.name}@${batch.baseOffset}` }
      const other = seen.get(batch.transaction) ?? own
      seen.set(batch.transaction, other)
      if (other.isCommitted === own.isCommitted) continue
      const [has, lacks] = own.isCommitted ? [own, other] : [other, own]
      return [
        'whole-transactions',
        `${batch.transaction} is committed at ${has.place}, but not at ${lacks.place}`,
      ]
    }
  }
  for (const { group, offset, ...place } of ledger.positions(endOf)) {
    const log = ledger.log(place)!
    if (offset > endOf(log) && !isStale(log, stale))
      return ['group-within-log', `${group} is at ${offset} of ${log.name}, which ends at ${endOf(log)}`]
  }
  return null
}

/** The head must tell a restore to abort each transaction that is open at its end. */
export function judgeOpenTransactions(
  { startOffset, endOffset, aborted }: RemoteHead,
  log: CommittedLog,
): Finding | null {
  for (const batch of log.between(startOffset, endOffset)) {
    if (batch.kind !== 'pending' || (log.markerOf(batch)?.baseOffset ?? Infinity) < endOffset) continue
    const isListed = aborted.some(
      (one) =>
        one.producerId === batch.producerId &&
        one.firstOffset <= batch.baseOffset &&
        one.markerOffset >= endOffset,
    )
    if (!isListed) return ['transaction-ends', `nothing ends the transaction at ${batch.baseOffset}`]
  }
  return null
}

/** The objects of a compacted partition must give the table that the log gave at their end. */
export function judgeTable({ objects }: HeadContent, log: CommittedLog, endOffset: number): Finding | null {
  const stored = new BatchList()
  for (const { batches } of objects)
    if (typeof batches !== 'string') for (const batch of batches) stored.add(batch)
  const difference = tableDifference(
    tableOf(stored.records(0, endOffset, true)),
    tableOf(log.records(0, endOffset, true)),
  )
  return difference === null ? null : ['last-values', `up to ${endOffset}, ${difference}`]
}
