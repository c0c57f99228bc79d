/** A member of the consumer protocol that sends only the requests that a scenario tells it to. It expects one broker. */
import { assert, type Offset } from '@millrace/base'
import { type ApiName, ErrorCode, type RequestInputOf, type ResponseOf } from '@millrace/protocol'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { RawClient } from '../scripted/raw-client.ts'

export const GROUP = 'readers'
export const TOPIC = 'data'
export const REVOKE_MS = 10_000
const HEARTBEAT_MS = 200
const HEARTBEATS_MAX = 100

type Owned = NonNullable<ResponseOf<'ConsumerGroupHeartbeat'>['assignment']>['topicPartitions']

export class RawMember {
  memberEpoch = 0
  rebalanceTimeoutMs = REVOKE_MS
  /** Its latest assignment. */
  assigned: Owned = []
  readonly #cluster: SimCluster
  readonly #client: RawClient
  readonly #memberId: string

  constructor(cluster: SimCluster, memberId: string) {
    this.#cluster = cluster
    this.#client = new RawClient(cluster, memberId)
    this.#memberId = memberId
  }

  get partitions(): number[] {
    return this.assigned.flatMap(({ partitions }) => partitions)
  }

  /** @param owned what it reports to own. @returns the error code */
  heartbeat(owned: Owned = this.assigned): number {
    const { errorCode, memberEpoch, assignment } = this.#ask('ConsumerGroupHeartbeat', {
      groupId: GROUP,
      memberId: this.#memberId,
      memberEpoch: this.memberEpoch,
      rebalanceTimeoutMs: this.rebalanceTimeoutMs,
      subscribedTopicNames: [TOPIC],
      topicPartitions: owned,
    })
    if (errorCode === ErrorCode.NONE) this.memberEpoch = memberEpoch
    this.assigned = assignment?.topicPartitions ?? this.assigned
    return errorCode
  }

  /** Sends heartbeats until it has so many partitions. @param meanwhile runs before each heartbeat */
  awaitPartitions(count: number, meanwhile = (): void => {}): void {
    for (let sent = 0; this.partitions.length !== count; sent += 1) {
      assert(
        sent < HEARTBEATS_MAX,
        `${this.#memberId} has [${this.partitions.join()}], not ${count} partitions`,
      )
      this.#cluster.world.runFor(HEARTBEAT_MS)
      meanwhile()
      this.heartbeat()
    }
  }

  /** @returns the error code */
  commit(partitionIndex: number, memberEpoch: number): number {
    const { topicId } = this.assigned[0]!
    const { topics } = this.#ask('OffsetCommit', {
      groupId: GROUP,
      memberId: this.#memberId,
      generationIdOrMemberEpoch: memberEpoch,
      topics: [
        {
          name: TOPIC,
          topicId,
          partitions: [{ partitionIndex, committedOffset: 1 as Offset, committedMetadata: '' }],
        },
      ],
    })
    return topics[0]!.partitions[0]!.errorCode
  }

  #ask<Name extends ApiName>(api: Name, body: RequestInputOf<Name>): ResponseOf<Name> {
    return this.#client.perform(({ cluster }) => cluster.requestAny(api, body))
  }
}
