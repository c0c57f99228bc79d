/**
 * Checks `[follower-read]`: a follower serves only records that a leader has committed. A record is known by its offset and
 * leader epoch, so a divergent tail does not pass for the records that have replaced it.
 */
import type { LeaderEpoch, Offset } from '@millrace/base'
import { Partition } from '../../../packages/partition/src/index.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'

export class FollowerReads implements Disposable {
  /** How many reads were checked. */
  count = 0
  readonly #cluster: SimCluster
  /** The end of the committed records of each partition and leader epoch. */
  readonly #committed = new Map<string, number>()
  readonly #start = Object.getOwnPropertyDescriptor(Partition.prototype, 'start')!

  /** Watches the partitions that start from now on. */
  constructor(cluster: SimCluster) {
    this.#cluster = cluster
    const watch = (partition: Partition): void => this.#watch(partition)
    const start = this.#start.value as Partition['start']
    Partition.prototype.start = function (this: Partition, carried?: Parameters<Partition['start']>[0]) {
      watch(this)
      start.call(this, carried)
    }
  }

  [Symbol.dispose](): void {
    Object.defineProperty(Partition.prototype, 'start', this.#start)
  }

  #watch(partition: Partition): void {
    const { ranges } = partition.log
    const onHighWatermark = partition.onHighWatermark.bind(partition)
    const [read, readRange] = [partition.read.bind(partition), ranges.read.bind(ranges)]
    partition.onHighWatermark = (offset) => {
      if (partition.replica.isLeader) this.#onCommitted(partition, offset)
      onHighWatermark(offset)
    }
    partition.read = (...options) => {
      const found = read(...options)
      if (found.kind === 'ok' && found.records.length > 0) this.#onRead(partition, found.nextOffset)
      return found
    }
    ranges.read = (...options) => {
      const found = readRange(...options)
      if (found !== null) this.#onRead(partition, found.nextOffset)
      return found
    }
  }

  #onCommitted(partition: Partition, highWatermark: Offset): void {
    for (const { key, endOffset } of epochsOf(partition))
      this.#committed.set(key, Math.max(this.#committed.get(key) ?? 0, Math.min(endOffset, highWatermark)))
  }

  #onRead(partition: Partition, nextOffset: Offset): void {
    if (partition.isLed) return
    this.count += 1
    const epoch = epochsOf(partition).find(({ endOffset }) => endOffset >= nextOffset)
    const committed = this.#committed.get(epoch?.key ?? '') ?? 0
    if (nextOffset <= committed) return
    const problem = `a follower serves ${epoch?.key} up to ${nextOffset}, but it is committed up to ${committed}`
    this.#cluster.checks.violate('follower-read', problem)
  }
}

function epochsOf({
  topic,
  topicId,
  index,
  log,
  leaderEpoch,
}: Partition): { key: string; endOffset: Offset }[] {
  return Array.from({ length: leaderEpoch + 1 }, (_, epoch) => {
    const end = log.endOffsetForEpoch(epoch as LeaderEpoch)
    return { key: `${topic}-${index} (${topicId}) in epoch ${end.leaderEpoch}`, endOffset: end.endOffset }
  })
}
