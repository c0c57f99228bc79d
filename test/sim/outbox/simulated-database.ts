/** An outbox table with concurrent writers. A row gets its number at its insert, and becomes visible at its commit, as in PostgreSQL. */
import type { Rng } from '@millrace/base'
import { MillraceError } from '@millrace/client'
import { EventKind, type SimNode, type World } from '@millrace/sim'
import type { Checkpoint } from '../../../packages/postgres/src/core/checkpoint.ts'
import type { StoredRow } from '../../../packages/postgres/src/outbox-row.ts'
import { type OutboxTable, tableNamesOf } from '../../../packages/postgres/src/outbox-table.ts'
import { pick } from '../rude/plan.ts'

export const TOPICS = ['orders', 'payments'] as const
export const MISSING_PARTITION = 99
const KEYS = 6

export class SimulatedDatabase {
  /** In the order of their commits. */
  readonly committed: StoredRow[] = []
  readonly deadLetters: StoredRow[] = []
  /** The committed rows that are not deleted. */
  rows: StoredRow[] = []
  /** `errors`: statements fail, before or after their effect. `hangs`: they run when the fault ends, even if their caller is gone. */
  fault: { readonly kind: 'errors' | 'hangs'; readonly untilMs: number } | null = null
  /** Called once, when a relay is about to delete rows that exist, or has got rows. */
  readonly traps = new Map<'delete' | 'read', (relay: SimNode) => void>()
  isWriting = true
  /** The size of the batch that was read last, apart from read-ahead. */
  lastReadCount = 0
  readonly #world: World
  readonly #rng: Rng
  readonly #hasBadRows: boolean
  #nextSeq = 1
  #rowCount = 0
  #openTransactions = 0

  constructor(world: World, hasBadRows: boolean) {
    this.#world = world
    this.#rng = world.rng('database')
    this.#hasBadRows = hasBadRows
    for (let key = 0; key < KEYS; key++) this.#write(`key${key}`)
  }

  get isDrained(): boolean {
    return this.rows.length + this.#openTransactions === 0
  }

  /** The table must be drained. */
  restartIdentity(): void {
    this.#nextSeq = Math.max(1, this.#nextSeq - 3)
  }

  /** The table as the running process of this machine sees it. */
  connect(machine: SimNode): OutboxTable {
    const { startCount } = machine
    const isAlive = (): boolean => machine.isAlive && machine.startCount === startCount
    const run = <Result>(statement: () => Result): Promise<Result> =>
      new Promise((resolve, reject) => {
        const fault = this.#world.nowMs < (this.fault?.untilMs ?? 0) ? this.fault : null
        const waitMs = fault?.kind === 'hangs' ? fault.untilMs - this.#world.nowMs : 0
        this.#after(waitMs + pick(this.#rng, [1, 1, 3, 30]), () => {
          const fails = fault?.kind === 'errors'
          const result = fails && this.#rng.below(2) === 0 ? null : statement()
          const error = new MillraceError('OUTBOX_DATABASE', 'the connection broke', true)
          if (isAlive()) machine.run(() => (fails ? reject(error) : resolve(result!)))
        })
      })
    const spring = (trap: 'delete' | 'read'): boolean => {
      const act = isAlive() ? this.traps.get(trap) : undefined
      act?.(machine)
      return act !== undefined && this.traps.delete(trap)
    }
    return {
      names: tableNamesOf('shop', undefined),
      readState: () => run(() => ({ outboxId: 'the-outbox', firstAgeMs: 0 })),
      readRows: (limit) =>
        run(() => {
          if (this.rows.length > 0) spring('read')
          this.lastReadCount = Math.min(limit, this.rows.length)
          return this.#lowest(limit, () => true)
        }),
      readAhead: (limit, sending) => run(() => this.#lowest(limit, (row) => !isListed(sending, row))),
      // A trap strikes before the statement has left the process, so the relay gets an error if it survives.
      deleteRows: async (checkpoint) => {
        const isTrapped = (): boolean =>
          this.rows.some((row) => isListed(checkpoint, row)) && spring('delete')
        const count = await run(() => (isTrapped() ? null : this.#delete(checkpoint)))
        if (count === null) throw new MillraceError('OUTBOX_DATABASE', 'the connection broke', true)
        return count
      },
      readBacklog: () => run(() => ({ backlog: this.rows.length, oldestAgeMs: 0, deadLetters: 0 })),
    }
  }

  #lowest(limit: number, isWanted: (row: StoredRow) => boolean): StoredRow[] {
    return this.rows
      .filter(isWanted)
      .sort((a, b) => a.seq - b.seq)
      .slice(0, limit)
  }

  #delete(checkpoint: Checkpoint): number {
    const deleted = this.rows.filter((row) => isListed(checkpoint, row))
    if (checkpoint.rejection !== undefined) this.deadLetters.push(...deleted)
    this.rows = this.rows.filter((row) => !deleted.includes(row))
    return deleted.length
  }

  /** The transactions of one key follow each other, as if each locked the key's own row. */
  #write(key: string): void {
    const rng = this.#rng
    this.#after(rng.below(1500), () => {
      if (!this.isWriting) return this.#write(key)
      const rows = Array.from({ length: 1 + rng.below(3) }, () => this.#insert(key))
      this.#openTransactions++
      this.#after(pick(rng, [1, 20, 300, 2000]), () => {
        this.#openTransactions--
        if (rng.below(8) > 0) for (const list of [this.rows, this.committed]) list.push(...rows)
        this.#write(key)
      })
    })
  }

  #insert(key: string): StoredRow {
    const id = `row${this.#rowCount++}`
    return {
      seq: this.#nextSeq++,
      id,
      topic: pick(this.#rng, TOPICS),
      partition: this.#hasBadRows && this.#rng.below(40) === 0 ? MISSING_PARTITION : null,
      key: Buffer.from(key),
      value: Buffer.from(id),
      headers: null,
      timestamp: null,
    }
  }

  #after(delayMs: number, act: () => void): void {
    this.#world.scheduler.schedule(delayMs, EventKind.task, null, act)
  }
}

function isListed({ ids, firstSeq, lastSeq }: Checkpoint, { id, seq }: StoredRow): boolean {
  return seq >= firstSeq && seq <= lastSeq && ids.includes(id)
}
