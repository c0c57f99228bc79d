/**
 * The transform without state: buffers the handler's output, retries and dead letters until a transaction commits them. It needs no
 * stream tasks, because each partition commits alone. So it can also read patterns and retry topics.
 *
 * A retry topic gets its watermark from the topics that feed it. So a message that waits for a retry holds the output's watermark.
 */
import { messageOf } from '@millrace/base'
import type { Cluster } from '@millrace/client'
import {
  AttemptOutput,
  CommitUnit,
  HandlerError,
  PartitionFeed,
  QueuedJobs,
  retryTopic,
  TransformCommits,
} from '@millrace/handlers'
import type {
  FailureRecord,
  FeedHost,
  MessageJob,
  OutcomeSink,
  OutcomeSinkHost,
  OutputRecord,
  OutputSource,
} from '@millrace/handlers'
import type {
  PartitionOutcomes,
  PendingCommit,
  Route,
  RunningAttempt,
  TransformSettings,
  WatermarkStatus,
} from '@millrace/handlers'
import { formatCommitMetadata, parseCommitMetadata } from '@millrace/protocol'
import type { CommitMetadata } from '@millrace/protocol'
import type { AssignedPartitionInit, PartitionCursor } from '@millrace/reader'
import { NEW_CLOCK } from '../core/input-clock.ts'
import type { TransformHandler } from '../state-options.ts'
import { EventTime } from '../time/event-time.ts'
import { LISTED_TOPICS_MAX, OutputTime, StageOutput } from '../time/stage-output.ts'
import type { TimeSettings } from '../time/time-settings.ts'
import { TimedJob } from '../time/timed-input.ts'
import type { TimedInput } from '../time/timed-input.ts'
import { encodeFailureRecord } from './job-results.ts'

export class StatelessSink implements OutcomeSink {
  readonly commits: TransformCommits
  readonly host: OutcomeSinkHost
  readonly time: EventTime
  readonly stage: StageOutput
  readonly partitions = new Set<TransformPartition>()

  constructor(host: OutcomeSinkHost, route: Route, settings: TransformSettings & TimeSettings) {
    const topics = [
      ...new Set([
        ...route.topics,
        ...route.settings.delaysMs.map((delayMs) => retryTopic(host.group, delayMs)),
      ]),
    ]
    const isListed = route.pattern === null && topics.length <= LISTED_TOPICS_MAX
    this.host = host
    this.time = new EventTime(host, settings, route.topics, !settings.timeHeader)
    this.stage = new StageOutput(host.group, settings, isListed ? topics : null, [])
    this.commits = new TransformCommits(host, settings, {
      isStatic: false,
      check: null,
      onCommitted: this.time.onCommitted,
      wallMs: this.time.wallMs,
      onShortMetadata: () => this.stage.omitTimeHeader(),
    })
  }

  get uncommittedCount(): number {
    return this.commits.ledger.size
  }

  get failingMs(): number {
    return this.commits.failingMs
  }

  prepare(): Promise<void> {
    if (this.stage.settings.timeHeader) this.time.start()
    return Promise.resolve()
  }

  open(start: AssignedPartitionInit, feeds: FeedHost, delayMs: number | null): PartitionFeed {
    const partition = new TransformPartition(this, start, feeds, delayMs)
    this.partitions.add(partition)
    this.commits.onStart(start.cursor, partition)
    return partition.feed
  }

  watermark(): WatermarkStatus | null {
    return this.time.status()
  }

  onStep(): void {
    // After a log truncation, output buffered beyond the position can't be committed. Drop it and reread the partition.
    for (const { cursors, highestOffset } of this.partitions)
      if (cursors[0].position >= 0 && cursors[0].position <= highestOffset) this.host.reread(cursors)
  }

  close(): Promise<void> {
    this.time.close()
    return this.commits.close()
  }
}

class TransformJob extends TimedJob {
  /** What the running attempt has sent. */
  output: AttemptOutput | null = null
  readonly #cluster: Cluster
  readonly #input: TimedInput

  constructor(cluster: Cluster, input: TimedInput, ...args: ConstructorParameters<typeof MessageJob>) {
    super(...args)
    this.#cluster = cluster
    this.#input = input
  }

  override callHandler(attempt: RunningAttempt): unknown {
    const handler = this.kind.route.handler as unknown as TransformHandler<unknown, unknown>
    const time = new OutputTime(
      this.#input.options.stage,
      this.taskWatermarkMs,
      this.timeMs,
      this.watermarkMs,
    )
    attempt.time = this.timeMs === -Infinity ? this.message.timestamp : this.timeMs
    this.output = new AttemptOutput(this.#cluster, attempt, time)
    return this.output.collect((output) => handler(this.message, output, attempt))
  }

  override onGivenUp(): void {
    this.#input.onGivenUp(this)
  }
}

class TransformPartition extends CommitUnit {
  readonly cursors: readonly [PartitionCursor]
  readonly feed: PartitionFeed<TransformJob>
  readonly #sink: StatelessSink
  readonly #route: Route
  readonly #jobs: QueuedJobs<TransformJob>
  readonly #input: TimedInput
  /** False for the topic of redriven messages, and for a retry topic whose sources can't be listed. */
  readonly #holdsWatermark: boolean
  #metadata: CommitMetadata = {}

  constructor(sink: StatelessSink, start: AssignedPartitionInit, feeds: FeedHost, delayMs: number | null) {
    super()
    const { stage, time, host } = sink
    const { cursor, metadata } = start
    const queue = feeds.addQueue(cursor.name, { next: () => this.#next() })
    const feeding = stage.inputTopics?.slice(0, Math.max(0, stage.inputTopics.indexOf(cursor.topic))) ?? []
    this.cursors = [cursor]
    this.#sink = sink
    this.#route = feeds.treatment.route
    this.#jobs = new QueuedJobs(queue, (...args) => new TransformJob(host.cluster, this.#input, ...args))
    this.feed = new PartitionFeed(start, this.#jobs, this.#createOutcomes(), delayMs, feeds)
    this.#input = time.addInput({
      feed: this.feed,
      stage,
      start: metadata.watermark ?? NEW_CLOCK,
      time: stage.settings.time,
      isTable: false,
      fedBy: delayMs === null ? null : { topics: feeding },
      needsTime: false,
      lagMs: 0,
      sharesDelay: () => true,
    })
    this.#holdsWatermark = stage.settings.timeHeader && (delayMs === null || feeding.length > 0)
    if (!this.#holdsWatermark) time.removeInput(this.#input)
    if (delayMs === null) stage.addOutputs(metadata.watermark?.outputs ?? [])
  }

  /** A capped offset loses the leader epoch, the crash guard's metadata and the watermark of the requested one. */
  begin(requested: Parameters<CommitUnit['begin']>[0]): PendingCommit {
    const fields = { ...parseCommitMetadata(requested.metadata), step: undefined }
    if (this.#sink.commits.hasShortMetadata) fields.watermark = fields.known = undefined
    const whole = { ...requested, signal: this.feed.lost, metadata: formatCommitMetadata(fields) }
    const part: PendingCommit['part'] = (_entries, endOffset) => {
      if (requested.offset <= endOffset) return { offsets: [whole] }
      const watermark = fields.watermark && {
        ...fields.watermark,
        outputMs: -Infinity,
        inputMs: -Infinity,
        producerMs: -Infinity,
      }
      const metadata = formatCommitMetadata({ topic: fields.topic, watermark })
      return { offsets: [{ ...whole, offset: endOffset, leaderEpoch: -1, metadata }] }
    }
    return { account: this, endOffset: requested.offset, part }
  }

  #next(): TransformJob | 'finished' | null {
    const job = this.feed.next()
    if (job === null || job === 'finished') return job
    const input = this.#input
    const earlierMs = input.clock.watermarkMs
    input.read(job)
    try {
      // A retry topic may hold the messages of another run, for which this run's `time` is not meant.
      if (job.kind.route !== this.#route) job.timeMs = job.message.timestamp
      else if (job.kind.problem === null) input.extractTime(job, false)
    } catch (error) {
      job.kind = { ...job.kind, problem: { error, mayBeSkipped: true } }
    }
    input.admit(job)
    if (this.#sink.time.knowsWriters)
      job.taskWatermarkMs = this.#holdsWatermark ? Math.min(earlierMs, input.clock.watermarkMs) : Infinity
    return job
  }

  /** Cached, because each change causes a commit. */
  #metadataAt(offset: number): CommitMetadata {
    const { time, stage } = this.#sink
    const { clock, report } = this.#input
    const step = `${offset},${report},${stage.outputs.length},${time.knowsWriters}`
    if (step === this.#metadata.step || !this.#holdsWatermark) return this.#metadata
    const { first } = this.#jobs
    const limitMs = this.stopOffset === Infinity ? Infinity : -Infinity
    const inputMs = time.knowsWriters
      ? Math.min(limitMs, clock.watermarkMs, first?.taskWatermarkMs ?? Infinity)
      : -Infinity
    const producerMs = Math.min(limitMs, clock.producers.trustedMs, first?.taskWatermarkMs ?? Infinity)
    return (this.#metadata = {
      step,
      watermark: time.describe(this.#input, { outputMs: inputMs, inputMs, producerMs }),
    })
  }

  #createOutcomes(): PartitionOutcomes<TransformJob> {
    const { commits, host, time, partitions } = this.#sink
    const { ledger } = commits
    return {
      hasRoom: (job) =>
        job === undefined
          ? !ledger.isFull(this)
          : !ledger.shouldWaitForCommit(this, job.offset, job === this.#jobs.first),
      stopOffset: () => this.stopOffset,
      metadataAt: (offset) => this.#metadataAt(offset),
      onFinished: (job, failures) => {
        const { records } = job.output!
        job.output = null
        if (records.length > 0) this.#addOutput(job, failures, records, null)
      },
      copy: async (job, planned) => {
        const copy = await encodeFailureRecord(host, job, planned, this.feed.lost)
        job.output = null
        this.#addOutput(job, 0, [copy.whole], copy)
      },
      onDrop: () => {
        partitions.delete(this)
        time.removeInput(this.#input)
        commits.onDrop(this)
      },
    }
  }

  #addOutput(
    job: TransformJob,
    failures: number,
    records: readonly OutputRecord[],
    copy: FailureRecord | null,
  ): void {
    const { commits, host } = this.#sink
    const bytes = records.reduce((sum, record) => sum + record.bytes, job.bytes)
    const errorAt = (what: string, cause: unknown): Error => new HandlerError(job.message, what, cause)
    const onRejected: OutputSource['onRejected'] = async (error) => {
      const next = host.onRejected({ jobs: [job], failures }, error)
      if (next === 'nothing' || next instanceof Error) return next
      return await encodeFailureRecord(host, job, next, this.feed.lost).catch((cause: unknown) =>
        errorAt(
          `has failed: ${messageOf(error)}. It can't be moved to another topic, because ${messageOf(cause)}`,
          cause,
        ),
      )
    }
    commits.ledger.add({
      account: this,
      source: { errorAt, onRejected },
      offset: job.offset,
      bytes,
      records,
      copy,
    })
  }
}
