/**
 * Finds schedule topics, with one periodic request for all consumers of a process that see the same topics.
 *
 * It lists all topics. A lookup by name would make a broker with ACLs log a denial for every application that never schedules. But a
 * client that sees a very long list can probably see any topic, so it then asks by name.
 */
import { getOrInsert, messageOf } from '@millrace/base'
import type { TimerId, Timers } from '@millrace/base'
import { identifyUser } from '@millrace/client'
import type { ClientOptions, Cluster } from '@millrace/client'

export interface TopicWatcher {
  readonly cluster: Cluster
  readonly options: ClientOptions
  /** The topics that matter to the watcher; null if any topic may. */
  readonly names: () => readonly string[] | null
  /** @param topicIds those of the existing topics, by name */
  readonly onListed: (topicIds: ReadonlyMap<string, string>) => void
}

/** The listing interval grows with the size of the response. */
const LIST_INTERVAL = { minMs: 5000, msPerPartition: 20, maxMs: 60_000 }
/** After a listing with more partitions than this, topics are looked up by name. */
const LISTED_PARTITIONS_MAX = 1000
const TOPIC_AUTHORIZATION_FAILED = 29
/** The wait for a new watcher's first listing. Consumers that start together share it. */
const FIRST_WAIT_MS = 250

const discoveriesByScope = new WeakMap<object, Map<string, TopicDiscovery>>()

/** Calls the watcher soon, and then periodically until `signal` aborts. */
export function watchTopics(watcher: TopicWatcher, signal: AbortSignal): void {
  const { cluster, options } = watcher
  const { scope, identity } = identifyUser(options) ?? { scope: cluster, identity: '' }
  const all = getOrInsert(
    discoveriesByScope,
    options.findBrokers === undefined ? scope : cluster,
    () => new Map(),
  )
  const key = JSON.stringify([identity, options.bootstrap])
  const discovery = getOrInsert(all, key, () => new TopicDiscovery(cluster.env.timers))
  discovery.add(watcher, signal)
  signal.addEventListener('abort', () => {
    if (discovery.remove(watcher) === 'empty') all.delete(key)
  })
}

class TopicDiscovery {
  readonly #timers: Timers
  readonly #watchers = new Map<TopicWatcher, AbortSignal>()
  #next: { readonly timer: TimerId; readonly waitMs: number } | null = null
  #isListing = false
  #isClusterLarge = false
  #isLookupDenied = false

  constructor(timers: Timers) {
    this.#timers = timers
  }

  add(watcher: TopicWatcher, signal: AbortSignal): void {
    this.#watchers.set(watcher, signal)
    if (!this.#isListing && this.#next?.waitMs !== FIRST_WAIT_MS) this.#listAfter(FIRST_WAIT_MS)
  }

  remove(watcher: TopicWatcher): 'empty' | 'in use' {
    this.#watchers.delete(watcher)
    if (this.#watchers.size > 0) return 'in use'
    if (this.#next !== null) this.#timers.cancel(this.#next.timer)
    return 'empty'
  }

  #listAfter(waitMs: number): void {
    if (this.#next !== null) this.#timers.cancel(this.#next.timer)
    this.#next = { timer: this.#timers.after(waitMs, () => void this.#list()), waitMs }
  }

  async #list(): Promise<void> {
    this.#next = null
    const watchers = [...this.#watchers.keys()]
    // Leave connecting, and reporting its errors, to the runs.
    const asking = watchers.find(({ cluster }) => cluster.metadata.brokers.length > 0)
    if (asking === undefined) return this.#listAfter(FIRST_WAIT_MS)
    const signal = this.#watchers.get(asking)!
    let waitMs = LIST_INTERVAL.minMs
    this.#isListing = true
    try {
      waitMs = await this.#request(asking.cluster, watchers, signal)
    } catch (error) {
      // The next listing tries again, and the runs report an outage.
      if (signal.aborted) waitMs = FIRST_WAIT_MS
      else asking.cluster.env.log.debug({ error }, `can't look for schedule topics: ${messageOf(error)}`)
    }
    this.#isListing = false
    const hasNewWatcher = [...this.#watchers.keys()].some((each) => !watchers.includes(each))
    if (this.#watchers.size > 0) this.#listAfter(hasNewWatcher ? FIRST_WAIT_MS : waitMs)
  }

  /** @returns how long to wait for the next request */
  async #request(cluster: Cluster, watchers: readonly TopicWatcher[], signal: AbortSignal): Promise<number> {
    const { minMs, msPerPartition, maxMs } = LIST_INTERVAL
    const request = { topics: this.#topicsToLookUp(watchers), allowAutoTopicCreation: false }
    const { topics } = await cluster.requestAny('Metadata', request, { signal })
    const partitionCount = topics.reduce((sum, { partitions }) => sum + partitions.length, 0)
    if (request.topics === null) this.#isClusterLarge = partitionCount > LISTED_PARTITIONS_MAX
    else this.#isLookupDenied = topics.some(({ errorCode }) => errorCode === TOPIC_AUTHORIZATION_FAILED)
    const existing = topics.filter(({ partitions }) => partitions.length > 0)
    const topicIds = new Map(existing.map(({ name, topicId }) => [name ?? '', topicId]))
    for (const watcher of watchers) if (this.#watchers.has(watcher)) watcher.onListed(topicIds)
    // A lookup by name stands in for one request of each watcher.
    const share = request.topics === null ? 1 : watchers.length
    return Math.max(minMs, Math.min(maxMs, (partitionCount * msPerPartition) / share))
  }

  /** @returns null to list all topics */
  #topicsToLookUp(watchers: readonly TopicWatcher[]): { name: string }[] | null {
    if (!this.#isClusterLarge || this.#isLookupDenied) return null
    const wanted = watchers.map(({ names }) => names())
    if (wanted.includes(null)) return null
    return [...new Set(wanted.flatMap((names) => names!))].map((name) => ({ name }))
  }
}
