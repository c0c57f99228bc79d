import assert from 'node:assert/strict'
import { ConfigError } from '@millrace/client'
import { expect, it, vi } from 'vitest'
import { CalendarWindows, WEEKDAYS } from '../../src/steps/calendar-windows.ts'

const HOUR_MS = 3_600_000

it.each([
  ['day', 'UTC', '1970-01-01T00:00Z', 24],
  ['day', 'UTC', '1969-12-31T00:00Z', 24],
  ['day', 'Europe/Berlin', '2024-03-31T00:00+01:00', 23],
  ['day', 'Europe/Berlin', '2024-10-27T00:00+02:00', 25],
  ['day', 'America/New_York', '1967-04-30T00:00-05:00', 23],
  ['day', 'America/Sao_Paulo', '2018-11-04T01:00-02:00', 23],
  ['day', 'America/Sao_Paulo', '2018-02-17T00:00-02:00', 25],
  ['day', 'America/Havana', '2023-03-12T01:00-04:00', 23],
  ['day', 'America/Havana', '2023-11-05T00:00-04:00', 25],
  ['day', 'Australia/Lord_Howe', '2023-10-01T00:00+10:30', 23.5],
  ['day', 'Australia/Lord_Howe', '2023-04-02T00:00+11:00', 24.5],
  ['day', 'Pacific/Apia', '2011-12-29T00:00-10:00', 24],
  ['day', 'Pacific/Apia', '2011-12-31T00:00+14:00', 24],
  ['day', 'Africa/Monrovia', '1971-06-01T00:44:30Z', 24],
  ['week', 'Pacific/Apia', '2011-12-26T00:00-10:00', 6 * 24],
  ['week', 'UTC', '1969-12-29T00:00Z', 7 * 24],
  ['month', 'Asia/Kathmandu', '2024-02-01T00:00+05:45', 29 * 24],
  ['month', 'Europe/Berlin', '2024-03-01T00:00+01:00', 31 * 24 - 1],
  ['month', 'UTC', '1900-02-01T00:00Z', 28 * 24],
])('the %s in %s from %s has %d hours', (unit, timeZone, start, hours) => {
  const windows = new CalendarWindows(unit, timeZone, 0)
  const startMs = Date.parse(start)
  const endMs = startMs + hours * HOUR_MS
  expect([startMs, endMs - 1, endMs].map((timeMs) => windows.firstStart(timeMs))).toEqual([
    startMs,
    startMs,
    endMs,
  ])
  expect([windows.endOf(startMs), windows.nextStart(windows.firstStart(startMs - 1))]).toEqual([
    endMs,
    startMs,
  ])
})

it.each([
  ['America/Sao_Paulo', '2018-11-01'],
  ['America/Havana', '2020-10-29'],
  ['Australia/Lord_Howe', '2023-09-28'],
  ['Pacific/Apia', '2011-12-27'],
  ['Europe/London', '1969-12-28'],
])('starts a window exactly where the local date in %s changes, from %s on', (timeZone, from) => {
  for (const unit of ['day', 'month']) {
    const windows = new CalendarWindows(unit, timeZone, 0)
    const local = new Intl.DateTimeFormat('en-US', { timeZone, [unit]: 'numeric' })
    let startMs = windows.firstStart(Date.parse(from))
    for (let count = 0; count < 8; count++, startMs = windows.nextStart(startMs)) {
      assert.notEqual(local.format(startMs - 1), local.format(startMs))
      assert.equal(local.format(windows.endOf(startMs) - 1), local.format(startMs))
    }
  }
})

it.each(WEEKDAYS)('starts a week on %s', (weekday) => {
  const startMs = new CalendarWindows('week', 'Asia/Tokyo', WEEKDAYS.indexOf(weekday)).firstStart(1.7e12)
  const local = new Intl.DateTimeFormat('en-US', { timeZone: 'Asia/Tokyo', weekday: 'long' })
  expect(local.format(startMs).toLowerCase()).toBe(weekday)
})

it('rejects an unknown time zone, and a time beyond the calendar', () => {
  expect(() => new CalendarWindows('day', 'Europe/Nowhere', 0)).toThrow(ConfigError)
  for (const unit of ['day', 'week', 'month'])
    expect(() => new CalendarWindows(unit, 'UTC', 0).firstStart(8.64e15)).toThrow(RangeError)
})

it.each(['day', 'week', 'month'])('computes only the starts near a time, and each once (%s)', (unit) => {
  using format = vi.spyOn(Intl.DateTimeFormat.prototype, 'format', 'get')
  const windows = new CalendarWindows(unit, 'UTC', 0)
  for (let round = 0; round < 20; round++) windows.firstStart(round % 2 === 0 ? 1e11 : 2e11)
  expect(format.mock.calls.length).toBeGreaterThan(0)
  expect(format.mock.calls.length).toBeLessThan(8 * 30)
})
