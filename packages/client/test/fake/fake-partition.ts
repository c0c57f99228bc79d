/** A partition's log in memory: batches with offsets stamped, as a broker stores them. */
import { leaderEpoch, nodeId, offset } from '@millrace/base'
import type { LeaderEpoch, NodeId } from '@millrace/base'
import { RecordBatchView } from '@millrace/record'

interface StoredBatch {
  readonly bytes: Buffer
  readonly baseOffset: number
  readonly endOffset: number
}

export class FakePartition {
  leader = nodeId(1)
  /** In sync. They serve fetches from the same log. */
  followers: NodeId[] = []
  epoch = leaderEpoch(0)
  logStartOffset = 0
  /** The direct port that responses name to a request on any other port; 0 for none. Metadata never names it. */
  shardPort = 0
  readonly batches: StoredBatch[] = []
  #waiters: (() => void)[] = []

  get endOffset(): number {
    return this.batches.at(-1)?.endOffset ?? this.logStartOffset
  }

  /** @returns the base offset */
  append(records: Buffer): number {
    const bytes = Buffer.from(records)
    const view = new RecordBatchView(bytes)
    const baseOffset = this.endOffset
    view.stampBaseOffset(offset(baseOffset))
    view.stampLeaderEpoch(this.epoch)
    this.batches.push({ bytes, baseOffset, endOffset: view.lastOffset + 1 })
    this.notify()
    return baseOffset
  }

  read(from: number, maxBytes: number): Buffer {
    const found = this.batches.filter(({ endOffset }) => endOffset > from)
    const taken: Buffer[] = []
    let size = 0
    for (const { bytes } of found) {
      if (taken.length > 0 && size + bytes.length > maxBytes) break
      taken.push(bytes)
      size += bytes.length
    }
    return Buffer.concat(taken)
  }

  /** As a failure that loses records: the next leader lacks them. To be followed by a change of leader. */
  truncateTo(offsetMax: number): void {
    const kept = this.batches.filter(({ endOffset }) => endOffset <= offsetMax)
    this.batches.splice(0, this.batches.length, ...kept)
  }

  /** Where the records of an epoch and of those before it end, and the last epoch that has some (KIP-101). */
  endOffsetForEpoch(asked: LeaderEpoch): { readonly epoch: LeaderEpoch; readonly endOffset: number } {
    if (asked === this.epoch) return { epoch: asked, endOffset: this.endOffset }
    let found = { epoch: asked, endOffset: this.logStartOffset }
    for (const { bytes, endOffset } of this.batches) {
      const epoch = new RecordBatchView(bytes).partitionLeaderEpoch
      if (epoch > asked) break
      found = { epoch, endOffset }
    }
    return found
  }

  /** Runs once at the next append or `notify`. */
  onChange(callback: () => void): void {
    this.#waiters.push(callback)
  }

  notify(): void {
    const waiters = this.#waiters
    this.#waiters = []
    for (const waiter of waiters) waiter()
  }
}
