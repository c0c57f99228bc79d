/**
 * Tracks the image's age: how long this replica has been unable to confirm that its image has all committed records.
 *
 * Invariant: the age falls only when the image reaches a high watermark that a leader has reported. So if this replica can't
 * store or apply records, the age keeps growing even though the leader responds. A response
 * confirms only the time of its request, because it may have waited in the network, or while this process was paused.
 */
import type { Clock, NodeId, Offset } from '@millrace/base'
import type { RaftResponse } from '@millrace/raft'

type FetchOutcome = Pick<
  Extract<RaftResponse, { readonly kind: 'fetch' }>,
  'error' | 'highWatermark' | 'snapshotId' | 'diverging'
>

/** A controller serves clients while its image is younger than this. A healthy follower's is at most two fetch waits old. */
export const IMAGE_LEASE_MS = 2000

export class ImageAge {
  readonly #clock: Pick<Clock, 'monoMs'>
  #confirmedAtMs: number | null = null
  #hasCaughtUp = false
  /** The earliest high watermark that a leader has reported and the image has not reached yet, with the time of that fetch. */
  #catchUpTarget: { readonly highWatermark: Offset; readonly namedAtMs: number } | null = null
  /** On the leader: when each voter's last two fetches arrived. The voter has sent the last one after the other had arrived. */
  readonly #arrivals = new Map<NodeId, { readonly lastMs: number; readonly previousMs: number }>()

  constructor(clock: Pick<Clock, 'monoMs'>) {
    this.#clock = clock
  }

  /** The time since the image was last known to be up to date; 0 until a leader has responded for the first time. */
  get ageMs(): number {
    return this.#confirmedAtMs === null ? 0 : this.#clock.monoMs() - this.#confirmedAtMs
  }

  /** Whether the image has ever reached a high watermark that a leader has reported. */
  get hasCaughtUp(): boolean {
    return this.#hasCaughtUp
  }

  /** Call it when the image is known to have all records that were committed at that time. */
  markUpToDate(atMs: number): void {
    this.#confirmedAtMs = Math.max(atMs, this.#confirmedAtMs ?? atMs)
    this.#hasCaughtUp = true
    this.#catchUpTarget = null
  }

  /** On the leader, for each fetch of a voter in the leader's epoch. */
  onVoterFetch(id: NodeId): void {
    const previousMs = this.#arrivals.get(id)?.lastMs ?? -Infinity
    this.#arrivals.set(id, { lastMs: this.#clock.monoMs(), previousMs })
  }

  /** On the active leader: no other leader has committed anything before the time at which a majority last followed this one. */
  onLeading(ownId: NodeId, voters: readonly NodeId[]): void {
    const times = voters.map((id) =>
      id === ownId ? this.#clock.monoMs() : (this.#arrivals.get(id)?.previousMs ?? -Infinity),
    )
    const atMs = times.toSorted((one, other) => other - one)[Math.floor(voters.length / 2)] ?? -Infinity
    if (atMs > -Infinity) this.markUpToDate(atMs)
  }

  /** @param endOffset the image's end offset */
  onFetched(
    { error, highWatermark, snapshotId, diverging }: FetchOutcome,
    endOffset: Offset,
    sentAtMs: number,
  ): void {
    if (error !== 'NONE' || snapshotId !== null || diverging !== null || highWatermark < 0) return
    if (endOffset >= highWatermark) return this.markUpToDate(sentAtMs)
    this.#confirmedAtMs ??= sentAtMs
    if (this.#catchUpTarget !== null && endOffset < this.#catchUpTarget.highWatermark) return
    this.#hasCaughtUp ||= this.#catchUpTarget !== null
    this.#confirmedAtMs = this.#catchUpTarget?.namedAtMs ?? this.#confirmedAtMs
    this.#catchUpTarget = { highWatermark, namedAtMs: sentAtMs }
  }
}
