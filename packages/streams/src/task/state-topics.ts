/** Finds or creates a run's changelog, checkpoint, repartition and late topics, and detects changes to them or the inputs. */
import { storeOfTopic, changelogTopicOf } from '@millrace/base'
import { BrokerError, delay, isRetriable, MillraceError } from '@millrace/client'
import type { Cluster, TopicMetadata } from '@millrace/client'
import {
  createStateTopics,
  lateRecordTopic,
  mayAlterTopic,
  mayWriteTopic,
  tryDescribeConfigs,
} from '@millrace/handlers'
import type { OutcomeSinkHost, RunTopics } from '@millrace/handlers'
import { PACK_BYTES_MAX } from '../steps/packed-record.ts'
import { PIPELINE_CHANGELOG } from '../steps/stage.ts'
import { countPartitions, isKeyed } from './partition-counts.ts'
import { createPartitionsAddedError, createStateMismatchError } from './state-errors.ts'
import type { StatePlan } from './state-plan.ts'

/** Kafka's default for `max.message.bytes`. */
const MESSAGE_BYTES_DEFAULT = 1_048_588
/** The space reserved for the batch header, the record framing and the `due` header of a changelog record. */
const RECORD_OVERHEAD_BYTES = 128
/** Segments are kept small, because the active segment is never compacted and a restore reads all of it. */
const SEGMENT_BYTES = 32 * 1024 * 1024
const LOOKUPS_MAX = 100

export class StateTopics {
  /** Null if the run needs no topic for late records, or may not create it. */
  lateTopic: string | null = null
  /** Whether this is a pipeline whose topics are known to accept records of a pack's size. Set by `prepare`. */
  packsRecords = false
  /** The number of partitions of each stage's input topics. Empty before `prepare`. */
  #partitionCounts = new Map<string, number>()
  /** The inputs of the stages whose state depends on their partition count. */
  readonly #keyedTopics: readonly string[]
  readonly #plan: StatePlan
  readonly #cluster: Cluster
  readonly #group: string
  readonly #topics: RunTopics
  readonly #inputTopics: readonly string[]
  /** The run's changelog and checkpoint topics. */
  readonly #storeTopics: readonly string[]
  readonly #repartitionTopics: readonly string[]
  readonly #ids = new Map<string, string>()
  /** The ids that the input topics had when the state topics were prepared. */
  #inputIds: ReadonlyMap<string, string> = new Map()
  readonly #prepareRun: () => Promise<void>
  #preparing: Promise<void> | null = null
  /** The `max.message.bytes` of each store's changelog topic, cached because every write checks it. */
  readonly #bytesMax = new Map<string, number>()

  /** @param prepareRun repeats the run's preparations, which include `prepare` */
  constructor({ cluster, group, topics }: OutcomeSinkHost, plan: StatePlan, prepareRun: () => Promise<void>) {
    const inputs = plan.stages.flatMap((stage) => stage.inputs)
    const stores = plan.stages.flatMap((stage) => [
      stage.checkpointStore,
      ...stage.stores.map(({ changelog }) => changelog),
    ])
    this.#plan = plan
    this.#prepareRun = prepareRun
    this.#cluster = cluster
    this.#group = group
    this.#topics = topics
    this.#inputTopics = inputs.flatMap(({ topic, upstream }) => (upstream === null ? topic : []))
    this.#keyedTopics = plan.stages.filter(isKeyed).flatMap((stage) => stage.inputs.map(({ topic }) => topic))
    this.#storeTopics = [...new Set(stores)].map((name) => changelogTopicOf(group, name))
    this.#repartitionTopics = inputs.flatMap(({ topic, upstream }) => (upstream === null ? [] : topic))
  }

  partitionCountOf(input: string): number {
    return this.#partitionCounts.get(input)!
  }

  topicIdOf(store: string): string {
    return this.#ids.get(changelogTopicOf(this.#group, store))!
  }

  /** The size limit for one entry of the store, key and value together. */
  entryBytesMaxOf(store: string): number {
    return (this.#bytesMax.get(store) ?? MESSAGE_BYTES_DEFAULT) - RECORD_OVERHEAD_BYTES
  }

  /**
   * Waits for the input topics, and creates missing internal topics.
   * @throws MillraceError `PARTITIONS_DIFFER`, `STATE_MISMATCH` or `CREATE_FAILED`
   */
  async prepare(signal: AbortSignal): Promise<void> {
    const topics = this.#topics
    const own = [...this.#storeTopics, ...this.#repartitionTopics]
    const sources = await topics.withRetries('find its input topics', signal, () =>
      this.#fetchMetadata(this.#inputTopics, signal),
    )
    await topics.withRetries('find the topics of its state', signal, async () => {
      const existing = await this.#listTopics(signal)
      this.#adoptPartitionCounts(
        sources,
        await this.#fetchMetadata(
          own.filter((name) => existing.has(name)),
          signal,
        ),
      )
      await this.#create(
        own.filter((name) => !existing.has(name)),
        signal,
      )
      if (this.#plan.hasLateRecords) await this.#prepareLateTopic(signal, existing)
      const found = await this.#fetchMetadata(own, signal)
      this.#adoptPartitionCounts(sources, found)
      for (const { name, topicId } of found) this.#ids.set(name, topicId)
      this.#inputIds = new Map(
        this.#inputTopics.map((name) => [name, this.#cluster.metadata.topic(name)?.topicId ?? '']),
      )
      await this.#readConfigs(signal)
      await this.#checkRepartitionRetention(signal)
    })
  }

  /** Finds the topics that a task needs to empty the stores of removed steps. The run may have no stores of its own. */
  async prepareDrain(signal: AbortSignal): Promise<void> {
    const changelog = changelogTopicOf(this.#group, PIPELINE_CHANGELOG)
    if (this.#ids.has(changelog)) return
    await this.#topics.withRetries('find the topics of its former steps', signal, async () => {
      await this.#prepareLateTopic(signal)
      const found = await this.#fetchMetadataIfExists(changelog, signal)
      if (found === undefined)
        throw createStateMismatchError(this.#group, `the topic ${changelog} was deleted`)
      this.#ids.set(changelog, found.topicId)
    })
  }

  /** Prepares the tasks that empty the repartition topic of a removed `keyBy`. */
  async prepareFormerTopic(topic: string, signal: AbortSignal): Promise<void> {
    await this.#prepareLateTopic(signal)
    this.#partitionCounts.set(topic, (await this.#fetchMetadata([topic], signal))[0]!.partitions.length)
  }

  /**
   * Checks that no input topic with state has gained partitions, and that no internal topic was deleted.
   *
   * Call it after messages are handled and before they are committed. If their producer already used a higher partition count,
   * the brokers' metadata shows that count by then.
   * @throws MillraceError `STATE_MISMATCH`, or a retriable error
   */
  async requireUnchanged(signal: AbortSignal): Promise<void> {
    const { metadata } = this.#cluster
    const late = this.lateTopic === null ? [] : [this.lateTopic]
    await this.#cluster.refresh([...this.#inputTopics, ...this.#ids.keys(), ...late])
    if (this.#plan.policy.restartsWhenEmpty && this.#areAllReplaced()) await this.#prepareAgain()
    // An operator may delete the late topic. Automatic creation would bring it back with a limited retention.
    for (const name of late)
      if ((metadata.topic(name) ?? (await this.#fetchMetadataIfExists(name, signal))) === undefined)
        await this.#create([name], signal)
    for (const name of this.#inputTopics) {
      const partitionsAddedError = this.checkPartitionCount(name)
      if (partitionsAddedError !== null) throw partitionsAddedError
    }
    for (const [name, topicId] of this.#ids) {
      const found = metadata.topic(name) ?? (await this.#fetchMetadataIfExists(name, signal))
      if (found?.topicId !== topicId)
        throw createStateMismatchError(this.#group, `the topic ${name} was deleted`)
    }
  }

  /** If only the state topics are gone, the state is lost. If the inputs are gone too, the run has nothing to continue. */
  #areAllReplaced(): boolean {
    const { metadata } = this.#cluster
    return [...this.#inputIds, ...this.#ids].every(
      ([name, topicId]) => metadata.topic(name)?.topicId !== topicId,
    )
  }

  #prepareAgain(): Promise<void> {
    return (this.#preparing ??= this.#prepareRun().finally(() => (this.#preparing = null)))
  }

  /**
   * Returns an error if the topic has more partitions than the state.
   * @param partition a partition that is known to exist, even if the cached metadata lacks it
   */
  checkPartitionCount(topic: string, partition = 0): MillraceError | null {
    if (this.#plan.policy.partitionCount !== null || !this.#keyedTopics.includes(topic)) return null
    const count = Math.max(partition + 1, this.#cluster.metadata.topic(topic)?.partitions.length ?? 0)
    return count > this.partitionCountOf(topic)
      ? createPartitionsAddedError(this.#group, topic, count, this.partitionCountOf(topic))
      : null
  }

  /**
   * Adds partitions to a store's topic, after the input of a stage that is not keyed has gained some.
   * @returns false if this client may not
   */
  async ensurePartition(store: string, partition: number, signal: AbortSignal): Promise<boolean> {
    const name = changelogTopicOf(this.#group, store)
    const { metadata, env, options } = this.#cluster
    // `requireUnchanged` reports a deleted topic.
    const isMissing = (): boolean => partition >= (metadata.topic(name)?.partitions.length ?? Infinity)
    if (!isMissing()) return true
    const isAdded = await this.#topics.withRetries('add partitions to a topic of its state', signal, () =>
      this.#tryAddPartitions(name, partition + 1, signal),
    )
    // Brokers learn of new partitions a little later than the controller.
    for (let lookups = isAdded ? LOOKUPS_MAX : 1; lookups > 0; lookups--) {
      await this.#topics.withRetries('find a topic of its state', signal, () =>
        this.#fetchMetadata([name], signal),
      )
      if (!isMissing()) return true
      await delay(env.timers, options.retryBackoffMs, signal)
    }
    return false
  }

  /** @returns false if the ACLs or a policy forbid it */
  async #tryAddPartitions(name: string, totalPartitions: number, signal: AbortSignal): Promise<boolean> {
    if (!(await mayAlterTopic(this.#cluster, name, signal))) return false
    try {
      // A task writes to its own partition, so no key moves.
      await this.#topics.admin.createPartitions([{ name, totalPartitions }], { signal, force: true })
      return true
    } catch (error) {
      if (!(error instanceof BrokerError) || isRetriable(error)) throw error
      // Another task has added the partitions first.
      return error.code === 'INVALID_PARTITIONS'
    }
  }

  /** The topics of a pipeline's stores and checkpoints are shared, and need a partition for each task of the largest stage. */
  #wantedPartitionsOf(
    name: string,
    inputs = this.#plan.isPipeline ? [...this.#partitionCounts.keys()] : this.#keyedTopics,
  ): number {
    if (!this.#storeTopics.includes(name)) return this.#partitionCounts.get(name) ?? 1
    return Math.max(1, ...inputs.map((topic) => this.partitionCountOf(topic)))
  }

  async #create(names: readonly string[], signal: AbortSignal): Promise<void> {
    const missing = names.map((name) => ({
      name,
      partitions: this.#wantedPartitionsOf(name),
      configs: this.#configsOf(name),
    }))
    await createStateTopics(this.#topics.admin, this.#inputTopics, missing, { signal })
  }

  async #prepareLateTopic(signal: AbortSignal, existing?: ReadonlySet<string>): Promise<void> {
    const { onLate, isPipeline } = this.#plan
    if (onLate !== undefined || (existing === undefined && this.lateTopic !== null)) return
    existing ??= await this.#listTopics(signal)
    const name = lateRecordTopic(this.#group)
    try {
      if (!existing.has(name)) await this.#create([name], signal)
      if (!(await mayWriteTopic(this.#cluster, name, signal)))
        throw new MillraceError(
          'CREATE_FAILED',
          `this client may not write the topic ${name}. Allow that, or set onLate`,
        )
      this.lateTopic = name
    } catch (error) {
      // An aggregate or join may be older than this topic, with ACLs or a policy that allow only its other topics.
      if (
        isPipeline ||
        !(error instanceof MillraceError) ||
        error.code !== 'CREATE_FAILED' ||
        isRetriable(error)
      )
        throw error
      const text = `group ${this.#group} only logs the offsets of late records, because ${error.message}`
      this.#cluster.warnings.warn(`state:late-topic:${this.#group}`, text, { error })
    }
  }

  #configsOf(name: string): Record<string, string> {
    return !this.#storeTopics.includes(name)
      ? {
          'cleanup.policy': 'delete',
          'retention.ms': '-1',
          'retention.bytes': '-1',
          'segment.bytes': String(SEGMENT_BYTES),
        }
      : {
          'cleanup.policy': 'compact',
          // A restore reads every tombstone and transaction marker that is left.
          'delete.retention.ms': '86400000',
          'segment.bytes': String(SEGMENT_BYTES),
        }
  }

  /** @param own those of the run's internal topics that exist */
  #adoptPartitionCounts(sources: readonly TopicMetadata[], own: readonly TopicMetadata[]): void {
    const { stages, policy, isPipeline } = this.#plan
    const existing = [...sources, ...own].map(
      ({ name, partitions }) => [name, policy.partitionCount ?? partitions.length] as const,
    )
    this.#partitionCounts = countPartitions(stages, new Map(existing))
    for (const { name, partitions } of own) {
      const wanted = this.#wantedPartitionsOf(name, this.#keyedTopics)
      // A pipeline's checkpoints record each stage's partition count, so its shared topics may be larger.
      const isShared = isPipeline && this.#storeTopics.includes(name)
      const isOfSource = stages.some(
        (stage) =>
          !isPipeline && !isKeyed(stage) && storeOfTopic(this.#group, name) === stage.checkpointStore,
      )
      if (partitions.length === wanted || (isShared && partitions.length > wanted) || isOfSource) continue
      const input = [...this.#inputTopics, ...this.#repartitionTopics].find(
        (topic) => this.#keyedTopics.includes(topic) && this.partitionCountOf(topic) === wanted,
      )
      throw createStateMismatchError(
        this.#group,
        `${input} has ${wanted} partitions, but ${name} has ${partitions.length}, so keys are not where their state is`,
        isShared
          ? `If ${input} is a new input, or had no steps with state, add partitions to ${name}`
          : undefined,
      )
    }
  }

  /** The run purges these topics itself, so it could not tell if retention had deleted unread records. */
  async #checkRepartitionRetention(signal: AbortSignal): Promise<void> {
    const names = ['cleanup.policy', 'retention.ms', 'retention.bytes']
    for (const { name, configs } of await tryDescribeConfigs(
      this.#topics.admin,
      this.#repartitionTopics,
      names,
      { signal },
    )) {
      const wanted = this.#configsOf(name)
      const wrong = configs.find((entry) => entry.value !== wanted[entry.name])
      if (wrong === undefined) continue
      const remedy = `Set its ${wrong.name} to ${wanted[wrong.name]}`
      throw createStateMismatchError(this.#group, `${name} could lose unread records`, remedy)
    }
  }

  async #readConfigs(signal: AbortSignal): Promise<void> {
    const names = ['cleanup.policy', 'max.message.bytes']
    for (const { name, configs } of await tryDescribeConfigs(this.#topics.admin, this.#storeTopics, names, {
      signal,
    })) {
      const [policy, bytesMax] = names.map((key) => configs.find((entry) => entry.name === key)?.value)
      // Every pipeline has a checkpoint topic, and its other topics were created with the same limit.
      if (storeOfTopic(this.#group, name) === '_checkpoint')
        this.packsRecords = this.#plan.isPipeline && Number(bytesMax) >= 2 * PACK_BYTES_MAX
      for (const store of this.#plan.stages.flatMap(({ stores }) => stores))
        if (Number(bytesMax) > 0 && store.changelog === storeOfTopic(this.#group, name))
          this.#bytesMax.set(store.name, Number(bytesMax) - store.keyPrefix.length)
      if (policy?.includes('delete') === true)
        throw createStateMismatchError(
          this.#group,
          `retention would delete state from ${name}`,
          'Set its cleanup.policy to compact',
        )
    }
  }

  async #listTopics(signal: AbortSignal): Promise<Set<string>> {
    return new Set((await this.#topics.admin.listTopics({ signal })).map(({ name }) => name))
  }

  async #fetchMetadata(names: readonly string[], signal: AbortSignal): Promise<TopicMetadata[]> {
    const cluster = this.#cluster
    await cluster.retrying('look up topics', cluster.scope({ signal }), () => cluster.refresh(names))
    return await Promise.all(names.map((name) => cluster.topic(name, cluster.scope({ signal }))))
  }

  /** The topic's metadata; undefined if it is deleted. The lookup retries, as a new broker may not know the topic yet. */
  async #fetchMetadataIfExists(name: string, signal: AbortSignal): Promise<TopicMetadata | undefined> {
    try {
      return await this.#cluster.topic(name, this.#cluster.scope({ signal }))
    } catch (error) {
      if (error instanceof BrokerError && error.code === 'UNKNOWN_TOPIC_OR_PARTITION') return undefined
      throw error
    }
  }
}
