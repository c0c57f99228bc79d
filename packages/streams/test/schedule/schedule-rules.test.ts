import { expect, it } from 'vitest'
import { resolveTiming } from '../../../producer-client/src/schedule/schedule-options.ts'
import { applyCall, CATCH_UP_MAX, fire } from '../../src/schedule/schedule-rules.ts'

const MINUTE = 60_000
const NINE = Date.parse('2027-01-04T09:00Z')
const NONE = { pending: null, sent: null }

const register = (state, cron, storedMs, missed = 'latest', readMs = storedMs) =>
  applyCall(state, { offset: 0, storedMs, timing: { cron, timeZone: 'UTC', missed } }, readMs)

it('sends a bounded number of occurrences after years, and ends with the latest', () => {
  const nowMs = NINE + 5e6 * MINUTE
  const sent = []
  for (let { pending } = register(NONE, '* * * * *', NINE - 1, 'all'); pending.dueMs <= nowMs;) {
    const firing = fire(pending, nowMs, nowMs)
    sent.push(firing.sendMs)
    pending = firing.pending
  }
  expect([sent.length, sent[0], sent.at(-1)]).toEqual([CATCH_UP_MAX + 1, NINE, nowMs])
})

it('registering again keeps the place in the quota, unless a clock that was ahead has computed it', () => {
  const { pending } = register(NONE, '0 9 * * *', NINE - 1)
  const renew = (wakeMs) => {
    const reservation = { readyMs: wakeMs + MINUTE, bytes: 1, byteRate: 1 }
    const held = { reason: 'quota', occurrenceMs: NINE, wakeMs, reservation }
    return register({ pending: { ...pending, held }, sent: null }, '0 9 * * *', NINE + MINUTE).pending.held
  }
  expect(renew(NINE + 2 * MINUTE)).toMatchObject({ wakeMs: NINE + MINUTE, reservation: { bytes: 1 } })
  expect(renew(NINE + 60 * MINUTE)).toMatchObject({ wakeMs: NINE + MINUTE, reservation: undefined })
})

it('a changed expression keeps an unsent occurrence only if it matches that too', () => {
  const overdue = register(NONE, '0 9 * * *', NINE - 1)
  expect(register(overdue, '0 9 * * MON', NINE + MINUTE).pending.dueMs).toBe(NINE)
  expect(register(overdue, '0 10 * * *', NINE + MINUTE).pending.dueMs).toBe(NINE + 60 * MINUTE)
})

it('a slow clock repeats no occurrence when a schedule is changed, or cancelled and registered again', () => {
  const { pending } = fire(register(NONE, '0 9 * * *', NINE - 1).pending, NINE, -Infinity)
  const cancelled = applyCall(
    { pending, sent: null },
    { offset: 1, storedMs: NINE - 900, timing: null },
    NINE,
  )
  for (const state of [{ pending, sent: null }, cancelled])
    expect(register(state, '0 9 * * MON-FRI', NINE - 800).pending.dueMs).toBe(NINE + 1440 * MINUTE)
})

it('a schedule ends with the last year that it names', () => {
  const { pending } = register(NONE, '0 0 9 4 1 * 2027', NINE - 1)
  expect(fire(pending, NINE, -Infinity)).toMatchObject({ sendMs: NINE, pending: null })
})

it('registering again corrects a due time from a fast broker clock', () => {
  const distant = register(NONE, '0 9 * * *', NINE + 1e6 * MINUTE)
  expect(register(distant, '0 9 * * *', NINE - 1).pending.dueMs).toBe(NINE)
})

it('registering again repeats no occurrence if only the broker clock is days behind', () => {
  const waiting = register(NONE, '0 9 * * *', NINE - 1)
  const sent = { ...NONE, pending: fire(waiting.pending, NINE, -Infinity).pending }
  for (const state of [waiting, sent])
    expect(register(state, '0 9 * * *', NINE - 5000 * MINUTE, 'latest', NINE - 1).pending.dueMs).toBe(
      state.pending.dueMs,
    )
})

const every = (state, everyMs, storedMs) =>
  applyCall(state, { offset: 0, storedMs, timing: resolveTiming({ id: 'a', everyMs }, storedMs) }, storedMs)

it('a changed interval takes effect at once, even if both have the same fallback', () => {
  const daily = every(NONE, 1440 * MINUTE, NINE)
  expect(every(daily, MINUTE, NINE).pending.dueMs).toBe(NINE + MINUTE)
  const { dueMs } = every(daily, 100 * 1440 * MINUTE, NINE).pending
  expect([dueMs > daily.pending.dueMs, dueMs % (100 * 1440 * MINUTE)]).toEqual([true, 0])
})

it('an interval returns to its own times after a 0.5.0 scheduler has followed its fallback', () => {
  const { pending } = every(NONE, 7 * MINUTE, NINE)
  const firstMs = pending.dueMs
  const after = (minutes) => {
    const lastMs = firstMs + minutes * MINUTE
    return fire({ ...pending, lastMs, dueMs: lastMs + 6 * MINUTE }, lastMs + 6 * MINUTE, -Infinity)
  }
  expect(after(-2)).toMatchObject({ sendMs: null, pending: { dueMs: firstMs } })
  expect(after(0)).toMatchObject({ sendMs: null, pending: { dueMs: firstMs + 7 * MINUTE } })
})

it('sending now moves only the message that it names, and never postpones it', () => {
  const pending = { dueMs: NINE, offset: 5 }
  const sendNow = (state, offset, storedMs) =>
    applyCall(state, { offset: 9, storedMs, timing: null, sendNow: offset }, storedMs).pending
  expect(sendNow({ ...NONE, pending }, 5, NINE - MINUTE)).toEqual({ dueMs: NINE - MINUTE, offset: 5 })
  expect(sendNow({ ...NONE, pending }, 5, NINE + MINUTE)).toBe(pending)
  expect(sendNow({ ...NONE, pending }, 4, NINE - MINUTE)).toBe(pending)
  expect(sendNow(NONE, 5, NINE - MINUTE)).toBeNull()
})
