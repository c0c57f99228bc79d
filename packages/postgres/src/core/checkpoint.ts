/** The record that commits together with a batch of rows. It tells the next relay which rows are sent, but may not be deleted yet. */

export interface RowIdentity {
  readonly seq: number
  readonly id: string
}

export interface Checkpoint {
  /** Tells this database's outbox from another one with the same name. */
  readonly outboxId: string
  /** Only these identify the rows, because a restore or `RESTART IDENTITY` reuses numbers. */
  readonly ids: readonly string[]
  /** The inclusive range in which to look for them. A redriven dead letter keeps its id, but is outside this range. */
  readonly firstSeq: number
  readonly lastSeq: number
  /** If set, the rows were not sent, but go to the dead-letter table with this text. */
  readonly rejection?: string
}

/** @param rows in the order of `seq` */
export function checkpointOf(outboxId: string, rows: readonly RowIdentity[]): Checkpoint {
  return {
    outboxId,
    ids: rows.map(({ id }) => id),
    firstSeq: rows[0]?.seq ?? 0,
    lastSeq: rows.at(-1)?.seq ?? 0,
  }
}

export function listsAny({ ids, firstSeq, lastSeq }: Checkpoint, rows: readonly RowIdentity[]): boolean {
  const inRange = rows.filter(({ seq }) => seq >= firstSeq && seq <= lastSeq)
  if (inRange.length === 0) return false
  const listed = new Set(ids)
  return inRange.some(({ id }) => listed.has(id))
}
