/**
 * Removes files or directories after a delay. Each removal is independent: one that is due later, or fails, does not hold
 * up the others.
 *
 * Must not know: what the paths are, and how they are removed.
 */
import type { DiskError } from '@millrace/base'
import { catchDiskError } from './disk-step.ts'

interface DelayedRemoval {
  readonly path: string
  readonly dueMs: number
}

export class DelayedRemovals {
  readonly #remove: (path: string) => void
  #waiting: DelayedRemoval[] = []

  /** @param remove must tolerate a path that is already gone */
  constructor(remove: (path: string) => void) {
    this.#remove = remove
  }

  /** @param dueMs a time on the monotonic clock */
  add(path: string, dueMs: number): void {
    this.#waiting.push({ path, dueMs })
  }

  /** Tries all removals that are due. The next call retries those that failed. @throws the first DiskError */
  runDue(nowMs: number): void {
    let failure: DiskError | null = null
    const left: DelayedRemoval[] = []
    for (const removal of this.#waiting) {
      const isDue = removal.dueMs <= nowMs
      const error = isDue ? catchDiskError(() => this.#remove(removal.path)) : null
      if (!isDue || error !== null) left.push(removal)
      failure ??= error
    }
    this.#waiting = left
    if (failure !== null) throw failure
  }
}
