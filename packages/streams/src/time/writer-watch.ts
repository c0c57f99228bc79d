/**
 * Polls the commits of the groups that write a run's inputs, and passes their watermarks to the inputs' clocks. The run's own group
 * writes its repartition and retry topics.
 *
 * Invariant: an input's end offset is looked up after the commits. So it lies behind all records that were committed with them.
 */
import { getOrInsert, messageOf, shellWord } from '@millrace/base'
import { isRetriable, listOffsets } from '@millrace/client'
import type { TopicPartition } from '@millrace/client'
import { ANY_TOPIC, topicHash } from '@millrace/protocol'
import type { GroupCommits } from '../core/group-watermark.ts'
import type { InputSummary } from '../core/input-summary.ts'
import type { WriterClock } from '../core/writer-clock.ts'
import type { WriterWarning } from '../core/writer-state.ts'
import { LISTED_TOPICS_MAX } from './stage-output.ts'
import type { TimedInput } from './timed-input.ts'
import { TIMEOUT_MS, WriterReader } from './writer-reader.ts'
import type { KnownWriter, WriterReaderOptions } from './writer-reader.ts'

export interface WriterWatchOptions extends WriterReaderOptions {
  readonly inputs: ReadonlySet<TimedInput>
  /** The run's input topics, whether or not this member has a partition of them. */
  readonly namedTopics: readonly string[]
  readonly summary: () => InputSummary
  readonly onOwnCommits: (commits: GroupCommits) => void
}

interface Update {
  readonly partition: TopicPartition
  readonly writer: WriterClock
  readonly watermarkMs: number
}

export class WriterWatch {
  readonly #options: WriterWatchOptions
  /** By topic and group. */
  readonly #writers = new Map<string, Map<string, KnownWriter>>()
  readonly #polls = new Map<string, Promise<boolean>>()
  readonly #reader: WriterReader

  constructor(options: WriterWatchOptions) {
    this.#options = options
    this.#reader = new WriterReader(options)
  }

  /** The hashes of the topics that the run's inputs depend on. */
  get upstream(): string[] {
    return [...this.#writers.values()].flatMap((writers) =>
      [...writers.values()].flatMap(({ upstream }) => upstream),
    )
  }

  writersOf(topic: string): ReadonlyMap<string, KnownWriter> {
    return this.#writers.get(topic) ?? new Map()
  }

  /** The hashes by which the commit metadata lists these input topics. One that does not exist yet holds nothing back. */
  hashesOf(topics: readonly string[] | null): string[] {
    const { metadata } = this.#options.cluster
    if (topics === null || topics.length > LISTED_TOPICS_MAX) return [ANY_TOPIC]
    return topics.filter((topic) => metadata.topic(topic) !== undefined).map(topicHash)
  }

  /** Never rejects. @returns false if the group commits offsets without watermarks */
  poll(group: string): Promise<boolean> {
    const running = this.#polls.get(group) ?? this.#poll(group).finally(() => this.#polls.delete(group))
    this.#polls.set(group, running)
    return running
  }

  async #poll(group: string): Promise<boolean> {
    const { cluster, inputs, signal } = this.#options
    const epochs = new Map(
      [...inputs].flatMap(({ clock }) => clock.findWriter(group) ?? []).map((each) => [each, each.epoch]),
    )
    try {
      const commits = await this.#reader.fetchCommits(group)
      if (commits !== null && group === this.#options.group) this.#options.onOwnCommits(commits)
      const updates = await this.#findUpdates(group, commits)
      const queries = updates.map(({ partition: { topic, partition } }) => ({
        topic,
        partition,
        at: 'latest' as const,
      }))
      const scope = cluster.scope({ signal, timeoutMs: TIMEOUT_MS })
      const ends = queries.length === 0 ? [] : await listOffsets(cluster, queries, scope, 'read_uncommitted')
      for (const [at, { writer, watermarkMs }] of updates.entries())
        writer.onCommitted(watermarkMs, ends[at]!.offset, epochs.get(writer) ?? 0)
      return (
        commits !== null &&
        (commits.all.length === 0 || commits.all.some(({ watermark }) => watermark !== undefined))
      )
    } catch (error) {
      // The watermark stays where it is until a later poll succeeds. The reader reports an outage of the brokers.
      const text = `group ${this.#options.group} can't read the watermark of group ${group}, and keeps trying: ${messageOf(error)}`
      if (signal.aborted || isRetriable(error) || epochs.size === 0) cluster.env.log.debug({ error }, text)
      else cluster.warnings.warn(`time:poll:${group}`, text, { error })
      return true
    }
  }

  async #findUpdates(group: string, commits: GroupCommits | null): Promise<Update[]> {
    const byTopic = Map.groupBy(this.#options.inputs, ({ options }) => options.feed.topic)
    const updates: Update[] = []
    for (const topic of new Set([...this.#options.namedTopics, ...byTopic.keys()])) {
      const inputs = byTopic.get(topic) ?? []
      const found = await this.#examine(topic, group, commits, inputs)
      const summary = this.#options.summary()
      if (found.kind === 'writes') getOrInsert(this.#writers, topic, () => new Map()).set(group, found)
      else this.#writers.get(topic)?.delete(group)
      for (const { clock, writers, progress, options } of inputs) {
        const warning = writers.onFinding(group, found, progress, summary, summary.of(topic))
        if (warning !== null) this.#warn(warning, topic, group)
        const writer = clock.findWriter(group)
        if (found.kind === 'writes' && writer?.isNews(found.watermarkMs))
          updates.push({ partition: options.feed, writer, watermarkMs: found.watermarkMs })
      }
    }
    return updates
  }

  async #examine(
    topic: string,
    group: string,
    commits: GroupCommits | null,
    inputs: readonly TimedInput[],
  ): ReturnType<WriterReader['examine']> {
    const fedBy = inputs[0]?.options.fedBy
    if (!fedBy) {
      const isProven =
        this.#options.summary().of(topic).provenWriters.has(group) ||
        inputs.some(({ writers }) => writers.isProven(group))
      return await this.#reader.examine(topic, group, commits, isProven)
    }
    if (commits === null || group !== this.#options.group) return { kind: 'absent' }
    const watermark = commits.watermarkOf(this.hashesOf(fedBy.topics), topicHash(topic))
    return {
      kind: 'writes',
      ...watermark,
      upstream: [],
      hasMembers: true,
      finishedMs: Infinity,
      mayOweResults: false,
    }
  }

  #warn(warning: WriterWarning, topic: string, writer: string): void {
    const { cluster, group } = this.#options
    const texts = {
      unrelated: `does not wait for group ${writer}, which writes ${topic}, because that run's event time is far behind the times in its records. Give that run the option time too`,
      ignored: `no longer waits for group ${writer}, which names ${topic} as an output and holds its event time back, but has written no record to it. Its first results may be late. If that run is yours, see what it waits for with millrace group describe ${shellWord(writer)}`,
      stopped: `no longer waits for group ${writer}, which has stopped writing ${topic}, because newer records wait. That run has no unread records, but may have open windows, timers or buffered records. If it is started again, their results may be late. If it is retired, use millrace group delete ${shellWord(writer)}`,
      unseen: `sees no committed watermark of group ${writer}, which has written to ${topic}, so it does not wait for that group while it is silent. Unless that run is retired, allow this client to describe its group and its input topics`,
    }
    cluster.warnings.warn(`time:${warning}:${topic}:${writer}`, `group ${group} ${texts[warning]}`)
  }
}
