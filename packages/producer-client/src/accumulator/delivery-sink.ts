/** A sink is told what became of records: of one `send`, of neighbouring ones, or of a whole `sendMany`. */
import type { Offset, TimestampMs } from '@millrace/base'

/** A batch that was stored. */
export interface Delivered {
  readonly topic: string
  readonly partition: number
  /** Of the batch's first record; −1 with `acks: 0`. */
  readonly baseOffset: Offset
  /** −1 where records keep their own time. */
  readonly logAppendTime: TimestampMs
}

/** `firstIndex` and `count` say which records of the batch are the sink's: neighbours, in the order of sending. */
export interface DeliverySink {
  onDelivered(delivered: Delivered, firstIndex: number, count: number): void
  onFailed(error: Error, count: number): void
  /** Called for each of its records in order when their batch is split. @returns the sink that takes the record over */
  onSplit?(): DeliverySink
}
