import { ConfigError } from '@millrace/client'
import { expect, it } from 'vitest'
import { requireTarget, resolveTiming } from '../../src/schedule/schedule-options.ts'

const NOW = Date.parse('2027-01-01T00:00Z')
const id = 'a'

it.each([
  [undefined, /takes a topic, a record and a time/],
  [new Date(NOW), /takes a topic, a record and a time/],
  [{}, /exactly one of delayMs, at, cron and everyMs/],
  [{ delayMs: 1, at: NOW }, /exactly one of/],
  [{ delayMs: NaN }, /delayMs must be .* not NaN/],
  [{ delayMs: -1 }, /delayMs must be/],
  [{ delayMs: '5000' }, /delayMs must be .* not "5000"/],
  [{ delayMs: NOW }, /For a point in time, use at/],
  [{ at: new Date('soon') }, /not an Invalid Date/],
  [{ at: NaN }, /not NaN/],
  [{ at: null }, /not null/],
  [{ at: NOW / 1000 }, /not seconds/],
  [{ at: new Date(NOW / 1000) }, /not seconds/],
  [{ at: NOW * 1000 }, /after the year 9999/],
  [{ at: '2030-05-01T09:00:00' }, /and an offset/],
  [{ at: '2030-05-01' }, /and an offset/],
  [{ at: '2030-02-30T09:00:00Z' }, /must be a valid Date/],
  [{ at: '2030-13-01T09:00:00Z' }, /must be a valid Date/],
  [{ at: NOW, timeZone: 'Europe/Berlin' }, /timeZone goes only with cron/],
  [{ id, cron: '61 * * * *' }, /"61 \* \* \* \*" is not valid: .*minute/],
  [{ id, cron: '* * *' }, /is not valid/],
  [{ id, cron: '2030-01-01T00:00:00' }, /is not valid/],
  [{ id, cron: '0 0 30 2 *' }, /never matches/],
  [{ id, cron: '0 0 0 1 1 * 2020' }, /never matches/],
  [{ id, cron: '@daily', timeZone: 'Europe/Berlim' }, /IANA time zone.* not "Europe\/Berlim"/],
  [{ id, cron: '@daily', timeZone: 'BST' }, /IANA time zone.* not "BST"/],
  [{ id, cron: '@daily', timezone: 'Europe/Berlin' }, /no option timezone: did you mean timeZone/],
  [{ id, cron: '@daily', missed: 'some' }, /missed must be/],
  [{ cron: '@daily' }, /cron needs an id/],
  [{ id: 7, delayMs: 1 }, /must be a string of 1 to 200 bytes, not 7/],
  [{ id: 'é'.repeat(101), delayMs: 1 }, /1 to 200 bytes/],
  [{ delayMs: 1, deduplicateMs: 1 }, /needs an id/],
  [{ deduplicateBy: 'id' }, /needs an id/],
  [{ id, delayMs: 1, deduplicateBy: true }, /deduplicateBy must be 'content' or 'id', not true/],
  [{ id, everyMs: 1000, deduplicateBy: 'id' }, /deduplicateBy goes only with delayMs or at/],
  [{ everyMs: 1000 }, /everyMs needs an id/],
  [{ id, everyMs: 60 }, /everyMs must be a whole number from 100/],
  [{ id, everyMs: 1000, delayMs: 1 }, /exactly one of/],
  [{ id, everyMs: 1000, timeZone: 'UTC' }, /timeZone goes only with cron/],
])('rejects %j with the reason', (options, reason) => {
  expect(() => resolveTiming(options, NOW)).toThrow(ConfigError)
  expect(() => resolveTiming(options, NOW)).toThrow(reason)
})

it('takes a time as a Date, a number or a string with an offset', () => {
  const times = [new Date(NOW), NOW, '2027-01-01T02:00+02:00', '2027-01-01T00:00:00.000Z']
  expect(times.map((at) => resolveTiming({ at }, 0))).toEqual(times.map(() => ({ at: NOW })))
})

it("rejects a scheduler's own topics, and a name that leaves no room for them", () => {
  expect(() => requireTarget('millrace-schedule.orders')).toThrow(/belongs to a scheduler/)
  expect(() => requireTarget('store.millrace-schedule.orders._timers')).toThrow(/belongs to a scheduler/)
  expect(() => requireTarget('a'.repeat(214))).toThrow(/may have 213 characters/)
})
