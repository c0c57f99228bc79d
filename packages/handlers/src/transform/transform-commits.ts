/**
 * Commits a transform's offsets in a transaction, together with the output of the messages below those offsets. The group member
 * decides when and what to commit, one commit at a time.
 *
 * A commit is split into several transactions to avoid a timeout, or to find the message whose output was rejected.
 *
 * Invariant: the member sends no OffsetCommit requests, so an offset never advances without its output.
 */
import { messageOf } from '@millrace/base'
import { nodeClientEnv } from '@millrace/base/node/client'
import { MillraceError, partitionName } from '@millrace/client'
import type { CommitRequest } from '@millrace/member'
import { Producer } from '@millrace/producer-client'
import type { Compression } from '@millrace/producer-client'
import { ErrorCode } from '@millrace/protocol'
import type { CommitSink, PartitionCursor } from '@millrace/reader'
import { nextCompression, isTooLarge, REQUEST_BYTES_MAX, pickClientOptions } from '../failures/copy-writer.ts'
import type { OutcomeSinkHost } from '../run/outcomes.ts'
import type { OutputRecord } from './attempt-output.ts'
import type { PendingCommit, CommitUnit, OutputEntry } from './commit-unit.ts'
import { TransactionLimits } from './transaction-limits.ts'
import {
  isMetadataTooLong,
  isRecordError,
  isSlowTransactionError,
  chooseCommitRecovery,
} from './commit-recovery.ts'
import { splitForTransaction, OutputBuffer } from './output-buffer.ts'
import type { TransformSettings } from './transform-options.ts'

export interface CommitHooks {
  /** Whether the member is static, and has the same transactional id after a restart. */
  readonly isStatic: boolean
  /** Runs before output is committed. Rejects if the run's topics have changed, or can't be checked now. */
  readonly check: (() => Promise<void>) | null
  /** @param startMs when the committed transaction began, on the monotonic clock */
  readonly onCommitted: (transactionalId: string, startMs: number) => Promise<void> | null
  /** The clock for the timestamps of output records. */
  readonly wallMs: () => number
  /** Called when the commit metadata has no room for the watermark. Null if the run's own stages read it, so that it must stop. */
  readonly onShortMetadata: (() => void) | null
}

interface TransactionFailure {
  readonly error: unknown
  /** Whether sending a record caused the error. */
  readonly isOutputError: boolean
}

/** Commits that fail for this long cause a warning. */
const WARN_AFTER_MS = 5_000
/** The producer's close timeout is short, because any transaction that is still open has been abandoned. */
const CLOSE_TIMEOUT_MS = 1_000
const ID_BYTES = 12
/** `sendMany` saves a promise per record. A single entry still uses `send`, whose error tells what was wrong with the record. */
const BULK_RECORDS_MIN = 64
/** The minimum for the producer's `maxBlockMs` and `deliveryTimeoutMs`. A longer transaction timeout raises both. */
const SEND_TIMEOUT_MS_MIN = 120_000

export class TransformCommits implements CommitSink {
  readonly ledger: OutputBuffer<OutputEntry>
  readonly transactionalId: string
  /** True once a broker has rejected the commit metadata as too long. It then lacks the watermark and the summary of topics. */
  hasShortMetadata = false
  readonly #options: OutcomeSinkHost & { readonly settings: TransformSettings }
  readonly #hooks: CommitHooks
  readonly #commitUnits = new Map<string, CommitUnit>()
  readonly #limits: TransactionLimits
  #producer: Producer
  #compression: Compression | undefined
  #fatalError: Error | null = null
  #isProducerStale = false
  #isClosed = false

  /** @throws ConfigError for options that the producer rejects */
  constructor(host: OutcomeSinkHost, settings: TransformSettings, hooks: CommitHooks) {
    const { cluster, group, groupInstanceId } = host
    this.#options = { ...host, settings }
    this.ledger = new OutputBuffer(settings.outputBytesMax)
    this.#hooks = hooks
    this.transactionalId = hooks.isStatic
      ? `${group}-static-${groupInstanceId}`
      : `${group}-${Buffer.from(cluster.env.entropy.bytes(ID_BYTES)).toString('hex')}`
    this.#compression = settings.compression
    this.#limits = new TransactionLimits(settings.transactionTimeoutMs)
    this.#producer = this.#newProducer()
  }

  /** The longest time for which a partition's commits have been failing or hanging; 0 if below `WARN_AFTER_MS`. */
  get failingMs(): number {
    const nowMs = this.#options.cluster.env.clock.monoMs()
    let longestMs = 0
    for (const account of this.#commitUnits.values())
      longestMs = Math.max(longestMs, nowMs - account.uncommittedSinceMs)
    return longestMs < WARN_AFTER_MS ? 0 : longestMs
  }

  onStart(cursor: PartitionCursor, account: CommitUnit): void {
    this.#commitUnits.set(cursor.name, account)
  }

  /** Makes the next transaction use a new producer, because a new cluster does not know the producer id. */
  onClusterReplaced(): void {
    this.#isProducerStale = true
  }

  onDrop(account: CommitUnit): void {
    for (const { name } of account.cursors) this.#commitUnits.delete(name)
    this.ledger.remove(account)
    this.#options.onRoom()
  }

  /**
   * Commits the offsets together with their output. The output is selected before the first `await`, so that it matches the
   * offsets.
   * @throws a retriable error, or the error that stops the run
   */
  async commit(request: CommitRequest): Promise<number[]> {
    if (this.#fatalError !== null) throw this.#fatalError
    const pendingCommits = this.#beginCommits(request)
    const units = pendingCommits.map(({ account }) => account)
    const respondWith = (errorCode: number): number[] => request.offsets.map(() => errorCode)
    let remaining = this.ledger.entriesBelow(
      new Map(pendingCommits.map(({ account, endOffset }) => [account, endOffset])),
    )
    if (this.#hooks.check !== null && remaining.length > 0)
      await this.#runPreCommitCheck(this.#hooks.check, units)
    for (;;) {
      const { entries, rest, endOffsets } = splitForTransaction(remaining, this.#limits.entriesMax)
      const compression = entries[0]?.compression ?? this.#options.settings.compression
      if (compression !== this.#compression || this.#isProducerStale) {
        this.#isProducerStale = false
        this.#compression = compression
        await this.#renewProducer()
      }
      const failure = await this.#runTransaction(request, pendingCommits, entries, endOffsets)
      if (failure === null) {
        if (rest.length === 0) return respondWith(ErrorCode.NONE)
        remaining = rest
      } else if (this.#isClosed) throw failure.error
      else if (failure.isOutputError && chooseCommitRecovery(failure.error, true).kind === 'stop') {
        // The broker rejects whole batches, so bisect until a transaction holds only the offending message.
        if (!this.#limits.halveSize(entries.length)) await this.#onOutputRejected(entries[0]!, failure.error)
        remaining = remaining.filter(({ account, offset }) => offset < account.stopOffset)
      } else return respondWith(await this.#onTransactionFailed(failure, units, entries.length))
    }
  }

  #beginCommits({ offsets }: CommitRequest): PendingCommit[] {
    const pendingCommits = new Map<CommitUnit, PendingCommit>()
    for (const given of offsets) {
      const account = this.#commitUnits.get(partitionName(given))
      if (account === undefined) throw createPartitionLostError()
      if (!pendingCommits.has(account)) pendingCommits.set(account, account.begin(given))
    }
    return [...pendingCommits.values()]
  }

  async #runPreCommitCheck(check: () => Promise<void>, units: readonly CommitUnit[]): Promise<void> {
    this.#recordAttemptStart(units)
    try {
      await check()
    } catch (error) {
      if (!this.#isClosed) await this.#onTransactionFailed({ error, isOutputError: false }, units, 0)
      throw error
    }
  }

  #recordAttemptStart(units: readonly CommitUnit[]): void {
    const nowMs = this.#options.cluster.env.clock.monoMs()
    for (const account of units) account.uncommittedSinceMs = Math.min(account.uncommittedSinceMs, nowMs)
  }

  /** @param endOffsets offset caps for units whose output is only partly included @returns null on success */
  async #runTransaction(
    request: CommitRequest,
    pendingCommits: readonly PendingCommit[],
    entries: readonly OutputEntry[],
    endOffsets: ReadonlyMap<unknown, number>,
  ): Promise<TransactionFailure | null> {
    const { cluster, group, onRoom } = this.#options
    const { clock } = cluster.env
    const startMs = clock.monoMs()
    const units = pendingCommits.map(({ account }) => account)
    if (units.some(({ isRemoved }) => isRemoved)) throw createPartitionLostError()
    this.#recordAttemptStart(units)
    const entriesByUnit = Map.groupBy(entries, ({ account }) => account)
    const parts = pendingCommits.map(({ account, part }) =>
      part(entriesByUnit.get(account) ?? [], endOffsets.get(account) ?? account.stopOffset),
    )
    let first: { readonly error: unknown } | undefined
    const onFailed = (error: unknown): void => void (first ??= { error })
    try {
      await this.#producer.transaction((tx) => {
        for (const [topic, records] of recordsByTopic(entries))
          if (records.length >= BULK_RECORDS_MIN && entries.length > 1)
            tx.sendMany(topic, records).catch(onFailed)
          else for (const record of records) tx.send(topic, record).catch(onFailed)
        for (const part of parts) for (const sending of part.send?.(tx) ?? []) sending.catch(onFailed)
        tx.addOffsets({ ...request, offsets: parts.flatMap(({ offsets }) => offsets) })
      })
    } catch (error) {
      return { error, isOutputError: first !== undefined && first.error === error }
    }
    for (const account of units) account.uncommittedSinceMs = Infinity
    cluster.warnings.clear(`transform:${group}`)
    this.ledger.onCommitted(entries)
    for (const part of parts) part.onCommitted?.()
    for (const { copy } of entries) copy?.onStored()
    onRoom()
    const hasNewTimeout = this.#limits.onCommitted(clock.monoMs() - startMs)
    // An empty transaction never reaches the coordinator.
    if (parts.some(({ offsets }) => offsets.length > 0))
      await this.#hooks.onCommitted(this.transactionalId, startMs)
    if (hasNewTimeout) await this.#renewProducer()
    return null
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#closeProducer()
  }

  /** Replaces rejected output as `onFailure` says, or stops the run without committing past the entry's message. */
  async #onOutputRejected(entry: OutputEntry, error: unknown): Promise<void> {
    const { group, onRoom, stop } = this.#options
    const { account, source, offset } = entry
    if (account.isRemoved) return
    if (isTooLarge(error) && shrinkFailureRecord(entry)) return
    const reason = `${messageOf(error)}${remedyFor(error, group)}`
    const next =
      entry.copy === null && isRecordError(error)
        ? await source.onRejected(
            new MillraceError('OUTPUT_REFUSED', `its output can't be written: ${reason}`, false, error),
          )
        : source.errorAt(`has output that can't be written: ${reason}`, error)
    if (account.isRemoved) return
    if (next instanceof Error) {
      this.ledger.stopAt(account, offset)
      stop(next)
      return onRoom()
    }
    entry.copy = next === 'nothing' ? null : next
    entry.records = next === 'nothing' ? [] : [next.whole]
  }

  /** @returns the error code if the group coordinator rejected the offsets @throws a retriable or a fatal error otherwise */
  async #onTransactionFailed(
    { error, isOutputError }: TransactionFailure,
    units: readonly CommitUnit[],
    entryCount: number,
  ): Promise<number> {
    const { cluster, group, reread } = this.#options
    const hasAdapted =
      this.#adaptLimits(error, entryCount) || (isMetadataTooLong(error) && this.#maybeShortenMetadata())
    const recovery = hasAdapted ? ({ kind: 'renew' } as const) : chooseCommitRecovery(error, isOutputError)
    if (recovery.kind === 'stop') throw this.#stop(error)
    if (recovery.kind === 'reread') {
      const text = `a transform of group ${group} does not know whether its last transaction was committed. It reads again from the group's offsets, so its output stays exact: ${messageOf(error)}`
      cluster.warnings.warn(`transform:${group}`, text, { group, error })
      reread(units.filter(({ isRemoved }) => !isRemoved).flatMap(({ cursors }) => cursors))
    } else if (this.failingMs > 0) {
      const text = `a transform of group ${group} can't commit its output, and keeps trying: ${messageOf(error)}`
      cluster.warnings.warn(`transform:${group}`, text, { group, error })
    }
    if (recovery.kind === 'refused') return recovery.errorCode
    if (recovery.kind === 'renew') await this.#renewProducer()
    throw new MillraceError(
      error instanceof MillraceError ? error.code : 'TRANSACTION_ABORTED',
      messageOf(error),
      true,
      error,
    )
  }

  /** @returns whether the next attempt has less commit metadata */
  #maybeShortenMetadata(): boolean {
    if (this.hasShortMetadata || this.#hooks.onShortMetadata === null) return false
    const { cluster, group } = this.#options
    const text = `group ${group} can't store its watermark and its list of topics in the commit metadata, so downstream runs don't wait for it, and from: 'latest' may skip the first records of a new topic: raise the brokers' offset.metadata.max.bytes to its default of 4096`
    cluster.warnings.warn(`transform:metadata:${group}`, text)
    this.hasShortMetadata = true
    this.#hooks.onShortMetadata()
    return true
  }

  /** @returns whether the transactions' timeout has changed */
  #adaptLimits(error: unknown, entryCount: number): boolean {
    const { cluster, group, settings } = this.#options
    const limits = this.#limits
    if (error instanceof MillraceError && error.code === 'INVALID_TRANSACTION_TIMEOUT')
      return limits.lowerTimeout()
    if (!isSlowTransactionError(error) || limits.halveSize(entryCount) || !limits.raiseTimeout()) return false
    const text = `a transform of group ${group} can't commit even one message within transactionTimeoutMs (${settings.transactionTimeoutMs}), so it doubles that limit until commits are quick again. That is harmless if the process was paused. If the output is this large, raise transactionTimeoutMs`
    cluster.warnings.warn(`transform:timeout:${group}`, text, { group, error })
    return true
  }

  #stop(error: unknown): Error {
    const { group, stop } = this.#options
    const code = error instanceof MillraceError ? error.code : 'WRITE_FAILED'
    const text = `a transform of group ${group} can't commit: ${messageOf(error)}${remedyFor(error, group)}`
    this.#fatalError =
      code === 'STATE_MISMATCH' ? (error as Error) : new MillraceError(code, text, false, error)
    stop(this.#fatalError)
    return this.#fatalError
  }

  async #renewProducer(): Promise<void> {
    await this.#closeProducer()
    if (!this.#isClosed) this.#producer = this.#newProducer()
  }

  async #closeProducer(): Promise<void> {
    // Ignore a failed flush, because the transaction's caller gets the error.
    await this.#producer.close({ timeoutMs: CLOSE_TIMEOUT_MS }).catch(() => undefined)
  }

  #newProducer(): Producer {
    const { clientOptions, settings } = this.#options
    const env = clientOptions.env ?? nodeClientEnv()
    const { timeoutMs } = this.#limits
    return new Producer({
      ...pickClientOptions(clientOptions),
      // An application's output has connections of its own.
      sharing: clientOptions.sharing,
      env: { ...env, clock: { monoMs: () => env.clock.monoMs(), wallMs: this.#hooks.wallMs } },
      transactionalId: this.transactionalId,
      transactionTimeoutMs: timeoutMs,
      maxBlockMs: Math.max(SEND_TIMEOUT_MS_MIN, timeoutMs),
      deliveryTimeoutMs: Math.max(SEND_TIMEOUT_MS_MIN, timeoutMs),
      allowAutoTopicCreation: settings.allowAutoTopicCreation,
      compression: this.#compression,
      partitioner: settings.partitioner,
      requestBytesMax: REQUEST_BYTES_MAX,
    })
  }
}

function recordsByTopic(entries: readonly OutputEntry[]): Map<string, OutputRecord['record'][]> {
  const byTopic = new Map<string, OutputRecord['record'][]>()
  for (const { records } of entries)
    for (const { topic, record } of records) {
      const earlier = byTopic.get(topic)
      if (earlier === undefined) byTopic.set(topic, [record])
      else earlier.push(record)
    }
  return byTopic
}

/** Shortens and compresses an oversized retry or dead-letter record. @returns whether a retry may succeed */
function shrinkFailureRecord(entry: OutputEntry): boolean {
  const compression = nextCompression(entry.compression ?? 'none')
  if (entry.copy === null || compression === null) return false
  entry.records = [entry.copy.short]
  entry.compression = compression
  // Use a separate transaction, so that regular output keeps the compression codec that its consumers support.
  entry.needsOwnTransaction = true
  return true
}

function createPartitionLostError(): Error {
  return new MillraceError('PARTITION_LOST', 'a partition was given up during its commit', true)
}

function remedyFor(error: unknown, group: string): string {
  if (isTooLarge(error)) return ". Send less, or raise the topic's max.message.bytes"
  if (isMetadataTooLong(error)) return ". Raise the brokers' offset.metadata.max.bytes to its default of 4096"
  const isDenied = error instanceof MillraceError && error.code === 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED'
  return isDenied ? `. Allow this client to write with transactional ids that begin with ${group}-` : ''
}
