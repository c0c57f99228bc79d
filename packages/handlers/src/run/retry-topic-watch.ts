/**
 * Discovers the group's other retry topics, created by other members or by earlier versions of the application. Skips topics that
 * the client is not authorized to read, because fetching them would stop the run.
 *
 * A run with retry or dead-letter topics reads all discovered topics. A run with neither may share its group with another
 * service, whose retries it must not consume. Such a run adopts a retry topic only if no member reads it, and only while this
 * consumer can handle every topic that the group reads.
 */
import { messageOf, retryGroup } from '@millrace/base'
import { BrokerError, delay, isRetriable } from '@millrace/client'
import type { Admin, Cluster } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import { retryDelayMs } from '../failures/topic-names.ts'
import { handlesTopic } from './route.ts'
import type { Route } from './route.ts'

export interface RetryTopicWatchOptions {
  readonly cluster: Cluster
  readonly admin: () => Admin
  readonly group: string
  readonly route: Route
  /** The routes of all runs of the consumer. */
  readonly routes: () => readonly Route[]
}

/** How often to list the cluster's topics. The response can be large. */
const LIST_INTERVAL_MS = 15_000
/** How often to list topics if neither the run nor its group has retry topics. Most such groups never get any. */
const IDLE_LIST_INTERVAL_MS = 60_000
/** The bits of Metadata's `topicAuthorizedOperations` (KIP-430). */
const [READ, WRITE, ALTER, DESCRIBE] = [1 << 3, 1 << 4, 1 << 7, 1 << 8]

export class RetryTopicWatch {
  /** The retry topics to read now. */
  found: readonly string[] = []
  readonly #options: RetryTopicWatchOptions
  readonly #closing = new AbortController()
  /** The bit mask of the client's authorized operations, for each retry topic of the group. */
  #authorizedOperations: ReadonlyMap<string, number> = new Map()
  /** The topics that the run subscribes to, and that were unassigned at the last check. */
  #unassigned: readonly string[] = []
  /** The retry topics that were assigned to other members, but that this client is not authorized to describe. */
  readonly #hidden = new Set<string>()
  #watching: Promise<void> | null = null

  constructor(options: RetryTopicWatchOptions) {
    this.#options = options
  }

  /** Whether the client is authorized to write to the topic. True if unknown. */
  mayWrite(topic: string): boolean {
    return ((this.#authorizedOperations.get(topic) ?? WRITE) & WRITE) !== 0
  }

  /** @param names all topics of the cluster */
  async update(names: readonly string[], signal: AbortSignal): Promise<void> {
    const { cluster, group, route } = this.#options
    const topics = names.filter((name) => retryDelayMs(group, name) !== null)
    this.#authorizedOperations = await fetchAuthorizedOperations(cluster, topics, signal)
    if (!hasNoFailureTopics(route)) this.found = this.#filterAuthorized(topics, READ)
    // Look for retry topics that no member reads, but not on the first call. Until this run has joined the group, the group's
    // assignment doesn't show which topics those are.
    else if (this.#watching !== null) this.found = await this.#findTopicsToAdopt(topics, signal)
  }

  start(): void {
    this.#watching = this.#watch(this.#closing.signal)
  }

  async close(): Promise<void> {
    this.#closing.abort()
    await this.#watching
  }

  async #watch(signal: AbortSignal): Promise<void> {
    const { cluster, admin, group, route } = this.#options
    while (!signal.aborted) {
      try {
        const isIdle = hasNoFailureTopics(route) && this.#authorizedOperations.size + this.#hidden.size === 0
        await delay(cluster.env.timers, isIdle ? IDLE_LIST_INTERVAL_MS : LIST_INTERVAL_MS, signal)
        const assigned = isIdle ? null : await this.#fetchAssignedTopics(signal)
        const names = (await admin().listTopics({ signal })).map(({ name }) => name)
        if (assigned !== null && assigned !== 'hidden') this.#warnOfUnreadTopics(assigned, names)
        await this.update(names, signal)
      } catch (error) {
        // Retry silently at the next interval: the group member already reports outages.
        if (signal.aborted || isRetriable(error)) continue
        const text = `a run of group ${group} can't look for the retry topics of other members, and keeps trying: ${messageOf(error)}`
        cluster.warnings.warn('run:watch', text, { error })
      }
    }
  }

  /**
   * Returns the topics assigned to the group's members, or null during a rebalance. Returns `hidden` if the group is of type
   * `consumer` and the client is not authorized to describe all its topics.
   */
  async #fetchAssignedTopics(signal: AbortSignal): Promise<ReadonlySet<string> | 'hidden' | null> {
    const { cluster, admin, group, route } = this.#options
    try {
      const reader = route.isShared === true ? retryGroup(group) : group
      const { state, members } = (await admin().describeGroups([reader], { signal }))[0]!
      if (state !== 'Stable') return null
      return new Set(members.flatMap(({ partitions }) => partitions.map(({ topic }) => topic)))
    } catch (error) {
      if (!(error instanceof BrokerError) || error.code !== 'TOPIC_AUTHORIZATION_FAILED') throw error
      const text = `another member of group ${group} reads a topic that is hidden from this client, so this run can't tell whether all retry topics are read: allow this client to describe all topics of the group`
      cluster.warnings.warn('run:hidden', text)
      return 'hidden'
    }
  }

  /** @param names all topics that the client may describe; must be fetched later than `assigned` */
  #warnOfUnreadTopics(assigned: ReadonlySet<string>, names: readonly string[]): void {
    const { cluster, group, route } = this.#options
    for (const topic of assigned) {
      if (retryDelayMs(group, topic) === null || names.includes(topic)) continue
      this.#hidden.add(topic)
      const text = `another member of group ${group} reads the retry topic ${topic}, which is hidden from this client. If that member leaves, the messages in it stay there: allow this client to read and write it`
      cluster.warnings.warn(`run:unread:${topic}`, text)
    }
    for (const topic of this.#hidden) {
      if (assigned.has(topic)) continue
      this.#hidden.delete(topic)
      if (names.includes(topic)) continue
      const text = `no member of group ${group} reads the retry topic ${topic} any more, and it is hidden from this client. Its messages wait until you allow this client to read and write it; \`millrace group describe\` counts them`
      cluster.warnings.warn(`run:stranded:${topic}`, text)
    }
    const own = route.settings.copyTopics.flatMap(({ name, delayMs }) => (delayMs === null ? [] : name))
    const unassigned = [...own, ...this.found].filter(
      (topic) => !assigned.has(topic) && names.includes(topic),
    )
    // Warn only at the second check: the topic may just have been found, or be moving between two members.
    for (const topic of unassigned.filter((each) => this.#unassigned.includes(each))) {
      const text = `the leader of group ${group} assigns ${topic} to nobody, so the messages in it wait. A kafkajs member assigns only the topics that it reads itself: stop it, or move it to @millrace/kafkajs`
      cluster.warnings.warn(`run:unread:${topic}`, text)
    }
    this.#unassigned = unassigned
  }

  async #findTopicsToAdopt(topics: readonly string[], signal: AbortSignal): Promise<readonly string[]> {
    const { cluster, group, route } = this.#options
    const routes = this.#options.routes()
    if (topics.length === 0 || !routes.every(hasNoFailureTopics)) return []
    const read = await this.#fetchAssignedTopics(signal)
    if (read === null) return this.found
    // Adopt nothing: the group reads a topic that this client can't describe, which may belong to another service.
    if (read === 'hidden') return []
    const unread = topics.filter((topic) => this.found.includes(topic) || !read.has(topic))
    const sameKindRoutes = routes.filter(({ isTransform }) => isTransform === route.isTransform)
    const foreign = [...read].find(
      (topic) =>
        retryDelayMs(group, topic) === null && !sameKindRoutes.some((each) => handlesTopic(each, topic)),
    )
    // Require write permission too. If a retry comes from a source topic that this run does not read, the run forwards it to
    // another member by writing it to the retry topic again.
    if (foreign === undefined) return this.#filterAuthorized(unread, READ | WRITE)
    for (const topic of unread.filter((each) => !read.has(each))) {
      const text = `no member of group ${group} reads ${topic}, so the messages in it stay there. This run has neither retry.delaysMs nor dead letters, and leaves it alone because another run of the group reads ${foreign}. Give a run one of these options, or delete ${topic}`
      cluster.warnings.warn(`run:unread:${topic}`, text)
    }
    return []
  }

  /**
   * Returns the topics for which this client has the `needed` permission bits, and warns about those for which it doesn't. The
   * run's own retry and dead-letter topics are always left out.
   */
  #filterAuthorized(topics: readonly string[], needed: number): string[] {
    const { cluster, group, route } = this.#options
    const others = topics.filter((topic) => !route.settings.copyTopics.some(({ name }) => name === topic))
    const denied = others.filter((topic) => (this.#authorizedOperations.get(topic)! & needed) !== needed)
    for (const topic of denied) {
      const text = `a run of group ${group} does not read the retry topic ${topic}. Unless another member does, the messages in it stay there: allow this client to read and write it`
      cluster.warnings.warn(`run:unread:${topic}`, text)
    }
    return others.filter((topic) => !denied.includes(topic))
  }
}

export function hasNoFailureTopics({ settings }: Route): boolean {
  return settings.copyTopics.length === 0
}

/** Whether the ACLs let this client read an existing topic. True if the brokers don't tell. */
export async function mayReadTopic(cluster: Cluster, name: string, signal: AbortSignal): Promise<boolean> {
  return ((await fetchAuthorizedOperations(cluster, [name], signal)).get(name)! & READ) !== 0
}

/** Whether the ACLs let this client see and write an existing topic. True if the brokers don't tell. */
export async function mayWriteTopic(cluster: Cluster, name: string, signal: AbortSignal): Promise<boolean> {
  return ((await fetchAuthorizedOperations(cluster, [name], signal)).get(name)! & WRITE) !== 0
}

/** Whether the ACLs let this client alter an existing topic, which no preset allows. False if the brokers don't tell. */
export async function mayAlterTopic(cluster: Cluster, name: string, signal: AbortSignal): Promise<boolean> {
  return ((await fetchAuthorizedOperations(cluster, [name], signal)).get(name)! & ALTER) !== 0
}

async function fetchAuthorizedOperations(
  cluster: Cluster,
  names: readonly string[],
  signal: AbortSignal,
): Promise<Map<string, number>> {
  const operations = new Map(names.map((name) => [name, READ | WRITE]))
  if (names.length === 0) return operations
  const request = {
    topics: names.map((name) => ({ name })),
    allowAutoTopicCreation: false,
    includeTopicAuthorizedOperations: true,
  }
  const { topics } = await cluster.retrying('describe retry topics', cluster.scope({ signal }), (each) =>
    cluster.requestAny('Metadata', request, { signal: each }),
  )
  // A listed topic always allows Describe. So if that bit is missing, the broker has not reported permissions at all.
  for (const { name, errorCode, topicAuthorizedOperations: bits } of topics)
    if (name !== null && (bits & DESCRIBE) !== 0) operations.set(name, bits)
    else if (name !== null && errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED) operations.set(name, 0)
  return operations
}
