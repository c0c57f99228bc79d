/**
 * Carries out each commit of a transform's member as a transaction, together with the output of the messages that the
 * commit passes. The member decides when and what to commit, as for any run, and sends one commit at a time.
 *
 * Invariant: the member sends no OffsetCommit of its own, so an offset never moves without its output.
 */
import { messageOf } from '@millrace/base'
import { MillraceError, partitionName } from '@millrace/client'
import type { ClientOptions, Cluster, GroupOffsets, TopicPartition } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import type { Compression } from '@millrace/producer-client'
import { ErrorCode } from '@millrace/protocol'
import { HandlerError } from '../errors.ts'
import { isTooLarge, REQUEST_BYTES_MAX, sharedOptions } from '../failures/copy-writer.ts'
import type { PartitionCursor } from '../fetch/partition-cursor.ts'
import type { CommitAnswer, CommitRequest } from '../group/group-work.ts'
import type { OutputRecord } from './attempt-output.ts'
import { judgeCommit } from './commit-verdict.ts'
import { OutputLedger, Share } from './output-ledger.ts'
import type { LedgerEntry } from './output-ledger.ts'
import type { TransformSettings } from './transform-options.ts'

export interface TransformCommitsOptions {
  readonly cluster: Cluster
  readonly clientOptions: ClientOptions
  readonly group: string
  readonly settings: TransformSettings
  /** Makes the member drop these partitions without a commit, and start them again at the group's offsets. */
  readonly reread: (partitions: readonly TopicPartition[]) => void
  /** Called when the ledger has shrunk. */
  readonly onRoom: () => void
  readonly stop: (error: Error) => void
}

/** A failed message's copy for a retry or dead-letter topic. */
export interface OutputCopy {
  readonly whole: OutputRecord
  /** The same without the long parts of the error, for a topic that refuses the whole copy. */
  readonly short: OutputRecord
  readonly onStored: () => void
}

export class PartitionShare extends Share {
  readonly cursor: PartitionCursor
  readonly lost: AbortSignal

  constructor(cursor: PartitionCursor, lost: AbortSignal) {
    super()
    this.cursor = cursor
    this.lost = lost
  }
}

interface Entry extends LedgerEntry {
  readonly share: PartitionShare
  records: readonly OutputRecord[]
  readonly copy: OutputCopy | null
}

/** Commits that fail for this long cause a warning. */
const PATIENCE_MS = 5_000
/** After a run's last commit, only a transaction that the member has given up can be open. */
const CLOSE_MS = 1_000
const ID_BYTES = 12

export class TransformCommits {
  readonly ledger: OutputLedger<Entry>
  readonly #options: TransformCommitsOptions
  readonly #transactionalId: string
  readonly #shares = new Map<string, PartitionShare>()
  #producer: Producer
  #compression: Compression | undefined
  #failingSinceMs = Infinity
  #fatal: Error | null = null
  #isClosed = false

  /** @throws ConfigError for options that the producer refuses */
  constructor(options: TransformCommitsOptions) {
    const { cluster, group, settings } = options
    this.#options = options
    this.ledger = new OutputLedger(settings.outputBytesMax)
    this.#transactionalId = `${group}-${Buffer.from(cluster.env.entropy.bytes(ID_BYTES)).toString('hex')}`
    this.#compression = settings.compression
    this.#producer = this.#newProducer()
  }

  onStart(cursor: PartitionCursor, lost: AbortSignal): PartitionShare {
    const share = new PartitionShare(cursor, lost)
    this.#shares.set(partitionName(cursor), share)
    return share
  }

  onDrop(share: PartitionShare): void {
    this.#shares.delete(partitionName(share.cursor))
    this.ledger.remove(share)
    this.#options.onRoom()
  }

  /** If a log was cut back below messages with output, no commit would pass them, so that output is dropped. */
  onStep(): void {
    for (const { cursor, highestOffset } of this.#shares.values())
      if (cursor.position >= 0 && cursor.position <= highestOffset) this.#options.reread([cursor])
  }

  addOutput(share: PartitionShare, offset: number, records: readonly OutputRecord[]): void {
    if (records.length === 0) return
    const bytes = records.reduce((sum, record) => sum + record.bytes, 0)
    this.ledger.add({ share, offset, bytes, records, copy: null })
  }

  addCopy(share: PartitionShare, offset: number, copy: OutputCopy): void {
    this.ledger.add({ share, offset, bytes: copy.whole.bytes, records: [copy.whole], copy })
  }

  /** Picks the output before it returns, so that it matches the member's state. @throws a retriable error, or the run's last */
  async commit(request: CommitRequest): Promise<CommitAnswer> {
    if (this.#fatal !== null) throw this.#fatal
    const { cluster, group, onRoom } = this.#options
    const startMs = cluster.env.clock.monoMs()
    const offsets = this.#offsetsOf(request)
    const shares = new Map(
      offsets.offsets.map((each) => [this.#shares.get(partitionName(each))!, each.offset]),
    )
    const entries = this.ledger.below(shares)
    let blame: { readonly entry: Entry; readonly error: unknown } | undefined
    try {
      await this.#producer.transaction((tx) => {
        for (const entry of entries) {
          const onFailed = (error: unknown): void => void (blame ??= { entry, error })
          for (const { topic, record } of entry.records) tx.send(topic, record).catch(onFailed)
        }
        tx.addOffsets(offsets)
      })
    } catch (error) {
      this.#failingSinceMs = Math.min(this.#failingSinceMs, startMs)
      const culprit = blame !== undefined && blame.error === error ? blame.entry : null
      return answerWith(request, await this.#onFailed(error, [...shares.keys()], culprit))
    }
    this.#failingSinceMs = Infinity
    cluster.warnings.clear(`transform:${group}`)
    this.ledger.onCommitted(entries)
    for (const { copy } of entries) copy?.onStored()
    onRoom()
    return answerWith(request, ErrorCode.NONE)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#closeProducer()
  }

  #offsetsOf({
    groupId,
    memberId,
    generationIdOrMemberEpoch,
    groupInstanceId,
    topics,
  }: CommitRequest): GroupOffsets {
    const offsets = topics.flatMap(({ name, partitions }) =>
      partitions.map(
        ({ partitionIndex: partition, committedOffset, committedLeaderEpoch, committedMetadata }) => ({
          topic: name!,
          partition,
          offset: committedOffset,
          leaderEpoch: committedLeaderEpoch,
          metadata: committedMetadata ?? '',
          signal: this.#shares.get(partitionName({ topic: name!, partition }))!.lost,
        }),
      ),
    )
    return {
      group: groupId,
      memberId: memberId!,
      generationId: generationIdOrMemberEpoch!,
      groupInstanceId: groupInstanceId ?? null,
      offsets,
    }
  }

  /** @returns the group's refusal, for the member @throws as `commit` */
  async #onFailed(error: unknown, shares: readonly PartitionShare[], culprit: Entry | null): Promise<number> {
    const { cluster, group, reread } = this.#options
    const isShortened = culprit !== null && isTooLarge(error) && this.#shorten(culprit)
    const verdict = isShortened ? ({ kind: 'renew' } as const) : judgeCommit(error, culprit !== null)
    if (this.#isClosed) throw error
    if (verdict.kind === 'stop') throw this.#stop(error, culprit)
    if (verdict.kind === 'reread') {
      const text = `a transform of group ${group} does not know whether its last transaction was committed. It reads again from the group's offsets, so its output stays exact: ${messageOf(error)}`
      cluster.warnings.warn(`transform:${group}`, text, { group, error })
      reread(shares.filter(({ isRemoved }) => !isRemoved).map(({ cursor }) => cursor))
    } else if (cluster.env.clock.monoMs() - this.#failingSinceMs >= PATIENCE_MS) {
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

  /** The original of a copy may have fitted only because it was compressed. @returns whether another try may succeed */
  #shorten(entry: Entry): boolean {
    if (entry.copy === null || entry.records[0] === entry.copy.short) return false
    entry.records = [entry.copy.short]
    if ((this.#compression ?? 'none') === 'none') this.#compression = 'gzip'
    return true
  }

  #stop(error: unknown, culprit: Entry | null): Error {
    const { group, stop } = this.#options
    const remedy = remedyFor(error, group)
    if (culprit === null) {
      const code = error instanceof MillraceError ? error.code : 'WRITE_FAILED'
      this.#fatal = new MillraceError(
        code,
        `a transform of group ${group} can't commit: ${messageOf(error)}${remedy}`,
        false,
        error,
      )
    } else {
      const { topic, partition } = culprit.share.cursor
      const text = `has output that can't be written: ${messageOf(error)}${remedy}`
      this.#fatal = new HandlerError({ topic, partition, offset: culprit.offset }, text, error)
    }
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
    return new Producer({
      ...sharedOptions(clientOptions),
      transactionalId: this.#transactionalId,
      transactionTimeoutMs: settings.transactionTimeoutMs,
      compression: this.#compression,
      partitioner: settings.partitioner,
      requestBytesMax: REQUEST_BYTES_MAX,
    })
  }
}

function answerWith({ topics }: CommitRequest, errorCode: number): CommitAnswer {
  return {
    topics: topics.map(({ name, partitions }) => ({
      name: name!,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
    })),
  }
}

function remedyFor(error: unknown, group: string): string {
  if (isTooLarge(error)) return ". Send less, or raise the topic's max.message.bytes"
  const isDenied = error instanceof MillraceError && error.code === 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED'
  return isDenied ? `. Allow this client to write with transactional ids that begin with ${group}-` : ''
}
