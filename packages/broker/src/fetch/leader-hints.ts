/** Leader hints (KIP-951): adds the current leader to an error, so that a client can retry without a Metadata request. */
import type { Uuid } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import type { ResponseInputOf } from '@millrace/protocol'
import type { BrokerAddress, ClusterView } from '../view/cluster-view.ts'

type CurrentLeader =
  ResponseInputOf<'Produce'>['responses'][number]['partitionResponses'][number]['currentLeader']

export class LeaderHints {
  readonly #cluster: ClusterView
  readonly #listener: string
  readonly #endpoints = new Map<number, BrokerAddress>()

  /** @param listener the listener that the client connected to */
  constructor(cluster: ClusterView, listener: string) {
    this.#cluster = cluster
    this.#listener = listener
  }

  /** The addresses of the leaders that `hintFor` has returned so far. */
  get endpoints(): BrokerAddress[] {
    return [...this.#endpoints.values()]
  }

  /** Returns an empty object if the error is not about leadership, or no better leader is known. */
  hintFor(
    errorCode: number,
    topicName: string,
    topicId: Uuid,
    index: number,
  ): { readonly currentLeader?: CurrentLeader } {
    const isLeadershipError =
      errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER || errorCode === ErrorCode.FENCED_LEADER_EPOCH
    if (!isLeadershipError) return {}
    const { topics } = this.#cluster.image
    const partition = (topics.byName(topicName) ?? topics.byId(topicId))?.partitions[index]
    if (partition === undefined) return {}
    // The metadata already names this broker as leader, but its replica is not serving yet. Give no hint, or the client
    // would retry too early.
    const isBecomingLeader =
      errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER && this.#cluster.isSelf(partition.leader)
    if (isBecomingLeader) return {}
    const { leader: leaderId, leaderEpoch } = partition
    const address = this.#cluster.liveAddress(leaderId, this.#listener)
    if (address !== null) this.#endpoints.set(leaderId, address)
    return { currentLeader: { leaderId, leaderEpoch } }
  }
}
