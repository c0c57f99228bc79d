/**
 * The transcript of a share group (KIP-932) at its coordinator. The inherited methods send the APIs of other group types.
 * Lines have no epochs, because Kafka spends an extra one whenever it initializes a topic's state.
 */
import { ErrorCode, type RequestInputOf } from '@millrace/protocol'
import { ConsumerGroupTranscript, eventually } from './consumer-group-transcript.ts'
import { untilLoaded } from './group-transcript.ts'
import { batchOf, errorName, produce, type Scenario, scenario, type World } from './scenario.ts'
import { alter, describeConfigs } from './scenarios/configs.ts'
import { ShareSession } from './share-session.ts'

export type ShareBeat = Partial<RequestInputOf<'ShareGroupHeartbeat'>>
type Script = (group: ShareGroupTranscript, world: World) => Promise<void>
/** By the short name of each topic. */
type ByTopic<T> = Readonly<Record<string, T>>

export const GROUP_RESOURCE = 32
const SET = 0

/** A scenario that returns the transcript of a group that does not exist yet. Its topic `t` has two partitions. */
export function shareScenario(name: string, script: Script): Scenario {
  return scenario(name, async (world) => {
    const group = new ShareGroupTranscript(world, `${world.topicName('jobs')}-t`)
    await group.createTopic('t', 2)
    await untilLoaded(world)
    await script(group, world)
    return group.lines
  })
}

/** As `shareScenario`, but the group has been assigned `t`, and reads it from the earliest offset. */
export function deliveryScenario(
  name: string,
  script: Script,
  configs: Readonly<Record<string, string>> = {},
): Scenario {
  return shareScenario(name, async (group, world) => {
    await group.configure({ 'share.auto.offset.reset': 'earliest', ...configs })
    await group.subscribe('t')
    await script(group, world)
  })
}

export class ShareGroupTranscript extends ConsumerGroupTranscript {
  /** The assignment that each member was last told. */
  readonly #assigned = new Map<string, readonly { topicId: string; partitions: readonly number[] }[]>()

  /** Sets configs of the group, and waits until they apply. */
  async configure(values: Readonly<Record<string, string>>): Promise<void> {
    const configs = Object.entries(values).map(([name, value]) => ({ name, value, configOperation: SET }))
    const error = await alter(this.world, this.groupId, configs, false, GROUP_RESOURCE)
    if (error !== 'NONE') throw new Error(`the group's configs are rejected with ${error}`)
    await eventually(
      () => describeConfigs(this.world, this.groupId, Object.keys(values), GROUP_RESOURCE),
      (described) => described.configs.every(({ name, value }) => value === values[name]),
    )
    await this.untilPublished()
  }

  /** Appends one batch of each size to a partition of `t`. */
  async append(sizes: readonly number[], { partition = 0, timestamp = Date.now() } = {}): Promise<void> {
    for (const length of sizes) {
      const batch = batchOf(Array.from({ length }, () => ({ value: 'job', timestamp })))
      const { error } = (await produce(this.world, this.topic, batch, { partition })) as { error: string }
      if (error !== 'NONE') throw new Error(`a batch is rejected with ${error}`)
    }
  }

  async deleteRecords(offset: number): Promise<void> {
    const topics = [{ name: this.topic, partitions: [{ partitionIndex: 0, offset }] }]
    const response = await this.world.connection.request('DeleteRecords', 2, { topics, timeoutMs: 30_000 })
    this.note(`delete records below ${offset}`, response.topics[0]!.partitions[0]!.errorCode)
  }

  async deleteTopic(name: string): Promise<void> {
    const request = { topicNames: [this.prefix + name], timeoutMs: 30_000 }
    const { responses } = await this.world.connection.request('DeleteTopics', 5, request)
    this.note(`delete topic ${name}`, responses[0]!.errorCode)
    await this.untilPublished()
  }

  idOf(name: string) {
    return [...this.topicNames].findLast(([, label]) => label === name)![0]
  }

  labelOf(topicId: string): string {
    return [...this.topicNames].find(([id]) => id === topicId)?.[1] ?? topicId
  }

  /** A member's share session, on a connection of its own. It is not open yet. */
  async session(name: string): Promise<ShareSession> {
    return new ShareSession(this, name, await this.world.open())
  }

  /** Sends a ShareGroupHeartbeat, and writes no line. */
  async sendBeat(name: string, changes: ShareBeat = {}) {
    const request = { groupId: this.groupId, memberId: name, memberEpoch: this.epochOf(name), ...changes }
    const response = await this.world.connection.request('ShareGroupHeartbeat', 1, request)
    if (response.errorCode !== ErrorCode.NONE || response.memberEpoch < 0) return response
    this.epochs.set(name, response.memberEpoch)
    if (response.assignment !== null) this.#assigned.set(name, response.assignment.topicPartitions)
    return response
  }

  async shareBeat(name: string, what = 'beats', changes: ShareBeat = {}): Promise<void> {
    const response = await this.sendBeat(name, changes)
    const { errorCode, memberId, memberEpoch, heartbeatIntervalMs, assignment } = response
    if (errorCode !== ErrorCode.NONE) return this.note(`${name} ${what}`, errorCode)
    const epoch = memberEpoch > 0 ? 'an epoch' : memberEpoch
    const assigned = assignment === null ? 'no assignment' : 'an assignment'
    this.note(`${name} ${what}`, errorCode, memberId, epoch, heartbeatIntervalMs > 0, assigned)
  }

  joiningWith(...topics: readonly string[]): ShareBeat {
    return { memberEpoch: 0, subscribedTopicNames: topics.map((name) => this.prefix + name) }
  }

  /** The member `owner` joins and is assigned these topics. Kafka serves a partition to a group only after that. */
  async subscribe(...topics: readonly string[]): Promise<void> {
    await this.sendBeat('owner', this.joiningWith(...topics))
    await eventually(
      () => this.sendBeat('owner'),
      () => this.#assigned.get('owner')?.length === topics.length,
    )
  }

  async unsubscribe(): Promise<void> {
    await this.sendBeat('owner', { memberEpoch: -1 })
  }

  /** Sends heartbeats until the members together have `wanted`. The line has the sizes of their assignments. */
  async untilSharing(names: readonly string[], wanted: string): Promise<void> {
    const ask = async (): Promise<string> => {
      for (const name of [...names, ...names]) await this.sendBeat(name)
      const all = names.flatMap((name) => this.#assigned.get(name) ?? [])
      const topics = [...Map.groupBy(all, ({ topicId }) => this.labelOf(topicId))]
      const union = (shares: typeof all) => [...new Set(shares.flatMap(({ partitions }) => partitions))]
      return topics
        .map(
          ([topic, shares]) =>
            `${topic}:${union(shares)
              .toSorted((a, b) => a - b)
              .join()}`,
        )
        .sort()
        .join(' ')
    }
    await eventually(ask, (assigned) => assigned === wanted)
    await ask()
    const sizes = names.map(
      (name) => this.#assigned.get(name)!.flatMap(({ partitions }) => partitions).length,
    )
    this.note(
      `${names.join(', ')} share`,
      ErrorCode.NONE,
      wanted,
      sizes.toSorted((a, b) => a - b),
    )
  }

  async describedShareGroup(groupId = this.groupId) {
    const { groups } = await this.world.connection.request('ShareGroupDescribe', 1, { groupIds: [groupId] })
    return groups[0]!
  }

  /** ShareGroupDescribe: a line for the group, and one for each member. */
  async showShareGroup(groupId = this.groupId): Promise<void> {
    const { errorCode, groupState, groupEpoch, assignmentEpoch, assignorName, members } =
      await this.describedShareGroup(groupId)
    this.note('share describe', errorCode, groupState, assignorName, groupEpoch === assignmentEpoch)
    const lines = members.map((member) =>
      [
        `- ${member.memberId} in ${member.memberEpoch === groupEpoch ? "the group's" : 'an older'} epoch`,
        `has ${members.length === 1 ? this.text(member.assignment.topicPartitions) : 'a part'}`,
        `reads ${member.subscribedTopicNames.toSorted().join()}`,
        `${member.clientId} at ${member.clientHost}, rack ${member.rackId}`,
      ]
        .join(' | ')
        .replaceAll(this.prefix, ''),
    )
    this.lines.push(...lines.sort())
  }

  /** DescribeShareGroupOffsets. @param asked null: all topics of the group */
  async offsets(asked: ByTopic<number[]> | null = { t: [0] }, version = 1, groupId = this.groupId) {
    const topics =
      asked &&
      Object.entries(asked).map(([name, partitions]) => ({ topicName: this.prefix + name, partitions }))
    const { groups } = await this.#describeOffsets(version, groupId, topics)
    const found = groups[0]!.topics.flatMap((topic) =>
      topic.partitions.map(
        ({ partitionIndex, errorCode, startOffset, lag }) =>
          `${this.#topicOf(topic)}:${partitionIndex} ${errorName(errorCode)} start ${startOffset} lag ${lag}`,
      ),
    )
    this.note(`offsets v${version}`, groups[0]!.errorCode, ...found.sort())
  }

  /** The lag of a partition of `t`. The line has no start offset, because Kafka's is one acknowledgement behind. */
  async lag(partition = 0): Promise<void> {
    const topics = [{ topicName: this.topic, partitions: [partition] }]
    const response = await this.#describeOffsets(1, this.groupId, topics)
    const { errorCode, lag } = response.groups[0]!.topics[0]!.partitions[0]!
    this.note('lag', errorCode, lag)
  }

  /** AlterShareGroupOffsets. @param wanted pairs of a partition and its start offset */
  async alterOffsets(wanted: ByTopic<readonly (readonly [number, number])[]>, groupId = this.groupId) {
    const topics = Object.entries(wanted).map(([name, pairs]) => ({
      topicName: this.prefix + name,
      partitions: pairs.map(([partitionIndex, startOffset]) => ({ partitionIndex, startOffset })),
    }))
    const response = await this.world.connection.request('AlterShareGroupOffsets', 0, { groupId, topics })
    const results = response.responses.flatMap((topic) =>
      topic.partitions.map(
        (each) => `${this.#topicOf(topic)}:${each.partitionIndex} ${errorName(each.errorCode)}`,
      ),
    )
    this.note(`alter ${JSON.stringify(wanted).replaceAll('"', '')}`, response.errorCode, ...results.sort())
  }

  /** DeleteShareGroupOffsets. */
  async deleteOffsets(names: readonly string[], groupId = this.groupId): Promise<void> {
    const topics = names.map((name) => ({ topicName: this.prefix + name }))
    const response = await this.world.connection.request('DeleteShareGroupOffsets', 0, { groupId, topics })
    const results = response.responses.map((topic) => `${this.#topicOf(topic)} ${errorName(topic.errorCode)}`)
    this.note(`delete offsets of [${names.join()}]`, response.errorCode, ...results.sort())
  }

  /** Waits for the dead letters that Millrace writes by default, because their records count as lag until then. */
  #describeOffsets(
    version: number,
    groupId: string,
    topics: { topicName: string; partitions: number[] }[] | null,
  ) {
    return eventually(
      () =>
        this.world.connection.request('DescribeShareGroupOffsets', version, {
          groups: [{ groupId, topics }],
        }),
      ({ groups }) =>
        groups[0]!.topics.every(({ partitions }) => partitions.every((each) => each.archivingCount === 0)),
    )
  }

  /** The short name, marked if the id is not that topic's. */
  #topicOf({ topicName, topicId }: { readonly topicName: string; readonly topicId: string }): string {
    const name = topicName.replace(this.prefix, '')
    return this.labelOf(topicId) === name ? name : `${name} without id`
  }
}
