/** Sums up the outcomes of a batch, and decides whether it has passed. */
import { createHash } from 'node:crypto'
import type { Outcome, Run } from './run.ts'

/** A workload whose exemptions cover more of its runs proves too little. */
const CHECKED_PERCENT_MIN = 80
/** With fewer runs, chance decides the share. */
const SHARE_RUNS_MIN = 20

export interface Summary {
  /** A trace hash if there is one, and a line for each workload or kind of scenario. */
  readonly lines: readonly string[]
  readonly hasPassed: boolean
}

export function summarize(outcomes: readonly Outcome[]): Summary {
  const groups = [...Map.groupBy(outcomes, ({ run }) => labelOf(run))]
  // Saved scenarios are no sample of a workload: many were kept because they lose data.
  const unchecked = groups.filter(([, group]) => {
    const counted = withRecords(group)
    return (
      group[0]!.run.type === 'seed' &&
      counted.length >= SHARE_RUNS_MIN &&
      checkedPercent(counted) < CHECKED_PERCENT_MIN
    )
  })
  return {
    lines: [
      ...(outcomes.some(({ trace }) => trace !== undefined) ? [`trace ${combinedHash(outcomes)}`] : []),
      ...groups.map(([label, group]) => `${label}: ${lineOf(group)}`),
      ...unchecked.map(
        ([label]) =>
          `FAILED: the main check ran in less than ${CHECKED_PERCENT_MIN} % of the runs of ${label}. Narrow its exemptions`,
      ),
    ],
    hasPassed: unchecked.length === 0 && outcomes.every(({ violation }) => violation === null),
  }
}

function labelOf(run: Run): string {
  return run.type === 'seed' ? run.workload : run.type === 'replay' ? 'saved scenarios' : 'scripted scenarios'
}

/** A run without records would raise the share, although the main check had nothing to do. */
function withRecords(outcomes: readonly Outcome[]): Outcome[] {
  return outcomes.filter(({ isChecked }) => isChecked !== null)
}

function checkedPercent(outcomes: readonly Outcome[]): number {
  return Math.floor((100 * outcomes.filter(({ isChecked }) => isChecked).length) / outcomes.length)
}

/** One hash for all runs. It stays the same for the same seeds and the same code. */
function combinedHash(outcomes: readonly Outcome[]): string {
  const hashes = outcomes.flatMap(({ run, trace }) =>
    trace === undefined ? [] : [`${'seed' in run ? run.seed : ''} ${trace.hash}`],
  )
  if (hashes.length === 1) return hashes[0]!.split(' ')[1]!
  return createHash('sha256').update(hashes.join('\n')).digest('hex').slice(0, 16)
}

function lineOf(outcomes: readonly Outcome[]): string {
  const traces = outcomes.flatMap(({ trace }) => trace ?? [])
  const sum = (field: 'events' | 'virtualMs'): number => traces.reduce((all, trace) => all + trace[field], 0)
  const faults = totals(traces.map((trace) => trace.faults)).toSorted(([a], [b]) => a.localeCompare(b))
  const counted = withRecords(outcomes)
  const parts = [
    `${outcomes.length} runs`,
    counted.length === 0
      ? 'none with records'
      : `${checkedPercent(counted)} % of ${counted.length} with records checked`,
    ...(traces.length === 0
      ? []
      : [`${sum('events')} events`, `${(sum('virtualMs') / 3_600_000).toFixed(2)} virtual hours`]),
    ...totals(outcomes.map(({ counts }) => counts)).map(([name, count]) => `${count} ${name}`),
    ...(faults.length === 0
      ? []
      : [`faults: ${faults.map(([kind, count]) => `${kind} ${count}`).join(', ')}`]),
  ]
  return `${parts.join(', ')}; ${outcomes.filter(({ violation }) => violation !== null).length} violations`
}

function totals(counts: readonly Readonly<Record<string, number>>[]): [name: string, total: number][] {
  const all = new Map<string, number>()
  for (const [name, count] of counts.flatMap(Object.entries<number>))
    all.set(name, (all.get(name) ?? 0) + count)
  return [...all].filter(([, total]) => total > 0)
}
