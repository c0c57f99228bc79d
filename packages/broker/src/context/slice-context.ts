/** The request context of a handler that answers one shard's slice of a request. */
import type { Connection, RequestContext, Requester } from '@millrace/net'

/** The part of a request's context that is sent to another shard. */
export interface SliceOrigin {
  readonly requester: Requester
  readonly receivedAtMs: number
}

export class SliceContext implements RequestContext {
  readonly requester: Requester
  readonly receivedAtMs: number
  readonly connection: Connection | null
  readonly #releases: (() => void)[] = []

  /** @param connection null: the client is connected to another shard */
  constructor({ requester, receivedAtMs }: SliceOrigin, connection: Connection | null) {
    this.requester = requester
    this.receivedAtMs = receivedAtMs
    this.connection = connection
  }

  afterWritten(release: () => void): void {
    this.#releases.push(release)
  }

  /** Frees the memory of the slice's response. Don't call it if that memory moved to another thread. */
  release(): void {
    for (const release of this.#releases) release()
  }

  /** Does nothing, because a slice ends by itself even if its client is gone. */
  onClosed(_callback: () => void): void {}
}
