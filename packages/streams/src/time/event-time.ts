/** The event time of one member of a run: ticks its inputs, follows their writers, and describes their watermarks for commits. */
import type { TimerId } from '@millrace/base'
import { ClosedError, isRetriable } from '@millrace/client'
import type { OutcomeSinkHost, WatermarkStatus } from '@millrace/handlers'
import { topicHash } from '@millrace/protocol'
import type { CommittedWatermark } from '@millrace/protocol'
import type { GroupCommits } from '../core/group-watermark.ts'
import type { NewestRecord } from '../core/input-clock.ts'
import { InputSummary } from '../core/input-summary.ts'
import { IDLE_MS_DEFAULT } from '../core/producer-clock.ts'
import { ReferenceClock } from '../core/reference-clock.ts'
import { HoldWarnings } from './hold-warnings.ts'
import { publishRun } from './run-observation.ts'
import { SharedTicker, TICK_MS } from './shared-ticker.ts'
import { LISTED_TOPICS_MAX } from './stage-output.ts'
import { summarizeInputs } from './summarize-inputs.ts'
import type { TimeSettings } from './time-settings.ts'
import { TimedInput } from './timed-input.ts'
import type { TimedInputOptions, TimeHost } from './timed-input.ts'
import { WriterSearch } from './writer-search.ts'
import { WriterWatch } from './writer-watch.ts'

/** An idle run ticks only to notice entries that are about to be due. */
export const IDLE_TICK_MS = 1000
const POLL_INTERVAL_MS = 500
/** A fetch may take this much longer than `maxWaitMs` before it counts as an outage. */
const FETCH_SLACK_MS = 1500
/** Idle partitions commit their watermark every half `idleMs`, within these limits. */
const REPORT_INTERVAL_MS_MIN = 500
const REPORT_INTERVAL_MS_MAX = 5000
/** A member that has had no record for this long commits less often, by this factor. */
const QUIET_AFTER_MS = 90_000
const QUIET_FACTOR = 4
const SAMPLE_TIMEOUT_MS = 3000
const SKEW_WARN_MS = 10_000
/** The most characters of writers' names in the commit metadata. The next owner finds the others again. */
const WRITERS_LENGTH_MAX = 300

export class EventTime implements TimeHost {
  readonly reference = new ReferenceClock()
  readonly freshMs: number
  /** Renewed at each poll. */
  summary = new InputSummary([], 0)
  readonly #host: OutcomeSinkHost
  readonly #sourceTopics: readonly string[]
  readonly #isClockOnly: boolean
  readonly #reportIntervalMs: number
  readonly #inputs = new Set<TimedInput>()
  readonly #newestByTopic = new Map<string, NewestRecord>()
  readonly #closing = new AbortController()
  readonly #watch: WriterWatch
  readonly #search: WriterSearch
  readonly #holdWarnings: HoldWarnings
  #ownCommits: GroupCommits['all'] = []
  #timer: TimerId | null = null
  #onTick: (() => boolean) | undefined
  #isIdle = false
  #activityAtMs = -Infinity
  /** The reference clock at the last tick. */
  #ticked = { monoMs: 0, wallMs: 0, requestCount: 0 }
  #firstSample: Promise<void> | null = null
  #isOwnPollDue = false
  #pollAtMs = 0
  #reported = { atMs: 0, requestCount: 0 }
  #active = { atMs: 0, admittedCount: -1 }

  /** @param sourceTopics the application's input topics @param isClockOnly whether only `reference` is needed, and no watermark */
  constructor(
    host: OutcomeSinkHost,
    { idleMs }: TimeSettings,
    sourceTopics: readonly string[],
    isClockOnly = false,
  ) {
    this.#isClockOnly = isClockOnly
    this.freshMs = host.maxWaitMs + FETCH_SLACK_MS
    this.#host = host
    this.#sourceTopics = sourceTopics
    this.#reportIntervalMs = Math.max(REPORT_INTERVAL_MS_MIN, Math.min(REPORT_INTERVAL_MS_MAX, idleMs / 2))
    this.#watch = new WriterWatch({
      ...host,
      inputs: this.#inputs,
      namedTopics: sourceTopics,
      reference: this.reference,
      summary: () => this.summary,
      signal: this.#closing.signal,
      onOwnCommits: (commits) => this.#onOwnCommits(commits),
    })
    this.#holdWarnings = new HoldWarnings(host, this.#watch)
    this.#search = new WriterSearch(host, (group) => this.#watch.poll(group))
    this.refreshClocks()
    if (!isClockOnly) publishRun(host, sourceTopics, this.#inputs, this.#closing.signal)
  }

  /** Whether the run ticks only every `IDLE_TICK_MS`. One that has watermarks never does. */
  get isIdle(): boolean {
    return this.#isIdle
  }

  /** @param onTick called after the inputs' watermarks were updated; returns whether the next tick may wait for `IDLE_TICK_MS` */
  start(onTick?: () => boolean): void {
    this.#onTick = onTick
    this.#onTimer()
  }

  onActivity(): void {
    this.#activityAtMs = this.reference.monoMs
    if (!this.#isIdle || this.#closing.signal.aborted) return
    this.refreshClocks()
    this.#activityAtMs = this.reference.monoMs
    this.#scheduleTick(false)
  }

  close(): void {
    this.#closing.abort(new ClosedError('reader'))
    const { timers } = this.#host.cluster.env
    if (this.#isIdle) SharedTicker.of(timers).delete(this.#onIdleTimer)
    else if (this.#timer !== null) timers.cancel(this.#timer)
  }

  refreshClocks(): void {
    const { clock } = this.#host.cluster.env
    this.reference.onTick(clock.wallMs(), clock.monoMs())
  }

  addInput(options: TimedInputOptions): TimedInput {
    const { start, feed } = options
    const found = [...this.#watch.writersOf(feed.topic).keys()].filter(
      (group) => !start.writers.includes(group) && !start.ignoredWriters?.includes(group),
    )
    const writers = [...start.writers, ...found]
    const unprovenWriters = [...(start.unprovenWriters ?? []), ...found]
    this.onActivity()
    const input = new TimedInput(this, { ...options, start: { ...start, writers, unprovenWriters } })
    this.#inputs.add(input)
    return input
  }

  removeInput(input: TimedInput): void {
    this.#inputs.delete(input)
  }

  /** False until the run has searched for the writers of its inputs. No watermark counts before that. */
  get knowsWriters(): boolean {
    return this.#search.hasSearched
  }

  /** @param times the watermarks as of the offset that is being committed */
  describe(
    input: TimedInput,
    times: Pick<CommittedWatermark, 'outputMs' | 'inputMs' | 'producerMs'>,
  ): CommittedWatermark {
    const { clock, reason } = input
    const { feed, stage } = input.options
    const { newestMs, delayMs, producers } = clock
    const inputs = this.#watch.hashesOf(stage.inputTopics)
    const upstream = new Set([
      ...this.#sourceTopics.slice(0, LISTED_TOPICS_MAX).map(topicHash),
      ...this.#watch.upstream,
    ])
    let length = 0
    const stillClaims = (group: string): boolean =>
      !this.knowsWriters || this.#watch.writersOf(feed.topic).has(group)
    const fits = (group: string): boolean => (length += group.length) <= WRITERS_LENGTH_MAX
    const writers = [...new Set([clock.slowestWriter, ...clock.writers])]
      .flatMap((writer) => writer?.group ?? [])
      .filter(fits)
    return {
      ...times,
      reason,
      partitionCount: this.#host.cluster.metadata.topic(feed.topic)?.partitions.length ?? feed.partition + 1,
      suspectMs: producers.suspectMs > producers.trustedMs ? producers.suspectMs : -Infinity,
      newestMs,
      delayMs,
      inputs,
      siblings: this.#watch.hashesOf(stage.siblingTopics),
      outputs: stage.outputs,
      leads: stage.leadsByHash,
      upstream: [...upstream].filter((hash) => !inputs.includes(hash)).slice(0, 2 * LISTED_TOPICS_MAX),
      writers,
      unprovenWriters: writers.filter((group) => !input.writers.isProven(group)),
      ignoredWriters: input.writers.groupsIn('ignored').filter((group) => stillClaims(group) && fits(group)),
      idleMs: input.idleMs === IDLE_MS_DEFAULT ? undefined : input.idleMs,
    }
  }

  status(): WatermarkStatus | null {
    const lowest = lowestOf([...this.#inputs])
    return lowest && this.#statusOf(lowest)
  }

  /** Implements `CommitHooks.onCommitted`. A transaction's start time is the only reading of a broker's clock that clients can get. */
  readonly onCommitted = (transactionalId: string, startMs: number): Promise<void> | null => {
    this.#isOwnPollDue = true
    if (this.#timer === null || !this.reference.beginSample()) return null
    const sampling = this.#sampleBrokerClock(transactionalId, startMs)
    // A partition's first message waits for a commit. So no message is judged by the worker's clock alone.
    return (this.#firstSample ??= sampling)
  }

  /** Implements `CommitHooks.wallMs`. */
  readonly wallMs = (): number => {
    this.refreshClocks()
    return this.reference.timestampMs
  }

  /** Follows an internal topic back to its slowest source, as far as this member has the partitions. */
  #statusOf({ clock, reason, options }: TimedInput): WatermarkStatus {
    const { topic, partition } = options.feed
    const time = clock.watermarkMs === -Infinity ? null : clock.watermarkMs
    if (reason !== 'writer') return { topic, partition, time, reason, writer: null }
    const { group } = clock.slowestWriter!
    const input = this.#watch.writersOf(topic).get(group)?.slowest ?? null
    const isSource = ({ options: { feed } }: TimedInput): boolean =>
      feed.partition === input?.partition && options.fedBy?.topics?.includes(feed.topic) === true
    const source = lowestOf([...this.#inputs].filter(isSource))
    return source ? this.#statusOf(source) : { topic, partition, time, reason, writer: { group, input } }
  }

  #onTimer(): void {
    const { requestCount } = this.#ticked
    this.#tick()
    const { reference } = this
    this.#ticked = {
      monoMs: reference.monoMs,
      wallMs: reference.workerMs,
      requestCount: reference.requestCount,
    }
    // A sample of the broker's clock needs a commit, and may make entries due.
    if (reference.requestCount !== requestCount) this.#activityAtMs = reference.monoMs
    const mayWait = this.#onTick?.() === true && this.#isClockOnly
    if (!this.#closing.signal.aborted)
      this.#scheduleTick(mayWait && reference.monoMs - this.#activityAtMs >= IDLE_TICK_MS)
  }

  /** Also checks the wall clock, so that a jump is noticed as soon as in a busy run. */
  readonly #onIdleTimer = (): void => {
    const { clock } = this.#host.cluster.env
    const { monoMs, wallMs } = this.#ticked
    if (Math.max(clock.monoMs() - monoMs, Math.abs(clock.wallMs() - wallMs)) >= IDLE_TICK_MS) this.#onTimer()
  }

  #scheduleTick(isIdle: boolean): void {
    if (isIdle && this.#isIdle) return
    const { timers } = this.#host.cluster.env
    const wasIdle = this.#isIdle
    this.#isIdle = isIdle
    if (isIdle) return SharedTicker.of(timers).add(this.#onIdleTimer)
    this.#timer = timers.after(TICK_MS, () => this.#onTimer())
    if (!wasIdle) return
    SharedTicker.of(timers).delete(this.#onIdleTimer)
    this.#host.onActive()
  }

  #tick(): void {
    this.refreshClocks()
    if (this.#isClockOnly) return
    const { monoMs, requestCount } = this.reference
    let admittedCount = 0
    for (const input of this.#inputs) admittedCount += input.admittedCount
    if (admittedCount !== this.#active.admittedCount) this.#active = { atMs: monoMs, admittedCount }
    const intervalMs =
      this.#reportIntervalMs * (monoMs - this.#active.atMs > QUIET_AFTER_MS ? QUIET_FACTOR : 1)
    const isReportDue =
      monoMs - this.#reported.atMs >= intervalMs || requestCount !== this.#reported.requestCount
    // The watermark moves only after the commit that brings a new sample of the broker's clock. So report again soon.
    const nextMs = requestCount === this.#reported.requestCount ? intervalMs : REPORT_INTERVAL_MS_MIN
    if (isReportDue) this.#reported = { atMs: monoMs + nextMs - intervalMs, requestCount }
    for (const input of this.#inputs)
      input.onTick(this.#newestByTopic.get(input.options.feed.topic), isReportDue)
    // A member whose watermarks stand still commits nothing, and must still learn what the others have read.
    this.#isOwnPollDue ||= isReportDue && this.#inputs.size > 0
    if (monoMs >= this.#pollAtMs) this.#poll()
  }

  #poll(): void {
    const { monoMs } = this.reference
    this.#pollAtMs = monoMs + POLL_INTERVAL_MS
    this.summary = summarizeInputs(
      this.#inputs,
      this.#sourceTopics,
      this.#ownCommits,
      this.reference.latestMs,
    )
    this.#holdWarnings.check(this.#inputs, this.summary)
    const groups = new Set(
      [...this.#inputs].flatMap(({ clock, writers }) => [
        ...clock.writers.map(({ group }) => group),
        ...writers.groupsIn('finished'),
        ...writers.groupsIn('ignored').filter(() => this.#isOwnPollDue),
      ]),
    )
    if (this.#isOwnPollDue) groups.add(this.#host.group)
    this.#isOwnPollDue = false
    for (const group of groups) void this.#watch.poll(group)
    void this.#search.maybeSearch(monoMs, this.#closing.signal)
  }

  /** Learns what the other members know: the group's watermarks, each topic's newest record, and further writers. */
  #onOwnCommits(commits: GroupCommits): void {
    for (const stage of new Set([...this.#inputs].map(({ options }) => options.stage)))
      stage.onCommits(commits, this.#watch.hashesOf(stage.inputTopics))
    this.#ownCommits = commits.all
    this.#newestByTopic.clear()
    for (const { topic, watermark } of commits.all) {
      if (watermark === undefined) continue
      this.reference.onRecord(watermark.newestMs + watermark.delayMs)
      if (watermark.newestMs > (this.#newestByTopic.get(topic)?.newestMs ?? -Infinity))
        this.#newestByTopic.set(topic, watermark)
      for (const group of watermark.writers)
        if (!this.#watch.writersOf(topic).has(group)) void this.#watch.poll(group)
    }
  }

  async #sampleBrokerClock(transactionalId: string, startMs: number): Promise<void> {
    const { cluster, group, topics } = this.#host
    const { reference } = this
    const options = { signal: this.#closing.signal, timeoutMs: SAMPLE_TIMEOUT_MS }
    let brokerMs: number | null = null
    try {
      brokerMs = (await topics.admin.describeTransactions([transactionalId], options))[0]!.startedAt
    } catch (error) {
      // Brokers before Kafka 3.0 can't describe transactions. The worker's clock then counts alone.
      if (isRetriable(error)) return reference.onSampleFailed()
    }
    this.refreshClocks()
    const skewMs = reference.onSample(brokerMs, startMs)
    if (Math.abs(skewMs) < SKEW_WARN_MS) return
    const text = `the clock of this member of group ${group} is ${Math.round(Math.abs(skewMs) / 1000)} s ${skewMs > 0 ? 'ahead of' : 'behind'} a broker's, which can delay ${this.#isClockOnly ? 'scheduled messages' : 'the results of idle partitions'}. Synchronize the clocks`
    cluster.warnings.warn(`time:skew:${group}`, text)
  }
}

function lowestOf(inputs: readonly TimedInput[]): TimedInput | null {
  return inputs.reduce(
    (lowest, input) => (input.clock.watermarkMs < lowest!.clock.watermarkMs ? input : lowest),
    inputs[0] ?? null,
  )
}
