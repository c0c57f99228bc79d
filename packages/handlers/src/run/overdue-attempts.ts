/**
 * Deals with attempts that take about as long as `maxPollIntervalMs`. At that limit the member loses its partitions, and
 * their messages are redelivered. Without these rules, a slow message would be redelivered for ever, and a hanging one would
 * keep its member out of the group.
 *
 * - Shortly before the limit, the attempt is aborted. If the handler then throws, that is an ordinary failure.
 * - If it succeeds after its partition was lost, the run remembers that, and does not run the message again.
 * - If it has not ended after twice the limit, the run stops. The crash guard counts that as a crash.
 */
import { partitionName, TimeoutError } from '@millrace/client'
import type { Warnings } from '@millrace/client'
import type { PartitionQueue } from '@millrace/member'
import { HandlerError } from '../errors.ts'
import { messageId } from '../message-id.ts'
import type { Attempts, MessageTask } from './attempts.ts'
import type { AnyMessage } from './route.ts'

export interface OverdueOptions {
  readonly attempts: Attempts
  readonly maxPollIntervalMs: number
  readonly warnings: Warnings
  readonly stop: (error: Error) => void
}

const ABORT_FACTOR = 0.9
const STOP_FACTOR = 2
/** Bounds `#lateSuccesses`. An entry is never consumed if another member handles its message. */
const LATE_SUCCESSES_MAX = 1000

export class OverdueAttempts {
  readonly #options: OverdueOptions
  readonly #overdue = new Set<MessageTask>()
  /** The ids of the messages whose handler succeeded after the partition was lost, by partition and offset, oldest first. */
  readonly #lateSuccesses = new Map<string, string>()
  #hasStopped = false

  constructor(options: OverdueOptions) {
    this.#options = options
  }

  /** Aborts overdue attempts, and stops the run if one hangs. Must be called at least once per heartbeat interval. */
  check(nowMs: number): void {
    const { attempts, maxPollIntervalMs, warnings, stop } = this.#options
    for (const { task, startedMs } of attempts.startedBefore(nowMs - maxPollIntervalMs * ABORT_FACTOR)) {
      const { message, isLocked } = task.jobs[0]!
      if (isLocked) continue
      const remedy = `Pass the attempt's signal to slow calls, or raise the consumer's maxPollIntervalMs (${maxPollIntervalMs})`
      if (!this.#overdue.has(task)) {
        this.#overdue.add(task)
        const text = `the handler of the message at offset ${message.offset} of ${partitionName(message)} has run for nearly maxPollIntervalMs, and is aborted. ${remedy}`
        warnings.warn(`run:overdue:${partitionName(message)}:${message.offset}`, text)
        attempts.abortTask(task, new TimeoutError(text))
      } else if (nowMs - startedMs >= maxPollIntervalMs * STOP_FACTOR && !this.#hasStopped) {
        this.#hasStopped = true
        stop(
          new HandlerError(
            message,
            `has a handler that does not end, although it was aborted. ${remedy}`,
            undefined,
          ),
        )
      }
    }
  }

  hasOverdueIn(queue: PartitionQueue): boolean {
    return [...this.#overdue].some(({ jobs }) => jobs.some((job) => job.queue === queue))
  }

  onSettled(task: MessageTask, hasSucceeded: boolean): void {
    if (this.#overdue.size === 0 || !this.#overdue.delete(task) || !hasSucceeded) return
    for (const job of task.jobs) {
      if (job.queue.isClosed)
        this.#lateSuccesses.set(offsetKey(job.queue, job.offset), messageId(job.message))
      if (this.#lateSuccesses.size > LATE_SUCCESSES_MAX)
        this.#lateSuccesses.delete(this.#lateSuccesses.keys().next().value!)
    }
  }

  /** Returns whether this message's handler already succeeded after the partition was lost, and forgets that success. */
  takeLateSuccess(queue: PartitionQueue, offset: number, message: AnyMessage): boolean {
    if (this.#lateSuccesses.size === 0) return false
    const earlier = this.#lateSuccesses.get(offsetKey(queue, offset))
    this.#lateSuccesses.delete(offsetKey(queue, offset))
    // After a truncation, or in a topic that was created again, another record may have the same offset.
    return earlier !== undefined && earlier === messageId(message)
  }
}

function offsetKey(queue: PartitionQueue, offset: number): string {
  return `${queue.name}:${offset}`
}
