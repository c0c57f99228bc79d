import { randomUuid } from '@millrace/base'
import { nodeEntropy } from '@millrace/base/node'
import { ANONYMOUS, permissionArea } from '@millrace/net'
import { AclOperationCode, AclResourceCode, metadataRecord } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { quotaRecord } from '../quotas/quota-rig.ts'
import { batchOf, ErrorCode } from '../support/shard-fixture.ts'
import { ACCEPT, type Member, rangesOf, RELEASE, ShareRig } from './share-rig.ts'

const WAIT = { maxWaitMs: 60_000 }

/** Releases whatever the member gets, until it gets nothing or has fetched `fetchesMax` times. */
async function releaseAll(member: Member, fetchesMax: number, changes = {}): Promise<string[]> {
  const deliveries: string[] = []
  while (deliveries.length < fetchesMax) {
    const ranges = await member.fetch(changes)
    if (ranges === '') break
    deliveries.push(ranges)
    const [first, last] = ranges.split(/[-x]/).map(Number)
    await member.acknowledge([[first!, last!, RELEASE]])
  }
  return deliveries
}

describe('the delivery limit', () => {
  it('archives records that always fail, after halving their batch and delivering each one alone', async () => {
    await using rig = await ShareRig.open()
    await rig.produce([4])
    const deliveries = await releaseAll(rig.member('a'), 20)
    expect(deliveries.join(' ')).toBe('0-3x1 0-3x2 0-3x3 0-1x4 0-0x5 1-1x5 2-3x4 2-2x5 3-3x5')
    expect(await rig.describe()).toMatchObject({ startOffset: 4, lag: 0, discardedCount: 4 })
    expect((await rig.metrics())[0].counts.archived).toBe(4)
  })

  it('never archives the records of a member that handles the limit itself', async () => {
    await using rig = await ShareRig.open({ 'share.delivery.count.limit': '2' })
    await rig.produce([1])
    const own = { handlesDeliveryLimit: true }
    const a = rig.member('a')
    expect(await releaseAll(a, 3, own)).toEqual(['0-0x1', '0-0x2', '0-0x2'])
    expect(await a.request(own)).toMatchObject({ deliveryCountLimit: 2 })
    await rig.advance(30_000)
    expect(await a.fetch(own)).toBe('0-0x2')
    await a.close()
    expect(await rig.member('b').fetch(own)).toBe('0-0x2')
  })
})

describe('waiting members', () => {
  it('get records in the order of their arrival, on any shard', async () => {
    await using rig = await ShareRig.open()
    const fetches: Promise<string>[] = []
    for (const [at, shard] of (['second', 'first', 'second'] as const).entries()) {
      fetches.push(rig.member(`m${at}`, [0], shard).fetch({ ...WAIT, maxRecords: 1, shareAcquireMode: 1 }))
      await rig.settle()
    }
    await rig.produce([3])
    expect(await Promise.all(fetches)).toEqual(['0-0x1', '1-1x1', '2-2x1'])
  })

  it('are not overtaken by the member that frees locks', async () => {
    await using rig = await ShareRig.open({ 'share.partition.max.record.locks': '100' })
    await rig.produce([100, 100])
    const a = rig.member('a')
    expect(await a.fetch({ maxRecords: 500 })).toBe('0-99x1')
    const waiting = rig.member('b').fetch(WAIT)
    await rig.settle()
    void a.fetch({ ...WAIT, acks: [[0, 99, ACCEPT]] })
    expect(await waiting).toBe('100-199x1')
  })

  it('get their turn although an earlier fetch has timed out', async () => {
    await using rig = await ShareRig.open()
    const early = rig.member('a', [0], 'second').fetch({ maxWaitMs: 10 })
    await rig.advance(10)
    expect(await early).toBe('')
    const waiting = rig.member('b').fetch(WAIT)
    await rig.settle()
    await rig.produce([1])
    expect(await waiting).toBe('0-0x1')
  })

  it('take turns between their partitions, and share MaxRecords among them', async () => {
    await using rig = await ShareRig.open()
    for (const partition of [0, 1]) await rig.produce([3], partition)
    const a = rig.member('a', [0, 1])
    const fetch = (maxRecords: number) => a.fetch({ maxRecords, shareAcquireMode: 1 })
    await fetch(0)
    expect([await fetch(1), await fetch(1), await fetch(3)]).toEqual(['1:0-0x1', '0-0x1', '1:1-2x1 1-1x1'])
  })

  it('wait for their MinBytes without locks, but only until their deadline', async () => {
    await using rig = await ShareRig.open()
    await rig.produce([1])
    const a = rig.member('a')
    const enough = a.fetch({ ...WAIT, minBytes: 1000 })
    await rig.advance(100)
    expect(await rig.describe()).toMatchObject({ acquiredCount: 0 })
    await rig.produce([100])
    expect(await rig.timed(enough)).toBe('0-100x1')
    await rig.produce([1])
    expect(await rig.timed(a.fetch({ maxWaitMs: 50, minBytes: 1000 }))).toBe('101-101x1')
  })

  it.each(['leader', 'session'])("go on after the link to the %s's shard was lost", async (lost) => {
    await using rig = await ShareRig.open()
    await rig.produce([1], 1)
    const [remote, local] = [rig.member('a', [1]), rig.member('b', [1], 'second')]
    await remote.fetch()
    const waiting = (lost === 'leader' ? remote : local).fetch(WAIT)
    await rig.settle()
    rig.shards.join()
    expect(await rig.timed(waiting)).toBe('1:0-0x2')
  })
})

describe('a loaded share-partition', () => {
  it('loses its locks with its leader epoch, but not its confirmed acknowledgements or delivery counts', async () => {
    await using rig = await ShareRig.open()
    await rig.produce([3])
    const a = rig.member('a')
    await a.fetch()
    await a.acknowledge([[1, 2, ACCEPT, RELEASE]])
    rig.shards.broker.metadata.electAgain('t')
    await rig.until(async () => (await rig.describe()).lag === 2)
    expect(await a.acknowledge([[0, 0, ACCEPT]])).toBe(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    expect(await rig.timed(a.fetch(WAIT))).toBe('0-0x1 2-2x2')
  })

  it('skips no new record at the offsets that its log has lost', async () => {
    await using rig = await ShareRig.open()
    await rig.produce([2])
    const lost = { ...(await rig.storedState()), sequence: 1, startOffset: 5 }
    const partitions = [{ ...lost, topicId: rig.topicId, partition: 0, leaderEpoch: 0 }]
    await rig.shards.first.send('WriteShareState', { groupId: 'g', partitions })
    rig.shards.broker.metadata.electAgain('t')
    await rig.timed(rig.produce([6]))
    expect(await rig.timed(rig.member('a').fetch(WAIT))).toBe('2-7x1')
  })

  it.each(['a new session', 'an idle session'])('follows a reset of its offsets for %s', async (who) => {
    await using rig = await ShareRig.open()
    await rig.produce([3])
    const a = rig.member('a')
    await a.fetch()
    await a.acknowledge([[0, 2, ACCEPT]])
    await rig.reset(1)
    if (who === 'an idle session') await rig.advance(2000)
    expect(await rig.timed((who === 'an idle session' ? a : rig.member('b')).fetch(WAIT))).toBe('1-2x1')
  })

  it.each([
    ['earliest', '0-2x1'],
    ['by_duration:PT1H', '1-2x1'],
    ['latest', '2-2x1'],
  ])('without a start offset begins as share.auto.offset.reset=%s says', async (strategy, ranges) => {
    await using rig = await ShareRig.open({ 'share.auto.offset.reset': strategy })
    for (const ageMs of [7_200_000, 0])
      await rig.shards.first.produce('t', 0, batchOf(['v'], { timestamp: Date.now() - ageMs }))
    await rig.reset(-1)
    const a = rig.member('a')
    await a.fetch({ maxRecords: 0 })
    expect(await rig.storedState()).toMatchObject({ startOffset: Number(ranges[0]) })
    await rig.produce([1])
    expect(await a.fetch()).toBe(ranges)
  })

  it('ends its waiting fetches when its topic is deleted, or its broker no longer leads', async () => {
    await using rig = await ShareRig.open()
    const { metadata } = rig.shards.broker
    const a = rig.member('a', [1])
    const deposed = a.request(WAIT)
    await rig.settle()
    metadata.register(2)
    const change = { topicId: rig.topicId, partitionId: 1, leader: 2, replicas: [2], isr: [2] }
    metadata.commit([metadataRecord('PartitionChangeRecord', change)])
    expect(await deposed).toMatchObject({
      responses: [
        {
          partitions: [
            { errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER, currentLeader: { leaderId: 2, leaderEpoch: 1 } },
          ],
        },
      ],
      nodeEndpoints: [{ nodeId: 2, host: 'broker-2' }],
    })
    const deleted = rig.member('b').fetch(WAIT)
    await rig.settle()
    metadata.deleteTopic('t')
    expect(await deleted).toBe(`error ${ErrorCode.UNKNOWN_TOPIC_ID}`)
    expect(await rig.metrics()).toMatchObject([{ sharePartitions: 0 }, { sharePartitions: 0 }])
  })
})

describe('limits on members', () => {
  it.each(['topic', 'group'] as const)(
    'a fetch that has waited acquires nothing after its %s was denied',
    async (type) => {
      const permissions = { ...permissionArea.defaults, hasAuthorizer: true, allowsEveryoneWithoutAcl: true }
      await using rig = await ShareRig.open({}, { permissions })
      const { metadata } = rig.shards.broker
      const a = rig.member('a')
      const waiting = a.fetch(WAIT)
      await rig.settle()
      const resource = { resourceType: AclResourceCode[type], resourceName: type[0]!, patternType: 3 }
      const acl = (operation: number, permissionType: number) => {
        const entry = {
          id: randomUuid(nodeEntropy),
          principal: ANONYMOUS,
          host: '*',
          operation,
          permissionType,
        }
        metadata.commit([metadataRecord('AccessControlEntryRecord', { ...resource, ...entry })])
        return entry.id
      }
      acl(AclOperationCode.All, 3)
      const id = acl(AclOperationCode.Read, 2)
      await rig.produce([1])
      const errorCode =
        type === 'topic' ? ErrorCode.TOPIC_AUTHORIZATION_FAILED : ErrorCode.GROUP_AUTHORIZATION_FAILED
      expect(await waiting).toBe(`error ${errorCode}`)
      expect(await a.acknowledge([[0, 0, ACCEPT]])).toBe(errorCode)
      metadata.commit([metadataRecord('RemoveAccessControlEntryRecord', { id })])
      if (type === 'group') a.epoch--
      expect(await a.fetch()).toBe('0-0x1')
    },
  )

  it('a member over its fetch quota acquires nothing, but its acknowledgements apply', async () => {
    await using rig = await ShareRig.open()
    rig.shards.broker.metadata.commit([quotaRecord({ clientId: 'test' }, 'consumer_byte_rate', 100)])
    await rig.produce([500, 1])
    const a = rig.member('a')
    Object.assign(a.connection, { setMuted() {} })
    expect(await a.fetch()).toBe('0-499x1')
    const throttled = await a.request({ acks: [[0, 499, ACCEPT]] })
    expect([rangesOf(throttled), throttled.throttleTimeMs > 0]).toEqual(['', true])
    expect(await rig.storedState()).toMatchObject({ startOffset: 500 })
    await rig.advance(200_000)
    expect(await a.fetch()).toBe('500-500x1')
  })

  it('a shard without memory rejects further sessions and partitions, and frees all with the connections', async () => {
    await using rig = await ShareRig.open({}, { shardHeapBytes: 32 * 2 ** 20 })
    const members: Member[] = []
    const errors = new Set<string>()
    const openNext = async (partitions: number[]): Promise<string> => {
      const member = rig.member('a', partitions)
      member.groupId = String(members.push(member)).padEnd(9000)
      return rig.timed(member.fetch())
    }
    while (!errors.has(`error ${ErrorCode.SHARE_SESSION_LIMIT_REACHED}`)) errors.add(await openNext([0]))
    expect(members.length).toBeLessThan(50)
    const [spare] = members
    expect(await spare!.fetch()).toBe('')
    for (const { connection } of members) connection.close('test')
    await rig.settle()
    expect((await rig.metrics())[0]).toMatchObject({ sessions: 0, sharePartitions: 0 })
    const many = Array.from({ length: 4000 }, (_, index) => index)
    expect(await openNext(many)).toBe(`error ${ErrorCode.SHARE_SESSION_LIMIT_REACHED}`)
    expect(await openNext([0])).toBe('')
  })
})
