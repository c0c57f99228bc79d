/** A group of the consumer protocol that stays in the middle of a rebalance, because a member never gives up a partition. */
import { setTimeout as delay } from 'node:timers/promises'
import { Admin, Cluster, findCoordinator } from '@millrace/client'
import { ErrorCode, type RequestInputOf } from '@millrace/protocol'
import { expect, vi } from 'vitest'
import { WAIT_MS } from './time-limits.ts'

const HEARTBEAT_MS = 50

type Fields = Partial<RequestInputOf<'ConsumerGroupHeartbeat'>>

/**
 * Creates the topic `name` with two partitions, and the group `name`. The static member `slow` has been told to give up
 * partition 1, and the static member `young` waits for it. `young` also has a pattern, which matches nothing.
 */
export async function stallGroup(bootstrap: string, name: string): Promise<AsyncDisposable> {
  await using admin = new Admin({ bootstrap })
  await admin.createTopics([{ name, partitions: 2 }])
  await using stack = new AsyncDisposableStack()
  /** @returns a function that waits until the member is assigned this many partitions */
  const member = (id: string, fields: Fields = {}): ((count: number) => Promise<void>) => {
    const cluster = new Cluster({ bootstrap, clientId: id, allowAutoTopicCreation: false })
    stack.defer(() => cluster.close())
    const join = {
      instanceId: id,
      rebalanceTimeoutMs: 300_000,
      serverAssignor: 'range',
      subscribedTopicNames: [name],
      topicPartitions: [],
      ...fields,
    }
    let assigned = -1
    let errorCode: number = ErrorCode.NONE
    const stop = new AbortController()
    // It never reports its partitions, and does not join again after it was removed.
    const beating = (async () => {
      for (let memberEpoch = 0; !stop.signal.aborted; await delay(HEARTBEAT_MS)) {
        const request = { groupId: name, memberId: `id-${id}`, memberEpoch, ...(memberEpoch === 0 && join) }
        const answer = await cluster.retrying('send a heartbeat', cluster.scope(), async (signal) =>
          cluster.request(await findCoordinator(cluster, name, signal), 'ConsumerGroupHeartbeat', request, {
            signal,
          }),
        )
        errorCode = answer.errorCode
        if (errorCode === ErrorCode.NONE) memberEpoch = answer.memberEpoch
        assigned =
          answer.assignment?.topicPartitions.flatMap(({ partitions }) => partitions).length ?? assigned
      }
    })()
    stack.defer(() => (stop.abort(), beating))
    return (count) => vi.waitFor(() => expect(assigned, `error ${errorCode}`).toBe(count), WAIT_MS)
  }
  const slow = member('slow')
  await slow(2)
  await member('young', { subscribedTopicRegex: '<b>.*' })(0)
  await slow(1)
  return stack.move()
}
