/**
 * Decides whether a due occurrence must wait, because of its owner or for other messages. Pure.
 *
 * A held occurrence keeps its due time, and only its stored timer moves. So it blocks no other schedule, and is never dropped here.
 */

export type HoldReason = 'quota' | 'user-deleted' | 'not-authorized' | 'backlog'

/** What an owner may write. */
export interface Allowance {
  readonly pause: Exclude<HoldReason, 'quota' | 'backlog'> | null
  /** The owner's quota in bytes per second; null if it has none, or is paused. */
  readonly byteRate: number | null
  /** When the reserved bytes may be written. */
  readonly waitMs: number
}

export interface Hold {
  readonly reason: HoldReason
  readonly occurrenceMs: number
  /** The due time of the stored timer. */
  readonly wakeMs: number
  /** The occurrence's place in its owner's queue. It holds as long as the message's size and the quota stay the same. */
  readonly reservation?:
    | { readonly readyMs: number; readonly bytes: number; readonly byteRate: number }
    | undefined
}

/** A held occurrence is checked again after as long as it has waited, within these limits. */
const RECHECK_MS = { min: 5000, max: 60_000 }

/**
 * The hold of a schedule that is registered again. The owner may have changed, so it is checked at once. It keeps its place in the
 * owner's queue, unless a clock that was ahead has computed that.
 * @param storedMs the call's time @param readMs the reader's own wall time
 */
export function renewHold(held: Hold, storedMs: number, readMs: number): Hold {
  const wasAhead = held.wakeMs > Math.max(storedMs, readMs) + RECHECK_MS.max
  const reservation = wasAhead ? undefined : held.reservation
  return { ...held, wakeMs: Math.max(held.occurrenceMs, storedMs), reservation }
}

/**
 * A schedule that has fallen behind queues after all that is due now. Otherwise frequent schedules could keep a later message waiting
 * for up to `CATCH_UP_MAX` occurrences of each.
 * @param occurrenceMs the schedule's next occurrence @param backlogMs see `DueGate.backlogMs`
 */
export function decideBacklogHold(occurrenceMs: number, backlogMs: number, nowMs: number): Hold | null {
  return occurrenceMs <= backlogMs ? { reason: 'backlog', occurrenceMs, wakeMs: nowMs } : null
}

/** Whether the occurrence need not reserve its bytes again. */
export function isReserved(held: Hold | undefined, bytes: number, { byteRate }: Allowance): boolean {
  return held?.reservation?.bytes === bytes && held.reservation.byteRate === byteRate
}

/** @returns null if the occurrence may be sent now */
export function decideHold(
  { dueMs: occurrenceMs, held }: { readonly dueMs: number; readonly held?: Hold | undefined },
  bytes: number,
  allowance: Allowance,
  nowMs: number,
): Hold | null {
  const { pause, byteRate, waitMs } = allowance
  const recheckMs = nowMs + Math.min(RECHECK_MS.max, Math.max(RECHECK_MS.min, nowMs - occurrenceMs))
  if (pause !== null) return { reason: pause, occurrenceMs, wakeMs: recheckMs }
  if (byteRate === null) return null
  const readyMs = isReserved(held, bytes, allowance) ? held!.reservation!.readyMs : nowMs + waitMs
  if (readyMs <= nowMs) return null
  const reservation = { readyMs, bytes, byteRate }
  return { reason: 'quota', occurrenceMs, wakeMs: Math.min(readyMs, recheckMs), reservation }
}
