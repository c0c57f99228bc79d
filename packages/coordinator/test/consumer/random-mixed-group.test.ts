// @module-tag volume
/**
 * Classic members of a mixed group change their topics and are removed at random moments. They have the habits of real clients:
 * like Java's, they ignore an assignment with a topic that they don't subscribe to, and like franz-go's, they keep their
 * partitions after UNKNOWN_MEMBER_ID.
 */
import assert from 'node:assert/strict'
import { decodeConsumerAssignment, encodeConsumerSubscription, ErrorCode } from '@millrace/protocol'
import fc from 'fast-check'
import { it } from 'vitest'
import { runs } from '../../../../test/rig/volume.ts'
import { GroupDriver } from '../group-driver.ts'
import { heartbeat, join } from '../members.ts'
import { described, Member } from './consumers.ts'

type Owned = readonly { readonly topic: string; readonly partitions: readonly number[] }[]

const SETTLING_STEPS = 16

class CooperativeMember {
  memberId = ''
  topics: readonly string[] = ['t', 'u']
  owned: Owned = []
  /** The assignment that the member has received, but not acted on. */
  #received: Owned | null = null
  #generationId = -1
  #mustJoin = true
  readonly #driver: GroupDriver

  constructor(driver: GroupDriver) {
    this.#driver = driver
  }

  subscribe(topics: readonly string[]): void {
    this.topics = topics
    this.owned = this.owned.filter(({ topic }) => topics.includes(topic))
    this.#mustJoin = true
  }

  step(): void {
    const received = this.#received
    this.#received = null
    if (received === null) {
      this.#mustJoin ||= heartbeat(this.#driver, this.memberId, this.#generationId) !== ErrorCode.NONE
      if (this.#mustJoin) this.#joinAndSync()
    } else if (received.every(({ topic }) => this.topics.includes(topic))) this.owned = received
    else this.#mustJoin = true
  }

  #joinAndSync(): void {
    const metadata = encodeConsumerSubscription({ topics: this.topics, ownedPartitions: this.owned })
    const protocols = [{ name: 'cooperative-sticky', metadata }]
    const { errorCode, memberId, generationId } = join(this.#driver, {
      memberId: this.memberId,
      protocols,
    }).response!
    this.memberId = errorCode === ErrorCode.UNKNOWN_MEMBER_ID ? '' : memberId
    if (errorCode !== ErrorCode.NONE) return
    this.#generationId = generationId
    const synced = this.#driver.ask('SyncGroup', { groupId: 'g', memberId, generationId, assignments: [] })
    assert.equal(synced.errorCode, ErrorCode.NONE)
    this.#received = decodeConsumerAssignment(synced.assignment).assignedPartitions
    this.#mustJoin = false
  }
}

const action = fc.record({
  index: fc.nat(2),
  kind: fc.constantFrom('step', 'step', 'step', 'step', 'subscribe', 'remove'),
  topics: fc.subarray(['t', 'u'], { minLength: 1 }),
})

it('a mixed group settles, with one owner for each partition, whenever members change topics or are removed', () => {
  const property = fc.property(fc.array(action, { maxLength: 80, size: 'max' }), (actions) => {
    const driver = new GroupDriver()
    const modern = new Member(driver, 'modern', { subscribedTopicNames: [] })
    modern.beat()
    const members = [0, 1, 2].map(() => new CooperativeMember(driver))
    for (const { index, kind, topics } of actions) {
      const member = members[index]!
      if (kind === 'step') member.step()
      else if (kind === 'subscribe') member.subscribe(topics)
      else driver.ask('LeaveGroup', { groupId: 'g', members: [{ memberId: member.memberId }] })
    }
    for (let round = 0; round < SETTLING_STEPS; round++) {
      for (const member of members) member.step()
      modern.beat()
    }
    assert.equal(described(driver).groupState, 'Stable')
    const owned = members.flatMap((member) =>
      member.owned.flatMap(({ topic, partitions }) => partitions.map((index) => `${topic}-${index}`)),
    )
    const subscribed = [...new Set(members.flatMap(({ topics }) => topics))]
    const all = subscribed.flatMap((topic) => [0, 1, 2, 3].map((index) => `${topic}-${index}`))
    assert.deepEqual(owned.sort(), all.sort())
  })
  fc.assert(property, { numRuns: runs(1000, 60) })
})
