/**
 * Decides whether a cost has risen, from rounds that each measured the old and the new build side by side.
 *
 * A machine's speed drifts, and some rounds stall. So the rule looks only at each round's ratio, and drops the extreme
 * ratios: it takes the trimmed mean of their logarithms, with the confidence bounds of Tukey and McLaughlin (1963).
 */

/** Fewer rounds don't show how large the noise is. */
export const JUDGED_ROUNDS_MIN = 3
/** A loss needs an estimate above this ratio. */
const MARGIN = 1.15
/** A loss must exceed this ratio with 99 % confidence. Two processes of the same build can differ by several percent. */
const LOSS_MIN = 1.08
/** A pass must stay below this ratio with 95 % confidence, which excludes a loss of a third. */
const PASS_MAX = 1.25
/** The share of the rounds that is dropped at each end. */
const TRIMMED = 1 / 7

export interface Judgement {
  readonly verdict: 'passed' | 'worse' | 'undecided'
  /** The estimated ratio of the new cost to the old one. */
  readonly ratio: number
  /** Its lower bound, with 99 % confidence. */
  readonly least: number
  /** Its upper bound, with 95 % confidence. */
  readonly most: number
}

/** @param ratios for each round, the new cost divided by the old one; for a rate, the old divided by the new */
export function judge(ratios: readonly number[]): Judgement {
  const logs = ratios
    .map((ratio) => Math.log(ratio))
    .filter((log) => Number.isFinite(log))
    .toSorted((a, b) => a - b)
  const dropped = Math.floor(TRIMMED * logs.length)
  const kept = logs.slice(dropped, logs.length - dropped)
  const center = meanOf(kept)
  const ratio = Math.exp(center)
  if (logs.length < JUDGED_ROUNDS_MIN) return { verdict: 'undecided', ratio, least: 0, most: Infinity }

  const winsorized = logs.map((log) => Math.min(Math.max(log, kept[0]!), kept.at(-1)!))
  const mean = meanOf(winsorized)
  const squares = winsorized.reduce((sum, log) => sum + (log - mean) ** 2, 0)
  const degrees = kept.length - 1
  const standardError = Math.sqrt(squares / (kept.length * degrees))
  // These approximate the one-sided quantiles of Student's t to within 3 %, from two degrees of freedom on.
  const least = Math.exp(center - (2.326 + 3.75 / (degrees - 1.2)) * standardError)
  const most = Math.exp(center + (1.645 + 1.52 / (degrees - 0.81)) * standardError)

  if (ratio > MARGIN && least > LOSS_MIN) return { verdict: 'worse', ratio, least, most }
  return { verdict: ratio <= MARGIN && most < PASS_MAX ? 'passed' : 'undecided', ratio, least, most }
}

/**
 * Whether another round is worth its time. Looking after every round gives noise many chances to pass for a loss,
 * so a loss is confirmed with twice the rounds.
 */
export function needsMoreRounds(ratios: readonly number[], roundsMin: number): boolean {
  const { verdict } = judge(ratios)
  return verdict === 'undecided' || ratios.length < (verdict === 'worse' ? 2 : 1) * roundsMin
}

function meanOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length
}
