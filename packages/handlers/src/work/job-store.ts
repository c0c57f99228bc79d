/**
 * Stores a job for its next attempt, which the share group delivers from the job retry topic. A job that is not due for a while is a
 * scheduled message for that topic.
 */
import { jobRetryTopic, messageOf } from '@millrace/base'
import { delay } from '@millrace/client'
import type { Cluster } from '@millrace/client'
import type { RecordCopy } from '../failures/copy-writer.ts'
import type { FailureTopic } from '../failures/create-topics.ts'
import type { Failure } from '../failures/failure-headers.ts'
import { messageId } from '../message-id.ts'
import type { AnyMessage } from '../run/route.ts'
import type { RunTopics } from '../run/run-topics.ts'
import { retriedJobHeaders } from './job-record.ts'
import type { JobProgress } from './job-record.ts'

export interface JobStoreOptions {
  readonly cluster: Cluster
  readonly group: string
  readonly topics: RunTopics
  /** Called when a job has become a scheduled message for this topic. */
  readonly onScheduled: (topic: string) => void
}

export interface StoredJob {
  /** As it was in its original topic. */
  readonly message: AnyMessage
  readonly failures: number
  readonly lastError: Pick<Failure, 'message' | 'exception'>
  readonly progress: Pick<JobProgress, 'deliveries' | 'passes'>
}

export interface JobWait {
  readonly waitMs: number
  /** If not set, the job is delivered at once, and its next worker waits for the rest of the time. */
  readonly isScheduled: boolean
}

const START_OFFSET_POLL_MS = 200

export class JobStore {
  /** Whether the group reads a new topic from its beginning. Otherwise it would skip the jobs that are stored before its first fetch. */
  startsAtBeginning = true
  readonly #options: JobStoreOptions
  /** The ids of the retry topics in which the group has start offsets. */
  readonly #started = new Set<string>()

  constructor(options: JobStoreOptions) {
    this.#options = options
  }

  /**
   * Keeps trying during outages.
   * @returns the retry topic
   * @throws MillraceError `WRITE_FAILED` or `CREATE_FAILED`, or the signal's abort reason
   */
  async put(job: StoredJob, { waitMs, isScheduled }: JobWait, signal: AbortSignal): Promise<string> {
    const { cluster, group, topics } = this.#options
    const name = jobRetryTopic(group, job.message.topic)
    const topic: FailureTopic = { name, delayMs: 0, source: job.message.topic }
    const dueAt = Math.ceil(cluster.env.clock.wallMs() + waitMs)
    if (!this.startsAtBeginning)
      await topics.writeTo(topic, signal, () => this.#awaitStartOffsets(name, signal))
    if (isScheduled && (await this.#trySchedule(topic, job, waitMs, signal))) return name
    const wait = waitMs > 0 ? { dueAt, waitMs: Math.ceil(waitMs) } : NO_WAIT
    await topics.writeTo(topic, signal, (writer) => writer.write(name, this.#toRecord(job, wait), { signal }))
    return name
  }

  async #trySchedule(
    topic: FailureTopic,
    job: StoredJob,
    waitMs: number,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { cluster, topics, onScheduled } = this.#options
    const { clock } = cluster.env
    // If a crash repeats an attempt, the later retry replaces the earlier one. With the topic's name, the id could be too long.
    const id = messageId(job.message).slice(job.message.topic.length + 1)
    const dueAtMs = clock.monoMs() + waitMs
    try {
      await topics.writeTo(topic, signal, (writer) => {
        const delayMs = Math.max(0, dueAtMs - clock.monoMs())
        return writer.schedule(topic.name, this.#toRecord(job, NO_WAIT), { id, delayMs, signal })
      })
    } catch (error) {
      signal.throwIfAborted()
      const text = `a job of topic ${job.message.topic} waits for its retry in a worker, because it can't be scheduled: ${messageOf(error)}`
      cluster.warnings.warn(`work:schedule:${topic.name}`, text, { error })
      return false
    }
    onScheduled(topic.name)
    return true
  }

  async #awaitStartOffsets(name: string, signal: AbortSignal): Promise<void> {
    const { cluster, group, topics } = this.#options
    const { topicId, partitions } = await cluster.topic(name, cluster.scope({ signal }))
    while (!this.#started.has(topicId)) {
      const offsets = await topics.admin.listGroupOffsets(group, { type: 'share', signal })
      if (offsets.filter(({ topic }) => topic === name).length >= partitions.length)
        this.#started.add(topicId)
      else await delay(cluster.env.timers, START_OFFSET_POLL_MS, signal)
    }
  }

  #toRecord({ message, failures, lastError, progress }: StoredJob, wait: typeof NO_WAIT): RecordCopy {
    const { topic, partition, offset, timestamp } = message
    const failure = {
      ...lastError,
      stacktrace: '',
      origin: { topic, partition, offset },
      timestamp,
      group: this.#options.group,
      deliveryCount: failures,
      delayCount: 0,
    }
    const headers = retriedJobHeaders({
      failure,
      headers: [...message.headers],
      progress: { ...progress, ...wait },
    })
    return { ...message.raw, headers, partition }
  }
}

const NO_WAIT = { dueAt: 0, waitMs: 0 }
