/**
 * Runs `Producer.transaction` calls one at a time. Their records use a separate `SendPipeline`, so that non-transactional sends
 * neither join a transaction nor wait for one.
 *
 * Invariant: after a failure, the pipeline is replaced and the epoch is bumped, so no sequence number is reused.
 */
import { assert } from '@millrace/base'
import { abortable, ClosedError, ConfigError, MillraceError, withinScope } from '@millrace/client'
import type { CallOptions, Cluster, TopicPartition } from '@millrace/client'
import type { ProducerIdentity } from '../idempotence/producer-ids.ts'
import { SendPipeline } from '../send-pipeline.ts'
import type { SendPipelineOptions } from '../send-pipeline.ts'
import type { ProducerOptions } from '../producer-options.ts'
import { OpenTransaction } from './open-transaction.ts'
import type { SendMethods } from './open-transaction.ts'
import { CallbackContext } from './callback-context.ts'
import {
  isUnknownOutcome,
  createNestedError,
  createTimedOutError,
  createUnknownOutcomeError,
} from './transaction-errors.ts'
import type { TransactionHooks } from './transaction-hooks.ts'
import { TXN_V1_MAX_VERSIONS } from './transaction-verdict.ts'
import type { Transaction } from './transaction.ts'
import { TransactionalSession } from './transactional-session.ts'

export type TransactionOptions = Pick<ProducerOptions, 'transactionalId' | 'lingerMs'>

interface QueuedTransaction {
  readonly body: (transaction: Transaction) => unknown
  /** The timeout for each wait for the coordinator. */
  readonly timeoutMs: number | undefined
  /** Set when the producer decides to commit, and cleared if the commit has definitely failed. */
  mayBeCommitted: boolean
}

/**
 * How long to wait for the coordinator to confirm the abort of a failed transaction. Giving up is safe, because the transaction
 * can no longer be committed.
 */
const ABORT_TIMEOUT_MS = 10_000
/** How long an abort waits for in-flight batches on clusters without KIP-890 part 2. */
const IN_FLIGHT_WAIT_MS = 5_000

export class TransactionRunner implements TransactionHooks {
  readonly #cluster: Cluster
  readonly #pipelineOptions: SendPipelineOptions
  readonly #sendMethods: SendMethods
  readonly #session: TransactionalSession
  readonly #timeoutMs: number
  readonly #inFlight = new Set<Promise<void>>()
  readonly #callbackContext = new CallbackContext()
  #pipeline: SendPipeline | null = null
  #isPipelineStale = false
  #openTransaction: OpenTransaction | null = null
  /** Resolves when the latest call has ended. Never rejects. */
  #lastTransaction: Promise<unknown> = Promise.resolve()
  #callCount = 0

  constructor(plain: SendPipelineOptions, given: TransactionOptions, sending: SendMethods) {
    const { transactionalId, lingerMs = 0 } = given
    const { transactionTimeoutMs } = plain.options
    if (transactionalId === undefined || transactionalId === '')
      throw new ConfigError(
        "transaction needs a name for this producer: new Producer({ bootstrap, transactionalId: 'payments-1' })",
      )
    this.#cluster = plain.cluster
    this.#sendMethods = sending
    this.#timeoutMs = transactionTimeoutMs
    this.#session = new TransactionalSession(plain.cluster, transactionalId, transactionTimeoutMs)
    const options = { ...plain.options, acks: 'all', enableIdempotence: true, lingerMs } as const
    this.#pipelineOptions = { ...plain, options, transactions: this }
  }

  get bufferedBytes(): number {
    return this.#pipeline?.bufferedBytes ?? 0
  }

  /** What delays the records of the open transaction. */
  findCause(): Error | undefined {
    return this.#pipeline?.findCause()
  }

  async whenIdle(): Promise<void> {
    await this.#lastTransaction
  }

  async drain(): Promise<void> {
    await this.#pipeline?.drain()
  }

  stop(error: Error): void {
    this.#openTransaction?.abandon(error)
    this.#pipeline?.stop(error)
  }

  async run(body: QueuedTransaction['body'], { timeoutMs, signal }: CallOptions): Promise<unknown> {
    if (typeof body !== 'function')
      throw new ConfigError('transaction takes a function: producer.transaction(async (tx) => { … })')
    if (this.#callbackContext.isInsideCallback) throw createNestedError(this.transactionalId)
    if (this.#callCount >= this.#pipelineOptions.options.waitingRecordsMax)
      throw new MillraceError(
        'BUFFER_FULL',
        `${this.#callCount} transactions wait already: await them first`,
        true,
      )
    const call: QueuedTransaction = { body, timeoutMs, mayBeCommitted: false }
    const enqueue = (limit: AbortSignal | undefined): Promise<unknown> => {
      this.#callCount++
      const running = this.#lastTransaction.then(() => this.#runTransaction(call, limit))
      const onEnd = (): void => void this.#callCount--
      this.#lastTransaction = running.then(onEnd, onEnd)
      return running
    }
    const createTimeoutError = (): Error =>
      this.#cluster.waits.createTimeoutError(
        `the transaction of ${this.transactionalId} did not end in ${timeoutMs} ms (timeoutMs)`,
        this.findCause(),
      )
    try {
      if (timeoutMs === undefined) return await abortable(enqueue(signal), signal)
      return await withinScope(
        this.#cluster.env,
        this.#cluster.scope({ timeoutMs, signal }),
        createTimeoutError,
        enqueue,
      )
    } catch (error) {
      // The commit continues in the background after the caller has given up.
      throw call.mayBeCommitted && !isUnknownOutcome(error)
        ? createUnknownOutcomeError(this.transactionalId, error)
        : error
    }
  }

  /* ------------------------------------------------ for the sender */

  get transactionalId(): string {
    return this.#session.transactionalId
  }

  get identity(): ProducerIdentity | null {
    return this.#session.identity
  }

  get produceVersionMax(): number {
    return this.#session.raisesEpoch ? Infinity : TXN_V1_MAX_VERSIONS.Produce
  }

  canSendTo(partition: TopicPartition): boolean {
    return this.#openTransaction?.canSendTo(partition) === true
  }

  onProduceRequest(ended: Promise<void>): void {
    if (this.#session.raisesEpoch) return
    this.#inFlight.add(ended)
    void ended.then(() => this.#inFlight.delete(ended))
  }

  onTopicDeleted(): void {
    this.#isPipelineStale = true
    this.#session.requireEpochBump()
  }

  /* ------------------------------------------------ one call */

  async #runTransaction(call: QueuedTransaction, signal: AbortSignal | undefined): Promise<unknown> {
    const cluster = this.#cluster
    const session = this.#session
    const { timeoutMs } = call
    signal?.throwIfAborted()
    await session.begin(cluster.scope({ timeoutMs }))
    signal?.throwIfAborted()
    if (cluster.isClosed) throw new ClosedError('producer')
    const result = await this.#runAndPrepare(call, signal)
    try {
      await session.commit(cluster.scope({ timeoutMs }))
    } catch (error) {
      call.mayBeCommitted = isUnknownOutcome(error)
      throw error
    } finally {
      if (this.#isPipelineStale) this.#discardPipeline()
    }
    return result
  }

  /** Runs the application's callback and sends its records and offsets. Aborts the transaction if any of that fails. */
  async #runAndPrepare(call: QueuedTransaction, signal: AbortSignal | undefined): Promise<unknown> {
    const cluster = this.#cluster
    const session = this.#session
    assert(this.#openTransaction === null, 'two transactions of one producer are open')
    const { body } = call
    const intake = (this.#pipeline ??= new SendPipeline(this.#pipelineOptions))
    const scope = cluster.scope({ timeoutMs: this.#timeoutMs, signal })
    const open = new OpenTransaction({
      session,
      intake,
      sending: this.#sendMethods,
      deadlineMs: scope.deadlineMs + cluster.options.retryBackoffMaxMs + 1,
    })
    let hasReturned = false
    const timedOut = (): Error =>
      createTimedOutError(
        this.transactionalId,
        this.#timeoutMs,
        session.lastError ?? intake.findCause(),
        hasReturned,
      )
    this.#openTransaction = open
    try {
      const result = await withinScope(cluster.env, scope, timedOut, async () => {
        const returned = await this.#callbackContext.run(() => body(open.handle))
        hasReturned = true
        await open.prepare()
        return returned
      })
      // There must be no `await` between checking the signal and deciding to commit. Otherwise a caller could abort the signal in
      // between, and be told that nothing was committed although the commit goes ahead.
      signal?.throwIfAborted()
      call.mayBeCommitted = true
      return result
    } catch (error) {
      this.#callbackContext.end()
      open.abandon(error)
      this.#discardPipeline()
      await this.#awaitInFlight()
      await session.abort(cluster.scope({ timeoutMs: ABORT_TIMEOUT_MS }), error)
      throw session.toTransactionError(error)
    } finally {
      this.#openTransaction = null
    }
  }

  #discardPipeline(): void {
    this.#pipeline?.stop(new ClosedError('transaction'))
    this.#pipeline = null
    this.#isPipelineStale = false
  }

  /**
   * Waits for the Produce requests in flight, for at most `IN_FLIGHT_WAIT_MS`, before the transaction is aborted. Before Kafka
   * 3.6, a batch that arrives after the abort opens a transaction that nobody ends (KAFKA-14402).
   */
  async #awaitInFlight(): Promise<void> {
    if (this.#inFlight.size === 0) return
    const { timers } = this.#cluster.env
    const { promise, resolve } = Promise.withResolvers<void>()
    const timer = timers.after(IN_FLIGHT_WAIT_MS, resolve)
    await Promise.race([promise, Promise.all(this.#inFlight)])
    timers.cancel(timer)
  }
}
