/**
 * The history of a transactional run, and the checker's verdict on it.
 *
 * A transform's commits are hidden in the consumer. So its history is written afterwards, from its promise: for each
 * committed input there is one committed transaction, in input order. Any other output is a phantom or a duplicate.
 */
import {
  type Exemptions,
  HistoryChecker,
  type HistoryLine,
  type MicroOp,
  type RecordedLine,
  type RecordValue,
} from '@millrace/checker'
import { partitionName } from '@millrace/client'
import { recordKeyOf, TransactionBook } from '../../rig/transactions/transaction-book.ts'
import { isMostlyChecked } from '../invariant/lost-records.ts'
import { COMPACTED, COPIES, EXPIRING, LEDGER, partitionsOf, WRITTEN } from './topics.ts'

type Polled = readonly (readonly [offset: number, value: number])[]

/** What a partition holds at the end of the run. */
export interface FinalRead {
  readonly records: Polled
  readonly startOffset: number
  readonly endOffset: number
}

export interface Anomaly {
  readonly kind: string
  readonly details: string
}

/** The part of the history that lost data leaves to be checked. */
export interface Scope {
  /** @param key `topic-partition` */
  hasPartition(key: string): boolean
  hasWriter(transactionalId: string): boolean
  hasGroup(group: string): boolean
}

const COMPACTED_KEY = `${COMPACTED}-0`
const EXPIRING_KEY = `${EXPIRING}-0`

export class TransactionHistory {
  readonly book = new TransactionBook({
    partitions: WRITTEN,
    firstValue: 1,
    record: (line) => this.add(line),
  })
  readonly #lines: HistoryLine[] = []
  readonly #nowMs: () => number

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  add(line: RecordedLine): void {
    this.#lines.push({ ...line, i: this.#lines.length, t: this.#nowMs() })
  }

  /** @param reads by partition */
  addFinalReads(reads: ReadonlyMap<string, FinalRead>, hasTransform: boolean): void {
    for (const input of hasTransform ? partitionsOf(LEDGER).map(partitionName) : []) {
      for (const [, value] of reads.get(input)!.records) {
        const mops = partitionsOf(COPIES).map((output): MicroOp => ['s', partitionName(output), null, value])
        this.add({ proc: `transform of ${input}`, f: 'txn', type: 'ok', mops })
      }
    }
    for (const [key, { records, endOffset }] of reads) {
      this.add({ proc: 'final', f: 'final', type: 'invoke', mops: [['e', key, 0]] })
      this.add({ proc: 'final', f: 'poll', type: 'ok', mops: [['p', { [key]: records }]] })
      this.add({ proc: 'final', f: 'final', type: 'ok', mops: [['e', key, endOffset]] })
    }
  }

  /** Whether the bulk of the records that writers have sent is in scope. */
  isMostlyIn(scope: Scope): boolean | null {
    const sends = this.#lines.flatMap(({ type, mops }) =>
      type === 'invoke' ? mops.filter((mop) => mop[0] === 's') : [],
    )
    return isMostlyChecked(sends.map(([, key, , value]) => this.#hasRecord(scope, key, value)))
  }

  /** Judges all that happened before this time, without a final read. @returns the first illegal anomaly, or null */
  judgeBefore(endMs: number): Anomaly | null {
    // The transform's writes are derived from the final reads, so its output has no sends before them.
    const copies = partitionsOf(COPIES).map(partitionName)
    const scope: Scope = {
      hasPartition: (key) => !copies.includes(key),
      hasWriter: () => true,
      hasGroup: () => true,
    }
    const lines = this.#linesIn(scope).filter(({ t }) => t < endMs)
    return this.#judge(lines, ({ key }) => key === COMPACTED_KEY || key === EXPIRING_KEY)
  }

  /** @param reads those of the partitions in scope. @returns the first illegal anomaly; null if there is none */
  judge(reads: ReadonlyMap<string, FinalRead>, scope: Scope): Anomaly | null {
    const lastOffsets = new Map(
      reads.get(COMPACTED_KEY)?.records.map(([offset, value]) => [recordKeyOf(value), offset]),
    )
    return this.#judge(this.#linesIn(scope), ({ key, value, offset }) =>
      key === COMPACTED_KEY
        ? offset < (lastOffsets.get(recordKeyOf(Number(value))) ?? -1)
        : key === EXPIRING_KEY && offset < reads.get(key)!.startOffset,
    )
  }

  #linesIn(scope: Scope): HistoryLine[] {
    return this.#lines.flatMap((line) => {
      const mops = line.mops.flatMap((mop) => this.#within(scope, mop))
      return mops.length === 0 && line.mops.length > 0 ? [] : { ...line, mops }
    })
  }

  /** @returns what is in scope of the operation */
  #within(scope: Scope, mop: MicroOp): MicroOp[] {
    if (mop[0] === 's') return this.#hasRecord(scope, mop[1], mop[3]) ? [mop] : []
    if (mop[0] === 'c' || mop[0] === 'g') return scope.hasGroup(mop[1]) ? [mop] : []
    if (mop[0] !== 'p') return [mop]
    const polled = Object.entries(mop[1])
      .filter(([key]) => scope.hasPartition(key))
      .map(
        ([key, records]) => [key, records.filter(([, value]) => this.#hasRecord(scope, key, value))] as const,
      )
    return polled.length === 0 ? [] : [['p', Object.fromEntries(polled)]]
  }

  /** A record that nobody has drawn is never exempt. */
  #hasRecord(scope: Scope, key: string, value: RecordValue): boolean {
    const writer = this.book.writers.get(Number(value))
    return scope.hasPartition(key) && (writer === undefined || scope.hasWriter(writer))
  }

  #judge(lines: readonly HistoryLine[], mayBeDeleted: Exemptions['mayBeDeleted']): Anomaly | null {
    const excuses = { mayBeDeleted, mayBeDuplicated: this.#duplicates() }
    const checker = new HistoryChecker({ excuses, examplesMax: 1 })
    for (const line of lines) checker.add(line)
    const found = checker.finish().anomalies.find(({ legal }) => !legal)
    if (found === undefined) return null
    const { key, message, operations } = found.examples[0]!
    const texts = operations.map(({ i }) => `\n    ${JSON.stringify(this.#lines[i]).slice(0, 300)}`)
    return { kind: found.kind, details: `${key}: ${message}${texts.join('')}` }
  }

  /** In the old protocol, echoes can open a transaction again. Only the log's memory of the producer stops its batches. */
  #duplicates(): Exemptions['mayBeDuplicated'] {
    const oldProtocolValues = new Set(
      this.#lines
        .filter(({ proc, f }) => f === 'send' || String(proc).startsWith('raw-old'))
        .flatMap(({ mops }) => mops.map((mop) => (mop[0] === 's' ? mop[3] : null))),
    )
    return ({ key, value }) => key === EXPIRING_KEY && oldProtocolValues.has(value)
  }
}
