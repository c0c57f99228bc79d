/** A message in the scheduler, with its handler and its order key. */
import { ConfigError, MillraceError } from '@millrace/client'
import { Job } from '@millrace/member'
import type { JobSource, OrderKey } from '@millrace/member'
import { Message } from '@millrace/reader'
import type { MessageHeader } from '@millrace/reader'
import type { Failure } from '../failures/failure-headers.ts'
import type { AnyMessage, Route } from './route.ts'
import type { RunSettings } from './run-settings.ts'
import type { RunningAttempt } from './running-attempt.ts'

/** A copy of a message, for a retry or dead-letter topic. */
export interface CopyPlan {
  readonly to: string
  readonly failure: Failure
  /** The destination partition. Default: the message's partition. */
  readonly partition?: number
  /** Headers to insert after the message's own headers and before the failure headers. */
  readonly headers?: readonly MessageHeader[]
}

/** How a job is handled. Jobs share a batch only if they have the same `JobHandling` object. */
export interface JobHandling {
  readonly route: Route
  /** How many retry topics the message has passed. */
  readonly delayCount: number
  /** If set, the handler does not get the message, which goes straight to `onFailure` with this error. */
  readonly problem: { readonly error: unknown; readonly mayBeSkipped: boolean } | null
  /** Set if the handler already succeeded on this message after the partition was lost. The handler is not called again. */
  readonly hasSucceeded?: true
  /** Set if the message may have crashed the process, and must run alone. */
  readonly isSuspect?: true
  /** The record that forwards the message to another member. If set, `problem` does not count as a failure. */
  readonly passOn?: CopyPlan
}

/** The approximate heap overhead of a job and its message, which far exceeds the size of a small record. */
const OVERHEAD_BYTES = 300

export class MessageJob extends Job<JobHandling> {
  /** The message as it was in its original topic, even if it comes from a retry topic. */
  message: AnyMessage
  /** The partition that the job comes from. Set right after construction. */
  feed!: JobSource
  /** False for the jobs that a stateful run creates internally. They are not counted or traced. */
  isMessage = true
  /** How many attempts failed before the message went to a retry topic. */
  deliveryCount = 0
  /** When the job first failed, on the monotonic clock; null if it has not failed. */
  failedAtMs: number | null = null
  /** The wait that the latest attempt has asked for with `postpone`. */
  postponedMs: number | null = null

  constructor(offset: number, key: OrderKey | null, bytes: number, kind: JobHandling, message: AnyMessage) {
    super(offset, key, bytes + OVERHEAD_BYTES, kind)
    this.message = message
  }

  /**
   * Describes the job's work for an error message, if that work is not a message but, for example, a timer. Such work can't be
   * skipped or dead-lettered. Null if the job handles a message.
   */
  get culprit(): string | null {
    return null
  }

  /** What the crash guard counts the job's crashes under. */
  get crashId(): number {
    return this.offset
  }

  /** Whether this member holds the job by a lock on its record, and not by the assignment of its partition. */
  get isLocked(): boolean {
    return false
  }

  /** Whether the job must not run any more, because this member has lost or returned the lock on its record. */
  get isWithdrawn(): boolean {
    return false
  }

  /** How many of `retry.delaysMs` the message has had, given the failures of its task including the latest. */
  delayCountAfter(_failures: number): number {
    return this.kind.delayCount
  }

  /** Runs one attempt of a job that is not part of a batch. */
  callHandler(attempt: RunningAttempt): unknown {
    const { handler } = this.kind.route
    return handler(this.message as never, attempt as never)
  }

  /** Called when the handler has ended, or is abandoned. */
  onAttemptEnded?(): void

  /** Called when the message is skipped or becomes a dead letter. */
  onGivenUp?(): void

  /** For a job with a `culprit`: asks that its next attempt only reports the failed work. @returns whether that is possible */
  reportFailure?(error: unknown): boolean

  /** The batch size is per job, because a message from a retry topic may go to another run's handler. */
  override get batchSize(): number {
    return this.kind.route.settings.batchSize
  }
}

/** @throws if the application's `order` function throws, or returns undefined or an object other than a Buffer */
export function orderKey(order: RunSettings['order'], message: AnyMessage): OrderKey | null {
  if (order === 'key') return Message.keyBytes(message)
  if (typeof order !== 'function') return null
  const key: unknown = order(message)
  if (key === null || typeof key === 'string' || typeof key === 'number') return key
  if (typeof key === 'bigint' || typeof key === 'boolean') return String(key)
  if (Buffer.isBuffer(key)) return key.toString('latin1')
  // Reject objects: they compare by identity, so no two messages would share a key and nothing would be ordered.
  const what = key === undefined ? 'undefined' : 'an object'
  throw new ConfigError(
    `the function in order has returned ${what}: return a string, a number, or null for no order`,
  )
}

export function withCrashError(handling: JobHandling, during: string): JobHandling {
  return { ...handling, problem: { error: createCrashError(during), mayBeSkipped: true } }
}

export function createCrashError(during: string): MillraceError {
  return new MillraceError('HANDLER_CRASHED', `the process has died or hung twice while ${during}`)
}
