/**
 * Draws the transactions of a run, and writes them into its history. The simulator and the chaos run share it.
 *
 * Invariants: values are unique. Each transactional id has groups of its own, and their offsets only rise.
 */
import type { Rng } from '@millrace/base'
import type { LineType, MicroOp, RecordedLine } from '@millrace/checker'
import { type Admin, partitionName, type TopicPartition } from '@millrace/client'

export interface PlannedRecord extends TopicPartition {
  readonly value: number
  /** From the acknowledgement; null without one. */
  offset: number | null
}

export interface PlannedOffset extends TopicPartition {
  readonly group: string
  readonly offset: number
}

export interface PlannedTransaction {
  readonly records: readonly PlannedRecord[]
  readonly commit: PlannedOffset | null
}

export interface TransactionBookOptions {
  readonly partitions: readonly TopicPartition[]
  readonly firstValue: number
  record(line: RecordedLine): void
}

const RECORDS_MAX = 5
const RECORD_KEYS = 4
/** With several groups, the last lookups judge more than the id's last transaction. */
const GROUPS_PER_ID = 3

/** The key of the record with this value. Keys repeat often, so that compaction has work. */
export function recordKeyOf(value: number): string {
  return `key${value % RECORD_KEYS}`
}

/** The transactional id that commits the offsets of this group. */
export function transactionalIdOf(group: string): string {
  return group.slice(0, group.lastIndexOf('-group'))
}

export class TransactionBook {
  /** How many transactions ended in each way. */
  readonly outcomes = { ok: 0, fail: 0, info: 0 }
  /** The transactional id that has drawn each record, by its value. */
  readonly writers = new Map<number, string>()
  readonly #options: TransactionBookOptions
  /** By group: the partitions that it may have an offset for. */
  readonly #groups = new Map<string, Set<string>>()
  #next: number

  constructor(options: TransactionBookOptions) {
    this.#options = options
    this.#next = options.firstValue
  }

  /** Draw only while the producer holds the id, or a later transaction could commit a lower offset. */
  draw(rng: Rng, transactionalId: string): PlannedTransaction {
    const { partitions } = this.#options
    const anywhere = (): TopicPartition => partitions[rng.below(partitions.length)]!
    const hasOffsets = rng.below(2) === 0
    const count = hasOffsets ? rng.below(RECORDS_MAX) : 1 + rng.below(RECORDS_MAX)
    const records = Array.from({ length: count }, () => ({
      ...anywhere(),
      value: this.#next++,
      offset: null,
    }))
    for (const { value } of records) this.writers.set(value, transactionalId)
    const group = `${transactionalId}-group${rng.below(GROUPS_PER_ID)}`
    return { records, commit: hasOffsets ? { ...anywhere(), group, offset: this.#next++ } : null }
  }

  /** Writes the line that begins or ends a transaction. */
  write(proc: string, type: LineType, { records, commit }: PlannedTransaction, err?: string): void {
    const mops: MicroOp[] = records.map((record) => ['s', partitionName(record), record.offset, record.value])
    if (commit !== null) {
      const { group, offset } = commit
      mops.push(['c', group, partitionName(commit), offset])
      this.#groups.set(group, (this.#groups.get(group) ?? new Set<string>()).add(partitionName(commit)))
    }
    if (type !== 'invoke') this.outcomes[type] += 1
    this.#options.record({ proc, f: 'txn', type, mops, ...(err !== undefined && { err }) })
  }

  /** Writes records that may each take effect or not, whatever happens to the others. */
  writeUnbound({ records }: PlannedTransaction): void {
    for (const record of records) {
      const mops: MicroOp[] = [['s', partitionName(record), null, record.value]]
      this.#options.record({ proc: `unbound ${record.value}`, f: 'send', type: 'info', mops })
    }
  }

  /** Looks up the offsets of the groups. Call it when none of them has an open transaction. @throws MillraceError */
  async lookUpOffsets(admin: Admin, isWanted: (group: string) => boolean = () => true): Promise<void> {
    for (const [group, keys] of this.#groups) {
      if (!isWanted(group)) continue
      const line = { proc: 'lookup', f: 'committed' } as const
      this.#options.record({ ...line, type: 'invoke', mops: [...keys].map((key) => ['g', group, key, null]) })
      const found = new Map((await admin.listGroupOffsets(group)).map((at) => [partitionName(at), at.offset]))
      const mops = [...keys].map((key): MicroOp => ['g', group, key, found.get(key) ?? null])
      this.#options.record({ ...line, type: 'ok', mops })
    }
  }
}
