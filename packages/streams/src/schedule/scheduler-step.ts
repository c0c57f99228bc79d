/**
 * The scheduler's only step: applies the calls of a schedule topic to its stores, and sends the messages that are due. Timers and
 * messages have separate stores, so that paging through due times loads no payloads, and a cron occurrence rewrites none.
 *
 * Invariants: an id has a message if and only if it has a timer. Output goes only to the target or the dead-letter topic.
 */
import { SCHEDULE_STORES, scheduleTopicOf } from '@millrace/base'
import type { Clock } from '@millrace/base'
import type { Warnings } from '@millrace/client'
import { deadLetterTopic, describeError, failureHeaders } from '@millrace/handlers'
import type { Failure } from '@millrace/handlers'
import {
  decodeCall,
  DUE_HEADER,
  encodeCall,
  extendTiming,
  ID_HEADER,
  withoutScheduleHeaders,
} from '@millrace/producer-client/scheduling'
import type { CallFields, ScheduledRecord } from '@millrace/producer-client/scheduling'
import type { StateTable } from '../core/state-table.ts'
import { SCHEDULER_SHAPE } from '../core/stored-shape.ts'
import type { Envelope } from '../steps/envelope.ts'
import { Step } from '../steps/step.ts'
import type { StepContext, StoreSpec } from '../steps/step.ts'
import { toRecordBytes, toText } from '../steps/stored-form.ts'
import { applyCall, fire, isExtraOccurrence, summarizeCall } from './schedule-rules.ts'
import type { Call, Pending, Sent } from './schedule-rules.ts'
import { formatEntry, formatMessage, messageKeyOf, parseEntry, parseMessage } from './stored-entries.ts'

/** A record for the target, with what its dead letter would need. */
export interface Delivery extends ScheduledRecord {
  readonly source: { readonly id: string; readonly dueMs: number; readonly offset: number }
}

export interface FailedCall extends CallFields {
  readonly key: string | Buffer
  readonly failure: Failure
}

type Tables = readonly [timers: StateTable, messages: StateTable, sent: StateTable]

export class SchedulerStep extends Step {
  override readonly stores: readonly StoreSpec[] = [
    { name: SCHEDULE_STORES.timers, shape: SCHEDULER_SHAPE, isDueByClock: true },
    { name: SCHEDULE_STORES.messages, shape: SCHEDULER_SHAPE, isDueByClock: true },
    { name: SCHEDULE_STORES.sent, shape: SCHEDULER_SHAPE, isDueByClock: true },
  ]
  /** Called before a record for the dead-letter topic is written. The write waits for that topic. */
  onDeadLetter: ((topic: string) => void) | null = null
  readonly #target: string
  readonly #clock: Clock
  readonly #warnings: Warnings

  constructor(target: string, clock: Clock, warnings: Warnings) {
    super()
    this.#target = target
    this.#clock = clock
    this.#warnings = warnings
  }

  override keyOf(entryKey: string): string {
    return entryKey
  }

  onRecord(context: StepContext, { message, stateKey }: Envelope): void {
    const { draft } = context
    const [timers, messages, sent] = context.task.tables as Tables
    const call = decodeCall({ ...message.raw, headers: message.headers })
    const id = stateKey!
    const before = {
      pending: parseEntry<Pending>(draft.get(timers, id)),
      sent: parseEntry<Sent>(draft.get(sent, id)),
    }
    const summary = summarizeCall(call, message.offset, message.timestamp)
    if (before.pending !== null && isExtraOccurrence(before.pending, summary))
      return this.#send(context, id, before.pending, summary.storedMs)
    const after = applyCall(before, summary, this.#clock.wallMs())
    if (after === 'duplicate') return this.#onDuplicate(id, summary)
    this.#setTimer(context, id, before.pending, after.pending)
    if (after.pending !== null && call !== 'cancel' && 'record' in call)
      draft.set(messages, messageKeyOf(id, after.pending), formatMessage(call.record), Infinity)
    if (after.sent === null) draft.delete(sent, id)
    else if (after.sent !== before.sent) draft.set(sent, id, formatEntry(after.sent), after.sent.dueMs)
  }

  override onDue(context: StepContext, id: string, tableIndex: number): void {
    const { draft, task } = context
    const [timers, , sent] = task.tables as Tables
    const entry = draft.get(task.tables[tableIndex]!, id)
    // A call that was queued before this job may have changed the entry.
    if (entry.dueMs > task.wallMs) return
    if (task.tables[tableIndex] !== timers) return draft.delete(sent, id)
    const pending = this.#withInterval(context, id, parseEntry<Pending>(entry)!)
    const firing = fire(pending, task.wallMs, task.outageEndMs)
    if (firing.sendMs !== null) this.#send(context, id, pending, firing.sendMs)
    if (firing.hasSkipped)
      this.#warn(
        'missed',
        id,
        `has missed occurrences since ${new Date(pending.dueMs).toJSON()}, which are not all sent`,
      )
    this.#setTimer(context, id, pending, firing.pending)
    if (firing.sent !== null) draft.set(sent, id, formatEntry(firing.sent), firing.sent.dueMs)
  }

  /** Moves a schedule that this runtime can't evaluate to the dead letters, from where a redrive registers it again. */
  override onFailed(context: StepContext, id: string, error: unknown): void {
    const { draft, task } = context
    const [timers] = task.tables as Tables
    const pending = parseEntry<Pending>(draft.get(timers, id))!
    const { dueMs, offset, repeats } = pending
    const stored = storedMessageOf(context, id, pending)
    const { value, headers } = encodeCall(repeats ?? { at: dueMs }, parseMessage(stored))
    const failure = this.#describeFailure(task.partition, offset, error)
    const topic = deadLetterTopic(failure.group)
    const record = { key: toRecordBytes(id), value, headers: [...headers, ...failureHeaders(failure)] }
    this.onDeadLetter?.(topic)
    context.write(topic, record, stored.length)
    this.#setTimer(context, id, pending, null)
    this.#warn('failed', id, `is a dead letter in ${topic}: ${failure.message}`)
  }

  /**
   * The call that would send a rejected message again. Its id includes the due time, so that a redrive can't replace a cron
   * schedule or a later message.
   */
  toFailedCall(delivery: Delivery, partition: number, error: unknown): FailedCall {
    const { id, dueMs, offset } = delivery.source
    const suffix = `@${dueMs}`
    return {
      ...encodeCall({ at: dueMs }, delivery),
      key: toRecordBytes(id.endsWith(suffix) ? id : id + suffix),
      failure: this.#describeFailure(partition, offset, error),
    }
  }

  #onDuplicate(id: string, { timing }: Call): void {
    if (timing !== null && 'deduplicateBy' in timing) return
    this.#warn(
      'duplicate',
      id,
      'was sent already, so a repeated call is ignored. To send the same message again, pass deduplicateMs: 0',
    )
  }

  /** If a 0.5.0 scheduler has read the call, an interval is only in the message's headers. */
  #withInterval(context: StepContext, id: string, pending: Pending): Pending {
    const { repeats } = pending
    if (repeats === undefined || repeats.everyMs !== undefined) return pending
    const { headers } = parseMessage(storedMessageOf(context, id, pending))
    return { ...pending, repeats: extendTiming(repeats, headers) }
  }

  #send(context: StepContext, id: string, pending: Pending, dueMs: number): void {
    const stored = storedMessageOf(context, id, pending)
    const message = parseMessage(stored)
    const headers = [
      ...withoutScheduleHeaders(message.headers),
      { key: ID_HEADER, value: toRecordBytes(id) },
      { key: DUE_HEADER, value: String(dueMs) },
    ]
    const delivery: Delivery = { ...message, headers, source: { id, dueMs, offset: pending.offset } }
    context.write(this.#target, delivery, stored.length)
  }

  /** Also deletes the earlier timer's message, unless the new one has the same. */
  #setTimer({ draft, task }: StepContext, id: string, before: Pending | null, after: Pending | null): void {
    const [timers, messages] = task.tables as Tables
    if (after === null) draft.delete(timers, id)
    else draft.set(timers, id, formatEntry(after), after.dueMs)
    if (before !== null && before.offset !== after?.offset) draft.delete(messages, messageKeyOf(id, before))
  }

  #describeFailure(partition: number, offset: number, error: unknown): Failure {
    const group = scheduleTopicOf(this.#target)
    const origin = { topic: group, partition, offset }
    return { ...describeError(error), origin, group, timestamp: null, deliveryCount: 1, delayCount: 0 }
  }

  #warn(cause: string, id: string, what: string): void {
    const text = `the scheduled message ${JSON.stringify(toText(id))} for topic ${this.#target} ${what}. Only the first such message is logged`
    this.#warnings.warn(`schedule:${cause}:${this.#target}`, text)
  }
}

function storedMessageOf({ draft, task }: StepContext, id: string, pending: Pending): string {
  const [, messages] = task.tables as Tables
  return draft.get(messages, messageKeyOf(id, pending)).value!
}
