/** The dashboard's queries to the cluster, made as an ordinary client. */
import { mapConcurrent, parseRetryTopic } from '@millrace/base'
import {
  type Admin,
  BrokerError,
  type Cluster,
  type ClusterDescription,
  type CommittedOffset,
  type FoundOffset,
  type GroupDescription,
  type GroupListing,
  MillraceError,
  type MillraceErrorCode,
  type OffsetQuery,
  type OpenTransaction,
  PartialFailureError,
  type QuorumDescription,
  type ScrubDescription,
  type SkippedOffsets,
  type TopicDescription,
} from '@millrace/client'
import type { Consumer } from '@millrace/consumer-client'
import { fetchQueues, type QueueReport } from '@millrace/operations/queues'
import { type BackupsSnapshot, summarizeUploads, type UploadsSnapshot } from './bucket-state.ts'
import type { SecurityReports } from './node-security.ts'
import { Permissions } from './permissions.ts'

/** Kept short, so that an unresponsive broker doesn't delay the page's updates for long. */
const TIMEOUT_MS = 3000
/** Longer than the client's per-broker timeout, so that one unresponsive broker doesn't fail the whole call. */
const SIZES_TIMEOUT_MS = 8000
/** Long enough for the health request to time out first at one broker and then at one controller. */
const NODES_TIMEOUT_MS = 12_000
const GROUP_FETCH_CONCURRENCY = 16
const MIN_ISR_KEY = 'min.insync.replicas'
/** The value of a `Backup` request's `action` that only describes the backups. */
const DESCRIBE_BACKUPS = 0

/** Don't cache these clients: they are closed when idle, and created again. */
export interface WatchClients {
  readonly admin: Admin
  readonly consumer: Consumer
  readonly cluster: Cluster
}

export interface GroupSnapshot extends GroupDescription {
  readonly offsets: readonly {
    readonly topic: string
    readonly partition: number
    readonly offset: number
    readonly metadata?: string | null
    readonly share?: CommittedOffset['share']
  }[]
}

/** Offsets by `partitionKey`. */
export type Offsets = ReadonlyMap<string, number>

/** The offsets that groups have committed, by `partitionKey`. */
export type CommittedOffsets = ReadonlyMap<string, readonly number[]>

/** The transaction markers and aborted records after each committed offset, by `commitKey`. Empty entries are omitted. */
export type SkippedByCommit = ReadonlyMap<string, SkippedOffsets>

/** The offsets up to which groups can read, and the transaction markers and aborted records before those offsets. */
export interface ReadableEndOffsets {
  readonly ends: Offsets
  readonly skipped: SkippedByCommit
}

/** Called with the error if one part of the cluster gave no response. */
export type OnFailure = (error: unknown) => void

export interface SizesSnapshot {
  /** Total bytes of all replicas, by broker and by topic. A broker that did not respond is missing. */
  readonly ofBrokers: ReadonlyMap<number, number>
  readonly ofTopics: ReadonlyMap<string, number>
  /** Bytes of the largest replica, by `partitionKey`. */
  readonly ofPartitions: ReadonlyMap<string, number>
  /** Compaction errors, keyed by a description of the replica. */
  readonly faults: ReadonlyMap<string, string>
  /** Absent if the user lacks the Describe permission on the cluster. */
  readonly uploads?: UploadsSnapshot
}

export function partitionKey(topic: string, partition: number): string {
  return `${topic} ${partition}`
}

export function commitKey(topic: string, partition: number, offset: number): string {
  return `${topic} ${partition} ${offset}`
}

/**
 * Collects all groups' committed offsets by partition. If a group has no commit in a partition of its own retry topic, offset 0
 * is used, because the lag counts from there.
 */
export function commitsOf(
  groups: readonly GroupSnapshot[],
  retryTopics: readonly TopicDescription[] = [],
): CommittedOffsets {
  const entries = Map.groupBy(
    groups.flatMap(({ group, offsets }) => offsets.map((commit) => ({ ...commit, group }))),
    ({ topic, partition }) => partitionKey(topic, partition),
  )
  for (const { name: topic, partitions } of retryTopics) {
    const { group } = parseRetryTopic(topic)!
    for (const { partition } of partitions) {
      const key = partitionKey(topic, partition)
      const commits = entries.get(key) ?? []
      if (commits.every((commit) => commit.group !== group))
        entries.set(key, [...commits, { group, topic, partition, offset: 0 }])
    }
  }
  return new Map(
    [...entries].map(([key, commits]) => [key, [...new Set(commits.map(({ offset }) => offset))]]),
  )
}

export class ClusterReader {
  readonly #clients: WatchClients
  readonly #permissions: Permissions

  constructor(clients: WatchClients, permissions = new Permissions(null)) {
    this.#clients = clients
    this.#permissions = permissions
  }

  describeCluster(signal: AbortSignal): Promise<ClusterDescription> {
    return this.#clients.admin.describeCluster({ includeFenced: true, timeoutMs: TIMEOUT_MS, signal })
  }

  describeQuorum(signal: AbortSignal): Promise<QuorumDescription> {
    return this.#clients.admin.describeQuorum({ timeoutMs: TIMEOUT_MS, signal })
  }

  async describeTopics(signal: AbortSignal): Promise<ReadonlyMap<string, TopicDescription>> {
    const options = { timeoutMs: TIMEOUT_MS, signal }
    const listed = await this.#clients.admin.listTopics(options)
    const topics = await this.#clients.admin.describeTopics(
      listed.map(({ name }) => name),
      options,
    )
    await this.#permissions.refresh(topics.map(({ name }) => name))
    return new Map(topics.map((topic) => [topic.name, topic]))
  }

  /** Omits partitions whose leader is missing or does not respond. */
  async fetchOffsets(
    topics: Iterable<TopicDescription>,
    at: 'earliest' | 'latest',
    signal: AbortSignal,
    onFailure?: OnFailure,
  ): Promise<Offsets> {
    const found = await this.#listOffsets(topics, at, signal, onFailure)
    return offsetsOf(found)
  }

  /** Omits partitions whose leader is missing or does not respond. */
  async fetchEndOffsets(
    topics: Iterable<TopicDescription>,
    commits: CommittedOffsets,
    signal: AbortSignal,
    onFailure: OnFailure,
  ): Promise<ReadableEndOffsets> {
    const found = await this.#listOffsets(topics, 'latest', signal, onFailure, commits)
    return { ends: offsetsOf(found), skipped: indexSkippedOffsets(found, commits) }
  }

  /**
   * Fetches high watermarks, but only for partitions in which a group's committed offset is above the last stable offset.
   * @param ends the last stable offsets
   */
  async fetchHighWatermarks(
    topics: Iterable<TopicDescription>,
    commits: CommittedOffsets,
    ends: Offsets,
    signal: AbortSignal,
    onFailure: OnFailure,
  ): Promise<Offsets> {
    const options = { timeoutMs: TIMEOUT_MS, signal, isolationLevel: 'read_uncommitted' } as const
    const requests = queriesByLeader(topics, 'latest', new Map()).flatMap((queries) => {
      const suspects = queries.filter(({ topic, partition }) => {
        const key = partitionKey(topic, partition)
        return commits.get(key)?.some((offset) => offset > (ends.get(key) ?? Infinity)) === true
      })
      return suspects.length === 0 ? [] : [this.#clients.admin.listOffsets(suspects, options)]
    })
    return offsetsOf((await collectSuccessful(requests, signal, onFailure)).flat())
  }

  /**
   * For each partition of a retry topic, fetches the offset of the first record that is not yet due to be retried, or −1 if all
   * are due. Partitions without a response are left out.
   */
  async fetchRetryDueOffsets(
    topic: TopicDescription,
    timestamp: number,
    commits: CommittedOffsets,
    signal: AbortSignal,
    onFailure: OnFailure,
  ): Promise<ReadableEndOffsets> {
    const found = await this.#listOffsets([topic], { timestamp }, signal, onFailure, commits)
    return { ends: offsetsOf(found), skipped: indexSkippedOffsets(found, commits) }
  }

  /** Counts a group's pending dead letters. Returns null on failure; the dead-letter list shows the error. */
  async countDeadLetters(group: string, topic: string, signal: AbortSignal): Promise<number | null> {
    const counting = this.#permissions.callUnlessDenied(`letters ${group}`, async () => {
      const deadLetters = this.#clients.consumer.deadLetters({ group, topic })
      return (await deadLetters.count({ timeoutMs: TIMEOUT_MS, signal }))?.waiting ?? 0
    })
    const [counted] = await collectSuccessful([counting], signal, () => {})
    return counted ?? null
  }

  fetchQueues(groups: readonly GroupListing[], signal: AbortSignal): Promise<QueueReport> {
    return fetchQueues(this.#clients, {
      groups,
      timeoutMs: TIMEOUT_MS,
      signal,
      guard: (key, count) => this.#permissions.callUnlessDenied(key, count),
    })
  }

  /** The timestamp of each topic's newest record. Topics without records are left out. */
  async fetchLastRecordTimes(
    topics: Iterable<TopicDescription>,
    signal: AbortSignal,
  ): Promise<ReadonlyMap<string, number>> {
    const found = await this.#listOffsets(topics, 'maxTimestamp', signal)
    const times = new Map<string, number>()
    for (const { topic, timestamp } of found)
      if (timestamp >= 0) times.set(topic, Math.max(timestamp, times.get(topic) ?? 0))
    return times
  }

  async fetchMinIsr(names: readonly string[], signal: AbortSignal): Promise<ReadonlyMap<string, number>> {
    const allowed = names.filter((name) => this.#permissions.isAllowedOnTopic('DescribeConfigs', name))
    if (allowed.length === 0) return new Map()
    const resources = allowed.map((name) => ({ type: 'topic' as const, name }))
    const options = { names: [MIN_ISR_KEY], timeoutMs: TIMEOUT_MS, signal }
    const described = await this.#clients.admin.describeConfigs(resources, options)
    return new Map(described.map(({ name, configs }) => [name, Number(configs[0]?.value ?? 1)]))
  }

  /** Groups are left out when their coordinator does not respond, or the user may not describe them. */
  async fetchGroups(signal: AbortSignal, onFailure: OnFailure): Promise<GroupSnapshot[]> {
    const options = { timeoutMs: TIMEOUT_MS, signal }
    const { brokers } = await this.#clients.admin.describeCluster(options)
    const requests = brokers.map(({ nodeId: broker }) =>
      this.#clients.admin.listGroups({ ...options, broker }),
    )
    const listings = (await collectSuccessful(requests, signal, onFailure)).flat()
    // Deduplicate, because two brokers may list a group while its coordinator moves.
    const byName = new Map(listings.map((listing) => [listing.group, listing]))
    const listed = [...byName.keys()].toSorted().map((name) => byName.get(name)!)
    const seen = await mapConcurrent(listed, GROUP_FETCH_CONCURRENCY, (listing) => {
      // This may be denied: the Describe permission on the cluster allows listing all groups, but not describing them.
      const call = this.#permissions.callUnlessDenied(`group ${listing.group}`, () =>
        this.#fetchGroup(listing, signal),
      )
      return collectSuccessful([call], signal, onFailure)
    })
    return seen.flat().filter((group) => group !== null)
  }

  /**
   * Lists the open transactions that keep a partition's last stable offset from advancing. Skips leaders that don't respond.
   * @param ends the last stable offsets of the partitions to check
   */
  async fetchOpenTransactions(
    topics: Iterable<TopicDescription>,
    ends: Offsets,
    signal: AbortSignal,
  ): Promise<OpenTransaction[]> {
    const { admin } = this.#clients
    const options = { timeoutMs: TIMEOUT_MS, signal }
    const readable = [...topics].filter(({ name }) => this.#permissions.isAllowedOnTopic('Read', name))
    const requests = queriesByLeader(readable, 'latest', new Map()).map(async (queries) => {
      const resting = queries.filter(({ topic, partition }) => ends.has(partitionKey(topic, partition)))
      const written = await admin.listOffsets(resting, { ...options, isolationLevel: 'read_uncommitted' })
      return written.filter(
        ({ topic, partition, offset }) => offset > ends.get(partitionKey(topic, partition))!,
      )
    })
    const held = (await collectSuccessful(requests, signal, () => {})).flat()
    return held.length === 0 ? [] : await admin.findOpenTransactions(held, options)
  }

  async fetchSizes(signal: AbortSignal): Promise<SizesSnapshot> {
    await this.#permissions.refresh()
    if (!this.#permissions.isAllowedOnCluster('Describe'))
      return { ofBrokers: new Map(), ofTopics: new Map(), ofPartitions: new Map(), faults: new Map() }
    const { replicas, unreachable } = await this.#clients.admin.describeReplicas(null, {
      timeoutMs: SIZES_TIMEOUT_MS,
      signal,
    })
    const ofBrokers = new Map<number, number>()
    const ofTopics = new Map<string, number>()
    const ofPartitions = new Map<string, number>()
    const faults = new Map<string, string>()
    for (const { topic, partition, broker, sizeBytes, compaction } of replicas) {
      if (sizeBytes !== null) {
        ofBrokers.set(broker, (ofBrokers.get(broker) ?? 0) + sizeBytes)
        const key = partitionKey(topic, partition)
        ofPartitions.set(key, Math.max(ofPartitions.get(key) ?? 0, sizeBytes))
        ofTopics.set(topic, (ofTopics.get(topic) ?? 0) + sizeBytes)
      }
      if (compaction?.fault) faults.set(`${topic}-${partition} on broker ${broker}`, compaction.fault)
    }
    return {
      ofBrokers,
      ofTopics,
      ofPartitions,
      faults,
      uploads: summarizeUploads(replicas, unreachable.length === 0),
    }
  }

  /** @returns null if the cluster has no object storage, or if the user lacks permission */
  async fetchBackups(signal: AbortSignal): Promise<BackupsSnapshot | null> {
    await this.#permissions.refresh()
    if (!this.#permissions.isAllowedOnCluster('Describe')) return null
    try {
      const options = { timeoutMs: TIMEOUT_MS, signal }
      const response = await this.#clients.cluster.requestAny('Backup', { action: DESCRIBE_BACKUPS }, options)
      if (response.errorCode !== 0)
        throw new BrokerError(response.errorCode, 'describe backups', response.errorMessage)
      return response.bucket === null ? null : { ...response, url: response.bucket.url, seenAt: Date.now() }
    } catch (error) {
      // Kafka's brokers don't know the request.
      if (error instanceof MillraceError && error.code === 'UNSUPPORTED_VERSION') return null
      throw error
    }
  }

  /** Fetches the nodes' health reports, which Apache Kafka doesn't provide. */
  async fetchHealth(signal: AbortSignal): Promise<ScrubDescription | null> {
    await this.#permissions.refresh()
    if (!this.#permissions.isAllowedOnCluster('Describe')) return null
    const pending = this.#clients.admin.describeScrub({ timeoutMs: NODES_TIMEOUT_MS, signal })
    // Ignore failures, because other polls already report an unresponsive cluster.
    const [description] = await collectSuccessful([pending], signal, () => {})
    return description ?? null
  }

  /** Asks each broker, because each knows only its own certificates and clients. Kafka's brokers report nothing. */
  async fetchSecurityReports(signal: AbortSignal): Promise<SecurityReports> {
    await this.#permissions.refresh()
    if (!this.#permissions.isAllowedOnCluster('Describe')) return new Map()
    const { brokers } = await this.describeCluster(signal)
    const options = { timeoutMs: TIMEOUT_MS, signal }
    const pending = brokers
      .filter(({ isFenced }) => !isFenced)
      .map(async (broker) => {
        const response = await this.#clients.cluster.request(
          broker,
          'DescribeCluster',
          { includeSecurity: true },
          options,
        )
        return [broker.nodeId, response.security] as const
      })
    // Ignore failures, because the page lists the brokers that sent no report.
    const responses = await collectSuccessful(pending, signal, () => {})
    return new Map([...brokers.map(({ nodeId }) => [nodeId, null] as const), ...responses])
  }

  async #listOffsets(
    topics: Iterable<TopicDescription>,
    at: OffsetQuery['at'],
    signal: AbortSignal,
    onFailure: OnFailure = () => {},
    commits: CommittedOffsets = new Map(),
  ): Promise<FoundOffset[]> {
    const options = { timeoutMs: TIMEOUT_MS, signal }
    const requests = queriesByLeader(topics, at, commits).map((queries) =>
      this.#clients.admin.listOffsets(queries, options),
    )
    return (await collectSuccessful(requests, signal, onFailure)).flat()
  }

  /** @returns null if the group was deleted after it was listed */
  async #fetchGroup(listing: GroupListing, signal: AbortSignal): Promise<GroupSnapshot | null> {
    const { group, state, type } = listing
    const options = { timeoutMs: TIMEOUT_MS, signal }
    try {
      const [[described], offsets] = await Promise.all([
        // A group without members needs no describe request: the listing has all its information.
        state === 'Empty'
          ? [{ ...listing, assignor: '', members: [], waitingFor: null }]
          : this.#clients.admin.describeGroups([group], options),
        this.#clients.admin.listGroupOffsets(group, { ...options, type, includeNegative: type === 'share' }),
      ])
      return { ...described!, offsets: offsets.filter(({ offset }) => offset >= 0) }
    } catch (error) {
      if (isNotFoundError(error)) return null
      throw error
    }
  }
}

function offsetsOf(found: readonly FoundOffset[]): Offsets {
  return new Map(found.map(({ topic, partition, offset }) => [partitionKey(topic, partition), offset]))
}

function indexSkippedOffsets(found: readonly FoundOffset[], commits: CommittedOffsets): SkippedByCommit {
  const byCommit = new Map<string, SkippedOffsets>()
  for (const { topic, partition, skipped = [] } of found) {
    const offsets = commits.get(partitionKey(topic, partition))
    for (const [i, each] of skipped.entries())
      if (each.count > 0) byCommit.set(commitKey(topic, partition, offsets![i]!), each)
  }
  return byCommit
}

/** Topics and groups may be deleted between two requests. */
function isNotFoundError(error: unknown): boolean {
  const failures = error instanceof PartialFailureError ? [...error.failures.values()] : [error]
  return failures.every((failure) => {
    const code = (failure as { readonly code?: MillraceErrorCode } | null)?.code
    return code === 'UNKNOWN_TOPIC_OR_PARTITION' || code === 'GROUP_ID_NOT_FOUND'
  })
}

/** The responses of the calls that succeed. @throws the signal's reason */
async function collectSuccessful<T>(
  calls: readonly Promise<T>[],
  signal: AbortSignal,
  onFailure: OnFailure,
): Promise<T[]> {
  const outcomes = await Promise.allSettled(calls)
  signal.throwIfAborted()
  for (const outcome of outcomes) if (outcome.status === 'rejected') onFailure(outcome.reason)
  return outcomes.flatMap((outcome) => (outcome.status === 'fulfilled' ? [outcome.value] : []))
}

/**
 * Splits the offset queries into one call per leader, because one failing partition fails its whole call. Under-replicated
 * partitions get separate calls, one for each ISR size, because they are more likely to fail: a new leader reports no end offset
 * until `min.insync.replicas` replicas are in sync.
 */
function queriesByLeader(
  topics: Iterable<TopicDescription>,
  at: OffsetQuery['at'],
  commits: CommittedOffsets,
): OffsetQuery[][] {
  const led = [...topics].flatMap(({ name: topic, partitions }) =>
    partitions.filter(({ leader }) => leader >= 0).map((described) => ({ topic, described })),
  )
  const calls = Map.groupBy(
    led,
    ({ described: { leader, isr, replicas } }) =>
      `${leader} ${isr.length < replicas.length ? isr.length : 'all'}`,
  )
  return [...calls.values()].map((entries) =>
    entries.map(({ topic, described: { partition } }) => ({
      topic,
      partition,
      at,
      skippedFrom: commits.get(partitionKey(topic, partition)),
    })),
  )
}
