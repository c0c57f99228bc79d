/**
 * The scheduler that a consumer runs for one topic without being asked to.
 *
 * Life cycle: waits until the topic needs a scheduler → a standby waits until no other kind of member is in the group → runs. After
 * an error it begins again, because its error must not end the application's runs, which may not even know of it.
 *
 * A standby waits outside the group. As a member without partitions, it would still hold up each rebalance while it is frozen.
 */
import { backoffMs, messageOf, scheduleTopicOf } from '@millrace/base'
import { BrokerError, delay, describeGroups, isRetriable } from '@millrace/client'
import type { Cluster } from '@millrace/client'
import type { DeadLetterHost, Run } from '@millrace/handlers'
import type { SchedulerOptions } from '@millrace/reader'
import { requireSchedulerAcls, waitForFirstNeed } from '@millrace/streams'

/** The consumer of one scheduler, which has its own group. */
export interface InternalConsumer {
  readonly deadLetterHost: DeadLetterHost
  startRun(
    method: 'scheduler',
    target: string,
    handler: null,
    options: SchedulerOptions & { readonly signal?: AbortSignal | undefined },
  ): Run
  close(): Promise<void>
}

export interface AutomaticSchedulerOptions {
  /** That of the application's consumer. */
  readonly cluster: Cluster
  readonly target: string
  readonly settings: SchedulerOptions
  readonly isStandby: boolean
  readonly hasState: boolean
  readonly createConsumer: (clientId: string) => InternalConsumer
}

/** Ends the client id of a standby. Unlike its subscription, a member's client id is described during a rebalance too. */
const STANDBY_SUFFIX = '-standby-scheduler'
const MEMBER_CHECK_MS = 1000
const OUTAGE_BACKOFF_MS = 1000
const RESTART_BACKOFF = { initialMs: 2000, maxMs: 300_000 }

export class AutomaticScheduler {
  /** Resolves after `stop`, once the scheduler has left its group. Never rejects. */
  readonly stopped: Promise<void>
  readonly isStandby: boolean
  readonly #options: AutomaticSchedulerOptions
  readonly #stopping = new AbortController()
  /** Aborts when the topic needs a scheduler, which it then does for good. */
  readonly #needed = new AbortController()

  constructor(options: AutomaticSchedulerOptions) {
    this.#options = options
    this.isStandby = options.isStandby
    if (options.hasState) this.onStateFound()
    this.stopped = this.#supervise(this.#stopping.signal)
  }

  /** Tells that the scheduler's state topics exist, so the schedule topic no longer has all messages. */
  onStateFound(): void {
    this.#needed.abort()
  }

  stop(): void {
    this.#stopping.abort()
  }

  async #supervise(signal: AbortSignal): Promise<void> {
    const { cluster, createConsumer, isStandby } = this.#options
    const { env } = cluster
    for (let failures = 0; !signal.aborted;) {
      const consumer = createConsumer(cluster.options.clientId + (isStandby ? STANDBY_SUFFIX : ''))
      const startedMs = env.clock.monoMs()
      let waitMs = 0
      try {
        await this.#runOnce(consumer, signal)
      } catch (error) {
        if (env.clock.monoMs() - startedMs > RESTART_BACKOFF.maxMs) failures = 0
        waitMs = isRetriable(error)
          ? OUTAGE_BACKOFF_MS
          : backoffMs(RESTART_BACKOFF, ++failures, env.rng.u32())
        if (!signal.aborted) this.#report(error)
      }
      await consumer.close()
      // The wait rejects only when the signal aborts, which ends the loop.
      await delay(env.timers, waitMs, signal).catch(() => undefined)
    }
  }

  /** Resolves when the scheduler is stopped, or a standby has stepped back. */
  async #runOnce(consumer: InternalConsumer, signal: AbortSignal): Promise<void> {
    const { target, settings, isStandby } = this.#options
    const host = consumer.deadLetterHost
    // This comes first, so that a consumer without the ACLs warns at once, and causes no denial.
    await requireSchedulerAcls(host.cluster, target, signal)
    await this.#waitUntilNeeded(host, signal)
    if (isStandby) await this.#waitUntilPrimaryIs('absent', host.cluster, signal)
    const { done } = consumer.startRun('scheduler', target, null, { ...settings, signal })
    await Promise.race(
      isStandby ? [done, this.#waitUntilPrimaryIs('present', host.cluster, host.closing)] : [done],
    )
  }

  async #waitUntilNeeded(host: DeadLetterHost, signal: AbortSignal): Promise<void> {
    const needed = this.#needed.signal
    if (needed.aborted) return
    try {
      await waitForFirstNeed(host, this.#options.target, AbortSignal.any([signal, needed]))
    } catch (error) {
      if (signal.aborted || error !== needed.reason) throw error
    }
    this.#needed.abort()
  }

  async #waitUntilPrimaryIs(wanted: Presence, cluster: Cluster, signal: AbortSignal): Promise<void> {
    const group = scheduleTopicOf(this.#options.target)
    while ((await lookForPrimary(cluster, group, signal)) !== wanted)
      await delay(cluster.env.timers, MEMBER_CHECK_MS, signal)
  }

  #report(error: unknown): void {
    const { cluster, target } = this.#options
    const text = `this consumer can't send the scheduled messages of topic ${target}, and keeps trying (unless it has scheduler: false): ${messageOf(error)}`
    // The application's runs report an outage.
    if (isRetriable(error)) cluster.env.log.debug({ error }, text)
    else cluster.warnings.warn(`scheduler:${target}:${messageOf(error)}`, text, { error })
  }
}

type Presence = 'present' | 'absent' | 'unknown'

/** Looks for a member that is no standby: that of a worker, of `runScheduler`, or of a release without standbys. */
async function lookForPrimary(cluster: Cluster, group: string, signal: AbortSignal): Promise<Presence> {
  try {
    const [found] = await describeGroups(cluster, [group], false, cluster.scope({ signal }))
    return found!.members.some(({ clientId }) => !clientId.endsWith(STANDBY_SUFFIX)) ? 'present' : 'absent'
  } catch (error) {
    if (error instanceof BrokerError && error.code === 'GROUP_ID_NOT_FOUND') return 'absent'
    if (isRetriable(error)) return 'unknown'
    throw error
  }
}
