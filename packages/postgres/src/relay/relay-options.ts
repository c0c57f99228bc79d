/** The options of a relay, and their defaults. */
import {
  anything,
  applyDefaults,
  flag,
  int,
  INT_MAX,
  oneOf,
  type OptionTable,
  type OptionValues,
} from '@millrace/base'
import { checkClientOptions, CLIENT_OPTIONS } from '@millrace/client'
import type { ClientOptions } from '@millrace/client'
import { COMPRESSIONS } from '@millrace/producer-client'
import type { Compression } from '@millrace/producer-client'
import type { PGliteDatabase, SqlPool } from '../database.ts'

/** Options of `outbox.relay`. `requestTimeoutMs` also limits each SQL statement. */
export interface RelayOptions extends ClientOptions {
  /** A `pg.Pool` for the primary server, or a PGlite database. The relay borrows a connection for each statement, and never ends the pool. */
  readonly pool: SqlPool | PGliteDatabase
  /** The maximum number of rows in one Kafka transaction, up to 20,000. A batch also ends after 4 MiB. Default 5,000. */
  readonly batchSize?: number | undefined
  /** The longest pause between two polls of an empty table. The first pause is 10 ms, and each one doubles. Default 1,000. */
  readonly pollIntervalMs?: number | undefined
  /**
   * What happens to a row whose content the brokers reject. With `retry` (default), it holds up all later rows until you correct the
   * cause. `dead-letter` moves it to the table `NAME_outbox_dead_letters`, so later rows of its key overtake it.
   */
  readonly onFailure?: 'retry' | 'dead-letter' | undefined
  /** How long after a crash or freeze of the active relay another one takes over. Default 10,000. */
  readonly sessionTimeoutMs?: number | undefined
  /** As for a producer. Default `none`. */
  readonly compression?: Compression | undefined
  /** As for a producer. Default true. */
  readonly allowAutoTopicCreation?: boolean | undefined
}

export type RelaySettings = OptionValues<typeof OWN_OPTIONS, RelayOptions>

/** A relay can send messages of this size, because it does not know the options of the outboxes that write its table. */
export const MESSAGE_BYTES_LIMIT = 32 * 1024 * 1024
/** The ids of this many rows fit into a record of 1 MB. */
const BATCH_SIZE_MAX = 20_000

const OWN_OPTIONS = {
  batchSize: int(1, BATCH_SIZE_MAX, 5000),
  pollIntervalMs: int(1, INT_MAX, 1000),
  onFailure: oneOf(['retry', 'dead-letter'], 'retry'),
  sessionTimeoutMs: int(1, INT_MAX, 10_000),
  compression: oneOf(COMPRESSIONS, 'none'),
  allowAutoTopicCreation: flag(true),
}

const RELAY_OPTIONS = {
  ...CLIENT_OPTIONS,
  ...OWN_OPTIONS,
  pool: anything(),
} satisfies OptionTable<RelayOptions>

/** @throws ConfigError */
export function resolveRelaySettings(options: Omit<RelayOptions, 'pool'>): RelaySettings {
  checkClientOptions('relay', RELAY_OPTIONS, options)
  return applyDefaults(OWN_OPTIONS, options)
}
