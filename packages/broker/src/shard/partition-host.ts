/**
 * The partitions of one shard: opens them, updates their roles and closes them as the metadata changes. A replica stays
 * open as long as this broker has it, so regaining a leadership, as after every fencing, needs no recovery.
 *
 * Owns: the shard's partitions and the topic table's entries. Must not know: requests, what a role means, other shards'
 * partitions (except which shard has them).
 * Invariant: a log that can't be opened makes only its own partition unavailable, and is retried.
 */
import { backoffMs, type BackoffOptions, type Env, getOrInsert, type Uuid } from '@millrace/base'
import { brokerConfigSources, MetadataImage, resolveTopicConfig, sourcesForTopic } from '@millrace/metadata'
import type { ConfigEntries, MetadataDelta, PartitionImage, TopicDelta } from '@millrace/metadata'
import { ErrorCode } from '@millrace/protocol'
import type { Log, RepairPolicy } from '@millrace/storage'
import type { ShardConfig } from '../config.ts'
import { hasPeers, Partition, topicSettings } from '@millrace/partition'
import { hasDefaultRetention } from '../share/unfinished-jobs.ts'
import type { PartitionDependencies, ReopenOptions, TopicSettings } from '@millrace/partition'
import type { PartitionSlot, TopicEntry, TopicTable } from '../view/topic-table.ts'
import { checkpointOf, closeLog } from './log-checkpoints.ts'
import { DirectoryRemovals } from './directory-removals.ts'
import type { DirectoryRemoval } from './directory-removals.ts'
import type { LogIdentity, LogOpener } from './log-opener.ts'
import { ReplicaAdmission } from './replica-admission.ts'
import type { ShardCloseResult } from './shard-control.ts'
import type { PartitionCheckpoint, SupervisorCalls } from '../context/supervisor-calls.ts'
import type { ShardPlacement } from '../context/shard-start.ts'
import { UnopenedReplica } from './unopened-replica.ts'

export interface PartitionHostOptions {
  readonly env: Pick<Env, 'clock' | 'log' | 'timers'>
  readonly config: Pick<ShardConfig, 'nodeId' | 'staticEntries' | 'shardHeapBytes'>
  readonly topics: TopicTable
  readonly logs: LogOpener
  readonly dependencies: PartitionDependencies
  /** Called for each new partition before it starts, to add observers. */
  onOpened(partition: Partition): void
  readonly folders: Pick<SupervisorCalls, 'forgetPartition' | 'directoryRemoved'>
}

export class PartitionHost {
  /** How many new partitions this shard has begun to create. It shows the progress of a large change of metadata. */
  createdCount = 0
  readonly #options: PartitionHostOptions
  readonly #topics: TopicTable
  /** The shard number of each of this broker's partitions, by topic id and partition index. */
  readonly #placements = new Map<Uuid, number[]>()
  readonly #removals: DirectoryRemovals
  readonly #admission: ReplicaAdmission
  #image: MetadataImage
  /** Cached settings of topics without their own configuration; null if they must be resolved again. */
  #inheritedSettings: TopicSettings | null = null
  #isClosed = false

  constructor(options: PartitionHostOptions) {
    this.#options = options
    this.#topics = options.topics
    this.#removals = new DirectoryRemovals({ ...options, deadlines: options.dependencies.replicas.deadlines })
    this.#image = MetadataImage.empty('')
    this.#admission = new ReplicaAdmission({
      heapBytes: options.config.shardHeapBytes ?? Infinity,
      logger: options.env.log,
      deadlines: options.dependencies.replicas.deadlines,
      image: () => this.#image,
    })
  }

  get unopenedCount(): number {
    return [...this.#unopenedReplicas()].length
  }

  *partitions(): Generator<Partition> {
    for (const { slots } of this.#topics.values()) {
      for (const slot of slots) if (slot instanceof Partition) yield slot
    }
  }

  /** Opens every partition that is placed on this shard. @param isRestart the shard has run in this process before */
  async openAll(
    image: MetadataImage,
    placements: readonly ShardPlacement[],
    isRestart: boolean,
  ): Promise<void> {
    this.#image = image
    this.#inheritedSettings = null
    this.#recordPlacements(placements)
    const openings: Promise<void>[] = []
    for (const topic of image.topics.values()) {
      const entry = this.#getOrCreateEntry(topic)
      const settings = this.#settingsOf(topic.name)
      for (const [index, partition] of topic.partitions.entries()) {
        entry.slots[index] = this.#routingSlot(entry, index, partition)
        if (!this.#isOnThisShard(entry, index, partition)) continue
        const opening = { image: partition, settings, resumesEpochs: isRestart }
        openings.push(this.#openStored(entry, index, opening))
      }
    }
    await Promise.all(openings)
  }

  /**
   * Applies `delta`. `image` is the metadata after that delta. Everything happens synchronously, except for opening new
   * partitions. The promise resolves when those partitions are usable.
   */
  async apply(
    delta: MetadataDelta,
    image: MetadataImage,
    placements: readonly ShardPlacement[],
  ): Promise<void> {
    const brokerEpoch = this.#brokerEpochIn(this.#image)
    const hasBrokerConfigChanged = delta.configs.changedBrokers.size > 0
    const isReconfigured = (topic: string): boolean =>
      hasBrokerConfigChanged || delta.configs.changedTopics.has(topic)
    this.#image = image
    if (hasBrokerConfigChanged) this.#inheritedSettings = null
    this.#recordPlacements(placements)
    const openings: Promise<void>[] = []
    const created: PartitionLocation[] = []
    for (const id of delta.topics.deleted.keys()) this.#deleteTopic(id)
    if (this.#brokerEpochIn(image) !== brokerEpoch) this.#onBrokerEpochChanged()
    for (const topic of delta.topics.changed.values()) {
      openings.push(...this.#applyTopicDelta(topic, isReconfigured(topic.name), created))
    }
    openings.push(this.#createPartitions(created))
    // A broker may have come back, so let replicas whose log is not open check again whether they can hand over leadership.
    if (!delta.brokers.isEmpty) {
      for (const replica of this.#unopenedReplicas())
        replica.update(image.topics.byId(replica.topicId)!.partitions[replica.index]!)
    }
    for (const entry of this.#topics.values()) {
      if (isReconfigured(entry.name)) this.#reconfigure(entry)
    }
    await Promise.all(openings)
  }

  /** Closes a partition, and recovers its log again. If it leads, another in-sync replica takes over. */
  reopen({ topicId, index }: Pick<Partition, 'topicId' | 'index'>, options: ReopenOptions): void {
    const { env, logs, dependencies } = this.#options
    const { replicas } = dependencies
    const entry = this.#topics.byId(topicId)!
    const partition = entry.slots[index] as Partition
    const { topic, log } = partition
    // Don't reopen an intact log on a full disk, where writing its indexes would fail. The scrubber or repair retries later.
    if (log.corruption === null && replicas.isDiskFull?.() === true) return
    partition.writeStaged()
    partition.close(ErrorCode.NOT_LEADER_OR_FOLLOWER)
    const closed = closeLog(log)
    const replica = new UnopenedReplica(identityOf(entry, index), partition.image, replicas)
    entry.slots[index] = replica
    // Checkpoint the log start offset first, because recovery deletes the segments below it.
    const prepare = (): Promise<void> => replicas.saveCheckpoint(partition.replica)
    const attempt = { ...options, entry, index, replica, resumesEpochs: true, failures: 0, prepare }
    replica.opening = closed.then(async (isClean) => {
      if (log.failure !== null)
        return env.log.error(
          { topic, partition: index, error: log.failure },
          'the log has failed: fix the cause, and restart the broker',
        )
      logs.onClosed(partition.replica, isClean)
      try {
        await options.whileClosed?.()
      } catch (error) {
        // Reopening is still safe: either the repair left the files unchanged, or recovery completes it.
        env.log.error({ topic, partition: index, error }, 'a repair failed, and is tried again')
      }
      if (this.#isStillUnopened(attempt)) await this.#tryReopen(attempt)
    })
  }

  /** Leaves out logs that are being truncated. They save their own checkpoints, in a crash-safe order. */
  checkpoints(): PartitionCheckpoint[] {
    return [...this.partitions()]
      .filter(({ log }) => !log.isTruncating)
      .map(({ log, replica }) => ({
        ...checkpointOf(replica),
        cleanedEndOffset: log.compaction.cleanedEndOffset,
        ...(log.isClaimed && { topicId: log.topicId }),
      }))
  }

  /** Flushes and closes every log. No directory is touched afterwards, because another process may take them over. */
  async closeAll(): Promise<ShardCloseResult> {
    this.#isClosed = true
    const partitions = [...this.partitions()]
    for (const partition of partitions) partition.close(ErrorCode.NOT_LEADER_OR_FOLLOWER)
    const outcomes = await Promise.all(partitions.map(({ log }) => closeLog(log)))
    const unopened = [...this.#unopenedReplicas()]
    await Promise.all(unopened.map(({ opening }) => opening))
    await this.#removals.awaitFirstAttempts()
    // The shutdown is not clean if any log was never opened, because that log was not checked for a torn write.
    return {
      clean: unopened.length === 0 && outcomes.every((clean) => clean),
      checkpoints: this.checkpoints(),
    }
  }

  /** The broker has registered again, so its replicas must use the new broker epoch. */
  #onBrokerEpochChanged(): void {
    for (const partition of this.partitions()) {
      partition.writeStaged()
      partition.replica.reopen()
    }
  }

  *#unopenedReplicas(): Generator<UnopenedReplica> {
    for (const { slots } of this.#topics.values()) {
      for (const slot of slots) if (slot instanceof UnopenedReplica) yield slot
    }
  }

  #brokerEpochIn(image: MetadataImage): number {
    return image.brokers.get(this.#options.config.nodeId)?.epoch ?? -1
  }

  async #openStored(entry: TopicEntry, index: number, opening: PartitionOpenOptions): Promise<void> {
    if (!this.#admission.tryAdmit(identityOf(entry, index)))
      return this.#openWhenAdmitted(entry, index, opening.image, opening.resumesEpochs ? 'resumed' : 'stored')
    try {
      const log = await this.#options.logs.recover(
        identityOf(entry, index),
        opening.settings.logConfig,
        this.#repairPolicy(entry, index),
      )
      entry.slots[index] = this.#startPartition(entry, index, log, opening)
    } catch (error) {
      entry.slots[index] = this.#onOpenFailed(entry, index, opening, error)
    }
  }

  #repairPolicy(
    { id, name }: TopicEntry,
    index: number,
    { cutsTornTail = false, checksTailEpochs }: TailOptions = {},
  ): RepairPolicy | undefined {
    if (!hasPeers(this.#image.topics.byId(id)!.partitions[index]!, this.#options.config.nodeId))
      return undefined
    return {
      keepsTornTail: !cutsTornTail && this.#settingsOf(name).flushPolicy === 'commit',
      checksTailEpochs,
    }
  }

  #createPartition(entry: TopicEntry, index: number, image: PartitionImage, settings: TopicSettings): void {
    this.createdCount++
    if (!this.#admission.tryAdmit(identityOf(entry, index)))
      return this.#openWhenAdmitted(entry, index, image, 'new')
    try {
      const log = this.#options.logs.create(identityOf(entry, index), settings.logConfig)
      entry.slots[index] = this.#startPartition(entry, index, log, { image, settings, resumesEpochs: false })
    } catch (error) {
      entry.slots[index] = this.#onOpenFailed(entry, index, { image, resumesEpochs: false }, error)
    }
  }

  #startPartition(
    entry: TopicEntry,
    index: number,
    log: Log,
    { image, settings, resumesEpochs }: PartitionOpenOptions,
  ): Partition {
    const { dependencies, logs } = this.#options
    const checkpoint = logs.checkpointOf(identityOf(entry, index))
    const { name: topic, id: topicId } = entry
    const traffic = this.#topics.getOrCreateTraffic(entry)
    const state = { image, settings, checkpoint, resumesEpochs }
    const partition = new Partition({ topic, topicId, index, log, traffic, ...state, dependencies })
    this.#options.onOpened(partition)
    // Fill the slot first: the effects of `start` may look the partition up.
    entry.slots[index] = partition
    partition.start()
    return partition
  }

  #onOpenFailed(
    entry: TopicEntry,
    index: number,
    { image, resumesEpochs }: Pick<PartitionOpenOptions, 'image' | 'resumesEpochs'>,
    error: unknown,
  ): UnopenedReplica {
    const { env, dependencies } = this.#options
    env.log.error({ topic: entry.name, partition: index, error }, OPEN_FAILED)
    const replica = new UnopenedReplica(identityOf(entry, index), image, dependencies.replicas)
    this.#scheduleReopen({ entry, index, replica, resumesEpochs, failures: 1 })
    return replica
  }

  #openWhenAdmitted(
    entry: TopicEntry,
    index: number,
    image: PartitionImage,
    log: 'new' | 'stored' | 'resumed',
  ): void {
    const replica = new UnopenedReplica(identityOf(entry, index), image, this.#options.dependencies.replicas)
    entry.slots[index] = replica
    this.#admission.enqueue(identityOf(entry, index), () => {
      const attempt = { entry, index, replica, resumesEpochs: log === 'resumed', failures: 0 }
      if (log === 'new') this.#createInPlaceOf(replica, entry, index)
      else if (this.#isStillUnopened(attempt)) replica.opening = this.#tryReopen(attempt)
    })
  }

  #scheduleReopen(attempt: ReopenAttempt): void {
    this.#options.dependencies.replicas.deadlines.after(backoffMs(REOPEN_BACKOFF, attempt.failures), () => {
      if (this.#isStillUnopened(attempt)) attempt.replica.opening = this.#tryReopen(attempt)
    })
  }

  /** Tries to open the log again, because a full or failing disk may have recovered. */
  async #tryReopen(attempt: ReopenAttempt): Promise<void> {
    const { entry, index, resumesEpochs, failures } = attempt
    const { env, logs } = this.#options
    try {
      if (attempt.prepare !== undefined) await attempt.prepare()
      if (!this.#isStillUnopened(attempt)) return
      const repair = this.#repairPolicy(entry, index, attempt)
      const log = await logs.recover(identityOf(entry, index), this.#settingsOf(entry.name).logConfig, repair)
      if (!this.#isStillUnopened(attempt)) return void (await closeLog(log))
      const image = this.#image.topics.byId(entry.id)!.partitions[index]!
      const settings = this.#settingsOf(entry.name)
      log.updateConfig(settings.logConfig)
      entry.slots[index] = this.#startPartition(entry, index, log, { image, settings, resumesEpochs })
      attempt.replica.onReplaced()
      env.log.info({ topic: entry.name, partition: index }, 'the partition is open')
    } catch (error) {
      env.log.error({ topic: entry.name, partition: index, error }, OPEN_FAILED)
      this.#scheduleReopen({ ...attempt, failures: failures + 1 })
    }
  }

  #isStillUnopened({ entry, index, replica }: ReopenAttempt): boolean {
    return !this.#isClosed && this.#topics.byId(entry.id) === entry && entry.slots[index] === replica
  }

  #deleteTopic(id: Uuid): void {
    const entry = this.#topics.byId(id)
    this.#placements.delete(id)
    if (entry === undefined) return
    this.#topics.remove(entry)
    for (const index of entry.slots.keys())
      this.#removeReplica(entry, index, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
  }

  /** Removes the directory even if the log never opened, because a leftover would block a new topic of the same name. */
  #removeReplica(entry: TopicEntry, index: number, errorCode: number): void {
    const slot = entry.slots[index]
    const identity = identityOf(entry, index)
    this.#admission.release(identity)
    this.#options.logs.forget(identity)
    if (slot instanceof Partition) slot.close(errorCode)
    // A replica that is still waiting for an older directory to be removed has not created its own directory, so it leaves
    // nothing to remove.
    else if (!(slot instanceof UnopenedReplica) || this.#removals.findPending(identity) !== undefined) return
    const config = slot instanceof Partition ? slot.log.config : this.#settingsOf(entry.name).logConfig
    const isMoved = errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER
    const isKept = isMoved && slot instanceof Partition && slot.remote?.mayHaveLastCopy === true
    this.#removals.startRemoval(identity, slot, isKept ? null : config.fileDeleteDelayMs)
  }

  /**
   * @param created collects the partitions that are new on this shard
   * @returns promises of the partitions that must first wait for a directory's removal
   */
  #applyTopicDelta(
    topic: TopicDelta,
    isReconfigured: boolean,
    created: PartitionLocation[],
  ): Promise<void>[] {
    const entry = this.#getOrCreateEntry(topic)
    const settings = isReconfigured ? this.#settingsOf(topic.name) : null
    const openings: Promise<void>[] = []
    for (const [index, partition] of topic.partitions) {
      const slot = entry.slots[index]
      const removal = this.#removals.findPending(identityOf(entry, index))
      if (!this.#isOnThisShard(entry, index, partition)) this.#dropLocalReplica(entry, index, partition)
      else if (slot instanceof Partition) slot.update(partition, settings)
      else if (slot instanceof UnopenedReplica) slot.update(partition)
      else if (removal !== undefined) openings.push(this.#createAfterRemoval(removal, entry, index))
      else {
        entry.slots[index] = NOT_HERE
        created.push({ entry, index })
      }
    }
    return openings
  }

  /** Creates a few partitions per turn of the event loop. Thousands at once would block the shard's clients for seconds. */
  async #createPartitions(locations: readonly PartitionLocation[]): Promise<void> {
    const { timers } = this.#options.env
    for (let first = 0; first < locations.length; first += CREATIONS_PER_TURN) {
      if (first > 0) await new Promise<void>((resolve) => void timers.after(0, resolve))
      let settings: TopicSettings | null = null
      let last: TopicEntry | null = null
      for (const { entry, index } of locations.slice(first, first + CREATIONS_PER_TURN)) {
        const partition = this.#imageIfStillPending(NOT_HERE, entry, index)
        if (partition === null) continue
        if (entry !== last || settings === null) settings = this.#settingsOf(entry.name)
        last = entry
        this.#createPartition(entry, index, partition, settings)
      }
    }
  }

  /**
   * Creates a partition once the old directory with the same name has been removed. If the removal may be slow, the promise
   * resolves before the partition is created, so that metadata updates are not blocked.
   */
  async #createAfterRemoval(
    { tried, ended, mayTakeLong }: DirectoryRemoval,
    entry: TopicEntry,
    index: number,
  ): Promise<void> {
    entry.slots[index] = NOT_HERE
    if (!mayTakeLong && (await tried)) {
      await ended
      return this.#createInPlaceOf(NOT_HERE, entry, index)
    }
    const partition = this.#imageIfStillPending(NOT_HERE, entry, index)
    if (partition === null) return
    const { replicas } = this.#options.dependencies
    const waiting = new UnopenedReplica(identityOf(entry, index), partition, replicas)
    entry.slots[index] = waiting
    void ended.then(() => this.#createInPlaceOf(waiting, entry, index))
  }

  #createInPlaceOf(waiting: PartitionSlot, entry: TopicEntry, index: number): void {
    const partition = this.#imageIfStillPending(waiting, entry, index)
    if (partition === null) return
    if (waiting instanceof UnopenedReplica) waiting.onReplaced()
    this.#createPartition(entry, index, partition, this.#settingsOf(entry.name))
  }

  /** @returns null if the topic was deleted or the partition was moved in the meantime */
  #imageIfStillPending(waiting: PartitionSlot, entry: TopicEntry, index: number): PartitionImage | null {
    const partition = this.#image.topics.byId(entry.id)?.partitions[index]
    const isWanted = partition !== undefined && this.#isOnThisShard(entry, index, partition)
    return isWanted && entry.slots[index] === waiting && !this.#isClosed ? partition : null
  }

  #dropLocalReplica(entry: TopicEntry, index: number, image: PartitionImage): void {
    this.#removeReplica(entry, index, ErrorCode.NOT_LEADER_OR_FOLLOWER)
    entry.slots[index] = this.#routingSlot(entry, index, image)
  }

  #reconfigure(entry: TopicEntry): void {
    const settings = this.#settingsOf(entry.name)
    for (const slot of entry.slots) if (slot instanceof Partition) slot.reconfigure(settings)
  }

  #getOrCreateEntry({ name, id }: { readonly name: string; readonly id: Uuid }): TopicEntry {
    const existing = this.#topics.byId(id)
    if (existing !== undefined) return existing
    const entry: TopicEntry = { name, id, slots: [] }
    this.#topics.add(entry)
    return entry
  }

  #settingsOf(topic: string): TopicSettings {
    const own = this.#image.configs.forTopic(topic)
    return own.size > 0
      ? this.#resolveSettings(own, topic)
      : (this.#inheritedSettings ??= this.#resolveSettings(own, ''))
  }

  #resolveSettings(own: ConfigEntries, topic: string): TopicSettings {
    const { nodeId, staticEntries } = this.#options.config
    const sources = sourcesForTopic(topic, brokerConfigSources(this.#image, nodeId, staticEntries))
    return topicSettings(resolveTopicConfig(own, sources), nodeId, hasDefaultRetention(topic, own, sources))
  }

  #recordPlacements(placements: readonly ShardPlacement[]): void {
    for (const { topicId, partition, shard } of placements)
      getOrInsert(this.#placements, topicId, () => [])[partition] = shard
  }

  #isOnThisShard({ id }: TopicEntry, index: number, { replicas }: PartitionImage): boolean {
    return (
      replicas.includes(this.#options.config.nodeId) &&
      this.#placements.get(id)?.[index] === this.#topics.ownShard
    )
  }

  /**
   * Routes requests to the shard that hosts this broker's replica, even if the replica is a follower. That shard knows which
   * error to return, and the replica may be about to become the leader.
   */
  #routingSlot({ id }: TopicEntry, index: number, { replicas }: PartitionImage): PartitionSlot {
    const shard = this.#placements.get(id)?.[index]
    return shard !== undefined && replicas.includes(this.#options.config.nodeId) ? { shard } : NOT_HERE
  }
}

interface PartitionLocation {
  readonly entry: TopicEntry
  readonly index: number
}

/** Partitions created per event loop turn. Each takes a few tenths of a millisecond. */
const CREATIONS_PER_TURN = 25

interface PartitionOpenOptions {
  readonly image: PartitionImage
  readonly settings: TopicSettings
  readonly resumesEpochs: boolean
}

type TailOptions = Pick<ReopenOptions, 'cutsTornTail' | 'checksTailEpochs'>

interface ReopenAttempt extends Pick<PartitionOpenOptions, 'resumesEpochs'>, TailOptions {
  /** Must succeed before the log is recovered. */
  readonly prepare?: () => Promise<void>
  readonly entry: TopicEntry
  readonly index: number
  readonly replica: UnopenedReplica
  readonly failures: number
}

const OPEN_FAILED =
  'a partition could not be opened, and is tried again: check the disk, its permissions and the limit of open files'
const REOPEN_BACKOFF: BackoffOptions = { initialMs: 1000, maxMs: 60_000 }

const NOT_HERE: PartitionSlot = { errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER }

function identityOf({ name, id }: TopicEntry, partition: number): LogIdentity {
  return { topic: name, topicId: id, partition }
}
