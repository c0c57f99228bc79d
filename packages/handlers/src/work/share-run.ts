/**
 * The input of a run of `consumer.work`: prepares the share group, and owns its feed, its control topic and its forwarder.
 *
 * A worker whose ACLs don't cover the job retry topics retries as `consumer.run` does, in a member of the group `GROUP.retry`.
 */
import { abortable } from '@millrace/client'
import type { MillraceError, TopicPartition } from '@millrace/client'
import type { GroupReaderStatus, ShareConsumerOptions } from '@millrace/reader'
import { retryDelayMs } from '../failures/topic-names.ts'
import type { PlannedRoute } from '../run/outcomes.ts'
import type { RunInput, SourceHost } from '../run/run-source.ts'
import type { RunSubscription, RunTopics } from '../run/run-topics.ts'
import type { Run } from '../run/run.ts'
import { findJobStoreProblem } from './job-store-access.ts'
import { JobStore } from './job-store.ts'
import type { JobStoreOptions } from './job-store.ts'
import { QueueControl } from './queue-control.ts'
import type { QueueControlOptions } from './queue-control.ts'
import { QueueLag } from './queue-lag.ts'
import type { QueueLagOptions } from './queue-lag.ts'
import { QueueTopics } from './queue-topics.ts'
import { planForwarder } from './retry-forwarder.ts'
import { ShareFeed } from './share-feed.ts'
import {
  configureShareGroup,
  confirmShareGroup,
  type ShareGroupSetup,
  requireShareGroups,
} from './share-group-setup.ts'

export interface SharePlan
  extends
    Omit<ShareConsumerOptions, 'topics' | 'prepare' | 'confirm'>,
    Pick<QueueControlOptions, 'read'>,
    Pick<JobStoreOptions, 'onScheduled'>,
    Pick<QueueLagOptions, 'countScheduled'> {
  readonly from: 'earliest' | 'latest'
  readonly isPrioritized: boolean
  /** Stands for the process, or for the simulated machine. */
  readonly process: object
  readonly topics: RunTopics
  /** Starts a run that reads the retry topics of the consumer's workers, in the group `GROUP.retry`. */
  readonly startForwarder: (route: PlannedRoute, hasShortSession: boolean) => Run
}

export class ShareRun implements RunInput {
  readonly source: ShareFeed
  readonly #plan: SharePlan
  readonly #host: SourceHost
  readonly #control: QueueControl
  readonly #topics: QueueTopics
  readonly #store: JobStore
  readonly #lag: QueueLag
  /** Undefined until the first preparation; then null, unless the worker can't store jobs. */
  #subscription: RunSubscription | null | undefined
  #from: SharePlan['from']
  /** The group's `retry.GROUP.DELAY` topics that may exist. */
  #delayTopics: readonly string[] = []
  #forwarder: Run | null = null
  /** False if the brokers require a longer session than the forwarder would like. */
  #hasShortSession = true
  #closing: Promise<void> | null = null

  constructor(plan: SharePlan, host: SourceHost) {
    const { group, topics } = plan
    this.#plan = plan
    this.#host = host
    this.#from = plan.from
    this.#control = new QueueControl({
      ...plan,
      write: (topic, record, signal) =>
        topics.writeTo(topic, signal, (writer) => writer.write(topic.name, record, { signal })),
      onPausesChanged: () => this.source.onPausesChanged(),
    })
    this.#topics = new QueueTopics(group, host.handling.route.topics, plan.isPrioritized, this.#control)
    this.#store = new JobStore(plan)
    this.#lag = new QueueLag({ ...plan, admin: () => topics.admin, topics: this.#topics })
    this.source = new ShareFeed({
      ...host,
      consumer: {
        ...plan,
        topics: this.#topics,
        prepare: (signal) => this.#prepare(signal),
        confirm: (signal) => this.#confirm(signal),
      },
      topics: this.#topics,
      runTopics: topics,
      process: plan.process,
      control: this.#control,
      onMetadata: () => this.#onMetadata(),
    })
  }

  get partitions(): TopicPartition[] {
    return [...this.source.consumer.partitions, ...(this.#forwarder?.partitions ?? [])]
  }

  async start(signal: AbortSignal): Promise<RunSubscription | null> {
    signal.throwIfAborted()
    await abortable(this.source.consumer.join(), signal)
    return this.#subscription ?? null
  }

  /** Also starts to update the lag. */
  status(ofMember: GroupReaderStatus | null): GroupReaderStatus {
    const status = this.source.consumer.status()
    const ofRetries = ofMember ?? this.#forwarder?.status().member ?? null
    const lag = this.#lag.read(status.joined && this.#closing === null)
    const resets = [status.lastReset ?? [], ofRetries?.lastReset ?? []].flat()
    return {
      ...status,
      lag: lag === null ? null : lag + (ofRetries?.lag ?? 0),
      waiting: [...status.waiting, ...this.source.waits, ...(ofRetries?.waiting ?? [])],
      lastReset: resets.toSorted((one, other) => one.at - other.at).at(-1) ?? null,
    }
  }

  close(): Promise<void> {
    return (this.#closing ??= Promise.all([this.source.close(), this.#forwarder?.close()]).then(() => {
      this.#control.close()
      this.#lag.close()
    }))
  }

  get #ownDelayTopics(): string[] {
    const { copyTopics } = this.#host.handling.route.settings
    return copyTopics.flatMap(({ name, delayMs }) => (delayMs === null ? [] : name))
  }

  /** Runs again whenever the member must join again, because the group may have been deleted, or the cluster replaced. */
  async #prepare(signal: AbortSignal): Promise<void> {
    const { cluster, group, topics } = this.#plan
    const setup = this.#describeSetup(signal)
    const isNew = await topics.withRetries('find its coordinator', signal, () => requireShareGroups(setup))
    const configs = await topics.withRetries("set its group's configs", signal, () =>
      configureShareGroup({ ...setup, setsOffsets: this.#from === 'latest' }, isNew),
    )
    // A topic that appears while the worker runs starts at its beginning.
    this.#from = 'earliest'
    this.source.outcomes.configuredDeliveryLimit = configs.deliveryLimit
    this.#store.startsAtBeginning = configs.startsAtBeginning
    const existing = await topics.prepareDeadLetterTopic(signal)
    if (this.#subscription === undefined) this.#subscription = await this.#chooseRetryPath(existing, signal)
    if (this.#subscription !== null) return
    const delayTopics = existing.filter((name) => retryDelayMs(group, name) !== null)
    this.#delayTopics = [...new Set([...this.#ownDelayTopics, ...delayTopics])]
    this.#topics.addOwnTopics(this.#delayTopics)
    this.source.outcomes.store = this.#store
    // No job of a paused topic may start.
    await topics.withRetries('find its control topic', signal, () => cluster.refresh(this.#topics.watched))
    await abortable(this.#control.sync(), signal)
  }

  #confirm(signal: AbortSignal): Promise<void> {
    let attempts = 0
    return this.#plan.topics.withRetries("check its group's configs", signal, () =>
      confirmShareGroup(this.#describeSetup(signal), attempts++ > 0),
    )
  }

  #describeSetup(signal: AbortSignal): ShareGroupSetup {
    const { cluster, group, from, fetch, topics } = this.#plan
    const sources = this.#host.handling.route.topics
    return {
      cluster,
      admin: topics.admin,
      group,
      topics: sources,
      from,
      isolationLevel: fetch.isolationLevel,
      signal,
    }
  }

  /** @returns the topics for a member of `GROUP.retry`; null if the worker can store jobs */
  async #chooseRetryPath(existing: readonly string[], signal: AbortSignal): Promise<RunSubscription | null> {
    const { cluster, group, topics } = this.#plan
    const sources = this.#host.handling.route.topics
    const problem = await topics.withRetries('check its ACLs', signal, () =>
      findJobStoreProblem({
        cluster,
        admin: topics.admin,
        group,
        topics: sources,
        delayTopics: this.#ownDelayTopics,
        existing,
        signal,
      }),
    )
    if (problem === null) return null
    const text = `a worker of group ${group} can't pass retries to other workers or see a pause of its queue, and keeps backoffs in memory, because ${problem}`
    cluster.warnings.warn(`work:store:${group}`, text)
    const subscription = await topics.prepare(signal)
    return { ...subscription, topics: subscription.topics.filter((topic) => !sources.includes(topic)) }
  }

  #onMetadata(): void {
    if (this.#subscription !== null || this.#closing !== null) return
    const { cluster, startForwarder } = this.#plan
    const { handling, stop } = this.#host
    void this.#control.sync()
    const isNeeded = this.#delayTopics.some((name) => cluster.metadata.topic(name) !== undefined)
    if (!isNeeded) return void this.#forwarder?.close()
    if (this.#forwarder !== null) return
    const restart = (): void => {
      this.#forwarder = null
      this.#onMetadata()
    }
    this.#forwarder = startForwarder(planForwarder(handling.route, this.#store, stop), this.#hasShortSession)
    this.#forwarder.done.then(restart, (error: MillraceError) => {
      if (error.code !== 'INVALID_SESSION_TIMEOUT' || !this.#hasShortSession) return stop(error)
      this.#hasShortSession = false
      restart()
    })
  }
}
