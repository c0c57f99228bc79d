import { setImmediate as turn } from 'node:timers/promises'
import { offset } from '@millrace/base'
import type { ApiName, RequestInputOf, ResponseOf } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { ErrorCode, type SendOptions, ShardFixture, TestConnection } from '../support/shard-fixture.ts'
import { TwoShards } from '../support/two-shards.ts'

const OFFSETS = { __consumer_offsets: 2 }

interface Broker {
  send<N extends ApiName>(api: N, body: RequestInputOf<N>, options?: SendOptions): Promise<ResponseOf<N>>
}

/** A member as old clients make them: admitted with its first JoinGroup. */
class Member {
  readonly connection = new TestConnection()
  readonly #broker: Broker
  readonly #groupId: string
  memberId = ''
  generationId = -1
  leader = ''

  constructor(broker: Broker, groupId: string) {
    this.#broker = broker
    this.#groupId = groupId
  }

  async join(): Promise<number> {
    const answer = await this.#send('JoinGroup', {
      groupId: this.#groupId,
      memberId: this.memberId,
      sessionTimeoutMs: 60_000,
      rebalanceTimeoutMs: 60_000,
      protocolType: 'consumer',
      protocols: [{ name: 'range', metadata: Buffer.from('subscription') }],
    })
    Object.assign(this, answer)
    return answer.errorCode
  }

  async sync(assignments: Readonly<Record<string, string>> = {}): Promise<string> {
    const { groupId, ...self } = this.#self()
    const answer = await this.#send('SyncGroup', {
      groupId,
      ...self,
      assignments: Object.entries(assignments).map(([memberId, text]) => ({
        memberId,
        assignment: Buffer.from(text),
      })),
    })
    expect(answer.errorCode).toBe(ErrorCode.NONE)
    return Buffer.from(answer.assignment).toString()
  }

  async heartbeat(): Promise<number> {
    return (await this.#send('Heartbeat', this.#self())).errorCode
  }

  async commit(topic: string, committedOffset: number): Promise<number> {
    const { groupId, memberId, generationId } = this.#self()
    const partitions = [
      { partitionIndex: 0, committedOffset: offset(committedOffset), committedMetadata: 'm' },
    ]
    const answer = await this.#broker.send(
      'OffsetCommit',
      { groupId, memberId, generationIdOrMemberEpoch: generationId, topics: [{ name: topic, partitions }] },
      { connection: this.connection, version: 7 },
    )
    return answer.topics[0]!.partitions[0]!.errorCode
  }

  #self(): { groupId: string; memberId: string; generationId: number } {
    return { groupId: this.#groupId, memberId: this.memberId, generationId: this.generationId }
  }

  #send<N extends ApiName>(api: N, body: RequestInputOf<N>): Promise<ResponseOf<N>> {
    return this.#broker.send(api, body, { connection: this.connection, version: 2 })
  }
}

async function committed(broker: Broker, groupId: string, topic: string): Promise<number> {
  const groups = [{ groupId, topics: [{ name: topic, partitionIndexes: [0] }] }]
  const answer = await broker.send('OffsetFetch', { groups }, { version: 8 })
  expect(answer.groups[0]!.errorCode).toBe(ErrorCode.NONE)
  return answer.groups[0]!.topics[0]!.partitions[0]!.committedOffset
}

/** Long enough for messages between shards to cross and to be answered. */
async function crossing(): Promise<void> {
  for (let round = 0; round < 20; round++) await turn()
}

describe('a consumer group', () => {
  it('gives each member its part, keeps what it commits, and has it after a restart', async () => {
    const fixture = await ShardFixture.open({ topics: { t: 1, ...OFFSETS } })
    const { broker } = fixture
    try {
      const member = new Member(fixture, 'g')
      expect(await member.join()).toBe(ErrorCode.NONE)
      expect(member.leader).toBe(member.memberId)
      expect(await member.sync({ [member.memberId]: 'everything' })).toBe('everything')
      expect([await member.heartbeat(), await member.commit('t', 42)]).toEqual([0, 0])
      expect(await committed(fixture, 'g', 't')).toBe(42)
      await fixture.stop()

      await using restarted = await ShardFixture.open({ broker })
      for (const partition of [0, 1]) broker.metadata.electAgain('__consumer_offsets', partition)
      expect(await committed(restarted, 'g', 't')).toBe(42)
      const { groups } = await restarted.send('ListGroups', {})
      expect(groups).toMatchObject([{ groupId: 'g', protocolType: 'consumer', groupState: 'Stable' }])
    } finally {
      await fixture.stop()
      broker.remove()
    }
  })

  it('hears of a commit only when it is on disk', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1, ...OFFSETS }, flushPolicy: 'commit' })
    fixture.broker.faulty.holdSyncs()
    let errorCode: number | null = null
    const outsider = new Member(fixture, 'g')
    const commit = outsider.commit('t', 7).then((code) => (errorCode = code))
    await crossing()
    expect(errorCode).toBeNull()
    fixture.broker.faulty.releaseSyncs()
    expect(await commit).toBe(ErrorCode.NONE)
  })

  it('is told to ask again when that takes too long', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1, ...OFFSETS }, flushPolicy: 'commit' })
    fixture.broker.faulty.holdSyncs()
    const commit = new Member(fixture, 'g').commit('t', 7)
    fixture.broker.time.advance(5001)
    expect(await commit).toBe(ErrorCode.COORDINATOR_NOT_AVAILABLE)
    fixture.broker.faulty.releaseSyncs()
  })

  it('looks for its coordinator again when this broker leads its partition no more', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1, ...OFFSETS } })
    const [first, second] = [new Member(fixture, 'g'), new Member(fixture, 'g')]
    await first.join()
    await first.sync({ [first.memberId]: 'all' })
    const joining = second.join()
    await crossing()
    fixture.broker.metadata.fence(1 as never)
    expect(await joining).toBe(ErrorCode.NOT_COORDINATOR)
    expect(await first.heartbeat()).toBe(ErrorCode.NOT_COORDINATOR)
    fixture.broker.metadata.unfence(1 as never)
  })

  it('is not waited for by a broker that stops', async () => {
    await using fixture = await ShardFixture.open({ topics: OFFSETS })
    const [first, second] = [new Member(fixture, 'g'), new Member(fixture, 'g')]
    await first.join()
    await first.sync({ [first.memberId]: 'all' })
    const joining = second.join()
    await crossing()
    await fixture.stop()
    expect(await joining).toBe(ErrorCode.NOT_COORDINATOR)
  })

  it('keeps its records to itself: clients read them, and write none', async () => {
    await using fixture = await ShardFixture.open({ topics: { t: 1, __consumer_offsets: 1 } })
    await new Member(fixture, 'g').commit('t', 7)
    expect((await fixture.fetch('__consumer_offsets', 0, 0)).records!.length).toBeGreaterThan(0)
    const records = Buffer.alloc(0)
    const written = await fixture.produce('__consumer_offsets', 0, records)
    expect(written.errorCode).toBe(ErrorCode.INVALID_TOPIC_EXCEPTION)
  })
})

describe('groups on two shards', () => {
  /** On partition 0 and 1. */
  const GROUPS = ['a', 'b'] as const

  async function open(): Promise<TwoShards> {
    const two = await TwoShards.open()
    two.broker.metadata.createTopic('__consumer_offsets', 2)
    return two
  }

  it('are reached by either, with what members hand in and get', async () => {
    await using two = await open()
    for (const groupId of GROUPS) {
      const member = new Member(two.first, groupId)
      expect(await member.join()).toBe(ErrorCode.NONE)
      expect(await member.sync({ [member.memberId]: `all of ${groupId}` })).toBe(`all of ${groupId}`)
      expect(await member.commit('t', 5)).toBe(ErrorCode.NONE)
      expect(await committed(two.second, groupId, 't')).toBe(5)
    }
    const described = await two.second.send('DescribeGroups', { groups: [...GROUPS, 'none'] }, { version: 5 })
    expect(
      described.groups.map(({ groupId, groupState, members }) => [
        groupId,
        groupState,
        members[0]?.clientHost,
      ]),
    ).toEqual(
      expect.arrayContaining([
        ['a', 'Stable', '/127.0.0.1'],
        ['b', 'Stable', '/127.0.0.1'],
        ['none', 'Dead', undefined],
      ]),
    )
    const { groups } = await two.first.send('ListGroups', {})
    expect(groups.map(({ groupId }) => groupId).toSorted()).toEqual([...GROUPS])
  })

  it('rebalance soon when the connection of a member ends, on whichever shard it was', async () => {
    await using two = await open()
    for (const groupId of GROUPS) {
      const [gone, left] = [new Member(two.first, groupId), new Member(two.second, groupId)]
      await gone.join()
      await gone.sync({ [gone.memberId]: 'all' })
      const joining = left.join()
      await crossing()
      gone.connection.close('reset by peer')
      await crossing()
      // It has sent no heartbeat yet, so it gets a third of its session of a minute.
      two.broker.time.advance(25_000)
      await crossing()
      expect(await joining).toBe(ErrorCode.NONE)
      expect(left.leader).toBe(left.memberId)
    }
  })

  it('whose shard died are looked for again', async () => {
    await using two = await open()
    await two.second.stop()
    const answers = await Promise.all(GROUPS.map((groupId) => new Member(two.first, groupId).join()))
    expect(answers.toSorted((a, b) => a - b)).toEqual([ErrorCode.NONE, ErrorCode.NOT_COORDINATOR])
  })
})
