/** Members and partition leaders of the share group `g`, for tests. */
import { ErrorCode } from '@millrace/protocol'
import { type GroupDriver, topicsNamed } from '../group-driver.ts'

let nextConnectionId = 1000

export class Worker {
  readonly memberId: string
  readonly connectionId = nextConnectionId++
  memberEpoch = 0
  /** Such as `t0`. */
  partitions: string[] = []
  readonly #driver: GroupDriver
  readonly #topics: string[]

  constructor(driver: GroupDriver, memberId: string, topics = ['t']) {
    this.#driver = driver
    this.memberId = memberId
    this.#topics = topics
  }

  send(fields: object = {}) {
    const { memberId, memberEpoch, connectionId } = this
    const subscribedTopicNames = memberEpoch === 0 ? this.#topics : null
    const request = { groupId: 'g', memberId, memberEpoch, subscribedTopicNames, ...fields }
    return this.#driver.send('ShareGroupHeartbeat', request, 1, { connectionId })
  }

  heartbeat(fields: object = {}) {
    const response = this.send(fields).response!
    this.onResponse(response)
    return response
  }

  onResponse({
    errorCode,
    memberEpoch,
    assignment,
  }: NonNullable<ReturnType<Worker['send']>['response']>): void {
    if (errorCode !== ErrorCode.NONE) return
    this.memberEpoch = Math.max(0, memberEpoch)
    if (assignment === null) return
    this.partitions = assignment.topicPartitions.flatMap(({ topicId, partitions }) =>
      partitions.map((partition) => `${this.#driver.topics.byId(topicId)?.name}${partition}`),
    )
  }

  leave() {
    return this.heartbeat({ memberEpoch: -1 })
  }
}

export function joined(driver: GroupDriver, memberId = 'a', topics = ['t']): Worker {
  const worker = new Worker(driver, memberId, topics)
  worker.heartbeat()
  return worker
}

export function changeTopics(driver: GroupDriver, ...layout: Parameters<typeof topicsNamed>): void {
  driver.topics = topicsNamed(...layout)
  driver.step({ kind: 'metadata', topics: driver.topics })
}

/** Gives the core the end offsets that it has asked for. A partition without one has failed. */
export function listEndOffsets(driver: GroupDriver, endOffsets: readonly (number | undefined)[]): void {
  const { groupId, partitions } = driver.tasks.shift()!
  const listed = partitions.flatMap((one) =>
    endOffsets[one.partition] === undefined
      ? []
      : { ...one, offset: endOffsets[one.partition], leaderEpoch: 0 },
  )
  driver.step({ kind: 'end-offsets', groupId, partitions: listed })
}

/** The start offsets of all of the group's share-partitions, by topic. */
export function startOffsets(driver: GroupDriver): Record<string, number[]> {
  const { groups } = driver.ask('DescribeShareGroupOffsets', { groups: [{ groupId: 'g', topics: null }] })
  return Object.fromEntries(
    groups[0]!.topics.map(({ topicName, partitions }) => [
      topicName,
      partitions.map((one) => one.startOffset),
    ]),
  )
}

export function sendRead(driver: GroupDriver, leaderEpoch: number, partition = 0) {
  const partitions = [{ topicId: driver.topics.byName('t')!.id, partition, leaderEpoch }]
  return driver.send('ReadShareState', { groupId: 'g', partitions })
}

export function sendWrite(driver: GroupDriver, state: object) {
  const partitions = [{ topicId: driver.topics.byName('t')!.id, partition: 0, leaderEpoch: 0, ...state }]
  return driver.send('WriteShareState', { groupId: 'g', partitions })
}

export const read = (driver: GroupDriver, leaderEpoch = 0) =>
  sendRead(driver, leaderEpoch).response!.partitions[0]!
export const write = (driver: GroupDriver, state: object) =>
  sendWrite(driver, state).response!.partitions[0]!.errorCode

export function alter(driver: GroupDriver, startOffset: number, partitionIndex = 0) {
  const topics = [{ topicName: 't', partitions: [{ partitionIndex, startOffset }] }]
  return driver.ask('AlterShareGroupOffsets', { groupId: 'g', topics })
}

/** Every second offset from `firstOffset` on is acknowledged. */
export function acknowledgedBatches(firstOffset: number, count: number) {
  return Array.from({ length: count }, (_, i) => ({
    firstOffset: firstOffset + 2 * i,
    lastOffset: firstOffset + 2 * i,
    deliveryState: 2,
    deliveryCount: 1,
  }))
}
