/** The config that the producers, consumers and admin clients of one `Kafka` share, translated for Millrace's clients. */
import { type ClientEnv, messageOf } from '@millrace/base'
import { nodeClientEnv } from '@millrace/base/node'
import { type ClientOptions, ConfigError } from '@millrace/client'
import { createEventListener, createClientLogger } from './client-observers.ts'
import { KafkaJSNonRetriableError } from './errors/error-classes.ts'
import type { Instrumentation } from './instrumentation.ts'
import { createLogger } from './logger.ts'
import { int32Or, positiveOr, requireOptionalString } from './number-or.ts'
import { NO_TIMEOUT_MS, totalBackoffMs, resolveRetry, type Retry, createRetryPause } from './retry.ts'
import { translateSasl, translateSsl } from './security-options.ts'
import { withSocketFactory } from './socket-factory.ts'
import type { BrokersFunction, KafkaConfig, Logger, RetryOptions, TopicOffsets } from './types/client.ts'

/** What one producer, consumer or admin client adds to the config of its `Kafka`. */
export interface ClientOverrides {
  readonly retry?: RetryOptions | undefined
  readonly metadataMaxAge?: number | undefined
  /** Receives the client's network request events. */
  readonly instrumentation?: Instrumentation | undefined
}

export class KafkaContext {
  /** The logger without a namespace. */
  readonly logger: Logger
  /** The `Kafka` instance's retry options, with defaults applied. Each client may override them through `resolveRetry`. */
  readonly retry: Retry
  /**
   * Each consumer of this `Kafka` instance registers a listener here. The listeners are called when a producer of the same
   * instance commits offsets in a transaction.
   */
  readonly offsetListeners = new Set<(groupId: string, topics: readonly TopicOffsets[]) => void>()
  readonly #config: KafkaConfig
  readonly #ssl: ClientOptions['ssl']
  readonly #sasl: ClientOptions['sasl']

  /** @throws KafkaJSNotImplemented */
  constructor(config: KafkaConfig) {
    this.#config = { ...config }
    this.logger = createLogger(config, () => this.wallMs())
    // A custom `socketFactory` receives the `ssl` option unchanged and sets up TLS itself.
    this.#ssl = config.socketFactory ? false : translateSsl(config.ssl)
    this.#sasl = translateSasl(config.sasl, this.logger)
    this.retry = resolveRetry(config.retry)
  }

  /**
   * The current environment, which is simulated inside `simulate`. Read it in `connect` and keep it until `disconnect`, because
   * applications construct their clients at module load, possibly before a simulation starts.
   */
  get env(): ClientEnv {
    return nodeClientEnv()
  }

  wallMs(): number {
    return this.env.clock.wallMs()
  }

  /**
   * Builds the options for a Millrace client. Call it in `connect`, because it captures the current `env`.
   * @throws KafkaJSNonRetriableError if `brokers` is invalid
   */
  clientOptions(own: ClientOverrides = {}): ClientOptions {
    const { brokers, clientId = 'kafkajs', enforceRequestTimeout = true, ...config } = this.#config
    requireOptionalString('clientId', clientId)
    const retry = resolveRetry(this.retry, own.retry)
    const requestTimeoutMs = enforceRequestTimeout
      ? parseTimeoutMs(config.requestTimeout, 30_000)
      : NO_TIMEOUT_MS
    const authMs = this.#sasl === undefined ? 0 : parseTimeoutMs(config.authenticationTimeout, 10_000)
    const connectTimeoutMs = parseTimeoutMs(config.connectionTimeout, 1000) + authMs
    // The retry count normally limits a call. This timeout only ends waits during which no attempt is made.
    const allAttemptsMs = (retry.retries + 1) * (connectTimeoutMs + requestTimeoutMs)
    const callTimeoutMs = Math.ceil(Math.min(NO_TIMEOUT_MS, 2 * totalBackoffMs(retry) + allAttemptsMs))
    const logger = this.logger.namespace('Connection')
    return {
      bootstrap: typeof brokers === 'function' ? [] : validateBrokers(brokers),
      findBrokers: typeof brokers === 'function' ? () => resolveBrokers(brokers) : undefined,
      // kafkajs sends a null id as it is, which brokers treat as an empty one.
      clientId: clientId ?? '',
      env: config.socketFactory ? withSocketFactory(this.env, config.socketFactory, config.ssl) : undefined,
      ssl: this.#ssl,
      sasl: this.#sasl,
      connectTimeoutMs,
      requestTimeoutMs,
      apiTimeoutMs: callTimeoutMs,
      noBrokerTimeoutMs: callTimeoutMs,
      retryPause: createRetryPause(retry, this.env.rng),
      metadataMaxAgeMs: Math.min(NO_TIMEOUT_MS, int32Or(own.metadataMaxAge, 300_000, 1)),
      log: createClientLogger(logger),
      onEvent: createEventListener(logger, own.instrumentation),
    }
  }
}

/** Parses a timeout option. Like kafkajs, accepts a numeric string, such as an environment variable's value. */
export function parseTimeoutMs(given: number | undefined, defaultMs: number): number {
  return Math.min(NO_TIMEOUT_MS, positiveOr(given, defaultMs))
}

async function resolveBrokers(brokers: BrokersFunction): Promise<string[]> {
  const found = await brokers()
  try {
    return validateBrokers(found)
  } catch (error) {
    // Throw a ConfigError, because the clients retry any other error from `findBrokers`.
    throw new ConfigError(messageOf(error))
  }
}

function validateBrokers(brokers: string[]): string[] {
  const createConnectError = (problem: string): Error =>
    new KafkaJSNonRetriableError(`Failed to connect: ${problem}`)
  if (!brokers) throw createConnectError('brokers should not be null')
  if (!Array.isArray(brokers))
    throw createConnectError("brokers must be an array, such as ['127.0.0.1:9092']")
  if (brokers.length === 0) throw createConnectError('brokers array is empty')
  const index = brokers.findIndex((broker) => typeof broker !== 'string')
  if (index >= 0) throw createConnectError(`broker at index ${index} is invalid "${typeof brokers[index]}"`)
  return brokers
}
