import { DiskError, NO_NODE, nodeId, offset } from '@millrace/base'
import type { LeaderEpoch } from '@millrace/base'
import { describe, expect, it } from 'vitest'
import { settingsOf } from '../partition-rig.ts'
import { batchOf } from '../support/batches.ts'
import { partitionState, ReplicaRig } from './replica-rig.ts'

/** A leader and a follower that waits at the end of its log. */
function pair(configs: Readonly<Record<string, string>> = {}) {
  const image = partitionState({ replicas: [1, 2].map(nodeId), isr: [1, 2].map(nodeId) })
  const leader = new ReplicaRig(1, image, configs)
  const follower = new ReplicaRig(2, image, configs)
  return { leader, follower, waiting: leader.serve(follower) }
}

describe('appends that linger', () => {
  it('share one answer, and are acknowledged only when both replicas have flushed them', () => {
    const { leader, follower, waiting } = pair()
    const waits = [leader.append('a', 100), leader.append('b', 100)]
    leader.driver.tick()
    leader.flushed()
    expect(leader.replies.size).toBe(0)
    leader.time.advance(8)
    leader.answer(follower, waiting)
    follower.flushed()
    leader.serve(follower)
    expect(leader.released).toEqual([])
    leader.flushed()
    expect(leader.released).toEqual(waits)
  })

  it.each([
    ['an append that may not linger', [100, null]],
    ['64 KiB', [100, 65_436]],
    ['16 batches', Array.from({ length: 16 }, () => 100)],
  ])('leave at once after %s', (_, sizes) => {
    const { leader, waiting } = pair()
    for (const bytes of sizes) leader.append('a', bytes)
    expect(leader.replies.get(waiting)).toMatchObject({ offset: 0, endOffset: sizes.length })
  })

  it('fail when the leadership ends, and the new follower knows that it has them', () => {
    const { leader } = pair()
    const wait = leader.append('a', 100)
    leader.driver.update(
      partitionState({ leader: nodeId(2), leaderEpoch: 1 as LeaderEpoch, partitionEpoch: 1 }),
    )
    expect(leader.failed).toEqual([[wait, 'NOT_LEADER_OR_FOLLOWER']])
    leader.time.advance(8)
    leader.flushed()
    expect(leader.fetches.at(-1)).toMatchObject({ fetchOffset: 1, lastFetchedEpoch: 0 })
  })

  it('fail when a follower with more committed records makes the leader step down', () => {
    const leader = new ReplicaRig(1, partitionState({ leader: NO_NODE }))
    const elected = partitionState({ leaderEpoch: 1 as LeaderEpoch, partitionEpoch: 1 })
    leader.driver.update(elected)
    leader.flushed()
    const wait = leader.append('a', 100)
    const ahead = { fetchOffset: offset(5), highWatermark: offset(5), lastFetchedEpoch: 0 as LeaderEpoch }
    leader.driver.onReplicaFetch({ ...new ReplicaRig(2, elected).fetches.at(-1)!, ...ahead }, leader)
    leader.time.advance(8)
    expect(leader.refusals).toEqual(['behind'])
    expect(leader.failed).toEqual([[wait, 'NOT_LEADER_OR_FOLLOWER']])
  })
})

describe('an append that waits for all in-sync replicas', () => {
  it('is answered once the follower has fetched from behind it, and both have it on disk', () => {
    const { leader, follower, waiting } = pair()
    const wait = leader.append('a')
    leader.answer(follower, waiting)
    expect(follower.log.logEndOffset).toBe(1)
    // Not on the follower's disk: the fetch of what comes next must not acknowledge it.
    expect(follower.fetches.at(-1)).toMatchObject({ fetchOffset: 0, writtenEndOffset: 1 })
    leader.flushed()
    expect(leader.released).toEqual([])
    follower.flushed()
    leader.serve(follower)
    expect(leader.released).toEqual([wait])
    expect(leader.highWatermark).toBe(1)
  })

  it('under flush policy os is answered when both have written it', () => {
    const { leader, follower, waiting } = pair({ 'flush.policy': 'os' })
    const wait = leader.append('a')
    leader.answer(follower, waiting)
    leader.serve(follower)
    expect(leader.released).toEqual([wait])
  })

  it('under flush policy os has the first records flushed, and with them whose the folder is, then whole segments', () => {
    const { leader } = pair({ 'flush.policy': 'os', 'segment.bytes': String(1024 * 1024) })
    const recoveryPoints = ['a', 'b', 'x'.repeat(1024 * 1024), 'c'].map((value) => {
      leader.append(value)
      leader.flushed()
      return leader.log.recoveryPoint
    })
    expect(recoveryPoints).toEqual([1, 1, 3, 3])
  })

  it.each(['os', 'interval'])('under flush policy %s is flushed after flush.messages records', (policy) => {
    const { leader } = pair({ 'flush.policy': policy, 'flush.messages': '3' })
    const unflushed = ['a', 'b', 'c', 'd', 'e', 'f', 'g'].map((value) => {
      leader.append(value)
      leader.flushed()
      return leader.log.logEndOffset - leader.log.recoveryPoint
    })
    expect(unflushed).toEqual(policy === 'os' ? [0, 1, 2, 0, 1, 2, 0] : [1, 2, 0, 1, 2, 0, 1])
  })

  it.each([
    [{ 'flush.ms': '500' }, 2],
    [{}, 1],
  ])('under flush policy os with %j has %i records flushed after a while', (configs, flushed) => {
    const { leader } = pair({ 'flush.policy': 'os', ...configs })
    leader.append('a')
    leader.flushed()
    leader.append('b')
    leader.time.advance(1000)
    leader.flushed()
    expect(leader.log.recoveryPoint).toBe(flushed)
  })

  it.each([
    ['os', '1000'],
    ['interval', '3600000'],
  ])('is flushed in time by a new flush.ms, after flush policy %s with %s ms', (policy, flushMs) => {
    const { leader } = pair({ 'flush.policy': policy, 'flush.ms': flushMs })
    leader.append('a')
    leader.flushed()
    leader.append('b')
    leader.driver.reconfigure(settingsOf({ 'flush.policy': 'interval', 'flush.ms': '500' }))
    leader.time.advance(500)
    leader.flushed()
    expect(leader.log.recoveryPoint).toBe(2)
  })

  it('fails with an error that says nothing of its fate when the leadership is lost', () => {
    const { leader } = pair()
    const wait = leader.append('a')
    leader.driver.update(
      partitionState({ leader: nodeId(2), leaderEpoch: 1 as LeaderEpoch, partitionEpoch: 1 }),
    )
    expect(leader.failed).toEqual([[wait, 'NOT_LEADER_OR_FOLLOWER']])
    expect(leader.roles).toEqual(['leader', 'follower'])
  })
})

describe('a leader without controllers', () => {
  it('tells of its doubts when its followers are gone, too, and sends away who waits', () => {
    const { leader } = pair()
    leader.isOwnSessionExpired = true
    const wait = leader.append('a')
    leader.flushed()
    leader.time.advance(480)
    expect([leader.failed, leader.doubts]).toEqual([[], 0])
    leader.time.advance(40)
    expect(leader.failed).toEqual([[wait, 'NOT_LEADER_OR_FOLLOWER']])
    expect(leader.doubts).toBeGreaterThan(0)
  })
})

describe('a fetch of a follower', () => {
  it('does not take the place of a later one that waits, when it was overtaken on its way', () => {
    const { leader, follower, waiting } = pair()
    const late = { ...follower.fetches[0]!, fetchId: waiting - 1 }
    leader.driver.onReplicaFetch(late, leader)
    leader.driver.onReplicaFetchDropped(follower.id, late.fetchId)
    leader.append('a')
    expect(leader.replies.get(waiting)).toMatchObject({ kind: 'records', endOffset: 1 })
  })

  it('is not answered any more once it was dropped', () => {
    const { leader, follower, waiting } = pair()
    leader.driver.onReplicaFetchDropped(follower.id, waiting)
    leader.append('a')
    expect(leader.replies.size).toBe(0)
  })

  it('reads nothing from a leader that has gone', () => {
    const { leader } = pair()
    leader.append('a')
    const range = { offset: offset(0), endOffset: offset(1), maxBytes: 100 }
    expect(leader.driver.readForReplica(leader.driver.leaderEpoch, range, leader.pool).kind).toBe('ok')
    leader.driver.update(
      partitionState({ leader: nodeId(2), leaderEpoch: 1 as LeaderEpoch, partitionEpoch: 1 }),
    )
    expect(leader.driver.readForReplica(0 as LeaderEpoch, range, leader.pool).kind).toBe('failed')
  })
})

describe('a follower', () => {
  it('cuts what the new leader does not have, and goes on from there', async () => {
    const { leader, follower } = pair()
    leader.append('kept by nobody')
    leader.flushed()
    const newLeader = partitionState({ leader: nodeId(2), leaderEpoch: 1 as LeaderEpoch, partitionEpoch: 1 })
    follower.driver.update(newLeader)
    follower.flushed()
    follower.append('b')
    leader.driver.update(newLeader)
    leader.flushed()
    const asked = follower.serve(leader)
    expect(follower.replies.get(asked)).toMatchObject({ kind: 'diverging', end: { epoch: 0, endOffset: 0 } })
    follower.answer(leader, asked)
    await leader.settled()
    expect(leader.log.logEndOffset).toBe(0)
    follower.answer(leader, follower.serve(leader))
    expect(leader.log.logEndOffset).toBe(1)
  })

  it('that is to begin anew while it cuts its log does so when the cut is on disk', async () => {
    const { leader, follower } = pair()
    leader.append('kept by nobody')
    leader.flushed()
    const newLeader = partitionState({ leader: nodeId(2), leaderEpoch: 1 as LeaderEpoch, partitionEpoch: 1 })
    follower.driver.update(newLeader)
    follower.flushed()
    follower.append('b')
    leader.driver.update(newLeader)
    leader.flushed()
    follower.answer(leader, follower.serve(leader))
    leader.time.advance(1)
    const { length } = leader.fetches
    leader.driver.reopen()
    expect(leader.fetches).toHaveLength(length)
    await leader.settled()
    expect(leader.fetches).toHaveLength(length + 1)
    follower.answer(leader, follower.serve(leader))
    expect(leader.log.logEndOffset).toBe(1)
  })

  it('under flush policy interval flushes in time also what it had when it began anew', () => {
    const configs = { 'flush.policy': 'interval', 'flush.ms': '500' }
    const leader = new ReplicaRig(1, partitionState(), configs)
    const follower = new ReplicaRig(2, partitionState(), configs)
    leader.append('SFO')
    leader.append('BOS')
    leader.answer(follower, leader.serve(follower))
    expect(follower.log.logEndOffset).toBe(2)
    follower.driver.reopen()
    follower.time.advance(500)
    follower.flushed()
    expect(follower.log.recoveryPoint).toBe(2)
  })

  it('whose disk is full while it cuts its log goes on once there is space', async () => {
    const { leader, follower } = pair()
    leader.append('kept by nobody')
    leader.flushed()
    const newLeader = partitionState({ leader: nodeId(2), leaderEpoch: 1 as LeaderEpoch, partitionEpoch: 1 })
    follower.driver.update(newLeader)
    follower.flushed()
    follower.append('b')
    leader.driver.update(newLeader)
    leader.flushed()
    leader.disk.injectFault({
      operation: 'pwritev',
      path: /leader-epoch-checkpoint\.tmp$/,
      code: 'ENOSPC',
      times: 3,
    })
    follower.answer(leader, follower.serve(leader))
    await leader.settled()
    expect(leader.log.failure).toBeNull()
    for (let round = 0; round < 5; round++) {
      leader.time.advance(1000)
      await leader.settled()
    }
    follower.answer(leader, follower.serve(leader))
    expect(leader.log.logEndOffset).toBe(1)
  })

  it('that has only an epoch without records to drop goes on without a sync', () => {
    const { leader } = pair()
    expect(leader.log.leaderEpochs).toEqual([{ epoch: 0, startOffset: 0 }])
    leader.driver.update(
      partitionState({ leader: nodeId(2), leaderEpoch: 1 as LeaderEpoch, partitionEpoch: 1 }),
    )
    expect(leader.log.leaderEpochs).toEqual([])
    // Asked for in the same turn: nothing was waited for.
    expect(leader.fetches).toMatchObject([{ fetchOffset: 0, leaderEpoch: 1, lastFetchedEpoch: -1 }])
  })

  it('tells of a new log start when it is on disk, which may take until there is space', async () => {
    const { leader, follower, waiting } = pair()
    const { endOffset } = leader.append('a')
    leader.flushed()
    leader.answer(follower, waiting)
    follower.flushed()
    const atEnd = leader.serve(follower)
    expect(leader.highWatermark).toBe(1)
    leader.log.advanceLogStart(endOffset)
    leader.driver.onLogStartAdvanced([{ endOffset }])
    follower.checkpointError = new DiskError('ENOSPC', '/data', 'write')
    const { length } = follower.fetches
    leader.answer(follower, atEnd)
    await follower.settled()
    expect([follower.log.logStartOffset, follower.fetches.length]).toEqual([1, length])
    follower.time.advance(1)
    follower.driver.reopen()
    expect(follower.fetches).toHaveLength(length)
    follower.checkpointError = null
    follower.time.advance(1000)
    await follower.settled()
    leader.released.length = 0
    // An empty log reports its start only after a response, which has the earlier producers.
    leader.answer(follower, leader.serve(follower))
    leader.serve(follower)
    expect(leader.released).toEqual([{ endOffset }])
  })

  it('that led before tells of no log start that is not on disk', async () => {
    const { leader, follower, waiting } = pair()
    const { endOffset } = leader.append('a')
    leader.append('b')
    leader.flushed()
    leader.answer(follower, waiting)
    follower.flushed()
    leader.serve(follower)
    leader.checkpointError = new DiskError('ENOSPC', '/data', 'write')
    leader.log.advanceLogStart(endOffset)
    leader.driver.onLogStartAdvanced()
    leader.driver.update(
      partitionState({ leader: nodeId(2), leaderEpoch: 1 as LeaderEpoch, partitionEpoch: 1 }),
    )
    await leader.settled()
    expect(leader.fetches).toEqual([])
    leader.checkpointError = null
    leader.time.advance(1000)
    await leader.settled()
    expect(leader.fetches).toMatchObject([{ logStartOffset: 1 }])
  })

  it('tries again at a tick when no answer came', () => {
    const { follower } = pair()
    follower.driver.onFetchResult(follower.fetches[0]!.fetchId, null)
    expect(follower.fetches).toHaveLength(1)
    follower.time.advance(20)
    expect(follower.fetches).toHaveLength(2)
  })

  it('whose disk was full begins anew with what it has', async () => {
    const { leader, follower, waiting } = pair()
    leader.append('a')
    follower.disk.injectFault({ operation: 'pwritev', path: /\.log$/, code: 'ENOSPC' })
    leader.answer(follower, waiting)
    expect([follower.log.logEndOffset, follower.log.failure]).toEqual([0, null])
    follower.time.advance(1000)
    await follower.settled()
    leader.answer(follower, leader.serve(follower))
    expect(follower.log.logEndOffset).toBe(1)
  })

  it('whose disk is full begins anew also with a batch within which its log is to start', async () => {
    const image = partitionState({ replicas: [1, 2].map(nodeId), isr: [nodeId(1)] })
    const configs = { 'flush.policy': 'os', 'min.insync.replicas': '1' }
    const [leader, follower] = [new ReplicaRig(1, image, configs), new ReplicaRig(2, image, configs)]
    leader.log.append(batchOf(['0', '1', '2']), leader.driver.leaderEpoch)
    leader.log.writeStaged()
    leader.driver.onAppended([])
    leader.log.advanceLogStart(offset(2))
    leader.driver.onLogStartAdvanced()
    const follow = async () => {
      leader.answer(follower, leader.serve(follower))
      await follower.settled()
    }
    // It learns where the log starts, then where the batch does.
    for (let round = 0; round < 2; round += 1) await follow()
    follower.disk.injectFault({ operation: 'pwritev', path: /\.log$/, code: 'ENOSPC' })
    await follow()
    expect(follower.log.logEndOffset).toBe(0)
    follower.time.advance(1000)
    for (let round = 0; round < 3; round += 1) await follow()
    expect([follower.log.logStartOffset, follower.log.logEndOffset]).toEqual([2, 3])
  })
})

describe('the in-sync replicas', () => {
  it('lose a follower that is silent for too long, by a proposal to the controller', () => {
    const { leader } = pair()
    leader.flushed()
    leader.append('a')
    leader.time.advance(10_100)
    expect(leader.proposals).toMatchObject([{ isr: [1] }])
  })

  it('take no answer to what the replica proposed before it began anew for one to their own proposal', () => {
    const { leader } = pair()
    leader.append('SFO')
    leader.flushed()
    leader.time.advance(10_100)
    const { requestId: former } = leader.proposals.at(-1)!
    leader.driver.reopen()
    leader.flushed()
    leader.append('BOS')
    leader.time.advance(10_100)
    const { length } = leader.proposals
    expect(length).toBeGreaterThan(1)
    leader.driver.onAlterPartitionResult(former, { error: 'FENCED_LEADER_EPOCH' })
    leader.driver.onAlterPartitionResult(leader.proposals.at(-1)!.requestId, null)
    leader.time.advance(1000)
    expect(leader.proposals.length).toBeGreaterThan(length)
  })
})

describe('a log that fails', () => {
  it('ends the leadership, which the controller is told, and all that waits', () => {
    const { leader } = pair()
    leader.flushed()
    leader.disk.injectFault({ operation: 'sync', path: /\.log$/, code: 'EIO' })
    const wait = leader.append('a')
    leader.flushed()
    expect(leader.failed).toEqual([[wait, 'KAFKA_STORAGE_ERROR']])
    expect(leader.refusals).toEqual(['log-failed'])
    expect(leader.driver.isServing).toBe(false)
  })

  it('keeps its replica from leading, also after it began anew', () => {
    const { leader } = pair()
    leader.flushed()
    leader.disk.injectFault({ operation: 'sync', path: /\.log$/, code: 'EIO' })
    leader.append('a')
    leader.flushed()
    leader.driver.reopen()
    expect(leader.refusals).toEqual(['log-failed', 'log-failed'])
    expect(leader.driver.isServing).toBe(false)
  })

  it('of an only replica goes on being read: nobody else could serve it', () => {
    const image = partitionState({ replicas: [nodeId(1)], isr: [nodeId(1)] })
    const only = new ReplicaRig(1, image)
    only.flushed()
    only.disk.injectFault({ operation: 'sync', path: /\.log$/, code: 'EIO' })
    only.append('a')
    only.flushed()
    expect(only.refusals).toEqual([])
    expect(only.driver.isServing).toBe(true)
  })
})
