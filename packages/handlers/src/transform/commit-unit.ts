/** A commit unit is a set of a transform's input partitions that always commit together. It lasts for one assignment. */
import type { GroupOffset } from '@millrace/client'
import type { CommitRequest } from '@millrace/member'
import type { Compression, Transaction } from '@millrace/producer-client'
import type { PartitionCursor } from '@millrace/reader'
import type { OutputRecord } from './attempt-output.ts'
import { BufferUsage } from './output-buffer.ts'
import type { BufferEntry } from './output-buffer.ts'

/** A failed message's copy for a retry or dead-letter topic. */
export interface FailureRecord {
  readonly whole: OutputRecord
  /** A fallback with the error's text truncated, for a topic that rejects the full record. */
  readonly short: OutputRecord
  readonly onStored: () => void
}

/** The input message that produced an `OutputEntry`. */
export interface OutputSource {
  /** Applies `onFailure` to rejected output. @returns what to write instead, or the error that stops the run */
  onRejected(error: Error): Promise<FailureRecord | 'nothing' | Error>
  /** Builds the error with which the run stops when it can't get past this message. */
  errorAt(what: string, cause: unknown): Error
}

export interface OutputEntry extends BufferEntry {
  readonly account: CommitUnit
  readonly source: OutputSource
  records: readonly OutputRecord[]
  copy: FailureRecord | null
  /** The compression that a retry or dead-letter record needs to fit its topic's size limit. */
  compression?: Compression
}

/** What a commit unit adds to a transaction besides output records: offsets and any state changes. */
export interface TransactionContents {
  readonly offsets: readonly GroupOffset[]
  send?(transaction: Transaction): readonly Promise<unknown>[]
  onCommitted?(): void
}

/** An ongoing commit of one `CommitUnit`, which may be split across several transactions. */
export interface PendingCommit {
  readonly account: CommitUnit
  /** The entries below this offset belong to the commit. */
  readonly endOffset: number
  /**
   * @param entries the commit unit's output entries in this transaction
   * @param endOffset the offset of the first entry that is left for a later transaction, or Infinity
   */
  readonly part: (entries: readonly OutputEntry[], endOffset: number) => TransactionContents
}

export abstract class CommitUnit extends BufferUsage {
  /** The start time of the unit's oldest transaction that has not committed; Infinity after a successful commit. */
  uncommittedSinceMs = Infinity
  abstract readonly cursors: readonly PartitionCursor[]
  /** Starts a commit. @param requested the offset that the group member wants to commit for one of the unit's partitions */
  abstract begin(requested: CommitRequest['offsets'][number]): PendingCommit
}
