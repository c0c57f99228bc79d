/**
 * The partitions of one shard, and what their logs share: staged writes, the journal, the cleaner, remote storage and
 * memory for producers and segments.
 *
 * Must not know: requests, connections.
 */
import type { DiskError } from '@millrace/base'
import { BatchValidator, SchemaValidator, StagedWrites, WaitingBytes } from '@millrace/partition'
import type { PartitionDependencies, RepairCounts, ReplicaDependencies } from '@millrace/partition'
import { Journal } from '@millrace/storage'
import type { ShardCoordinators } from '../coordinator/shard-coordinators.ts'
import { ShardRemoteStorage } from './shard-remote-storage.ts'
import { LogCleaner } from './log-cleaner.ts'
import { LogOpener } from './log-opener.ts'
import { PartitionHost } from './partition-host.ts'
import { verificationsMax } from '../heap-shares.ts'
import { ProducerBudget } from '../context/producer-budget.ts'
import { SegmentBudget } from '../context/segment-budget.ts'
import { ReplicaReader } from './replica-reader.ts'
import type { ShardCloseResult } from './shard-control.ts'
import type { ShardContext } from '../context/shard-context.ts'

/** The storage layer's calls to the coordinators, which load state from partitions and share the heap with producer state. */
type CoordinatorHooks = Pick<ShardCoordinators, 'onOpened' | 'makeRoomSoon' | 'stateBytes'>

export class ShardStorage {
  readonly stagedWrites: StagedWrites
  readonly host: PartitionHost
  readonly cleaner: LogCleaner
  readonly bucket: ShardRemoteStorage
  readonly producerBudget: ProducerBudget
  readonly repairCounts: RepairCounts = { found: 0, repaired: 0, copiedBytes: 0 }
  readonly #replicaReader: ReplicaReader
  readonly #journal: Journal | undefined
  readonly #context: ShardContext
  readonly #coordinators: () => CoordinatorHooks

  /** `coordinators` and `findUnfinishedJob` are called only after this constructor has returned. */
  constructor(
    context: ShardContext,
    replicas: ReplicaDependencies,
    coordinators: () => CoordinatorHooks,
    findUnfinishedJob: PartitionDependencies['findUnfinishedJob'],
  ) {
    const { env, config } = context
    this.#context = context
    this.#coordinators = coordinators
    this.stagedWrites = new StagedWrites(env.timers)
    this.producerBudget = this.#newProducerBudget()
    this.#journal = this.#newJournal()
    this.bucket = new ShardRemoteStorage(context, () => this.host.partitions())
    this.#replicaReader = new ReplicaReader(context)
    this.host = this.#newHost(replicas, findUnfinishedJob)
    this.cleaner = new LogCleaner({ env, config, partitions: () => this.host.partitions() })
  }

  async close(): Promise<ShardCloseResult> {
    this.stagedWrites.writeAll()
    const stopped = await this.host.closeAll()
    this.#replicaReader.close()
    this.#journal?.close()
    this.bucket.close()
    return stopped
  }

  #newProducerBudget(): ProducerBudget {
    const { env, config, permissions } = this.#context
    return new ProducerBudget({
      permissions,
      clock: env.clock,
      logger: env.log,
      heapBytes: config.shardHeapBytes ?? Infinity,
      partitions: () => this.host.partitions(),
      others: (withIdle) => this.#coordinators().stateBytes(withIdle),
    })
  }

  #newSegmentBudget(): SegmentBudget {
    const { env, config, permissions, cluster } = this.#context
    return new SegmentBudget({
      permissions,
      clock: env.clock,
      logger: env.log,
      heapBytes: config.shardHeapBytes ?? Infinity,
      image: () => cluster.image,
      partitions: () => this.host.partitions(),
    })
  }

  #newJournal(): Journal | undefined {
    const { config, supervisor, env, start } = this.#context
    const { dataDirectory, journal } = config
    if (journal.bytes === 0) return undefined
    const onFailed = ({ path, message }: DiskError): void => void supervisor.logFailed({ path, message })
    return new Journal({ env, dataDirectory, shard: start.shard, ...journal, onFailed })
  }

  #newHost(
    replicas: ReplicaDependencies,
    findUnfinishedJob: PartitionDependencies['findUnfinishedJob'],
  ): PartitionHost {
    const { start, env, topics, supervisor, deadlines } = this.#context
    const { config, startingPoints } = start
    const validator = new BatchValidator(env.jobs, config.inlineValidationBytesMax, config.jobThreads.codec)
    return new PartitionHost({
      env,
      config,
      topics,
      folders: supervisor,
      onOpened: (partition) => this.#coordinators().onOpened(partition),
      logs: new LogOpener({
        env,
        startingPoints,
        journal: this.#journal,
        evictorMemory: start.evictorMemory,
        endedProducers: this.producerBudget.ended,
        segments: this.#newSegmentBudget(),
        config,
        saveCheckpoint: (checkpoint) => supervisor.saveCheckpoint(checkpoint),
        onFailed: ({ path, message }) => void supervisor.logFailed({ path, message }),
      }),
      dependencies: {
        clock: env.clock,
        stagedWrites: this.stagedWrites,
        validator,
        schemas: new SchemaValidator({
          clock: env.clock,
          timers: env.timers,
          logger: env.log,
          deadlines,
          validator,
          schemaIds: (subject) => supervisor.schemaIds(subject),
        }),
        waitingBytes: new WaitingBytes(undefined, verificationsMax(config.shardHeapBytes ?? Infinity)),
        admitProducer: (partition, { requester }, isKnown) => {
          if (!isKnown) this.#coordinators().makeRoomSoon()
          return this.producerBudget.admit(partition, requester, isKnown)
        },
        logger: env.log,
        replicas,
        repair: {
          counts: this.repairCounts,
          readReplica: (broker, request) => this.#replicaReader.read(broker, request),
          reopen: (partition, options) => this.host.reopen(partition, options),
        },
        remote: this.bucket.dependencies,
        findUnfinishedJob,
      },
    })
  }
}
