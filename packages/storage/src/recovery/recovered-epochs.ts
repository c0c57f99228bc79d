/**
 * The leader epochs of a log that is being recovered. They come from the checkpoint up to the recovery point, and from the batches
 * above it, because the checkpoint may predate a truncation. Must not know: files.
 */
import type { Offset } from '@millrace/base'
import type { RecordBatchView } from '@millrace/record'
import type { Corruption } from '../files/corruption.ts'
import { type EpochEntry, LeaderEpochCache } from '../files/leader-epoch-cache.ts'
import type { BatchProblem } from '../segment/batch-scan.ts'
import type { RecoveryInput } from './recovery-input.ts'
import type { SavedEpochs } from './saved-epochs.ts'

export class RecoveredEpochs {
  readonly hasChecksum: boolean
  readonly #saved: SavedEpochs['entries']
  readonly #input: RecoveryInput
  #cache: LeaderEpochCache

  constructor({ entries, hasChecksum }: SavedEpochs, input: RecoveryInput) {
    this.hasChecksum = hasChecksum
    this.#saved = entries
    this.#input = input
    this.#cache = new LeaderEpochCache(entries ?? [])
    if (!input.cleanShutdown) this.#cache.truncateFromEnd(input.recoveryPoint)
  }

  get entries(): readonly EpochEntry[] {
    return this.#cache.entries
  }

  /** Whether the checkpoint is unusable, so that every batch must be scanned. */
  get isRebuilding(): boolean {
    return this.#saved === null
  }

  /** @returns a function that goes back to the current epochs, for a scan that starts over */
  createRewind(): () => void {
    const { entries } = this.#cache
    return () => {
      this.#cache = new LeaderEpochCache(entries)
    }
  }

  /**
   * Checks a batch's leader epoch, and adds it if needed. Above the recovery point, an epoch lower than the previous one means
   * that the log was truncated and rewritten, and only some of the writes survived the crash. Such a batch is intact, but is left
   * over from before the truncation.
   */
  checkAndAssign({ partitionLeaderEpoch: epoch, baseOffset }: RecordBatchView): BatchProblem | null {
    const { cleanShutdown, recoveryPoint, repair } = this.#input
    const isAbove = !cleanShutdown && baseOffset >= recoveryPoint
    const isChecked = repair?.keepsTornTail === true || repair?.checksTailEpochs === true
    const saved =
      isAbove && isChecked && this.hasChecksum
        ? this.#saved!.findLast((each) => each.startOffset <= baseOffset)
        : undefined
    if (saved !== undefined && saved.epoch !== epoch)
      return { kind: 'wrong-epoch', reason: `leader epoch ${epoch} instead of ${saved.epoch}` }
    if (isAbove && epoch >= 0 && epoch < this.#cache.latestEpoch)
      return { kind: 'wrong-epoch', reason: `leader epoch ${epoch} goes back` }
    if (isAbove || this.isRebuilding) this.#cache.assign(epoch, baseOffset)
    return null
  }

  /** Fits the epochs to the recovered log, once all segments have been read. */
  finish(logStartOffset: Offset, logEndOffset: Offset, corruption: Corruption | null): void {
    this.#cache.truncateFromEnd((logEndOffset + 1) as Offset)
    // Keep an epoch that starts at the log's end. Its leader had not written yet, or its first batches were lost.
    const atEnd = this.#saved?.find(({ startOffset }) => startOffset === logEndOffset)
    if (atEnd !== undefined) this.#cache.assign(atEnd.epoch, logEndOffset)
    if (corruption !== null && this.#input.repair !== undefined) this.#keepSavedFrom(corruption.offset)
    this.#cache.truncateFromStart(logStartOffset)
    // If the leader epoch checkpoint has no checksum, only the log's batches can confirm its entries. So drop the last epoch if
    // it has no batches. If corruption had made that epoch too high, the next leader's appends would fail.
    if (!this.hasChecksum) this.#cache.truncateFromEnd(logEndOffset)
  }

  /**
   * Whether the checkpoint matches the entries, and a flush has certainly made it durable. Epochs without records need no flush.
   *
   * If false, the checkpoint must be written again, because its fsync may have failed without leaving a `sync-failed` marker. A
   * later power loss would then lose its epochs permanently, since recovery rebuilds epochs from the batches only above the
   * recovery point.
   */
  areSaved(logEndOffset: Offset): boolean {
    const { cleanShutdown, recoveryPoint } = this.#input
    const { entries } = this.#cache
    const saved = this.#saved
    const isAsSaved = ({ epoch, startOffset }: EpochEntry, index: number) =>
      saved?.[index]?.epoch === epoch && saved[index].startOffset === startOffset
    const isFlushed = ({ startOffset }: EpochEntry) =>
      cleanShutdown || startOffset < recoveryPoint || startOffset >= logEndOffset
    const matches = entries.length === saved?.length && entries.every(isAsSaved)
    return matches && this.hasChecksum && entries.every(isFlushed)
  }

  /** Restores the checkpointed epochs from the corruption on. A repair needs them to validate replacement batches. */
  #keepSavedFrom(offset: Offset): void {
    const { cleanShutdown, recoveryPoint } = this.#input
    if (this.#saved === null || cleanShutdown) return
    const from = Math.max(offset, recoveryPoint) as Offset
    this.#cache.truncateFromEnd(from)
    for (const { epoch, startOffset } of this.#saved)
      if (startOffset >= from) this.#cache.assign(epoch, startOffset)
  }
}
