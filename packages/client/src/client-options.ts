/** The options that all clients share: addresses, security, timeouts and retries. */
import { assert, describeUnknownOption } from '@millrace/base'
import type { ClientEnv, KnownOptions, TlsOptions } from '@millrace/base'
import type { FindBrokers } from './bootstrap.ts'
import type { Dial, Wire } from './cluster/link.ts'
import type { ConnectionSharing } from './cluster/connection-sharing.ts'
import { ConfigError } from './errors.ts'
import type { ClientEvent } from './observe/client-event.ts'
import type { Logger } from './observe/logger.ts'
import type { RetryPause } from './retry/retry-policy.ts'
import type { SaslOptions } from './security/sasl-options.ts'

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
  /** kafkajs's name for `tls`. Options of `tls.connect` that `tls` lacks, such as `crl`, are ignored with a warning. */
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

/** `ClientOptions` with the defaults filled in. Secrets are left out, because applications may print a client. */
export type ResolvedClientOptions = {
  readonly [
    Key in Exclude<
      keyof ClientOptions,
      | 'bootstrap'
      | 'env'
      | 'dial'
      | 'sharing'
      | 'tls'
      | 'ssl'
      | 'sasl'
      | 'log'
      | 'findBrokers'
      | 'retryPause'
      | 'onEvent'
    >
  ]-?: NonNullable<ClientOptions[Key]>
}

const DURATION_MAX_MS = 2 ** 31 - 1

const DEFAULTS: ResolvedClientOptions = {
  clientId: 'millrace',
  wire: 'auto',
  connectTimeoutMs: 10_000,
  requestTimeoutMs: 30_000,
  apiTimeoutMs: 60_000,
  unknownTopicTimeoutMs: 5_000,
  noControllerTimeoutMs: DURATION_MAX_MS,
  noBrokerTimeoutMs: 5_000,
  retryBackoffMs: 50,
  retryBackoffMaxMs: 1_000,
  reconnectBackoffMs: 50,
  reconnectBackoffMaxMs: 1_000,
  metadataMaxAgeMs: 300_000,
}

/** The options that every client knows, for warnings about unknown ones. */
export const CLIENT_OPTION_NAMES: readonly string[] = Object.keys({
  bootstrap: true,
  tls: true,
  ssl: true,
  sasl: true,
  log: true,
  findBrokers: true,
  retryPause: true,
  onEvent: true,
  env: true,
  dial: true,
  sharing: true,
  ...DEFAULTS,
} satisfies Record<keyof ClientOptions, unknown>)

/**
 * The fraction of the request timeout that the broker may use, so that its response arrives before the client times
 * out. A client-side timeout would close the connection and fail all other requests on it.
 */
const BROKER_TIMEOUT_FRACTION = 0.9

/** The `timeoutMs` field for a request. @param requestTimeoutMs how long the client waits for the response */
export function brokerTimeoutMs(requestTimeoutMs: number): number {
  return Math.ceil(requestTimeoutMs * BROKER_TIMEOUT_FRACTION)
}

/** @throws ConfigError naming the option and its bounds */
export function resolveClientOptions(options: ClientOptions): ResolvedClientOptions {
  const resolved = withDefaults(DEFAULTS, options)
  for (const [name, value] of Object.entries(resolved)) {
    if (name.endsWith('Ms'))
      requireBetween(name, value as number, name.includes('Backoff') ? 0 : 1, DURATION_MAX_MS)
  }
  for (const name of ['findBrokers', 'retryPause', 'onEvent'] as const) {
    if (options[name] !== undefined && typeof options[name] !== 'function')
      throw new ConfigError(`${name} must be a function`)
  }
  if (!['auto', 'native', 'kafka'].includes(resolved.wire)) {
    throw new ConfigError(`wire must be 'auto', 'native' or 'kafka', not ${JSON.stringify(resolved.wire)}`)
  }
  return resolved
}

/** The defaults, overridden by the options that are present and not undefined. */
export function withDefaults<Resolved extends object>(
  defaults: Resolved,
  options: { readonly [Key in keyof Resolved]?: Resolved[Key] | undefined },
): Resolved {
  const resolved = { ...defaults }
  for (const key of Object.keys(defaults) as (keyof Resolved)[]) {
    const value = options[key]
    if (value !== undefined) resolved[key] = value as Resolved[typeof key]
  }
  return resolved
}

/**
 * For the few calls in which an ignored option would do harm. All others use `warnOfUnknownOptions`.
 * @throws ConfigError that names the first unknown option
 */
export function rejectUnknownOptions<Options>(
  what: string,
  options: Options | undefined,
  known: KnownOptions<NoInfer<Options>>,
): void {
  const problem = describeUnknownOption(what, options, known)
  if (problem !== null) throw new ConfigError(problem)
}

/** @throws ConfigError unless the option is a whole number within the bounds */
export function requireBetween(option: string, value: number, min: number, max: number): void {
  assert(min <= max, `bounds of ${option}`)
  if (Number.isInteger(value) && value >= min && value <= max) return
  const given = typeof value === 'string' ? `the string ${JSON.stringify(value)}` : String(value)
  throw new ConfigError(`${option} must be a whole number from ${min} to ${max}, not ${given}`)
}
