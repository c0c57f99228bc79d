/**
 * The metadata log on disk, changed by the core's effects.
 *
 * Owns: the log, the pending flush. Must not know: roles, images.
 * Invariants: appends of one turn share a flush; a flush reports the log end and generation from the moment it began;
 * nothing is reported after a failure.
 */
import {
  BufferPool,
  type DiskError,
  type LeaderEpoch,
  type Logger,
  type Offset,
  queueMicrotask,
  type TimerId,
  type Timers,
} from '@millrace/base'
import { type AppendInfo, type DiskDone, diskErrorOf, isOutOfSpace, type Log } from '@millrace/storage'
import type { RecoveryPoint } from './recovery-point.ts'
import { RecoveryPointWriter } from './recovery-point-writer.ts'

export interface LogStoreOptions {
  readonly log: Log
  readonly recoveryPoint: RecoveryPoint
  readonly timers: Timers
  readonly logger: Logger
  /** True for a voter. Other replicas rely on what it has flushed. */
  readonly canVote: boolean
  onFlushed(generation: number, endOffset: Offset): void
  /** A sync failed: what is on disk is unknown. */
  onFailed(error: DiskError): void
}

export interface FetchRead {
  readonly records: Buffer
  release(): void
}

/** Pause before retrying on a full disk. */
export const SPACE_RETRY_MS = 1000
/**
 * Delay before a voter writes its recovery point. If a crash and disk damage coincide, the voter can lose the records
 * that it flushed during this delay or while the recovery point was being written.
 */
const VOTER_RECOVERY_POINT_PAUSE_MS = 100
/**
 * Delay before an observer writes its recovery point. It can be long, because an observer refetches damaged records.
 * Its recovery point only limits how much of the log is scanned at startup.
 */
const OBSERVER_RECOVERY_POINT_PAUSE_MS = 10_000
const POOLED_BYTES_MAX = 8 * 1024 * 1024
const NOTHING: FetchRead = { records: Buffer.alloc(0), release: () => {} }

export class LogStore {
  readonly log: Log
  readonly pool = new BufferPool({ maxPooledBytes: POOLED_BYTES_MAX })
  readonly #options: LogStoreOptions
  readonly #recoveryPointWriter: RecoveryPointWriter
  #generation = 0
  #flushDue = false
  readonly #spaceTimers = new Set<TimerId>()
  #isClosed = false

  constructor(options: LogStoreOptions) {
    const { log, recoveryPoint, timers, logger, canVote } = options
    const pauseMs = canVote ? VOTER_RECOVERY_POINT_PAUSE_MS : OBSERVER_RECOVERY_POINT_PAUSE_MS
    this.log = log
    this.#options = options
    this.#recoveryPointWriter = new RecoveryPointWriter({ log, recoveryPoint, timers, logger, pauseMs })
  }

  /**
   * Writes a batch of the leader. Call `flushSoon` afterwards.
   * @throws DiskError with nothing changed; after ENOSPC it may be tried again
   */
  append(batch: Buffer, epoch: number): AppendInfo {
    const appended = this.log.append(batch, epoch as LeaderEpoch)
    this.log.writeStaged()
    return appended
  }

  /** Like `append`, for fetched batches. */
  appendFetched(batches: Buffer): void {
    this.log.appendAsFollower(batches)
    this.log.writeStaged()
  }

  /** Schedules one flush for everything that is appended before the next microtask. */
  flushSoon(generation: number): void {
    this.#generation = generation
    if (this.#flushDue) return
    this.#flushDue = true
    queueMicrotask(() => {
      if (this.#flushDue && !this.#isClosed) this.#flush()
    })
  }

  /** @param done runs when the truncation is durable; don't append before that. @throws DiskError */
  truncate(generation: number, offset: Offset, done: () => void): void {
    this.#generation = generation
    this.log.truncateTo(offset)
    this.#flush(done)
  }

  /** Like `truncate`, but empties the log and continues at `offset`. @throws DiskError */
  restartAt(generation: number, offset: Offset, done: () => void): void {
    this.#generation = generation
    this.log.truncateFullyAndStartAt(offset)
    this.#flush(done)
  }

  /** Drops the records that a snapshot covers. @param done runs when that is durable. @throws DiskError */
  prune(logStartOffset: Offset, nowWallMs: number, done: DiskDone): void {
    this.log.advanceLogStart(logStartOffset, (error) => {
      if (this.#isClosed) return
      // Deletes the files of segments that were dropped now or earlier.
      const failure = error ?? diskErrorOf(() => this.log.applyRetention(nowWallMs, logStartOffset))
      done(failure)
    })
  }

  /** Batches for a replica, in pooled memory. @returns null if the log is damaged. @throws DiskError */
  readForFetch(offset: Offset, endOffset: Offset, maxBytes: number): FetchRead | null {
    const options = { offset, endOffset, maxBytes, atLeastOneBatch: true, pool: this.pool }
    const read = this.log.read({ ...options, verifyChecksums: true })
    if (read.kind === 'corrupt') return null
    return read.kind === 'ok' ? read : NOTHING
  }

  /** Flushes everything written so far, without waiting for a scheduled flush. @throws DiskError */
  async flushNow(): Promise<void> {
    if (this.#flushDue) this.#flush()
    await new Promise<void>((resolve, reject) =>
      this.log.flush((error) => (error === null ? resolve() : reject(error))),
    )
  }

  /** Stops all timers. Call `close` afterwards, unless the disk failed. */
  stop(): void {
    this.#recoveryPointWriter.close()
    for (const timer of this.#spaceTimers) this.#options.timers.cancel(timer)
    this.#spaceTimers.clear()
  }

  /** @throws DiskError if the close was not clean; the next start then only has to scan more */
  async close(): Promise<void> {
    this.#isClosed = true
    this.stop()
    const { recoveryPoint } = this.#options
    let failure: DiskError | null = this.log.failure
    // A cut writes its own checkpoints, in the order that makes a crash safe.
    if (failure === null && !this.log.isBeingCut)
      failure = await settled((done) => recoveryPoint.persistRecoveryPoint(this.log, done))
    const closeFailure = await settled((done) => this.log.close(done))
    failure ??= closeFailure
    if (failure !== null) throw failure
  }

  #flush(then?: () => void): void {
    this.#flushDue = false
    const generation = this.#generation
    const endOffset = this.log.logEndOffset
    this.log.flush((error) => {
      if (this.#isClosed) return
      if (error !== null) return this.#onFlushFailed(error, then)
      then?.()
      this.#options.onFlushed(generation, endOffset)
      this.#recoveryPointWriter.onFlushed()
    })
  }

  /** On a full disk the flush is retried: nothing is lost, and nothing is reported as durable. */
  #onFlushFailed(error: DiskError, then?: () => void): void {
    const { timers, logger, onFailed } = this.#options
    if (!isOutOfSpace(error) || this.log.failure !== null) return onFailed(error)
    logger.error({ error }, 'no space to flush the metadata log: retrying until there is')
    const timer = timers.after(SPACE_RETRY_MS, () => {
      this.#spaceTimers.delete(timer)
      this.#flush(then)
    })
    this.#spaceTimers.add(timer)
  }
}

function settled(start: (done: DiskDone) => void): Promise<DiskError | null> {
  return new Promise((resolve) => start(resolve))
}
