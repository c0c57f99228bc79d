/** kafkajs's producer. It is a plain object whose functions don't use `this`, because tracing libraries wrap them. */
import type { ClientEnv } from '@millrace/base'
import { withClusterId } from '../cluster-id.ts'
import type { KafkaContext } from '../context.ts'
import { KafkaJSError, KafkaJSNonRetriableError } from '../errors/error-classes.ts'
import { toKafkaJSError } from '../errors/to-kafkajs-error.ts'
import { hasProcessDied } from '../has-process-died.ts'
import { Instrumentation } from '../instrumentation.ts'
import { resolveRetry } from '../retry.ts'
import type {
  Producer,
  ProducerBatch,
  ProducerConfig,
  ProducerEvents,
  RecordMetadata,
  Transaction,
} from '../types/producer.ts'
import { checkBatch } from './checked-batch.ts'
import { Partitioners } from './partitioners.ts'
import { ProducerSession } from './producer-session.ts'
import type { Partitioner } from './send-call.ts'
import { TransactionAdapter } from './transaction.ts'

/** `disconnect` fails any sends still pending after this long, because their retries may be unlimited. */
const CLOSE_TIMEOUT_MS = 30_000

const EVENTS: ProducerEvents = {
  CONNECT: 'producer.connect',
  DISCONNECT: 'producer.disconnect',
  REQUEST: 'producer.network.request',
  REQUEST_TIMEOUT: 'producer.network.request_timeout',
  REQUEST_QUEUE_SIZE: 'producer.network.request_queue_size',
}

export function createProducer(context: KafkaContext, config: ProducerConfig): Producer {
  const { idempotent = false } = config
  if (idempotent && resolveRetry(context.retry, config.retry).retries < 1)
    throw new KafkaJSNonRetriableError(
      'Idempotent producer must allow retries to protect against transient errors',
    )
  const logger = context.logger.namespace('Producer')
  const instrumentation = new Instrumentation({ kind: 'producer', events: EVENTS, logger, context })
  const state = new ProducerState(context, { ...config }, instrumentation)
  const producer: Producer = {
    connect: () => state.connect(),
    disconnect: () => state.disconnect(),
    isIdempotent: () => idempotent,
    events: EVENTS,
    on: instrumentation.on,
    send: async ({ topic, messages, acks, timeout, compression }) =>
      await state.send({ topicMessages: [{ topic, messages }], acks, timeout, compression } as ProducerBatch),
    sendBatch: async (batch) => await state.send(batch),
    transaction: () => state.transaction(),
    logger: () => logger,
  }
  return withClusterId(() => state.clusterId, producer)
}

class ProducerState {
  readonly #context: KafkaContext
  readonly #config: ProducerConfig
  readonly #instrumentation: Instrumentation
  readonly #customPartitioner: Partitioner | undefined
  /** The current session. It is set as soon as `connect` starts, before the connection is established. */
  #session: ProducerSession | null = null
  /** The latest session's environment, kept to detect that a simulated process has died. */
  #env: ClientEnv | null = null
  #isConnected = false
  #closing: Promise<void> | null = null
  /** The session that has taken over the transactional id. */
  #transactionalSession: ProducerSession | null = null
  #transaction: TransactionAdapter | null = null

  constructor(context: KafkaContext, config: ProducerConfig, instrumentation: Instrumentation) {
    this.#context = context
    this.#config = config
    this.#instrumentation = instrumentation
    this.#customPartitioner = config.createPartitioner?.()
  }

  get clusterId(): string | null {
    return this.#session?.writer.cluster.metadata.clusterId ?? null
  }

  async connect(): Promise<void> {
    this.#requireOwnSession()
    this.#dropDeadSession()
    if (this.#closing !== null) await this.#closing
    try {
      if (!this.#isConnected) await this.#open()
    } catch (error) {
      throw toKafkaJSError(error)
    }
    this.#instrumentation.emit(EVENTS.CONNECT)
  }

  /** Waits for the sends that were made, and aborts an open transaction. */
  async disconnect(): Promise<void> {
    this.#requireOwnSession()
    this.#dropDeadSession()
    this.#closing ??= this.#close().finally(() => (this.#closing = null))
    await this.#closing
    this.#instrumentation.emit(EVENTS.DISCONNECT)
  }

  send(batch: ProducerBatch): Promise<RecordMetadata[]> {
    const checked = checkBatch(batch, Boolean(this.#config.idempotent))
    return this.#requireSession().send(checked)
  }

  async transaction(): Promise<Transaction> {
    if (!this.#config.transactionalId)
      throw new KafkaJSNonRetriableError('Must provide transactional id for transactional producer')
    const session = this.#requireSession()
    if (this.#transaction?.isActive === true)
      throw new KafkaJSNonRetriableError(
        'There is already an ongoing transaction for this producer. Please end the transaction before beginning another.',
      )
    const transaction = (this.#transaction = new TransactionAdapter(this.#context, session))
    try {
      // Run an empty transaction to claim the transactional id, which fences the previous producer.
      if (this.#transactionalSession !== session) await session.writer.transaction(() => undefined)
    } catch (error) {
      this.#transaction = null
      throw toKafkaJSError(error)
    }
    this.#transactionalSession = session
    return transaction.handle
  }

  /** In Cloudflare Workers, throws if another request has connected the producer. */
  #requireOwnSession(): void {
    this.#session?.writer.cluster.requestGuard?.check()
  }

  #dropDeadSession(): void {
    if (this.#env === null || !hasProcessDied(this.#env)) return
    this.#session = this.#closing = this.#transaction = this.#env = null
    this.#isConnected = false
  }

  async #open(): Promise<void> {
    const partitioner = this.#customPartitioner ?? Partitioners.DefaultPartitioner()
    const session = (this.#session ??= new ProducerSession(
      this.#context,
      this.#config,
      this.#instrumentation,
      partitioner,
    ))
    this.#env = session.writer.cluster.env
    try {
      await session.connect()
    } catch (error) {
      // Close the session, so that the process can exit without a `disconnect` after a failed `connect`.
      if (this.#session === session && !this.#isConnected) {
        this.#session = null
        await session.close()
      }
      throw error
    }
    if (this.#session !== session) throw new KafkaJSError('The producer is disconnected')
    this.#isConnected = true
  }

  async #close(): Promise<void> {
    const session = this.#session
    this.#session = null
    this.#isConnected = false
    if (session === null) return
    const { timers } = session.writer.cluster.env
    const timer = timers.after(CLOSE_TIMEOUT_MS, () => session.writer.stop())
    try {
      if (this.#transaction?.isActive === true) await this.#transaction.abort()
      await session.close()
    } finally {
      timers.cancel(timer)
    }
  }

  #requireSession(): ProducerSession {
    this.#requireOwnSession()
    if (this.#isConnected) return this.#session!
    if (this.#closing === null) throw new KafkaJSError('The producer is disconnected')
    throw new KafkaJSNonRetriableError(
      "The producer is disconnecting; therefore, it can't safely accept messages anymore",
    )
  }
}
