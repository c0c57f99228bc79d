/**
 * Gives the broker the state of many share groups: members, share-partitions, sessions, locks, and in-flight records that are as
 * fragmented as acknowledgements can make them. Between valid acknowledgements, the sessions send hostile ones. The seed chooses
 * the shape. Rejections at a limit are fine.
 */
import { offset, type Rng, type Uuid } from '@millrace/base'
import { Admin } from '@millrace/client'
import { AcknowledgeType, ErrorCode, type ResponseOf } from '@millrace/protocol'
import { RawConnection, type RawWire } from '../../rig/raw-connection.ts'
import { WAIT_MS } from '../../rig/time-limits.ts'
import { buildBatch, HELD_RECORDS, setStartOffsets, shareFetchOf } from './share-requests.ts'

export interface ShareFlood {
  readonly groups: number
  readonly idLength: number
  readonly partitions: number
  /** In each group. Every member has a session with all partitions. */
  readonly members: number
  /** How many fetches each session sends. */
  readonly rounds: number
}

/** How deep the flood got. */
export interface ShareFloodCounts {
  groups: number
  sessions: number
  acquired: number
  /** Partitions whose acknowledgements were applied, or rejected. */
  applied: number
  rejected: number
}

type Acquired = ResponseOf<'ShareFetch'>['responses'][number]['partitions'][number]['acquiredRecords']

const TOPIC = 'share-flood'
const CONNECTIONS = 16
/** Below the limits of both wires for the smallest heap. */
const VALUES_MAX = 30_000
const RECORDS_MAX = 400_000
const { GAP, ACCEPT, RELEASE, REJECT, RENEW } = AcknowledgeType

/** @param size about how many share-partitions or sessions there are */
export function planShareFlood(rng: Rng, size: number): ShareFlood {
  const [partitions, members] = [
    [1, 1],
    [20, 1],
    [500, 2],
    [2, 250],
    [200, 50],
  ][rng.below(5)] as [number, number]
  return {
    partitions,
    members,
    groups: Math.ceil(size / Math.max(partitions, members) / (members > 10 ? 2 : 1)),
    idLength: [10, 10, 5000][rng.below(3)]!,
    rounds: members > 10 ? 3 : Math.min(40, 3 + partitions),
  }
}

export class ShareFlooder implements Disposable {
  readonly counts: ShareFloodCounts = { groups: 0, sessions: 0, acquired: 0, applied: 0, rejected: 0 }
  readonly #port: number
  readonly #flood: ShareFlood
  readonly #rng: Rng
  /** They stay open, so that their sessions do. */
  readonly #connections: RawConnection[] = []
  readonly #indexes: readonly number[]

  constructor(port: number, flood: ShareFlood, rng: Rng) {
    this.#port = port
    this.#flood = flood
    this.#rng = rng
    this.#indexes = [...Array(flood.partitions).keys()]
  }

  /** @returns the topic's id */
  async createTopic(): Promise<Uuid> {
    const { partitions } = this.#flood
    await using admin = new Admin({ bootstrap: `127.0.0.1:${this.#port}`, apiTimeoutMs: WAIT_MS })
    const [created] = await admin.createTopics([{ name: TOPIC, partitions }])
    await admin.listOffsets(this.#indexes.map((partition) => ({ topic: TOPIC, partition, at: 'latest' })))
    // This waits until the coordinators exist.
    await admin.alterGroupOffsets(TOPIC, [{ topic: TOPIC, partition: 0, offset: 0 }])
    using connection = await RawConnection.open(this.#port, 'kafka')
    const records = buildBatch(Math.min(2 * HELD_RECORDS, RECORDS_MAX / partitions))
    const topicData = [{ name: TOPIC, partitionData: this.#indexes.map((index) => ({ index, records })) }]
    await connection.request('Produce', 7, { transactionalId: null, acks: -1, timeoutMs: WAIT_MS, topicData })
    return created!.topicId
  }

  async run(topicId: Uuid): Promise<void> {
    const { groups, members } = this.#flood
    let next = 0
    const work = async (wire: RawWire): Promise<void> => {
      const connection = await RawConnection.open(this.#port, wire)
      this.#connections.push(connection)
      for (let index = next++; index < groups * members; index = next++) {
        const member = this.#member(index)
        const { groupId } = member
        if (index < groups && (await setStartOffsets(connection, groupId, TOPIC, this.#indexes.length)) === 0)
          this.counts.groups++
        await connection.request('ShareGroupHeartbeat', 1, {
          ...member,
          memberEpoch: 0,
          subscribedTopicNames: [TOPIC],
        })
        await this.#runSession(connection, member, topicId, this.#rng.fork(`session/${index}`))
        if (index % 10 === 0)
          await connection.request('DescribeShareGroupOffsets', 1, { groups: [{ groupId, topics: null }] })
      }
    }
    await Promise.all(Array.from({ length: CONNECTIONS }, (_, i) => work(i % 2 === 0 ? 'kafka' : 'native')))
  }

  /** Share groups never expire, so an operator must be able to delete them, even if they fill the broker's memory. */
  async deleteGroups(port: number): Promise<void> {
    await using admin = new Admin({ bootstrap: `127.0.0.1:${port}`, apiTimeoutMs: WAIT_MS })
    const listed = new Set((await admin.listGroups()).map(({ group }) => group))
    using connection = await RawConnection.open(port, 'kafka')
    for (let index = 0; index < this.#flood.groups * this.#flood.members; index++) {
      const member = this.#member(index)
      if (listed.has(member.groupId))
        await connection.request('ShareGroupHeartbeat', 1, { ...member, memberEpoch: -1 })
    }
    for (const groupId of listed) await admin.deleteGroups([groupId])
  }

  [Symbol.dispose](): void {
    for (const connection of this.#connections) connection[Symbol.dispose]()
  }

  #member(index: number): { groupId: string; memberId: string } {
    const { groups, idLength } = this.#flood
    return {
      groupId: `flood-${index % groups}`.padEnd(idLength, '-'),
      memberId: `member-${index}`.padEnd(36, '-'),
    }
  }

  async #runSession(
    connection: RawConnection,
    member: { groupId: string; memberId: string },
    topicId: Uuid,
    rng: Rng,
  ): Promise<void> {
    const { counts } = this
    for (let [round, epoch] = [0, 0]; round < this.#flood.rounds; round++) {
      const fetched = await connection.request('ShareFetch', 2, {
        ...shareFetchOf(member, epoch++, topicId, round === 0 ? this.#indexes : []),
        maxRecords: [HELD_RECORDS, HELD_RECORDS, 2 ** 31 - 1, 7][rng.below(4)]!,
        batchSize: [1, HELD_RECORDS][rng.below(2)]!,
        shareAcquireMode: rng.below(2),
      })
      if (fetched.errorCode !== ErrorCode.NONE) return
      if (round === 0) counts.sessions++
      const held = fetched.responses
        .flatMap(({ partitions }) => partitions)
        .filter((each) => each.acquiredRecords.length > 0)
      for (const { firstOffset, lastOffset } of held.flatMap(({ acquiredRecords }) => acquiredRecords))
        counts.acquired += lastOffset - firstOffset + 1
      // A request with more values would only make the broker close the connection.
      let valuesLeft = VALUES_MAX
      const partitions = held
        .map(({ partitionIndex, acquiredRecords }) => ({
          partitionIndex,
          acknowledgementBatches: acknowledgementsOf(acquiredRecords, rng),
        }))
        .filter(({ acknowledgementBatches: batches }) => {
          for (const { acknowledgeTypes } of batches) valuesLeft -= 6 + acknowledgeTypes.length
          return (valuesLeft -= 6) >= 0
        })
      const isRenewAck = partitions.some(({ acknowledgementBatches }) =>
        acknowledgementBatches.some(({ acknowledgeTypes }) => acknowledgeTypes.includes(RENEW)),
      )
      const request = { ...member, shareSessionEpoch: epoch++, isRenewAck, topics: [{ topicId, partitions }] }
      const { responses } = await connection.request('ShareAcknowledge', 2, request)
      for (const { errorCode } of responses.flatMap((topic) => topic.partitions))
        counts[errorCode === ErrorCode.NONE ? 'applied' : 'rejected']++
    }
  }
}

/** Three in four are valid, and leave as many ranges as they can. */
function acknowledgementsOf(acquired: Acquired, rng: Rng) {
  const offsets = acquired.flatMap(({ firstOffset, lastOffset }) =>
    Array.from({ length: lastOffset - firstOffset + 1 }, (_, i) => firstOffset + i),
  )
  const batch = (first: number, last: number, acknowledgeTypes: number[]) => ({
    firstOffset: offset(first),
    lastOffset: offset(last),
    acknowledgeTypes,
  })
  const [first, last] = [offsets[0]!, offsets.at(-1)!]
  const everySecond = (type: number) =>
    offsets.filter((_, i) => i % 2 === 1).map((at) => batch(at, at, [type]))
  const mixed = (types: number[]) =>
    acquired.map(({ firstOffset, lastOffset }) =>
      batch(
        firstOffset,
        lastOffset,
        Array.from(
          { length: lastOffset - firstOffset + 1 },
          (_, i) => types[(firstOffset + i) % types.length]!,
        ),
      ),
    )
  const valid = [
    () => everySecond(ACCEPT),
    () => everySecond(RENEW),
    () => mixed([RELEASE, ACCEPT]),
    () => mixed([RELEASE, REJECT, RENEW, GAP, ACCEPT]),
  ]
  const hostile = [
    () => [batch(first, Number.MAX_SAFE_INTEGER, [ACCEPT])],
    () => [batch(0, Number.MAX_SAFE_INTEGER - 1, [RELEASE, ACCEPT])],
    () => [batch(last + 1, first, [ACCEPT])],
    () => [batch(first, last, [])],
    () => [batch(first, last, [127])],
    () => everySecond(ACCEPT).toReversed(),
    () => offsets.map(() => batch(first, last, [RENEW])),
  ]
  const choices = rng.below(4) === 0 ? hostile : valid
  return choices[rng.below(choices.length)]!()
}
