/** One partition on a simulated disk, with validation jobs and time in the test's hand. */
import { BufferPool, offset, seededRng } from '@millrace/base'
import type { Job, LeaderEpoch, Uuid } from '@millrace/base'
import { silentLog } from '@millrace/base/node'
import { brokerConfigSources, MetadataImage, resolveTopicConfig } from '@millrace/metadata'
import type { PartitionImage } from '@millrace/metadata'
import { SimDisk } from '@millrace/sim'
import { Log } from '@millrace/storage'
import { Deadlines } from '../src/deadlines.ts'
import { Append } from '../src/append.ts'
import type { RequiredAcks } from '../src/append.ts'
import { BatchValidator } from '../src/batch-validator.ts'
import type { PartitionObserver } from '../src/partition-observer.ts'
import { Partition } from '../src/partition.ts'
import { SchemaValidator } from '../src/schemas/schema-validator.ts'
import type { RegisteredIds } from '../src/schemas/subject-ids.ts'
import { StagedWrites } from '../src/staged-writes.ts'
import { WaitingBytes } from '../src/waiting-bytes.ts'
import type { UnfinishedJob } from '../src/partition-retention.ts'
import { topicSettings } from '../src/topic-settings.ts'
import type { TopicSettings } from '../src/topic-settings.ts'
import { NODE } from './support/node.ts'
import { replicaDependencies } from './support/replica-dependencies.ts'
import { VirtualTime } from './support/virtual-time.ts'
import { valuesOf } from './support/batches.ts'

/** Compressed batches above this go to the pool. */
const INLINE_BYTES_MAX = 200

const TOPIC_ID = 'bWlsbHJhY2UtYnJva2VyMQ' as Uuid

export const IMAGE: PartitionImage = {
  replicas: [NODE],
  isr: [NODE],
  removingReplicas: [],
  addingReplicas: [],
  eligibleLeaderReplicas: [],
  lastKnownElr: [],
  directories: [],
  leader: NODE,
  leaderEpoch: 3 as LeaderEpoch,
  partitionEpoch: 0,
  leaderRecoveryState: 0,
}

/** Peers that never answer. */
const SILENT = {
  fetches: { fetch: () => {}, cancel: () => {}, onImage: () => {}, close: () => {} },
  proposals: { alterPartition: () => {}, declineLeadership: () => {} },
}

export function settingsOf(configs: Readonly<Record<string, string>>): TopicSettings {
  const sources = brokerConfigSources(MetadataImage.empty('test'), NODE, new Map())
  return topicSettings(
    resolveTopicConfig(new Map(Object.entries(configs)), sources),
    NODE,
    !('retention.ms' in configs),
  )
}

export class PartitionRig {
  readonly time = new VirtualTime()
  readonly disk = new SimDisk({ rng: seededRng(1) })
  readonly deadlines = new Deadlines(this.time, this.time)
  readonly stagedWrites = new StagedWrites(this.time)
  readonly pool = new BufferPool({ maxPooledBytes: 1 << 20 })
  readonly partition: Partition
  readonly settings: TopicSettings
  /** Lets the oldest validation that the pool was given come to its end. */
  readonly validations: (() => void)[] = []
  /** The thread of the pool dies of what it is given. */
  diesValidating = false
  /** The batches that were allowed to linger. They go on at once. */
  lingeredBatches = 0
  /** The questions to the schema registry, oldest first. */
  readonly lookUps: { readonly subject: string; answer(found: RegisteredIds | null): void }[] = []
  /** The questions to the group coordinators, oldest first. */
  readonly jobQueries: ((job: UnfinishedJob | null) => void)[] = []

  /** @param waitingBytes shared with other partitions */
  constructor(
    configs: Readonly<Record<string, string>> = {},
    image: PartitionImage = IMAGE,
    index = 0,
    waitingBytes = new WaitingBytes(),
    logger = silentLog,
    observers: readonly PartitionObserver[] = [],
  ) {
    this.disk.mkdir('/data')
    const settings = settingsOf(configs)
    this.settings = settings
    const run = <Input, Output>(job: Job<Input, Output>, input: Input): Promise<Output> => {
      const dies = this.diesValidating
      return new Promise((resolve, reject) =>
        this.validations.push(() => (dies ? reject(new Error('the thread died')) : resolve(job.run(input)))),
      )
    }
    const validator = new BatchValidator({ run }, INLINE_BYTES_MAX)
    this.partition = new Partition({
      topic: 'flights',
      topicId: TOPIC_ID,
      index,
      image,
      settings,
      checkpoint: { highWatermark: offset(0), owedEndOffset: null },
      resumesEpochs: false,
      log: this.#openLog(settings),
      dependencies: {
        clock: this.time,
        stagedWrites: this.stagedWrites,
        validator,
        schemas: new SchemaValidator({
          clock: this.time,
          timers: this.time,
          deadlines: this.deadlines,
          logger,
          validator,
          schemaIds: (subject) => new Promise((answer) => this.lookUps.push({ subject, answer })),
        }),
        waitingBytes,
        admitProducer: () => true,
        findUnfinishedJob: () => new Promise((answer) => this.jobQueries.push(answer)),
        repair: {
          counts: { found: 0, repaired: 0, copiedBytes: 0 },
          readReplica: () => Promise.reject(new Error('there is no other broker')),
          reopen: () => {},
        },
        logger,
        replicas: {
          ...replicaDependencies(this.time, this.deadlines),
          ...(image.replicas.length > 1 && SILENT),
          linger: {
            add: (leader, batches) => {
              this.lingeredBatches += batches
              leader.endLinger()
            },
          },
        },
      },
    })
    for (const observer of observers) this.partition.addObserver(observer)
    this.partition.start()
  }

  append(batch: Buffer, acks: RequiredAcks = -1): Append {
    const append = new Append(acks, () => {})
    this.partition.append(batch, append)
    return append
  }

  /** What the end of a read of a connection does. */
  write(): void {
    this.stagedWrites.writeAll()
  }

  /** Lets flushes finish. */
  flushed(): void {
    this.disk.settle()
  }

  /** What consumers can read. */
  values(): string[] {
    const read = this.partition.read(offset(0), 1 << 20, this.partition.highWatermark, true, this.pool)
    if (read.kind === 'failed') throw new Error(`error code ${read.errorCode}`)
    const values = valuesOf(read.records).map(([, value]) => value)
    read.release()
    return values
  }

  #openLog(settings: TopicSettings): Log {
    return Log.open({
      disk: this.disk,
      clock: this.time,
      directory: '/data/flights-0',
      topicId: TOPIC_ID,
      config: settings.logConfig,
      recoveryPoint: offset(0),
      cleanShutdown: false,
      checkpoints: {
        persistRecoveryPoint: (_log, done) => queueMicrotask(() => done(null)),
        persistLogStartOffset: (_log, done) => queueMicrotask(() => done(null)),
      },
      logger: silentLog,
    })
  }
}
