/** Sends a transactional producer's requests to coordinators, and retries them after retriable errors. */
import { clientSoftware, type Endpoint } from '@millrace/base'
import { BrokerError, ConnectionError, delay, findCoordinator, versionOf } from '@millrace/client'
import type { CallScope, Cluster, CoordinatorKind, Link } from '@millrace/client'
import { ErrorCode, errorInfo } from '@millrace/protocol'
import type { ApiName, RequestInputOf, ResponseOf } from '@millrace/protocol'
import { isNoEffectError } from './transaction-verdict.ts'

export interface CoordinatorRequest<Name extends ApiName> {
  /** Names the request in errors. */
  readonly what: string
  readonly api: Name
  readonly body: RequestInputOf<Name>
  readonly versionMax?: number | undefined
  /** A normally retriable error code that must not be retried for this request. */
  readonly finalError?: number
  readonly errorOf: (response: ResponseOf<Name>) => number
  /** The required group and topic ACLs, for the message of an authorization error. */
  readonly needsOf?: (response: ResponseOf<Name>) => ReturnType<Cluster['needs']>
}

/** Coordinator requests get their own connection, because waiting for a transaction to end would block other requests. */
const LANE = 'transaction'
/** Apache Kafka rejects requests for a few milliseconds after each transaction, so the usual backoff is too long. */
const CONCURRENT_TXN_BACKOFF_MS = 5
const CONCURRENT_TXN_RETRIES = 10

/** The backoff after `attempts` CONCURRENT_TRANSACTIONS errors; null if the normal retry backoff applies. */
export function concurrentTxnBackoffMs(attempts: number): number | null {
  return attempts <= CONCURRENT_TXN_RETRIES ? attempts * CONCURRENT_TXN_BACKOFF_MS : null
}

export class CoordinatorClient {
  /** The number of attempts with an unknown outcome. */
  inDoubtCount = 0
  /** Why the latest attempt failed; undefined if it succeeded. */
  lastError: unknown
  readonly #cluster: Cluster
  readonly #key: string
  readonly #kind: CoordinatorKind
  #endpoint: Endpoint | null = null

  constructor(cluster: Cluster, key: string, kind: CoordinatorKind) {
    this.#cluster = cluster
    this.#key = key
    this.#kind = kind
  }

  /** Retries until a response has no retriable error. @throws TimeoutError, the abort reason or FindCoordinator's error */
  sendWithRetries<Name extends ApiName>(
    request: CoordinatorRequest<Name>,
    scope: CallScope,
  ): Promise<ResponseOf<Name>> {
    const cluster = this.#cluster
    let rejections = 0
    return cluster.retrying(request.what, scope, async (signal) => {
      try {
        for (;;) {
          const response = await this.#sendOnce(request, signal)
          const errorCode = request.errorOf(response)
          this.lastError = undefined
          if (
            errorCode === ErrorCode.NONE ||
            errorCode === request.finalError ||
            !errorInfo(errorCode).retriable
          )
            return response
          if (!isNoEffectError(errorCode)) this.inDoubtCount++
          const isConcurrent = errorCode === ErrorCode.CONCURRENT_TRANSACTIONS
          const delayMs = isConcurrent ? concurrentTxnBackoffMs(++rejections) : null
          if (delayMs === null) throw new BrokerError(errorCode, request.what)
          await delay(cluster.env.timers, delayMs, signal)
        }
      } catch (error) {
        this.#endpoint = null
        if (error !== signal.reason) this.lastError = error
        if (error instanceof BrokerError || error instanceof ConnectionError) cluster.doubtLastAnswer()
        throw error
      }
    })
  }

  /** Whether the cluster has finalized part 2 of KIP-890. */
  supportsTransactionV2(scope: CallScope): Promise<boolean> {
    return this.sendWithRetries(
      {
        what: `find the transaction version for ${this.#key}`,
        api: 'ApiVersions',
        body: clientSoftware('millrace', this.#cluster.env),
        errorOf: ({ errorCode }) => errorCode,
      },
      scope,
    ).then(({ finalizedFeatures }) =>
      finalizedFeatures.some(
        ({ name, maxVersionLevel }) => name === 'transaction.version' && maxVersionLevel >= 2,
      ),
    )
  }

  async #sendOnce<Name extends ApiName>(
    { api, body, versionMax }: CoordinatorRequest<Name>,
    signal: AbortSignal,
  ): Promise<ResponseOf<Name>> {
    const cluster = this.#cluster
    const endpoint = (this.#endpoint ??= await findCoordinator(cluster, this.#key, signal, this.#kind))
    const link = await cluster.link(endpoint, { lane: LANE, trafficClass: 'control', signal })
    signal.throwIfAborted()
    const version = cappedVersion(link, api, versionMax ?? Infinity)
    // Count the attempt as in doubt until its response arrives, because the caller may time out before then.
    this.inDoubtCount++
    const response = await link.request(api, body, {
      timeoutMs: cluster.options.requestTimeoutMs,
      signal,
      version,
    })
    this.inDoubtCount--
    return response
  }
}

/** The API version to use; undefined for the connection's default. */
export function cappedVersion(link: Link, api: ApiName, versionMax: number): number | undefined {
  const version = versionOf(link, api)
  return version > versionMax && version !== Infinity ? versionMax : undefined
}
