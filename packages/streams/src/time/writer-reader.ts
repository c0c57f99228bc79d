/**
 * Asks the brokers how far another group has come in writing a topic: by its commits or, if it has stopped, by its inputs.
 *
 * Invariant: a stopped group's inputs are checked last, so they include all that was written before any watermark that is used.
 */
import { getOrInsert, messageOf } from '@millrace/base'
import { BrokerError, listGroupOffsets } from '@millrace/client'
import type { CallOptions } from '@millrace/client'
import type { OutcomeSinkHost } from '@millrace/handlers'
import { parseCommitMetadata, topicHash } from '@millrace/protocol'
import { GroupCommits } from '../core/group-watermark.ts'
import type { GroupWatermark } from '../core/group-watermark.ts'
import type { ReferenceClock } from '../core/reference-clock.ts'
import { presumeOutput } from '../core/stopped-writer.ts'
import type { Stop, WriterOutput } from '../core/stopped-writer.ts'
import type { Finding, WritesFinding } from '../core/writer-state.ts'
import { UnreadRecords } from './unread-records.ts'

export interface WriterReaderOptions extends Pick<OutcomeSinkHost, 'cluster' | 'group' | 'topics' | 'read'> {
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
  /** Since when the group has been stopped at these offsets, without unread records. */
  drained: { readonly offsets: string; readonly sinceMs: number } | null
}

export const TIMEOUT_MS = 5000
/** Brokers log each denied request, so a denied group is polled rarely. */
const DENIED_INTERVAL_MS = 300_000
const TOPIC_LIST_AGE_MS_MAX = 30_000
/** How often a group's members are looked up, and its inputs if they had unread records. */
const CHECK_INTERVAL_MS = 3000

export class WriterReader {
  readonly #options: WriterReaderOptions
  readonly #call: CallOptions
  readonly #unread: UnreadRecords
  readonly #deniedUntilMs = new Map<string, number>()
  readonly #activities = new Map<string, Activity>()
  /** A poll presumes a group's output once, however many of the run's inputs the group writes. */
  readonly #presumed = new WeakMap<GroupCommits, Promise<WriterOutput | null>>()
  #visibleTopics = { byHash: new Map<string, string>(), atMs: -Infinity }

  constructor(options: WriterReaderOptions) {
    this.#options = options
    this.#call = { signal: options.signal, timeoutMs: TIMEOUT_MS }
    this.#unread = new UnreadRecords(options)
  }

  /** @returns null if this client may not describe the group */
  async fetchCommits(group: string): Promise<GroupCommits | null> {
    const { cluster } = this.#options
    const monoMs = cluster.env.clock.monoMs()
    if (monoMs < (this.#deniedUntilMs.get(group) ?? -Infinity)) return null
    try {
      const offsets = await listGroupOffsets(cluster, group, false, cluster.scope(this.#call))
      // A writer whose offsets have expired counts as retired, or it would hold its readers back for ever.
      const current = offsets.filter(({ isExpired }) => isExpired !== true)
      return new GroupCommits(
        current.map(({ metadata, ...offset }) => {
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
      mayOweResults: presumed?.mayOweResults ?? false,
    }
  }

  /** @returns null unless the group has stopped without unread records. Never rejects. */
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
    const isCheckDue = monoMs >= activity.checkAtMs
    if (wallMs === null || (activity.drained === null && !isCheckDue)) return null
    try {
      if (isCheckDue) {
        activity.checkAtMs = monoMs + CHECK_INTERVAL_MS
        activity.hasMembers = (await topics.admin.describeGroups([group], this.#call))[0]!.members.length > 0
      }
      if (!activity.hasMembers) {
        const { upstream, isComplete } = await this.#examineUpstream(commits, [...downstream, group])
        const inputs = [...(await this.#namesOf(commits.inputs, commits)).values()]
        if (!(await this.#unread.existFor(group, inputs, commits.all, this.#call))) {
          const offsets = commits.all.map(({ offset }) => offset).join()
          if (activity.drained?.offsets !== offsets) activity.drained = { offsets, sinceMs: monoMs }
          const drainedMs = monoMs - activity.drained.sinceMs
          const mayOweResults = commits.owesResults || !isComplete
          return presumeOutput({
            group,
            commits: commits.current,
            wallMs,
            drainedMs,
            upstream,
            mayOweResults,
          })
        }
      }
    } catch (error) {
      // The group's committed watermark counts until a later check succeeds. If it stands still, the reader warns.
      cluster.env.log.debug({ error }, `can't tell whether group ${group} has finished: ${messageOf(error)}`)
    }
    activity.drained = null
    return null
  }

  /** The result is incomplete if this client may not describe one of the group's own writers. */
  async #examineUpstream(
    commits: GroupCommits,
    downstream: readonly string[],
  ): Promise<Pick<Stop, 'upstream'> & { readonly isComplete: boolean }> {
    const upstream: Stop['upstream'][number][] = []
    let isComplete = true
    for (const [topic, partitions] of Map.groupBy(commits.current, (each) => each.topic)) {
      const writers = partitions.flatMap(
        ({ watermark }) =>
          watermark?.writers.filter((group) => !watermark.unprovenWriters?.includes(group)) ?? [],
      )
      for (const group of new Set(writers)) {
        if (downstream.includes(group)) continue
        const found = await this.examine(topic, group, await this.fetchCommits(group), true, downstream)
        if (found.kind === 'writes') upstream.push({ ...found, topic })
        isComplete &&= found.kind !== 'denied'
      }
    }
    return { upstream, isComplete }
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
