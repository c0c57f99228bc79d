/** Turns an acquired record into a job: finds its origin, its failed attempts, its crashes and its own retry options. */
import { messageOf } from '@millrace/base'
import type { Offset, TimestampMs } from '@millrace/base'
import { MillraceError, partitionName } from '@millrace/client'
import type { Cluster } from '@millrace/client'
import { deliveryId, FATAL_CRASHES } from '@millrace/member'
import type { AcquisitionLock, DeliveryHistory } from '@millrace/member'
import { decodeJobRetry } from '@millrace/producer-client/scheduling'
import { Message } from '@millrace/reader'
import type { AcquiredRecord, MessageHeader } from '@millrace/reader'
import { messageId } from '../message-id.ts'
import type { JobHandling } from '../run/message-job.ts'
import { restoreMessage } from '../run/restore-message.ts'
import { withJobRetry } from '../run/run-settings.ts'
import { readRetriedJob } from './job-record.ts'
import type { RetriedJob } from './job-record.ts'
import type { QueueTopics } from './queue-topics.ts'
import { ShareJob } from './share-job.ts'

export interface JobReaderOptions {
  readonly cluster: Cluster
  readonly handling: JobHandling
  readonly topics: QueueTopics
  readonly history: DeliveryHistory
  readonly onSkipped: (job: ShareJob) => void
}

export interface ReadJob {
  readonly job: ShareJob
  /** Whether an earlier delivery has completed the job. */
  readonly isFinished: boolean
  readonly restore: () => ReturnType<typeof restoreMessage>
}

/** How many jobs the throttle recognizes when they return from storage. */
const THROTTLE_KEYS_MAX = 10_000

export class JobReader {
  readonly #options: JobReaderOptions
  readonly #throttleKeys = new Map<string, object>()

  constructor(options: JobReaderOptions) {
    this.#options = options
  }

  read(lock: AcquisitionLock, acquired: AcquiredRecord, nowMs: number): ReadJob {
    const { cluster, handling, topics, onSkipped } = this.#options
    const sourceTopic = topics.sourceOf(lock.partition.topic)
    const isRetry = sourceTopic !== lock.partition.topic
    const found = isRetry ? readRetriedJob(acquired.headers) : null
    const retried = found?.failure.origin.topic === sourceTopic ? found : null
    const { topic, partition } = retried?.failure.origin ?? lock.partition
    const { key, value } = handling.route.serdesOf(topic)
    const source = {
      warnings: cluster.warnings,
      topic,
      partition,
      key,
      value,
      get lost(): AbortSignal {
        return job.signal
      },
    }
    const record = retried === null ? acquired : toOriginalRecord(acquired, retried)
    const kind =
      isRetry && retried === null
        ? rejectForeignRecord(handling, lock)
        : this.#handlingOf(record.headers, topic)
    const job: ShareJob = new ShareJob(lock, acquired, kind, new Message(source, record), nowMs, onSkipped)
    if (retried !== null) this.#resume(job, retried)
    const isFinished = (retried !== null || lock.deliveryCount > 1) && this.#applyHistory(job)
    job.knownFailures = job.failures
    return { job, isFinished, restore: () => restoreMessage(cluster, source, record) }
  }

  /** Lets the throttle recognize the job if it returns to this worker. Otherwise no failure of a bad job would ever count. */
  remember({ message, throttleKey, kind }: ShareJob): void {
    if (kind.route.settings.throttle === null) return
    const id = messageId(message)
    this.#throttleKeys.delete(id)
    this.#throttleKeys.set(id, throttleKey)
    if (this.#throttleKeys.size > THROTTLE_KEYS_MAX)
      this.#throttleKeys.delete(this.#throttleKeys.keys().next().value!)
  }

  #handlingOf(headers: readonly MessageHeader[], topic: string): JobHandling {
    const { cluster, handling } = this.#options
    const { route } = handling
    try {
      const retry = headers.length === 0 ? null : decodeJobRetry(headers)
      if (retry === null) return handling
      return { ...handling, route: { ...route, settings: withJobRetry(route.settings, retry) } }
    } catch (error) {
      const text = `a job of topic ${topic} gets the worker's retry options, because ${messageOf(error)}`
      cluster.warnings.warn(`work:job-retry:${topic}`, text, { error })
      return handling
    }
  }

  #resume(job: ShareJob, { failure, progress }: RetriedJob): void {
    job.failures = failure.deliveryCount
    job.lastError = failure
    job.progress = progress
    // The writer's clock may be ahead of ours, so never wait longer than it meant to.
    const restMs = Math.min(progress.waitMs, progress.dueAt - this.#options.cluster.env.clock.wallMs())
    job.dueAtMs += Math.max(0, restMs)
    if (this.#throttleKeys.size > 0)
      job.earlierThrottleKey = this.#throttleKeys.get(messageId(job.message)) ?? null
  }

  /** @returns whether the job is finished */
  #applyHistory(job: ShareJob): boolean {
    const { cluster, history } = this.#options
    const recordId = job.lock.deliveryCount > 1 ? job.recordId : ''
    const own = Array.from({ length: job.lock.deliveryCount - 1 }, (_, at) => deliveryId(recordId, at + 1))
    const { failures, isFinished } = history.progressOf(own, cluster.env.clock.wallMs())
    const { crashes, kept } = history.judge([...job.progress.deliveries, ...own])
    job.failures = Math.max(job.failures, failures)
    job.crashes = crashes
    job.progress = { ...job.progress, deliveries: kept }
    if (crashes < FATAL_CRASHES) return isFinished
    const { message } = job
    const text = `the process has died, or blocked its event loop, ${crashes} times while its handler had the message at offset ${message.offset} of ${partitionName(message)}, the last time with no other suspect`
    job.kind = withProblem(job.kind, new MillraceError('HANDLER_CRASHED', text))
    return isFinished
  }
}

function toOriginalRecord(
  copy: AcquiredRecord,
  { failure, headers }: RetriedJob,
): Omit<AcquiredRecord, 'bytes'> {
  return {
    offset: failure.origin.offset as Offset,
    timestamp: (failure.timestamp ?? copy.timestamp) as TimestampMs,
    headers,
    keyBuffer: () => copy.keyBuffer(),
    keyLatin1: () => copy.keyLatin1(),
    valueBuffer: () => copy.valueBuffer(),
  }
}

function rejectForeignRecord(handling: JobHandling, { offset, partition }: AcquisitionLock): JobHandling {
  const text = `the record at offset ${offset} of ${partitionName(partition)} has no headers that name its origin. Only workers should write to this topic`
  return withProblem(handling, new MillraceError('NO_HANDLER', text))
}

function withProblem(handling: JobHandling, error: Error): JobHandling {
  return { ...handling, problem: { error, mayBeSkipped: true } }
}
