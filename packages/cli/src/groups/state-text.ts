/** Formats the output of `group describe` for a group that has state stores or a watermark. Pure. */
import { escapeControls, formatCount, plural, shellWord } from '@millrace/base'
import { describeWatermark } from '@millrace/client/group-state'
import type { GroupProgress, KeyedStateStats } from '@millrace/operations/groups'
import { formatAge } from '@millrace/operations/phrases'
import { formatTable } from '../terminal/table.ts'
import { formatBytes } from '../terminal/units.ts'

const RESTORES_LISTED_MAX = 5

/** Each returned line starts with a line break, so that the result can be appended to the group's summary. */
export function formatStateSummary({
  restoring,
  eventTime,
  eventTimeBehindMs,
  late,
  lateTopic,
}: KeyedStateStats): string {
  const lines: string[] = []
  if (restoring.length > 0) {
    const named = restoring
      .slice(0, RESTORES_LISTED_MAX)
      .map(({ topic, partition, percent }) => `${topic}-${partition} at ${percent} %`)
    const more = restoring.length > named.length ? ', …' : ''
    lines.push(
      `it restores the state of ${plural(restoring.length, 'partition')}: ${named.join(', ')}${more}`,
    )
  }
  if (eventTime !== null && eventTimeBehindMs !== null) {
    const distance = `${formatAge(Math.abs(eventTimeBehindMs))} ${eventTimeBehindMs < 0 ? 'ahead of' : 'behind'}`
    lines.push(`its event time is ${new Date(eventTime).toISOString()}, ${distance} the clock`)
  }
  if (late > 0)
    lines.push(
      `${plural(late, 'record')} came too late${lateTopic === null ? '' : `: see \`millrace consume ${lateTopic} --from earliest --exit-at-end\``}`,
    )
  return lines.map((line) => `\n${line}`).join('')
}

/** Says what holds the watermark back. Each returned line starts with a line break. */
export function formatWatermarkSummary({ group, state, watermark }: GroupProgress): string {
  if (watermark === null) return ''
  const { topic, time, reason, writer, writerMembers } = watermark
  const at = time === null ? '' : `is ${new Date(time).toISOString()}, and `
  const lines = [`its watermark ${at}${describeWatermark(watermark, String)}`]
  if (writer !== null && writerMembers === 0)
    lines.push(
      `that group has no members: start it, or if it is retired, run \`millrace group delete ${shellWord(writer)}\``,
    )
  if (reason === 'unassigned' && state === 'Stable')
    lines.push(
      `if it no longer reads that topic, run \`millrace group delete-offsets ${shellWord(group)} --topic ${topic}\``,
    )
  return lines.map((line) => `\n${escapeControls(line)}`).join('')
}

/** Returns a blank line and the table of state stores, or an empty string if there are no stores. */
export function formatStoreTable({ stores }: KeyedStateStats): string {
  if (stores.length === 0) return ''
  const rows = stores.map(({ name, keys, bytes }) => [name, formatCount(keys), formatBytes(bytes)])
  return `\n\n${formatTable([{ title: 'STORE' }, { title: 'KEYS', align: 'right' }, { title: 'SIZE', align: 'right' }], rows)}`
}
