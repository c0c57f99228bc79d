/** A member of a consumer group (KIP-848) or a share group, without a client library. It stays until its session ends. */
import { setTimeout as delay } from 'node:timers/promises'
import { ErrorCode } from '@millrace/protocol'
import type { RawConnection } from './raw-connection.ts'

/** Joins an empty group, and waits for partitions. The connection's broker must coordinate the group already. */
export async function joinAlone(
  connection: RawConnection,
  groupId: string,
  subscribedTopicNames: readonly string[],
  api: 'ConsumerGroupHeartbeat' | 'ShareGroupHeartbeat' = 'ConsumerGroupHeartbeat',
): Promise<{ groupId: string; memberId: string; memberEpoch: number }> {
  const member = { groupId, memberId: 'alone', memberEpoch: 0 }
  const subscription = { subscribedTopicNames, rebalanceTimeoutMs: 300_000, topicPartitions: [] }
  for (;;) {
    const answer = await connection.request(api, 1, { ...member, ...subscription })
    if (answer.errorCode !== ErrorCode.NONE) throw new Error(`a new member got the error ${answer.errorCode}`)
    member.memberEpoch = answer.memberEpoch
    if (answer.assignment?.topicPartitions.length === subscribedTopicNames.length) return member
    await delay(answer.heartbeatIntervalMs)
  }
}
