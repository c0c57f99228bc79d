/** Sends registry requests with timeouts, retries and failover, and turns error responses into `RegistryError`s. */
import { backoffMs, messageOf } from '@millrace/base'
import {
  AuthenticationError,
  ClosedError,
  ConfigError,
  ConnectionError,
  delay,
  withinScope,
} from '@millrace/client'
import type { CallOptions } from '@millrace/client'
import { HttpTransport } from './http-transport.ts'
import { RegistryError } from './registry-error.ts'
import type {
  RegistryResponse,
  RegistryCluster,
  RegistryRequest,
  RegistryTransport,
} from './registry-transport.ts'

export interface RegistryLimits {
  /** The timeout for one call with its retries. Default 30,000. */
  readonly timeoutMs?: number | undefined
  /** The timeout for one request. Default 10,000. */
  readonly requestTimeoutMs?: number | undefined
  /** If false, a call tries each address once. Default true. */
  readonly retries?: boolean | undefined
}

export interface RegistryCallOptions extends CallOptions {
  /**
   * If true, the call fails at once on `REGISTRY_NOT_OFFERED` and `OWNER_UNKNOWN`, instead of retrying. This keeps topics without
   * schemas usable while the broker can't serve the registry.
   */
  readonly acceptsDoubt?: boolean
  /** Validates a 2xx response's body. An invalid body is assumed to come from a proxy rather than the registry. */
  readonly fits?: (response: Record<string, unknown>) => boolean
}

/**
 * The `error_code` of a broker that serves no registry: either a third-party registry owns `_schemas`, or the topic doesn't exist
 * and no controller is available.
 */
export const REGISTRY_NOT_OFFERED = 50_090
/** The `error_code` if the broker can't read `_schemas`, and so can't tell whether another registry owns it. */
const OWNER_UNKNOWN = 50_091
export const BACKOFF = { initialMs: 100, maxMs: 2000 } as const
const MESSAGE_LENGTH_MAX = 8000

export class RegistryCalls {
  readonly #transport: RegistryTransport
  readonly #env: RegistryCluster['env']
  readonly #limits: RegistryLimits

  constructor(transport: RegistryTransport, env: RegistryCluster['env'], limits: RegistryLimits = {}) {
    this.#transport = transport
    this.#env = env
    this.#limits = limits
  }

  get isOverHttp(): boolean {
    return this.#transport instanceof HttpTransport
  }

  /**
   * Retries after network failures, 408, 429 and 5xx.
   * @returns the parsed response
   * @throws RegistryError; ConfigError if the cluster has no registry; the signal's reason
   */
  async call<T>(
    method: RegistryRequest['method'],
    path: string,
    body?: unknown,
    options: RegistryCallOptions = {},
  ): Promise<T> {
    const { clock, timers, rng } = this.#env
    const request = { method, path, body: body === undefined ? '' : JSON.stringify(body) }
    const deadlineMs = clock.monoMs() + (options.timeoutMs ?? this.#limits.timeoutMs ?? 30_000)
    const call: { error?: Error | undefined } = {}
    const unwatch = this.#transport.watchCall?.(call)
    try {
      for (let attempts = 1; ; attempts++) {
        const { name, addressCount } = this.#transport
        try {
          return parseResponse(await this.#send(request, deadlineMs, options.signal), name, options) as T
        } catch (error) {
          if (!(error instanceof RegistryError) || !error.retriable) throw error
          if (
            options.acceptsDoubt === true &&
            (isOwnerUnknown(error) || error.errorCode === REGISTRY_NOT_OFFERED)
          )
            throw error
          call.error = error.cause instanceof ConnectionError ? error.cause : undefined
          this.#transport.onFailed?.(name)
          const hasOther = attempts < addressCount
          const waitMs = hasOther ? 0 : backoffMs(BACKOFF, attempts, rng.u32())
          const shouldRetry = hasOther || (this.#limits.retries !== false && isTransient(error))
          // Don't retry a DELETE that may have succeeded: deleting `latest` twice would remove two versions.
          const isSafe = method !== 'DELETE' || !mayHaveSucceeded(error)
          if (!shouldRetry || !isSafe || clock.monoMs() + waitMs >= deadlineMs) throw error
          await delay(timers, waitMs, options.signal)
        }
      }
    } finally {
      unwatch?.()
    }
  }

  async #send(
    request: RegistryRequest,
    deadlineMs: number,
    signal: AbortSignal | undefined,
  ): Promise<RegistryResponse> {
    const { name } = this.#transport
    const nowMs = this.#env.clock.monoMs()
    const limitMs = Math.min(this.#limits.requestTimeoutMs ?? 10_000, Math.ceil(deadlineMs - nowMs))
    try {
      return await withinScope(
        this.#env,
        { deadlineMs: nowMs + limitMs, signal },
        () => new Error(`no response came in ${limitMs} ms`),
        (limit) => this.#transport.send(request, limit),
      )
    } catch (error) {
      signal?.throwIfAborted()
      if (error instanceof ConfigError || error instanceof ClosedError) throw error
      throw new RegistryError(`${name} can't be reached: ${messageOf(error)}`, 0, null, error)
    }
  }
}

export function isOwnerUnknown(error: unknown): boolean {
  return error instanceof RegistryError && error.errorCode === OWNER_UNKNOWN
}

function parseResponse(
  { status, body }: RegistryResponse,
  name: string,
  { fits }: RegistryCallOptions,
): unknown {
  const response = status === 204 ? null : tryParseJson(body)
  const fields = Object(response) as Record<string, unknown>
  if (status >= 200 && status < 300 && response !== undefined && fits?.(fields) !== false) return response
  const { error_code: errorCode, message } = fields
  if (typeof errorCode === 'number') {
    const text = String(message)
      .slice(0, MESSAGE_LENGTH_MAX)
      .replaceAll(/[^\P{Cc}\n]/gu, ' ')
    throw new RegistryError(`${name} responds: ${text} (${errorCode})`, status, errorCode)
  }
  const advice =
    status === 401 || status === 403
      ? ': check the credentials'
      : ', and not as a registry would: check the url and any proxy'
  throw new RegistryError(`${name} responds with status ${status}${advice}`, status, null)
}

function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    // A body that is not JSON is probably a proxy's error page. The caller reports only the HTTP status.
    return undefined
  }
}

function isTransient({ status, cause }: RegistryError): boolean {
  if (status === 0) return !(cause instanceof AuthenticationError)
  return status === 408 || status === 429 || status >= 500
}

function mayHaveSucceeded({ status, cause }: RegistryError): boolean {
  return status === 0 ? !(cause instanceof ConnectionError) || cause.wasOpen : status >= 500
}
