/** A member's configuration. */
import type { AssignorName } from './assignor/assignors.ts'
import type { AssignorOffers } from './assignor/custom-assignors.ts'

/** Tests whether a topic matches a subscription's patterns. */
export interface TopicMatcher {
  (topic: string): boolean
  /** The patterns' text, by which members recognize that they have the same ones. */
  readonly source?: string | undefined
}

export interface MemberConfig {
  readonly group: string
  readonly groupProtocol: 'classic' | 'consumer'
  /** The assignor that a member of the consumer protocol asks for; null for the brokers' default. */
  readonly serverAssignor: string | null
  /** Makes a random id for a member of the consumer protocol. */
  readonly newMemberId: () => string
  /** The instance id of a static member (KIP-345); null for a dynamic member. */
  readonly groupInstanceId: string | null
  readonly rack: string | null
  /** The topics that the application subscribed to by name. */
  readonly topics: readonly string[]
  /** Null if the subscription has no patterns. */
  readonly pattern: TopicMatcher | null
  /** Returns additional topic names at each metadata refresh. The member subscribes to those topics that exist. */
  readonly foundTopics?: (() => readonly string[]) | undefined
  /**
   * Whether to warn if this topic starts at its end although the group has offsets for others. Set by a caller that expands its
   * patterns into `topics`, because the member then can't tell a new topic from one that was added to the subscription. Such a caller
   * (kafkajs) has its own rules for where a partition without an offset starts.
   */
  readonly warnsOfSkipIn?: ((topic: string) => boolean) | undefined
  readonly assignors: readonly AssignorName[]
  /** Assignors that the application supplies. If set, `assignors` is ignored. */
  readonly customAssignors?: AssignorOffers | undefined
  /** Whether a partition without a committed offset starts at its end. Newly created partitions are then treated specially. */
  readonly startsAtEnd: boolean
  readonly commit: 'processed' | 'manual'
  readonly sessionTimeoutMs: number
  readonly heartbeatIntervalMs: number
  readonly maxPollIntervalMs: number
  /**
   * How long the group waits for this member in a rebalance. The default and the maximum is `maxPollIntervalMs`. A member that
   * has missed a rebalance uses the maximum from then on.
   */
  readonly rebalanceTimeoutMs?: number | undefined
  readonly commitIntervalMs: number
  readonly requestTimeoutMs: number
  /** How long a commit is retried before it fails. */
  readonly commitTimeoutMs: number
  /** How long a closing member keeps trying its final commits. It tries for a few seconds even if this value is lower. */
  readonly closeTimeoutMs?: number | undefined
  /** How long the coordinator may be unreachable before the application gets an error; Infinity means forever. */
  readonly outageTimeoutMs: number
  /** The delay before a retry. The driver supplies it, because jitter is random and the member must be deterministic. */
  readonly backoffMs: (failures: number) => number
}
