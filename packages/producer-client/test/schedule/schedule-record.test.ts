import { expect, it } from 'vitest'
import { CronSchedule } from '../../src/schedule/cron-schedule.ts'
import { resolveTiming } from '../../src/schedule/schedule-options.ts'
import { decodeCall, encodeCall } from '../../src/schedule/schedule-record.ts'

const NOW = Date.parse('2027-01-01T00:00Z')
/** A 0.5.0 scheduler turns a call with any other field into a dead letter. */
const RELEASED_FIELDS = ['at', 'delayMs', 'deduplicateMs', 'cron', 'timeZone', 'missed']
const timingOf = (options, nowMs = NOW) => resolveTiming({ id: 'a', ...options }, nowMs)
const headersOf = (timing) =>
  encodeCall(timing, { key: 'k', value: 'v', headers: [] }).headers.map(({ key, value }) => ({
    key,
    value: Buffer.from(value),
  }))
const decode = (headers) => decodeCall({ key: Buffer.from('a'), value: null, headers })

it.each([{ everyMs: 7000, missed: 'all' }, { deduplicateBy: 'id' }])(
  'a 0.5.0 scheduler accepts a call with %j',
  (options) => {
    const headers = headersOf(timingOf(options))
    const fields = JSON.parse(headers.find(({ key }) => key === 'millrace.schedule').value)
    expect(Object.keys(fields).filter((name) => !RELEASED_FIELDS.includes(name))).toEqual([])
    expect(decode(headers)).toMatchObject({ timing: { ...fields, ...options }, record: { headers: [] } })
  },
)

it.each([
  [{ everyMs: 7000 }, { cron: '@daily' }],
  [{ deduplicateBy: 'id' }, { delayMs: 0 }],
])('the extension of %j has no effect if a 0.5.0 handler passes it on to %j', (earlier, later) => {
  const timing = timingOf(later, NOW + 1)
  expect(decode([headersOf(timingOf(earlier)).at(-1), ...headersOf(timing)]).timing).toEqual(timing)
})

it.each([
  [100, 1000],
  [1000, 1000],
  [45_000, 30_000],
  [60_000, 60_000],
  [420_000, 360_000],
  [3_600_000, 3_600_000],
  [28_800_000, 28_800_000],
  [604_800_000, 86_400_000],
])('a 0.5.0 scheduler sends an interval of %i ms every %i ms', (everyMs, periodMs) => {
  const { cron, timeZone } = timingOf({ everyMs })
  const fallback = CronSchedule.parse(cron, timeZone)
  for (let timeMs = NOW; timeMs < NOW + 70 * periodMs; timeMs += periodMs)
    expect(fallback.next(timeMs)).toBe(timeMs + periodMs)
})
