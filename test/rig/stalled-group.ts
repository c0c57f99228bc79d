/** A group of the consumer protocol that stays in the middle of a rebalance, because its heartbeats are sent by hand. */
import { Admin, Cluster, findCoordinator } from '@millrace/client'
import { ErrorCode, type RequestInputOf } from '@millrace/protocol'
import { expect, vi } from 'vitest'

const PATIENCE = { timeout: 60_000 }

type Fields = Partial<RequestInputOf<'ConsumerGroupHeartbeat'>>

/**
 * Creates the topic `name` with two partitions, and the group `name`. The static member `slow` has been told to give up
 * partition 1, and the static member `young` waits for it. `young` also has a pattern, which matches nothing.
 */
export async function stallGroup(bootstrap: string, name: string): Promise<AsyncDisposable> {
  await using admin = new Admin({ bootstrap })
  await admin.createTopics([{ name, partitions: 2 }])
  await using stack = new AsyncDisposableStack()
  /** @returns a function that sends heartbeats until the member is assigned this many partitions */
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
    let memberEpoch = 0
    return (count) =>
      vi.waitFor(async () => {
        const request = { groupId: name, memberId: `id-${id}`, memberEpoch, ...(memberEpoch === 0 && join) }
        const coordinator = await findCoordinator(cluster, name, undefined)
        const answer = await cluster.request(coordinator, 'ConsumerGroupHeartbeat', request, {})
        expect(answer.errorCode, answer.errorMessage ?? '').toBe(ErrorCode.NONE)
        memberEpoch = answer.memberEpoch
        expect(answer.assignment?.topicPartitions.flatMap(({ partitions }) => partitions)).toHaveLength(count)
      }, PATIENCE)
  }
  const slow = member('slow')
  await slow(2)
  await member('young', { subscribedTopicRegex: '<b>.*' })(0)
  await slow(1)
  return stack.move()
}
