import { leaderEpoch, nodeId, offset } from '@millrace/base'
import type { ConsumerOptions } from '@millrace/consumer-client'
import { ErrorCode } from '@millrace/protocol'
import type { ResponseInputOf } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { fill, numbers, readerRig, take } from '../reader-rig.ts'

type PartitionAnswer = Partial<ResponseInputOf<'Fetch'>['responses'][number]['partitions'][number]>

const LEADER = 1
const FOLLOWER = 2

/** The leader sends consumers of the rack `east` to its follower, which first gives the scripted answers. */
async function rig(options: Partial<ConsumerOptions> = {}, script: PartitionAnswer[] = []) {
  const { cluster, consumer } = await readerRig({ rack: 'east', ...options }, { brokers: 2 })
  cluster.partition('flights').followers = [nodeId(FOLLOWER)]
  const asked: number[] = []
  cluster.intercept('Fetch', ({ rackId, topics }, broker) => {
    if (asked.at(-1) !== broker) asked.push(broker)
    const redirection = rackId === 'east' ? { preferredReadReplica: nodeId(FOLLOWER) } : undefined
    const answer = broker === LEADER ? redirection : script.shift()
    if (answer === undefined) return undefined
    const partitions = [
      { partitionIndex: 0, errorCode: 0, highWatermark: offset(10), records: null, ...answer },
    ]
    return { responses: topics.map(({ topic, topicId }) => ({ topic, topicId, partitions })) }
  })
  const reader = consumer.read('flights', { from: { offset: 0 } })
  const messages = reader.messages()
  const readTenMore = async (): Promise<void> => {
    fill(cluster, 10)
    expect(await cluster.until(take(messages, 10), 1000)).toEqual(numbers(0, 10))
  }
  await readTenMore()
  return { cluster, asked, reader, readTenMore }
}

describe('a consumer with a rack', () => {
  it.each([
    ['east', []],
    [null, []],
    ['eu-east', [expect.stringMatching(/no running broker is in rack east.* are eu-east$/)]],
  ])('warns only if the brokers have other racks: %s', async (rack, expected) => {
    const warnings = []
    const log = { debug() {}, info() {}, error() {}, warn: (_, text) => warnings.push(text) }
    const { cluster, consumer } = await readerRig({ rack: 'east', log })
    cluster.rack = rack
    fill(cluster, 10)
    await cluster.until(take(consumer.read('flights', { from: 'earliest' }).messages(), 10))
    expect(warnings).toEqual(expected)
  })

  it('reads from the follower that the leader names, and asks the leader again after metadataMaxAgeMs', async () => {
    const { cluster, asked, readTenMore } = await rig({ metadataMaxAgeMs: 2000 })
    await readTenMore()
    expect(asked).toEqual([LEADER, FOLLOWER])
    await cluster.advance(3000)
    expect(asked).toEqual([LEADER, FOLLOWER, LEADER, FOLLOWER])
  })

  it.each<PartitionAnswer>([
    { errorCode: ErrorCode.OFFSET_OUT_OF_RANGE },
    { errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER },
    { divergingEpoch: { epoch: leaderEpoch(0), endOffset: offset(0) } },
  ])('reads from the leader for a while when the follower answers %j', async (answer) => {
    const { cluster, asked } = await rig({}, [answer])
    expect(asked).toEqual([LEADER, FOLLOWER, LEADER])
    await cluster.advance(31_000)
    expect(asked).toEqual([LEADER, FOLLOWER, LEADER, FOLLOWER])
  })

  it('comes back at once to a follower that was a moment behind', async () => {
    const { asked } = await rig({}, [{ errorCode: ErrorCode.OFFSET_NOT_AVAILABLE }])
    expect(asked).toEqual([LEADER, FOLLOWER, LEADER, FOLLOWER])
  })

  it('does not avoid a follower that knew of an election first', async () => {
    const { asked } = await rig({}, [{ errorCode: ErrorCode.FENCED_LEADER_EPOCH }])
    expect(asked).toEqual([LEADER, FOLLOWER, LEADER, FOLLOWER])
  })

  it('does not lower its lag when a follower names an older end', async () => {
    const { reader } = await rig({}, [{ highWatermark: offset(25) }])
    expect(reader.lag()).toBe(15)
  })

  it('reads on when the follower dies, though the leader still names it', async () => {
    const { cluster, asked, readTenMore } = await rig()
    await cluster.killBroker(FOLLOWER)
    await readTenMore()
    expect(asked).toEqual([LEADER, FOLLOWER, LEADER])
  })

  it('leaves a follower that has fallen out of sync', async () => {
    const { cluster, asked, readTenMore } = await rig()
    const { topicId } = cluster.topics.get('flights')!
    const leaderId = nodeId(LEADER)
    const partitions = [
      { errorCode: 0, partitionIndex: 0, leaderId, replicaNodes: [leaderId], isrNodes: [leaderId] },
    ]
    const topics = [{ errorCode: 0, name: 'flights', topicId, partitions }]
    cluster.intercept('Metadata', () => ({ brokers: cluster.brokers, clusterId: 'fake', topics }))
    await cluster.advance(7000)
    await readTenMore()
    expect(asked).toEqual([LEADER, FOLLOWER, LEADER])
  })

  it('refuses a rack that is no name', async () => {
    await expect(readerRig({ rack: 1 as never })).rejects.toThrow('rack must be a string')
  })
})
