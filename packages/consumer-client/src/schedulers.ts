/**
 * Decides which schedulers one consumer runs: those of `runScheduler`, and one for each topic of its runs that has a schedule topic.
 * Each scheduler is a run of a separate, internal consumer, because it has its own group.
 *
 * Only a worker's scheduler is a full member of that group. Any other run may merely watch the topic, so its scheduler is a standby.
 */
import {
  abortSignal,
  belongsToScheduler,
  changelogTopicOf,
  jobRetryTopic,
  type OptionTable,
  SCHEDULE_STORES,
  scheduleTopicOf,
  targetOfScheduleTopic,
} from '@millrace/base'
import { checkOptions } from '@millrace/client'
import type { Cluster } from '@millrace/client'
import { handlesTopic, pickClientOptions } from '@millrace/handlers'
import type { Route, Run } from '@millrace/handlers'
import { SCHEDULER_OPTIONS } from '@millrace/reader'
import type { ConsumerOptions, SchedulerOptions } from '@millrace/reader'
import { AutomaticScheduler } from './automatic-scheduler.ts'
import type { InternalConsumer } from './automatic-scheduler.ts'
import { watchTopics } from './topic-discovery.ts'

/** Options of `consumer.runScheduler`. Those that you leave out come from the consumer's option `scheduler`. */
export interface RunSchedulerOptions extends SchedulerOptions {
  /** Aborting closes the run. */
  readonly signal?: AbortSignal | undefined
}

const RUN_SCHEDULER_OPTIONS = {
  ...SCHEDULER_OPTIONS,
  signal: abortSignal(),
} satisfies OptionTable<RunSchedulerOptions>

interface Automatic {
  readonly scheduler: AutomaticScheduler
  /** The id of the schedule topic; null until it is listed. */
  topicId: string | null
}

/** After a crash, the messages of a member's partitions wait this long. */
const SESSION_TIMEOUT_MS = 10_000
/** The scheduler shares the application's memory, and is slower than its fetches anyway. */
const PREFETCH_BYTES = 2 * 1024 * 1024

export class Schedulers {
  readonly #cluster: Cluster
  readonly #options: ConsumerOptions
  readonly #settings: SchedulerOptions
  readonly #createConsumer: (options: ConsumerOptions) => InternalConsumer
  /** The consumers of `runScheduler`, by target. */
  readonly #explicit = new Map<string, InternalConsumer>()
  /** By target. */
  readonly #automatic = new Map<string, Automatic>()
  /** Also has those that are still stopping. */
  readonly #running = new Set<AutomaticScheduler>()
  /** The routes whose topics get a scheduler. */
  #routes: readonly Route[] = []
  /** The topics from which the consumer's workers get their retries. They get a scheduler even with `scheduler: false`. */
  #retryTopics: readonly string[] = []
  #watch: AbortController | null = null

  /** @throws ConfigError */
  constructor(
    cluster: Cluster,
    options: ConsumerOptions,
    createConsumer: (options: ConsumerOptions) => InternalConsumer,
  ) {
    this.#settings = typeof options.scheduler === 'object' ? { ...options.scheduler } : {}
    this.#cluster = cluster
    this.#options = { ...options }
    this.#createConsumer = createConsumer
  }

  /** @throws ConfigError */
  run(target: string, options: RunSchedulerOptions): Run {
    checkOptions('runScheduler', RUN_SCHEDULER_OPTIONS, options)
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
    for (const [target, automatic] of this.#automatic)
      if (!this.#isRead(target) || automatic.scheduler.isStandby !== this.#isStandby(target))
        this.#stop(target)
    this.#watch?.abort()
    this.#watch = this.#routes.length + this.#retryTopics.length === 0 ? null : new AbortController()
    if (this.#watch === null) return
    watchTopics(
      {
        cluster: this.#cluster,
        options: this.#options,
        names: () => this.#topicsToLookUp(),
        onListed: (topicIds) => this.#onListed(topicIds),
      },
      this.#watch.signal,
    )
  }

  /** Tells that this process has scheduled a message for `target`, so that it need not discover the schedule topic first. */
  onScheduled(target: string): void {
    this.#maybeStart(target, false)
  }

  async close(): Promise<void> {
    this.onRunsChanged([])
    await Promise.all([
      ...[...this.#running].map(({ stopped }) => stopped),
      ...[...this.#explicit.values()].map((each) => each.close()),
    ])
  }

  #isRead(target: string): boolean {
    if (this.#retryTopics.includes(target)) return true
    return !belongsToScheduler(target) && this.#routes.some((route) => handlesTopic(route, target))
  }

  #isStandby(target: string): boolean {
    const hasWorker = this.#routes.some((route) => route.isShared === true && handlesTopic(route, target))
    return !hasWorker && !this.#retryTopics.includes(target)
  }

  #namedTargets(): string[] {
    return [...new Set([...this.#routes.flatMap(({ topics }) => topics), ...this.#retryTopics])]
  }

  #topicsToLookUp(): string[] | null {
    if (this.#routes.some(({ pattern }) => pattern !== null)) return null
    return [...this.#namedTargets().map(scheduleTopicOf), ...[...this.#automatic.keys()].map(timersTopicOf)]
  }

  #onListed(topicIds: ReadonlyMap<string, string>): void {
    for (const [target, automatic] of this.#automatic) {
      const topicId = topicIds.get(scheduleTopicOf(target)) ?? null
      // A new id means that the topic, or the whole cluster, was replaced.
      if (automatic.topicId !== null && automatic.topicId !== topicId) this.#stop(target)
      else automatic.topicId = topicId
    }
    const names = [...topicIds.keys()]
    const candidates = [...this.#namedTargets(), ...names.map((name) => targetOfScheduleTopic(name) ?? name)]
    for (const target of new Set(candidates)) {
      if (!this.#isRead(target)) continue
      const topicId = topicIds.get(scheduleTopicOf(target)) ?? null
      const hasState = topicIds.has(timersTopicOf(target))
      if (topicId === null && !hasState) continue
      // Stored messages outlive their schedule topic. A scheduler that starts creates that topic again.
      if (topicId === null) this.#warnOfDeletion(scheduleTopicOf(target))
      this.#maybeStart(target, hasState, topicId)
      if (hasState) this.#automatic.get(target)!.scheduler.onStateFound()
    }
  }

  #maybeStart(target: string, hasState: boolean, topicId: string | null = null): void {
    if (this.#automatic.has(target) || !this.#isRead(target)) return
    const scheduler = new AutomaticScheduler({
      cluster: this.#cluster,
      target,
      settings: this.#settings,
      isStandby: this.#isStandby(target),
      hasState,
      createConsumer: (clientId) => this.#newConsumer(target, clientId),
    })
    this.#automatic.set(target, { scheduler, topicId })
    this.#running.add(scheduler)
    void scheduler.stopped.then(() => this.#running.delete(scheduler))
  }

  #stop(target: string): void {
    this.#automatic.get(target)!.scheduler.stop()
    this.#automatic.delete(target)
  }

  #warnOfDeletion(name: string): void {
    const text = `the topic ${name} was deleted, with any calls that no worker had read. It is created again, and the stored messages are still sent. To drop them too, stop the workers, and also delete the group ${name} and the topics ${changelogTopicOf(name, '*')}`
    this.#cluster.warnings.warn(`scheduler:deleted:${name}`, text)
  }

  /** Takes only the connection options, because all members of the scheduler's group must agree on the others. */
  #newConsumer(target: string, clientId = this.#options.clientId): InternalConsumer {
    return this.#createConsumer({
      ...pickClientOptions(this.#options),
      clientId,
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
