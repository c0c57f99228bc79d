/** The plan and the result of `topic restore`, as text. */
import { formatCount, plural, sumField } from '@millrace/base'
import { formatAge } from '@millrace/operations/phrases'
import type { ResponseOf } from '@millrace/protocol'
import { type Column, formatTable } from '../terminal/table.ts'

export type RestoreReport = ResponseOf<'RestoreTopic'>

export function hasWork({ method, configs }: RestoreReport): boolean {
  return method !== 'none' || configs.length > 0
}

/** @param atMs the time that the user has asked for */
export function formatPlan(
  topic: string,
  name: string,
  plan: RestoreReport,
  atMs: number | undefined,
): string {
  const { backupId, backupAtMs, method } = plan
  const before = atMs === undefined ? '' : `, ${formatAge(atMs - backupAtMs)} before the time that you gave`
  const sections = [
    `${topic} as of ${new Date(backupAtMs).toISOString()}${before} (backup ${backupId})\n${describeMethod(name, plan)}`,
    method === 'none' ? '' : formatPartitions(plan),
    describeLoss(plan),
    formatConfigs(plan),
    formatGroups(plan),
  ]
  return sections.filter((section) => section !== '').join('\n\n')
}

export function formatResult(name: string, report: RestoreReport): string {
  const { method, partitions, undoBackupId } = report
  const restored = sumField(partitions, 'endOffset') - sumField(partitions, 'startOffset')
  const lost = partitions.reduce((sum, { lostOffsets }) => sum + Math.max(0, lostOffsets), 0)
  const what =
    method === 'rewrite'
      ? `${plural(sumField(partitions, 'restoredKeys'), 'key')} set, ${formatCount(sumField(partitions, 'deletedKeys'))} deleted`
      : method === 'none'
        ? 'only its config'
        : plural(restored, 'offset')
  const lines = [
    hasWork(report)
      ? `restored ${name}: ${what}${lost > 0 ? `; ${plural(lost, 'offset')} lost` : ''}`
      : 'nothing to restore',
  ]
  if (undoBackupId !== null) lines.push(...formatUndo(undoCommand(name, report)!, undoBackupId))
  return lines.join('\n')
}

export function formatUndo(command: string, undoBackupId: string): string[] {
  return [
    `To undo it: ${command}`,
    `That backup is pinned. Once you are sure: millrace backup unpin ${quoteId(undoBackupId)}`,
  ]
}

export function undoCommand(
  name: string,
  { method, newerWrites, undoBackupId }: RestoreReport,
): string | null {
  if (undoBackupId === null) return null
  const restore = `millrace topic restore ${name} --backup=${undoBackupId}`
  if (method === 'replace') return `millrace topic delete ${name} && ${restore}`
  return newerWrites === 'revert' ? `${restore} --newer revert` : restore
}

/** An id may begin with a dash, which would make it an option. */
function quoteId(id: string): string {
  return id.startsWith('-') ? `-- ${id}` : id
}

function describeMethod(name: string, { method, newerWrites }: RestoreReport): string {
  if (method === 'create') return `${name} is created with the backup's records.`
  if (method === 'replace')
    return `Another topic has the name ${name} now. It is replaced, and its records follow the restored ones at new offsets. Writes wait for a moment.`
  if (method === 'prepend') return `${name} gets its deleted records back, and keeps the newer ones.`
  if (method === 'none')
    return `${name} lacks none of the backup's records, and keeps the newer ones. For a copy without those, use --as.`
  return newerWrites === 'revert'
    ? `Records and tombstones are appended to ${name}, which take back ALL writes since the backup.`
    : `The keys that ${name} has lost are appended. Newer writes are kept; --newer revert would take them back.`
}

function formatPartitions({ method, partitions }: RestoreReport): string {
  const right = (title: string): Column => ({ title, align: 'right' })
  if (method === 'rewrite') {
    const rows = partitions.map((one, index) => [
      index,
      formatCount(one.restoredKeys),
      formatCount(one.deletedKeys),
    ])
    return formatTable(['PARTITION', 'KEYS TO SET', 'KEYS TO DELETE'].map(right), rows)
  }
  const rows = partitions.map(({ startOffset, endOffset, lostOffsets, nextOffset, keptOffsets }, index) => [
    index,
    startOffset < endOffset ? `${startOffset}-${endOffset - 1}` : 'none',
    lostOffsets < 0 ? 'unknown' : formatCount(lostOffsets),
    nextOffset,
    formatCount(keptOffsets),
  ])
  return formatTable(['PARTITION', 'RESTORED', 'LOST', 'CONTINUES AT', 'KEPT'].map(right), rows)
}

function describeLoss({ method, partitions }: RestoreReport): string {
  if (partitions.every(({ lostOffsets }) => lostOffsets === 0)) return ''
  const count = partitions.some(({ lostOffsets }) => lostOffsets < 0)
    ? 'An unknown number of offsets'
    : plural(sumField(partitions, 'lostOffsets'), 'offset')
  const when =
    method === 'create' || method === 'replace'
      ? 'between the backup and the deletion'
      : 'and deleted between two backups'
  return `Lost: ${count}, written ${when}. They are not reused.`
}

function formatConfigs({ configs }: RestoreReport): string {
  if (configs.length === 0) return ''
  const rows = configs.map(({ name, before, after }) => [name, before ?? '(default)', after ?? '(default)'])
  return formatTable([{ title: 'CONFIG' }, { title: 'NOW' }, { title: 'RESTORED' }], rows)
}

function formatGroups({ method, offsets }: RestoreReport): string {
  if (method !== 'create' && method !== 'replace') return 'Groups keep their positions.'
  if (offsets.length === 0) return 'The backup has no group with offsets in this topic.'
  const rows = [...Map.groupBy(offsets, ({ groupId }) => groupId)].map(([groupId, own]) => [
    groupId,
    own.map(({ partition, offset }) => `${partition}:${offset}`).join(' '),
  ])
  return formatTable([{ title: 'GROUP' }, { title: 'CONTINUES AT (PARTITION:OFFSET)' }], rows)
}
