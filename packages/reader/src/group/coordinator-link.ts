/**
 * The link to a group's coordinator: finds it, sends it requests, and finds the next one when it is gone.
 *
 * Requests that the coordinator holds, JoinGroup and SyncGroup, have their own connection. Kafka answers the requests
 * of a connection in order, so heartbeats and commits would wait behind a JoinGroup until the rebalance is over.
 */
import type { Endpoint } from '@millrace/base'
import { ConnectionError, findCoordinator, TimeoutError } from '@millrace/client'
import type { Cluster } from '@millrace/client'
import type { MemberRequest } from '@millrace/member'

export class CoordinatorLink {
  readonly #cluster: Cluster
  readonly #group: string
  readonly #lane: string
  readonly #closing = new AbortController()
  /** Aborts the held request, even one that is still looking for the coordinator. */
  #held = new AbortController()
  #endpoint: Endpoint | null = null

  constructor(cluster: Cluster, group: string, lane: string) {
    this.#cluster = cluster
    this.#group = group
    this.#lane = lane
  }

  /** The coordinator's last known address; null if it is unknown. */
  get endpoint(): Endpoint | null {
    return this.#endpoint
  }

  /** Sends a request once. If it gets no answer, the next request looks for the coordinator again. */
  async request({ api, body, timeoutMs, isHeld }: MemberRequest): Promise<unknown> {
    const { signal } = isHeld ? this.#held : this.#closing
    const endpoint = (this.#endpoint ??= await findCoordinator(this.#cluster, this.#group, signal))
    signal.throwIfAborted()
    const lane = isHeld ? this.#heldLane : this.#lane
    try {
      return await this.#cluster.request(endpoint, api, body, { lane, timeoutMs, signal })
    } catch (error) {
      const isGone = error instanceof ConnectionError || error instanceof TimeoutError
      if (isGone && this.#endpoint === endpoint) this.forget()
      throw error
    }
  }

  forget(): void {
    this.#endpoint = null
  }

  hangUp(): void {
    this.#held.abort()
    this.#held = new AbortController()
    this.#cluster.closeLane(this.#heldLane)
  }

  close(): void {
    this.#closing.abort()
    this.hangUp()
    this.#cluster.closeLane(this.#lane)
  }

  get #heldLane(): string {
    return `${this.#lane}-wait`
  }
}
