/** Offsets of a consumer group (KIP-848): which member may commit and fetch them, in which epoch and version. */
import type { Offset } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import { type ConsumerGroupTranscript, consumerScenario, eventually } from '../consumer-group-transcript.ts'
import type { World } from '../scenario.ts'

interface Caller {
  readonly memberId: string
  readonly generationId: number
  readonly groupInstanceId?: string | null
}

/** Makes a group in which `a` has had partition 0 since its previous epoch, and has given partition 3 to `b`. */
async function callersOf(group: ConsumerGroupTranscript): Promise<[string, Caller][]> {
  await group.beginWithTwo()
  const a = group.member('a')
  return Object.entries({
    a,
    'a in its previous epoch': { ...a, generationId: a.generationId - 1 },
    'a in the next epoch': { ...a, generationId: a.generationId + 1 },
    'a in epoch 0': { ...a, generationId: 0 },
    'a in epoch -1': { ...a, generationId: -1 },
    'a with an instance id': { ...a, groupInstanceId: 'one' },
    'a stranger': { ...a, memberId: 'stranger' },
    'an epoch without a member': { ...a, memberId: '' },
    'a tool': { memberId: '', generationId: -1 },
  })
}

function offsetIn({ topic: name, topicId, groupId }: ConsumerGroupTranscript, partitionIndex: number) {
  const partitions = [{ partitionIndex, committedOffset: 7 as Offset, committedMetadata: '' }]
  return { groupId, topics: [{ name, topicId, partitions }] }
}

async function beginTransaction({ connection }: World, groupId: string) {
  const transactionalId = groupId
  await connection.request('FindCoordinator', 3, { key: transactionalId, keyType: 1 })
  const { producerId, producerEpoch } = await eventually(
    () => connection.request('InitProducerId', 4, { transactionalId, transactionTimeoutMs: 300_000 }),
    ({ errorCode }) => errorCode === ErrorCode.NONE,
  )
  const producer = { transactionalId, producerId, producerEpoch }
  await connection.request('AddOffsetsToTxn', 3, { ...producer, groupId })
  return producer
}

export const memberEpochs = [
  consumerScenario('OffsetCommit', async (group, { connection }) => {
    for (const [name, caller] of await callersOf(group))
      for (const [version, partition] of [
        [8, 0],
        [9, 0],
        [9, 3],
        [10, 0],
      ] as const) {
        const request = {
          ...caller,
          generationIdOrMemberEpoch: caller.generationId,
          ...offsetIn(group, partition),
        }
        const { topics } = await connection.request('OffsetCommit', version, request)
        group.note(`v${version} of t:${partition} by ${name}`, topics[0]!.partitions[0]!.errorCode)
      }
    await group.fetch()
  }),

  consumerScenario('TxnOffsetCommit', async (group, world) => {
    const callers = await callersOf(group)
    const producer = await beginTransaction(world, group.groupId)
    const commit = async (
      name: string,
      caller: Partial<Caller>,
      version: number,
      partition: number,
    ): Promise<void> => {
      const request = { ...producer, ...caller, ...offsetIn(group, partition) }
      const { topics } = await world.connection.request('TxnOffsetCommit', version, request)
      group.note(`v${version} of t:${partition} by ${name}`, topics[0]!.partitions[0]!.errorCode)
    }
    await commit('an old producer', {}, 2, 0)
    for (const [name, caller] of callers)
      for (const [version, partition] of [
        [3, 0],
        [3, 3],
        [5, 0],
      ] as const)
        await commit(name, caller, version, partition)
    await group.fetch([0, 1])
    const { errorCode } = await world.connection.request('EndTxn', 3, { ...producer, committed: true })
    group.note('end', errorCode)
  }),

  consumerScenario('OffsetFetch', async (group, { connection }) => {
    const callers = await callersOf(group)
    await group.commit('a', 5)
    const { groupId, topic, topicId } = group
    for (const [name, { memberId, generationId: memberEpoch }] of callers)
      for (const [version, partition] of [
        [9, 0],
        [9, 3],
        [10, 0],
      ] as const) {
        const topics = [{ name: topic, topicId, partitionIndexes: [partition] }]
        const { groups } = await connection.request('OffsetFetch', version, {
          groups: [{ groupId, memberId, memberEpoch, topics }],
        })
        const offsets = groups[0]!.topics.flatMap(({ partitions }) =>
          partitions.map(({ committedOffset }) => committedOffset),
        )
        group.note(`v${version} of t:${partition} by ${name}`, groups[0]!.errorCode, offsets)
      }
    for (const version of [1, 7, 8, 9]) await group.fetch([0], version)
  }),

  consumerScenario('commits while partitions move, and in the empty group', async (group) => {
    await group.enter('a')
    await group.enter('b')
    await group.beat('a')
    await group.commit('a', 1, { partition: 3 })
    await group.commit('b', 2, { partition: 2 })
    await group.exit('a')
    await group.commit('a', 3)
    await group.exit('b')
    await group.commit('b', 4)
    await group.commit('b', 5, { generationId: -1 })
    await group.commit(null, 6, { partition: 1, version: 2 })
    await group.fetch()
    await group.list()
  }),

  consumerScenario('offsets are deleted unless a member reads their topic', async (group) => {
    await group.createTopic('u', 1)
    const topic = `${group.prefix}u`
    await group.enter('a@one')
    await group.commit('a@one', 1)
    await group.commit('a@one', 2, { topic })
    await group.deleteOffset()
    await group.deleteOffset(topic)
    await group.exit('a@one', -2)
    await group.deleteOffset()
    await group.delete()
    await group.fetch()
    await group.exit('a@one')
    await group.deleteOffset()
    await group.fetch()
  }),
]
