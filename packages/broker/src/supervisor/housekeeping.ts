/**
 * A broker's periodic work: saving recovery points and log start offsets, applying retention, and compacting logs one at a
 * time. The timers are coarse, and an idle broker writes nothing.
 */
import type { Env, NodeId, TimerId } from '@millrace/base'
import { DiskError } from '@millrace/base'
import type { MetadataImage } from '@millrace/metadata'
import type { BrokerConfig } from '../config.ts'
import type { CheckpointWriter } from './checkpoint-writer.ts'
import type { PartitionDirectories } from './partition-directories.ts'
import type { ShardSlot } from './shard-slot.ts'

type HousekeepingConfig = Pick<BrokerConfig, 'checkpointIntervalMs' | 'retentionCheckIntervalMs' | 'cleaner'>

const FREE_SPACE_INTERVAL_MS = 1000
/** Kafka's `log.initial.task.delay.ms`. A broker that restarts more often than its check interval must apply retention too. */
const FIRST_RETENTION_CHECK_MS = 30_000

export class Housekeeping {
  readonly #env: Pick<Env, 'timers' | 'log'>
  readonly #config: HousekeepingConfig
  readonly #slots: readonly ShardSlot[]
  readonly #checkpoints: CheckpointWriter
  readonly #directories: Pick<PartitionDirectories, 'purge'>
  readonly #timers = new Map<() => Promise<void>, TimerId>()
  #isDiskFull = false
  #fullBrokers: readonly NodeId[] = []

  constructor(
    env: Pick<Env, 'timers' | 'log'>,
    config: HousekeepingConfig,
    slots: readonly ShardSlot[],
    checkpoints: CheckpointWriter,
    directories: Pick<PartitionDirectories, 'purge'>,
  ) {
    this.#env = env
    this.#config = config
    this.#slots = slots
    this.#checkpoints = checkpoints
    this.#directories = directories
  }

  /** @param hasOldLogs false in a new cluster, where nothing can have expired */
  start(hasOldLogs = false): void {
    this.#runPeriodically(this.#config.checkpointIntervalMs, this.#writeCheckpoints)
    const { retentionCheckIntervalMs: intervalMs } = this.#config
    const firstMs = hasOldLogs ? Math.min(intervalMs, FIRST_RETENTION_CHECK_MS) : intervalMs
    this.#runPeriodically(intervalMs, this.#applyRetention, firstMs)
    if (this.#config.cleaner.isEnabled)
      this.#runPeriodically(this.#config.cleaner.intervalMs, this.#compactLogs)
  }

  /** While the disk is full, retention and directory deletion run every second. */
  setDiskFull(isFull: boolean): void {
    this.#isDiskFull = isFull
    this.#maybeStartFreeing()
  }

  /**
   * A full broker hands its leaderships over, and then deletes only what its leaders have deleted. So retention also runs every
   * second for the partitions that have a replica on such a broker.
   */
  onImage({ brokers }: MetadataImage): void {
    this.#fullBrokers = [...brokers.values()].flatMap(({ id, isDiskFull, fenced }) =>
      isDiskFull && !fenced ? [id] : [],
    )
    this.#maybeStartFreeing()
  }

  stop(): void {
    for (const timer of this.#timers.values()) this.#env.timers.cancel(timer)
    this.#timers.clear()
  }

  get #needsSpace(): boolean {
    return this.#isDiskFull || this.#fullBrokers.length > 0
  }

  #maybeStartFreeing(): void {
    const isRunning = this.#timers.has(this.#applyRetention)
    if (isRunning && this.#needsSpace && !this.#timers.has(this.#freeDiskSpace))
      this.#runPeriodically(FREE_SPACE_INTERVAL_MS, this.#freeDiskSpace)
  }

  /** Runs `work` repeatedly, with a pause of `intervalMs` between runs, until `stop`. */
  #runPeriodically(intervalMs: number, work: () => Promise<void>, firstMs = intervalMs): void {
    const timer = this.#env.timers.after(firstMs, () => {
      void work()
        .catch((error: unknown) =>
          this.#env.log.error({ error }, 'housekeeping failed; it will be tried again'),
        )
        .then(() => {
          if (this.#timers.has(work)) this.#runPeriodically(intervalMs, work)
        })
    })
    this.#timers.set(work, timer)
  }

  readonly #writeCheckpoints = async (): Promise<void> => {
    try {
      await this.#checkpoints.collectAndWrite(async () => {
        const reports = await Promise.all(
          this.#slots.map((slot) => slot.callQueued((shard) => shard.checkpoints())),
        )
        return reports.flatMap((report) => report ?? [])
      })
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      // The older checkpoints stay valid. A restart only has to scan more.
      this.#env.log.warn({ error }, 'the checkpoints could not be written')
    }
  }

  readonly #applyRetention = async (): Promise<void> => {
    await Promise.all(this.#slots.map((slot) => slot.callQueued((shard) => shard.applyRetention())))
    this.#directories.purge()
  }

  readonly #freeDiskSpace = async (): Promise<void> => {
    if (!this.#needsSpace) return void this.#timers.delete(this.#freeDiskSpace)
    if (this.#isDiskFull) this.#directories.purge('all')
    const brokers = this.#isDiskFull ? undefined : this.#fullBrokers
    await Promise.all(this.#slots.map((slot) => slot.callQueued((shard) => shard.applyRetention(brokers))))
  }

  /** Compacts the dirtiest log of all shards, then the next, until none is due. */
  readonly #compactLogs = async (): Promise<void> => {
    while (this.#timers.has(this.#compactLogs)) {
      const candidates = await Promise.all(
        this.#slots.map((slot) => slot.callQueued((shard) => shard.dirtiestLog())),
      )
      const ratios = candidates.map((candidate) => candidate?.dirtyRatio ?? -1)
      const highestRatio = Math.max(...ratios)
      if (highestRatio < 0) return
      const chosen = ratios.indexOf(highestRatio)
      await this.#slots[chosen]!.callUnqueued((shard) => shard.cleanLog(candidates[chosen]!))
    }
  }
}
