/**
 * Finds stalled groups: groups that have lag, but whose committed offset does not move. Pure.
 *
 * Invariant: a stall's length is the time between the first and the latest poll that saw the stall. The length is never
 * estimated, so it does not grow while the cluster does not respond.
 */
import { updateStall, type OffsetStall } from '@millrace/operations/lag'
import { subscriptionKey, type StallView } from '../shared/cluster-view.ts'
import { commitKey, type Offsets, partitionKey, type SkippedByCommit } from './cluster-reader.ts'
import type { GroupSubscription } from './subscriptions.ts'

/** Shorter stalls are not reported: clients commit only every five seconds, and a rebalance adds a few more. */
const STALL_MIN_MS = 30_000

type PartitionStall = OffsetStall & Pick<StallView, 'partition' | 'isSinceExact'>

export class StallTracker {
  /** The partitions with lag, by `subscriptionKey` and partition. */
  #stalls = new Map<string, ReadonlyMap<number, PartitionStall>>()
  #lastPollAt = 0
  /** False before the first poll, and if polling has been suspended since the last poll. */
  #isContinuous = false

  /** Called after a pause in polling. Stalls first found by the next poll then have no exact start time. */
  onPause(): void {
    this.#isContinuous = false
  }

  onPoll(now: number, subscriptions: readonly GroupSubscription[]): void {
    const before = this.#stalls
    this.#stalls = new Map()
    for (const subscription of subscriptions) {
      const key = subscriptionKey(subscription)
      const stalls = new Map<number, PartitionStall>()
      for (const { partition, offset, lag } of subscription.partitions) {
        if (lag === null) continue
        const stall = updateStall(before.get(key)?.get(partition), offset ?? 0, lag, now)
        // For a continuing stall, `...stall` overrides `isSinceExact` with the earlier value.
        if (stall !== undefined)
          stalls.set(partition, { partition, isSinceExact: this.#isContinuous, ...stall })
      }
      this.#stalls.set(key, stalls)
    }
    this.#lastPollAt = now
    this.#isContinuous = true
  }

  /** Whether a partition has had lag and the same committed offset ever since polling began. */
  hasStoodSinceFirstPoll(subscription: GroupSubscription): boolean {
    const stalls = this.#stalls.get(subscriptionKey(subscription))?.values() ?? []
    return [...stalls].some(({ isSinceExact }) => !isSinceExact)
  }

  findStall(
    subscription: GroupSubscription,
    starts: Offsets,
    skipped: SkippedByCommit = new Map(),
  ): StallView | null {
    const long = [...(this.#stalls.get(subscriptionKey(subscription))?.values() ?? [])]
      .filter(({ sinceMs }) => this.#lastPollAt - sinceMs >= STALL_MIN_MS)
      .toSorted((one, other) => one.sinceMs - other.sinceMs)
    if (long.length === 0) return null
    const stopped = long.find((wait) =>
      subscription.partitions.some((each) => each.partition === wait.partition && each.isStopped === true),
    )
    const { partition, offset: committed, sinceMs: since, isSinceExact } = stopped ?? long[0]!
    const first = skipped.get(commitKey(subscription.topic, partition, committed))?.nextOffset ?? committed
    const offset = Math.max(first, starts.get(partitionKey(subscription.topic, partition)) ?? 0)
    return {
      partition,
      offset,
      since,
      isSinceExact,
      isStopped: stopped !== undefined && offset === committed,
      partitions: long.length,
    }
  }
}
