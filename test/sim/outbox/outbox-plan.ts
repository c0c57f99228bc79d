/** Draws the runs of `--outbox`: writers, relays, and what happens to them, to the database and to the brokers. */
import { seededRng } from '@millrace/base'
import { pick } from '../rude/plan.ts'

const FAULTS = [
  'crash',
  'crash-before-delete',
  'freeze',
  'freeze-before-delete',
  'freeze-after-read',
  'deploy',
  'cut-off',
  'lose-commit-response',
  'reset-connections',
  'database-errors',
  'database-hangs',
  'restart-identity',
  'restart-broker',
  'freeze-broker',
] as const

export interface Step {
  readonly afterMs: number
  readonly fault: (typeof FAULTS)[number]
  /** Chooses the relay or broker, modulo their number. */
  readonly victim: number
  readonly durationMs: number
}

export interface OutboxPlan {
  readonly brokers: number
  readonly relays: number
  readonly batchSize: number
  /** If set, some rows name a partition that does not exist, and the relays move them to the dead-letter table. */
  readonly hasBadRows: boolean
  /** With a short one, a relay gives up on a commit before it loses its partition. */
  readonly apiTimeoutMs: number
  readonly steps: readonly Step[]
}

export function drawOutboxPlan(seed: number): OutboxPlan {
  const rng = seededRng(seed).fork('outbox')
  return {
    brokers: pick(rng, [1, 1, 3]),
    relays: pick(rng, [1, 2, 2, 3]),
    batchSize: pick(rng, [3, 20, 5000]),
    hasBadRows: rng.below(3) === 0,
    apiTimeoutMs: pick(rng.fork('timeout'), [2000, 2000, 60_000]),
    steps: Array.from({ length: 4 + rng.below(8) }, () => ({
      afterMs: rng.below(pick(rng, [500, 8000])),
      fault: pick(rng, FAULTS),
      victim: rng.below(6),
      durationMs: pick(rng, [300, 3000, 15_000, 40_000]),
    })),
  }
}
