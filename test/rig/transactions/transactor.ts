/** What the transactional clients of a run have in common. */
import type { ClientEnv, Rng } from '@millrace/base'
import { MillraceError } from '@millrace/client'
import type { TransactionBook } from './transaction-book.ts'

export interface TransactorOptions {
  readonly env: ClientEnv
  readonly rng: Rng
  readonly bootstrap: string
  /** Its name in the history. No other process may have had it. */
  readonly proc: string
  readonly transactionalId: string
  readonly transactionTimeoutMs: number
  /** The longest pause between two transactions. */
  readonly pauseMsMax: number
  readonly book: TransactionBook
  /** Aborts when the client should begin no more transactions. */
  readonly signal: AbortSignal
}

/** Short, so that calls give up during faults, and their requests arrive late. */
export const IMPATIENT = { apiTimeoutMs: 2500, requestTimeoutMs: 1500, connectTimeoutMs: 1000 } as const

export function pause({ timers }: ClientEnv, durationMs: number): Promise<void> {
  return new Promise((resolve) => void timers.after(durationMs, resolve))
}

/** For calls that may fail during a fault. @returns null after a client error. Any other error is a bug */
export async function unlessFailed<T>(call: Promise<T>): Promise<T | null> {
  try {
    return await call
  } catch (error) {
    if (!(error instanceof MillraceError)) throw error
    return null
  }
}
