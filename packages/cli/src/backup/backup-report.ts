/** The state of a cluster's backups, and what is wrong with it. Pure. */
import { partitionName, type ReplicaDescriptions, type TopicDescription } from '@millrace/client'
import { someNames } from '../terminal/some-names.ts'
import { timestampText } from '../records/record-format.ts'
import { plainText } from '../terminal/plain-text.ts'
import { table } from '../terminal/table.ts'
import { brokerList, formatAge, formatBytes } from '../terminal/units.ts'
import type { BackupDescription, Bucket } from './backup-call.ts'
import { uploadText } from './storage-table.ts'
import { faultTexts, type StorageUse, storageUse, total } from './storage-use.ts'

export interface BackupReport extends StorageUse {
  readonly bucket: Bucket
  /** Null until the cluster has used its bucket. */
  readonly storeId: string | null
  readonly isBackedUp: boolean
  readonly intervalMs: number
  readonly backupId: string | null
  readonly backupAtMs: number | null
  /** What a restore would lack now; null if backups are off. */
  readonly atRisk: {
    readonly ms: number
    readonly bytes: number
    /** False if a partition's leader did not report, so that `bytes` may be too low. */
    readonly isComplete: boolean
  } | null
  readonly problems: readonly string[]
}

/** A backup is overdue after two intervals and this long. The dashboard and the alert rule use the same limit. */
const GRACE_MS = 60_000

export function backupReport(
  { bucket, storeId, isBackedUp, intervalMs, backupId, backupAtMs, ageMs, problem }: BackupDescription,
  described: readonly TopicDescription[],
  { replicas, unreachable }: ReplicaDescriptions,
): BackupReport {
  const { topics, faults } = storageUse(replicas)
  const leaderless = described.flatMap(({ name: topic, partitions }) =>
    partitions.filter(({ leader }) => leader < 0).map(({ partition }) => partitionName({ topic, partition })),
  )
  const problems: string[] = []
  if (problem !== null) problems.push(`the last backup failed: ${problem}`)
  if (isBackedUp && ageMs > 2 * intervalMs + GRACE_MS)
    problems.push(`no backup has succeeded for ${formatAge(ageMs)}`)
  if (isBackedUp && leaderless.length > 0)
    problems.push(`backups wait for a leader of ${someNames(leaderless)}`)
  if (unreachable.length > 0) problems.push(`${brokerList(unreachable)} did not answer`)
  problems.push(...faultTexts(faults))
  const isComplete = leaderless.length === 0 && unreachable.length === 0
  return {
    bucket,
    storeId: storeId || null,
    isBackedUp,
    intervalMs,
    backupId,
    backupAtMs: backupId === null ? null : backupAtMs,
    atRisk: isBackedUp ? { ms: ageMs, bytes: total(topics, 'unsavedBytes'), isComplete } : null,
    problems,
    faults,
    topics,
  }
}

export function reportText({
  bucket,
  storeId,
  intervalMs,
  backupId,
  backupAtMs,
  atRisk,
  topics,
}: BackupReport): string {
  const interval = intervalMs < 1000 ? `${intervalMs} ms` : formatAge(intervalMs)
  const facts: [string, string][] = [
    ['bucket', bucket.endpoint === null ? bucket.url : `${bucket.url} at ${bucket.endpoint}`],
    ['backups', atRisk !== null ? `every ${interval}` : storeId === null ? 'not begun' : 'off'],
    ['newest backup', backupAtMs === null ? 'none' : `${backupId} of ${timestampText(backupAtMs)}`],
  ]
  if (atRisk !== null) {
    const bytes = `${atRisk.isComplete ? '' : 'at least '}${formatBytes(atRisk.bytes)}`
    facts.push(['would be lost', `the last ${formatAge(atRisk.ms)}, with ${bytes} of records`])
  }
  const head = facts.map(([label, text]) => `${label.padEnd(15)}${plainText(text)}`).join('\n')
  if (topics.length === 0) return head
  const sizes = table(
    [
      { title: 'TOPIC' },
      { title: 'LOCAL', align: 'right' },
      { title: 'REMOTE', align: 'right' },
      { title: 'TO UPLOAD', align: 'right' },
      ...(atRisk === null ? [] : [{ title: 'NOT BACKED UP', align: 'right' as const }]),
      { title: 'TIERED' },
    ],
    topics.map((topic) => [
      topic.name,
      formatBytes(topic.localBytes),
      formatBytes(topic.remoteBytes),
      uploadText(topic),
      ...(atRisk === null ? [] : [formatBytes(topic.unsavedBytes)]),
      topic.isTiered ? 'yes' : 'no',
    ]),
  )
  return `${head}\n\n${sizes}`
}
