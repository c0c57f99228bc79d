/** The outputs of `RelayCore`. The driver runs one at a time, and reports its result. */
import type { Checkpoint } from './checkpoint.ts'

export type Problem<Row> =
  /** The previous effect has failed. */
  | { readonly kind: 'failed' }
  /** The previous effect has failed because of this row. */
  | { readonly kind: 'blocked'; readonly row: Row }
  /** Rows are still there after their deletion. */
  | { readonly kind: 'not-deleted' }

export type RelayEffect<Row> =
  /** Starts a new producer with the relay's transactional id, and commits a marker to the checkpoint topic. */
  | { readonly kind: 'fence' }
  /** Finds the last committed checkpoint before the marker. Reading only to the current end could miss it. */
  | { readonly kind: 'read-checkpoint'; readonly markerOffset: number }
  | { readonly kind: 'read-rows'; readonly limit: number }
  /**
   * Sends the rows and the checkpoint in one Kafka transaction, with the producer of the last `fence`. Meanwhile, the driver may read
   * the lowest rows that the checkpoint does not list.
   */
  | { readonly kind: 'publish'; readonly rows: readonly Row[]; readonly checkpoint: Checkpoint }
  /** Must be durable before its result is reported, because the next checkpoint replaces this one. */
  | { readonly kind: 'delete'; readonly checkpoint: Checkpoint }
  /** The table is empty. The driver may end this wait early. */
  | { readonly kind: 'idle'; readonly delayMs: number }
  | { readonly kind: 'back-off'; readonly delayMs: number; readonly problem: Problem<Row> }
  /** Lets another relay try, which may be better connected. No event follows. */
  | { readonly kind: 'resign' }
  /** The checkpoint belongs to another database. No event follows. */
  | { readonly kind: 'mismatch' }
