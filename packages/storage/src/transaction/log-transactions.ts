/**
 * The transactions of an open log: those that hold back the last stable offset, and those that were aborted.
 *
 * Must not know: sequences, snapshot files. Invariant: staged batches count only once they are written, so a failed write
 * has nothing to undo here. No reader can miss them, because the high watermark never passes what is written.
 */
import { type Clock, type Offset, timestampMs } from '@millrace/base'
import type { RecordBatchView } from '@millrace/record'
import { AbortedTransactions, type AbortedTransactionsOptions } from './aborted-transactions.ts'
import { transactionChangeOf, TransactionTable } from './transaction-table.ts'
import type { TransactionChange, TransactionState } from './transaction-table.ts'
import type { RecoveredTxnIndex } from './txn-index-recovery.ts'

export interface LogTransactionsOptions extends AbortedTransactionsOptions {
  readonly clock: Clock
}

export class LogTransactions {
  readonly aborted: AbortedTransactions
  readonly #clock: Clock
  readonly #staged: TransactionChange[] = []
  #table: TransactionTable
  #isUsed: boolean

  constructor(
    options: LogTransactionsOptions,
    state: TransactionState,
    indexes: readonly RecoveredTxnIndex[],
  ) {
    this.#clock = options.clock
    this.aborted = new AbortedTransactions(options, indexes)
    this.#table = this.#tableOf(state, [])
    this.#isUsed = state.open.length > 0 || state.ended.length > 0
  }

  get table(): Omit<TransactionTable, 'apply'> {
    return this.#table
  }

  /** False if no marker can lie above the recovery point. */
  get isUsed(): boolean {
    return this.#isUsed
  }

  /** A batch with a producer id was staged at its offset. */
  onStaged(batch: RecordBatchView): void {
    const change = transactionChangeOf(batch)
    if (change !== null) this.#staged.push(change)
  }

  /** The staged batches were written to the segment with this base offset. @throws DiskError */
  onWritten(baseOffset: Offset): void {
    if (this.#staged.length === 0) return
    this.#isUsed = true
    const nowWallMs = timestampMs(this.#clock.wallMs())
    const aborts = this.#staged.splice(0).flatMap((change) => this.#table.apply(change, nowWallMs) ?? [])
    if (aborts.length === 0) return
    for (const aborted of aborts) this.aborted.add(baseOffset, aborted)
    this.aborted.write()
  }

  /** The staged batches will not be written. */
  rollBack(): void {
    this.#staged.length = 0
  }

  /** The log ends at `endOffset` now, and `state` was replayed up to there. @throws DiskError */
  onTruncated(endOffset: Offset, state: TransactionState): void {
    this.#table = this.#tableOf(state, this.#table.state.open)
    this.aborted.truncateTo(endOffset)
  }

  /** A replay does not know when the transactions that it finds began. */
  #tableOf({ open, ended }: TransactionState, known: TransactionState['open']): TransactionTable {
    const knownTimes = new Map(known.map(({ firstOffset, sinceMs }) => [firstOffset, sinceMs]))
    const dated = open.map((each) => {
      if (each.sinceMs >= 0) return each
      return { ...each, sinceMs: knownTimes.get(each.firstOffset) ?? timestampMs(this.#clock.wallMs()) }
    })
    return new TransactionTable({ open: dated, ended })
  }
}
