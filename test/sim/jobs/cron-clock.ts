/** croner reads the date at every call, but ignores it when it gets a start date, as it always does here. */
import { stub } from '@millrace/sim'
import { CronSchedule } from '../../../packages/producer-client/src/schedule/cron-schedule.ts'

const RealDate = Date

/** Lifts the simulator's ban on `new Date()` while an occurrence is computed. @returns a function that undoes this */
export function allowCron(): () => void {
  const next = Reflect.get(CronSchedule.prototype, 'next')
  function allowed(this: CronSchedule, afterMs: number): number {
    const undo = stub(globalThis, 'Date', RealDate)
    try {
      return next.call(this, afterMs)
    } finally {
      undo()
    }
  }
  return stub(CronSchedule.prototype, 'next', allowed)
}
