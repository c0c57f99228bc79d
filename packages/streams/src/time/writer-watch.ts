/**
 * Polls the commits of the groups that write a run's inputs, and passes their watermarks to the inputs' clocks. The run's own group
 * writes its repartition and retry topics.
 *
 * Invariant: an input's end offset is looked up after the commits. So it lies behind all records that were committed with them.
 */
import { messageOf, shellWord } from '@millrace/base'
import { BrokerError, isRetriable, listGroupOffsets, listOffsets, partitionName } from '@millrace/client'
import type { TopicPartition } from '@millrace/client'
import type { OutcomeSinkHost } from '@millrace/handlers'
import { ANY_TOPIC, parseCommitMetadata, topicHash } from '@millrace/protocol'
import { GroupCommits } from '../core/group-watermark.ts'
import type { GroupWatermark } from '../core/group-watermark.ts'
import type { WriterClock } from '../core/writer-clock.ts'
import type { WriterWarning } from '../core/writer-state.ts'
import { LISTED_TOPICS_MAX } from './stage-output.ts'
import type { TimedInput } from './timed-input.ts'

export interface WriterWatchOptions extends Pick<OutcomeSinkHost, 'cluster' | 'group' | 'topics'> {
  readonly inputs: ReadonlySet<TimedInput>
  /** The run's input topics, whether or not this member has a partition of them. */
  readonly namedTopics: readonly string[]
  readonly signal: AbortSignal
  readonly onOwnCommits: (commits: GroupCommits) => void
}

interface KnownWriter extends GroupWatermark {
  readonly upstream: readonly string[]
  /** The monotonic time at which the watermark last changed. */
  readonly sinceMs: number
}

interface Update {
  readonly partition: TopicPartition
  readonly writer: WriterClock
  readonly watermarkMs: number
}

const TIMEOUT_MS = 5000
/** Brokers log each denied request, so a denied group is polled rarely. */
const DENIED_INTERVAL_MS = 300_000
const TOPIC_LIST_AGE_MS_MAX = 30_000
const STALL_WARN_MS = 300_000

export class WriterWatch {
  readonly #options: WriterWatchOptions
  /** By topic and group. */
  readonly #writers = new Map<string, Map<string, KnownWriter>>()
  readonly #polls = new Map<string, Promise<boolean>>()
  readonly #deniedUntilMs = new Map<string, number>()
  #visibleTopics = { hashes: new Set<string>(), atMs: -Infinity }

  constructor(options: WriterWatchOptions) {
    this.#options = options
  }

  /** The hashes of the topics that the run's inputs depend on. */
  get upstream(): string[] {
    return [...this.#writers.values()].flatMap((writers) =>
      [...writers.values()].flatMap(({ upstream }) => upstream),
    )
  }

  writersOf(topic: string): ReadonlyMap<string, GroupWatermark> {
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
      const commits = await this.#fetchCommits(group)
      if (commits !== null && group === this.#options.group) this.#options.onOwnCommits(commits)
      const updates = await this.#findUpdates(group, commits)
      const queries = updates.map(({ partition: { topic, partition } }) => ({
        topic,
        partition,
        at: 'end' as const,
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

  /** @returns null if this client may not describe the group */
  async #fetchCommits(group: string): Promise<GroupCommits | null> {
    const { cluster, signal } = this.#options
    const monoMs = cluster.env.clock.monoMs()
    if (monoMs < (this.#deniedUntilMs.get(group) ?? -Infinity)) return null
    try {
      const offsets = await listGroupOffsets(
        cluster,
        group,
        false,
        cluster.scope({ signal, timeoutMs: TIMEOUT_MS }),
      )
      return new GroupCommits(
        offsets.map(({ topic, partition, metadata }) => ({
          topic,
          partition,
          watermark: parseCommitMetadata(metadata).watermark,
        })),
      )
    } catch (error) {
      const code = error instanceof BrokerError ? error.code : null
      if (code === 'GROUP_ID_NOT_FOUND') return new GroupCommits([])
      if (code !== 'GROUP_AUTHORIZATION_FAILED' || group === this.#options.group) throw error
      this.#deniedUntilMs.set(group, monoMs + DENIED_INTERVAL_MS)
      return null
    }
  }

  async #findUpdates(group: string, commits: GroupCommits | null): Promise<Update[]> {
    const { namedTopics } = this.#options
    const byTopic = Map.groupBy(this.#options.inputs, ({ options }) => options.feed.topic)
    const updates: Update[] = []
    for (const topic of new Set([...namedTopics, ...byTopic.keys()])) {
      const inputs = byTopic.get(topic) ?? []
      const found = await this.#watermarkOf(topic, group, commits, inputs)
      if (typeof found === 'string') this.#writers.get(topic)?.delete(group)
      else this.#remember(topic, group, found)
      for (const { clock, writers, progress, options } of inputs) {
        const warning = writers.onFinding(
          group,
          { kind: typeof found === 'string' ? found : 'writes' },
          progress,
        )
        if (warning !== null) this.#warn(warning, topic, group)
        const writer = clock.findWriter(group)
        if (typeof found !== 'string' && writer?.isNews(found.watermarkMs))
          updates.push({ partition: options.feed, writer, watermarkMs: found.watermarkMs })
      }
    }
    return updates
  }

  async #watermarkOf(
    topic: string,
    group: string,
    commits: GroupCommits | null,
    inputs: readonly TimedInput[],
  ): Promise<Omit<KnownWriter, 'sinceMs'> | 'denied' | 'absent' | 'possible' | 'cyclic'> {
    if (commits === null) return 'denied'
    const fedBy = inputs[0]?.options.fedBy
    if (fedBy)
      return group === this.#options.group
        ? { ...commits.watermarkOf(this.hashesOf(fedBy.topics), topicHash(topic)), upstream: [] }
        : 'absent'
    const lineage = commits.lineageOf(
      topic,
      inputs.some(({ clock }) => clock.findWriter(group) !== undefined),
    )
    if (lineage === null)
      return group !== this.#options.group && commits.mayBecomeWriterOf(topic) ? 'possible' : 'absent'
    if (lineage.upstream.has(topicHash(topic))) return 'cyclic'
    // An input without commits holds the watermark back, unless it was deleted or is hidden from this client.
    const hashes = [...lineage.inputs]
    const visible = hashes.every((hash) => commits.hasTopic(hash)) ? null : await this.#listTopicHashes()
    const counted = hashes.filter((hash) => commits.hasTopic(hash) || visible!.has(hash))
    return { ...commits.watermarkOf(counted, topicHash(topic)), upstream: [...lineage.upstream] }
  }

  async #listTopicHashes(): Promise<ReadonlySet<string>> {
    const { cluster, topics, signal } = this.#options
    const atMs = cluster.env.clock.monoMs()
    if (atMs - this.#visibleTopics.atMs > TOPIC_LIST_AGE_MS_MAX) {
      const listed = await topics.admin.listTopics({ signal, timeoutMs: TIMEOUT_MS })
      this.#visibleTopics = { hashes: new Set(listed.map(({ name }) => topicHash(name))), atMs }
    }
    return this.#visibleTopics.hashes
  }

  #remember(topic: string, writer: string, found: Omit<KnownWriter, 'sinceMs'>): void {
    const { cluster, group } = this.#options
    const monoMs = cluster.env.clock.monoMs()
    const writers = this.#writers.get(topic) ?? new Map<string, KnownWriter>()
    const earlier = writers.get(writer)
    const sinceMs = earlier?.watermarkMs === found.watermarkMs ? earlier.sinceMs : monoMs
    this.#writers.set(topic, writers.set(writer, { ...found, sinceMs }))
    const cause = `time:stalled:${topic}:${writer}`
    if (writer === group || monoMs - sinceMs < STALL_WARN_MS) return cluster.warnings.clear(cause)
    const where = found.slowest === null ? '' : ` in ${partitionName(found.slowest)}`
    const text = `the event time of group ${group} waits for group ${writer}, which writes ${topic} and has not advanced${where} for ${STALL_WARN_MS / 60_000} minutes. Start that run. If it is retired, remove it with millrace group delete ${shellWord(writer)}. If it no longer reads that topic, use millrace group delete-offsets`
    cluster.warnings.warn(cause, text)
  }

  #warn(warning: WriterWarning, topic: string, writer: string): void {
    const { cluster, group } = this.#options
    const texts = {
      unrelated: `does not wait for group ${writer}, which writes ${topic}, because that run's event time is far behind the times in its records. Give that run the option time too`,
      unseen: `sees no committed watermark of group ${writer}, which has written to ${topic}, so it does not wait for that group while it is silent. Unless that run is retired, allow this client to describe its group and its input topics`,
    }
    cluster.warnings.warn(`time:${warning}:${topic}:${writer}`, `group ${group} ${texts[warning]}`)
  }
}
