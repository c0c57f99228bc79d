import assert from 'node:assert'
import { expect, it } from 'vitest'
import { CronSchedule } from '../../src/schedule/cron-schedule.ts'

const MINUTE = 60_000
const DAY = 1440 * MINUTE

function occurrences(cron: string, timeZone: string, fromMs: number, untilMs: number): number[] {
  const schedule = CronSchedule.parse(cron, timeZone)
  const found = []
  for (let atMs = schedule.next(fromMs); atMs <= untilMs; atMs = schedule.next(atMs)) found.push(atMs)
  return found
}

const around = (cron: string, timeZone: string, from: string, hours: number): string[] =>
  occurrences(cron, timeZone, Date.parse(from), Date.parse(from) + hours * 60 * MINUTE).map((atMs) =>
    new Date(atMs).toISOString().slice(5, 23).replace(':00.000', ''),
  )

it.each([
  ['30 2 * * *', '2027-03-27T00:00Z', 72, ['03-27T01:30', '03-28T01:30', '03-29T00:30']],
  ['30 2 * * *', '2027-10-30T00:00Z', 72, ['10-30T00:30', '10-31T00:30', '11-01T01:30']],
  ['0 2,3 * * SUN', '2027-03-22T00:00Z', 168, ['03-28T01:00', '03-28T01:00:00.001']],
  ['30 * * * *', '2027-03-28T00:00Z', 3, ['03-28T00:30', '03-28T01:30', '03-28T02:30']],
  ['30 * * * *', '2027-10-31T00:00Z', 3, ['10-31T00:30', '10-31T01:30', '10-31T02:30']],
  ['*/30 2,3 * * *', '2027-10-31T01:10Z', 3, ['10-31T02:00', '10-31T02:30']],
])('%s in Berlin from %s neither skips nor doubles an occurrence', (cron, from, hours, expected) => {
  expect(around(cron, 'Europe/Berlin', from, hours)).toEqual(expected)
})

it.each([
  ['America/New_York', '2027-03-14'],
  ['America/New_York', '2027-11-07'],
  ['America/Santiago', '2027-04-04'],
  ['America/Santiago', '2027-09-05'],
  ['Australia/Lord_Howe', '2027-04-04'],
  ['Australia/Lord_Howe', '2027-10-03'],
  ['Antarctica/Troll', '2027-03-28'],
])(
  'around the change in %s on %s, fixed hours occur equally often each day, and all hours evenly',
  (zone, day) => {
    const noon = CronSchedule.parse('0 12 * * *', zone)
    const fromMs = noon.next(Date.parse(day) - 3 * DAY)
    const untilMs = noon.next(Date.parse(day) + 2 * DAY)
    const days = Math.round((untilMs - fromMs) / DAY)
    assert.notEqual(untilMs - fromMs, days * DAY)
    for (const [cron, perDay] of [
      ['0 0 * * *', 1],
      ['10,35 2 * * *', 2],
      ['*/20 0-3,23 * * *', 15],
    ] as const) {
      const found = occurrences(cron, zone, fromMs, untilMs)
      assert.equal(found.length, days * perDay, cron)
      // A schedule that is registered at any time agrees with one that has been running.
      for (let atMs = fromMs; atMs < found.at(-1)!; atMs += 97 * MINUTE)
        assert.equal(
          CronSchedule.parse(cron, zone).next(atMs),
          found.find((each) => each > atMs),
        )
    }
    const even = occurrences('*/30 * * * *', zone, fromMs, untilMs)
    assert.ok(even.every((atMs, index) => atMs === fromMs + (index + 1) * 30 * MINUTE))
  },
)

it('finds the latest of a decade of occurrences without visiting them', () => {
  const fromMs = Date.parse('2027-01-01T00:00Z')
  const latest = (cron: string, until: string): string =>
    new Date(CronSchedule.parse(cron, 'UTC').latest(fromMs, Date.parse(until))).toISOString()
  expect(latest('* * * * * *', '2037-05-05T05:05:05.500Z')).toBe('2037-05-05T05:05:05.000Z')
  expect(latest('* * * 1 1 *', '2037-05-05T05:05Z')).toBe('2037-01-01T23:59:59.000Z')
  expect(latest('0 0 1 1 *', '2027-12-31T23:59Z')).toBe('2027-01-01T00:00:00.000Z')
})
