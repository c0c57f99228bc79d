/** What `Consumer.jobs` returns. It joins no group and acquires no record, so it needs no worker and disturbs none. */
import {
  custom,
  int,
  jobRetryTopic,
  mapConcurrent,
  oneOf,
  type OptionTable,
  required,
  sumField,
  text,
} from '@millrace/base'
import {
  BrokerError,
  CALL_OPTIONS,
  checkOptions,
  ConfigError,
  listOffsetsOfGroup,
  resolveOptions,
} from '@millrace/client'
import { withinScope } from '@millrace/client'
import type { CallOptions } from '@millrace/client'
import {
  DeadLetters,
  isQueuePaused,
  messageId,
  readFailure,
  readRetriedJob,
  setQueuePaused,
} from '@millrace/handlers'
import type { DeadLetterHost, Origin } from '@millrace/handlers'
import { type ConsumedTopic, parseSubscription } from '@millrace/reader'
import { type ListScheduledOptions, type ScheduledMessage, ScheduledMessages } from '@millrace/streams'
import { type DelayRange, findDelayRanges, readDelayRange } from './delay-topics.ts'
import { decodeJob, type Job, type JobState, type StoredJob } from './job.ts'
import { type RawRecord, selectRanges, UnfinishedRecords } from './unfinished-records.ts'

/** Options of `consumer.jobs`. */
export interface JobsOptions {
  /** The workers' share group. Default: the consumer's `group`. */
  readonly group?: string | undefined
}

const JOBS_OPTIONS = { group: text() } satisfies OptionTable<JobsOptions>

/** How many jobs a queue has in each state. */
export interface JobCounts {
  /**
   * The jobs and retries that are due, and that no worker has. It can be too high by the transaction markers and aborted records
   * in a partition's backlog: Millrace leaves out those in the first 256 KiB, and Apache Kafka none.
   */
  readonly waiting: number
  /** The jobs that workers hold. It is null on Apache Kafka, where they count as waiting. */
  readonly active: number | null
  /**
   * Scheduled jobs, and retries that are not due yet. While no worker runs, it is an estimate like `ScheduleStatus.count`.
   * If over 1,000 of the group's retries wait for `delaysMs`, this includes those of its other topics.
   */
  readonly delayed: number
  /** The dead letters that wait for a redrive. If the group has over 1,000, this includes those of its other topics. */
  readonly failed: number
}

/** Options of `Jobs.list`. */
export interface ListJobsOptions extends CallOptions {
  readonly state: 'waiting' | 'active' | 'delayed'
  /** The most jobs to return, up to 10,000. Default: 100. */
  readonly limit?: number | undefined
}

const LIMIT_MAX = 10_000

const LIST_JOBS_OPTIONS = {
  ...CALL_OPTIONS,
  state: required(
    custom(
      "'waiting', 'active' or 'delayed'. consumer.deadLetters() lists failed jobs",
      oneOf(['waiting', 'active', 'delayed']).accepts,
    ),
  ),
  limit: int(1, LIMIT_MAX, 100),
} satisfies OptionTable<ListJobsOptions>

/** The topics of a group share its dead-letter and delay topics. Up to this many records are read to tell whose they are. */
const READ_RECORDS_MAX = 1000
const SCHEDULE_ID_BYTES_MAX = 200
const CONCURRENT_READS_MAX = 4

/**
 * The jobs of one topic and share group, to count, list and pause. Get it from `consumer.jobs`. A result is no atomic snapshot: a
 * job that changes its state during a call can be missed, or counted twice. If ACLs hide the topic's scheduled jobs, calls leave them
 * out, with a warning.
 *
 * @example
 * ```ts
 * const jobs = consumer.jobs(emails)
 * const { waiting, active, delayed, failed } = await jobs.counts()
 * for (const { id, value } of await jobs.list({ state: 'active' })) console.log(id, value)
 * ```
 */
export class Jobs<Key = Buffer | null, Value = Buffer | null> {
  readonly topic: string
  readonly group: string
  readonly #host: DeadLetterHost
  readonly #serdes: ConsumedTopic<Key, Value>
  readonly #retryTopic: string

  /** @internal Use `Consumer.jobs`. @unpublished */
  constructor(host: DeadLetterHost, topic: string | ConsumedTopic<Key, Value>, options: JobsOptions) {
    checkOptions('jobs', JOBS_OPTIONS, options)
    const { group = host.options.group } = options
    if (group === undefined || group === '')
      throw new ConfigError("jobs belong to a group: consumer.jobs('emails', { group: 'mailer' })")
    const { serdes, pattern } = parseSubscription('jobs', topic)
    if (serdes.size !== 1 || pattern !== null)
      throw new ConfigError("jobs takes one topic: a name such as 'emails', or one from topic()")
    this.#host = host
    this.#serdes = [...serdes.values()][0]!
    this.topic = this.#serdes.name
    this.group = group
    this.#retryTopic = jobRetryTopic(group, this.topic)
  }

  /**
   * Lists the cluster's topics, and reads up to 1,000 dead letters and delayed retries each, but no waiting job. In a group that has
   * never run, all of the topic's records wait.
   */
  counts(options: CallOptions = {}): Promise<JobCounts> {
    return this.#call('counts', options, async (records, signal) => {
      const [described, schedules, inDelayTopics, failed] = await Promise.all([
        this.#forBothTopics((topic) => records.describe(topic, { rangesMax: 0 })),
        this.#forBothTopics((topic) =>
          this.#readSchedule(topic, 0, async (scheduled) => (await scheduled.status({ signal })).count),
        ),
        this.#countInDelayTopics(signal),
        this.#countFailed(signal),
      ])
      const partitions = described.flat()
      return {
        waiting: sumField(partitions, 'waiting'),
        active: partitions.reduce<number | null>(
          (sum, { active }) => (sum === null || active === null ? null : sum + active),
          0,
        ),
        delayed: schedules.reduce((sum, count) => sum + count, inDelayTopics),
        failed,
      }
    })
  }

  /**
   * Lists waiting and active jobs in the order in which they, or their retries, entered the queue. That reads about `limit`
   * records of each partition. Lists delayed jobs by due time, which reads all of them.
   *
   * Apache Kafka tells only where a partition's first unfinished job is. There, `waiting` lists the jobs from
   * that one on, with the state `unknown`.
   *
   * @throws MillraceError `UNSUPPORTED_VERSION` if those brokers may have active jobs to list
   * @throws ConfigError for invalid options
   */
  async list(options: ListJobsOptions): Promise<Job<Key, Value>[]> {
    const { limit } = resolveOptions('list', LIST_JOBS_OPTIONS, options)
    const { state, timeoutMs, signal: given } = options
    return await this.#call('list', { timeoutMs, signal: given }, async (records, signal) => {
      const stored = await (state === 'delayed'
        ? this.#listDelayed(limit, signal)
        : this.#listDue(records, state, limit))
      const jobs: Job<Key, Value>[] = []
      for (const job of stored) jobs.push(await decodeJob(this.#host.cluster, this.#serdes, job, signal))
      return jobs
    })
  }

  /**
   * Finds a job by its `attempt.id` or by `TOPIC/PARTITION/OFFSET`, or a scheduled job that was not sent yet by its schedule id.
   * Unless the job is still in its first delivery, this reads the queue's unfinished retries and its dead letters.
   *
   * @returns null if there is no such job, or it is finished
   */
  async get(id: string, options: CallOptions = {}): Promise<Job<Key, Value> | null> {
    if (typeof id !== 'string' || id === '')
      throw new ConfigError("get needs a job's id, such as 'emails/0/42'")
    return await this.#call('get', options, async (records, signal) => {
      const origin = this.#parseId(id)
      const sent = origin === null ? null : await this.#findSent(records, id, origin, signal)
      const mayBeScheduled = sent === null && Buffer.byteLength(id) <= SCHEDULE_ID_BYTES_MAX
      const [job = sent] = mayBeScheduled
        ? await this.#listScheduled(this.topic, { id, limit: 1, signal })
        : []
      return job && (await decodeJob(this.#host.cluster, this.#serdes, job, signal))
    })
  }

  /**
   * Stops all workers of the group from taking this topic's jobs and retries, until `resume`. Active jobs finish, and producers
   * can still add jobs. The pause is stored in the cluster, so it outlasts restarts.
   */
  pause(options: CallOptions = {}): Promise<void> {
    return this.#call('pause', options, (_, signal) =>
      setQueuePaused(this.#host, this.group, this.topic, true, signal),
    )
  }

  /** Ends a pause. It does nothing if the queue is not paused. */
  resume(options: CallOptions = {}): Promise<void> {
    return this.#call('resume', options, (_, signal) =>
      setQueuePaused(this.#host, this.group, this.topic, false, signal),
    )
  }

  /** Whether the whole queue is paused. A single worker's own `pause()` does not count. */
  isPaused(options: CallOptions = {}): Promise<boolean> {
    return this.#call('isPaused', options, (_, signal) =>
      isQueuePaused(this.#host, this.group, this.topic, signal),
    )
  }

  async #call<Result>(
    method: string,
    options: CallOptions,
    work: (records: UnfinishedRecords, signal: AbortSignal) => Promise<Result>,
  ): Promise<Result> {
    const { cluster } = this.#host
    checkOptions(method, CALL_OPTIONS, options)
    const createError = (): Error =>
      cluster.waits.createTimeoutError(
        `the queue ${this.topic} of group ${this.group} did not respond in time`,
      )
    return await withinScope(cluster.env, cluster.scope(options), createError, (signal) =>
      work(new UnfinishedRecords(this.#host, this.group, signal), signal),
    )
  }

  #forBothTopics<Result>(work: (topic: string) => Promise<Result>): Promise<Result[]> {
    return Promise.all([work(this.topic), work(this.#retryTopic)])
  }

  /** An application that schedules no jobs has no ACLs for that, and the broker won't tell it that there is no schedule topic. */
  async #readSchedule<Result>(
    topic: string,
    ifHidden: Result,
    read: (scheduled: ScheduledMessages) => Promise<Result>,
  ): Promise<Result> {
    try {
      return await read(new ScheduledMessages(this.#host, topic))
    } catch (error) {
      if (
        topic !== this.topic ||
        !(error instanceof BrokerError) ||
        error.code !== 'TOPIC_AUTHORIZATION_FAILED'
      )
        throw error
      this.#host.cluster.warnings.warn(
        `jobs:schedule:${topic}`,
        `jobs leaves out the scheduled jobs of ${topic}, if it has any: ${error.message}`,
      )
      return ifHidden
    }
  }

  #listScheduled(topic: string, query: ListScheduledOptions): Promise<StoredJob[]> {
    return this.#readSchedule(topic, [], async (scheduled) =>
      (await scheduled.list(query)).map((each) => this.#fromScheduled(topic, each)),
    )
  }

  async #countInDelayTopics(signal: AbortSignal): Promise<number> {
    const ranges = await findDelayRanges(this.#host, this.group, signal)
    const total = sumField(ranges, 'endOffset') - sumField(ranges, 'offset')
    return total > READ_RECORDS_MAX ? total : (await this.#readDelayTopics(ranges, Infinity, signal)).length
  }

  /** @param limit for each partition */
  async #readDelayTopics(
    ranges: readonly DelayRange[],
    limit: number,
    signal: AbortSignal,
    id?: string,
  ): Promise<StoredJob[]> {
    const jobs: StoredJob[] = []
    for (const range of ranges) {
      const countBefore = jobs.length
      for await (const record of readDelayRange(this.#host, range, this.topic, signal)) {
        const job = this.#fromRecord(record, 'delayed', readFailure(record.headers))
        if (id === undefined || hasId(job, id)) jobs.push({ ...job, dueAt: record.timestamp + range.delayMs })
        if (jobs.length - countBefore >= limit) break
      }
    }
    return jobs
  }

  async #countFailed(signal: AbortSignal): Promise<number> {
    const deadLetters = new DeadLetters(this.#host, { group: this.group })
    const { waiting = 0 } = (await deadLetters.count({ signal })) ?? {}
    if (waiting === 0 || waiting > READ_RECORDS_MAX) return waiting
    const offsets = await listOffsetsOfGroup(this.#host.cluster, this.group, {
      type: 'share',
      includeNegative: true,
      signal,
    })
    if (offsets.every(({ topic }) => topic === this.topic || topic === this.#retryTopic)) return waiting
    let count = 0
    for await (const { failure } of deadLetters.list({ signal }))
      if (failure.origin.topic === this.topic) count++
    return count
  }

  async #listDelayed(limit: number, signal: AbortSignal): Promise<StoredJob[]> {
    const listed = await this.#forBothTopics((topic) => this.#listScheduled(topic, { limit, signal }))
    const ranges = await findDelayRanges(this.#host, this.group, signal)
    return [...listed.flat(), ...(await this.#readDelayTopics(ranges, limit, signal))]
      .sort((one, other) => one.dueAt! - other.dueAt!)
      .slice(0, limit)
  }

  async #listDue(
    records: UnfinishedRecords,
    state: 'waiting' | 'active',
    limit: number,
  ): Promise<StoredJob[]> {
    const described = await this.#forBothTopics((topic) => records.describe(topic, { rangesMax: limit }))
    const partitions = described
      .flat()
      .map((partition, rank) => ({ ...selectRanges(partition, state), rank }))
    let oldest: { job: StoredJob; queuedAt: number; rank: number }[] = []
    await mapConcurrent(partitions, CONCURRENT_READS_MAX, async (partition) => {
      const found: typeof oldest = []
      // Producers choose the timestamps. Taking the greatest so far keeps a partition's jobs in the order of their delivery.
      let queuedAt = -Infinity
      for await (const [record, recordState] of records.read(partition)) {
        queuedAt = Math.max(queuedAt, record.timestamp)
        if (queuedAt > (oldest[limit - 1]?.queuedAt ?? Infinity)) break
        if (
          found.push({ job: this.#fromRecord(record, recordState), queuedAt, rank: partition.rank }) === limit
        )
          break
      }
      oldest = [...oldest, ...found]
        .sort((one, other) => one.queuedAt - other.queuedAt || one.rank - other.rank)
        .slice(0, limit)
    })
    return oldest.map(({ job }) => job)
  }

  #parseId(id: string): Origin | null {
    const [, topic, partition, offset] =
      /^([^/]+)\/(0|[1-9]\d{0,8})\/(0|[1-9]\d{0,14})(?:\/\w+)?$/.exec(id) ?? []
    return topic === this.topic ? { topic, partition: Number(partition), offset: Number(offset) } : null
  }

  /**
   * Searches in the order in which a job moves, because it is stored in its next place before it leaves the last one. A retry moves
   * both to and from the scheduler, so the retry topic is searched before and after it.
   */
  async #findSent(
    records: UnfinishedRecords,
    id: string,
    origin: Origin,
    signal: AbortSignal,
  ): Promise<StoredJob | null> {
    // A worker begins the schedule id of a retry with the job's partition and offset.
    const idPrefix = `${origin.partition}/${origin.offset}/`
    const searches = [
      () => this.#findFirstDelivery(records, origin),
      () => this.#findDueRetry(records, id),
      async () =>
        (await this.#listScheduled(this.#retryTopic, { idPrefix, signal })).find((job) => hasId(job, id)) ??
        null,
      () => this.#findInDelayTopics(id, signal),
      () => this.#findDueRetry(records, id),
      () => this.#findDeadLetter(id, signal),
    ]
    let unknown: StoredJob | null = null
    for (const search of searches) {
      const job = await search()
      if (job === null || !hasId(job, id)) continue
      if (job.state !== 'unknown') return job
      unknown = job
    }
    return unknown
  }

  async #findFirstDelivery(
    records: UnfinishedRecords,
    { partition: only, offset }: Origin,
  ): Promise<StoredJob | null> {
    const [partition] = await records.describe(this.topic, { rangesMax: 1, rangesFrom: offset, only })
    const range = partition?.ranges[0]
    if (partition === undefined || range?.firstOffset !== offset) return null
    for await (const [record, state] of records.read({
      ...partition,
      ranges: [{ ...range, endOffset: offset + 1 }],
    }))
      return this.#fromRecord(record, state)
    return null
  }

  async #findDueRetry(records: UnfinishedRecords, id: string): Promise<StoredJob | null> {
    let latest: StoredJob | null = null
    for (const partition of await records.describe(this.#retryTopic, {
      rangesMax: LIMIT_MAX,
    })) {
      for await (const [record, state] of records.read(partition)) {
        const job = this.#fromRecord(record, state)
        if (hasId(job, id) && (job.failure?.deliveryCount ?? 0) >= (latest?.failure?.deliveryCount ?? 0))
          latest = job
      }
    }
    return latest
  }

  async #findInDelayTopics(id: string, signal: AbortSignal): Promise<StoredJob | null> {
    const ranges = await findDelayRanges(this.#host, this.group, signal)
    return (await this.#readDelayTopics(ranges, 1, signal, id))[0] ?? null
  }

  async #findDeadLetter(id: string, signal: AbortSignal): Promise<StoredJob | null> {
    const deadLetters = new DeadLetters(this.#host, { group: this.group })
    if (!(await deadLetters.count({ signal }))?.waiting) return null
    for await (const record of deadLetters.list({ signal })) {
      const { failure, originalHeaders: headers } = record
      const job = this.#fromRecord(record, 'failed', { failure, headers })
      if (hasId(job, id)) return job
    }
    return null
  }

  /** Copies the bytes, because a view would keep a whole fetch response in memory. */
  #fromRecord(
    record: RawRecord,
    state: JobState,
    split = this.#splitHeaders(record.topic, record.headers),
  ): StoredJob {
    const { topic, partition, offset, raw } = record
    const copy = (bytes: Buffer | null): Buffer | null => bytes && Buffer.from(bytes)
    const { failure, headers } = split
    const origin = failure?.origin ?? { topic, partition, offset }
    const timestamp = failure?.timestamp ?? record.timestamp
    return {
      ...{ id: messageId({ ...origin, timestamp, raw, headers }), state, origin, failure },
      raw: { key: copy(raw.key), value: copy(raw.value) },
      headers: headers.map(({ key, value }) => ({ key, value: copy(value) })),
      timestamp,
      dueAt: null,
      schedule: null,
    }
  }

  #fromScheduled(
    topic: string,
    { id, dueAt, cron, everyMs, key, value, headers: all }: ScheduledMessage,
  ): StoredJob {
    const { failure, headers } = this.#splitHeaders(topic, all)
    const origin = failure?.origin ?? null
    const record = { raw: { key, value }, headers, timestamp: failure?.timestamp ?? dueAt }
    return {
      ...{
        id: origin === null ? id : messageId({ ...origin, ...record }),
        state: 'delayed',
        origin,
        failure,
      },
      ...record,
      dueAt,
      schedule: { topic, id, isRecurring: cron !== null || everyMs !== null },
    }
  }

  /** Failure headers in the queue's own topic belong to the job, which may be another group's dead letter. */
  #splitHeaders(topic: string, headers: StoredJob['headers']): Pick<StoredJob, 'failure' | 'headers'> {
    return (topic === this.topic ? null : readRetriedJob(headers)) ?? { failure: null, headers }
  }
}

/** @param id may lack its hash */
function hasId(job: StoredJob, id: string): boolean {
  return `${job.id}/`.startsWith(`${id}/`)
}
