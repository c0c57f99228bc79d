/** The jobs with a crash that one worker has started. Applies the rules of `mayStartBeside`, and reports the starts of suspects. */
import { GRADUAL_CRASHES, mayStartBeside, SUSPECT_CRASHES } from '@millrace/member'
import type { ShareJob } from './share-job.ts'
import type { ShareOutcomes } from './share-outcomes.ts'

/** For this long after its start, a crash is blamed on the newest suspect alone. */
const STARTING_MS = 3000

export class CrashedJobs {
  readonly #outcomes: ShareOutcomes
  readonly #started = new Set<ShareJob>()
  #starting: ShareJob | null = null

  constructor(outcomes: ShareOutcomes) {
    this.#outcomes = outcomes
  }

  /** @returns `soon` if the job has room, but another suspect has only just started */
  tryAdd(job: ShareJob): 'added' | 'soon' | 'no-room' {
    const isSuspect = job.crashes >= SUSPECT_CRASHES
    const others = isSuspect ? [...this.#started].map(({ crashes }) => crashes) : []
    if (!mayStartBeside(job.crashes, others, job.kind.route.settings.concurrency)) return 'no-room'
    if (isSuspect && this.#starting !== null) return 'soon'
    this.#started.add(job)
    if (job.crashes === GRADUAL_CRASHES) this.#starting = job
    return 'added'
  }

  /** Resolves when a crash would count against the suspect. */
  announce(job: ShareJob): Promise<void> {
    return this.#outcomes.report(job, job === this.#starting ? 'starting' : 'started')
  }

  /** Lets the next suspect start once the newest has run for a while. */
  review(nowMs: number): void {
    if (this.#starting !== null && nowMs >= this.#starting.runningSinceMs + STARTING_MS) this.#endStart()
  }

  /** @param isCrash whether the job's lock was lost because the event loop was blocked @returns whether the job was started */
  delete(job: ShareJob, isCrash: boolean): boolean {
    if (job === this.#starting && isCrash) this.#starting = null
    else if (job === this.#starting) this.#endStart()
    return this.#started.delete(job)
  }

  #endStart(): void {
    void this.#outcomes.report(this.#starting!, 'started')
    this.#starting = null
  }
}
