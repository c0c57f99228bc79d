/** Formats the output of `cluster restore`: what is restored and what is lost. */
import { formatCount, plural } from '@millrace/base'
import type { BackupResponse } from '@millrace/operations/backups'
import type { BackupCandidate } from '@millrace/protocol'
import { formatTimestamp } from '../records/record-format.ts'
import { formatTable } from '../terminal/table.ts'
import { formatBytes } from '../terminal/units.ts'
import { formatStalePartitions, PARTIAL_BACKUP_NOTE } from './backup-text.ts'

type RestoredTopic = BackupResponse['topics'][number]

export function formatRestoreSummary(
  { backupId, backupAtMs, topics, users, acls, stale }: BackupResponse,
  { isDryRun, isRetentionOff }: { readonly isDryRun: boolean; readonly isRetentionOff: boolean },
): string {
  const time = formatTimestamp(backupAtMs)
  const hasLosses = topics.some((topic) => describeLosses(topic).length > 0)
  const contents = formatTable(
    [
      { title: 'TOPIC' },
      { title: 'PARTITIONS', align: 'right' },
      { title: 'REPLICAS', align: 'right' },
      { title: 'OFFSETS', align: 'right' },
      { title: 'SIZE', align: 'right' },
      { title: 'TIERED' },
      ...(isRetentionOff ? [{ title: 'RETENTION.MS WAS' }] : []),
      ...(hasLosses ? [{ title: 'ALSO LACKS' }] : []),
    ],
    topics.map((topic) => [
      topic.name,
      formatCount(topic.partitions.length),
      topic.replicas,
      formatCount(countOffsets(topic)),
      formatBytes(topic.bytes),
      topic.isTiered ? 'yes' : 'no',
      ...(isRetentionOff ? [topic.retentionMs < 0 ? '-' : String(topic.retentionMs)] : []),
      ...(hasLosses ? [{ style: 'yellow' as const, text: describeLosses(topic).join('; ') }] : []),
    ]),
  )
  const head = [
    `${isDryRun ? 'would restore' : 'restoring'} backup ${backupId} of ${time}`,
    `It holds ${plural(topics.length, 'topic')}, ${plural(users, 'user')} and ${plural(acls, 'ACL')}.`,
    `Every topic lacks the records that were acknowledged after ${time}.`,
    ...(isRetentionOff
      ? ['No record is deleted for its age until you run `millrace topic alter NAME --set retention.ms=MS`.']
      : []),
  ].join('\n')
  const partial =
    stale.length === 0 ? [] : [`The backup is partial. ${PARTIAL_BACKUP_NOTE}`, formatStalePartitions(stale)]
  return [head, ...(topics.length === 0 ? [] : [contents]), ...partial].join('\n\n')
}

export function formatCandidates(candidates: readonly BackupCandidate[], isNumbered: boolean): string {
  return formatTable(
    [
      ...(isNumbered ? [{ title: '#' }] : []),
      { title: 'BACKUP' },
      { title: 'TIME' },
      { title: 'TOPICS', align: 'right' },
      { title: 'SIZE', align: 'right' },
      { title: 'NOTE' },
    ],
    candidates.map(({ backupId, atMs, topics, bytes, note }, at) => [
      ...(isNumbered ? [String(at + 1)] : []),
      backupId,
      formatTimestamp(atMs),
      formatCount(topics),
      formatBytes(bytes),
      note,
    ]),
  )
}

function countOffsets({ partitions }: RestoredTopic): number {
  return partitions.reduce((sum, { startOffset, endOffset }) => sum + endOffset - startOffset, 0)
}

function describeLosses({ abortedTransactions, replicas, replicationFactor }: RestoredTopic): string[] {
  const losses: string[] = []
  if (abortedTransactions > 0)
    losses.push(`${plural(abortedTransactions, 'part')} of open transactions, now aborted`)
  if (replicas < replicationFactor)
    losses.push(`${replicationFactor - replicas} of its ${replicationFactor} replicas`)
  return losses
}
