/**
 * What clients sent to one partition and read from it, written as a history for the checker.
 *
 * The checker runs after every new observation, so that a run stops at the event that went wrong, and so that a later
 * fault or deletion can't excuse an earlier anomaly.
 */
import {
  type AnomalyKind,
  type Exemptions,
  HistoryChecker,
  type HistoryLine,
  type LineType,
  type MicroOp,
  type OperationKind,
  type RecordValue,
} from '@millrace/checker'

export interface PartitionHistoryOptions {
  /** `topic-partition` */
  readonly key: string
  nowMs(): number
  violate(invariant: string, details: string): void
  /** False once faults may have lost the partition's data. It is then no longer checked. */
  isKept(): boolean
  /** How long its records must stay. */
  retentionMs(): number
}

export type OffsetAndValue = readonly [offset: number, value: string]

/** Any other illegal anomaly is reported as `record-history`. */
const INVARIANTS: Partial<Record<AnomalyKind, string>> = {
  'inconsistent-offset': 'record-stays',
  duplicate: 'record-once',
  'lost-write': 'acknowledged-record',
  unseen: 'acknowledged-record',
  vanished: 'acknowledged-record',
  'deleted-read': 'deleted-record',
}

export class PartitionHistory {
  readonly #options: PartitionHistoryOptions
  readonly #lines: HistoryLine[] = []
  readonly #sentMs = new Map<RecordValue, number>()
  /** Each `offset value` pair that a reader has returned. */
  readonly #seen = new Set<string>()
  #mayBeDeletedBefore = 0
  #deletedBefore = 0
  /** End offset of the last deletion that may have left the log empty. */
  #emptiedAt = 0

  readonly #excuses: Exemptions = {
    mayBeDeleted: ({ value, offset }) => this.#isExpired(value) || offset < this.#mayBeDeletedBefore,
    // An emptied log may lose its producers to several faults, such as a full disk and then a crash. A late retry is then a new record.
    mayBeDuplicated: ({ value, offset }) => this.#isExpired(value) || offset < this.#emptiedAt,
  }

  constructor(options: PartitionHistoryOptions) {
    this.#options = options
  }

  /** End offset of the deletions that were requested. */
  get mayBeDeletedBefore(): number {
    return this.#mayBeDeletedBefore
  }

  /** End offset of the deletions that were acknowledged. */
  get deletedBefore(): number {
    return this.#deletedBefore
  }

  /** Each send is a process of its own, because the operations of one client overlap. */
  send(value: string): void {
    this.#sentMs.set(value, this.#options.nowMs())
    this.#add(value, 'send', 'invoke', ['s', this.#options.key, null, value])
  }

  acknowledge([offset, value]: OffsetAndValue): void {
    const { key, violate } = this.#options
    // The checker accepts that from other brokers, but ours always report the offset.
    if (offset < 0) violate('record-stays', `${key}: "${value}" was acknowledged without an offset`)
    this.#add(value, 'send', 'ok', ['s', key, offset, value])
    this.#check()
  }

  read(record: OffsetAndValue): void {
    const name = record.join(' ')
    if (this.#seen.has(name)) return
    this.#seen.add(name)
    this.#add(`reader of ${name}`, 'poll', 'ok', ['p', { [this.#options.key]: [record] }])
    this.#check()
  }

  /** @param isAll the deletion covers every record that the log had */
  requestDeletion(before: number, isAll: boolean): void {
    this.#mayBeDeletedBefore = Math.max(this.#mayBeDeletedBefore, before)
    if (isAll) this.#emptiedAt = Math.max(this.#emptiedAt, before)
  }

  acknowledgeDeletion(before: number): void {
    this.#deletedBefore = Math.max(this.#deletedBefore, before)
    this.#add('admin', 'watch', 'ok', ['w', this.#options.key, { logStart: this.#deletedBefore }])
  }

  /** @param records everything that the log holds at the end of the run */
  readFinally(records: readonly OffsetAndValue[]): void {
    const { key } = this.#options
    this.#add('final', 'final', 'invoke', ['e', key, 0])
    this.#add('final', 'poll', 'ok', ['p', { [key]: records }])
    this.#add('final', 'final', 'ok', ['e', key, (records.at(-1)?.[0] ?? -1) + 1])
    this.#check()
  }

  #isExpired(value: RecordValue): boolean {
    const { nowMs, retentionMs } = this.#options
    return nowMs() - (this.#sentMs.get(value) ?? Infinity) > retentionMs()
  }

  #add(proc: string, f: OperationKind, type: LineType, mop: MicroOp): void {
    this.#lines.push({ i: this.#lines.length, proc, f, type, t: this.#options.nowMs(), mops: [mop] })
  }

  #check(): void {
    if (!this.#options.isKept()) return
    const checker = new HistoryChecker({ excuses: this.#excuses, examplesMax: 1 })
    for (const line of this.#lines) checker.add(line)
    for (const { kind, legal, examples } of checker.finish().anomalies) {
      const details = `${this.#options.key}: ${kind}: ${examples[0]!.message}`
      if (!legal) this.#options.violate(INVARIANTS[kind] ?? 'record-history', details)
    }
  }
}
