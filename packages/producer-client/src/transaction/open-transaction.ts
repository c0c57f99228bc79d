/**
 * One transaction, from the start of the application's callback until it is ready to commit or has failed. Tracks its sends, its
 * offsets, and the partitions added at the coordinator.
 *
 * Invariant: `prepare` resolves only if every send has been stored, whether or not the callback has awaited it.
 */
import { TopicMap } from '@millrace/base'
import { abortable, BrokerError, ConfigError, MillraceError, partitionName } from '@millrace/client'
import type { CallOptions, GroupOffsets, TopicPartition } from '@millrace/client'
import type { ScheduleHandler } from '../schedule/schedule-handler.ts'
import type { SendPipeline } from '../send-pipeline.ts'
import { createEndedError } from './transaction-errors.ts'
import type { Transaction } from './transaction.ts'
import type { TransactionalSession } from './transactional-session.ts'

/** The producer's methods that send, with the `SendPipeline` to use as an extra parameter. */
export interface SendMethods {
  send(
    intake: SendPipeline,
    topic: unknown,
    record: unknown,
    options: CallOptions | undefined,
  ): Promise<unknown>
  sendMany(intake: SendPipeline, topic: unknown, records: unknown, options: CallOptions): Promise<unknown>
  /** Absent in a `RecordWriter`, which does not pass these methods on. */
  readonly schedules?: () => Pick<ScheduleHandler, 'schedule' | 'cancel'>
}

export interface OpenTransactionOptions {
  readonly session: TransactionalSession
  readonly intake: SendPipeline
  readonly sending: SendMethods
  /**
   * The deadline for requests to the coordinator, on the monotonic clock. It is later than the transaction's timeout, so that
   * timeout cancels the requests before they reach this deadline.
   */
  readonly deadlineMs: number
}

export class OpenTransaction {
  /** The `tx` object passed to the application's callback. Its methods don't use `this`, so it can be destructured. */
  readonly handle: Transaction
  readonly #options: OpenTransactionOptions
  readonly #abortController = new AbortController()
  readonly #offsets: GroupOffsets[] = []
  /** Per partition: true once it is added to the transaction, false while its AddPartitionsToTxn is pending. */
  readonly #partitions = new TopicMap<boolean[]>()
  #partitionsToAdd: TopicPartition[] = []
  #adding: Promise<void> = Promise.resolve()
  #pendingCount = 0
  #onAllStored: (() => void) | null = null
  #hasCallbackEnded = false
  #isPrepared = false

  constructor(options: OpenTransactionOptions) {
    this.#options = options
    const { intake, sending } = options
    const { signal } = this.#abortController
    this.handle = {
      signal,
      send: (topic: unknown, record: unknown, limits?: CallOptions) =>
        this.#trackSend(this.#rejectIfEnded() ?? sending.send(intake, topic, record, limits)),
      sendMany: (topic: unknown, records: unknown, limits?: CallOptions) => {
        const combinedSignal =
          limits?.signal === undefined ? signal : AbortSignal.any([signal, limits.signal])
        return this.#trackSend(
          this.#rejectIfEnded() ??
            sending.sendMany(intake, topic, records, { ...limits, signal: combinedSignal }),
        )
      },
      schedule: (topic: string, record: never, when: never) =>
        this.#trackSend(this.#rejectIfEnded() ?? sending.schedules!().schedule(intake, topic, record, when)),
      cancelScheduled: (topic: string, id: string, limits?: CallOptions) =>
        this.#trackSend(this.#rejectIfEnded() ?? sending.schedules!().cancel(intake, topic, id, limits)),
      addOffsets: (offsets) => this.#addOffsets(offsets),
    } as Transaction
  }

  /** Before KIP-890 part 2, the first call for a partition triggers AddPartitionsToTxn. False until that succeeds. */
  canSendTo({ topic, partition }: TopicPartition): boolean {
    const { session } = this.#options
    if (session.raisesEpoch) {
      session.markOpened()
      return true
    }
    const known = this.#partitions.get(topic) ?? []
    const isAdded = known[partition]
    if (isAdded !== undefined) return isAdded
    known[partition] = false
    this.#partitions.set(topic, known)
    if (this.#partitionsToAdd.push({ topic, partition }) === 1)
      this.#adding = this.#adding.then(() => this.#addPendingPartitions())
    return false
  }

  /** Waits for all sends and then sends the offsets, leaving only the commit. @throws the transaction's first failure */
  async prepare(): Promise<void> {
    const { intake } = this.#options
    const { signal } = this.#abortController
    this.#hasCallbackEnded = true
    signal.throwIfAborted()
    if (this.#pendingCount > 0) {
      void intake.drain()
      await abortable(new Promise<void>((resolve) => (this.#onAllStored = resolve)), signal)
    }
    for (const offsets of this.#offsets) await this.#sendOffsets(offsets)
    signal.throwIfAborted()
    // Check that this member still owns the partitions, and do so only after sending the offsets. A member that takes over a
    // partition from now on waits until these pending offsets are committed or aborted. A member that took over earlier may have
    // started from the old committed offsets, so the transaction must abort.
    const lost = this.#offsets.flatMap(({ offsets }) => offsets).find((each) => each.signal?.aborted === true)
    if (lost !== undefined) {
      const text = `the transaction is aborted, because this member no longer has ${partitionName(lost)}. Its next owner gets the messages again`
      throw new MillraceError('PARTITION_LOST', text)
    }
    this.#isPrepared = true
  }

  /** Sends nothing more, and fails the sends that are not stored. Only the first failure counts. */
  fail(error: unknown): void {
    if (this.#isPrepared || this.#abortController.signal.aborted) return
    const reason = error instanceof Error ? error : new Error(String(error))
    this.#abortController.abort(reason)
    this.#options.intake.stop(reason)
  }

  /** Called when the application's callback has failed or timed out, or the producer stops. */
  abandon(error: unknown): void {
    this.#hasCallbackEnded = true
    this.fail(error)
  }

  #rejectIfEnded(): Promise<never> | null {
    return this.#hasCallbackEnded ? Promise.reject(createEndedError()) : null
  }

  #trackSend(sending: Promise<unknown>): Promise<unknown> {
    // The transaction is already being committed, so this send is rejected. Attach no handler to its promise: if the application
    // ignores it, the unhandled rejection is the only sign that the record was not sent.
    if (this.#isPrepared) return sending
    // A send after the callback has ended fails the transaction. The `then` below handles the send's rejection, because
    // `transaction()` reports the error, and a send after a timeout must not crash the process with an unhandled rejection.
    if (this.#hasCallbackEnded) this.fail(createEndedError())
    this.#pendingCount++
    sending.then(this.#onStored, this.#onFailed)
    return sending
  }

  readonly #onStored = (): void => {
    if (--this.#pendingCount === 0) this.#onAllStored?.()
  }

  readonly #onFailed = (error: unknown): void => this.fail(error)

  #addOffsets(given: GroupOffsets): void {
    const problem = this.#hasCallbackEnded ? createEndedError() : findOffsetsError(given)
    if (problem !== null) {
      this.fail(problem)
      throw problem
    }
    const { group, memberId, generationId, groupInstanceId, currentEpoch, offsets } = given
    if (offsets.length > 0)
      this.#offsets.push({
        group,
        memberId,
        generationId,
        groupInstanceId,
        currentEpoch,
        offsets: [...offsets],
      })
  }

  /**
   * Kafka 4.2 rejects an earlier member epoch even for partitions that have stayed with the member. Such offsets are
   * sent again with the current epoch, so that other members' joins don't abort the transaction.
   */
  async #sendOffsets({ currentEpoch, ...given }: GroupOffsets): Promise<void> {
    const { session, deadlineMs } = this.#options
    const { signal } = this.#abortController
    for (let { generationId } = given; ;) {
      try {
        return await session.sendOffsets({ ...given, generationId }, { deadlineMs, signal })
      } catch (error) {
        const isStale = error instanceof BrokerError && error.code === 'ILLEGAL_GENERATION'
        if (!isStale || currentEpoch === undefined) throw error
        const epoch = await abortable(currentEpoch(), signal)
        if (epoch <= generationId || given.offsets.some((each) => each.signal?.aborted !== false)) throw error
        generationId = epoch
      }
    }
  }

  async #addPendingPartitions(): Promise<void> {
    const { session, intake, deadlineMs } = this.#options
    const { signal } = this.#abortController
    const partitions = this.#partitionsToAdd
    this.#partitionsToAdd = []
    if (signal.aborted) return
    try {
      await session.addPartitions(partitions, { deadlineMs, signal })
    } catch (error) {
      return this.fail(error)
    }
    for (const { topic, partition } of partitions) this.#partitions.get(topic)![partition] = true
    intake.wakeSender()
  }
}

function findOffsetsError(given: Partial<GroupOffsets> | undefined): ConfigError | null {
  const { group, memberId, generationId, offsets } = given ?? {}
  const isValid =
    typeof group === 'string' &&
    typeof memberId === 'string' &&
    Number.isInteger(generationId) &&
    Array.isArray(offsets) &&
    offsets.every(({ offset }) => Number.isSafeInteger(offset) && offset >= 0)
  return isValid
    ? null
    : new ConfigError("addOffsets takes a group reader's offsets: tx.addOffsets(reader.offsets())")
}
