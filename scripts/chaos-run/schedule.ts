/** Derives a run's faults from its seed: the same seed breaks the same things at the same times. */
import { type Rng, seededRng } from '@millrace/base'
import { type FaultKind, FAULTS, type PlannedFault } from './fault.ts'

export interface ScheduleOptions {
  readonly seed: number
  readonly durationMs: number
  readonly faults: readonly FaultKind[]
  /** Names of all nodes; those of brokers begin with `broker`. */
  readonly nodes: readonly string[]
}

/** Without faults, at the beginning: so that there is something to compare with. */
const CALM_MS = 3000
/** Without faults, at the end of a run: what was broken last recovers under load. */
const LAST_CALM_MS = 3000
const PAUSE_MS = { least: 2000, spread: 4000 }
const FAULT_MS = { least: 2000, spread: 5000 }
/** These faults last longer than `replica.lag.time.max.ms`: a shorter fault would end any pause by itself. */
const LONG_FAULTS: ReadonlySet<FaultKind> = new Set([
  'full-disk',
  'hung-disk',
  'slow-disk',
  'isolated-leader',
])
const LONG_EXTRA_MS = 10_000
const DAY_MS = 86_400_000
const YEAR_MS = 365 * DAY_MS
const SKEWS_MS: Partial<Record<FaultKind, readonly number[]>> = {
  clock: [-10 * YEAR_MS, -DAY_MS, -60_000, 60_000, DAY_MS, 10 * YEAR_MS],
  'clock-year': [-YEAR_MS, YEAR_MS],
}

/** One fault at a time, with time in between to recover. Every kind comes once before one comes again. */
export function schedule({ seed, durationMs, faults, nodes }: ScheduleOptions): PlannedFault[] {
  const rng = seededRng(seed)
  const planned: PlannedFault[] = []
  let deck: FaultKind[] = []
  for (let atMs = CALM_MS; faults.length > 0;) {
    if (deck.length === 0) deck = shuffled(rng, faults)
    const kind = deck.pop()!
    const aim = aimOf(rng, kind, nodes, planned.findLast((fault) => fault.kind === kind)?.aim)
    const skewsMs = SKEWS_MS[kind]
    const skewMs = skewsMs === undefined ? 0 : oneOf(rng, skewsMs)
    const faultMs = FAULT_MS.least + rng.below(FAULT_MS.spread) + (LONG_FAULTS.has(kind) ? LONG_EXTRA_MS : 0)
    if (atMs + faultMs + LAST_CALM_MS > durationMs) break
    planned.push({ atMs, kind, aim, durationMs: faultMs, skewMs })
    atMs += faultMs + PAUSE_MS.least + rng.below(PAUSE_MS.spread)
  }
  return planned
}

/** The length of the shortest run with this seed that has every kind of fault, rounded up to a tenth of a minute. */
export function minutesForAllKinds(options: Omit<ScheduleOptions, 'durationMs'>): number {
  const { length } = options.faults
  // No fault takes a minute, even with the pause after it.
  const last = schedule({ ...options, durationMs: length * 60_000 })[length - 1]!
  return Math.ceil((last.atMs + last.durationMs + LAST_CALM_MS + 1) / 6000) / 10
}

/**
 * Nodes that matter most are hit most often. A kind that can hit any node alternates between brokers and controllers.
 * @param previous the aim of the last fault of this kind
 */
function aimOf(rng: Rng, kind: FaultKind, nodes: readonly string[], previous?: string | null): string | null {
  const { to } = FAULTS[kind]
  const brokers = nodes.filter((name) => name.startsWith('broker'))
  switch (to) {
    case 'all':
      return null
    case 'leader':
      return 'leader'
    case 'broker':
      return oneOf(rng, ['leader', oneOf(rng, brokers)])
    case 'node': {
      if (!previous)
        return oneOf(rng, ['leader', 'leader', 'controller', oneOf(rng, brokers), oneOf(rng, nodes)])
      const [role, others] = previous.startsWith('controller')
        ? ['leader', brokers]
        : ['controller', nodes.filter((name) => !brokers.includes(name))]
      return others.length === 0 ? role : oneOf(rng, [role, role, oneOf(rng, others)])
    }
  }
}

function shuffled<T>(rng: Rng, items: readonly T[]): T[] {
  const rest = [...items]
  return items.map(() => rest.splice(rng.below(rest.length), 1)[0]!)
}

export function oneOf<T>(rng: Rng, choices: readonly T[]): T {
  return choices[rng.below(choices.length)]!
}
