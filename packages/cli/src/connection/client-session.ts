/** Opens and closes the clients of a command, and converts their errors to `CliError`. */
import { OPTION_PHRASES } from '@millrace/base'
import {
  Admin,
  BrokerError,
  type CallOptions,
  type ClientOptions,
  Cluster,
  ConnectionError,
  MillraceError,
  PartialFailureError,
  TimeoutError,
} from '@millrace/client'
import { OperationError } from '@millrace/operations'
import { hasErrorCause } from '@millrace/protocol'
import type { CliErrorCode } from '../program/cli-error-codes.ts'
import { CliError } from '../program/cli-error.ts'
import { SETTINGS_HINT, replaceOptionNames } from './setting-names.ts'
import { interruptSignalIfAny } from '../program/interrupt.ts'
import type { ConnectionOptions } from '../options/options.ts'
import { type RetryOptions, withRetries } from './retries.ts'
import { joinLines } from '../terminal/output.ts'

// An `import()` of the whole client package would put `Admin` into the producer's chunks: see scripts/bundling/producer-apis.ts.
export { PartialFailureError }

const CONNECT_TIMEOUT_MS = 5000
/** Short, so that a mistyped topic name fails quickly, but long enough for a new topic to reach all brokers. */
const UNKNOWN_TOPIC_TIMEOUT_MS = 1000
/** Longer than a controller election, but short enough that the command does not look stuck. */
const NO_CONTROLLER_TIMEOUT_MS = 5000

export function clientOptions({ bootstrap, wire, timeout, tls, sasl }: ConnectionOptions) {
  return {
    bootstrap,
    wire,
    tls,
    sasl,
    clientId: 'millrace-cli',
    connectTimeoutMs: Math.min(timeout, CONNECT_TIMEOUT_MS),
    noBrokerTimeoutMs: CONNECT_TIMEOUT_MS,
    apiTimeoutMs: timeout,
    unknownTopicTimeoutMs: UNKNOWN_TOPIC_TIMEOUT_MS,
    noControllerTimeoutMs: NO_CONTROLLER_TIMEOUT_MS,
  } satisfies ClientOptions
}

/**
 * Connects now, so that a wrong address fails within seconds. Once a broker has responded, authentication and the first metadata
 * request may take the command's whole timeout.
 */
export async function connectEagerly(client: {
  connect(options: CallOptions): Promise<void>
}): Promise<void> {
  try {
    await client.connect({ signal: interruptSignalIfAny() })
  } catch (error) {
    // Report a failed connection as TIMEOUT too, because scripts expect that code for an unreachable cluster.
    if (!(error instanceof ConnectionError)) throw error
    throw new TimeoutError(error.message.replace(OPTION_PHRASES.noBrokerTimeout, ''), error.cause)
  }
}

/**
 * Runs `work` with a connected admin client, and converts client errors to `CliError`.
 * @param retry if given, the initial connection is retried with these options
 */
export async function withAdmin<Result>(
  options: ConnectionOptions,
  work: (admin: Admin) => Promise<Result>,
  retry?: RetryOptions,
): Promise<Result> {
  await using admin = await withClientErrors(options, async () => new Admin(clientOptions(options)))
  const connect = (): Promise<void> => connectEagerly(admin)
  await withClientErrors(options, () => (retry === undefined ? connect() : withRetries(retry, connect)))
  return await withClusterErrors(options, () => work(admin))
}

/** Like `withAdmin`, for commands that also send requests for which `Admin` has no method. */
export function withCluster<Result>(
  options: ConnectionOptions,
  work: (cluster: Cluster, admin: Admin) => Promise<Result>,
  retry?: RetryOptions,
): Promise<Result> {
  return withAdmin(
    options,
    async (admin) => {
      const cluster = new Cluster({ ...clientOptions(options), allowAutoTopicCreation: false })
      try {
        return await work(cluster, admin)
      } finally {
        cluster.close()
      }
    },
    retry,
  )
}

/**
 * Like `withClientErrors`, but for calls that are made after connecting. The address is then known to be right, so the hint for a
 * timeout does not blame it.
 */
export async function withClusterErrors<Result>(
  options: ConnectionOptions,
  work: () => Promise<Result>,
): Promise<Result> {
  try {
    return await withClientErrors(options, work)
  } catch (error) {
    if (!(error instanceof CliError) || error.code !== 'TIMEOUT') throw error
    throw new CliError(error.code, error.message, NO_RESPONSE_HINT)
  }
}

/** Runs `work`, and converts client and operation errors to `CliError`. */
export async function withClientErrors<Result>(
  options: ConnectionOptions,
  work: () => Promise<Result>,
): Promise<Result> {
  try {
    return await work()
  } catch (error) {
    if (error instanceof OperationError) throw new CliError(error.code, error.message, error.hint)
    if (!(error instanceof MillraceError)) throw error
    if (isAbort(error.cause)) throw error.cause
    const { code, message, hint } = asCliError(error, options)
    // A client's message is one line, unless a name in it has a line break.
    throw new CliError(code, joinLines(message), hint)
  }
}

const NO_CONTROLLER_HINT =
  'Start controllers until a majority of controller.quorum.voters runs, and check that they reach each other: their logs name the ones that do not respond.'
const DISK_HINT =
  'The disk of that broker is full or broken: its log says which. `millrace topic delete` makes room, and so does a shorter retention.ms.'
const NO_RESPONSE_HINT =
  'The cluster was reached. `millrace cluster describe` shows which brokers are up, and `millrace partition list --leaderless` which partitions have no leader.'

const HINTS: ReadonlyMap<CliErrorCode, string> = new Map([
  [
    'UNKNOWN_TOPIC_OR_PARTITION',
    'List the topics with `millrace topic list`, or create this one with `millrace topic create`.',
  ],
  ['TOPIC_ALREADY_EXISTS', 'Look at it with `millrace topic describe`, or add --if-not-exists.'],
  ['INVALID_REPLICATION_FACTOR', 'A topic cannot have more replicas than there are brokers.'],
  ['BROKER_ID_NOT_REGISTERED', 'List the brokers with `millrace broker list`.'],
  [
    'UNSUPPORTED_VERSION',
    'This cluster does not support that. Apache Kafka needs version 3.9 or newer, with KRaft.',
  ],
  [
    'INVALID_REPLICA_ASSIGNMENT',
    'Name brokers from `millrace broker list`, each once, and keep at least one in-sync replica.',
  ],
  [
    'PREFERRED_LEADER_NOT_AVAILABLE',
    'The first replica must be running and in sync: check with `millrace partition list`.',
  ],
  [
    'ELIGIBLE_LEADERS_NOT_AVAILABLE',
    'At least one replica must run: `millrace partition list` shows where they are, and `millrace broker list` which brokers are up.',
  ],
  [
    'OFFSET_OUT_OF_RANGE',
    'Start where there are records, such as `--from earliest`: `millrace topic describe` shows START and END of each partition.',
  ],
  [
    'MESSAGE_TOO_LARGE',
    'The topic limits the size of a record. Raise the limit with `millrace topic alter NAME --set max.message.bytes=BYTES`.',
  ],
  [
    'INVALID_CONFIG',
    '`millrace topic describe NAME --configs` shows the names and values of a topic. Times are in milliseconds, sizes in bytes.',
  ],
  ['INVALID_PARTITIONS', 'Partitions can be added to a topic, but not removed: their records would be lost.'],
  ['INVALID_TOPIC_EXCEPTION', 'Choose a name of letters, digits, ".", "_" and "-".'],
])

function asCliError(error: MillraceError, { bootstrap, tls }: ConnectionOptions): CliError {
  // If the cause is a `CliError`, reading the producer's input failed. Use the outer error's message, because it says how many
  // records were sent.
  if (error.cause instanceof CliError) return new CliError(error.cause.code, error.message, error.cause.hint)
  if (error instanceof PartialFailureError) return partialFailureError(error)
  if (isFeatureLevelError(error) || isCordonError(error)) return new CliError(error.code, error.message, null)
  if (isNoControllerError(error)) {
    const message = `no controller is active, because a majority of them is missing or cannot agree: ${error.message}`
    return new CliError('NO_ACTIVE_CONTROLLER', message, NO_CONTROLLER_HINT)
  }
  if (isStorageFailure(error)) return new CliError('KAFKA_STORAGE_ERROR', error.message, DISK_HINT)
  if (error.code === 'TLS' || error.code === 'SASL')
    return new CliError(error.code, replaceOptionNames(error.message, tls), SETTINGS_HINT)
  // The broker lacks the consumer group protocol. Give no hint, because those in `HINTS` would be misleading here.
  const reworded = error.message.replace(OPTION_PHRASES.classicProtocol, 'the classic group protocol')
  if (reworded !== error.message) return new CliError(error.code, reworded)
  const unreachable = error.code === 'CONNECTION' || error.code === 'TIMEOUT'
  const hint = unreachable
    ? `Start a broker there with \`millrace broker\`, or name another address than ${bootstrap} with --bootstrap.`
    : (HINTS.get(error.code) ?? null)
  const mayNameOptions = unreachable || error.code === 'CONFIG'
  return new CliError(
    error.code,
    mayNameOptions ? replaceOptionNames(error.message, tls) : error.message,
    hint,
  )
}

const NAMED_FAILURES_MAX = 3

/** Names the first few failures. If all have the same code, its hint is shown once. */
function partialFailureError({ code, failures, message }: PartialFailureError): CliError {
  const errors = [...failures.values()]
  const codes = new Set(errors.map((error) => error.code))
  const [only = code] = codes.size === 1 ? codes : []
  const isLevelTooLow = errors.every(isFeatureLevelError)
  const hint = isLevelTooLow || errors.every(isCordonError) ? null : (HINTS.get(only) ?? null)
  const left = errors.slice(isLevelTooLow ? 1 : NAMED_FAILURES_MAX)
  if (left.length === 0) return new CliError(code, message, hint)
  // The message ends with those of all failures.
  const shown = message.slice(0, -left.map((error) => `; ${error.message}`).join('').length)
  return new CliError(code, `${shown}; and ${left.length} more`, hint)
}

function isFeatureLevelError({ code, message }: MillraceError): boolean {
  return code === 'UNSUPPORTED_VERSION' && hasErrorCause(message, 'featureLevel')
}

function isCordonError({ message }: MillraceError): boolean {
  return hasErrorCause(message, 'cordon')
}

/** Whether brokers kept responding, until the timeout, that no controller is active. */
function isNoControllerError({ code, cause }: MillraceError): boolean {
  return code === 'TIMEOUT' && cause instanceof BrokerError && cause.code === 'NOT_CONTROLLER'
}

/** Also checks the cause, because a storage error that was retried ends up wrapped in a timeout. */
function isStorageFailure(error: unknown): boolean {
  if (!(error instanceof MillraceError)) return false
  return error.code === 'KAFKA_STORAGE_ERROR' || isStorageFailure(error.cause)
}

function isAbort(cause: unknown): boolean {
  return cause instanceof DOMException && cause.name === 'AbortError'
}
