/** A feed's options, with their defaults and bounds. */
import { int, INT_MAX, oneOf, type OptionTable, type OptionValues } from '@millrace/base'

/** Options of `new Feed`. */
export interface FeedOptions {
  /** The stored size of the newest records that stay in memory. Catch-up reads cache as much again. Default 16,777,216. */
  readonly bufferBytes?: number | undefined
  /** A cursor has expired if it needs a catch-up read and is more than this many offsets behind. Default 1,000,000. */
  readonly lagMax?: number | undefined
  /** The longest that a response lasts. The client then reconnects, so your route checks its session again. Default 60,000. */
  readonly responseMs?: number | undefined
  /** Requests beyond this many at a time are told to try again. Default 10,000. */
  readonly subscribersMax?: number | undefined
  /**
   * What happens if a record can't be decoded, or `filter` or `map` throws. With `stop`, the default, the subscriber gets an
   * error and stays before the record. With `skip`, it does not get the record. Both log a warning.
   */
  readonly onFailure?: 'stop' | 'skip' | undefined
}

export const FEED_OPTIONS = {
  bufferBytes: int(1, Number.MAX_SAFE_INTEGER, 16 * 1024 * 1024),
  lagMax: int(1, Number.MAX_SAFE_INTEGER, 1_000_000),
  responseMs: int(2000, INT_MAX, 60_000),
  subscribersMax: int(1, Number.MAX_SAFE_INTEGER, 10_000),
  onFailure: oneOf(['stop', 'skip'], 'stop'),
} satisfies OptionTable<FeedOptions>

export type ResolvedFeedOptions = OptionValues<typeof FEED_OPTIONS, FeedOptions>
