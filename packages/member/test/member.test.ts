/** The core alone, with a join protocol that the test steers: nothing else in it knows how a member joins. */
import { describe, expect, it } from 'vitest'
import type { JoinHost, JoinProtocol } from '../src/join-protocol.ts'
import { Member } from '../src/member.ts'
import type { MemberEffect, MemberEvent } from '../src/index.ts'

const orders = { topic: 'orders', partition: 0 }
const TOPIC_ID = 'first-topic-id-0000000' as never

class Rig {
  nowMs = 0
  readonly effects: MemberEffect[] = []
  host!: JoinHost
  readonly protocol = {
    identity: { memberId: 'me', generationId: 1, groupInstanceId: null },
    timing: { sessionTimeoutMs: 45_000, heartbeatIntervalMs: 1000 },
    isAssignedByCoordinator: false,
    canCommit: true,
    renewedAtMs: 0,
    rebalancingSinceMs: null,
    hasLeft: false,
    advance() {},
    startJoining() {},
    stopRejoining() {},
    leave() {},
    onExpired() {},
    onCommitRejected: () => false,
  } satisfies JoinProtocol
  readonly #member = new Member(
    {
      group: 'billing',
      groupInstanceId: null,
      rack: null,
      topics: ['orders'],
      pattern: null,
      assignors: ['range'],
      commit: 'processed',
      sessionTimeoutMs: 45_000,
      heartbeatIntervalMs: 1000,
      maxPollIntervalMs: 300_000,
      commitIntervalMs: 5000,
      requestTimeoutMs: 30_000,
      commitTimeoutMs: 60_000,
      outageTimeoutMs: Infinity,
      backoffMs: () => 50,
    },
    (_outbox, _topics, host) => ((this.host = host), this.protocol),
  )

  /** Has `orders-0`, and reads it. */
  constructor(committed = { committedOffset: -1, metadata: '' }) {
    this.step({ kind: 'subscribe' })
    this.host.onAssignment([orders])
    const topics = new Map([['orders', { topicId: TOPIC_ID, partitionCount: 1, errorCode: 0 }]])
    for (let look = 0; look < 2; look++) {
      this.step({ kind: 'timer' })
      this.step({
        kind: 'metadata',
        requestId: this.last('look-up').requestId,
        clusterId: 'cluster1',
        topics,
      })
    }
    const partitions = [{ partitionIndex: 0, errorCode: 0, committedLeaderEpoch: 3, ...committed }]
    this.answer({ groups: [], errorCode: 0, topics: [{ name: 'orders', partitions }] })
    this.returned()
  }

  step(...events: MemberEvent[]): void {
    this.effects.push(...this.#member.step(this.nowMs, ...events))
  }

  /** In steps of a second, as a process that runs. */
  pass(ms: number): void {
    for (const endMs = this.nowMs + ms; this.nowMs < endMs; this.step({ kind: 'timer' })) this.nowMs += 1000
  }

  progress(position: number, unfinished: number[]): void {
    const partitions = [
      {
        ...orders,
        position,
        unfinished,
        isInHand: unfinished.length > 0,
        startOffset: -1,
        seekCount: 0,
        epochs: [],
      },
    ]
    this.step({ kind: 'progress', partitions, busyMs: 0 })
  }

  answer(response: object): void {
    this.step({ kind: 'answer', requestId: this.last('send').requestId, response })
  }

  returned(): void {
    this.step({ kind: 'returned', callId: this.last('call').callId, thrown: null })
  }

  /** Answers the commit that is on its way. @returns its offset */
  store(): number {
    const { requestId, commit } = this.last('commit')
    this.step({ kind: 'answer', requestId, response: [0] })
    return commit.offsets[0]!.offset
  }

  last<Kind extends MemberEffect['kind']>(kind: Kind) {
    return this.effects.findLast((effect) => effect.kind === kind) as MemberEffect & { kind: Kind }
  }
}

describe('a member', () => {
  it('commits the finished prefix, in whatever order messages finish', () => {
    const rig = new Rig()
    rig.progress(100, [70, 12, 40])
    expect(rig.store()).toBe(12)
    rig.progress(100, [70])
    rig.pass(5000)
    expect(rig.store()).toBe(70)
  })

  it('keeps a partition until its message is finished, onRevoked has returned and the commit is stored', () => {
    const rig = new Rig({ committedOffset: 0, metadata: '' })
    rig.host.onAssignment([])
    rig.progress(10, [9])
    rig.progress(10, [9])
    expect(rig.last('call').callback).toBe('onAssigned')
    rig.progress(10, [])
    expect(rig.last('call').callback).toBe('onRevoked')
    rig.returned()
    expect(rig.host.isReleasing()).toBe(true)
    expect(rig.store()).toBe(10)
    expect(rig.host.isReleasing()).toBe(false)
  })

  it.each([
    ['this topic', 'topic:cluster1:first-topic-id-0000000', { offset: 40, leaderEpoch: 3 }],
    ['another client', 'anything', { offset: 40, leaderEpoch: 3 }],
    ['another cluster', 'topic:cluster2:other-topic-id-0000000', { offset: 40, leaderEpoch: 3 }],
    ['an earlier topic of the same name', 'topic:cluster1:other-topic-id-0000000', 'earliest'],
  ])('knows where to start with an offset of %s', (_, metadata, at) => {
    expect(new Rig({ committedOffset: 40, metadata }).last('start').at).toEqual(at)
  })

  it('loses its partitions when a session has passed without an answer', () => {
    const rig = new Rig()
    rig.pass(44_000)
    expect(rig.last('drop')).toBeUndefined()
    rig.pass(1000)
    expect(rig.last('call').callback).toBe('onLost')
  })

  it('delivers nothing after its process stood still, until it knows that it is still a member', () => {
    const rig = new Rig()
    rig.nowMs += 120_000
    rig.step({ kind: 'timer' })
    expect(rig.effects.findLast(({ kind }) => kind === 'go' || kind === 'stop')!.kind).toBe('stop')
    rig.protocol.renewedAtMs = rig.nowMs
    rig.pass(30_000)
    expect(rig.effects.findLast(({ kind }) => kind === 'go' || kind === 'stop')!.kind).toBe('go')
    expect(rig.last('drop')).toBeUndefined()
  })
})
