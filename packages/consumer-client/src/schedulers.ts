/**
 * Runs the schedulers of one consumer: those of `runScheduler`, and one for each topic of its runs that has a schedule topic. Each
 * scheduler is a run of a separate, internal consumer, because it has its own group.
 *
 * Schedule topics are found by listing all topics. A lookup by name would make a broker with ACLs log a denial for every
 * application that never schedules. But a client that sees a very long list can probably see any topic, so it then asks by name.
 */
import {
  backoffMs,
  belongsToScheduler,
  changelogTopicOf,
  jobRetryTopic,
  messageOf,
  SCHEDULE_STORES,
  scheduleTopicOf,
  targetOfScheduleTopic,
} from '@millrace/base'
import { ConfigError, delay, warnOfUnknownOptions } from '@millrace/client'
import type { Cluster } from '@millrace/client'
import { handlesTopic, pickClientOptions } from '@millrace/handlers'
import type { Route, Run } from '@millrace/handlers'
import type { ConsumerOptions, SchedulerOptions } from '@millrace/reader'
import { resolveStateSettings, STATE_OPTION_NAMES } from '@millrace/streams'

/** Options of `consumer.runScheduler`. Those that you leave out come from the consumer's option `scheduler`. */
export interface RunSchedulerOptions extends SchedulerOptions {
  /** Aborting closes the run. */
  readonly signal?: AbortSignal | undefined
}

interface InternalConsumer {
  startRun(method: 'scheduler', target: string, handler: null, options: RunSchedulerOptions): Run
  close(): Promise<void>
}

/** After a crash, the messages of a member's partitions wait this long. */
const SESSION_TIMEOUT_MS = 10_000
/** The scheduler shares the application's memory, and is slower than its fetches anyway. */
const PREFETCH_BYTES = 2 * 1024 * 1024
/** The listing interval grows with the size of the response. */
const LIST_INTERVAL = { minMs: 5000, msPerPartition: 20, maxMs: 60_000 }
/** After a listing with more partitions than this, schedule topics are looked up by name. */
const LISTED_PARTITIONS_MAX = 1000
const TOPIC_AUTHORIZATION_FAILED = 29
const CONNECT_POLL_MS = 250
const RESTART_BACKOFF = { initialMs: 2000, maxMs: 300_000 }

export class Schedulers {
  readonly #cluster: Cluster
  readonly #options: ConsumerOptions
  readonly #settings: SchedulerOptions
  readonly #createConsumer: (options: ConsumerOptions) => InternalConsumer
  /** The consumers of `runScheduler`, by target. */
  readonly #explicit = new Map<string, InternalConsumer>()
  /** Each controller stops the automatic scheduler of a target. */
  readonly #automatic = new Map<string, AbortController>()
  readonly #supervisions = new Set<Promise<void>>()
  /** The routes whose topics get a scheduler. */
  #routes: readonly Route[] = []
  /** The topics from which the consumer's workers get their retries. They get a scheduler even with `scheduler: false`. */
  #retryTopics: readonly string[] = []
  #watch: AbortController | null = null
  #isClusterLarge = false
  #isLookupDenied = false

  /** @throws ConfigError */
  constructor(
    cluster: Cluster,
    options: ConsumerOptions,
    createConsumer: (options: ConsumerOptions) => InternalConsumer,
  ) {
    const { scheduler = true } = options
    if (typeof scheduler !== 'boolean' && (typeof scheduler !== 'object' || (scheduler as unknown) === null))
      throw new ConfigError('scheduler must be true, false or an object such as { stateDirectory }')
    this.#settings = typeof scheduler === 'object' ? { ...scheduler } : {}
    resolveStateSettings(this.#settings)
    warnOfUnknownOptions(cluster.warnings, 'scheduler', this.#settings, STATE_OPTION_NAMES)
    this.#cluster = cluster
    this.#options = { ...options }
    this.#createConsumer = createConsumer
  }

  /** @throws ConfigError */
  run(target: string, options: RunSchedulerOptions): Run {
    warnOfUnknownOptions(this.#cluster.warnings, 'runScheduler', options, [...STATE_OPTION_NAMES, 'signal'])
    const consumer = this.#explicit.get(target) ?? this.#newConsumer(target)
    this.#explicit.set(target, consumer)
    return consumer.startRun('scheduler', target, null, { ...this.#settings, ...options })
  }

  /** @param routes those of all the consumer's runs */
  onRunsChanged(routes: readonly Route[]): void {
    const { scheduler, group } = this.#options
    this.#routes = scheduler === false ? [] : routes
    this.#retryTopics = routes.flatMap(({ isShared, topics }) =>
      isShared ? topics.map((topic) => jobRetryTopic(group!, topic)) : [],
    )
    this.#stopAutomatic((target) => !this.#isRead(target))
    this.#watch?.abort()
    this.#watch = this.#routes.length + this.#retryTopics.length === 0 ? null : new AbortController()
    if (this.#watch !== null) void this.#watchTopics(this.#watch.signal)
  }

  /** Tells that this process has scheduled a message for `target`, so that it need not discover the schedule topic first. */
  onScheduled(target: string): void {
    this.#maybeStart(target)
  }

  async close(): Promise<void> {
    this.onRunsChanged([])
    await Promise.all([...this.#supervisions, ...[...this.#explicit.values()].map((each) => each.close())])
  }

  #isRead(target: string): boolean {
    if (this.#retryTopics.includes(target)) return true
    return !belongsToScheduler(target) && this.#routes.some((route) => handlesTopic(route, target))
  }

  #namedTargets(): string[] {
    return [...new Set([...this.#routes.flatMap(({ topics }) => topics), ...this.#retryTopics])]
  }

  async #watchTopics(signal: AbortSignal): Promise<void> {
    const cluster = this.#cluster
    const { minMs, msPerPartition, maxMs } = LIST_INTERVAL
    for (let waitMs = CONNECT_POLL_MS; !signal.aborted;) {
      try {
        await delay(cluster.env.timers, waitMs, signal)
        // Leave connecting, and reporting its errors, to the runs.
        if (cluster.metadata.brokers.length === 0) continue
        waitMs = Math.max(waitMs, minMs)
        const request = { topics: this.#topicsToLookUp(), allowAutoTopicCreation: false }
        const { topics } = await cluster.requestAny('Metadata', request, { signal })
        signal.throwIfAborted()
        const partitionCount = topics.reduce((sum, { partitions }) => sum + partitions.length, 0)
        waitMs = Math.max(minMs, Math.min(maxMs, partitionCount * msPerPartition))
        if (request.topics === null) this.#isClusterLarge = partitionCount > LISTED_PARTITIONS_MAX
        else this.#isLookupDenied = topics.some(({ errorCode }) => errorCode === TOPIC_AUTHORIZATION_FAILED)
        const existing = topics.filter(({ partitions }) => partitions.length > 0)
        this.#onListed(existing.map(({ name }) => name ?? ''))
      } catch (error) {
        // The next listing tries again, and the runs report an outage.
        if (!signal.aborted)
          cluster.env.log.debug({ error }, `can't look for schedule topics: ${messageOf(error)}`)
      }
    }
  }

  /** @returns null to list all topics */
  #topicsToLookUp(): { name: string }[] | null {
    const hasPattern = this.#routes.some(({ pattern }) => pattern !== null)
    if (!this.#isClusterLarge || this.#isLookupDenied || hasPattern) return null
    const names = [
      ...this.#namedTargets().map(scheduleTopicOf),
      ...[...this.#automatic.keys()].map(timersTopicOf),
    ]
    return names.map((name) => ({ name }))
  }

  #onListed(names: readonly string[]): void {
    const listed = new Set(names)
    const targets = names.flatMap((name) => targetOfScheduleTopic(name) ?? [])
    this.#stopAutomatic((target) => !targets.includes(target))
    // Stored messages outlive their schedule topic. A scheduler that starts creates that topic again.
    const orphans = [...new Set([...this.#namedTargets(), ...names])].filter(
      (target) =>
        listed.has(timersTopicOf(target)) && !listed.has(scheduleTopicOf(target)) && this.#isRead(target),
    )
    for (const target of orphans) this.#warnOfDeletion(scheduleTopicOf(target))
    for (const target of [...targets, ...orphans]) this.#maybeStart(target)
  }

  #maybeStart(target: string): void {
    if (this.#automatic.has(target) || !this.#isRead(target)) return
    const stopping = new AbortController()
    const supervision = this.#supervise(target, stopping.signal).finally(() =>
      this.#supervisions.delete(supervision),
    )
    this.#automatic.set(target, stopping)
    this.#supervisions.add(supervision)
  }

  #warnOfDeletion(name: string): void {
    const text = `the topic ${name} was deleted, with any calls that no worker had read. It is created again, and the stored messages are still sent. To drop them too, stop the workers, and also delete the group ${name} and the topics ${changelogTopicOf(name, '*')}`
    this.#cluster.warnings.warn(`scheduler:deleted:${name}`, text)
  }

  #stopAutomatic(shouldStop: (target: string) => boolean): void {
    for (const [target, stopping] of this.#automatic) {
      if (!shouldStop(target)) continue
      this.#automatic.delete(target)
      stopping.abort()
    }
  }

  /** Restarts a scheduler that fails. Its error must not end the application's runs, which may not even know of it. */
  async #supervise(target: string, signal: AbortSignal): Promise<void> {
    const { env, warnings } = this.#cluster
    for (let failures = 1; !signal.aborted; failures++) {
      const consumer = this.#newConsumer(target)
      const startedMs = env.clock.monoMs()
      try {
        await consumer.startRun('scheduler', target, null, { ...this.#settings, signal }).done
      } catch (error) {
        if (env.clock.monoMs() - startedMs > RESTART_BACKOFF.maxMs) failures = 1
        const text = `this consumer can't send the scheduled messages of topic ${target}, and keeps trying (unless it has scheduler: false): ${messageOf(error)}`
        warnings.warn(`scheduler:${target}:${messageOf(error)}`, text, { error })
      }
      await consumer.close()
      // The wait rejects only when the signal aborts, which ends the loop.
      await delay(env.timers, backoffMs(RESTART_BACKOFF, failures, env.rng.u32()), signal).catch(
        () => undefined,
      )
    }
  }

  /** Takes only the connection options, because all members of the scheduler's group must agree on the others. */
  #newConsumer(target: string): InternalConsumer {
    return this.#createConsumer({
      ...pickClientOptions(this.#options),
      apiTimeoutMs: undefined,
      group: scheduleTopicOf(target),
      sessionTimeoutMs: SESSION_TIMEOUT_MS,
      prefetchBytes: PREFETCH_BYTES,
      isBackground: true,
      scheduler: false,
    })
  }
}

function timersTopicOf(target: string): string {
  return changelogTopicOf(scheduleTopicOf(target), SCHEDULE_STORES.timers)
}
