/** What a call or a due time does to the state of one id. Pure. */
import { createHash } from 'node:crypto'
import { firstDueMs, IntervalSchedule, occurrencesOf } from '@millrace/producer-client/scheduling'
import type { RecurringTiming, ScheduleCall, ScheduleTiming } from '@millrace/producer-client/scheduling'
import { MISSED_AFTER_MS } from '../core/due-gate.ts'
import { type Hold, renewHold } from './held-occurrence.ts'

/** A call without its message. */
export interface Call {
  readonly offset: number
  readonly storedMs: number
  /** Null for a cancellation, and with `sendNow`. */
  readonly timing: ScheduleTiming | null
  /** The `Pending.offset` of the message to send now. */
  readonly sendNow?: number | undefined
  /** Set if the call can be a duplicate. */
  readonly fingerprint?: string | undefined
}

/** The timer of a message that is not sent yet, or of a recurring schedule. */
export interface Pending {
  readonly dueMs: number
  /** The offset of the call that the message comes from. */
  readonly offset: number
  readonly fingerprint?: string | undefined
  readonly deduplicateMs?: number | undefined
  readonly repeats?: RecurringTiming | undefined
  /** The last occurrence that was sent or skipped. */
  readonly lastMs?: number | undefined
  /** How many occurrences in a row were sent when the next one was already due. */
  readonly catchUpCount?: number | undefined
  /** Set while the due occurrence waits because of its owner, or for other messages. */
  readonly held?: Hold | undefined
}

/** What is remembered of an id until `dueMs`: a sent message, or the last occurrence of a cancelled recurring schedule. */
export type Sent = { readonly dueMs: number } & Pick<Pending, 'fingerprint' | 'lastMs'>

export interface IdState {
  readonly pending: Pending | null
  readonly sent: Sent | null
}

export interface Firing {
  /** The due time of the message to send; null to send none. */
  readonly sendMs: number | null
  readonly hasSkipped: boolean
  readonly pending: Pending | null
  /** Null leaves the earlier entry as it is. */
  readonly sent: Sent | null
}

/** The most overdue occurrences of one schedule that are sent in a row, which bounds the work after a long outage. */
export const CATCH_UP_MAX = 1000
const CANCELLED_CRON_KEPT_MS = 24 * 3_600_000
/** If the last occurrence is further ahead of both clocks than this, they were wrong when it was sent. */
const CLOCK_CORRECTION_MS = 3 * 3_600_000
const FINGERPRINT_LENGTH = 22

/** The fingerprint leaves the headers out, because a repeated call has another trace context. */
export function summarizeCall(call: ScheduleCall, offset: number, storedMs: number): Call {
  if (call === 'cancel') return { offset, storedMs, timing: null }
  if ('sendNow' in call) return { offset, storedMs, timing: null, sendNow: call.sendNow }
  const { timing, record } = call
  if ('cron' in timing || !timing.deduplicateMs) return { offset, storedMs, timing }
  const { key, value, partition } = record
  const time = timing.delayMs === undefined ? ['at', timing.at] : ['delay', timing.delayMs]
  const hash = createHash('sha256').update(JSON.stringify([time, partition, key?.length, value?.length]))
  for (const bytes of [key, value]) if (bytes !== null) hash.update(bytes)
  return { offset, storedMs, timing, fingerprint: hash.digest('base64url').slice(0, FINGERPRINT_LENGTH) }
}

/** @param readMs the reader's own wall time */
export function applyCall({ pending, sent }: IdState, call: Call, readMs: number): IdState | 'duplicate' {
  const { offset, storedMs, timing, fingerprint, sendNow } = call
  if (sendNow !== undefined) {
    // Moving the only timer can't send the message twice.
    const isMoved = pending?.offset === sendNow && pending.repeats === undefined && storedMs < pending.dueMs
    return { pending: isMoved ? { ...pending, dueMs: storedMs } : pending, sent }
  }
  const lastMs = [pending?.lastMs, sent?.lastMs].find(
    (timeMs) => timeMs !== undefined && timeMs <= Math.max(storedMs, readMs) + CLOCK_CORRECTION_MS,
  )
  if (timing === null)
    return {
      pending: null,
      sent: lastMs === undefined ? null : { lastMs, dueMs: storedMs + CANCELLED_CRON_KEPT_MS },
    }
  if ('cron' in timing) {
    const dueMs = firstOccurrenceMs(timing, pending, Math.max(storedMs, lastMs ?? -Infinity), readMs)
    const held = pending?.held?.occurrenceMs === dueMs ? renewHold(pending.held, storedMs, readMs) : undefined
    return { pending: dueMs === Infinity ? null : { dueMs, offset, repeats: timing, lastMs, held }, sent }
  }
  const wasSent = fingerprint !== undefined && sent?.fingerprint !== undefined && storedMs < sent.dueMs
  if (
    timing.deduplicateBy === 'id' ? wasSent || pending !== null : wasSent && fingerprint === sent?.fingerprint
  )
    return 'duplicate'
  const { deduplicateMs } = timing
  return { pending: { dueMs: firstDueMs(timing, storedMs), offset, fingerprint, deduplicateMs }, sent }
}

/** Whether the call asks for an extra occurrence of this schedule, which leaves its timer as it is. */
export function isExtraOccurrence(pending: Pending, { sendNow }: Call): boolean {
  return pending.repeats !== undefined && pending.offset === sendNow
}

/** A schedule that is registered again keeps an unsent occurrence, provided that the new timing matches it too. */
function firstOccurrenceMs(
  timing: RecurringTiming,
  earlier: Pending | null,
  afterMs: number,
  readMs: number,
): number {
  const schedule = occurrencesOf(timing)
  if (earlier?.repeats === undefined) return schedule.next(afterMs)
  const { dueMs, repeats } = earlier
  // The timer lacks the interval if a 0.5.0 scheduler has read the earlier call.
  const { everyMs = timing.everyMs } = repeats
  // A due time beyond the next occurrence comes from a fast clock, and would stop the schedule until then.
  if (repeats.cron === timing.cron && repeats.timeZone === timing.timeZone && everyMs === timing.everyMs)
    return Math.min(dueMs, schedule.next(Math.max(afterMs, readMs)))
  return Math.min(schedule.next(afterMs), schedule.next(dueMs - 1) === dueMs ? dueMs : Infinity)
}

/** @throws ConfigError if this runtime lacks the schedule's time zone */
export function fire(pending: Pending, nowMs: number, outageEndMs: number): Firing {
  const { dueMs, repeats, fingerprint, deduplicateMs = 0, catchUpCount = 0 } = pending
  if (repeats === undefined) {
    const sent = fingerprint === undefined ? null : { fingerprint, dueMs: nowMs + deduplicateMs }
    return { sendMs: dueMs, hasSkipped: false, pending: null, sent }
  }
  const schedule = occurrencesOf(repeats)
  const alignedMs = schedule instanceof IntervalSchedule ? schedule.align(dueMs, pending.lastMs) : dueMs
  if (alignedMs !== dueMs)
    return {
      sendMs: null,
      hasSkipped: false,
      pending: { ...pending, dueMs: alignedMs, held: undefined },
      sent: null,
    }
  const { held } = pending
  const delayEndMs = held === undefined || held.reason === 'backlog' ? outageEndMs : nowMs
  const missedUntilMs = delayEndMs - MISSED_AFTER_MS
  // If each wait for the quota takes over a minute, `skip` would never send anything.
  const isThrottled = held?.reason === 'quota' && dueMs > outageEndMs - MISSED_AFTER_MS
  const missed = isThrottled && repeats.missed === 'skip' ? 'latest' : repeats.missed
  const policy = dueMs <= missedUntilMs ? missed : 'all'
  const skipUntilMs = { skip: missedUntilMs, latest: delayEndMs, all: dueMs }[policy]
  const untilMs = policy !== 'skip' && catchUpCount >= CATCH_UP_MAX ? nowMs : skipUntilMs
  const lastMs = untilMs > dueMs ? schedule.latest(dueMs, untilMs) : dueMs
  const nextMs = schedule.next(lastMs)
  const next = {
    ...pending,
    dueMs: nextMs,
    lastMs,
    catchUpCount: nextMs <= nowMs ? catchUpCount + 1 : undefined,
    held: undefined,
  }
  return {
    sendMs: policy === 'skip' ? null : lastMs,
    hasSkipped: policy === 'skip' || lastMs > dueMs,
    pending: nextMs === Infinity ? null : next,
    sent: null,
  }
}
