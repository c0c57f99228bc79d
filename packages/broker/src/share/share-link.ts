/**
 * One shard's link to another for share groups. It stands for that shard's share-partitions, and serves that shard's calls to ours.
 *
 * Owns: the keys of the other shard's sessions, and the acquisitions that wait for a result.
 * Invariant: when the other shard is gone, every call to it completes.
 */
import type { Requester } from '@millrace/net'
import type { RequestOf, ResponseInputOf } from '@millrace/protocol'
import { nullIfPortClosed, type RpcChannel } from '../thread/rpc-channel.ts'
import type { ShareError } from './core/acknowledgements.ts'
import { NOT_LEADER } from './core/share-partition.ts'
import type { AcknowledgeCall, AcquireCall, AcquireResult } from './share-calls.ts'
import type { SessionPartitions, ShareOwner, Wake } from './share-calls.ts'
import type { SharePartitions } from './share-partitions.ts'
import type { PeerSessions, ShareSessions } from './share-sessions.ts'

export type SessionApi = 'ShareFetch' | 'ShareAcknowledge'

/** A request that has arrived on another shard than its session. */
export interface ForwardedShareRequest<N extends SessionApi = SessionApi> {
  readonly api: N
  readonly request: RequestOf<N>
  readonly requester: Requester
}

export interface ShareCalls {
  /** Its result comes as a message of its own, because only a message can transfer memory. */
  acquireShared(call: { readonly id: number; readonly call: AcquireCall }): void
  sharedAcquired(result: { readonly id: number; readonly results: AcquireResult[] }): void
  acknowledgeShared(call: AcknowledgeCall): (ShareError | null)[]
  sharedBytes(call: SessionPartitions): number
  passShared(call: SessionPartitions): void
  leaveShared(call: Parameters<ShareOwner['leave']>[0]): void
  wakeShareSession(wake: Wake): void
  announceShareSession(session: { readonly key: string; readonly openedAtMs: number | null }): void
  serveShareRequest(forwarded: ForwardedShareRequest): ResponseInputOf<SessionApi>
}

export type ShareChannel = Pick<RpcChannel<ShareCalls, ShareCalls>, 'call' | 'notify'>

export interface ShareLinkOptions {
  readonly partitions: SharePartitions
  readonly sessions: ShareSessions
  channel(): ShareChannel
  serve(forwarded: ForwardedShareRequest): Promise<ResponseInputOf<SessionApi>>
  onClosed(): void
}

export class ShareLink implements ShareOwner, PeerSessions {
  readonly openTimes = new Map<string, number>()
  readonly calls: { [Name in keyof ShareCalls]: (argument: Parameters<ShareCalls[Name]>[0]) => unknown }
  readonly #options: ShareLinkOptions
  readonly #acquisitions = new Map<number, (results: AcquireResult[]) => void>()
  #nextId = 0

  constructor(options: ShareLinkOptions) {
    const { partitions, sessions, serve } = options
    this.#options = options
    this.calls = {
      acquireShared: ({ id, call }) => {
        const results = partitions.acquire(call)
        const memory = results.flatMap((one) =>
          one.kind === 'acquired' ? [one.records.buffer as ArrayBuffer] : [],
        )
        options.channel().notify('sharedAcquired', { id, results }, memory)
      },
      sharedAcquired: ({ id, results }) => {
        this.#acquisitions.get(id)!(results)
        this.#acquisitions.delete(id)
      },
      acknowledgeShared: (call) => partitions.acknowledge(call),
      sharedBytes: (call) => partitions.availableBytes(call),
      passShared: (call) => partitions.pass(call),
      leaveShared: (call) => partitions.leave(call),
      wakeShareSession: (wake) => sessions.onWoken(wake),
      announceShareSession: ({ key, openedAtMs }) => {
        if (openedAtMs === null) return this.openTimes.delete(key)
        this.openTimes.set(key, openedAtMs)
        return sessions.onOpened(key, openedAtMs)
      },
      serveShareRequest: serve,
    }
  }

  /** Call this once the channel can send. */
  open(): void {
    for (const { key, openedAtMs } of this.#options.sessions.values()) this.announce(key, openedAtMs)
  }

  /** A missing result counts as NOT_LEADER_OR_FOLLOWER. */
  close(): void {
    for (const resolve of this.#acquisitions.values()) resolve([])
    this.#acquisitions.clear()
    this.#options.onClosed()
  }

  acquire(call: AcquireCall): Promise<AcquireResult[]> {
    const id = this.#nextId++
    this.#options.channel().notify('acquireShared', { id, call })
    return new Promise((resolve) => this.#acquisitions.set(id, resolve))
  }

  async acknowledge(call: AcknowledgeCall): Promise<(ShareError | null)[]> {
    const errors = await this.#options.channel().call('acknowledgeShared', call).catch(nullIfPortClosed)
    return errors ?? call.partitions.map(() => NOT_LEADER)
  }

  async availableBytes(call: SessionPartitions): Promise<number> {
    return (await this.#options.channel().call('sharedBytes', call).catch(nullIfPortClosed)) ?? Infinity
  }

  pass(call: SessionPartitions): void {
    this.#options.channel().notify('passShared', call)
  }

  leave(call: Parameters<ShareOwner['leave']>[0]): void {
    this.#options.channel().notify('leaveShared', call)
  }

  wake(wake: Wake): void {
    this.#options.channel().notify('wakeShareSession', wake)
  }

  announce(key: string, openedAtMs: number | null): void {
    this.#options.channel().notify('announceShareSession', { key, openedAtMs })
  }

  /** @returns null if the shard has died, and its sessions with it */
  forward(forwarded: ForwardedShareRequest): Promise<ResponseInputOf<SessionApi> | null> {
    return this.#options.channel().call('serveShareRequest', forwarded).catch(nullIfPortClosed)
  }
}
