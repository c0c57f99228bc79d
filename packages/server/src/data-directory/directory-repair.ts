/**
 * Finds the records that the logs of a stopped node have lost, and repairs the logs by accepting that loss. The search is a dry
 * run of the node's startup: it replays the journals and recovers every log, but changes no file.
 *
 * Must not know: how a log is repaired (`storage/src/repair/`), how the result is shown.
 * Invariant: if the partition has other replicas, the repaired replica stays marked as missing the lost records. It can become
 * the leader only after it has fetched those records, or through an unclean election. So the repair never makes another replica
 * drop a record.
 */
import { resolve } from 'node:path'
import { NO_NODE } from '@millrace/base'
import type { Disk, LeaderEpoch, Logger, NodeId, Offset, ProducerId, TimestampMs, Uuid } from '@millrace/base'
import {
  brokerConfigSources,
  type ConfigEntries,
  GROUPS_TOPIC,
  type MetadataImage,
  type PartitionImage,
  resolveTopicConfig,
} from '@millrace/metadata'
import { acceptMetadataLoss, inspectMetadata, skipProducerIds } from '@millrace/metadata-log'
import type { MetadataInspection } from '@millrace/metadata-log'
import {
  acceptLoss,
  DEFAULT_LOG_CONFIG,
  findLoss,
  findPartitionDirectory,
  LeftoverJournals,
  parsePartitionDirName,
  partitionName,
  replayJournalInto,
  awaitDiskStep,
  createDryRunDisk,
} from '@millrace/storage'
import type {
  Log,
  LogConfig,
  LogDirectory,
  LogLoss,
  MetaProperties,
  RecoveryInput,
  TopicPartition,
} from '@millrace/storage'
import { isReplicaAssigned, readCommits, StoredTransactions } from '@millrace/broker'
import type { PartitionAppend, StoredCommits, StrandedProducer } from '@millrace/broker'
import { type ConfigSources, loadConfig } from '../config/load-config.ts'
import { asDirectoryError } from '../startup/startup-failure.ts'
import { requireNoForeignData } from './foreign-data.ts'
import { openLogDirectory } from './node-directory.ts'
import {
  createProblemLogger,
  recoverFromFailedSync,
  type RepairEnv,
  createRepairEnv,
  readStoppedNodeIdentity,
  withDirectoryLock,
} from './stopped-directory.ts'

export interface PartitionRepair extends TopicPartition, LogLoss {
  /**
   * The partition's other replicas. Null if the node's metadata lacks the partition or may be stale. In that
   * case the log is not repaired.
   */
  readonly otherReplicas: readonly NodeId[] | null
  /**
   * The consumer groups that have committed an offset beyond the log's intact records. Only groups whose offsets are stored on
   * this broker are known.
   */
  readonly groups: readonly { readonly group: string; readonly offset: Offset }[]
  /** The oldest transaction without a marker. Its marker may be among the lost records. */
  readonly openTransaction: { readonly producerId: ProducerId; readonly firstOffset: Offset } | null
  /** The files that hold the truncated bytes; empty until the loss is accepted. */
  readonly asideFiles: readonly string[]
}

export interface DirectoryRepair {
  readonly partitions: readonly PartitionRepair[]
  /** Records lost from a controller's metadata log. The loss can be accepted only if this node is the only voter. */
  readonly metadata: (LogLoss & { readonly isAcceptable: boolean }) | null
  /**
   * Whether this node is the only controller and may have lost its record of which producer ids are allocated. It could then hand
   * out an id again, and the new producer's batches would look like duplicates.
   */
  readonly hasLostProducerIds: boolean
  /**
   * The producers on which `__transaction_state` and the partitions disagree. The repair ends their transactions and deletes
   * their transactional ids. Null if the two can't be compared, because other brokers have replicas too or the metadata is stale.
   */
  readonly strandedProducers: readonly StrandedProducer[] | null
  /** The warnings and errors that replaying the flush journals at startup would log. */
  readonly journalProblems: readonly { readonly message: string; readonly facts: object }[]
}

/** What `millrace log verify` adds to the dry run. */
export interface DirectoryVerification {
  /** Limits the search to this partition and the metadata log. */
  readonly only?: TopicPartition | undefined
  /**
   * Called for each partition's directory between the replay of the journals and its recovery.
   * @returns true if every batch was read and is intact, so that the search need not read the log again
   */
  verifyLog(disk: Disk, input: RecoveryInput): Promise<boolean>
  /**
   * Called for a group that has committed an offset beyond the end of a log that is as a clean shutdown left it. The directory
   * lacks nothing that its node had, so this counts as no loss.
   */
  onCommitAhead(directory: string, group: string): void
}

interface RepairSettings {
  readonly verification?: DirectoryVerification
  readonly staticEntries: ConfigEntries
  readonly isLastReplica: boolean
}

interface BrokerContext extends RepairSettings {
  readonly nodeId: NodeId
  readonly image: MetadataImage
}

interface Replica extends TopicPartition {
  readonly topicId: Uuid
}

/**
 * A group's committed offset beyond the log end suggests that records were lost. An offset this far beyond the end is ignored,
 * because applications can commit arbitrary numbers.
 */
const COMMIT_AHEAD_MAX = 2 ** 31
/**
 * After a metadata loss, this many producer ids are skipped. The lost records may have allocated ids that are now in other
 * brokers' logs, and those ids must not be reused. The number equals a million blocks of ids, which is more than a controller can
 * allocate in the time that it takes to copy a data directory.
 */
export const SKIPPED_PRODUCER_IDS = 1e9

/**
 * @param sources the broker's configuration, for the defaults of its topics
 * @param options.isLastReplica ignores the replicas that a reassignment is removing from a partition without a leader
 * @throws StartupError if the configuration is invalid, or the directory is in use, is not a node's, or can't be read or written
 */
export async function repairDataDirectory(
  dataDir: string,
  isAccepted: boolean,
  sources: ConfigSources = {},
  { isLastReplica = false }: { readonly isLastReplica?: boolean } = {},
): Promise<DirectoryRepair> {
  const settings = { staticEntries: (await loadConfig(sources)).explicit, isLastReplica }
  const path = resolve(dataDir)
  const env = createRepairEnv()
  try {
    const identity = await readStoppedNodeIdentity(env, path)
    if (!isAccepted) return await repairDirectory(env, path, identity, settings, false)
    return await withDirectoryLock(path, () => repairDirectory(env, path, identity, settings, true))
  } catch (error) {
    throw asDirectoryError(error, path, false)
  }
}

/** The dry run of `repairDataDirectory`. @throws StartupError if the directory is in use, is not a node's, or can't be read */
export async function verifyDataDirectory(
  dataDir: string,
  verification: DirectoryVerification,
): Promise<DirectoryRepair> {
  const path = resolve(dataDir)
  const env = createRepairEnv()
  try {
    const identity = await readStoppedNodeIdentity(env, path)
    requireNoForeignData(path)
    const settings = { staticEntries: new Map(), isLastReplica: false, verification }
    return await repairDirectory(env, path, identity, settings, false)
  } catch (error) {
    throw asDirectoryError(error, path, false)
  }
}

/** The caller must ensure that no node is using the directory. @throws DiskError, DamagedFileError, MetadataLogError */
async function repairDirectory(
  env: RepairEnv,
  path: string,
  { nodeId, clusterId }: MetaProperties,
  settings: RepairSettings,
  isAccepted: boolean,
): Promise<DirectoryRepair> {
  const dryRunEnv = { ...env, disk: createDryRunDisk(env.disk) }
  const dir = { dataDirectory: path, clusterId }
  await recoverFromFailedSync(isAccepted ? env : dryRunEnv, path)
  const inspection = await inspectMetadata(dryRunEnv, dir)
  const context = { nodeId, image: inspection.image, ...settings }
  const metadata = findMetadataLoss(inspection, nodeId)
  const journalProblems: DirectoryRepair['journalProblems'][number][] = []
  const dryRunBroker = await StoppedBroker.open(dryRunEnv, path, context)
  await dryRunBroker.replayJournals(
    createProblemLogger((facts, message) => journalProblems.push({ message, facts })),
  )
  const commits: StoredCommits = new Map()
  const replicas = dryRunBroker.listReplicas()
  const isOffsetsTopic = ({ topic }: Replica): boolean => topic === GROUPS_TOPIC
  const lossy: [Replica, PartitionRepair][] = []
  // If the metadata log has lost records, the image counts as current only if this node is the only voter. Any other node will
  // fetch the lost records from the quorum, so its image is out of date.
  const isImageCurrent = inspection.loss === null || isOnlyVoter(inspection, nodeId)
  const hasAllLogs =
    isImageCurrent && settings.verification?.only === undefined && isOnlyBroker(inspection.image, nodeId)
  const transactions = new StoredTransactions(inspection.image)
  let { nextProducerId } = inspection.image
  for (const replica of [
    ...replicas.filter(isOffsetsTopic),
    ...replicas.filter((each) => !isOffsetsTopic(each) && dryRunBroker.isSelected(each)),
  ]) {
    const log = await dryRunBroker.openLog(replica)
    if (isOffsetsTopic(replica)) readCommits(log, inspection.image, commits)
    if (!dryRunBroker.isSelected(replica)) continue
    for (const { producerId } of log.producers) nextProducerId = Math.max(nextProducerId, producerId + 1)
    const found = dryRunBroker.findPartitionLoss(log, commits, isImageCurrent, hasAllLogs)
    transactions.loadPartition(replica, log, found)
    if (found !== null) lossy.push([replica, found])
  }
  nextProducerId = Math.max(nextProducerId, transactions.nextProducerId)
  const isBehind = metadata !== null || nextProducerId > inspection.image.nextProducerId
  const hasLostProducerIds = isBehind && isOnlyVoter(inspection, nodeId)
  const shown = { metadata, hasLostProducerIds, journalProblems }
  const findStranded = (): StrandedProducer[] | null => (hasAllLogs ? transactions.strandedProducers() : null)
  if (!isAccepted)
    return { partitions: lossy.map(([, found]) => found), strandedProducers: findStranded(), ...shown }
  if (metadata?.isAcceptable === true) await acceptMetadataLoss(env, dir)
  if (hasLostProducerIds) await skipProducerIds(env, dir, nextProducerId + SKIPPED_PRODUCER_IDS)
  const known = lossy.filter(([, { otherReplicas }]) => otherReplicas !== null)
  const partitions = lossy.map(([, found]) => found).filter(({ otherReplicas }) => otherReplicas === null)
  const openBroker = async (): Promise<StoppedBroker> => {
    const broker = await StoppedBroker.open(env, path, context)
    await broker.replayJournals(env.log)
    return broker
  }
  if (known.length > 0) {
    const broker = await openBroker()
    // This reads the transactions again, because batches after a corrupt range become readable only after the repair.
    for (const repaired of await broker.acceptLosses(known, transactions)) partitions.push(repaired)
  }
  const strandedProducers = findStranded()
  const appends = transactions.buildRepairAppends(strandedProducers ?? [], env.clock.wallMs() as TimestampMs)
  if (appends.length > 0) await (await openBroker()).append(appends)
  return { partitions, strandedProducers, ...shown }
}

function isOnlyBroker({ topics }: MetadataImage, nodeId: NodeId): boolean {
  return [...topics.values()].every(({ partitions }) =>
    partitions.every(({ replicas }) => replicas.every((id) => id === nodeId)),
  )
}

/** Reports a metadata loss only for a voter, because an observer fetches the lost records again by itself. */
function findMetadataLoss(inspection: MetadataInspection, nodeId: NodeId): DirectoryRepair['metadata'] {
  const { loss, voters } = inspection
  if (loss === null || (voters !== null && voters.get(nodeId) === undefined)) return null
  return { ...loss, isAcceptable: isOnlyVoter(inspection, nodeId) }
}

function isOnlyVoter({ voters }: MetadataInspection, nodeId: NodeId): boolean {
  return voters?.size === 1 && voters.get(nodeId) !== undefined
}

/** A stopped broker's logs. No clean-shutdown marker is written, so the controller learns that records may be missing. */
class StoppedBroker {
  readonly #env: RepairEnv
  readonly #directory: LogDirectory
  readonly #nodeId: NodeId
  readonly #image: MetadataImage
  readonly #settings: RepairSettings
  /** The logs in which `DirectoryVerification.verifyLog` has found every batch intact, with what it was told about them. */
  readonly #verified = new Map<Log, RecoveryInput>()
  #journals: LeftoverJournals | null = null

  private constructor(
    env: RepairEnv,
    directory: LogDirectory,
    { nodeId, image, ...settings }: BrokerContext,
  ) {
    this.#env = env
    this.#directory = directory
    this.#nodeId = nodeId
    this.#image = image
    this.#settings = settings
  }

  static async open(env: RepairEnv, path: string, context: BrokerContext): Promise<StoppedBroker> {
    // `onFailed` is a no-op, because a failed fsync also fails the operation that requested it.
    const directory = await openLogDirectory({ ...env, logger: env.log, path, onFailed: () => {} })
    return new StoppedBroker(env, directory, context)
  }

  async replayJournals(logger: Logger): Promise<void> {
    this.#journals = new LeftoverJournals({ disk: this.#env.disk, log: logger }, this.#directory, (replica) =>
      isReplicaAssigned(this.#image, this.#nodeId, replica),
    )
    await this.#journals.replay(null)
  }

  /** Lists the replicas found on disk, plus those that are assigned to this broker but have no directory. */
  listReplicas(): Replica[] {
    const { topics } = this.#image
    const { path } = this.#directory
    const found = this.#directory.listPartitions().flatMap(({ topic, partition, topicId, isUnclaimed }) => {
      const id = topicId ?? topics.byName(topic)?.id
      return id === undefined || isUnclaimed ? [] : [{ topic, partition, topicId: id }]
    })
    const missing = [...topics.values()].flatMap(({ name: topic, id: topicId, partitions }) =>
      partitions.flatMap(({ replicas }, partition) =>
        replicas.includes(this.#nodeId) &&
        findPartitionDirectory(this.#env.disk, path, { topic, partition, topicId }) === null
          ? [{ topic, partition, topicId }]
          : [],
      ),
    )
    return [...found, ...missing]
  }

  isSelected(replica: Replica): boolean {
    return partitionName(replica) === partitionName(this.#settings.verification?.only ?? replica)
  }

  async openLog(replica: Replica): Promise<Log> {
    const dir =
      findPartitionDirectory(this.#env.disk, this.#directory.path, replica) ?? partitionName(replica)
    for (const journal of this.#journals?.pendingJournalsFor(dir) ?? [])
      await replayJournalInto(this.#env, this.#directory.path, journal, dir)
    const sources = brokerConfigSources(this.#image, this.#nodeId, this.#settings.staticEntries)
    const topic = resolveTopicConfig(this.#image.configs.forTopic(replica.topic), sources)
    const isCompacted = topic['cleanup.policy'].includes('compact') && !topic['remote.storage.enable']
    const config = { ...DEFAULT_LOG_CONFIG, ...(isCompacted && { cleanupPolicy: ['compact'] as const }) }
    const verified = await this.#verifyLog(replica, config)
    const log = this.#directory.openLog({ ...replica, config })
    if (verified !== null) this.#verified.set(log, verified)
    return log
  }

  /** @returns null unless every batch was read and is intact */
  async #verifyLog(replica: Replica, config: LogConfig): Promise<RecoveryInput | null> {
    const { verification } = this.#settings
    if (verification === undefined || !this.isSelected(replica)) return null
    const input = this.#directory.recoveryInput(replica, config)
    const { disk } = this.#env
    return disk.exists(input.directory) && (await verification.verifyLog(disk, input)) ? input : null
  }

  findPartitionLoss(
    log: Log,
    commits: StoredCommits,
    isImageCurrent: boolean,
    hasAllLogs: boolean,
  ): PartitionRepair | null {
    const dir = log.directory.slice(this.#directory.path.length + 1)
    const { topic, partition } = parsePartitionDirName(dir)!
    const state = isImageCurrent ? this.#image.topics.byId(log.topicId)?.partitions[partition] : undefined
    const otherReplicas = state === undefined ? null : this.#otherReplicas(state)
    const isOnlyReplica = otherReplicas?.length === 0
    const committed = [...(commits.get(partitionName({ topic, partition })) ?? [])]
      .map(([group, offset]) => ({ group, offset }))
      .filter(({ offset }) => offset - log.logEndOffset < COMMIT_AHEAD_MAX)
    // If this is the partition's only replica, its log must once have reached every offset that a group has committed. With other
    // replicas that is not certain: this one may have been a follower that was behind the group.
    const ahead = isOnlyReplica ? committed.filter(({ offset }) => offset > log.logEndOffset) : []
    const highWatermark = this.#directory.highWatermark(topic, partition)
    const verified =
      log.corruption === null && log.logEndOffset >= highWatermark ? this.#verified.get(log) : undefined
    if (verified !== undefined && (ahead.length === 0 || verified.cleanShutdown)) {
      for (const { group } of ahead) this.#settings.verification?.onCommitAhead(log.directory, group)
      return null
    }
    const reached = ahead.reduce(
      (highest, { offset }) => (offset > highest ? offset : highest),
      highWatermark,
    )
    const loss = findLoss(this.#env.disk, log, reached, isOnlyReplica, hasAllLogs)
    if (loss === null) return null
    const groups = committed.filter(({ offset }) => offset > loss.soundEndOffset)
    return {
      topic,
      partition,
      ...loss,
      otherReplicas,
      groups,
      openTransaction: findOpenTransaction(log),
      asideFiles: [],
    }
  }

  async acceptLosses(
    losses: readonly (readonly [Replica, PartitionRepair])[],
    transactions: StoredTransactions,
  ): Promise<PartitionRepair[]> {
    const directory = this.#directory
    // Save each log's original end offset before truncating any log. If the repair is interrupted after a truncation, the replica
    // then still knows which records it is missing.
    for (const [replica, { topic, partition, endOffset, isOnlyReplica }] of losses) {
      if (isOnlyReplica) directory.setHighWatermark(topic, partition, endOffset)
      else directory.setExpectedEndOffset(replica, endOffset, false)
    }
    await awaitDiskStep((done) => directory.checkpoint(done))
    const repaired: PartitionRepair[] = []
    for (const [replica, found] of losses)
      repaired.push(await this.#repairReplica(replica, found, transactions))
    await awaitDiskStep((done) => directory.checkpoint(done))
    return repaired
  }

  /**
   * Appends batches to several logs. Each log is flushed before the next one is written. Every log must be intact, and must be
   * the only replica of its partition.
   */
  async append(appends: readonly PartitionAppend[]): Promise<void> {
    for (const { topic, partition, batches } of appends) {
      const log = await this.openLog({ topic, partition, topicId: this.#image.topics.byName(topic)!.id })
      for (const batch of batches) log.append(batch, log.leaderEpochs.at(-1)?.epoch ?? (0 as LeaderEpoch))
      log.writeStaged()
      await awaitDiskStep((done) => log.close(done))
    }
    await awaitDiskStep((done) => this.#directory.checkpoint(done))
  }

  /**
   * Returns the partition's replicas on other brokers. The result is empty if `isLastReplica` is set, the partition has no
   * leader, and a reassignment is removing all of those replicas. The election after the repair will complete the reassignment,
   * which deletes them.
   */
  #otherReplicas({ leader, replicas, removingReplicas }: PartitionImage): NodeId[] {
    const others = replicas.filter((id) => id !== this.#nodeId)
    const areLeaving = leader === NO_NODE && others.every((id) => removingReplicas.includes(id))
    return this.#settings.isLastReplica && areLeaving ? [] : others
  }

  async #repairReplica(
    replica: Replica,
    found: PartitionRepair,
    transactions: StoredTransactions,
  ): Promise<PartitionRepair> {
    const directory = this.#directory
    const { topic, partition } = replica
    const log = await this.openLog(replica)
    const asideFiles = await acceptLoss(this.#env.disk, log, found)
    transactions.loadPartition(replica, log, found)
    const highWatermark = Math.min(directory.highWatermark(topic, partition), log.logEndOffset) as Offset
    directory.setHighWatermark(topic, partition, highWatermark)
    await awaitDiskStep((done) => log.close(done))
    return { ...found, openTransaction: findOpenTransaction(log), asideFiles }
  }
}

function findOpenTransaction({ oldestOpenTransaction: open }: Log): PartitionRepair['openTransaction'] {
  return open === null ? null : { producerId: open.producerId, firstOffset: open.firstOffset }
}
