/** Draws the runs of `--defaults`: the cluster's size, how it starts, and a few faults that follow each other. */
import { type ClusterSize, type Rng, seededRng } from '@millrace/base'
import { pick } from '../rude/plan.ts'

export const DAY_MS = 86_400_000

/** Each has a second copy of everything, so that no single fault has to lose data or stop writes. */
const SIZES: readonly ClusterSize[] = [
  { controllers: 3, brokers: 3, isCombined: true },
  { controllers: 3, brokers: 3, isCombined: true },
  { controllers: 3, brokers: 4, isCombined: true },
  { controllers: 3, brokers: 3 },
  { controllers: 3, brokers: 2 },
]

const FAULTS = [
  'lose-disk',
  'lose-disk',
  'kill',
  'power-cut',
  'power-cut-all',
  'pause',
  'cut-off-from-nodes',
  'cut-off-from-all',
  'fill-disk',
  'jump-clock',
  'kill-application',
  'pause-application',
  'cut-off-application',
] as const

const ABSENCES_IN_DAYS = [
  [0.5, 2],
  [7.5, 1.5],
  [3, 5, 8],
  [15, 12],
]

/** Lasts for seconds. */
export interface Fault {
  readonly kind: (typeof FAULTS)[number]
  /** Chooses the node or the application, modulo their number. */
  readonly victim: number
  /** The time from the start of some writes to the fault. */
  readonly afterMs: number
  readonly durationMs: number
  /** Only for `jump-clock`. */
  readonly jumpMs: number
}

/** Lasts for days or weeks, in which the producer goes on. */
export interface Absence {
  readonly kind: 'stop-readers' | 'stop-workers' | 'pause-queue'
  /** How the processes stop. A paused queue's workers keep running. */
  readonly manner: 'close' | 'kill' | 'pause'
  /** The days that pass before it, so that segments have an age. */
  readonly daysBefore: number
  /** The days from one round of writes to the next. */
  readonly days: readonly number[]
  /** Whether stopped readers stay away for another month, in which their offsets and the tombstones expire. */
  readonly outlastsOffsets: boolean
}

export interface DefaultsPlan {
  readonly size: ClusterSize
  /** So many brokers start only `lateMs` after the first writes. None is a controller, because a new cluster needs them all. */
  readonly lateBrokers: number
  readonly lateMs: number
  readonly steps: readonly (Fault | Absence)[]
}

export function drawDefaultsPlan(seed: number): DefaultsPlan {
  const rng = seededRng(seed).fork('defaults')
  const size = pick(rng, SIZES)
  const steps: (Fault | Absence)[] = Array.from({ length: 2 + rng.below(2) }, () => drawFault(rng))
  steps.splice(rng.below(steps.length + 1), 0, drawAbsence(rng, seed))
  const earlyBrokersMin = size.isCombined === true ? size.controllers : 1
  return {
    size,
    lateBrokers: rng.below(size.brokers - earlyBrokersMin + 1),
    lateMs: pick(rng, [300, 3000, 10_000]),
    steps,
  }
}

function drawFault(rng: Rng): Fault {
  return {
    kind: pick(rng, FAULTS),
    victim: rng.below(60),
    afterMs: rng.below(30),
    // The longest outlasts a group member's session.
    durationMs: pick(rng, [500, 4000, 4000, 12_000, 50_000]),
    jumpMs: pick(rng, [-400, -10, 0.125, 10, 400]) * DAY_MS,
  }
}

function drawAbsence(rng: Rng, seed: number): Absence {
  return {
    kind: pick(rng, ['stop-readers', 'stop-readers', 'stop-workers', 'pause-queue'] as const),
    manner: pick(rng, ['close', 'kill', 'pause'] as const),
    daysBefore: pick(rng, [0, 6.75]),
    days: pick(rng, ABSENCES_IN_DAYS),
    // In the other runs, every tombstone must stay until the readers are back.
    outlastsOffsets: seed % 4 === 0,
  }
}
