/** What the cluster has acknowledged in a run of `--defaults`. */
import type { Violation, World } from '@millrace/sim'

export const TOPICS = {
  /** The first `send` creates it, while the cluster may still be starting. */
  orders: 'orders',
  /** An `Admin` creates it. */
  payments: 'payments',
  /** Its records are imported with old timestamps, and no group reads them. */
  history: 'history',
  /** It is compacted. */
  users: 'users',
  /** The jobs of `consumer.work`. */
  emails: 'emails',
  /** The records of a share group whose member uses another client library. */
  tasks: 'tasks',
} as const

export interface StoredRecord {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  /** Unique in its topic. */
  readonly value: string
  /** The record has reached the broker no earlier than this wall time. */
  readonly arrivedAt: number
}

interface Job {
  /** Begins with `good`, `flaky` or `poison`. */
  readonly value: string
  readonly dueAt: number
}

export class Ledger {
  /** The records of all topics but the compacted one. */
  readonly records: StoredRecord[] = []
  /** The jobs of `emails`, including scheduled ones. */
  readonly jobs: Job[] = []
  /** What the compacted topic must amount to. */
  readonly users = new Map<string, string>()
  /** The compacted topic's last record, which is never a tombstone. */
  lastUser = { key: '', offset: -1 }
  /** Whether the readers were stopped for longer than tombstones stay, and have not caught up since. */
  haveTombstonesExpired = false
  /** The step that is being played. */
  context = 'at the start'
  readonly #world: World

  constructor(world: World) {
    this.#world = world
  }

  /** Ends the run after the current event. Throw the result if the calling code must stop, too. */
  violate(invariant: string, details: string): Violation {
    return this.#world.reportViolation('invariant', `[${invariant}] ${details}, ${this.context}`)
  }

  recordsOf(...topics: readonly string[]): StoredRecord[] {
    return this.records.filter(({ topic }) => topics.includes(topic))
  }

  /** @param owner who has this copy of the compacted topic */
  compareUsers(invariant: string, owner: string, copy: ReadonlyMap<string, string>): void {
    for (const key of new Set([...this.users.keys(), ...copy.keys()])) {
      const [found = 'no value', wanted = 'no value'] = [copy.get(key), this.users.get(key)]
      if (found !== wanted) this.violate(invariant, `${owner} has ${found} for ${key}, instead of ${wanted}`)
    }
  }
}

/** Applies a record of the compacted topic to a copy. */
export function applyUser(
  copy: Map<string, string>,
  { key, value }: { readonly key: Buffer | null; readonly value: Buffer | null },
): void {
  if (value === null) copy.delete(String(key))
  else copy.set(String(key), String(value))
}

export function nameOf({ topic, partition, offset, value }: Omit<StoredRecord, 'arrivedAt'>): string {
  return `${value} (${topic}-${partition} at offset ${offset})`
}
