import { nodeId, offset } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { FetcherRig, followerFetch, TestFollower, TOPIC_ID } from './scripted-leader.ts'

const AHEAD = { writtenEndOffset: offset(20) }

function report(rig: FetcherRig, follower: TestFollower, fetchId: number): void {
  rig.fetcher.reportFlush(follower, nodeId(1), {
    ...followerFetch(fetchId),
    ...AHEAD,
    fetchOffset: offset(15),
  })
}

describe('a flush report', () => {
  it('leaves at once while its fetch is parked, and that fetch is still answered', async () => {
    const rig = new FetcherRig()
    const leader = rig.listen(9092)
    const follower = new TestFollower(0)
    const fetchId = rig.fetch(follower, AHEAD)
    await rig.world.settle()
    report(rig, follower, fetchId)
    await rig.world.settle()
    expect(leader.last.body).toMatchObject({
      replicaState: { replicaId: 2, replicaEpoch: 7 },
      topics: [],
      flushReports: [{ topicId: TOPIC_ID, partition: 0, leaderEpoch: 3, fetchId, fetchOffset: 15 }],
    })
    leader.asked[0]!.answer({ fetchId })
    await rig.world.settle()
    expect(follower.answers).toMatchObject([[fetchId, { kind: 'records' }]])
  })

  it('becomes part of its fetch if that has not left yet', async () => {
    const rig = new FetcherRig()
    const leader = rig.listen(9092)
    const follower = new TestFollower(0)
    report(rig, follower, rig.fetch(follower, AHEAD))
    await rig.world.settle()
    expect(leader.asked.map(({ body }) => body)).toMatchObject([
      { topics: [{ partitions: [{ fetchOffset: 15, writtenEndOffset: 20 }] }], flushReports: [] },
    ])
  })

  it('follows its fetch to another shard', async () => {
    const rig = new FetcherRig()
    const [first, second] = [rig.listen(9092), rig.listen(9100)]
    const follower = new TestFollower(0)
    const fetchId = rig.fetch(follower, AHEAD)
    await rig.world.settle()
    report(rig, follower, fetchId)
    first.last.answer({ fetchId, errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER, shardPort: 9100 })
    await rig.world.settle()
    expect(second.last.body.topics[0]!.partitions).toMatchObject([{ fetchId, fetchOffset: 15 }])
  })
})
