/** One member's share session: its next epoch, and the partitions that it fetches from. */
import type { Connection } from '@millrace/net'
import type { SessionIdentity, TopicIdPartition } from './share-calls.ts'

export interface SessionPartition extends TopicIdPartition {
  /** Whether a fetch has asked the partition's shard. Only that loads the share-partition. */
  wasAsked: boolean
  /** The error in the last response. */
  errorCode: number
}

/** The session's view of the fetch that it is serving. */
interface ActiveFetch {
  /** @returns false if the fetch will not acquire from the partition */
  onWoken(partition: SessionPartition): boolean
  stop(): void
}

export interface ShareSession {
  readonly identity: SessionIdentity
  /** From `sessionKey`. */
  readonly key: string
  /** Monotonic time, which is the same on all shards. Of two sessions with one key, the later one survives. */
  readonly openedAtMs: number
  /** The session ends with the connection that opened it. */
  readonly connection: Connection
  /** Who is charged for the session's memory, and for whom it counts in the broker's number of sessions. */
  readonly holder: string
  readonly countedFor: string
  /** By `partitionKey`. */
  readonly partitions: Map<string, SessionPartition>
  /** The partitions that it has left, oldest first. Its member may still have locks on them. */
  readonly forgotten: Map<string, TopicIdPartition>
  nextEpoch: number
  fetchCount: number
  fetch: ActiveFetch | null
  /** `released`: closed, and its member's locks are gone. `replaced`: closed, and the locks remain. */
  state: 'open' | 'replaced' | 'released'
}

export function sessionKey(groupId: string, memberId: string): string {
  return `${memberId.length}:${memberId}${groupId}`
}
