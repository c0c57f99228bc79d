/**
 * Carries out each commit of a transform's member as a transaction, together with the output of the messages that the
 * commit passes. The member decides when and what to commit, as for any run, and sends one commit at a time.
 *
 * A commit takes several transactions if one would time out, or to find the message with a refused output.
 *
 * Invariant: the member sends no OffsetCommit of its own, so an offset never moves without its output.
 */
import { messageOf } from '@millrace/base'
import { MillraceError, partitionName } from '@millrace/client'
import type { GroupOffset, GroupOffsets } from '@millrace/client'
import { type Commit, withoutNote } from '@millrace/member'
import { Producer } from '@millrace/producer-client'
import type { Compression } from '@millrace/producer-client'
import { ErrorCode } from '@millrace/protocol'
import type { CommitSink, PartitionCursor } from '@millrace/reader'
import { compressionAfter, isTooLarge, REQUEST_BYTES_MAX, sharedOptions } from '../failures/copy-writer.ts'
import type { OutcomesHost } from '../run/outcomes.ts'
import type { OutputRecord } from './attempt-output.ts'
import { CommitPace } from './commit-pace.ts'
import { isFaultOfRecord, isTooSlow, judgeCommit } from './commit-verdict.ts'
import { firstPart, OutputLedger, LedgerAccount } from './output-ledger.ts'
import type { LedgerEntry } from './output-ledger.ts'
import type { TransformSettings } from './transform-options.ts'

/** A failed message's copy for a retry or dead-letter topic. */
export interface OutputCopy {
  readonly whole: OutputRecord
  /** The same without the long parts of the error, for a topic that refuses the whole copy. */
  readonly short: OutputRecord
  readonly onStored: () => void
}

export class PartitionAccount extends LedgerAccount {
  readonly cursor: PartitionCursor
  readonly lost: AbortSignal
  /** The start of its first transaction that was not committed; Infinity after a commit. */
  uncommittedSinceMs = Infinity

  constructor(cursor: PartitionCursor, lost: AbortSignal) {
    super()
    this.cursor = cursor
    this.lost = lost
  }
}

/** The message that an entry belongs to. */
export interface OutputSource {
  readonly offset: number
  /** About how much memory the message takes. */
  readonly bytes: number
  /** Follows `onFailure`. @returns what to write in place of the output, or the error that stops the run */
  onRefused(error: unknown): Promise<OutputCopy | 'nothing' | Error>
  /** The error that stops the run at this message. */
  errorAt(what: string, cause: unknown): Error
}

interface Entry extends LedgerEntry {
  readonly account: PartitionAccount
  readonly source: OutputSource
  records: readonly OutputRecord[]
  copy: OutputCopy | null
  /** What a copy needs in order to fit. */
  compression?: Compression
}

interface Failure {
  readonly error: unknown
  /** Whether the error is that of a record. */
  readonly isOfOutput: boolean
}

/** Commits that fail for this long cause a warning. */
const PATIENCE_MS = 5_000
/** After a run's last commit, only a transaction that the member has given up can be open. */
const CLOSE_MS = 1_000
const ID_BYTES = 12
/** The producer's own time limits are at least this long, and never shorter than a transaction's. */
const SEND_MS = 120_000

export class TransformCommits implements CommitSink {
  readonly ledger: OutputLedger<Entry>
  readonly #options: OutcomesHost & { readonly settings: TransformSettings }
  readonly #transactionalId: string
  readonly #accounts = new Map<string, PartitionAccount>()
  readonly #pace: CommitPace
  #producer: Producer
  #compression: Compression | undefined
  #fatal: Error | null = null
  #isClosed = false

  /** @throws ConfigError for options that the producer refuses */
  constructor(host: OutcomesHost, settings: TransformSettings) {
    const { cluster, group } = host
    this.#options = { ...host, settings }
    this.ledger = new OutputLedger(settings.outputBytesMax)
    this.#transactionalId = `${group}-${Buffer.from(cluster.env.entropy.bytes(ID_BYTES)).toString('hex')}`
    this.#compression = settings.compression
    this.#pace = new CommitPace(settings.transactionTimeoutMs)
    this.#producer = this.#newProducer()
  }

  /** How long a partition's commits have been failing or hanging; 0 for the first few seconds. */
  get failingMs(): number {
    const nowMs = this.#options.cluster.env.clock.monoMs()
    let longestMs = 0
    for (const account of this.#accounts.values())
      longestMs = Math.max(longestMs, nowMs - account.uncommittedSinceMs)
    return longestMs < PATIENCE_MS ? 0 : longestMs
  }

  onStart(cursor: PartitionCursor, lost: AbortSignal): PartitionAccount {
    const account = new PartitionAccount(cursor, lost)
    this.#accounts.set(partitionName(cursor), account)
    return account
  }

  onDrop(account: PartitionAccount): void {
    this.#accounts.delete(partitionName(account.cursor))
    this.ledger.remove(account)
    this.#options.onRoom()
  }

  /** If a log was cut back below messages with output, no commit would pass them, so that output is dropped. */
  onStep(): void {
    for (const { cursor, highestOffset } of this.#accounts.values())
      if (cursor.position >= 0 && cursor.position <= highestOffset) this.#options.reread([cursor])
  }

  addOutput(account: PartitionAccount, source: OutputSource, records: readonly OutputRecord[]): void {
    const bytes = records.reduce((sum, record) => sum + record.bytes, source.bytes)
    this.ledger.add({ account, source, offset: source.offset, bytes, records, copy: null })
  }

  addCopy(account: PartitionAccount, source: OutputSource, copy: OutputCopy): void {
    const bytes = source.bytes + copy.whole.bytes
    this.ledger.add({ account, source, offset: source.offset, bytes, records: [copy.whole], copy })
  }

  /** Picks the output before it returns, so that it matches the member's state. @throws a retriable error, or the run's last */
  async commit(all: Commit): Promise<number[]> {
    if (this.#fatal !== null) throw this.#fatal
    const accounts = all.offsets.map((each) => this.#accounts.get(partitionName(each))!)
    const answerWith = (errorCode: number): number[] => accounts.map(() => errorCode)
    let left = this.ledger.below(new Map(accounts.map((account, at) => [account, all.offsets[at]!.offset])))
    for (;;) {
      const { entries, rest, endOffsets } = firstPart(left, this.#pace.entriesMax)
      const compression = entries[0]?.compression ?? this.#options.settings.compression
      if (compression !== this.#compression) {
        this.#compression = compression
        await this.#renewProducer()
      }
      const offsets = accounts.map((account, at) =>
        limited({ ...all.offsets[at]!, signal: account.lost }, endOffsets.get(account) ?? account.stopOffset),
      )
      const failure = await this.#transact(accounts, entries, { ...all, offsets })
      if (failure === null) {
        if (rest.length === 0) return answerWith(ErrorCode.NONE)
        left = rest
      } else if (this.#isClosed) throw failure.error
      else if (failure.isOfOutput && judgeCommit(failure.error, true).kind === 'stop') {
        // A topic refuses a whole batch, so only a transaction with one message shows which message is to blame.
        if (!this.#pace.halve(entries.length)) await this.#onRefused(entries[0]!, failure.error)
        left = left.filter(({ account, offset }) => offset < account.stopOffset)
      } else return answerWith(await this.#onFailed(failure, accounts, entries.length))
    }
  }

  /** @returns null if the transaction is committed */
  async #transact(
    accounts: readonly PartitionAccount[],
    entries: readonly Entry[],
    offsets: GroupOffsets,
  ): Promise<Failure | null> {
    const { cluster, group, onRoom } = this.#options
    const { clock } = cluster.env
    const startMs = clock.monoMs()
    if (accounts.some(({ isRemoved }) => isRemoved))
      throw new MillraceError('PARTITION_LOST', 'a partition was given up during its commit', true)
    for (const account of accounts) account.uncommittedSinceMs = Math.min(account.uncommittedSinceMs, startMs)
    let first: { readonly error: unknown } | undefined
    const onFailed = (error: unknown): void => void (first ??= { error })
    try {
      await this.#producer.transaction((tx) => {
        for (const { records } of entries)
          for (const { topic, record } of records) tx.send(topic, record).catch(onFailed)
        tx.addOffsets(offsets)
      })
    } catch (error) {
      return { error, isOfOutput: first !== undefined && first.error === error }
    }
    for (const account of accounts) account.uncommittedSinceMs = Infinity
    cluster.warnings.clear(`transform:${group}`)
    this.ledger.onCommitted(entries)
    for (const { copy } of entries) copy?.onStored()
    onRoom()
    if (this.#pace.onCommitted(clock.monoMs() - startMs)) await this.#renewProducer()
    return null
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#closeProducer()
  }

  /** Replaces the entry's output, or stops the run with the partition's commits held at its message. */
  async #onRefused(entry: Entry, error: unknown): Promise<void> {
    const { group, onRoom, stop } = this.#options
    const { account, source, offset } = entry
    if (account.isRemoved) return
    if (isTooLarge(error) && shrink(entry)) return
    const reason = `${messageOf(error)}${remedyFor(error, group)}`
    const next =
      entry.copy === null && isFaultOfRecord(error)
        ? await source.onRefused(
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

  /** @returns the group's refusal, for the member @throws as `commit` */
  async #onFailed(
    { error, isOfOutput }: Failure,
    accounts: readonly PartitionAccount[],
    entryCount: number,
  ): Promise<number> {
    const { cluster, group, reread } = this.#options
    const verdict = this.#adaptPace(error, entryCount)
      ? ({ kind: 'renew' } as const)
      : judgeCommit(error, isOfOutput)
    if (verdict.kind === 'stop') throw this.#stop(error)
    if (verdict.kind === 'reread') {
      const text = `a transform of group ${group} does not know whether its last transaction was committed. It reads again from the group's offsets, so its output stays exact: ${messageOf(error)}`
      cluster.warnings.warn(`transform:${group}`, text, { group, error })
      reread(accounts.filter(({ isRemoved }) => !isRemoved).map(({ cursor }) => cursor))
    } else if (this.failingMs > 0) {
      const text = `a transform of group ${group} can't commit its output, and keeps trying: ${messageOf(error)}`
      cluster.warnings.warn(`transform:${group}`, text, { group, error })
    }
    if (verdict.kind === 'refused') return verdict.errorCode
    if (verdict.kind === 'renew') await this.#renewProducer()
    throw new MillraceError(
      error instanceof MillraceError ? error.code : 'TRANSACTION_ABORTED',
      messageOf(error),
      true,
      error,
    )
  }

  /** @returns whether the transactions' timeout has changed */
  #adaptPace(error: unknown, entryCount: number): boolean {
    const { cluster, group, settings } = this.#options
    const pace = this.#pace
    if (error instanceof MillraceError && error.code === 'INVALID_TRANSACTION_TIMEOUT')
      return pace.lowerTimeout()
    if (!isTooSlow(error) || pace.halve(entryCount) || !pace.raiseTimeout()) return false
    const text = `a transform of group ${group} can't commit even one message within transactionTimeoutMs (${settings.transactionTimeoutMs}), so it doubles that limit until commits are quick again. If the output is this large, raise transactionTimeoutMs`
    cluster.warnings.warn(`transform:timeout:${group}`, text, { group, error })
    return true
  }

  #stop(error: unknown): Error {
    const { group, stop } = this.#options
    const code = error instanceof MillraceError ? error.code : 'WRITE_FAILED'
    const text = `a transform of group ${group} can't commit: ${messageOf(error)}${remedyFor(error, group)}`
    this.#fatal = new MillraceError(code, text, false, error)
    stop(this.#fatal)
    return this.#fatal
  }

  async #renewProducer(): Promise<void> {
    await this.#closeProducer()
    if (!this.#isClosed) this.#producer = this.#newProducer()
  }

  async #closeProducer(): Promise<void> {
    // A failed flush is no news: the transaction's caller gets the error.
    await this.#producer.close({ timeoutMs: CLOSE_MS }).catch(() => undefined)
  }

  #newProducer(): Producer {
    const { clientOptions, settings } = this.#options
    const { timeoutMs } = this.#pace
    return new Producer({
      ...sharedOptions(clientOptions),
      transactionalId: this.#transactionalId,
      transactionTimeoutMs: timeoutMs,
      maxBlockMs: Math.max(SEND_MS, timeoutMs),
      deliveryTimeoutMs: Math.max(SEND_MS, timeoutMs),
      allowAutoTopicCreation: settings.allowAutoTopicCreation,
      compression: this.#compression,
      partitioner: settings.partitioner,
      requestBytesMax: REQUEST_BYTES_MAX,
    })
  }
}

/** Makes a copy smaller. @returns whether another try may succeed */
function shrink(entry: Entry): boolean {
  const compression = compressionAfter(entry.compression ?? 'none')
  if (entry.copy === null || compression === null) return false
  entry.records = [entry.copy.short]
  entry.compression = compression
  // Other output keeps its compression, because its readers may not know this one.
  entry.isApart = true
  return true
}

/** The leader epoch and the crash guard's note belong to the member's offset, so a lower offset gets neither. */
function limited(given: GroupOffset, endOffset: number): GroupOffset {
  if (given.offset <= endOffset) return given
  return { ...given, offset: endOffset, leaderEpoch: -1, metadata: withoutNote(given.metadata ?? '') }
}

function remedyFor(error: unknown, group: string): string {
  if (isTooLarge(error)) return ". Send less, or raise the topic's max.message.bytes"
  const isDenied = error instanceof MillraceError && error.code === 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED'
  return isDenied ? `. Allow this client to write with transactional ids that begin with ${group}-` : ''
}
