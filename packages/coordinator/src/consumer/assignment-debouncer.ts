/**
 * Debounces the target assignments of a large group. Each assignment writes a record per member, so a thousand joins must not
 * cause a thousand assignments. After an isolated change, the new assignment is computed at once. During a burst of changes, it
 * is postponed until the burst ends. A group of any size also waits for its configured assignment interval (KIP-1263).
 */

/** An assignment with fewer partitions and subscriptions than this is never postponed. */
const DEBOUNCE_WORK_MIN = 1000
const PAUSE_MS_PER_WORK = 0.05
const PAUSE_MS_MIN = 200
/** A steady stream of joins postpones an assignment for this long at most. */
const PAUSE_MS_MAX = 5000

export class AssignmentDebouncer {
  readonly #intervalMs: () => number
  #pauseMs = 0
  #computedAtMonoMs = -Infinity
  #nextMonoMs = -Infinity

  constructor(intervalMs: () => number) {
    this.#intervalMs = intervalMs
  }

  isDue(nowMonoMs: number): boolean {
    return nowMonoMs >= this.#dueMonoMs
  }

  /** Estimates the remaining wait. The longer members have been joining, the longer they are likely to continue. */
  expectedWaitMs(nowMonoMs: number): number {
    return this.isDue(nowMonoMs) ? 0 : this.#dueMonoMs - this.#computedAtMonoMs
  }

  onComputed(work: number, nowMonoMs: number): void {
    this.#pauseMs = work < DEBOUNCE_WORK_MIN ? 0 : Math.max(PAUSE_MS_MIN, work * PAUSE_MS_PER_WORK)
    this.#computedAtMonoMs = nowMonoMs
    this.postpone(nowMonoMs)
  }

  postpone(nowMonoMs: number): void {
    this.#nextMonoMs = Math.min(nowMonoMs + this.#pauseMs, this.#computedAtMonoMs + PAUSE_MS_MAX)
  }

  skipDelay(): void {
    this.#nextMonoMs = -Infinity
  }

  get #dueMonoMs(): number {
    if (this.#nextMonoMs === -Infinity) return -Infinity
    return Math.max(this.#nextMonoMs, this.#computedAtMonoMs + this.#intervalMs())
  }
}
