/** The unfinished jobs of one order key: those that a task holds, and a queue of the later ones. */
import type { DueEntry } from '@millrace/base'

interface Queued<Job> {
  readonly index: number
  /** The next job that waits in the same key queue. */
  behind: Job | null
}

export class KeyQueue<Job extends Queued<Job>> implements DueEntry {
  /** The task that holds the key queue's oldest jobs. No other task gets a job of this key queue until these are finished. */
  holder: object | null = null
  heldCount = 0
  first: Job | null = null
  last: Job | null = null
  position = -1

  /** Orders the heap of free key queues. It is not a time: the key queue with the oldest job comes first. */
  get dueMs(): number {
    return this.first!.index
  }

  push(job: Job): void {
    if (this.last === null) this.first = job
    else this.last.behind = job
    this.last = job
  }

  shift(): Job {
    const job = this.first!
    this.first = job.behind
    if (this.first === null) this.last = null
    job.behind = null
    return job
  }
}
