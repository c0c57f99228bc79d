/** Applies a partition's `CrashGuard` to the due state entries of a stateful run: timers, windows and buffered records. */
import { MillraceError } from '@millrace/client'
import type { CrashGuard } from '@millrace/member'
import { createCrashError, withCrashError } from './message-job.ts'
import type { MessageJob } from './message-job.ts'

interface EntryGuardHost {
  /** Commits the guard's metadata before a store's first entry, and then wakes the partition. */
  readonly onFirstEntry: (store: number) => void
  /** @returns false if the partition is gone */
  readonly commit: () => Promise<boolean>
}

/** What a crash of the running attempt is counted against. */
export interface CrashBlame {
  readonly id: number
  /** Resolves when that is committed. Rejects with `HANDLER_CRASHED` if the entry has crashed the process too often. */
  moveTo(id: number): Promise<void>
}

const ALONE = 'only this entry was being handled'

export class EntryGuard {
  readonly #guard: CrashGuard
  readonly #host: EntryGuardHost

  constructor(guard: CrashGuard, host: EntryGuardHost) {
    this.#guard = guard
    this.#host = host
  }

  /** Whether an entry of the store may get a job now. The first call starts the commit that must come before. */
  mayStart(store: number): boolean {
    const phase = this.#guard.entries.phaseOf(store)
    if (phase === 'unused') this.#host.onFirstEntry(store)
    return phase === 'started' || phase === 'advanced'
  }

  prepare(job: MessageJob, store: number): void {
    job.isAlone = this.#guard.entries.isSearchingIn(store)
    if (job.isAlone && this.#guard.isFatal(job.crashId)) job.kind = withCrashError(job.kind, ALONE)
  }

  /**
   * For a job that runs alone. Moving the blame takes a commit, so only a job that has already been in a crash does that.
   * @returns null if a crash needs no finer blame than the job
   */
  blameFor({ crashId }: MessageJob, attempt: { readonly signal: AbortSignal }): CrashBlame | null {
    const guard = this.#guard
    // The count includes the running attempt.
    if (!guard.isFatal(crashId)) return null
    const blame = {
      id: crashId,
      moveTo: async (id: number): Promise<void> => {
        if (id === blame.id) return
        attempt.signal.throwIfAborted()
        // The records of a pack share one id, which stays fatal after the guilty one.
        if (id !== crashId && guard.isFatal(id)) {
          guard.onFatal(id)
          throw createCrashError(ALONE)
        }
        guard.moveBlame((blame.id = id))
        if (!(await this.#host.commit()))
          throw new MillraceError('PARTITION_LOST', 'the partition was given up')
        attempt.signal.throwIfAborted()
      },
    }
    return blame
  }
}
