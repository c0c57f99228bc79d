/** A broker of two shards with a share group `g`, and members that speak the protocol directly. */
import { setImmediate as turn } from 'node:timers/promises'
import { FEATURE_LEVEL_MAX, FEATURE_NAME } from '@millrace/metadata'
import { AcknowledgeType, metadataRecord } from '@millrace/protocol'
import type { RequestInputOf, ResponseOf } from '@millrace/protocol'
import { valuesOf } from '../../../partition/test/support/batches.ts'
import { batchOf, ErrorCode, type FixtureOptions, type SendOptions } from '../support/shard-fixture.ts'
import { type ShardFixture, TestConnection } from '../support/shard-fixture.ts'
import { TwoShards } from '../support/two-shards.ts'

export const { ACCEPT, RELEASE, REJECT, RENEW } = AcknowledgeType

/** First offset, last offset, and one type or one for each offset. */
export type Ack = readonly [number, number, ...number[]]

type FetchChanges = Partial<RequestInputOf<'ShareFetch'>> & { readonly acks?: readonly Ack[] }
type Fetched = ResponseOf<'ShareFetch'>

/** Topic `t` has partition 0 on the first shard, and partition 1 on the second. */
export class ShareRig implements AsyncDisposable {
  readonly shards: TwoShards

  private constructor(shards: TwoShards) {
    this.shards = shards
  }

  /** The group starts at offset 0 of both partitions. It has no dead letters, because no controller could create their topic. */
  static async open(
    groupConfigs: Readonly<Record<string, string>> = {},
    config: FixtureOptions['config'] = {},
  ): Promise<ShareRig> {
    const rig = new ShareRig(await TwoShards.open('os', config))
    const { metadata } = rig.shards.broker
    metadata.commit([
      metadataRecord('FeatureLevelRecord', { name: FEATURE_NAME, featureLevel: FEATURE_LEVEL_MAX }),
    ])
    metadata.createTopic('__consumer_offsets', 1)
    rig.configure({ 'errors.deadletterqueue.topic.name': '', ...groupConfigs })
    await rig.until(async () => (await rig.reset(0)) === ErrorCode.NONE)
    return rig
  }

  get topicId() {
    return this.shards.broker.metadata.image.topics.byName('t')!.id
  }

  configure(configs: Readonly<Record<string, string>>): void {
    const records = Object.entries(configs).map(([name, value]) =>
      metadataRecord('ConfigRecord', { resourceType: 32, resourceName: 'g', name, value }),
    )
    if (records.length > 0) this.shards.broker.metadata.commit(records)
  }

  /** Sends the coordinator a request, as the leader of partition 0 would. */
  async storedState() {
    const { leaderEpoch } = this.shards.broker.metadata.image.topics.byName('t')!.partitions[0]!
    const request = { groupId: 'g', partitions: [{ topicId: this.topicId, partition: 0, leaderEpoch }] }
    return (await this.shards.first.send('ReadShareState', request)).partitions[0]!
  }

  async reset(startOffset: number, groupId = 'g'): Promise<number> {
    const partitions = [0, 1].map((partitionIndex) => ({ partitionIndex, startOffset }))
    const request = { groupId, topics: [{ topicName: 't', partitions }] }
    return (await this.shards.first.send('AlterShareGroupOffsets', request)).errorCode
  }

  /** Appends one batch for each size. */
  async produce(sizes: readonly number[], partition = 0): Promise<void> {
    for (const size of sizes)
      await this.shards.first.produce('t', partition, batchOf(Array.from({ length: size }, () => 'v')))
  }

  async describe(partition = 0, query = {}) {
    const groups = [{ groupId: 'g', topics: [{ topicName: 't', partitions: [partition] }], ...query }]
    const response = await this.shards.second.send('DescribeShareGroupOffsets', { groups })
    return response.groups[0]!.topics[0]!.partitions[0]!
  }

  member(memberId: string, partitions = [0], shard: 'first' | 'second' = 'first'): Member {
    return new Member(this, memberId, partitions, this.shards[shard])
  }

  /** Lets both shards finish what they can do without time passing. */
  async settle(): Promise<void> {
    for (let turns = 0; turns < 40; turns++) await turn()
  }

  async advance(ms: number): Promise<void> {
    await this.settle()
    this.shards.broker.time.advance(ms)
    await this.settle()
  }

  /** Lets time pass in small steps. */
  async until(isDone: () => boolean | Promise<boolean>): Promise<void> {
    while (!(await isDone())) await this.advance(10)
  }

  /** Lets time pass until the promise has settled. */
  async timed<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false
    const settled = promise.finally(() => (isSettled = true))
    await this.until(() => isSettled)
    return settled
  }

  async metrics() {
    const { first, second } = this.shards
    return [(await first.shard.metrics()).shareGroups!, (await second.shard.metrics()).shareGroups!] as const
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.shards[Symbol.asyncDispose]()
  }
}

export class Member {
  connection = new TestConnection()
  shard: ShardFixture
  epoch = 0
  groupId = 'g'
  readonly #rig: ShareRig
  readonly #memberId: string
  readonly #partitions: readonly number[]

  constructor(rig: ShareRig, memberId: string, partitions: readonly number[], shard: ShardFixture) {
    this.#rig = rig
    this.#memberId = memberId
    this.#partitions = partitions
    this.shard = shard
  }

  /** Names its partitions only in the first request. Acknowledgements are for its first partition. */
  request({ acks, ...changes }: FetchChanges = {}, options: SendOptions = {}): Promise<Fetched> {
    const named = this.epoch === 0 ? this.#partitions : acks === undefined ? [] : this.#partitions.slice(0, 1)
    const limits = { maxWaitMs: 0, minBytes: 1, maxRecords: 100, batchSize: 100 }
    const request = { ...this.#session(named, acks), ...limits, ...changes }
    return this.shard.send('ShareFetch', request, { connection: this.connection, ...options })
  }

  /** @returns the acquired ranges, such as `0-4x1` for offsets 0 to 4 in their first delivery */
  async fetch(changes: FetchChanges = {}): Promise<string> {
    return rangesOf(await this.request(changes))
  }

  /** @returns the error code of the request, or else of the partition */
  async acknowledge(
    acks: readonly Ack[],
    changes: Partial<RequestInputOf<'ShareAcknowledge'>> = {},
  ): Promise<number> {
    const request = { ...this.#session(this.#partitions.slice(0, 1), acks), ...changes }
    const response = await this.shard.send('ShareAcknowledge', request, { connection: this.connection })
    return response.errorCode || (response.responses[0]?.partitions[0]!.errorCode ?? ErrorCode.NONE)
  }

  close(acks: readonly Ack[] = []): Promise<number> {
    return this.acknowledge(acks, { shareSessionEpoch: -1 })
  }

  #session(named: readonly number[], acks: readonly Ack[] = []) {
    const acknowledgementBatches = acks.map(([firstOffset, lastOffset, ...acknowledgeTypes]) => ({
      firstOffset,
      lastOffset,
      acknowledgeTypes,
    }))
    const partitions = named.map((partitionIndex) => ({ partitionIndex, acknowledgementBatches }))
    const topics = partitions.length === 0 ? [] : [{ topicId: this.#rig.topicId, partitions }]
    return { groupId: this.groupId, memberId: this.#memberId, shareSessionEpoch: this.epoch++, topics }
  }
}

/** Ranges of partition 1 have the prefix `1:`. An error is shown as `error CODE`. */
export function rangesOf({ errorCode, responses }: Fetched): string {
  if (errorCode !== ErrorCode.NONE) return `error ${errorCode}`
  return responses
    .flatMap(({ partitions }) => partitions)
    .flatMap(({ partitionIndex, errorCode: code, acquiredRecords }) => {
      const prefix = partitionIndex === 0 ? '' : `${partitionIndex}:`
      if (code !== ErrorCode.NONE) return `${prefix}error ${code}`
      return acquiredRecords.map(
        (one) => `${prefix}${one.firstOffset}-${one.lastOffset}x${one.deliveryCount}`,
      )
    })
    .join(' ')
}

export function offsetsIn({ responses }: Fetched): number[] {
  return valuesOf(responses[0]!.partitions[0]!.records!).map(([offset]) => offset)
}
