import type { Uuid } from '@millrace/base'

/** A partition as a request names it: by the topic's id, or by its name if the id is zero. */
export interface NamedPartition {
  readonly topic: string
  readonly topicId: Uuid
  readonly partition: number
}

/**
 * Keeps requests and moves between shards apart. Whoever has waited must ask it before routing by a partition's shard, or keep
 * the partition from moving during the wait.
 */
export interface MoveGate {
  readonly isHolding: boolean
  /** @returns true if one of the partitions is moving. `read` then runs when the move has ended. */
  tryHoldRead(positions: Iterable<NamedPartition>, read: () => void): boolean
  /** Runs `work` after the requests that the current move holds, or at once if there is no move. */
  afterMove(work: () => void): void
  /** Keeps the partitions on this shard until `wait` has settled. */
  keepHere(positions: Iterable<NamedPartition>, wait: Promise<unknown>): void
}
