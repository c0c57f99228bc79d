/**
 * Writes transactions to all partitions: two rivals with our producer and one transactional id, a third with its own,
 * and a raw client for each generation of the protocol. The raw clients send late and repeated requests.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { seededRng } from '@millrace/base'
import { nodeClientEnv } from '@millrace/base/node'
import type { HistoryRecorder } from '@millrace/checker'
import { Admin, MillraceError, partitionName } from '@millrace/client'
import { runProducerTransactor } from '../../test/rig/transactions/producer-transactor.ts'
import { runRawTransactor } from '../../test/rig/transactions/raw-transactor.ts'
import { TransactionBook } from '../../test/rig/transactions/transaction-book.ts'
import type { TransactorOptions } from '../../test/rig/transactions/transactor.ts'
import type { Place } from './place.ts'
import type { Writer } from './writer.ts'

export interface TransactionWritersOptions {
  readonly bootstrap: string
  readonly places: readonly Place[]
  readonly recorder: HistoryRecorder
  readonly seed: number
  readonly firstValue: number
  /** Multiplies the pauses. Default 1. */
  readonly slowdown?: number
}

const TIMEOUT_MS = 4000
/** A transaction may stay open this much longer than its timeout. */
const GRACE_MS = 5000
const PAUSE_MS_MAX = 100
const LOOK_MS = 200
const OPEN_STATES = ['Ongoing', 'PrepareCommit', 'PrepareAbort']

export class TransactionWriters implements Writer {
  readonly #options: TransactionWritersOptions
  readonly #book: TransactionBook
  readonly #stopping = new AbortController()

  constructor(options: TransactionWritersOptions) {
    const { places, firstValue, recorder } = options
    this.#options = options
    const partitions = places.map(({ topic, partition }) => ({ topic, partition }))
    this.#book = new TransactionBook({ partitions, firstValue, record: (line) => recorder.record(line) })
  }

  get summary(): string {
    const { ok, fail, info } = this.#book.outcomes
    return `transactions: ${ok} committed, ${fail} aborted, ${info} unknown`
  }

  async run(): Promise<void> {
    await Promise.all([
      runProducerTransactor(this.#optionsOf('producer')),
      runProducerTransactor(this.#optionsOf('rival-1', 'contested')),
      runProducerTransactor(this.#optionsOf('rival-2', 'contested')),
      runRawTransactor(this.#optionsOf('raw-old'), 'old'),
      runRawTransactor(this.#optionsOf('raw-new'), 'new'),
    ])
  }

  stop(): void {
    this.#stopping.abort()
  }

  /**
   * Waits until all transactions have ended, and then records the groups' offsets. The cluster must be healthy.
   * @returns what is wrong, apart from the anomalies in the history
   */
  async settle(): Promise<string[]> {
    await using admin = new Admin({ bootstrap: this.#options.bootstrap })
    const endMs = performance.now() + TIMEOUT_MS + GRACE_MS
    try {
      for (;;) {
        const isLate = performance.now() > endMs
        const open = await this.#openTransactions(admin)
        if (open.length === 0) break
        if (isLate) return open.map((what) => `${what}, ${GRACE_MS / 1000} s after its timeout`)
        await delay(LOOK_MS)
      }
      await this.#book.lookUpOffsets(admin)
    } catch (error) {
      if (!(error instanceof MillraceError)) throw error
      return [`the healed cluster does not say how its transactions ended: ${error.message}`]
    }
    return this.#book.outcomes.ok === 0 ? ['no transaction was committed'] : []
  }

  async #openTransactions(admin: Admin): Promise<string[]> {
    const listed = await admin.listTransactions({ states: OPEN_STATES })
    const producers = await admin.describeProducers(this.#options.places)
    return [
      ...listed.map(({ transactionalId, state }) => `the transaction of ${transactionalId} is ${state}`),
      ...producers
        .filter(({ transactionStartOffset }) => transactionStartOffset !== null)
        .map((open) => `producer ${open.producerId} has a transaction open in ${partitionName(open)}`),
    ]
  }

  #optionsOf(proc: string, transactionalId = proc): TransactorOptions {
    const { bootstrap, seed, slowdown = 1 } = this.#options
    return {
      env: nodeClientEnv(),
      rng: seededRng(seed).fork(proc),
      bootstrap,
      proc,
      transactionalId,
      transactionTimeoutMs: TIMEOUT_MS,
      pauseMsMax: PAUSE_MS_MAX * slowdown,
      book: this.#book,
      signal: this.#stopping.signal,
    }
  }
}
