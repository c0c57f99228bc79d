/**
 * All that a partition has ever committed, and how far its start may have moved. Disks, objects and answers are
 * compared with it.
 */
import type { TopicPartition } from '@millrace/client'
import { type Batch, BatchList } from './batch-list.ts'

export interface LogIdentity extends TopicPartition {
  readonly topicId: string
  readonly isCompacted: boolean
  /** Infinity if there is no such limit. */
  readonly retentionMs: number
  readonly retentionBytes: number
}

/** A leader also counts the bytes that are not committed yet. */
const UNCOMMITTED_BYTES_MAX = 2000

export class CommittedLog extends BatchList {
  readonly identity: LogIdentity
  readonly name: string
  /** Replicas may have forgotten the producers of the batches below it. */
  forgottenEnd = 0
  /** The highest start that a head or a disk has had. */
  highestStart = 0
  /** The operator has asked to delete the records below it, whatever the answer was. */
  deletableEnd = 0
  /** Tiering was turned off, which deletes the records that have left a disk. */
  mayLoseAny = false
  /** When each batch was first seen committed, by its index. */
  readonly #committedMs: number[] = []
  readonly #deletions: { readonly before: number; readonly acknowledgedMs: number }[] = []

  constructor(identity: LogIdentity) {
    super()
    this.identity = identity
    this.name = `${identity.topic}-${identity.partition}`
  }

  get endOffset(): number {
    return (this.batches.at(-1)?.lastOffset ?? -1) + 1
  }

  /** Readers must get every record from here on. */
  get keptFrom(): number {
    return Math.max(this.highestStart, this.deletableEnd)
  }

  commit(batch: Batch, nowMs: number): void {
    this.add(batch)
    this.#committedMs.push(nowMs)
  }

  /** Begins with a prefix of the log that it is restored from. */
  inherit(parent: CommittedLog, startOffset: number, endOffset: number, nowMs: number): void {
    for (const batch of parent.between(0, endOffset)) {
      // An empty head may lie inside a batch from after the cut, where a deletion has put the start.
      const isCutOff = startOffset === endOffset && batch.lastOffset >= endOffset
      this.commit(isCutOff ? { ...batch, lastOffset: endOffset - 1, records: [] } : batch, nowMs)
    }
    this.forgottenEnd = endOffset
    this.highestStart = startOffset
    this.mayLoseAny = parent.mayLoseAny
    this.onDeleted(startOffset, nowMs)
  }

  /** The end of what was committed before that time. */
  endAt(timeMs: number): number {
    const index = this.#committedMs.findLastIndex((committedMs) => committedMs < timeMs)
    return (this.batches[index]?.lastOffset ?? -1) + 1
  }

  onDeleted(before: number, acknowledgedMs: number): void {
    this.#deletions.push({ before, acknowledgedMs })
  }

  /** The end of what was acknowledged as deleted before that time. */
  deletedAt(timeMs: number): number {
    return Math.max(0, ...this.#deletions.map((one) => (one.acknowledgedMs < timeMs ? one.before : 0)))
  }

  /**
   * Notes that the records below `startOffset` are gone.
   * @param nowWallMs the latest time that a broker's clock may show
   * @returns why that is too much; null if a deletion or the retention allows it
   */
  raiseStart(startOffset: number, nowWallMs: number): string | null {
    const { retentionMs, retentionBytes } = this.identity
    const gone = this.between(this.keptFrom, startOffset)
    this.highestStart = Math.max(this.highestStart, startOffset)
    if (startOffset > this.endOffset) return `only ${this.endOffset} records are committed`
    const young = gone.find(({ maxTimestamp }) => nowWallMs - maxTimestamp < retentionMs)
    if (young === undefined || this.mayLoseAny) return null
    const leftBytes = this.between(startOffset, Infinity).reduce((sum, { bytes }) => sum + bytes.length, 0)
    if (leftBytes + UNCOMMITTED_BYTES_MAX >= retentionBytes) return null
    return `the batch at ${young.baseOffset} is ${Math.round(nowWallMs - young.maxTimestamp)} ms old, and ${leftBytes} bytes are left`
  }
}
