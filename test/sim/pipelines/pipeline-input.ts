/** Draws the records that producers write. Keys are skewed, so some partitions are busy, some are often idle, and some stay empty. */
import { type Rng, seededRng } from '@millrace/base'
import { pick } from '../rude/plan.ts'
import type { PipelinePlan } from './pipeline-plan.ts'

export interface InputRecord {
  readonly topic: string
  readonly key: string
  /** Null deletes a table's row. */
  readonly id: string | null
  readonly timeMs: number
  /** When a live producer sends the record. */
  readonly sendMs: number
  /** How far its producer's clock is ahead. */
  readonly aheadMs: number
  /** False if the record is within its grace period, and so must be counted. */
  readonly mayBeReported: boolean
}

export const DAY_MS = 86_400_000
/** The input spans the midnight that ends a day of 25 hours in Berlin. */
export const INPUT_START_MS = Date.parse('2026-10-25T22:59:40Z')
export const INPUT_MS = 45_000
export const DELAY_MS = 50_000
export const DISORDER_MS_MAX = 950
/** When a source gets more partitions. */
export const GROWTH_MS = INPUT_START_MS + 15_000

/** In a backlog, a fast clock is recognized only if this many later records of the partition contradict it. */
const WITNESS_COUNT = 3

/** @returns the records in the order of sending */
export function drawInput(plan: PipelinePlan): InputRecord[] {
  const rng = seededRng(plan.seed).fork('input')
  const flawed = pick(rng, plan.sources)
  return [
    ...plan.sources.flatMap((topic) =>
      drawEvents(topic === flawed ? plan : { ...plan, flaw: 'none' }, rng, topic),
    ),
    ...plan.tables.flatMap((topic) => drawRows(plan, rng, topic)),
  ].toSorted((one, other) => one.sendMs - other.sendMs)
}

/** A replay can't see that a producer was silent, or a partition new. And it takes enough slow records for proof that the other clocks are fast. */
export function mayReplayCountMore({ flaw }: PipelinePlan, input: readonly InputRecord[]): boolean {
  return (
    flaw === 'delay' ||
    flaw === 'added-partitions' ||
    input.filter(({ aheadMs }) => aheadMs < 0).length >= WITNESS_COUNT
  )
}

function drawEvents(plan: PipelinePlan, rng: Rng, topic: string): InputRecord[] {
  const { flaw, keyCount, sources, sparseSources, grownSource } = plan
  const records: InputRecord[] = []
  const disorderMs = pick(rng, [0, 300, DISORDER_MS_MAX])
  const intervalMs = sparseSources.includes(topic) ? 20_000 : pick(rng, [600, 1500, 3000])
  const wrongMs = {
    none: 0,
    delay: 0,
    'added-partitions': 0,
    'fast-clock': pick(rng, [5000, 40_000]),
    future: 400 * DAY_MS,
    'slow-clock': -40_000,
  }[flaw]
  const add = (key: string, atMs: number, aheadMs: number): void => {
    const isDelayed = flaw === 'delay' && atMs > INPUT_MS / 2
    const mayBeUnseen = topic === grownSource && INPUT_START_MS + atMs >= GROWTH_MS
    records.push({
      topic,
      key,
      id: `${'abcde'[sources.indexOf(topic)]}${records.length}`,
      timeMs: INPUT_START_MS + atMs + aheadMs - rng.below(disorderMs + 1),
      sendMs: INPUT_START_MS + atMs + (isDelayed ? DELAY_MS : 0),
      aheadMs,
      mayBeReported: isDelayed || mayBeUnseen || (aheadMs !== 0 && flaw !== 'fast-clock'),
    })
  }
  // Multiples of 50 often fall on the boundary of a window.
  for (
    let atMs = 0;
    atMs < INPUT_MS;
    atMs += rng.below(80) === 0 ? 15_000 : 50 * rng.below(intervalMs / 50)
  ) {
    const key = `k${rng.below(1 + rng.below(keyCount))}`
    add(key, atMs, 0)
    if (rng.below(10) === 0) records.push(records.at(-1)!)
    if (wrongMs === 0 || rng.below(wrongMs < 0 ? 25 : 10) > 0) continue
    add(key, atMs, wrongMs)
    for (let count = 0; count < WITNESS_COUNT; count++) add(key, (atMs += 500), 0)
  }
  return records
}

function drawRows({ keyCount, timeFrom }: PipelinePlan, rng: Rng, topic: string): InputRecord[] {
  const rows: InputRecord[] = []
  const intervalMs = pick(rng, [2000, 20_000])
  for (let atMs = 0; atMs < INPUT_MS; atMs += rows.length < keyCount ? 1 : 1 + rng.below(intervalMs)) {
    const timeMs = INPUT_START_MS + atMs
    // A deletion has no value that could hold its time.
    const id = timeFrom === 'timestamp' && rng.below(8) === 0 ? null : `r${rows.length}`
    rows.push({
      topic,
      key: `k${rng.below(keyCount)}`,
      id,
      timeMs,
      sendMs: timeMs,
      aheadMs: 0,
      mayBeReported: false,
    })
  }
  return rows
}
