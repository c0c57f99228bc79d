/**
 * One input partition with its event time: reads each message's time, and drives the partition's `InputClock`.
 *
 * Invariant: `read` and `admit` alternate, so each record is judged against all records before it.
 */
import { MillraceError, partitionName } from '@millrace/client'
import { MessageJob, parseTimeHeader, TIME_HEADER } from '@millrace/handlers'
import type { AnyMessage, PartitionFeed } from '@millrace/handlers'
import { topicHash } from '@millrace/protocol'
import type { WatermarkReason } from '@millrace/protocol'
import { Message } from '@millrace/reader'
import type { ReadProgress } from '../core/hold-timer.ts'
import { IdleDetector } from '../core/idle-detector.ts'
import { InputClock } from '../core/input-clock.ts'
import type { ClockSettings, ClockStart, NewestRecord, WriterStamp } from '../core/input-clock.ts'
import type { InputSummary } from '../core/input-summary.ts'
import { IDLE_MS_DEFAULT } from '../core/producer-clock.ts'
import type { ReferenceClock } from '../core/reference-clock.ts'
import { TimestampLookahead } from '../core/timestamp-lookahead.ts'
import { WriterStates } from '../core/writer-state.ts'
import { toTimestampMs } from '../steps/option-checks.ts'
import type { StageOutput } from './stage-output.ts'
import type { TimeSource } from './time-settings.ts'

export class TimedJob extends MessageJob {
  /** The message's event time; −Infinity if it has none. */
  timeMs = -Infinity
  /** The watermark of the message's source, which decides whether the message is late. */
  watermarkMs = -Infinity
  /** The watermark of the job's partition or task just before the job. It applies for as long as the job is unfinished. */
  taskWatermarkMs = -Infinity
  /** Set if a run has written the message. */
  stamp: WriterStamp | null = null
  /** An `unproven` time is a jump whose following records are not fetched yet. `ignored` and `future` messages don't reach the clock. */
  trust: 'trusted' | 'unproven' | 'suspect' | 'ignored' | 'future' = 'ignored'
}

export interface TimedInputOptions extends TimeSource, Pick<ClockSettings, 'confirmsDelay'> {
  readonly feed: PartitionFeed
  readonly stage: StageOutput
  readonly start: ClockStart
  /** For a repartition or retry topic: the group's own input topics that feed it. Null for other topics. */
  readonly fedBy: { readonly topics: readonly string[] | null } | null
  /** Whether the run has windows, timers or buffers that wait for the watermark. */
  readonly needsTime: boolean
  /** How far the watermark of the stage's output is behind that of its input. */
  readonly lagMs: number
  /** Whether an idle partition may use the delay of the topic's newest record, instead of its own. */
  readonly sharesDelay: () => boolean
}

/** What all inputs of a run share. */
export interface TimeHost {
  readonly reference: ReferenceClock
  readonly summary: InputSummary
  /** How long a fetch response counts as evidence that a partition has no more records. */
  readonly freshMs: number
  /** Reads the clocks now, instead of at the next tick. */
  refreshClocks(): void
  /** Called for each admitted message. */
  onActivity(): void
}

/** How many messages, and how many bytes of them, may contradict a jump in time. */
const LOOKAHEAD_MESSAGES = 1000
const LOOKAHEAD_BYTES = 1024 * 1024
const SHORT_LOOKAHEAD_MESSAGES = 8
/** A writer's time is unrelated if it stays this far behind. */
const UNRELATED_MS = 3_600_000
/** How long a topic without records is not idle, while a run may turn out to be its writer. */
const FIRST_RECORD_WAIT_MS = 60_000

export class TimedInput {
  readonly options: TimedInputOptions
  readonly clock: InputClock
  readonly writers: WriterStates
  readonly idleMs: number
  /** Changes when the watermark should be committed, even without a new record. */
  report = ''
  admittedCount = 0
  /** A test has advanced event time this far, so the results of its runs up to here are not from the future. */
  expectedMs = -Infinity
  readonly #host: TimeHost
  readonly #topicHash: string
  readonly #startedAtMs: number
  readonly #idle: IdleDetector
  readonly #lookahead = new TimestampLookahead()
  /** The job between `read` and `admit`, and the time at which its record was written. */
  #head: TimedJob | null = null
  #timestampMs = 0
  #unprovenCount = 0
  /** Whether the partition has been caught up without ever having had a record from a producer. */
  #awaitsFirstRecord = false

  constructor(host: TimeHost, options: TimedInputOptions) {
    const { feed, stage, start, fedBy, isTable } = options
    // A table is silent most of the time, and the upstream stage has already applied `idleMs` to an internal topic.
    const idleMs =
      options.idleMs ?? Math.min(stage.settings.idleMs, isTable || fedBy ? IDLE_MS_DEFAULT : Infinity)
    const writers = fedBy ? [stage.group] : start.writers
    this.options = options
    this.clock = new InputClock(
      { ...start, writers },
      { idleMs, ignoresDelay: isTable, confirmsDelay: options.confirmsDelay },
      host.reference.monoMs,
    )
    this.writers = new WriterStates(this.clock, fedBy ? {} : start)
    this.idleMs = idleMs
    this.#host = host
    this.#startedAtMs = host.reference.monoMs
    this.#topicHash = topicHash(feed.topic)
    // With a doubling backoff, an outage holds producers up for twice its length. The idle watermark allows for at least `settleMs`.
    this.#idle = new IdleDetector(idleMs, Math.max(host.freshMs, this.clock.producers.settleMs / 2))
  }

  /** Whether all fetched messages are admitted, and a recent fetch has reached the end of the partition. */
  get isCaughtUp(): boolean {
    const { reference, freshMs } = this.#host
    return this.#hasReadAll && reference.monoMs - this.options.feed.cursor.readableEndAtMs <= freshMs
  }

  /** As far as the last fetch knows, however long ago that was. */
  get #hasReadAll(): boolean {
    const { cursor, unreadOffset } = this.options.feed
    return (
      this.#head === null &&
      !cursor.isStopped &&
      cursor.position >= cursor.readableEnd &&
      unreadOffset === Infinity
    )
  }

  get progress(): ReadProgress {
    const { cursor, unreadOffset } = this.options.feed
    return {
      monoMs: this.#host.reference.monoMs,
      readOffset: Math.min(this.#head?.offset ?? Infinity, unreadOffset, cursor.position),
      endOffset: cursor.readableEnd,
      isCaughtUp: this.isCaughtUp,
    }
  }

  get reason(): WatermarkReason {
    const { feed } = this.options
    const writer = this.clock.slowestWriter
    // The records of a busy writer must not hide a silent one.
    if (writer?.hasPending === false && this.#host.reference.monoMs - writer.heardAtMs > IDLE_MS_DEFAULT)
      return 'writer'
    if (!this.isCaughtUp || feed.jobs.unfinishedCount > 0) return 'backlog'
    if (writer !== null) return 'writer'
    if (feed.cursor.heldBack.offset >= 0) return 'transaction'
    return this.clock.producers.isIdle ? 'idle' : 'producers'
  }

  /** Notes the partition's next job, and gives its message the timestamp that an upstream run or a redrive has put into a header. */
  read(job: TimedJob): void {
    const { message } = job
    this.#head = job
    this.#timestampMs = message.timestamp
    const text = this.options.fedBy ? null : Message.lastHeader(message, TIME_HEADER)
    const header = text === null ? null : parseTimeHeader(text)
    // A service that passes headers on has copied this one from another topic, so it says nothing about this record.
    if (header === null || (header.topicHash !== '' && header.topicHash !== this.#topicHash)) return
    job.message = Message.forwarded(message, message, header.timeMs, TIME_HEADER)
    if (header.group !== '' && !this.writers.countsAsProducer(header.group)) job.stamp = header
    else this.#timestampMs = header.timeMs
  }

  /** @throws what the application's `time` throws; MillraceError `BAD_EVENT_TIME`, if the time is invalid or required */
  extractTime(job: TimedJob, isRequired: boolean): void {
    const { message } = job
    const { isTable, stage } = this.options
    const time = isTable && message.raw.value === null ? undefined : this.options.time
    const given = time
      ? time(message as never)
      : message.timestamp === -1 && !job.stamp
        ? undefined
        : message.timestamp
    const timeMs = toTimestampMs(given)
    if (timeMs === null) {
      if (time !== undefined || isRequired) throw createNoTimeError(message, time !== undefined, given)
      return
    }
    const { futureMaxMs } = stage.settings
    const { reference } = this.#host
    job.timeMs = timeMs
    if (timeMs > reference.latestMs) this.#host.refreshClocks()
    if (this.#timestampMs === -1) this.#timestampMs = Math.floor(reference.latestMs)
    if (timeMs > reference.latestMs + futureMaxMs && timeMs > this.expectedMs)
      job.trust = isTable ? 'ignored' : 'future'
    else if (job.stamp !== null) this.#trustWriter(job, job.stamp)
    else if (isTable && this.#isBackdated(timeMs)) job.trust = 'ignored'
    else if (futureMaxMs === Infinity) job.trust = 'trusted'
    else if (this.options.fedBy === null) job.trust = this.#judge(job)
  }

  /** Advances the clock past the job, which is about to be queued. */
  admit(job: TimedJob): void {
    const { clock } = this
    const { reference } = this.#host
    const { timeMs, stamp, trust } = job
    this.#head = null
    this.admittedCount++
    this.#host.onActivity()
    if (job.kind.problem !== null || trust === 'ignored' || trust === 'future')
      job.watermarkMs = clock.producers.trustedMs
    else if (stamp !== null)
      job.watermarkMs = clock.onWriterRecord(timeMs, this.#timestampMs, stamp, reference.monoMs)
    else {
      if (this.#awaitsFirstRecord) this.#onFirstRecord(timeMs)
      this.#idle.onBusy()
      reference.onRecord(this.#timestampMs)
      job.watermarkMs = clock.onProducerRecord(
        timeMs,
        this.#timestampMs,
        trust === 'trusted',
        reference.monoMs,
      )
    }
  }

  /** For the testkit. Keeps the watermark at least here until the next record, and commits it. */
  advanceTo(timeMs: number): void {
    this.clock.advanceTo(timeMs)
    this.report = `advanced,${timeMs},${this.admittedCount}`
  }

  onGivenUp(job: TimedJob): void {
    if (job.stamp !== null || job.kind.problem !== null || job.trust === 'ignored') return
    this.clock.onRejected(job.timeMs)
    job.watermarkMs = Math.min(job.watermarkMs, this.clock.producers.trustedMs)
  }

  /** @param isReportDue whether an idle partition should commit its watermark now */
  onTick(newestOfTopic: NewestRecord | undefined, isReportDue: boolean): void {
    const { clock } = this
    const { isCaughtUp, readOffset } = this.progress
    const { feed, sharesDelay, isTable } = this.options
    const { cursor } = feed
    const { monoMs, nowMs: wallMs, requestCount } = this.#host.reference
    const [earlierMs, wasIdle] = [clock.watermarkMs, clock.producers.isIdle]
    const isEmpty = newestOfTopic === undefined && cursor.readableEnd === 0
    const awaitsWriter =
      isEmpty &&
      this.writers.groupsIn('possible').length > 0 &&
      monoMs - this.#startedAtMs < FIRST_RECORD_WAIT_MS
    const isBusy = awaitsWriter || !this.#hasReadAll || cursor.heldBack.offset >= 0
    const isSilent = !isBusy && isCaughtUp
    if (isCaughtUp) this.#awaitsFirstRecord = clock.producers.trustedMs === -Infinity
    if (isBusy && !isTable) this.#idle.onBusy()
    clock.onTick({
      monoMs,
      wallMs,
      readOffset,
      isCaughtUp: isSilent,
      idleUntilMs: isSilent ? this.#idle.onCaughtUp(cursor.readableEndAtMs) : null,
      newestOfTopic: newestOfTopic !== undefined && sharesDelay() ? newestOfTopic : null,
    })
    const hasNews = clock.slowestWriter ? clock.watermarkMs !== earlierMs : clock.producers.isIdle !== wasIdle
    if (hasNews || isReportDue)
      this.report = `${clock.watermarkMs},${this.reason},${clock.writers.length},${requestCount}`
  }

  /** A backfill can begin before this partition is idle, while other inputs, or their writers, already claim the present. */
  #onFirstRecord(timeMs: number): void {
    const { summary, reference } = this.#host
    this.#awaitsFirstRecord = false
    if (this.idleMs < Infinity && timeMs < summary.presumedMs - IDLE_MS_DEFAULT)
      this.clock.producers.hold(reference.monoMs)
  }

  /** A row that is valid from long ago is normal, and does not mean that the table is behind. */
  #isBackdated(timeMs: number): boolean {
    const { producers } = this.clock
    const { latestMs, monoMs } = this.#host.reference
    return (
      timeMs <= producers.trustedMs ||
      (timeMs < latestMs - producers.settleMs && !producers.isCatchingUp(timeMs, monoMs))
    )
  }

  #trustWriter(job: TimedJob, { group, writerTimeMs, watermarkMs }: WriterStamp): void {
    const isFarBehind =
      !this.options.isTable &&
      job.timeMs - Math.max(writerTimeMs, watermarkMs) > UNRELATED_MS &&
      job.timeMs <= this.#timestampMs + IDLE_MS_DEFAULT
    job.trust = 'trusted'
    this.writers.onRecord(group, isFarBehind)
  }

  #judge({ timeMs, offset }: TimedJob): TimedJob['trust'] {
    const { producers } = this.clock
    const verdict = producers.judge(timeMs, this.#timestampMs, this.#host.reference.latestMs)
    if (verdict !== 'jump') return verdict
    const { feed } = this.options
    let hasEvidence = true
    this.#lookahead.advanceTo(offset, this.#timestampMs)
    while (feed.peekedCount < LOOKAHEAD_MESSAGES && feed.peekedCount * feed.messageBytes < LOOKAHEAD_BYTES) {
      const next = feed.peek()
      if (next === null) {
        // If more records are on their way, a later one advances the watermark instead.
        hasEvidence = feed.cursor.position >= feed.cursor.readableEnd
        break
      }
      this.#lookahead.add(next.offset, next.timestamp)
    }
    if (this.#lookahead.contradicts(producers.trustedTimestampMs, timeMs)) return 'suspect'
    // With small fetches, the lookahead is never full. A shorter one must do now and then, or the watermark would stand still.
    if (
      !hasEvidence &&
      (++this.#unprovenCount < LOOKAHEAD_MESSAGES || feed.peekedCount < SHORT_LOOKAHEAD_MESSAGES)
    )
      return 'unproven'
    this.#unprovenCount = 0
    return 'trusted'
  }
}

export function createFutureError({ message, timeMs }: TimedJob, futureMaxMs: number): MillraceError {
  return createEventTimeError(
    message,
    `has the event time ${new Date(timeMs).toISOString()}, which is too far ahead of the clock. Correct the producer's clock, or raise futureMaxMs (${futureMaxMs})`,
  )
}

function createNoTimeError(message: AnyMessage, hasOption: boolean, given: unknown): MillraceError {
  const shown = typeof given === 'string' ? `the text ${JSON.stringify(given.slice(0, 40))}` : String(given)
  const remedy = hasOption
    ? `The option time has returned ${shown}: return milliseconds since 1970, or a Date`
    : 'Its record has no timestamp: give the option time'
  return createEventTimeError(message, `has no event time. ${remedy}`)
}

function createEventTimeError(message: AnyMessage, problem: string): MillraceError {
  return new MillraceError(
    'BAD_EVENT_TIME',
    `the message at offset ${message.offset} of ${partitionName(message)} ${problem}`,
  )
}
