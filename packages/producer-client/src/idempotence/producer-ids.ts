/**
 * The producer id that the cluster gave this producer (KIP-98). An id is requested on first use. A new id is requested
 * when the epochs run out, or when another producer takes the id over.
 *
 * Owns: the id in use, the one request that asks for another. Must not know: partitions, batches, sequences.
 */
import { backoffMs, type ProducerEpoch, type ProducerId } from '@millrace/base'
import { BrokerError, isRetriable, MillraceError } from '@millrace/client'
import type { Cluster } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'

export interface ProducerIdentity {
  readonly producerId: ProducerId
  /** The initial producer epoch. The producer bumps the epoch separately for each partition (KIP-360). */
  readonly producerEpoch: ProducerEpoch
  /** If set, only the coordinator raises the epoch, for all partitions at once. */
  readonly isTransactional?: true
}

export interface ProducerIdsOptions {
  readonly cluster: Cluster
  /** Called when the cluster has assigned a producer id. */
  readonly onReady: () => void
  /** Called when the request for an identity fails with an error that is not retriable. */
  readonly onFatal: (error: Error) => void
}

export const EPOCH_MAX = 2 ** 15 - 1
/** Only transactions use this timeout; Kafka's clients send the maximum. */
const NO_TRANSACTION_TIMEOUT_MS = 2 ** 31 - 1

export class ProducerIds {
  readonly #options: ProducerIdsOptions
  #current: ProducerIdentity | null = null
  #isRequesting = false
  #lastError: Error | null = null
  #stopped = false

  constructor(options: ProducerIdsOptions) {
    this.#options = options
  }

  /** Returns null if there is no producer id yet. `onReady` is called when the requested id arrives. */
  getOrRequest(): ProducerIdentity | null {
    if (this.#current === null) this.#maybeRequestId()
    return this.#current
  }

  /** The last retriable error of the running InitProducerId request. */
  get lastError(): Error | null {
    return this.#lastError
  }

  /** Discards this id, so that the next `getOrRequest` requests a new one. */
  abandon(producerId: ProducerId): void {
    if (this.#current?.producerId === producerId) this.#current = null
  }

  /**
   * Called when the producer drops the state of a partition that used this identity. If that partition is used again,
   * its leader may still remember the epoch, and discard new records as duplicates. So from now on, partitions start at
   * a higher epoch.
   */
  retireEpoch({ producerId, producerEpoch }: ProducerIdentity): void {
    const current = this.#current
    if (current?.producerId !== producerId || producerEpoch < current.producerEpoch) return
    this.#current =
      producerEpoch < EPOCH_MAX ? { producerId, producerEpoch: (producerEpoch + 1) as ProducerEpoch } : null
  }

  stop(): void {
    this.#stopped = true
  }

  #maybeRequestId(): void {
    if (this.#isRequesting || this.#stopped) return
    this.#isRequesting = true
    this.#requestIdWithRetries()
      .then(
        (identity) => {
          this.#current = identity
          this.#lastError = null
          this.#options.onReady()
        },
        (error: unknown) => {
          if (!this.#stopped) this.#options.onFatal(addIdempotenceHint(error as Error))
        },
      )
      .finally(() => (this.#isRequesting = false))
  }

  /** Retries without a deadline, because waiting batches expire on their own. Rejects on a non-retriable error. */
  async #requestIdWithRetries(): Promise<ProducerIdentity> {
    const { cluster } = this.#options
    const { retryBackoffMs: initialMs, retryBackoffMaxMs: maxMs } = cluster.options
    for (let failures = 1; ; failures++) {
      try {
        return await this.#sendInitProducerId()
      } catch (error) {
        if (this.#stopped || !isRetriable(error)) throw error
        this.#lastError = error as Error
      }
      const delayMs = backoffMs({ initialMs, maxMs }, failures, cluster.env.rng.u32())
      await new Promise<void>((resolve) => cluster.env.timers.after(delayMs, resolve))
    }
  }

  async #sendInitProducerId(): Promise<ProducerIdentity> {
    const { errorCode, producerId, producerEpoch } = await this.#options.cluster.requestAny(
      'InitProducerId',
      {
        transactionalId: null,
        transactionTimeoutMs: NO_TRANSACTION_TIMEOUT_MS,
      },
    )
    if (errorCode !== ErrorCode.NONE) {
      this.#options.cluster.doubtLastAnswer()
      const isUnauthorized = errorCode === ErrorCode.CLUSTER_AUTHORIZATION_FAILED
      const detail = isUnauthorized ? 'no permission to write to any topic' : null
      throw new BrokerError(
        errorCode,
        'get a producer id',
        detail,
        this.#options.cluster.needs('idempotent-write'),
      )
    }
    return { producerId, producerEpoch }
  }
}

/**
 * Adds advice to the error for brokers without producer ids. The producer fails, as Kafka's client does, because
 * continuing without idempotence could silently store records twice.
 */
function addIdempotenceHint(error: Error): Error {
  if (!(error instanceof MillraceError) || error.code !== 'UNSUPPORTED_VERSION') return error
  const advice = 'enableIdempotence: false works without them, but may store records twice'
  return new MillraceError(
    error.code,
    `the brokers give no producer ids: ${error.message}. ${advice}`,
    false,
    error,
  )
}
