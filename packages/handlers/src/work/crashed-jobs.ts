/** The jobs with a crash that one worker has started. Applies the rules of `mayStartBeside`, and reports the starts of suspects. */
import { getOrInsert } from '@millrace/base'
import { GRADUAL_CRASHES, mayStartBeside, SUSPECT_CRASHES } from '@millrace/member'
import type { ShareJob } from './share-job.ts'
import type { ShareOutcomes } from './share-outcomes.ts'

/** For this long after its start, a crash is blamed on the newest suspect alone. */
const STARTING_MS = 3000

const startedByProcess = new WeakMap<object, Set<ShareJob>>()

export class CrashedJobs {
  readonly #outcomes: ShareOutcomes
  readonly #started = new Set<ShareJob>()
  readonly #startedInProcess: Set<ShareJob>
  #starting: ShareJob | null = null

  /** @param process stands for the process, or for the simulated machine */
  constructor(outcomes: ShareOutcomes, process: object) {
    this.#startedInProcess = getOrInsert(startedByProcess, process, () => new Set())
    this.#outcomes = outcomes
  }

  /** @returns `soon` if the job has room, but another suspect has only just started */
  tryAdd(job: ShareJob): 'added' | 'soon' | 'no-room' {
    const isSuspect = job.crashes >= SUSPECT_CRASHES
    const crashesOf = (jobs: Set<ShareJob>): number[] =>
      isSuspect ? [...jobs].map(({ crashes }) => crashes) : []
    const { concurrency } = job.kind.route.settings
    if (
      !mayStartBeside(job.crashes, crashesOf(this.#started), concurrency, crashesOf(this.#startedInProcess))
    )
      return 'no-room'
    if (isSuspect && this.#starting !== null) return 'soon'
    this.#started.add(job)
    this.#startedInProcess.add(job)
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
    if (job.crashes === 0) return false
    this.#startedInProcess.delete(job)
    if (job === this.#starting && isCrash) this.#starting = null
    else if (job === this.#starting) this.#endStart()
    return this.#started.delete(job)
  }

  #endStart(): void {
    void this.#outcomes.report(this.#starting!, 'started')
    this.#starting = null
  }
}
