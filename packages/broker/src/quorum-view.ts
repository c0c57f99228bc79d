/** A broker's view of the metadata quorum's leader. */
import type { Endpoint, NodeId } from '@millrace/base'
import type { RequestOf } from '@millrace/protocol'

export interface QuorumView {
  /** As far as this node knows. */
  readonly leader: {
    /** `NO_NODE` while unknown. */
    readonly id: NodeId
    readonly epoch: number
    /** Where that controller listens; null while unknown. */
    readonly endpoint: Endpoint | null
  }
  /** Names the founding of this node's metadata, so that a controller of another founding refuses the broker. */
  readonly founding?: {
    claim(): Pick<RequestOf<'BrokerRegistration'>, 'foundedAtMs' | 'existedAtMs' | 'voterDirectoryIds'> | null
  }
  /** Runs `listener` when the leader changes, or becomes or stops being active. @returns a function that unsubscribes */
  onLeaderChange(listener: () => void): () => void
}
