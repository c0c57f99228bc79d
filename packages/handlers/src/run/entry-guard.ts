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

export class EntryGuard {
  readonly #guard: CrashGuard
  readonly #host: EntryGuardHost

  constructor(guard: CrashGuard, host: EntryGuardHost) {
    this.#guard = guard
    this.#host = host
  }

  /** Whether an entry of the store may get a job now. */
  mayStart(store: number): boolean {
    const phase = this.#guard.entries.phaseOf(store)
    if (phase === 'unused') this.#host.onFirstEntry(store)
    return phase === 'started' || phase === 'advanced'
  }

  prepare(job: MessageJob, store: number): void {
    job.isAlone = this.#guard.entries.isSearchingIn(store)
    if (job.isAlone && this.#guard.isFatal(job.crashId)) job.kind = withCrashError(job.kind, 'it ran alone')
  }

  /** Handles an entry within an attempt that runs alone, so that a crash is blamed on the entry. @throws MillraceError */
  async runNested(id: number, handle: () => unknown): Promise<unknown> {
    const guard = this.#guard
    if (guard.isFatal(id)) {
      guard.onFatal(id)
      throw createCrashError('it ran alone')
    }
    guard.onNestedStart(id)
    try {
      if (await this.#host.commit()) return await handle()
      throw new MillraceError('PARTITION_LOST', 'the partition was given up')
    } finally {
      guard.onNestedEnd(id)
      await this.#host.commit()
    }
  }
}
