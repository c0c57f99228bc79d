/**
 * Truncates or empties one replica's log when the replication state machine asks for it. Logs any loss of records that may matter
 * to an operator.
 *
 * Must not know: why a log is truncated.
 * Invariants: before any record is removed from a damaged log, the offset up to which it must fetch again (`owedEndOffset`) is
 * saved to disk. A truncation that removes records is reported as complete only once it is durable. On a full disk, the
 * truncation waits for space.
 */
import { DiskError, NO_OFFSET } from '@millrace/base'
import type { Logger, Offset } from '@millrace/base'
import type { ReplicationEffect } from '@millrace/replication'
import { isOutOfSpace } from '@millrace/storage'
import type { Log } from '@millrace/storage'
import type { Deadlines } from '../deadlines.ts'

export interface LogTruncationsOptions {
  readonly log: Log
  readonly name: { readonly topic: string; readonly partition: number }
  readonly logger: Logger
  readonly deadlines: Deadlines
  saveCheckpoint(): Promise<void>
  /** Called when a truncation begins. @returns a function that says whether it is still wanted */
  onBegin(): () => boolean
  onTruncated(truncation: {
    readonly generation: number
    readonly logStartOffset: Offset
    readonly logEndOffset: Offset
  }): void
  /** Called when a disk error has made the log unwritable. */
  onLogFailed(): void
}

type TruncateEffect = ReplicationEffect & { readonly kind: 'truncate' }
type RestartLogEffect = ReplicationEffect & { readonly kind: 'restart-log' }

/** Pause between retries on a full disk, or while the records before the truncation offset are being repaired. */
const RETRY_MS = 1000

export class LogTruncations {
  readonly #options: LogTruncationsOptions
  #isInProgress = false

  constructor(options: LogTruncationsOptions) {
    this.#options = options
  }

  /** Whether a truncation is not on disk yet. Nothing may be appended until it is. */
  get isInProgress(): boolean {
    return this.#isInProgress
  }

  truncate({ generation, offset, reason }: TruncateEffect): void {
    const { logger, log, name } = this.#options
    const fields = { ...name, offset, logEndOffset: log.logEndOffset }
    if (reason === 'unclean')
      logger.warn(fields, 'committed records are dropped: an unclean leader was elected')
    else if (reason === 'damage') logger.warn(fields, 'damaged records are dropped, to be fetched again')
    if (reason !== 'damage' && this.#endsDurablyAt(offset)) return this.#dropEpochsAtEnd(generation, offset)
    const truncation = (): void =>
      this.#truncateAfterCompactionSwap(generation, () => log.truncateTo(offset), offset)
    if (reason === 'damage') this.#afterCheckpoint(truncation)
    else truncation()
  }

  restartLog({ generation, offset, reason }: RestartLogEffect): void {
    const { log, logger, name } = this.#options
    const fields = { ...name, offset, logEndOffset: log.logEndOffset }
    if (reason === 'unclean') logger.warn(fields, 'the log is emptied after an unclean election')
    if (reason === 'deletions-missed')
      logger.info(
        fields,
        'the log is emptied and fetched again: it missed tombstones that its leader has compacted away',
      )
    this.#truncateAfterCompactionSwap(generation, () => log.truncateFullyAndStartAt(offset))
  }

  #endsDurablyAt(offset: Offset): boolean {
    const { logEndOffset, recoveryPoint, corruption, failure } = this.#options.log
    const isSound = corruption === null && failure === null
    return isSound && offset >= logEndOffset && recoveryPoint >= logEndOffset
  }

  /**
   * Drops the last leader epochs of the log if they have no records. Most partitions need this at startup. No flush is needed:
   * after a crash the epochs are simply dropped again, and the next flush of records persists the change.
   */
  #dropEpochsAtEnd(generation: number, offset: Offset): void {
    const { log, onTruncated } = this.#options
    log.truncateTo(offset)
    onTruncated({ generation, logStartOffset: log.logStartOffset, logEndOffset: log.logEndOffset })
  }

  #afterCheckpoint(truncation: () => void): void {
    const { logger, name, saveCheckpoint, onBegin } = this.#options
    const isWanted = onBegin()
    saveCheckpoint().then(
      () => {
        if (isWanted()) truncation()
      },
      (error: unknown) => {
        logger.error({ ...name, error }, 'the checkpoint of a damaged replica could not be written')
        if (isWanted()) this.#onFailed(error, isWanted, () => this.#afterCheckpoint(truncation))
      },
    )
  }

  #truncateAfterCompactionSwap(generation: number, change: () => void, keptEndOffset = NO_OFFSET): void {
    const { onBegin, log } = this.#options
    const isWanted = onBegin()
    log.compaction.afterSwap(() => {
      if (isWanted()) this.#truncateNow(generation, isWanted, change, keptEndOffset)
    })
  }

  #truncateNow(generation: number, isWanted: () => boolean, change: () => void, keptEndOffset: Offset): void {
    const { log, logger, name } = this.#options
    const retry = (): void => this.#truncateAfterCompactionSwap(generation, change, keptEndOffset)
    try {
      if (!log.integrity.mayTruncateTo(keptEndOffset)) return this.#scheduleRetry(isWanted, retry)
      change()
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      logger.error({ ...name, error }, 'truncation failed')
      return this.#onFailed(error, isWanted, retry)
    }
    this.#isInProgress = true
    this.#flush(generation, isWanted)
  }

  #flush(generation: number, isWanted: () => boolean): void {
    const { log, logger, name, onTruncated } = this.#options
    log.flush((error) => {
      if (!isWanted()) return
      if (error !== null) {
        logger.error({ ...name, error }, 'a truncation could not be flushed')
        return this.#onFailed(error, isWanted, () => this.#flush(generation, isWanted))
      }
      this.#isInProgress = false
      onTruncated({ generation, logStartOffset: log.logStartOffset, logEndOffset: log.logEndOffset })
    })
  }

  #scheduleRetry(isWanted: () => boolean, retry: () => void): void {
    this.#options.deadlines.after(RETRY_MS, () => {
      if (isWanted()) retry()
    })
  }

  /** Calls `retry` later if the disk is full. Any other error fails the log. */
  #onFailed(error: unknown, isWanted: () => boolean, retry: () => void): void {
    const { log, onLogFailed } = this.#options
    if (isOutOfSpace(error as DiskError) && log.failure === null) return this.#scheduleRetry(isWanted, retry)
    this.#isInProgress = false
    onLogFailed()
  }
}
