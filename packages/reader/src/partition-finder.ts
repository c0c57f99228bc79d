/** Finds the partitions of a reader without a group, at its start and when its topics grow, and gives each a cursor. */
import { ConfigError } from '@millrace/client'
import type { Cluster } from '@millrace/client'
import type { Position } from './position.ts'
import { PartitionCursor } from './fetch/partition-cursor.ts'
import type { ReaderPartitions } from './reader-partitions.ts'
import { confirmMissing, waitForTopic } from './wait-for-topic.ts'
import type { ReaderPlan } from './read-plan.ts'

/** How often a reader of whole topics refreshes metadata to discover new partitions. */
const DISCOVERY_INTERVAL_MS = 10_000

type DiscoveryPlan = Pick<
  ReaderPlan<unknown, unknown>,
  'wholeTopics' | 'waitsForTopics' | 'waitTimeout' | 'signal'
>

export class PartitionFinder {
  readonly #cluster: Cluster
  readonly #plan: DiscoveryPlan
  readonly #cursors: ReaderPartitions
  /** The topics that did not exist when the reader first looked. */
  readonly #awaitedTopics = new Set<string>()
  #wholeTopics: DiscoveryPlan['wholeTopics']
  #lastRefreshAtMs: number
  /** The version of the metadata that was last searched for new partitions. */
  #searchedVersion = -1

  constructor(cluster: Cluster, plan: DiscoveryPlan, cursors: ReaderPartitions) {
    this.#cluster = cluster
    this.#plan = plan
    this.#cursors = cursors
    this.#wholeTopics = plan.wholeTopics
    this.#lastRefreshAtMs = cluster.env.clock.monoMs()
  }

  get topics(): ReadonlySet<string> {
    return new Set([...(this.#plan.wholeTopics?.names ?? []), ...this.#cursors.topics])
  }

  /** Looks up the topics, and creates a cursor for each partition to read. For the errors, see `Reader.connect`. */
  async findAll(closing: AbortSignal): Promise<void> {
    const { wholeTopics, waitsForTopics, waitTimeout } = this.#plan
    const cluster = this.#cluster
    const signal = AbortSignal.any([closing, ...(this.#plan.signal ? [this.#plan.signal] : [])])
    const topics = [...this.topics]
    // Refresh first, because the cached metadata may lack recently added partitions.
    if (wholeTopics !== null || this.#hasUnknownPartition())
      await waitTimeout.runWithRetries(cluster, signal, (scope) =>
        cluster.retrying(`look up ${topics.join(', ')}`, scope, () => cluster.refresh(topics)),
      )
    const missing = topics.filter((name) => cluster.metadata.isMissing(name, 0) && this.#startsAtEnd(name))
    for (const name of await confirmMissing(cluster, missing, signal)) this.#awaitedTopics.add(name)
    for (const name of waitsForTopics ? topics : []) await waitForTopic(cluster, name, waitTimeout, signal)
    const scope = cluster.scope({ signal })
    for (const name of wholeTopics?.names ?? []) {
      const { partitions } = await cluster.topic(name, scope)
      for (const { partition } of partitions)
        this.addCursor(name, partition, wholeTopics!.starts.of(name, partition))
    }
    for (const cursor of this.#cursors.values()) {
      // If the topic was created during the wait, start at the beginning even for `latest`: all its records are new.
      if (this.#awaitedTopics.has(cursor.topic) && cursor.unresolvedStart === 'latest')
        cursor.seek('earliest')
      const { partitions } = await cluster.topic(cursor.topic, scope)
      if (cursor.partition < partitions.length) continue
      // The application named a missing partition, as in a seek. Drop its cursor, so that the reader still works for
      // the other partitions.
      if (wholeTopics !== null) this.#cursors.remove(cursor)
      const range = `0 to ${partitions.length - 1}`
      throw new ConfigError(`topic ${cursor.topic} has no partition ${cursor.partition}: it has ${range}`)
    }
  }

  /** Removes the `until` limit, so that reading continues indefinitely and newly added partitions are discovered. */
  clearStopPosition(): void {
    this.#wholeTopics &&= { ...this.#wholeTopics, until: undefined }
    for (const cursor of this.#cursors.values()) cursor.clearStopPosition()
  }

  /** Creates cursors for the partitions that were added to the topics. */
  discoverPartitions(): void {
    const wholeTopics = this.#wholeTopics
    if (wholeTopics === null || wholeTopics.until !== undefined) return
    const { env, metadata } = this.#cluster
    if (env.clock.monoMs() - this.#lastRefreshAtMs >= DISCOVERY_INTERVAL_MS) {
      this.#lastRefreshAtMs = env.clock.monoMs()
      void this.#cluster.refreshSoon()
    }
    if (metadata.version === this.#searchedVersion) return
    this.#searchedVersion = metadata.version
    for (const topic of wholeTopics.names) {
      const count = metadata.topic(topic)?.partitions.length ?? 0
      if (count === 0 || this.#cursors.get({ topic, partition: count - 1 }) !== undefined) continue
      for (let partition = 0; partition < count; partition++) this.addCursor(topic, partition, 'earliest')
    }
  }

  addCursor(topic: string, partition: number, from: Position): void {
    if (this.#cursors.get({ topic, partition }) === undefined)
      this.#cursors.add(new PartitionCursor(topic, partition, from, this.#wholeTopics?.until))
  }

  #startsAtEnd(topic: string): boolean {
    if (this.#plan.wholeTopics?.starts.of(topic, 0) === 'latest') return true
    return [...this.#cursors.values()].some(
      (cursor) => cursor.topic === topic && cursor.unresolvedStart === 'latest',
    )
  }

  #hasUnknownPartition(): boolean {
    const { metadata } = this.#cluster
    return [...this.#cursors.values()].some(
      ({ topic, partition }) => metadata.partition(topic, partition) === undefined,
    )
  }
}
