/** A feed's options, with their defaults and bounds. */
import { ConfigError, requireBetween, warnOfUnknownOptions, withDefaults } from '@millrace/client'
import type { FeedHost } from '@millrace/reader'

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

export type ResolvedFeedOptions = { readonly [Name in keyof FeedOptions]-?: NonNullable<FeedOptions[Name]> }

const DEFAULTS: ResolvedFeedOptions = {
  bufferBytes: 16 * 1024 * 1024,
  lagMax: 1_000_000,
  responseMs: 60_000,
  subscribersMax: 10_000,
  onFailure: 'stop',
}
/** The Durable Streams client takes responses of under a second for a faulty proxy, and gives up. */
const RESPONSE_MS_MIN = 2000

/** @throws ConfigError */
export function resolveFeedOptions(given: FeedOptions, warnings: FeedHost['warnings']): ResolvedFeedOptions {
  warnOfUnknownOptions(warnings, 'Feed', given, DEFAULTS)
  const options = withDefaults(DEFAULTS, given)
  for (const name of ['bufferBytes', 'lagMax', 'subscribersMax'] as const)
    requireBetween(name, options[name], 1, Number.MAX_SAFE_INTEGER)
  requireBetween('responseMs', options.responseMs, RESPONSE_MS_MIN, 2 ** 31 - 1)
  if (!['stop', 'skip'].includes(options.onFailure))
    throw new ConfigError(`onFailure must be 'stop' or 'skip', not ${JSON.stringify(options.onFailure)}`)
  return options
}
