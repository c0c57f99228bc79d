/**
 * Judges a run's brake, for `HandlerJudge`:
 *
 *   H8  no span of `perMs` has more than `max` starts in one run
 *   H9  after an error has asked for a delay, the run starts nothing for that long, and the message keeps its attempts
 *   H10 with a breaker, one outage of the database costs a message no attempt, and never puts it aside
 *
 * Times are those of the worker's own clock.
 */
import { type Judge, nameOf } from '../judge.ts'
import { type BrakePlan, OUTAGE_MAX_MS } from './brake-plan.ts'
import type { Call, Fate, Worker } from './handler-judge.ts'

/** A failure that must not count against its message. */
interface Pardon {
  readonly promise: 'H9' | 'H10'
  /** The number of the attempt that failed. */
  readonly number: number
  readonly why: string
}

export class BrakeJudge {
  readonly #plan: BrakePlan | null
  readonly #judge: Judge
  /** The start of each message within the latest `perMs`, oldest first. */
  readonly #startsMs = new Map<Worker, number[]>()
  readonly #heldUntilMs = new Map<Worker, number>()
  /** The outage in which a message has failed first, and when; null once it has failed for any other reason. */
  readonly #firstOutages = new Map<Fate, { readonly outage: number; readonly atMs: number } | null>()
  /** The messages that have failed their latest attempt through no fault of their own. */
  readonly #pardons = new Map<Fate, Pardon>()

  constructor(plan: BrakePlan | null, judge: Judge) {
    this.#plan = plan
    this.#judge = judge
  }

  onBegin({ worker, fates, number }: Call): void {
    const earlyMs = (this.#heldUntilMs.get(worker) ?? -Infinity) - worker.nowMs()
    if (earlyMs > 0)
      this.#judge.violate(
        'H9',
        `${worker.name} began ${nameOf(fates[0]!)} ${earlyMs} ms before a delay was over`,
      )
    this.#checkRate(worker, fates.length)
    for (const fate of fates) {
      const pardon = this.#pardons.get(fate)
      this.#pardons.delete(fate)
      // A repeat may come from a retry topic, with a higher number.
      if (pardon === undefined || fates.length > 1 || !this.#judge.isStrict || fate.mayRepeat) continue
      if (number > pardon.number)
        this.#judge.violate(pardon.promise, `${nameOf(fate)} lost attempt ${pardon.number} ${pardon.why}`)
    }
  }

  /** The run has called `retry.afterMs`, which has returned this delay. */
  onDelayAsked(worker: Worker, delayMs: number): void {
    const untilMs = Math.max(this.#heldUntilMs.get(worker) ?? -Infinity, worker.nowMs() + delayMs)
    this.#heldUntilMs.set(worker, untilMs)
  }

  /** A single message has failed with an error that asks for a delay. */
  onThrottled(fate: Fate, number: number): void {
    this.#pardons.set(fate, { promise: 'H9', number, why: 'to an error that asks for a delay' })
  }

  /** A single message has failed otherwise. @param outage the outage that made it fail, if any */
  onFailed(fate: Fate, number: number, outage: number | null): void {
    const atMs = this.#judge.nowMs
    if (!this.#firstOutages.has(fate)) this.#firstOutages.set(fate, outage === null ? null : { outage, atMs })
    const first = this.#firstOutages.get(fate)!
    if (first?.outage !== outage) this.#firstOutages.set(fate, null)
    else if (this.#plan?.breaker === 'check' || atMs - first.atMs < OUTAGE_MAX_MS)
      this.#pardons.set(fate, { promise: 'H10', number, why: 'to an outage of the database' })
  }

  /** The run says that the message goes to a retry topic or to `onFailure`. */
  onPutAside({ name }: Worker, fate: Fate, next: string): void {
    const pardon = this.#pardons.get(fate)
    if (pardon !== undefined)
      this.#judge.violate(pardon.promise, `${name} chose ${next} for ${nameOf(fate)}, due only ${pardon.why}`)
  }

  #checkRate(worker: Worker, count: number): void {
    if (this.#plan?.rateLimit === undefined) return
    const { max, perMs } = this.#plan.rateLimit
    const nowMs = worker.nowMs()
    const startsMs = (this.#startsMs.get(worker) ?? []).filter((startMs) => startMs + perMs > nowMs)
    startsMs.push(...Array.from({ length: count }, () => nowMs))
    this.#startsMs.set(worker, startsMs)
    if (startsMs.length > max)
      this.#judge.violate('H8', `${worker.name} began ${startsMs.length} messages within ${perMs} ms`)
  }
}
