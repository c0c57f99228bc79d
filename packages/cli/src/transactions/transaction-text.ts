/** Transactions as the `transaction` commands print them for people. */
import { timestampText } from '../records/record-format.ts'
import type { Output } from '../terminal/output.ts'
import { plainText } from '../terminal/plain-text.ts'
import { table } from '../terminal/table.ts'
import { formatAge, plural } from '../terminal/units.ts'
import type { Survey, TransactionReport } from './transaction-report.ts'

const STATE_WORDS: ReadonlyMap<string | null, string> = new Map([
  ['Empty', 'idle'],
  ['Ongoing', 'open'],
  ['PrepareCommit', 'committing'],
  ['PrepareAbort', 'aborting'],
  ['CompleteCommit', 'committed'],
  ['CompleteAbort', 'aborted'],
])

export function nameOf({ transactionalId, producerId }: TransactionReport): string {
  return transactionalId === null ? `producer ${producerId}` : plainText(transactionalId)
}

function stateOf({ state, hangingSince }: TransactionReport): string {
  return hangingSince === null ? (STATE_WORDS.get(state) ?? state ?? '-') : 'hanging'
}

export function listText(reports: readonly TransactionReport[], nowMs: number): string {
  const columns = [
    { title: 'TRANSACTIONAL ID' },
    { title: 'PRODUCER', align: 'right' },
    { title: 'STATE' },
    { title: 'AGE', align: 'right' },
    { title: 'HOLDS UP' },
  ] as const
  const rows = reports.map((report) => {
    const since = report.hangingSince ?? report.startedAt
    const age = since === null ? '-' : formatAge(nowMs - since)
    return [report.transactionalId ?? '-', report.producerId, stateOf(report), age, heldText(report)]
  })
  return table(columns, rows)
}

function heldText({ partitions }: TransactionReport): string {
  const [first, ...others] = partitions.filter(({ startOffset }) => startOffset !== null)
  if (first === undefined) return '-'
  return `${first.topic}-${first.partition}${others.length === 0 ? '' : ` and ${others.length} more`}`
}

export function describeText(report: TransactionReport, nowMs: number): string {
  const { transactionalId, producerId, producerEpoch, coordinator, timeoutMs, partitions } = report
  const lines = [headline(report, nowMs)]
  if (transactionalId !== null)
    lines.push(
      `producer ${producerId}, epoch ${producerEpoch}, timeout ${formatAge(timeoutMs!)}, coordinated by broker ${coordinator}`,
    )
  if (partitions.length === 0) return lines.join('\n')
  const columns = [
    { title: 'TOPIC' },
    { title: 'PARTITION', align: 'right' },
    { title: 'READERS STOP AT', align: 'right' },
    { title: 'OFFSETS WAITING', align: 'right' },
    { title: 'ENDED BY' },
  ] as const
  const rows = partitions.map(({ topic, partition, startOffset, waiting, isHanging }) => [
    topic,
    partition,
    startOffset ?? '-',
    waiting,
    isHanging ? 'nobody' : 'coordinator',
  ])
  return [...lines, table(columns, rows)].join('\n')
}

function headline(report: TransactionReport, nowMs: number): string {
  const { hangingSince, startedAt, state } = report
  const when = (atMs: number): string => `${timestampText(atMs)} (${formatAge(nowMs - atMs)} ago)`
  const name = nameOf(report)
  if (hangingSince !== null)
    return `${name} has a hanging transaction, which no coordinator will end; its last record is from ${when(hangingSince)}`
  if (startedAt !== null)
    return `the transaction of ${name} is ${stateOf(report)}; it began at ${when(startedAt)}`
  return `${name} has no open transaction${state === 'Empty' ? '' : `; its last one ${state === 'CompleteAbort' ? 'was aborted' : 'committed'}`}`
}

export function noteUnseen(output: Output, { unseen }: Survey): void {
  if (unseen.length > 0)
    output.note(
      `${plural(unseen.length, 'partition')} could not be searched: see \`millrace partition list\``,
    )
}
