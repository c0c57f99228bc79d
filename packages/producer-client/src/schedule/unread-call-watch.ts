/**
 * Warns if no scheduler reads a producer's calls. Only the producer can tell: a worker without the ACLs does not see the schedule
 * topic, and so does not know that anyone schedules.
 *
 * A scheduler deletes the calls that it has read. So the watch needs only the start offsets, which every writer may look up.
 */
import { messageOf, SCHEDULE_PARTITIONS, scheduleTopicOf } from '@millrace/base'
import type { TimerId } from '@millrace/base'
import { listOffsets } from '@millrace/client'
import type { Cluster } from '@millrace/client'
import type { RecordResult } from '../producer-record.ts'

interface WatchedCall extends Pick<RecordResult, 'partition' | 'offset'> {
  /** The monotonic time from which a scheduler must have read the call. */
  readonly dueAtMs: number
  readonly timer: TimerId | null
}

/** Covers the discovery of a new schedule topic, and the start of its scheduler. */
const FIRST_READ_MS = 15_000
/** Covers a crashed member's session, and the interval between deletions. */
const LATER_READ_MS = 45_000
/** A timer keeps the process alive, so a call that is due later than this gets one only when the producer schedules again. */
const TIMER_MS_MAX = 300_000
const TARGETS_MAX = 1000

export class UnreadCallWatch {
  readonly #cluster: Cluster
  /** The call that is due first, by target. */
  readonly #calls = new Map<string, WatchedCall>()

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    cluster.closing.addEventListener('abort', () => this.clear())
  }

  /** @param dueInMs how long after the broker has stored the call it is due */
  onStored(target: string, stored: Pick<RecordResult, 'partition' | 'offset'>, dueInMs: number): void {
    const nowMs = this.#cluster.env.clock.monoMs()
    const known = this.#calls.get(target)
    const dueAtMs = nowMs + Math.max(0, dueInMs)
    if (this.#cluster.isClosed || (known === undefined && this.#calls.size >= TARGETS_MAX)) return
    if (known === undefined || dueAtMs < known.dueAtMs)
      this.#watch(target, { ...stored, dueAtMs }, FIRST_READ_MS)
    else if (known.timer === null) this.#watch(target, known, FIRST_READ_MS)
  }

  /** Forgets all calls, so that no timer keeps the process alive. */
  clear(): void {
    for (const target of this.#calls.keys()) this.#forget(target)
  }

  #watch(target: string, call: Omit<WatchedCall, 'timer'>, graceMs: number): void {
    const { clock, timers } = this.#cluster.env
    const waitMs = Math.max(0, call.dueAtMs + graceMs - clock.monoMs())
    this.#forget(target)
    const timer = waitMs > TIMER_MS_MAX ? null : timers.after(waitMs, () => void this.#check(target, graceMs))
    this.#calls.set(target, { ...call, timer })
  }

  #forget(target: string): void {
    const timer = this.#calls.get(target)?.timer ?? null
    if (timer !== null) this.#cluster.env.timers.cancel(timer)
    this.#calls.delete(target)
  }

  async #check(target: string, graceMs: number): Promise<void> {
    const { warnings } = this.#cluster
    const call = this.#calls.get(target)!
    const starts = await this.#fetchStartOffsets(scheduleTopicOf(target))
    if (this.#calls.get(target) !== call) return
    this.#forget(target)
    if (starts === null) return
    if (starts[call.partition]! > call.offset) return warnings.clear(`schedule:unread:${target}`)
    if (graceMs < LATER_READ_MS && starts.some((offset) => offset > 0))
      return this.#watch(target, call, LATER_READ_MS)
    const text = `a scheduled message for topic ${target} is overdue, and no scheduler has read it. It is sent once a work, run or runScheduler on that topic is running. If one is, and the cluster has ACLs: millrace acl add USER --scheduler --topic ${target}`
    warnings.warn(`schedule:unread:${target}`, text)
  }

  /** @returns null if the brokers don't tell */
  async #fetchStartOffsets(topic: string): Promise<number[] | null> {
    const cluster = this.#cluster
    const queries = Array.from({ length: SCHEDULE_PARTITIONS }, (_, partition) => ({
      topic,
      partition,
      at: 'earliest' as const,
    }))
    try {
      const starts = await listOffsets(cluster, queries, cluster.scope({ signal: cluster.closing }))
      return starts.map(({ offset }) => offset)
    } catch (error) {
      // The producer's next call reports an outage, and is watched again.
      cluster.env.log.debug({ error }, `can't find the start of ${topic}: ${messageOf(error)}`)
      return null
    }
  }
}
