/** A broker's view of the metadata quorum's leader. */
import type { Endpoint, NodeId } from '@millrace/base'

export interface QuorumView {
  /** As far as this node knows. */
  readonly leader: {
    /** `NO_NODE` while unknown. */
    readonly id: NodeId
    readonly epoch: number
    /** Where that controller listens; null while unknown. */
    readonly endpoint: Endpoint | null
  }
  /** Runs `listener` when the leader changes, or becomes or stops being active. @returns a function that unsubscribes */
  onLeaderChange(listener: () => void): () => void
}
