/** Handles and reports failed attempts: retries, moves the message to a retry or dead-letter topic, skips it, or stops. */
import { backoffMs, FAILURE_KIND, messageOf } from '@millrace/base'
import type { FailureKind } from '@millrace/base'
import { describeError, MillraceError, partitionName, SerdeError } from '@millrace/client'
import type { Cluster } from '@millrace/client'
import { chooseFailureAction } from '@millrace/member'
import type { Scheduler, FailureAction } from '@millrace/member'
import { Message } from '@millrace/reader'
import { HandlerError } from '../errors.ts'
import { retryTopic } from '../failures/topic-names.ts'
import { attemptNumber } from './attempts.ts'
import type { MessageTask, AttemptFailure, AttemptedJobs } from './attempts.ts'
import { formatFailureHint } from './failure-hints.ts'
import { outcomesOf } from './job-outcomes.ts'
import type { PlannedCopy, RetryWait } from './job-outcomes.ts'
import type { MessageJob } from './message-job.ts'
import type { RunThrottle } from './run-throttle.ts'

export interface FailedAttemptsOptions {
  readonly cluster: Cluster
  readonly group: string
  readonly scheduler: Scheduler<MessageJob>
  readonly throttle: RunThrottle | null
  /** Called once the scheduler has the result of a write to a retry or dead-letter topic. */
  readonly onCopyEnded: () => void
  readonly stop: (error: Error) => void
}

/** Warn after this many failures of one message, because its retries block later messages with the same key. */
const WARN_AFTER_FAILURES = 10

export class FailedAttempts {
  /** How many attempts have failed, and how many messages were then delayed, dead-lettered or skipped. */
  readonly counts = { failed: 0, delayed: 0, deadLettered: 0, skipped: 0 }
  readonly #options: FailedAttemptsOptions

  constructor(options: FailedAttemptsOptions) {
    this.#options = options
  }

  onAttemptFailed(task: MessageTask, { error, wasInterrupted, lacksRegistry }: AttemptFailure): void {
    const { cluster, scheduler } = this.#options
    for (const job of task.jobs) {
      // Reset the message for the next attempt, because the handler may have mutated the decoded value.
      job.message = Message.fresh(job.message)
      if (!wasInterrupted) job.failedAtMs ??= cluster.env.clock.monoMs()
    }
    if (wasInterrupted || task.jobs.every((job) => job.queue.isClosed || job.isWithdrawn))
      return scheduler.onSettled(task, { kind: 'again' })
    const { passOn } = task.jobs[0]!.kind
    if (passOn !== undefined) {
      const onStored = (): void =>
        cluster.warnings.warn(`run:pass:${passOn.failure.origin.topic}`, messageOf(error))
      return void this.#copyToTopic(task, { ...passOn, onStored }, error)
    }
    const failureKind = failureKindOf(error)
    if (failureKind === 'fatal') return this.#stopAt(task, error)
    if (lacksRegistry === true) {
      this.#warn(task, 'waits for the schema registry', error)
      return this.#retryWithoutPenalty(task, error, this.#retryAtMs(task))
    }
    const { throttle } = this.#options
    const isTransient =
      task.jobs[0]!.kind.problem === null && !(error instanceof SerdeError) && !isCrash(error)
    const requestedRetryAtMs = isTransient ? (throttle?.onRetryAfter(task, error) ?? null) : null
    if (requestedRetryAtMs !== null) return this.#retryWithoutPenalty(task, error, requestedRetryAtMs)
    const isRetriable = isTransient && this.#shouldRetry(task, error)
    if (isRetriable && throttle?.onFailed(task, error, failureKind === 'outage') === false)
      return this.#retryWithoutPenalty(task, error, this.#retryAtMs(task))
    const action = this.#chooseAction(task, isRetriable, error)
    this.#recordFailure(task, action.kind, error)
    this.#applyAction(task, action, error)
  }

  /** Called when a handler has returned after `postpone`, which uses up no attempt. */
  onPostponed(task: MessageTask, waitMs: number): void {
    const job = task.jobs[0]!
    job.message = Message.fresh(job.message)
    this.#wait(
      task,
      { kind: 'later', atMs: this.#options.cluster.env.clock.monoMs() + waitMs },
      'postponed',
      null,
    )
  }

  /**
   * Called when a topic rejects a transform's output after the handler has succeeded. Applies `onFailure` without retrying.
   * @returns the dead letter to write, or the error that stops the run
   */
  onRejected(tried: AttemptedJobs, error: unknown): PlannedCopy | 'nothing' | Error {
    const job = tried.jobs[0]!
    const { onFailure, deadLetterTopic } = job.kind.route.settings
    job.message = Message.fresh(job.message)
    this.#recordFailure(tried, onFailure, error)
    if (onFailure === 'stop') return createStopError(tried, error)
    if (onFailure === 'dead-letter') return this.#planCopy(tried, deadLetterTopic!, error)
    this.#recordSkip(tried, error)
    return 'nothing'
  }

  #recordFailure(task: AttemptedJobs, next: FailureAction['kind'], error: unknown): void {
    const { cluster, group } = this.#options
    const { topic, partition, offset } = task.jobs[0]!.message
    this.counts.failed++
    const details = { attempt: attemptNumber(task), messageCount: task.jobs.length, next }
    cluster.events.publish('handler-error', { group, topic, partition, offset, ...details, error })
  }

  #recordSkip(task: AttemptedJobs, error: unknown): void {
    this.counts.skipped++
    if (isCrash(error)) this.#warnOfCrashSkip(task, error)
    else this.#warn(task, 'is skipped', error)
  }

  /** Stops the run without committing the message, whatever `onFailure` is. */
  #stopAt(task: MessageTask, error: unknown): void {
    this.#recordFailure(task, 'stop', error)
    this.#options.scheduler.onSettled(task, { kind: 'abandon' })
    this.#options.stop(createJobError(task.jobs[0]!, describeFailure(task, error), error))
  }

  /** Handles a failure that is not the message's fault, and so uses up no attempt. */
  #retryWithoutPenalty(task: MessageTask, error: unknown, atMs: number): void {
    this.#recordFailure(task, 'retry', error)
    this.#wait(task, { kind: 'later', atMs }, 'backoff', error)
  }

  #wait(
    task: MessageTask,
    outcome: { readonly kind: 'retry' | 'later'; readonly atMs: number },
    cause: RetryWait['cause'],
    error: unknown,
  ): void {
    const job = task.jobs[0]!
    const onStored = (): void => void this.counts.delayed++
    this.#options.scheduler.onSettled(task, outcome)
    outcomesOf(job).onWaiting?.(job, { task, atMs: outcome.atMs, cause, error, onStored })
  }

  #retryAtMs({ jobs, failures }: MessageTask): number {
    const { cluster, throttle } = this.#options
    const waitMs = backoffMs(jobs[0]!.kind.route.settings.backoff, failures + 1, cluster.env.rng.u32())
    return cluster.env.clock.monoMs() + Math.max(waitMs, throttle?.core.breaker?.retryWaitMs ?? 0)
  }

  #chooseAction(task: MessageTask, isRetriable: boolean, error: unknown): FailureAction {
    const job = task.jobs[0]!
    const { route, problem } = job.kind
    const delayCount = job.delayCountAfter(task.failures + 1)
    const action = chooseFailureAction(route.settings, task, { isRetriable, delayCount })
    if (job.culprit !== null && action.kind !== 'retry')
      return { kind: action.kind !== 'stop' && job.reportFailure?.(error) === true ? 'retry' : 'stop' }
    return action.kind === 'skip' && problem?.mayBeSkipped === false ? { kind: 'stop' } : action
  }

  /** Calls the application's `retry.when`. Returns true if that throws, because a retry loses no data. */
  #shouldRetry(task: MessageTask, error: unknown): boolean {
    const { when } = task.jobs[0]!.kind.route.settings
    try {
      return when === undefined || Boolean(when(error))
    } catch (thrown) {
      const text = `retry.when has thrown, so the message is retried: ${describeError(thrown).message}`
      this.#options.cluster.warnings.warn('run:when', text, { error: thrown })
      return true
    }
  }

  #applyAction(task: MessageTask, action: FailureAction, error: unknown): void {
    const { cluster, scheduler, group, stop } = this.#options
    const { kind } = task.jobs[0]!
    const { deadLetterTopic } = kind.route.settings
    if (action.kind === 'skip' || action.kind === 'dead-letter') task.jobs[0]!.onGivenUp?.()
    switch (action.kind) {
      case 'retry':
        if (task.failures + 1 === WARN_AFTER_FAILURES) this.#warn(task, 'is still being retried', error)
        return this.#wait(task, { kind: 'retry', atMs: this.#retryAtMs(task) }, 'backoff', error)
      case 'halve':
        return scheduler.onSettled(task, { kind: 'halve' })
      case 'skip':
        this.#recordSkip(task, error)
        return scheduler.onSettled(task, { kind: 'finished' })
      case 'delay':
        if (outcomesOf(task.jobs[0]!).storesWaits === true && !hasDelayTopic(task.jobs[0]!, action.delayMs))
          return this.#wait(
            task,
            { kind: 'retry', atMs: cluster.env.clock.monoMs() + action.delayMs },
            'delay',
            error,
          )
        return void this.#copyToTopic(
          task,
          this.#planCopy(task, retryTopic(group, action.delayMs), error),
          error,
        )
      case 'dead-letter':
        return void this.#copyToTopic(task, this.#planCopy(task, deadLetterTopic!, error), error)
      case 'stop': {
        const failure = createStopError(task, error)
        scheduler.onSettled(task, { kind: 'abandon' })
        return stop(failure)
      }
    }
  }

  #planCopy(task: AttemptedJobs, to: string, error: unknown): PlannedCopy {
    const { cluster, group } = this.#options
    const job = task.jobs[0]!
    const { topic, partition, offset, timestamp } = job.message
    const isDead = to === job.kind.route.settings.deadLetterTopic
    const failure = {
      ...describeError(error),
      origin: { topic, partition, offset },
      timestamp,
      group,
      deliveryCount: attemptNumber(task),
      delayCount: job.delayCountAfter(task.failures + 1) + (isDead ? 0 : 1),
    }
    const onStored = (): void => {
      this.counts[isDead ? 'deadLettered' : 'delayed']++
      if (!isDead) return
      this.#warn(task, `is a dead letter in ${to}`, error)
      cluster.events.publish('dead-letter', { group, topic, partition, offset, deadLetterTopic: to, error })
    }
    return { to, failure, onStored }
  }

  async #copyToTopic(task: MessageTask, planned: PlannedCopy, error: unknown): Promise<void> {
    const { scheduler, onCopyEnded, stop } = this.#options
    const job = task.jobs[0]!
    scheduler.onSettled(task, { kind: 'copy' })
    try {
      await outcomesOf(job).copy(job, planned)
    } catch (cause) {
      // Stop the run only if it still owns the partition. Otherwise the next owner handles the message.
      const text = `${describeFailure(task, error)}. It can't be moved to another topic, because ${messageOf(cause)}`
      if (!job.queue.isClosed) stop(new HandlerError(job.message, text, cause))
      scheduler.onCopied(task, job.queue.isClosed)
      return onCopyEnded()
    }
    scheduler.onCopied(task, true)
    onCopyEnded()
  }

  /**
   * Logs a warning for every message that is skipped because it seemed to crash the process. The message may not be at fault,
   * because a kill from outside looks like a crash.
   */
  #warnOfCrashSkip(task: AttemptedJobs, error: Error): void {
    const { cluster, group } = this.#options
    const { topic, partition, offset } = task.jobs[0]!.message
    const name = partitionName({ topic, partition })
    const text = `group ${group}: the message at offset ${offset} of ${name} is skipped: ${error.message}. If the kills came from outside, the message is healthy: read it again with consumer.read. With onFailure: 'dead-letter', such a message is kept`
    cluster.warnings.warn(`run:blamed:${name}:${offset}`, text, { group, topic, partition, offset, error })
  }

  /** Logs a warning once per topic and outcome. The `handler-error` event reports every failure. */
  #warn(task: AttemptedJobs, what: string, error: unknown): void {
    const { cluster, group } = this.#options
    const { topic, partition, offset } = task.jobs[0]!.message
    const text = `group ${group}: the message at offset ${offset} of ${partitionName({ topic, partition })} ${what}: ${describeError(error).message}${formatFailureHint(task, error)}. Only the first such message of a topic is logged; the event handler-error reports all`
    cluster.warnings.warn(`run:${what}:${topic}`, text, { group, topic, partition, offset, error })
  }
}

/** Only the run's own delays have topics, not those of a single job. */
function hasDelayTopic({ kind }: MessageJob, delayMs: number): boolean {
  return kind.route.settings.copyTopics.some((topic) => topic.delayMs === delayMs)
}

function failureKindOf(error: unknown): FailureKind | undefined {
  return error instanceof MillraceError
    ? (error as { [FAILURE_KIND]?: FailureKind })[FAILURE_KIND]
    : undefined
}

function isCrash(error: unknown): error is MillraceError {
  return error instanceof MillraceError && error.code === 'HANDLER_CRASHED'
}

export function createJobError({ message, culprit }: MessageJob, what: string, cause: unknown): Error {
  if (culprit === null) return new HandlerError(message, what, cause)
  const text = `the run has stopped, because ${culprit} in partition ${message.partition} ${what}`
  return new MillraceError('TIMER_FAILED', text, false, cause)
}

function createStopError(task: AttemptedJobs, error: unknown): Error {
  const job = task.jobs[0]!
  const remedy =
    job.culprit === null
      ? "Fix the handler, or set onFailure to 'dead-letter' or 'skip'"
      : 'Fix the handler: the next run gets it again'
  return createJobError(job, `${describeFailure(task, error)}. ${remedy}`, error)
}

function describeFailure(task: AttemptedJobs, error: unknown): string {
  const count = attemptNumber(task)
  const tried =
    task.jobs[0]!.kind.problem === null
      ? `failed ${count === 1 ? 'once' : `${count} times`}`
      : "can't be handled"
  return `${tried}: ${describeError(error).message}${formatFailureHint(task, error)}`
}
