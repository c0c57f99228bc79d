/** The options that all clients share: addresses, security, timeouts and retries. */
import {
  anyObject,
  anything,
  assert,
  callback,
  custom,
  either,
  flag,
  int,
  INT_MAX,
  nested,
  oneOf,
  text,
  TLS_OPTIONS,
} from '@millrace/base'
import type {
  AnyOptionTable,
  ClientEnv,
  ForeignNames,
  OptionTable,
  OptionValues,
  TlsOptions,
} from '@millrace/base'
import type { FindBrokers } from './bootstrap.ts'
import { checkOptions, resolveOptions } from './check-options.ts'
import type { Dial, Wire } from './cluster/link.ts'
import type { ConnectionSharing } from './cluster/connection-sharing.ts'
import { ConfigError } from './errors.ts'
import type { ClientEvent } from './observe/client-event.ts'
import { isLogger, type Logger } from './observe/logger.ts'
import type { RetryPause } from './retry/retry-policy.ts'
import { SASL_OPTION, type SaslOptions } from './security/sasl-options.ts'

/** Options that producer, consumer and admin client share. Only `bootstrap` is required. */
export interface ClientOptions {
  /** The bootstrap brokers, as `host:port,host:port`. The client discovers the other brokers through them. */
  readonly bootstrap: string | readonly string[]
  /** Returns new bootstrap addresses when no broker responds. If it is set, `bootstrap` may be `[]`. */
  readonly findBrokers?: FindBrokers | undefined
  /**
   * Enables TLS. `true` trusts the certificate authorities that Node trusts; an object gives detailed options. Default:
   * plaintext, unless `bootstrap` begins with `SSL://` or `SASL_SSL://`.
   */
  readonly tls?: boolean | TlsOptions | undefined
  /** kafkajs's name for `tls`. Options of `tls.connect` that `tls` lacks, such as `crl`, are rejected. */
  readonly ssl?: boolean | object | undefined
  /**
   * SASL authentication: `{ mechanism, username, password }` for `plain`, `scram-sha-256` and `scram-sha-512`, or
   * `{ mechanism: 'oauthbearer', token }` with a function that returns a token. Default: none.
   */
  readonly sasl?: SaslOptions | undefined
  /** Appears in the brokers' logs. Default `millrace`. */
  readonly clientId?: string | undefined
  /** The wire protocol. Default `auto`: Millrace's native protocol if the broker supports it, otherwise Kafka's. */
  readonly wire?: Wire | 'auto' | undefined
  /** Timeout for connecting and negotiating versions, and for each step of authentication. Default 10,000. */
  readonly connectTimeoutMs?: number | undefined
  /** Timeout for one request. Default 30,000. */
  readonly requestTimeoutMs?: number | undefined
  /** Timeout for one call with all its retries. Default 60,000. */
  readonly apiTimeoutMs?: number | undefined
  /** How long to wait for an unknown topic to appear before failing. Default 5,000. */
  readonly unknownTopicTimeoutMs?: number | undefined
  /** How long to retry controller requests while there is no active controller. Default: the call's whole timeout. */
  readonly noControllerTimeoutMs?: number | undefined
  /**
   * How long to retry calls if no broker has ever responded to this client, for example because the address is wrong. Once a
   * broker has responded, calls use their whole timeout. Default 5,000; raise it for programs that start before their brokers.
   */
  readonly noBrokerTimeoutMs?: number | undefined
  /** Backoff before the first retry. It doubles with each retry, with jitter. Default 50. */
  readonly retryBackoffMs?: number | undefined
  /** Maximum backoff between retries. Default 1,000. */
  readonly retryBackoffMaxMs?: number | undefined
  /**
   * A function that computes the retry backoff, in place of `retryBackoffMs`. It applies to client calls and to a producer's
   * batches, except for batches in a transaction. It gets `{ attempts, error }`, and returns the backoff in ms, or null to give
   * up with a `TimeoutError`. The timeouts still apply.
   */
  readonly retryPause?: RetryPause | undefined
  /** Backoff before reconnecting to an unreachable broker. It doubles with each attempt, with jitter. Default 50. */
  readonly reconnectBackoffMs?: number | undefined
  /** Maximum backoff between connection attempts. Default 1,000. */
  readonly reconnectBackoffMaxMs?: number | undefined
  /** Metadata is refreshed after this long even when nothing failed. Default 300,000. */
  readonly metadataMaxAgeMs?: number | undefined
  /** A pino-compatible logger. By default, only warnings are reported, once per cause, via `process.emitWarning`. */
  readonly log?: Logger | undefined
  /** Receives every event of this client. To listen to all clients, use `onClientEvent`. */
  readonly onEvent?: ((event: ClientEvent) => void) | undefined
  /** Clock, timers, randomness, network and log; default: the real ones, with a log that reports only warnings, to `process.emitWarning`. */
  readonly env?: ClientEnv | undefined
  /** How connections are opened; default: over `env.net`. For tests and tunnels. */
  readonly dial?: Dial | undefined
  /** Set by a consumer, for itself and for the clients that it creates. Default: no connection is shared. @unpublished */
  readonly sharing?: ConnectionSharing | undefined
}

/** The option table of `ClientOptions`. */
export const CLIENT_OPTIONS = {
  bootstrap: anything(),
  findBrokers: callback(),
  tls: either(flag(), nested(TLS_OPTIONS, 'an object such as { ca }')),
  ssl: anything(),
  sasl: SASL_OPTION,
  clientId: text('millrace'),
  wire: oneOf(['auto', 'native', 'kafka'], 'auto'),
  connectTimeoutMs: int(1, INT_MAX, 10_000),
  requestTimeoutMs: int(1, INT_MAX, 30_000),
  apiTimeoutMs: int(1, INT_MAX, 60_000),
  unknownTopicTimeoutMs: int(1, INT_MAX, 5_000),
  noControllerTimeoutMs: int(1, INT_MAX, INT_MAX),
  noBrokerTimeoutMs: int(1, INT_MAX, 5_000),
  retryBackoffMs: int(0, INT_MAX, 50),
  retryBackoffMaxMs: int(0, INT_MAX, 1_000),
  retryPause: callback(),
  reconnectBackoffMs: int(0, INT_MAX, 50),
  reconnectBackoffMaxMs: int(0, INT_MAX, 1_000),
  metadataMaxAgeMs: int(1, INT_MAX, 300_000),
  log: custom<Logger>('a logger with the methods debug, info, warn and error', isLogger),
  onEvent: callback(),
  env: anyObject(),
  dial: callback(),
  sharing: anyObject(),
} satisfies OptionTable<ClientOptions>

/** `ClientOptions` with the defaults filled in. Secrets are left out, because applications may print a client. */
export type ResolvedClientOptions = OptionValues<typeof CLIENT_OPTIONS, ClientOptions>

/**
 * The options of `Producer` and `Consumer`. Every client accepts them, so that clients can share one options object. They are
 * repeated here because no client's bundle has the other's table; test/tidy/option-bounds.test.ts compares them.
 */
const SHARED_NAMES = (
  'tracing acks enableIdempotence lingerMs batchBytes batchBytesMax bufferBytes maxBlockMs waitingRecordsMax requestBytesMax ' +
  'inFlightMax deliveryTimeoutMs compression partitioner allowAutoTopicCreation transactionalId transactionTimeoutMs ' +
  'minBytes maxWaitMs isBackground maxBytes partitionMaxBytes prefetchBytes offsetReset isolationLevel rack checkCrc ' +
  'decompressedBytesMax scheduler group groupProtocol serverAssignor groupInstanceId sessionTimeoutMs heartbeatIntervalMs ' +
  'maxPollIntervalMs assignors commitIntervalMs autoCommit'
).split(' ')

/** `checkOptions` for the constructor of a client, which ignores the options of the other clients. */
export function checkClientOptions(
  what: string,
  table: AnyOptionTable,
  options: unknown,
  otherNames?: ForeignNames['otherNames'],
): void {
  checkOptions(what, table, options, { otherNames, ignored: SHARED_NAMES })
}

/**
 * The fraction of the request timeout that the broker may use, so that its response arrives before the client times
 * out. A client-side timeout would close the connection and fail all other requests on it.
 */
const BROKER_TIMEOUT_FRACTION = 0.9

/** The `timeoutMs` field for a request. @param requestTimeoutMs how long the client waits for the response */
export function brokerTimeoutMs(requestTimeoutMs: number): number {
  return Math.ceil(requestTimeoutMs * BROKER_TIMEOUT_FRACTION)
}

/** Leaves unknown names to the client that owns the cluster, which has more options. @throws ConfigError for an invalid value */
export function resolveClientOptions(options: ClientOptions): ResolvedClientOptions {
  return resolveOptions('Cluster', CLIENT_OPTIONS, options, { ignored: Object.keys(options) })
}

/** @throws ConfigError unless the option is a whole number within the bounds */
export function requireBetween(option: string, value: number, min: number, max: number): void {
  assert(min <= max, `bounds of ${option}`)
  if (Number.isInteger(value) && value >= min && value <= max) return
  const given = typeof value === 'string' ? `the string ${JSON.stringify(value)}` : String(value)
  throw new ConfigError(`${option} must be a whole number from ${min} to ${max}, not ${given}`)
}
