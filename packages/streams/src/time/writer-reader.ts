/**
 * Asks the brokers how far another group has come in writing a topic: by its commits or, if it has stopped, by its inputs.
 *
 * Invariant: a stopped group's inputs are checked last, so they include all that was written before any watermark that is used.
 */
import { getOrInsert, messageOf } from '@millrace/base'
import { BrokerError, listGroupOffsets, listOffsets, partitionName } from '@millrace/client'
import type { CallOptions } from '@millrace/client'
import type { OutcomeSinkHost } from '@millrace/handlers'
import { parseCommitMetadata, topicHash } from '@millrace/protocol'
import { GroupCommits } from '../core/group-watermark.ts'
import type { GroupWatermark } from '../core/group-watermark.ts'
import type { ReferenceClock } from '../core/reference-clock.ts'
import { presumeOutput } from '../core/stopped-writer.ts'
import type { Stop, WriterOutput } from '../core/stopped-writer.ts'
import type { Finding, WritesFinding } from '../core/writer-state.ts'

export interface WriterReaderOptions extends Pick<OutcomeSinkHost, 'cluster' | 'group' | 'topics'> {
  readonly reference: ReferenceClock
  readonly signal: AbortSignal
}

export interface KnownWriter extends WritesFinding, GroupWatermark {
  /** The hashes of the topics that the writer depends on. */
  readonly upstream: readonly string[]
}

interface Activity {
  hasMembers: boolean
  checkAtMs: number
  /** Since when the group has been stopped at these offsets, with nothing left to do. */
  drained: { readonly offsets: string; readonly sinceMs: number } | null
}

export const TIMEOUT_MS = 5000
/** Brokers log each denied request, so a denied group is polled rarely. */
const DENIED_INTERVAL_MS = 300_000
const TOPIC_LIST_AGE_MS_MAX = 30_000
/** How often a group that was running, or had work left, is checked again. */
const CHECK_INTERVAL_MS = 3000

export class WriterReader {
  readonly #options: WriterReaderOptions
  readonly #call: CallOptions
  readonly #deniedUntilMs = new Map<string, number>()
  readonly #activities = new Map<string, Activity>()
  /** A poll presumes a group's output once, however many of the run's inputs the group writes. */
  readonly #presumed = new WeakMap<GroupCommits, Promise<WriterOutput | null>>()
  #visibleTopics = { byHash: new Map<string, string>(), atMs: -Infinity }

  constructor(options: WriterReaderOptions) {
    this.#options = options
    this.#call = { signal: options.signal, timeoutMs: TIMEOUT_MS }
  }

  /** @returns null if this client may not describe the group */
  async fetchCommits(group: string): Promise<GroupCommits | null> {
    const { cluster } = this.#options
    const monoMs = cluster.env.clock.monoMs()
    if (monoMs < (this.#deniedUntilMs.get(group) ?? -Infinity)) return null
    try {
      const offsets = await listGroupOffsets(cluster, group, false, cluster.scope(this.#call))
      return new GroupCommits(
        offsets.map(({ metadata, ...offset }) => {
          const { watermark, statistics } = parseCommitMetadata(metadata)
          return { ...offset, watermark, statistics }
        }),
      )
    } catch (error) {
      const code = error instanceof BrokerError ? error.code : null
      if (code === 'GROUP_ID_NOT_FOUND') return new GroupCommits([])
      if (code !== 'GROUP_AUTHORIZATION_FAILED' || group === this.#options.group) throw error
      this.#deniedUntilMs.set(group, monoMs + DENIED_INTERVAL_MS)
      return null
    }
  }

  /**
   * @param isProven whether a record of the topic has named the group
   * @param downstream the stopped groups whose output depends on this one
   */
  async examine(
    topic: string,
    group: string,
    commits: GroupCommits | null,
    isProven: boolean,
    downstream: readonly string[] = [],
  ): Promise<KnownWriter | Exclude<Finding, WritesFinding>> {
    if (commits === null) return { kind: 'denied' }
    const isOwn = group === this.#options.group
    const lineage = commits.lineageOf(topic, isProven)
    if (lineage === null) return { kind: !isOwn && commits.mayBecomeWriterOf(topic) ? 'possible' : 'absent' }
    if (lineage.upstream.has(topicHash(topic))) return { kind: 'cyclic' }
    const inputs = await this.#namesOf(lineage.inputs, commits)
    const committed = commits.watermarkOf(inputs.keys(), topicHash(topic))
    const presumed = isOwn
      ? null
      : await getOrInsert(this.#presumed, commits, () => this.#maybePresume(group, commits, downstream))
    const watermarkMs = Math.max(committed.watermarkMs, presumed?.watermarkMs ?? -Infinity)
    return {
      kind: 'writes',
      // A mere claim must not close windows before their time either.
      watermarkMs: isProven
        ? watermarkMs
        : Math.min(watermarkMs, Math.floor(this.#options.reference.latestMs)),
      slowest: committed.slowest,
      upstream: [...lineage.upstream],
      hasMembers: this.#activities.get(group)?.hasMembers ?? true,
      finishedMs: presumed?.finishedMs ?? Infinity,
    }
  }

  /** @returns null unless the group has stopped with nothing left to do. Never rejects. */
  async #maybePresume(
    group: string,
    commits: GroupCommits,
    downstream: readonly string[],
  ): Promise<WriterOutput | null> {
    const { cluster, topics, reference } = this.#options
    const { monoMs, nowMs: wallMs } = reference
    const activity = getOrInsert(this.#activities, group, () => ({
      hasMembers: true,
      checkAtMs: monoMs + CHECK_INTERVAL_MS,
      drained: null,
    }))
    if (wallMs === null || (activity.drained === null && monoMs < activity.checkAtMs)) return null
    activity.checkAtMs = monoMs + CHECK_INTERVAL_MS
    try {
      activity.hasMembers = (await topics.admin.describeGroups([group], this.#call))[0]!.members.length > 0
      if (!activity.hasMembers && !commits.owesResults) {
        const upstream = await this.#examineUpstream(commits, [...downstream, group])
        if (!(await this.#hasUnreadRecords(commits))) {
          const offsets = commits.all.map(({ offset }) => offset).join()
          if (activity.drained?.offsets !== offsets) activity.drained = { offsets, sinceMs: monoMs }
          const drainedMs = monoMs - activity.drained.sinceMs
          return presumeOutput({ group, commits: commits.current, wallMs, drainedMs, upstream })
        }
      }
    } catch (error) {
      // The group's committed watermark counts until a later check succeeds. If it stands still, the reader warns.
      cluster.env.log.debug({ error }, `can't tell whether group ${group} has finished: ${messageOf(error)}`)
    }
    activity.drained = null
    return null
  }

  async #examineUpstream(commits: GroupCommits, downstream: readonly string[]): Promise<Stop['upstream']> {
    const upstream: Stop['upstream'][number][] = []
    for (const [topic, partitions] of Map.groupBy(commits.current, (each) => each.topic)) {
      const writers = partitions.flatMap(
        ({ watermark }) =>
          watermark?.writers.filter((group) => !watermark.unprovenWriters?.includes(group)) ?? [],
      )
      for (const group of new Set(writers)) {
        if (downstream.includes(group)) continue
        const found = await this.examine(topic, group, await this.fetchCommits(group), true, downstream)
        if (found.kind === 'writes') upstream.push({ ...found, topic })
      }
    }
    return upstream
  }

  /** Transaction markers, aborted records and deleted ones don't count, but the records of an open transaction do. */
  async #hasUnreadRecords(commits: GroupCommits): Promise<boolean> {
    const { cluster, topics } = this.#options
    const names = [...(await this.#namesOf(commits.inputs, commits)).values()]
    const committed = new Map(commits.all.map((each) => [partitionName(each), each.offset]))
    const partitions = (await topics.admin.describeTopics(names, this.#call)).flatMap(
      ({ name: topic, partitions: all }) =>
        all.map(({ partition }) => ({
          topic,
          partition,
          from: committed.get(partitionName({ topic, partition })) ?? 0,
        })),
    )
    const scope = cluster.scope(this.#call)
    const ends = await listOffsets(
      cluster,
      partitions.map(({ topic, partition }) => ({ topic, partition, at: 'end' })),
      scope,
      'read_uncommitted',
    )
    const behind = partitions.flatMap((each, at) =>
      each.from < ends[at]!.offset ? { ...each, end: ends[at]!.offset } : [],
    )
    if (behind.length === 0) return false
    const found = await listOffsets(
      cluster,
      behind.flatMap(({ topic, partition, from }) => [
        { topic, partition, at: 'beginning' as const },
        { topic, partition, at: 'end' as const, skippedFrom: [from] },
      ]),
      scope,
    )
    return behind.some(
      ({ end }, at) => Math.max(found[2 * at]!.offset, found[2 * at + 1]!.skipped![0]!.nextOffset) < end,
    )
  }

  /** The topics with these hashes. One without commits counts too, unless it was deleted or is hidden from this client. */
  async #namesOf(hashes: Iterable<string>, commits: GroupCommits): Promise<Map<string, string>> {
    const names = new Map<string, string>()
    for (const hash of hashes) {
      const name = commits.nameOf(hash) ?? (await this.#listTopics()).get(hash)
      if (name !== undefined) names.set(hash, name)
    }
    return names
  }

  async #listTopics(): Promise<ReadonlyMap<string, string>> {
    const { cluster, topics } = this.#options
    const atMs = cluster.env.clock.monoMs()
    if (atMs - this.#visibleTopics.atMs > TOPIC_LIST_AGE_MS_MAX) {
      const listed = await topics.admin.listTopics(this.#call)
      this.#visibleTopics = { byHash: new Map(listed.map(({ name }) => [topicHash(name), name])), atMs }
    }
    return this.#visibleTopics.byHash
  }
}
