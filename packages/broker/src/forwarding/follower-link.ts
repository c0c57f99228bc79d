/**
 * Carries followers' Fetch requests between two shards of a leader, in both directions. Only a follower that can't connect to
 * a shard's own port needs this, so the records are simply copied.
 *
 * Owns: the list of this shard's connections whose requests the peer serves, and a stand-in for each such connection of the peer.
 * Must not know: replication.
 * Invariants: a connection's requests are handled in order. A connection and its stand-in close together.
 */
import { getOrInsert } from '@millrace/base'
import type { ConnectedContext, Connection } from '@millrace/net'
import { DeferredResponse, NO_RESPONSE, type NoResponse, type RequestOf } from '@millrace/protocol'
import type { ReplicaServing } from '../replica-fetch/replica-serving.ts'
import type { FetchResponse, FollowerConnection } from '../replica-fetch/replica-session.ts'
import { nullIfPortClosed, type RpcChannel } from '../thread/rpc-channel.ts'
import { copyByteFields } from '../context/byte-fields.ts'

export interface FollowerCalls {
  /** @returns null if the connection has closed */
  followerFetch(call: { readonly id: number; readonly request: RequestOf<'Fetch'> }): FetchResponse | null
  followerBytesSent(sent: { readonly id: number; readonly bytes: number }): void
  followerClosed(id: number): void
  closeFollower(call: { readonly id: number; readonly reason: string }): void
}

type Channel = Pick<RpcChannel<FollowerCalls, FollowerCalls>, 'call' | 'notify'>

/** Further requests wait while a connection has this many record bytes unsent, as they would in a socket. */
const UNSENT_BYTES_MAX = 8 * 1024 * 1024
const SHARD_ENDED = "the shard that served this follower's fetches has ended"

export class FollowerLink {
  readonly #serving: Pick<ReplicaServing, 'handle'>
  readonly #channel: () => Channel
  readonly #forwarded = new Map<number, Connection>()
  readonly #served = new Map<number, PeerConnection>()

  constructor(serving: Pick<ReplicaServing, 'handle'>, channel: () => Channel) {
    this.#serving = serving
    this.#channel = channel
  }

  readonly calls = {
    followerFetch: ({ id, request }: Parameters<FollowerCalls['followerFetch']>[0]) => {
      const close = (reason: string): void => this.#channel().notify('closeFollower', { id, reason })
      return getOrInsert(this.#served, id, () => new PeerConnection(this.#serving, close)).handle(request)
    },
    followerBytesSent: ({ id, bytes }: Parameters<FollowerCalls['followerBytesSent']>[0]): void =>
      this.#served.get(id)?.onSent(bytes),
    followerClosed: (id: number): void => {
      this.#served.get(id)?.onClosed()
      this.#served.delete(id)
    },
    closeFollower: ({ id, reason }: Parameters<FollowerCalls['closeFollower']>[0]): void =>
      this.#forwarded.get(id)?.close(reason),
  }

  async forward(request: RequestOf<'Fetch'>, context: ConnectedContext): Promise<FetchResponse | NoResponse> {
    const { connection } = context
    const { id } = connection
    const channel = this.#channel()
    const called = channel.call('followerFetch', { id, request })
    if (!this.#forwarded.has(id)) {
      this.#forwarded.set(id, connection)
      connection.whenClosed(() => {
        this.#forwarded.delete(id)
        channel.notify('followerClosed', id)
      })
    }
    const response = await called.catch(nullIfPortClosed)
    if (response === null) {
      connection.close(SHARD_ENDED, 'rerouted')
      return NO_RESPONSE
    }
    const bytes = recordBytesOf(response)
    if (bytes > 0) context.afterWritten(() => channel.notify('followerBytesSent', { id, bytes }))
    return response
  }

  /** Call when the channel has closed. */
  close(): void {
    for (const served of this.#served.values()) served.onClosed()
    this.#served.clear()
    for (const connection of this.#forwarded.values()) connection.close(SHARD_ENDED, 'rerouted')
  }
}

/** Stands for a follower's connection to another shard. */
class PeerConnection implements FollowerConnection {
  unsentBytes = 0
  readonly close: (reason: string) => void
  readonly #serving: Pick<ReplicaServing, 'handle'>
  readonly #waiting: (() => void)[] = []
  /** For each request without a response, what to call if the connection closes. */
  readonly #pending = new Set<(() => void)[]>()

  constructor(serving: Pick<ReplicaServing, 'handle'>, close: (reason: string) => void) {
    this.#serving = serving
    this.close = close
  }

  handle(request: RequestOf<'Fetch'>): Promise<FetchResponse | null> {
    const { promise, resolve } = Promise.withResolvers<FetchResponse | null>()
    const onClosed = [(): void => resolve(null)]
    const releases: (() => void)[] = []
    const respond = (response: FetchResponse): void => {
      this.#pending.delete(onClosed)
      this.unsentBytes += recordBytesOf(response)
      resolve(copyByteFields(response))
      for (const release of releases) release()
    }
    this.#pending.add(onClosed)
    this.#waiting.push(() => {
      const result = this.#serving.handle(request, {
        connection: this,
        afterWritten: (release) => void releases.push(release),
        onClosed: (callback) => void onClosed.push(callback),
      })
      if (result instanceof DeferredResponse) result.whenComplete((given) => respond(given as FetchResponse))
      else respond(result)
    })
    this.#handleWaiting()
    return promise
  }

  onSent(bytes: number): void {
    this.unsentBytes -= bytes
    this.#handleWaiting()
  }

  onClosed(): void {
    this.unsentBytes = 0
    for (const callbacks of this.#pending) for (const callback of callbacks) callback()
  }

  #handleWaiting(): void {
    while (this.#waiting.length > 0 && this.unsentBytes <= UNSENT_BYTES_MAX) this.#waiting.shift()!()
  }
}

function recordBytesOf({ responses }: FetchResponse): number {
  let bytes = 0
  for (const { partitions } of responses) for (const { records } of partitions) bytes += records?.length ?? 0
  return bytes
}
