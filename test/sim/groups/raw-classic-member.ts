/** A classic member with cooperative rebalancing that sends only the requests that a scenario tells it to. It expects one broker. */
import { assert } from '@millrace/base'
import {
  type ConsumerAssignment,
  decodeConsumerAssignment,
  encodeConsumerSubscription,
  ErrorCode,
  type RequestInputOf,
} from '@millrace/protocol'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { ThirdPartyClient } from '../scripted/third-party-client.ts'
import { GROUP, REVOKE_MS, TOPIC } from './raw-member.ts'

const BROKER_ID = 1
const SESSION_MS = 30_000

export class RawClassicMember {
  topics: readonly string[] = [TOPIC]
  /** What it reports to own. */
  owned: ConsumerAssignment['assignedPartitions'] = []
  #memberId = ''
  readonly #client: ThirdPartyClient

  constructor(cluster: SimCluster, software: RequestInputOf<'ApiVersions'>) {
    this.#client = new ThirdPartyClient(cluster, 'classic', software)
  }

  /** Joins a group of the consumer protocol. @returns the assignment, or null if the member has only learned its new id */
  join(): ConsumerAssignment['assignedPartitions'] | null {
    const metadata = encodeConsumerSubscription({ topics: this.topics, ownedPartitions: this.owned })
    const { errorCode, memberId, generationId } = this.#client.ask(BROKER_ID, 'JoinGroup', {
      groupId: GROUP,
      memberId: this.#memberId,
      sessionTimeoutMs: SESSION_MS,
      rebalanceTimeoutMs: REVOKE_MS,
      protocolType: 'consumer',
      protocols: [{ name: 'cooperative-sticky', metadata }],
    })
    this.#memberId = errorCode === ErrorCode.UNKNOWN_MEMBER_ID ? '' : memberId
    if (errorCode === ErrorCode.UNKNOWN_MEMBER_ID || errorCode === ErrorCode.MEMBER_ID_REQUIRED) return null
    assert(errorCode === ErrorCode.NONE, `JoinGroup got the code ${errorCode}`)
    const request = { groupId: GROUP, memberId, generationId, assignments: [] }
    return decodeConsumerAssignment(this.#client.ask(BROKER_ID, 'SyncGroup', request).assignment)
      .assignedPartitions
  }

  /** Removes the member as an administrator would. The member does not learn of it. */
  remove(): void {
    this.#client.ask(BROKER_ID, 'LeaveGroup', { groupId: GROUP, members: [{ memberId: this.#memberId }] })
  }
}
