/** Requests and closed connections that fall between the steps of a move, which the tests take one by one. */
import { setImmediate as turn } from 'node:timers/promises'
import { coordinatorPartitionFor, ErrorCode } from '@millrace/protocol'
import { expect, it } from 'vitest'
import { batchOf } from '../../../partition/test/support/batches.ts'
import { TestConnection } from '../support/shard-fixture.ts'
import { TwoShards } from '../support/two-shards.ts'

const GROUPS_TOPIC = '__consumer_offsets'
const GROUP = ['a', 'b'].find((groupId) => coordinatorPartitionFor(groupId, 2) === 0)!

/** Moves partition 0 of a topic from the first shard to the second. */
class Move {
  readonly #two: TwoShards
  readonly #partitions

  constructor(two: TwoShards, topic: string) {
    this.#two = two
    this.#partitions = [{ topicId: two.broker.metadata.image.topics.byName(topic)!.id, partition: 0 }]
  }

  async release() {
    const { first, second } = this.#two
    const partitions = this.#partitions
    await Promise.all([first, second].map(({ shard }) => shard.holdRequests({ source: 0, partitions })))
    return structuredClone(await first.shard.releasePartitions({ partitions, target: 1 }))
  }

  async finish(released): Promise<void> {
    const { first, second } = this.#two
    await second.shard.adoptPartitions(released)
    const placements = released.map(({ topicId, partition }) => ({ topicId, partition, shard: 1 }))
    for (const { shard } of [first, second]) await shard.resumeRequests(placements)
    await crossing()
  }
}

/** Partitions move only while their broker has a lease. */
async function openShards(flushPolicy: 'commit' | 'os'): Promise<TwoShards> {
  const two = await TwoShards.open(flushPolicy, { scalesShards: true })
  for (const { shard } of [two.first, two.second]) await shard.setLeaseEnd(Infinity)
  return two
}

/** Long enough for messages between shards to cross and to be answered. */
async function crossing(): Promise<void> {
  for (let round = 0; round < 20; round++) await turn()
}

const LIST_OFFSETS = {
  replicaId: -1,
  topics: ['slow', 't'].map((name) => ({ name, partitions: [{ partitionIndex: 0, timestamp: -1 }] })),
}
const FETCH = {
  maxWaitMs: 0,
  minBytes: 1,
  topics: ['slow', 't'].map((topic) => ({
    topic,
    partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }],
  })),
}

it.each([
  { api: 'ListOffsets', request: LIST_OFFSETS, version: 7 },
  { api: 'Fetch', request: FETCH, version: 12 },
])(
  'a partition stays while a $api request that names it waits for another one',
  async ({ api, request, version }) => {
    await using two = await openShards('commit')
    const { metadata, faulty } = two.broker
    metadata.createTopic('slow', 1)
    await crossing()
    faulty.holdSyncs()
    const topicData = [{ name: 'slow', partitionData: [{ index: 0, records: batchOf(['x']) }] }]
    await two.first.send('Produce', { acks: 1, timeoutMs: 1000, transactionalId: null, topicData })
    const pending = two.first.send(api, request, { version })
    await crossing()
    const move = new Move(two, 't')
    const released = move.release()
    await crossing()
    faulty.releaseSyncs()
    expect(await released).toEqual([])
    const response = await pending
    const errors = (response.topics ?? response.responses).map(({ partitions }) => partitions[0].errorCode)
    expect(errors).toEqual([ErrorCode.NONE, ErrorCode.NONE])
    expect(await move.release()).toHaveLength(1)
  },
)

async function openWithMember(connection: TestConnection): Promise<TwoShards> {
  const two = await openShards('os')
  two.broker.metadata.createTopic(GROUPS_TOPIC, 2)
  await crossing()
  const join = {
    groupId: GROUP,
    memberId: '',
    sessionTimeoutMs: 60_000,
    rebalanceTimeoutMs: 60_000,
    protocolType: 'consumer',
    protocols: [{ name: 'range', metadata: Buffer.from('subscription') }],
  }
  await two.second.send('JoinGroup', join, { connection, version: 2 })
  return two
}

it('a coordinator hears of a connection that closes while it is between two shards', async () => {
  const connection = new TestConnection()
  await using two = await openWithMember(connection)
  const move = new Move(two, GROUPS_TOPIC)
  const released = await move.release()
  expect(released).toHaveLength(1)
  connection.close('the client has crashed')
  await crossing()
  await move.finish(released)
  two.broker.time.advance(10_000)
  expect((await two.first.send('ListGroups', {})).groups).toMatchObject([{ groupState: 'Empty' }])
})

it('ListGroups lists a group whose coordinator moves while the request asks the shards for theirs', async () => {
  await using two = await openWithMember(new TestConnection())
  const listed = two.first.send('ListGroups', {})
  const move = new Move(two, GROUPS_TOPIC)
  const released = await move.release()
  expect(released).toHaveLength(1)
  await move.finish(released)
  expect(await listed).toMatchObject({ errorCode: ErrorCode.NONE, groups: [{ groupId: GROUP }] })
})
