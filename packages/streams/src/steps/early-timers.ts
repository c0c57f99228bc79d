/**
 * Warns of event-time timers that a record has fired too early. A record fires its key's timers by its own time, which is right
 * unless that time is wrong or an older record of the key is still to come.
 */
import { partitionName } from '@millrace/client'
import { CLOCK_TOLERANCE_MS } from '../core/producer-clock.ts'
import type { StateTable } from '../core/state-table.ts'
import type { Envelope } from './envelope.ts'
import { RecentTimes } from './recent-times.ts'
import type { Step, StepContext } from './step.ts'

export class EarlyTimers {
  readonly #step: Step
  /** The times of the timers that records have fired ahead of the task's watermark. */
  readonly #fired = new RecentTimes()

  constructor(step: Step) {
    this.#step = step
  }

  onFired(context: StepContext, record: Envelope, name: string, atMs: number): void {
    if (atMs <= context.taskWatermarkMs - this.#step.lagMs) return
    this.#fired.add(context.task, record.requireKey(), atMs)
    if (!context.isTimeSuspect || atMs <= record.watermarkMs) return
    const problem = `has fired the timer ${JSON.stringify(name)} of its key, perhaps too early: its time is ahead of the clock or of the messages after it. Correct its producer's clock`
    this.#warn(context, record, 'ahead', problem)
  }

  /** @param timers the step's event-time timers */
  onRecord(context: StepContext, record: Envelope, timers: StateTable): void {
    const key = record.stateKey
    if (key === null) return
    const firedMs = this.#fired.find(context.task, key, record.time + CLOCK_TOLERANCE_MS)
    // If the attempt that fired the timer has failed, the key still has the timer.
    if (firedMs === null || context.draft.get(timers, key).dueMs <= firedMs) return
    const problem = `is older than a timer that a newer message of its key has already fired, so that timer fired too early. Send each key's messages in the order of their times`
    this.#warn(context, record, 'order', problem)
  }

  #warn({ task }: StepContext, { message }: Envelope, cause: string, problem: string): void {
    const { name } = this.#step
    const sorting =
      name === ''
        ? "use a pipeline's process step, which sorts its input"
        : `give the step ${name} order: 'event-time' and a graceMs that covers the delay`
    task.cluster.warnings.warn(
      `state:early-timer:${message.topic}:${name}:${cause}`,
      `the message at offset ${message.offset} of ${partitionName(message)} ${problem}, or ${sorting}. Only the first such message is logged`,
    )
  }
}
