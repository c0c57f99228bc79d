/** What a library on top of `SliceMember` hears and gets, with scripted brokers. */
import { Cluster } from '@millrace/client'
import { encodeConsumerAssignment, encodeConsumerSubscription, ErrorCode } from '@millrace/protocol'
import { expect, it, vi } from 'vitest'
import { SliceMember } from '../../../src/consumer/slices/slice-member.ts'
import { batch, FIRST, range, values, watched } from '../../../../reader/test/watched-rig.ts'

const EVENTS = ['onRebalance', 'onJoined', 'onHeartbeat', 'onStart', 'onRevoked', 'onDrop', 'onReady']
const any = () => true
const spanOf = (slice) => slice && [slice.firstOffset, slice.endOffset]
const sized = (bytes) => ['x'.repeat(bytes - 70)]

/** A slice has 4,000 bytes at most. */
function withMember(
  test,
  { partitions = 1, from = 'earliest', consumer = {}, before = () => {}, customAssignors } = {},
) {
  return watched(
    async (rig) => {
      before(rig)
      const answers = []
      const listener = {
        ...Object.fromEntries(EVENTS.map((name) => [name, vi.fn(async () => {})])),
        onFetch: () => (hasRecords) => answers.push(hasRecords),
      }
      const cluster = new Cluster({ ...rig.client, kind: 'consumer', retryBackoffMs: 5 })
      const member = new SliceMember(cluster, {
        consumer: { group: 'billing', partitionMaxBytes: 4000, ...consumer },
        topics: new Map([['flights', from]]),
        rebalanceTimeoutMs: 10_000,
        listener,
        customAssignors,
      })
      await rig.until(member.join())
      const ending = []
      member.runFetchLoop().then(
        () => ending.push('closed'),
        (error) => ending.push(error.name),
      )
      const finish = (slice) => member.completeSlice(Object.assign(slice, { nextOffset: slice.endOffset }))
      await rig.advance(0)
      await test({ ...rig, member, listener, answers, ending, finish, buffer: member.bufferOf(FIRST) })
      await rig.until(member.close())
      expect(ending).toHaveLength(1)
      cluster.close()
    },
    { partitions },
  )
}

it('the listener hears of the join, confirmed heartbeats, answers and new slices', () =>
  withMember(
    async ({ member, listener, answers, buffer, group, cluster, put, advance }) => {
      expect(buffer).toMatchObject({ startsAtEnd: true, startOffset: 2, isBehind: true })
      await advance(1100)
      const { memberId, generationId } = member.identity
      expect(listener.onRebalance).toHaveBeenCalledOnce()
      expect(listener.onJoined).toHaveBeenCalledOnce()
      expect(listener.onHeartbeat.mock.calls).toMatchObject([[{ memberId, generationId }]])
      expect([listener.onReady.mock.calls, member.isCaughtUp]).toEqual([[], true])
      put(values(1))
      await advance(0)
      expect(listener.onReady).toHaveBeenCalledOnce()
      expect(answers).toEqual([false, false, true])
      const refusals = [{ errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS }]
      group.intercept('Heartbeat', () => refusals.pop())
      await advance(1000)
      expect(listener.onHeartbeat).toHaveBeenCalledTimes(cluster.requests('Heartbeat').length - 1)
      expect(listener.onReady.mock.calls.length).toBeGreaterThan(1)
      expect(cluster.requests('JoinGroup').at(-1).protocols[0].metadata.includes('west')).toBe(true)
    },
    { from: 'latest', consumer: { rack: 'west' }, before: ({ put }) => put(values(2)) },
  ))

it('a broken batch ends the reading only after the slices before it are completed', () =>
  withMember(async ({ member, ending, finish, cluster, put, advance, expectWarnings }) => {
    put(values(2))
    const broken = batch(values(1))
    broken[broken.length - 2] ^= 1
    cluster.partition('flights').append(broken)
    await advance(30_000)
    expectWarnings(/may still repair/)
    expect(ending).toEqual([])
    const slice = member.takeSlice(any)
    await advance(0)
    expect([spanOf(slice), ending]).toEqual([[0, 2], []])
    finish(slice)
    await advance(0)
    expect(ending).toEqual(['CorruptBatchError'])
  }))

it('a refusal ends the reading at once, although a slice waits', () =>
  withMember(async ({ ending, put, advance, refuseFetches }) => {
    refuseFetches('TOPIC_AUTHORIZATION_FAILED')
    put(values(2))
    await advance(0)
    expect(ending).toEqual(['BrokerError'])
  }))

it('a slice covers the markers behind it, but never passes a cut in the log', () =>
  withMember(async ({ member, finish, buffer, cluster, put, advance, expectWarnings }) => {
    put(values(2))
    put(['marker'], { isControl: true })
    await advance(0)
    const first = member.takeSlice(any)
    finish(first)
    put(values(3))
    await advance(0)
    cluster.partition('flights').truncateTo(3)
    cluster.moveLeader('flights', 0, 1)
    put(['new'])
    await advance(0)
    const lost = member.takeSlice(any)
    member.completeSlice(Object.assign(lost, { nextOffset: 5 }))
    await advance(600)
    const again = member.takeSlice(any)
    finish(again)
    expect([first, lost, again].map(spanOf)).toEqual([
      [0, 3],
      [3, 6],
      [3, 4],
    ])
    expect(buffer.startOffset).toBe(0)
    expectWarnings('truncated to offset 3')
  }))

it('the buffers take one answer at a time, and none while half a slice waits', () =>
  withMember(
    async ({ member, finish, buffer, put, advance }) => {
      for (const [bytes, partition] of [
        [2100, 1],
        [2100, 0],
        [100, 0],
      ]) {
        put(sized(bytes), { partition })
        await advance(0)
      }
      expect(buffer.isEmpty).toBe(true)
      finish(member.takeSlice(any))
      await advance(0)
      const slice = member.takeSlice(any)
      finish(slice)
      expect([slice.buffer.partition, spanOf(slice)]).toEqual([0, [0, 1]])
    },
    { partitions: 2 },
  ))

it('the buffers take no more than prefetchBytes, however well the batches are compressed', () =>
  withMember(
    async ({ member, finish, put, advance }) => {
      const spans = []
      for (let count = 0; count < 3; count++) {
        put(sized(30_000), { compression: 'gzip' })
        await advance(0)
      }
      for (let count = 0; count < 2; count++) {
        const slice = member.takeSlice(any)
        spans.push(spanOf(slice))
        finish(slice)
        await advance(0)
      }
      expect(spans).toEqual([
        [0, 2],
        [2, 3],
      ])
    },
    { consumer: { prefetchBytes: 50_000 } },
  ))

it('a backlog is fetched several slices at a time, and goes on as soon as its buffer has room', () =>
  withMember(
    async ({ member, finish, answers, advance, buffer }) => {
      for (let round = 0; round < 12; round++) {
        const slice = member.takeSlice(any)
        if (slice !== null) finish(slice)
        await advance(0)
      }
      expect(buffer.finishedOffset).toBe(18)
      expect(answers.length).toBeLessThanOrEqual(3)
    },
    { before: ({ put }) => range(18).map(() => put(sized(1900))) },
  ))

it('after a stall beyond the session, the next turn shows that the partition may not run', () =>
  withMember(
    async ({ member, buffer, stall, until, warnings }) => {
      await until(member.yieldToEventLoop())
      expect(buffer.canDeliver).toBe(true)
      stall(4000)
      expect(
        await until(member.yieldToEventLoop().then(() => [buffer.canDeliver, member.isRevoking(buffer)])),
      ).toEqual([false, false])
      warnings.length = 0
    },
    { consumer: { sessionTimeoutMs: 3000 } },
  ))

it("a library's own assignor decides the partitions, and its error ends the join", async () => {
  const assignment = encodeConsumerAssignment({ assignedPartitions: [{ topic: 'flights', partitions: [1] }] })
  const joinWith = (assign) => {
    const offer = (topics) => [{ name: 'mine', metadata: encodeConsumerSubscription({ topics }) }]
    const customAssignors = { names: ['mine'], offer, assign }
    return withMember(({ member }) => expect([...member.buffers]).toMatchObject([{ partition: 1 }]), {
      partitions: 2,
      customAssignors,
    })
  }
  await joinWith(async ({ members }) => members.map(({ memberId }) => ({ memberId, assignment })))
  await expect(joinWith(() => Promise.reject(new Error('no idea')))).rejects.toThrow('no idea')
})

it('while a buffer is full, the other fetches wait briefly, so that it is soon fetched again', () =>
  withMember(
    async ({ cluster, put, advance }) => {
      put(sized(5000))
      await advance(600)
      const waitsMs = cluster.requests('Fetch').map(({ maxWaitMs }) => maxWaitMs)
      expect(Math.min(...waitsMs)).toBeLessThan(20)
      expect(waitsMs.length).toBeLessThan(15)
    },
    { partitions: 2 },
  ))

it('a commit for a topic that the member does not read names the id of that topic', () =>
  withMember(async ({ member, cluster, until }) => {
    const { topicId } = cluster.createTopic('trips')
    await until(member.commit([{ topic: 'trips', partition: 0, offset: 3, metadata: null }]))
    expect(JSON.stringify(cluster.requests('OffsetCommit').at(-1))).toContain(topicId)
  }))
