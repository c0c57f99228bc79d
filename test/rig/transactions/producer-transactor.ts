/**
 * Runs transactions with our producer. Most commit. Some abort, some outlast their timeout, and some callers give up
 * early. A fenced producer tries once more as a zombie, and is then replaced, which fences its rival.
 */
import { MillraceError } from '@millrace/client'
import { Producer, type Transaction } from '@millrace/producer-client'
import { type PlannedTransaction, recordKeyOf } from './transaction-book.ts'
import { IMPATIENT, pause, type TransactorOptions, unlessFailed } from './transactor.ts'

const REGRET = new MillraceError('REGRET', 'the application aborts')
const HURRY_MS_MAX = 60
/** How long a fenced client leaves the id to its rival. */
const YIELD_MS_MAX = 3000

/** Resolves when the signal has aborted and the last transaction has ended. */
export async function runProducerTransactor(options: TransactorOptions): Promise<void> {
  const { env, rng, bootstrap, proc, transactionalId, transactionTimeoutMs, pauseMsMax, signal } = options
  while (!signal.aborted) {
    const wire = rng.below(2) === 0 ? 'kafka' : 'auto'
    const settings = { env, bootstrap, wire, clientId: proc, transactionalId, transactionTimeoutMs } as const
    const producer = new Producer({ ...IMPATIENT, ...settings })
    for (let fenced = 0; fenced < 2 && !signal.aborted;) {
      if ((await transact(producer, options)) === 'PRODUCER_FENCED') fenced += 1
      await pause(env, rng.below(pauseMsMax))
    }
    await unlessFailed(producer.close({ timeoutMs: IMPATIENT.apiTimeoutMs }))
    if (!signal.aborted) await pause(env, rng.below(YIELD_MS_MAX))
  }
}

/** @returns the error's code; null if the transaction is committed */
async function transact(producer: Producer, options: TransactorOptions): Promise<string | null> {
  const { rng, book, proc, transactionalId } = options
  let planned: PlannedTransaction | undefined
  const limits = rng.below(10) === 0 ? { timeoutMs: 1 + rng.below(HURRY_MS_MAX) } : {}
  try {
    await producer.transaction((tx) => {
      planned = book.draw(rng, transactionalId)
      book.write(proc, 'invoke', planned)
      return fill(tx, planned, options)
    }, limits)
  } catch (error) {
    if (!(error instanceof MillraceError)) throw error
    const type = error.code === 'TRANSACTION_UNKNOWN' ? 'info' : 'fail'
    if (planned !== undefined) book.write(proc, type, planned, error.code)
    return error.code
  }
  book.write(proc, 'ok', planned!)
  return null
}

async function fill(tx: Transaction, planned: PlannedTransaction, options: TransactorOptions): Promise<void> {
  const { env, rng, transactionTimeoutMs, pauseMsMax } = options
  const { records, commit } = planned
  if (commit !== null) {
    const { group, ...offset } = commit
    tx.addOffsets({ group, memberId: '', generationId: -1, groupInstanceId: null, offsets: [offset] })
  }
  for (const record of records) {
    const { topic, partition, value } = record
    const sending = tx.send(topic, { partition, key: recordKeyOf(value), value: String(value) })
    const stored = unlessFailed(sending.then(({ offset }) => (record.offset = offset)))
    if (rng.below(3) === 0) await stored
  }
  const fate = rng.below(40)
  if (fate === 0) await pause(env, transactionTimeoutMs + pauseMsMax)
  else if (fate % 2 === 0) await pause(env, rng.below(pauseMsMax))
  if (fate >= 30) throw REGRET
}
