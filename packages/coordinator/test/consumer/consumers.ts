/** Members of group `g` that follow the protocol, one request at a time. They keep track of the partitions of `t` only. */
import {
  decodeConsumerAssignment,
  encodeConsumerAssignment,
  encodeConsumerSubscription,
} from '@millrace/protocol'
import type { From, GroupDriver } from '../group-driver.ts'
import { heartbeat, join, joinWithId } from '../members.ts'

let lastConnectionId = 100

export class Member {
  readonly driver: GroupDriver
  readonly memberId: string
  readonly from: From
  readonly fields: object
  epoch = 0
  owned: number[] = []

  constructor(driver: GroupDriver, memberId: string, fields = {}, from: From = {}) {
    this.driver = driver
    this.memberId = memberId
    this.fields = { groupId: 'g', rebalanceTimeoutMs: 20_000, subscribedTopicNames: ['t'], ...fields }
    this.from = { connectionId: ++lastConnectionId, ...from }
  }

  /** A full heartbeat. The member does not hear the answer. */
  send(fields = {}) {
    const topicPartitions =
      this.owned.length === 0 ? [] : [{ topicId: this.#topicId, partitions: this.owned }]
    const body = {
      ...this.fields,
      memberId: this.memberId,
      memberEpoch: this.epoch,
      topicPartitions,
      ...fields,
    }
    return this.driver.send('ConsumerGroupHeartbeat', body, 1, this.from).response
  }

  beat(fields = {}) {
    const response = this.send(fields)
    if (response.errorCode !== 0) return response
    this.epoch = response.memberEpoch
    const assigned = response.assignment?.topicPartitions.find(({ topicId }) => topicId === this.#topicId)
    this.owned = assigned?.partitions.toSorted((a, b) => a - b) ?? []
    return response
  }

  get #topicId() {
    return this.driver.topics.byName('t')?.id
  }
}

/** It rebalances cooperatively. */
export class ClassicMember {
  readonly driver: GroupDriver
  from: From = { connectionId: ++lastConnectionId }
  readonly memberId: string
  generationId: number
  owned: number[] = []

  /** @param partitions what it assigns to itself, if it is the leader */
  constructor(driver: GroupDriver, partitions = [0, 1, 2, 3]) {
    this.driver = driver
    const { memberId, sent } = joinWithId(driver, this.#options())
    this.memberId = memberId
    this.generationId = sent.response.generationId
    this.sync(partitions)
  }

  #options() {
    const metadata = encodeConsumerSubscription({
      topics: ['t'],
      ownedPartitions: [{ topic: 't', partitions: this.owned }],
    })
    return { ...this.from, protocols: [{ name: 'cooperative-sticky', metadata }] }
  }

  join() {
    const { response } = join(this.driver, { ...this.#options(), memberId: this.memberId })
    this.generationId = response.generationId
    return response
  }

  sync(partitions: number[] = []) {
    const { memberId, generationId } = this
    const assignments = [
      {
        memberId,
        assignment: encodeConsumerAssignment({ assignedPartitions: [{ topic: 't', partitions }] }),
      },
    ]
    const { assignment } = this.driver.ask(
      'SyncGroup',
      { groupId: 'g', memberId, generationId, assignments },
      4,
      this.from,
    )
    this.owned = decodeConsumerAssignment(assignment).assignedPartitions[0]?.partitions ?? []
  }

  heartbeat() {
    return heartbeat(this.driver, this.memberId, this.generationId, this.from)
  }

  beat() {
    if (this.heartbeat() === 0) return
    this.join()
    this.sync()
  }
}

export function settle<Members extends { beat(): unknown }[]>(...members: Members): Members {
  for (let round = 0; round < 4; round++) for (const member of members) member.beat()
  return members
}

export function described(driver: GroupDriver) {
  return driver.ask('ConsumerGroupDescribe', { groupIds: ['g'] }).groups[0]
}

export function memberIds(driver: GroupDriver): string[] {
  return described(driver).members.map(({ memberId }) => memberId)
}
