/** A message as the scheduler sees it, from its admission until it is finished. */
import type { DueEntry } from '@millrace/base'
import type { Line } from './line.ts'

export type OrderKey = string | number

export class Job<Kind extends object = object> {
  readonly offset: number
  /** Jobs of one partition with the same key run one after another; null if the job may run beside any other. */
  readonly key: OrderKey | null
  /** About how much memory its message takes. */
  readonly bytes: number
  /** Only jobs of the same kind share a task. */
  readonly kind: Kind
  /** Whether nothing else may run beside it, because it may be what kills the process. */
  isAlone = false

  /** The remaining fields belong to the job's `Line`. */
  line!: Line
  /** Counts the line's jobs. Unlike an offset, it has no gaps and never goes back. */
  index = -1
  /** Its neighbours among the line's unfinished jobs. */
  before: Job | null = null
  after: Job | null = null
  lane: Lane | null = null
  /** The next job that waits in the same lane. */
  behind: Job | null = null

  constructor(offset: number, key: OrderKey | null, bytes: number, kind: Kind) {
    this.offset = offset
    this.key = key
    this.bytes = bytes
    this.kind = kind
  }
}

/** The unfinished jobs of one order key: those that a task holds, and a queue of the later ones. */
export class Lane implements DueEntry {
  /** The task that holds the lane's oldest jobs. No other task gets a job of this lane until these are finished. */
  holder: object | null = null
  heldCount = 0
  first: Job | null = null
  last: Job | null = null
  position = -1

  /** Orders the heap of free lanes. It is not a time: the lane with the oldest job comes first. */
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
