/** The results of the trials, by kind of file. */
import { textTable } from '../text-table.ts'
import type { PlannedDamage } from './damage-plan.ts'

type DamageKind = PlannedDamage['damage']['kind']

export interface Trial {
  readonly kind: string
  /** One for each damaged node. */
  readonly damages: readonly DamageKind[]
  /** From the damage until the replicas were identical, with any restart; null unless the trial has passed. */
  repairMs: number | null
}

const COLUMNS: Readonly<Record<DamageKind, string>> = {
  'flipped-bit': 'flipped',
  'zeroed-block': 'zeroed',
  truncation: 'truncated',
  'older-version': 'older',
  removal: 'removed',
}

/** @param seenKinds those without a trial get a row too */
export function trialTable(trials: readonly Trial[], seenKinds: ReadonlySet<string>): string {
  const byKind = Map.groupBy(trials, ({ kind }) => kind)
  const kinds = [...new Set([...seenKinds, ...byKind.keys()])].toSorted()
  const rows = [
    ['file', 'trials', ...Object.values(COLUMNS), 'failed', 'slowest'],
    ...kinds.map((kind) => rowOf(kind, byKind.get(kind) ?? [])),
    rowOf('total', trials),
  ]
  return textTable(rows)
}

function rowOf(name: string, trials: readonly Trial[]): string[] {
  const damages = trials.flatMap((trial) => trial.damages)
  const timesMs = trials.flatMap(({ repairMs }) => repairMs ?? [])
  const counts = Object.keys(COLUMNS).map((kind) => damages.filter((each) => each === kind).length)
  const slowest = timesMs.length === 0 ? '' : `${(Math.max(...timesMs) / 1000).toFixed(1)} s`
  return [name, ...[trials.length, ...counts, trials.length - timesMs.length].map(String), slowest]
}
