/**
 * Finds groups with a committed offset that does not move although records wait. Pure.
 *
 * Invariant: a standstill's length is the time between two polls that saw it. It is never estimated, and it does not
 * grow while the cluster gives no answer.
 */
import { readingKey, type StandstillView } from '../shared/cluster-view.ts'
import { commitKey, type Offsets, placeKey, type Skipped } from './cluster-reader.ts'
import type { Reading } from './readings.ts'

/** Clients commit every five seconds, and a rebalance takes a few more. */
const STANDSTILL_MIN_MS = 30_000

interface Wait extends Pick<StandstillView, 'partition' | 'since' | 'isSinceExact'> {
  readonly committed: number
}

export class Standstills {
  /** Partitions in which records wait, by `readingKey` and partition. */
  #waits = new Map<string, ReadonlyMap<number, Wait>>()
  #lastLook = 0
  /** Whether the next poll follows the last one without a pause. */
  #isContinuous = false

  /** Watching was paused, so what the next poll finds may have begun at any time since the last. */
  onPause(): void {
    this.#isContinuous = false
  }

  see(now: number, readings: readonly Reading[]): void {
    const before = this.#waits
    this.#waits = new Map()
    for (const reading of readings) {
      const key = readingKey(reading)
      const waits = new Map<number, Wait>()
      for (const { partition, offset: committed, lag } of reading.partitions) {
        if (committed === null || lag === null || lag === 0) continue
        const known = before.get(key)?.get(partition)
        const begun = { partition, committed, since: now, isSinceExact: this.#isContinuous }
        waits.set(partition, known?.committed === committed ? known : begun)
      }
      this.#waits.set(key, waits)
    }
    this.#lastLook = now
    this.#isContinuous = true
  }

  of(reading: Reading, starts: Offsets, skipped: Skipped = new Map()): StandstillView | null {
    const long = [...(this.#waits.get(readingKey(reading))?.values() ?? [])]
      .filter(({ since }) => this.#lastLook - since >= STANDSTILL_MIN_MS)
      .toSorted((one, other) => one.since - other.since)
    if (long.length === 0) return null
    const stopped = long.find((wait) =>
      reading.partitions.some((each) => each.partition === wait.partition && each.isStopped === true),
    )
    const { partition, committed, since, isSinceExact } = stopped ?? long[0]!
    const first = skipped.get(commitKey(reading.topic, partition, committed))?.nextOffset ?? committed
    const offset = Math.max(first, starts.get(placeKey(reading.topic, partition)) ?? 0)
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
