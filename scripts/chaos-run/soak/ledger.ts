/**
 * Judges records while they are written and read. `HistoryChecker` can't do that for a soak: it keeps the whole history, and
 * needs a final read of records that retention has deleted by then.
 *
 * Owns: the newest records that were sent, and the position of the one reader, which reads only committed records.
 * Must not know: clients, the cluster.
 * Invariant: the memory is limited by `capacity`, apart from acknowledged records that the reader has not reached.
 */
import type { LineType, RecordedLine, RecordValue } from '@millrace/checker'

export interface LedgerOptions {
  /** How many records it remembers. No send may stay undecided for so many later ones. */
  readonly capacity: number
  /** A record that the reader misses is lost, unless it is at least this old. */
  readonly retentionMs: number
  nowMs(): number
}

type Anomaly = 'lost' | 'duplicated' | 'reordered' | 'aborted but read' | 'never sent'

interface Entry {
  readonly key: string
  readonly value: RecordValue
  /** Counts the sends of all writers. */
  readonly sequence: number
  /** Shared by the records of one writer in one partition. */
  readonly writer: { lastReadSequence: number }
  readonly sentAtMs: number
  outcome: LineType
  acknowledgedOffset: number | null
  readOffset: number | null
}

const EXAMPLES_MAX = 10

export class Ledger {
  /** `expired` records were acknowledged, and deleted by retention before the reader came. */
  readonly counts = { acknowledged: 0, read: 0, aborted: 0, uncertain: 0, expired: 0, anomalies: 0 }
  /** The first anomalies. */
  readonly problems: string[] = []
  readonly #options: LedgerOptions
  readonly #entries = new Map<string, Entry>()
  readonly #writers = new Map<string, Entry['writer']>()
  /** Acknowledged records that the reader has not reached. */
  readonly #due = new Set<Entry>()
  /** By partition: the offset of the last record that was read. */
  readonly #lastOffsets = new Map<string, number>()
  #sequence = 0

  constructor(options: LedgerOptions) {
    this.#options = options
  }

  /** The age of the oldest acknowledged record that the reader has not reached; null if there is none. */
  get lagMs(): number | null {
    const [oldest] = this.#due
    return oldest === undefined ? null : this.#options.nowMs() - oldest.sentAtMs
  }

  record({ proc, type, mops }: RecordedLine): void {
    for (const mop of mops) {
      if (mop[0] === 's' && type === 'invoke') this.#onSent(`${proc} ${mop[1]}`, mop[1], mop[3])
      else if (mop[0] === 's') this.#onOutcome(mop[1], mop[3], type, mop[2])
      else if (mop[0] === 'p') {
        for (const [key, polled] of Object.entries(mop[1]))
          for (const [offset, value] of polled) this.#onRead(key, value, offset)
        for (const entry of this.#due) this.#maybeMissed(entry)
      }
    }
  }

  /** Call it when the reader has had its time. What it has not read by then is lost. */
  finish(): void {
    for (const entry of this.#due) this.#report('lost', entry, entry.acknowledgedOffset)
    this.#due.clear()
  }

  #onSent(writerId: string, key: string, value: RecordValue): void {
    const writer = this.#writers.get(writerId) ?? { lastReadSequence: -1 }
    this.#remember(this.#writers, writerId, writer)
    const sent = { key, value, writer, sequence: this.#sequence++, sentAtMs: this.#options.nowMs() }
    const entry: Entry = { ...sent, outcome: 'invoke', acknowledgedOffset: null, readOffset: null }
    this.#remember(this.#entries, `${key} ${value}`, entry)
  }

  #onOutcome(key: string, value: RecordValue, outcome: LineType, offset: number | null): void {
    const entry = this.#entries.get(`${key} ${value}`)
    if (entry === undefined) throw new Error(`the ledger does not know the send of ${value} to ${key}`)
    entry.outcome = outcome
    this.counts[outcome === 'ok' ? 'acknowledged' : outcome === 'fail' ? 'aborted' : 'uncertain'] += 1
    if (outcome === 'ok') entry.acknowledgedOffset = offset
    if (entry.readOffset !== null) this.#compare(entry)
    else if (outcome === 'ok') {
      this.#due.add(entry)
      this.#maybeMissed(entry)
    }
  }

  #onRead(key: string, value: RecordValue, offset: number): void {
    this.counts.read += 1
    const isBackwards = offset <= (this.#lastOffsets.get(key) ?? -1)
    this.#lastOffsets.set(key, offset)
    const entry = this.#entries.get(`${key} ${value}`)
    if (entry === undefined) return this.#report('never sent', { key, value }, offset)
    if (entry.readOffset !== null) return this.#report('duplicated', entry, offset)
    entry.readOffset = offset
    this.#due.delete(entry)
    // A send that its writer has given up may still arrive after later ones.
    const isOvertaken = entry.outcome !== 'info' && entry.sequence < entry.writer.lastReadSequence
    if (isBackwards || isOvertaken) this.#report('reordered', entry, offset)
    entry.writer.lastReadSequence = Math.max(entry.writer.lastReadSequence, entry.sequence)
    this.#compare(entry)
  }

  /** Compares a record that was read with what its writer was told. Either may come first. */
  #compare(entry: Entry): void {
    const { outcome, acknowledgedOffset, readOffset } = entry
    if (outcome === 'fail') this.#report('aborted but read', entry, readOffset)
    else if (acknowledgedOffset !== null && acknowledgedOffset !== readOffset)
      this.#report(readOffset! < acknowledgedOffset ? 'duplicated' : 'lost', entry, acknowledgedOffset)
  }

  #maybeMissed(entry: Entry): void {
    const { key, acknowledgedOffset, sentAtMs } = entry
    if (acknowledgedOffset === null || acknowledgedOffset > (this.#lastOffsets.get(key) ?? -1)) return
    this.#due.delete(entry)
    if (this.#options.nowMs() - sentAtMs >= this.#options.retentionMs) this.counts.expired += 1
    else this.#report('lost', entry, acknowledgedOffset)
  }

  /** Forgets the item that was set longest ago if the map is full. */
  #remember<T>(map: Map<string, T>, id: string, item: T): void {
    map.delete(id)
    map.set(id, item)
    if (map.size > this.#options.capacity) map.delete(map.keys().next().value!)
  }

  #report(anomaly: Anomaly, { key, value }: Pick<Entry, 'key' | 'value'>, offset: number | null): void {
    this.counts.anomalies += 1
    if (this.problems.length < EXAMPLES_MAX)
      this.problems.push(`${anomaly}: the record ${value} at offset ${offset} of ${key}`)
  }
}
