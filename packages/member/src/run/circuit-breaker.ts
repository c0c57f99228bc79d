/**
 * The circuit breaker. It tells an outage from a bad message, and lets only probe attempts start during an outage.
 *
 * A message's first failure only makes it a suspect. Its next failure uses up an attempt only if there was a "health proof" in
 * between: another attempt that began after the first failure, and succeeded before the retry began. Nothing succeeds during an
 * outage, so no attempts are used up. If the application has a health check, only that check counts as a proof.
 *
 * At the end of a backlog, there are no other messages whose success could serve as a proof. So without a health check, a message
 * needs a proof only for its first counted failure, unless another suspect has failed since the last proof.
 *
 * Events are ordered by a logical clock (ticks), because many happen within one millisecond.
 */
import { backoffMs } from '@millrace/base'
import type { Job } from './partition-queue.ts'
import type { Task } from './task.ts'

export interface BreakerConfig {
  /** How many failures in a row open the breaker. */
  readonly failures: number
  readonly probeMaxMs: number
  /** Without a health check: after this long with no success, one failing message is treated as bad and uses up its attempts. */
  readonly outageMaxMs: number
  readonly hasCheck: boolean
}

interface SuspectMessage {
  /** The logical time of the message's first failure that was not counted against its attempts. */
  tick: number
  /** The time of the message's first failure. */
  readonly sinceMs: number
  /** Whether another message or the health check succeeded between this message's failure and its current attempt. */
  hasHealthProof: boolean
  /**
   * When an outage ends, the waiting messages may overload the dependency again. So each gets one failure that doesn't count
   * against its attempts. True once this message has used that failure.
   */
  wasExcused: boolean
  /** Whether the message has failed while the handler's dependencies were known to be healthy. */
  isKnownBad: boolean
  isOverdue: boolean
}

const PROBE_BACKOFF_INITIAL_MS = 100
/** Probes prefer untried messages, because the failed ones may all be bad. One in this many probes prefers a failed message. */
const RETRY_PROBE_EVERY = 4
const PROBE_STRIDE_FACTOR = 4

export class CircuitBreaker {
  isOpen = false
  /**
   * The time from which `outageMaxMs` is counted. It is set when the breaker opens, and again each time that `outageMaxMs` runs
   * out and a failing message is treated as bad.
   */
  #outageSinceMs = 0
  readonly #config: BreakerConfig
  readonly #suspects = new WeakMap<object, SuspectMessage>()
  #tick = 0
  /**
   * The logical time at which the latest health proof started. A health proof is an attempt or health check that succeeded, and
   * so showed that there is no outage.
   */
  #healthProofTick = 0
  /** The logical time at which the latest successful attempt or health check ended. */
  #successTick = 0
  /** The logical time of the latest failure for which an outage has yet to be ruled out. */
  #suspectTick = 0
  /** The logical time of the latest failure of a message that is not known to be bad. */
  #unexplainedFailureTick = 0
  /**
   * The logical time of the latest start of a message that had never failed. If that attempt succeeds, it rules
   * out an outage.
   */
  #candidateTick = 0
  /** The logical time at which the breaker last left probe-only mode. */
  #recoveryTick = 0
  /** The number of consecutive failures. The next two fields hold the first one's logical time, and the failed tasks. */
  #failureStreak = 0
  #streakTick = 0
  readonly #streakTasks = new Set<Task>()
  /**
   * Whether normal processing is suspended, so that only occasional trial attempts (probes) may start. Stays false if the breaker
   * opened because the same few messages kept failing.
   */
  #isProbeOnly = false
  #probeCount = 0
  #probeAtMs = 0
  #isChecking = false

  constructor(config: BreakerConfig) {
    this.#config = config
  }

  /** The fraction of the scheduler's limits for normal use. The rest is reserved for attempts that test for an outage. */
  get capacityShare(): number {
    return this.#config.hasCheck ? 1 : 0.8
  }

  /** No attempt may start before this time. */
  get blockedUntilMs(): number {
    if (!this.#isProbeOnly) return -Infinity
    return this.#config.hasCheck ? Infinity : this.#probeAtMs
  }

  get prefersUntried(): boolean {
    return this.#isProbeOnly && this.#probeCount % RETRY_PROBE_EVERY !== RETRY_PROBE_EVERY - 1
  }

  /** How far ahead in the queue the next probe is picked. The distance grows, to get past a run of bad messages. */
  get probeStride(): number {
    return PROBE_STRIDE_FACTOR ** this.#probeCount
  }

  /** Whether an untried message should run now, to show whether the latest failure was an outage or a bad message. */
  get needsHealthProof(): boolean {
    return !this.#config.hasCheck && this.#suspectTick > this.#candidateTick
  }

  /** When to call the application's health check next; Infinity if no check is needed, or one is running. */
  get nextHealthCheckAtMs(): number {
    if (!this.#config.hasCheck || this.#isChecking) return Infinity
    return this.isOpen || this.#suspectTick > this.#healthProofTick ? this.#probeAtMs : Infinity
  }

  /** The minimum delay before a failed message is retried. Short in probe-only mode, where probes have their own backoff. */
  get retryWaitMs(): number {
    return this.#probeBackoffMs(this.#isProbeOnly ? 1 : Math.max(1, this.#failureStreak))
  }

  onStarted(task: Task, nowMs: number): void {
    task.startTick = ++this.#tick
    const suspect = this.#suspects.get(task.jobs[0]!.throttleKey)
    if (suspect === undefined) this.#candidateTick = this.#tick
    else suspect.hasHealthProof = this.#healthProofTick > suspect.tick
    // Schedule the next probe now, not when this probe ends, because this probe may hang.
    if (this.#isProbeOnly) this.#probeAtMs = nowMs + this.#probeBackoffMs(++this.#probeCount + 1)
  }

  onSucceeded({ startTick }: Task): void {
    if (!this.#config.hasCheck) this.#onHealthProof(startTick)
    else if (!this.isOpen) this.#endStreak()
  }

  /**
   * @param isOutage whether the error itself shows an outage. `outageMaxMs` then starts again.
   * @returns whether the failure counts against the task's attempts
   */
  onFailed(task: Task, nowMs: number, isOutage = false): boolean {
    if (isOutage) this.#outageSinceMs = nowMs
    const tick = ++this.#tick
    // A failed batch always uses up an attempt, even during an outage. At worst this splits the batch in two, and if one half
    // then succeeds, that shows that there is no outage.
    const isBatch = task.jobs.length > 1
    const isBadMessage = !isBatch && this.#recordMessageFailure(task.jobs[0]!, tick, nowMs)
    if (!isBadMessage && task.startTick > this.#successTick) this.#addToStreak(task, tick, nowMs)
    return isBatch || isBadMessage
  }

  /** @returns the health check's logical start time, to pass to `onChecked` */
  onCheckStarted(): number {
    this.#isChecking = true
    return ++this.#tick
  }

  onChecked(startTick: number, hasPassed: boolean, nowMs: number): void {
    this.#isChecking = false
    if (hasPassed) this.#onHealthProof(startTick)
    else this.isOpen = this.#isProbeOnly = true
    this.#probeAtMs = nowMs + this.#probeBackoffMs(hasPassed ? 1 : ++this.#probeCount)
  }

  #recordMessageFailure({ throttleKey }: Job, tick: number, nowMs: number): boolean {
    const suspect = this.#suspects.get(throttleKey) ?? {
      tick,
      sinceMs: nowMs,
      hasHealthProof: false,
      wasExcused: false,
      isKnownBad: false,
      isOverdue: false,
    }
    this.#suspects.set(throttleKey, suspect)
    const { hasCheck, outageMaxMs } = this.#config
    const failingMs = nowMs - Math.max(this.#outageSinceMs, suspect.sinceMs)
    if (!suspect.isOverdue && !hasCheck && this.isOpen && failingMs >= outageMaxMs) {
      suspect.isOverdue = true
      this.#outageSinceMs = nowMs
    }
    // Don't count a message's first failure after an outage has ended. The waiting messages all start at once, and may overload
    // the dependency again.
    const isExcused = suspect.hasHealthProof && !suspect.wasExcused && suspect.tick < this.#recoveryTick
    const hasHealthProof = suspect.hasHealthProof && !isExcused
    suspect.isKnownBad ||= hasHealthProof
    if (!suspect.isKnownBad) this.#unexplainedFailureTick = tick
    const isOnlySuspect = !hasCheck && this.#unexplainedFailureTick < this.#healthProofTick
    const countsAsAttempt = suspect.isOverdue || hasHealthProof || (suspect.isKnownBad && isOnlySuspect)
    if (isExcused) suspect.wasExcused = true
    if (suspect.hasHealthProof) suspect.tick = tick
    suspect.hasHealthProof = false
    if (suspect.tick > this.#healthProofTick) this.#suspectTick = tick
    return countsAsAttempt
  }

  #addToStreak(task: Task, tick: number, nowMs: number): void {
    const { failures, hasCheck } = this.#config
    if (this.#failureStreak++ === 0) this.#streakTick = tick
    if (this.#isProbeOnly) return
    this.#streakTasks.add(task)
    if (this.#failureStreak < failures) return
    if (!this.isOpen) this.#outageSinceMs = nowMs
    this.isOpen = true
    this.#isProbeOnly = this.#streakTasks.size >= failures
    if (this.#isProbeOnly && !hasCheck) this.#probeAtMs = nowMs + this.#probeBackoffMs(1)
  }

  #onHealthProof(startTick: number): void {
    this.#healthProofTick = Math.max(this.#healthProofTick, startTick)
    // The success of a slow attempt that started before the outage does not close the breaker.
    if (this.isOpen && startTick < this.#streakTick) return
    this.#endStreak()
    if (this.#isProbeOnly) this.#recoveryTick = this.#tick
    this.isOpen = this.#isProbeOnly = false
    this.#probeCount = 0
  }

  #endStreak(): void {
    this.#successTick = ++this.#tick
    if (this.#failureStreak > 0) this.#streakTasks.clear()
    this.#failureStreak = 0
  }

  #probeBackoffMs(step: number): number {
    return backoffMs({ initialMs: PROBE_BACKOFF_INITIAL_MS, maxMs: this.#config.probeMaxMs }, step)
  }
}
