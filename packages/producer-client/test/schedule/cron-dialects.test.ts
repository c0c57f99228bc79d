import * as croner from 'croner'
import { expect, it } from 'vitest'
import { CronSchedule } from '../../src/schedule/cron-schedule.ts'
import { resolveTiming } from '../../src/schedule/schedule-options.ts'

/** A Friday. */
const NOW = Date.parse('2027-01-01T00:00Z')

const register = (cron: string): string => resolveTiming({ cron, id: 'a' }, NOW).cron

const firstOf = (cron: string): string =>
  new Date(CronSchedule.parse(register(cron), 'UTC').next(NOW)).toISOString().slice(0, 16)

it.each([
  // AWS EventBridge
  ['0 9 * * ? *', '0 9 * * *', '2027-01-01T09:00'],
  ['cron(0 12 * * ? *)', '0 12 * * *', '2027-01-01T12:00'],
  ['0 18 ? * MON-FRI *', '0 18 * * MON-FRI', '2027-01-01T18:00'],
  ['0 8 1 * ? *', '0 8 1 * *', '2027-01-01T08:00'],
  ['0/15 * * * ? *', '0/15 * * * *', '2027-01-01T00:15'],
  ['0 0 ? * 2 *', '0 0 * * MON', '2027-01-04T00:00'],
  ['0 9 ? * 3#2 *', '0 9 * * TUE#2', '2027-01-12T09:00'],
  ['0 9 ? * L *', '0 9 * * SAT', '2027-01-02T09:00'],
  ['0 23 L * ? *', '0 23 L * *', '2027-01-31T23:00'],
  ['15 10 ? * 6L 2028-2030', '0 15 10 * * FRI#L 2028-2030', '2028-01-28T10:15'],
  // Quartz
  ['0 15 10 ? * 6L 2027-2030', '0 15 10 ? * FRI#L 2027-2030', '2027-01-29T10:15'],
  ['0 0 9 ? * 1,7 *', '0 0 9 ? * SUN,SAT *', '2027-01-02T09:00'],
  ['0 0/30 9 ? * 2-5', '0 0/30 9 ? * MON-THU', '2027-01-04T09:00'],
  // Vixie cron, Kubernetes and BullMQ
  ['0 9 */1 * MON', '0 9 * * MON', '2027-01-04T09:00'],
  ['0 0 9 15 * */1', '0 0 9 15 * *', '2027-01-15T09:00'],
  ['0 9 * * 1/2', '0 9 * * MON,WED,FRI,SUN', '2027-01-01T09:00'],
  ['0 9 * * 2,thu/3', '0 9 * * 2,THU,SUN', '2027-01-03T09:00'],
  // Jenkins
  ['H/15 * * * *', '*/15 * * * *', '2027-01-01T00:15'],
  ['H(0-29)/10 * * * *', '0-29/10 * * * *', '2027-01-01T00:10'],
  ['H H(8-15) H 1-11 THU', '0 8 1 1-11 THU', '2027-01-01T08:00'],
])('%s is rejected, and the message gives %s', (foreign, equivalent, first) => {
  expect(() => register(foreign)).toThrow(`rite '${equivalent}'`)
  expect(firstOf(equivalent)).toBe(first)
})

it.each([
  ['rate(5 minutes)', 'use everyMs'],
  ['@every 1h', 'use everyMs'],
  ['CRON_TZ=Europe/Berlin 0 9 * * *', 'use timeZone'],
  ['0 15 10 L-2 * ?', 'is not valid'],
  ['0 0 9 ? * L', 'is not valid'],
  ['61/5 * * * *', 'is not valid'],
  ['0/0 * * * *', 'is not valid'],
  ['0 9 * *', 'is not valid'],
])('%s is rejected', (cron, text) => {
  expect(() => register(cron)).toThrow(text)
})

it.each([
  ['0 0 9 * * ?', '2027-01-01T09:00'],
  ['0 0 12 ? * WED', '2027-01-06T12:00'],
  ['0 15 10 * * ? *', '2027-01-01T10:15'],
  ['0 15 10 * * ? 2030', '2030-01-01T10:15'],
  ['0 15 10 L * ?', '2027-01-31T10:15'],
  ['0 0 0 LW * *', '2027-01-29T00:00'],
  ['0 0 0 2W * *', '2027-02-02T00:00'],
  ['0 0 0 * * 5L', '2027-01-29T00:00'],
  ['0 0 0 ? * MON#1', '2027-01-04T00:00'],
  ['0 0 9 ? * 0-3', '2027-01-03T09:00'],
  ['0 0 9 ? * 1-7 *', '2027-01-01T09:00'],
  ['0 9 ? * 1', '2027-01-04T09:00'],
  ['0 9 15 * MON', '2027-01-04T09:00'],
  ['0 9 */1 * *', '2027-01-01T09:00'],
  ['0 9 */1 * 0,1,2,3,4,5,6', '2027-01-01T09:00'],
  ['0 9 */1 * 0-6', '2027-01-01T09:00'],
  ['0 9 */2 * +MON', '2027-01-11T09:00'],
  [' 0  9 * * THU', '2027-01-07T09:00'],
  ['@daily', '2027-01-02T00:00'],
])('%s is stored unchanged', (cron, first) => {
  expect(register(cron)).toBe(cron)
  expect(firstOf(cron)).toBe(first)
})

it.each([
  ['0 9 1-31 * MON', '0 9 * * MON', '0 9 * * *'],
  ['0 9 15 * SUN-SAT', '0 9 15 * *', '0 9 * * *'],
  ['0 9 */2 * MON', '0 9 */2 * +MON', '0 9 1-31/2 * MON'],
  ['0 0 9 1 * */2', '0 0 9 1 * +*/2', '0 0 9 1 * 0-6/2'],
  ['0 0 0 ? * 5#2', '0 0 0 ? * THU#2', '0 0 0 ? * FRI#2'],
  ['0 0 9 ? * 2-6', '0 0 9 ? * MON-FRI', '0 0 9 ? * TUE-SAT'],
  ['0 ? * * *', null, '0 * * * *'],
])('%s has two readings: a new call must choose, and a stored one keeps its times', (cron, other, same) => {
  for (const spelling of other === null ? [same] : [other, same]) {
    expect(() => register(cron)).toThrow(`rite '${spelling}'`)
    expect(register(spelling)).toBe(spelling)
  }
  const timesOf = (stored: string): number[] =>
    Array.from({ length: 40 }, (_, day) => CronSchedule.parse(stored, 'UTC').next(NOW + day * 86_400_000))
  expect(timesOf(cron)).toEqual(timesOf(same))
})

it.each([
  ['0/5 * * * *', '*/5 * * * *'],
  ['/5 * * * *', '*/5 * * * *'],
  ['10 3/20 * * * ?', '10 3-59/20 * * * ?'],
  ['0 0/30 8-9 5,20 * ?', '0 */30 8-9 5,20 * ?'],
  ['1,5/20,7-9/2 1/6 2/10 FEB/3 *', '1,5-59/20,7-9/2 1-23/6 2-31/10 FEB-12/3 *'],
  ['0 9 * * TUE/2', '0 9 * * TUE-6/2'],
  ['0 0 12 1/1 * MON', '0 0 12 * * MON'],
  ['0 0 0 1 1 ? 2028/4', '0 0 0 1 1 ? 2028-9999/4'],
])('%s is stored as %s, which a 0.5.0 scheduler reads', (cron, stored) => {
  expect(register(cron)).toBe(stored)
  expect(new croner.Cron(stored, { utcOffset: 0 }).nextRun(new Date(NOW))).not.toBeNull()
})
