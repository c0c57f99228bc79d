/**
 * Keeps a member in its share group by ShareGroupHeartbeat, from joining to leaving. Nothing is revoked in a share group, and locks
 * don't depend on membership, so a member that is fenced just joins again.
 */
import { backoffMs, randomUuid, WORKER_ID_PREFIX } from '@millrace/base'
import type { Endpoint } from '@millrace/base'
import { abortable, BrokerError, findCoordinator, isRetriable } from '@millrace/client'
import type { Cluster } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import { alignedDelayMs } from '../aligned-delay.ts'

export interface ShareMembershipOptions {
  readonly cluster: Cluster
  readonly group: string
  /** Called before each attempt to join, because the group or the whole cluster may be new. */
  readonly prepare: (signal: AbortSignal) => Promise<void>
  /** Called after each join, before anything is fetched. */
  readonly confirm: (signal: AbortSignal) => Promise<void>
  readonly topics: () => readonly string[]
  readonly rack: string
  readonly lane: string
  readonly onHeartbeat: () => void
  readonly onRetry: (error: Error) => void
}

const [JOIN_EPOCH, LEAVE_EPOCH] = [0, -1]
/** Heartbeats come at this pace after a failure, and while Kafka initializes the first assignment in the background. */
const HEARTBEAT_BACKOFF = { initialMs: 100, maxMs: 5000 }
const HEARTBEAT_TIMEOUT_MS = 10_000
const LEAVE_TIMEOUT_MS = 2000
const OTHER_TYPE_ADVICE =
  'a group of another type has this name, such as that of run or subscribe. Give work a group of its own'

export class ShareMembership {
  readonly memberId: string
  /** Whether the last heartbeat has succeeded. */
  isJoined = false
  /** Whether the member was assigned a partition since it joined. Until then, Kafka may not have initialized the share-partitions. */
  wasAssigned = false
  readonly #options: ShareMembershipOptions
  #memberEpoch = JOIN_EPOCH
  /** The topics that the coordinator knows of, as one text. */
  #subscription = ''
  #endWait: (() => void) | null = null
  #coordinator: Endpoint | null = null

  constructor(options: ShareMembershipOptions) {
    this.#options = options
    this.memberId = WORKER_ID_PREFIX + randomUuid(options.cluster.env.entropy).slice(WORKER_ID_PREFIX.length)
  }

  /** Sends heartbeats until the signal aborts, and then leaves. @throws an error that retrying can't fix */
  async run(signal: AbortSignal): Promise<void> {
    const { cluster, onRetry } = this.#options
    const { clock, rng } = cluster.env
    try {
      for (let tries = 1; ; tries++) {
        let waitMs = backoffMs(HEARTBEAT_BACKOFF, tries, rng.u32())
        try {
          const intervalMs = await this.#heartbeat(signal)
          if (intervalMs !== null && this.wasAssigned)
            [waitMs, tries] = [alignedDelayMs(clock.monoMs(), intervalMs), 0]
          else waitMs = Math.min(waitMs, intervalMs ?? Infinity)
        } catch (error) {
          this.isJoined = false
          if (signal.aborted || !isRetriable(error)) throw error
          this.#coordinator = null
          onRetry(error as Error)
        }
        if (!this.isJoined || !this.#isOutdated) await this.#sleep(waitMs, signal)
      }
    } catch (error) {
      if (!signal.aborted) throw error
    } finally {
      await this.#leave()
    }
  }

  /** Sends a heartbeat now if the topics have changed. Kafka initializes a topic's share-partitions only for a subscriber. */
  maybeResubscribe(): void {
    if (this.isJoined && this.#isOutdated) this.#endWait?.()
  }

  get #isOutdated(): boolean {
    return this.#options.topics().join() !== this.#subscription
  }

  #sleep(durationMs: number, signal: AbortSignal): Promise<void> {
    const { timers } = this.#options.cluster.env
    const { promise, resolve } = Promise.withResolvers<void>()
    const timer = timers.after(durationMs, (this.#endWait = resolve))
    return abortable(promise, signal).finally(() => timers.cancel(timer))
  }

  /** @returns the heartbeat interval; null if the member must join again */
  async #heartbeat(signal: AbortSignal): Promise<number | null> {
    const { cluster, group, prepare, confirm, rack, lane, onHeartbeat } = this.#options
    const { memberId } = this
    const memberEpoch = this.#memberEpoch
    const isJoining = memberEpoch === JOIN_EPOCH
    if (isJoining) await prepare(signal)
    const topics = this.#options.topics()
    const subscription = {
      ...((isJoining || this.#isOutdated) && { subscribedTopicNames: [...topics] }),
      ...(isJoining && { rackId: rack === '' ? null : rack }),
    }
    const response = await cluster.request(
      (this.#coordinator ??= await findCoordinator(cluster, group, signal)),
      'ShareGroupHeartbeat',
      { groupId: group, memberId, memberEpoch, ...subscription },
      { lane, trafficClass: 'group', signal, timeoutMs: HEARTBEAT_TIMEOUT_MS },
    )
    const { errorCode } = response
    this.isJoined &&= errorCode === ErrorCode.NONE
    const wasRemoved =
      errorCode === ErrorCode.UNKNOWN_MEMBER_ID ||
      errorCode === ErrorCode.FENCED_MEMBER_EPOCH ||
      (errorCode === ErrorCode.GROUP_ID_NOT_FOUND && !isJoining)
    if (wasRemoved) {
      this.#memberEpoch = JOIN_EPOCH
      this.wasAssigned = false
      return null
    }
    if (errorCode !== ErrorCode.NONE) {
      const needs = cluster.needs('read', { group, topic: topics.join(', ') })
      throw new BrokerError(
        errorCode,
        `join share group ${group}`,
        errorCode === ErrorCode.GROUP_ID_NOT_FOUND ? OTHER_TYPE_ADVICE : response.errorMessage,
        needs,
      )
    }
    if (isJoining) await confirm(signal)
    this.isJoined = true
    this.#memberEpoch = response.memberEpoch
    this.#subscription = topics.join()
    this.wasAssigned ||= (response.assignment?.topicPartitions.length ?? 0) > 0
    if (isJoining) cluster.events.publish('join', { group, memberId, generationId: response.memberEpoch })
    onHeartbeat()
    return Math.max(HEARTBEAT_BACKOFF.initialMs, response.heartbeatIntervalMs)
  }

  async #leave(): Promise<void> {
    const { cluster, group, lane } = this.#options
    const coordinator = this.#coordinator
    this.isJoined = false
    if (coordinator !== null) {
      const request = { groupId: group, memberId: this.memberId, memberEpoch: LEAVE_EPOCH }
      await cluster
        .retrying('leave the share group', cluster.scope({ timeoutMs: LEAVE_TIMEOUT_MS }), (signal) =>
          cluster.request(coordinator, 'ShareGroupHeartbeat', request, {
            lane,
            trafficClass: 'group',
            signal,
          }),
        )
        // The coordinator removes the member anyway when its session times out.
        .catch((error: unknown) => cluster.env.log.debug({ error }, 'leaving the share group failed'))
    }
    cluster.closeLane(lane)
    if (this.#memberEpoch !== JOIN_EPOCH)
      cluster.events.publish('leave', { group, reason: 'the run was closed' })
  }
}
