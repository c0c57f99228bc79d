/** Reads a leader's log for the upload of one object. Reads are short, and other work runs between them. */
import { CorruptLogError } from '@millrace/storage'
import type { Offset, ProducerId } from '@millrace/base'
import { StaleUploadError } from '../core/errors.ts'
import type { UploadSource } from '../remote-log-draft.ts'
import { pause, type RemoteDependencies, type RemotePartition } from './remote-dependencies.ts'

/** Reads below this size skip the check of whether their data is in the page cache. */
const PREFETCH_BYTES_MIN = 64 * 1024

export class LogSource implements UploadSource {
  readonly #partition: RemotePartition
  readonly #dependencies: RemoteDependencies
  readonly #throwIfCancelled: () => void
  readonly #reads: { release(): void }[] = []
  #firstOffset = Infinity

  constructor(partition: RemotePartition, dependencies: RemoteDependencies, throwIfCancelled: () => void) {
    this.#partition = partition
    this.#dependencies = dependencies
    this.#throwIfCancelled = throwIfCancelled
  }

  async read(offset: Offset, endOffset: Offset, maxBytes: number): Promise<Buffer> {
    const { log } = this.#partition
    const { pool, timers, copyRateLimiter } = this.#dependencies
    const range = { offset, endOffset, maxBytes, minBytes: PREFETCH_BYTES_MIN }
    this.#throwIfCancelled()
    await new Promise<void>((resolve) => {
      if (log.ranges.needsPrefetch(range)) log.ranges.prefetch(range, resolve)
      else timers.endOfTurn(resolve)
    })
    this.#throwIfCancelled()
    const read = log.read({ ...range, pool, atLeastOneBatch: true, verifyChecksums: true })
    if (read.kind === 'out-of-range') throw new StaleUploadError()
    if (read.kind === 'corrupt') throw new CorruptLogError(read.corruption)
    this.#reads.push(read)
    this.#firstOffset = Math.min(this.#firstOffset, offset)
    if (read.records.length === 0) throw new StaleUploadError()
    const delayMs = copyRateLimiter.reserve(read.records.length)
    if (delayMs > 0) await pause(this.#dependencies, delayMs)
    this.#throwIfCancelled()
    return read.records
  }

  abortedTransactions(from: Offset, endOffset: Offset): ReturnType<UploadSource['abortedTransactions']> {
    const { log } = this.#partition
    // If a segment was deleted during the upload, its transaction index is gone too.
    if (log.logStartOffset > this.#firstOffset) throw new StaleUploadError()
    return log
      .abortedTransactions(from, endOffset)
      .map(({ producerId, firstOffset, lastOffset }) => ({ producerId, firstOffset, lastOffset }))
  }

  arrivedMs(offset: Offset): number {
    return this.#partition.log.arrivedMs(offset)
  }

  hasProducer(producerId: ProducerId): boolean {
    return this.#partition.log.producer(producerId) !== undefined
  }

  release(): void {
    for (const read of this.#reads.splice(0)) read.release()
  }
}
