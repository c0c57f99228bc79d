/** What slows the services of one run down: their brake options, and the troubles of their database. */
import { type Rng, seededRng } from '@millrace/base'
import { pick } from '../plan.ts'

/** While it lasts, every attempt and every check fails. */
interface DatabaseOutage {
  readonly pauseBeforeMs: number
  readonly durationMs: number
}

export interface BrakePlan {
  readonly rateLimit: { readonly max: number; readonly perMs: number } | undefined
  /** One message in so many gets errors that ask for a delay; null if none does. */
  readonly throttledOneIn: number | null
  /** With `probes`, the breaker has no check. */
  readonly breaker: 'check' | 'probes' | null
  /** How a check fails. */
  readonly checkFailure: 'throws' | 'false' | 'hangs'
  readonly failures: number
  readonly probeMaxMs: number
  /** Empty without a breaker. */
  readonly outages: readonly DatabaseOutage[]
  /** The length of the outage that the last service must outlast. */
  readonly lastOutageMs: number
}

/** Without a check, a bad message that has no other beside it waits this long. */
export const OUTAGE_MAX_MS = 6000

const RATE_LIMITS = [
  { max: 1, perMs: 20 },
  { max: 5, perMs: 100 },
  { max: 30, perMs: 1000 },
  { max: 100, perMs: 4000 },
]

export function drawBrake(rng: Rng): BrakePlan {
  const breaker = pick(rng, ['check', 'probes', 'check', 'probes', null] as const)
  const outageMs = (): number => 200 + rng.below(breaker === 'check' ? 20_000 : OUTAGE_MAX_MS - 1000)
  const drawOutage = (): DatabaseOutage => ({
    pauseBeforeMs: rng.below(pick(rng, [300, 6000, 6000])),
    durationMs: outageMs(),
  })
  return {
    rateLimit: breaker === null || rng.below(3) === 0 ? pick(rng, RATE_LIMITS) : undefined,
    throttledOneIn: pick(rng, [null, null, 30, 8]),
    breaker,
    checkFailure: pick(rng, ['throws', 'false', 'hangs'] as const),
    failures: pick(rng, [1, 5, 5]),
    probeMaxMs: pick(rng, [200, 1000]),
    outages: Array.from({ length: breaker === null ? 0 : 1 + rng.below(3) }, drawOutage),
    lastOutageMs: outageMs(),
  }
}

/** The delays that the first attempts of a message ask for. @param number counts the records that were written */
export function askedDelaysMs(seed: number, brake: BrakePlan | null, number: number): number[] {
  if (brake === null || brake.throttledOneIn === null) return []
  const rng = seededRng(seed).fork(`throttled/${number}`)
  const length = rng.below(brake.throttledOneIn) === 0 ? 1 + rng.below(3) : 0
  return Array.from({ length }, () => pick(rng, [0, 30, 300, 1500]))
}
