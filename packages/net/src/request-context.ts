/** What a handler knows about a request beside its body, and how it follows the fate of its answer. */
import type { Endpoint } from '@millrace/base'
import type { ApiName, DecodedRequest, LateAnswer, NoResponse, ResponseInputOf } from '@millrace/protocol'
import type { WireName } from './wire.ts'

/**
 * Decides the answer to a request; a promise or a late answer parks it. The request's bytes are views of receive memory: valid until
 * the server's `beforeReuse` has run, which is after this call and before any promise continues.
 * A throw or a rejection is a bug: it is logged, and the connection closed without an answer.
 */
export type Dispatch = (
  request: DecodedRequest,
  context: ConnectedContext,
) => Answer | LateAnswer<Answer> | Promise<Answer>

export type MaybeLater<T> = T | LateAnswer<T> | Promise<T>
export type Answer = ResponseInputOf<ApiName> | NoResponse

/** Who asks, and how: a plain value, which goes to other threads and to the controller unchanged. */
export interface Requester {
  /** As the request says; null when it does not. */
  readonly clientId: string | null
  readonly apiVersion: number
  /** Name of the listener that accepted the connection. */
  readonly listener: string
  readonly wire: WireName
  readonly local: Endpoint
  readonly remote: Endpoint
  /** As in Kafka's ACLs. */
  readonly principal: string
}

/** Of everybody, as long as nobody has to authenticate. */
export const ANONYMOUS = 'User:ANONYMOUS'

const HERE: Endpoint = { host: 'localhost', port: 0 }

/** A part of this process that asks another. */
export function localRequester(clientId: string | null, apiVersion: number): Requester {
  const place = { listener: 'LOCAL', wire: 'native', local: HERE, remote: HERE } as const
  return { clientId, apiVersion, ...place, principal: ANONYMOUS }
}

export interface RequestContext {
  readonly requester: Requester
  /** Null where another thread has it, or there is none. */
  readonly connection: Connection | null
  /** Monotonic time at which the request was complete. */
  readonly receivedAtMs: number
  /**
   * Runs `callback` once the memory under the answer may be reused: the answer has left, or never will. To be called
   * before the answer is returned or resolved.
   */
  afterWritten(callback: () => void): void
  /** Runs `callback` if the connection closes before the answer is there: nobody waits for it any more. */
  onClosed(callback: () => void): void
}

/** Of a request that came by a connection of this thread. */
export interface ConnectedContext extends RequestContext {
  readonly connection: Connection
}

/** The connection that a request came by. */
export interface Connection {
  readonly id: number
  /** Of answers, those that the operating system has not taken yet. */
  readonly unsentBytes: number
  /** The client library's name, from its ApiVersions request (KIP-511). Empty or missing: it gave none. */
  readonly clientSoftwareName?: string
  /** Whether the peer may send frames of full length. */
  authenticated: boolean
  /** Runs `callback` when the connection is gone, whoever closed it. */
  whenClosed(callback: () => void): void
  /** Drops the connection, as Kafka does after an error of a request that gets no response (acks 0). */
  close(reason: string): void
}
