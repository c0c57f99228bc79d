/**
 * Compacts the logs of one shard, one at a time, when the supervisor says so.
 *
 * Owns: which logs are paused after a failure, and the offset from which tombstones must stay. Must not know: other shards,
 * how a log is compacted.
 */
import {
  backoffMs,
  type BackoffOptions,
  DiskError,
  parseErrnoName,
  expiryMs,
  messageOf,
  NO_LIMIT,
} from '@millrace/base'
import type { Env, Offset } from '@millrace/base'
import type { Partition } from '@millrace/partition'
import { AbandonedCleaningError, cleanSegments, CorruptLogError, runCleaning } from '@millrace/storage'
import type { CleanableRange, CleaningLimits, CleaningTask, TopicPartition } from '@millrace/storage'
import type { ShardConfig } from '../config.ts'
import { GROUPS_TOPIC } from '@millrace/metadata'
import type { CompactionState } from '../handlers/describe-log-dirs.ts'

/** A log that is due for compaction. */
export interface DirtyLog extends TopicPartition {
  /** The fraction of the log that was written since the last compaction. */
  readonly dirtyRatio: number
}

export interface LogCleanerOptions {
  readonly env: Pick<Env, 'clock' | 'timers' | 'disk' | 'jobs' | 'entropy' | 'log'>
  readonly config: Pick<ShardConfig, 'cleaner' | 'jobThreads'>
  partitions(): Iterable<Partition>
}

interface CompactionFailure {
  /** The time at which compaction may be tried again, on the monotonic clock. */
  readonly untilMs: number
  /** Failures in a row. */
  readonly count: number
  readonly error: unknown
  /** How often the log had been repaired when compaction failed. Another repair ends the backoff early. */
  readonly repairs: number
}

type CleaningResult = Awaited<ReturnType<typeof runCleaning>>

/** A partition's replication state when it was last checked. */
interface ReplicationState {
  readonly seenAtMs: number
  readonly leaderEpoch: number
  /** Compared by identity to detect ISR changes. The partition epoch can't be used, because writes also raise it. */
  readonly isr: Partition['image']['isr']
  readonly highWatermark: Offset
  /** All replicas have the records below this offset. */
  readonly replicatedEndOffset: Offset
}

/**
 * Once the ISR has contained all replicas for this long, the cleaner assumes that every replica has the records that were
 * committed before that period. The delay guards against a stale view of the ISR: if this broker's metadata lagged by this much,
 * the broker would have lost its session.
 */
const ISR_STABLE_MS = 10_000
/** Pause after a failure; doubles with each further one. */
const BACKOFF: BackoffOptions = { initialMs: 60_000, maxMs: 3_600_000 }
const SEED_BYTES = 16
const ZERO_OFFSET = 0 as Offset
/**
 * Segments of `__consumer_offsets` may roll early, from this size on, so that they can be compacted. That keeps the log
 * short, which matters because a new leader must read all of it.
 */
const OFFSETS_TOPIC_ROLL_BYTES = 8 * 2 ** 20
const KEY_MAP_FULL = 'more new keys than log.cleaner.dedupe.buffer.size holds: compaction takes several runs'

export class LogCleaner {
  readonly #options: LogCleanerOptions
  readonly #replicationStates = new WeakMap<Partition, ReplicationState>()
  readonly #failures = new WeakMap<Partition, CompactionFailure>()

  constructor(options: LogCleanerOptions) {
    this.#options = options
  }

  /** @returns null if no log of this shard is due for compaction */
  findDirtiestLog(): DirtyLog | null {
    let dirtiest: DirtyLog | null = null
    const nowMs = this.#options.env.clock.monoMs()
    for (const partition of this.#options.partitions()) {
      const { log, topic, index } = partition
      if (!log.config.cleanupPolicy.includes('compact')) continue
      const limits = this.#cleaningLimits(partition, nowMs)
      if (partition.remote?.pausesCompaction === true) continue
      const failure = this.#failures.get(partition)
      if (failure?.repairs === partition.repair.repairs && nowMs < failure.untilMs) continue
      const { isDue, dirtyRatio } = this.#rollAndFindCleanableRange(partition, limits)
      if (isDue && dirtyRatio >= (dirtiest?.dirtyRatio ?? 0))
        dirtiest = { topic, partition: index, dirtyRatio }
    }
    return dirtiest
  }

  /** @returns null if the partition's topic is not compacted */
  compactionState(partition: Partition): CompactionState | null {
    const { log } = partition
    if (!log.config.cleanupPolicy.includes('compact')) return null
    const { dirtyBytes, compactedAt: cleanedAt } = log.compaction
    return { dirtyBytes, cleanedAt, fault: this.#describeFault(partition) }
  }

  isUncleanable(partition: Partition): boolean {
    const fault = this.compactionState(partition)?.fault ?? null
    return fault !== null && fault !== KEY_MAP_FULL
  }

  /** Explains what hinders compaction, including log corruption and disk failure. Returns null if nothing does. */
  #describeFault(partition: Partition): string | null {
    const { corruption, failure, integrity } = partition.log
    const [range] = integrity.ranges
    const { wasKeyMapFull } = partition.log.compaction
    if (corruption !== null) return new CorruptLogError(corruption).message
    if (range !== undefined)
      return `a segment is damaged: ${range.reason} at byte ${range.position} of ${range.path}`
    const error = failure ?? this.#failures.get(partition)?.error ?? null
    if (error === null) return wasKeyMapFull ? KEY_MAP_FULL : null
    const message = messageOf(error)
    return parseErrnoName(message) === 'ENOSPC' ? `the disk is full (${message})` : message
  }

  /** Rolls the active segment only if its records must be compacted soon. */
  #rollAndFindCleanableRange(
    partition: Partition,
    limits: CleaningLimits,
  ): Pick<CleanableRange, 'isDue' | 'dirtyRatio'> {
    const { log, topic } = partition
    try {
      if (log.config.maxCompactionLagMs < NO_LIMIT) log.maybeRoll(limits.nowWallMs)
      if (topic === GROUPS_TOPIC) log.maybeRollForCompaction(OFFSETS_TOPIC_ROLL_BYTES)
      const range = log.compaction.cleanableRange(limits)
      if (!range.isDue) this.#failures.delete(partition)
      return range
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      this.#backOffAfterFailure(partition, error)
      return { isDue: false, dirtyRatio: 0 }
    }
  }

  /** Resolves when the compaction has finished or failed. A failure is logged, and pauses the compaction of this log. */
  async clean({ topic, partition: index }: TopicPartition): Promise<void> {
    const { env, config } = this.#options
    const partition = [...this.#options.partitions()].find(
      (each) => each.topic === topic && each.index === index,
    )
    if (partition === undefined || partition.remote?.pausesCompaction === true) return
    const startedMs = env.clock.monoMs()
    try {
      const report = await partition.log.compaction.clean({
        ...this.#cleaningLimits(partition, startedMs),
        seed: env.entropy.bytes(SEED_BYTES),
        keyMapBytesMax: config.cleaner.keyMapBytesMax,
        work: (task) => this.#runCleaningTask(task),
      })
      this.#failures.delete(partition)
      if (report === null) return
      const tookMs = Math.round(env.clock.monoMs() - startedMs)
      env.log.info({ topic, partition: index, ...report, tookMs }, 'the log was compacted')
      if (partition.log.compaction.wasKeyMapFull) env.log.warn({ topic, partition: index }, KEY_MAP_FULL)
    } catch (error) {
      if (error instanceof AbandonedCleaningError) return
      partition.repair.reportSuspectRange(ZERO_OFFSET, partition.log.logEndOffset)
      this.#backOffAfterFailure(partition, error)
    }
  }

  #backOffAfterFailure(partition: Partition, error: unknown): void {
    const { clock, log } = this.#options.env
    const count = (this.#failures.get(partition)?.count ?? 0) + 1
    const pauseMs = backoffMs(BACKOFF, count)
    this.#failures.set(partition, {
      untilMs: clock.monoMs() + pauseMs,
      count,
      error,
      repairs: partition.repair.repairs,
    })
    const { topic, index } = partition
    log.error(
      { topic, partition: index, error, pauseMs },
      'the log could not be compacted, and is tried again: check the disk and its free space',
    )
  }

  #cleaningLimits(partition: Partition, nowMs: number): CleaningLimits {
    const { highWatermark, replicatedEndOffset: onReplicas } = this.#refreshReplicationState(partition, nowMs)
    const replicatedEndOffset = Math.min(
      onReplicas,
      partition.remote?.backedUpEndOffset ?? Infinity,
    ) as Offset
    const { clock } = this.#options.env
    return { nowWallMs: expiryMs(clock), latestWallMs: clock.wallMs(), highWatermark, replicatedEndOffset }
  }

  #refreshReplicationState(partition: Partition, nowMs: number): ReplicationState {
    const { highWatermark } = partition
    const { leaderEpoch, isr, replicas } = partition.image
    const before = this.#replicationStates.get(partition)
    const isIsrFullAndStable =
      before?.leaderEpoch === leaderEpoch && before.isr === isr && isr.length === replicas.length
    if (isIsrFullAndStable && nowMs - before.seenAtMs < ISR_STABLE_MS) return { ...before, highWatermark }
    const replicatedEndOffset = isIsrFullAndStable ? before.highWatermark : ZERO_OFFSET
    const state = { seenAtMs: nowMs, leaderEpoch, isr, highWatermark, replicatedEndOffset }
    this.#replicationStates.set(partition, state)
    return state
  }

  /** Runs the rate-limited cleaning in the maintenance pool or, without a pool, on this thread in short steps. */
  async #runCleaningTask(task: CleaningTask): Promise<CleaningResult> {
    const { env, config } = this.#options
    const job = { task, bytesPerSecondMax: config.cleaner.bytesPerSecondMax }
    if (config.jobThreads.maintenance > 0) return env.jobs.run(cleanSegments, job)
    return runCleaning(env, job, (ms) => this.#sleep(ms))
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#options.env.timers.after(ms, resolve))
  }
}
