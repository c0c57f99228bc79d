/**
 * The scheduler's only step: applies the calls of a schedule topic to its stores, and sends the messages that are due. Timers and
 * messages have separate stores, so that paging through due times loads no payloads, and a cron occurrence rewrites none.
 *
 * Invariants: an id has a message if and only if it has a timer. Output goes only to the target or the dead-letter topic.
 */
import { parseScheduleOwner, SCHEDULE_STORES, scheduleTopicOf, shellWord } from '@millrace/base'
import type { Clock } from '@millrace/base'
import { describeError, MillraceError } from '@millrace/client'
import type { Cluster, Warnings } from '@millrace/client'
import { deadLetterTopic, failureHeaders } from '@millrace/handlers'
import type { Failure } from '@millrace/handlers'
import {
  decodeCall,
  deliveryBytesOf,
  DUE_HEADER,
  encodeCall,
  extendTiming,
  ID_HEADER,
  ownerHeaderOf,
  withoutScheduleHeaders,
} from '@millrace/producer-client/scheduling'
import type { CallFields, ScheduledRecord } from '@millrace/producer-client/scheduling'
import { MISSED_AFTER_MS } from '../core/due-gate.ts'
import type { StateTable } from '../core/state-table.ts'
import { SCHEDULER_SHAPE } from '../core/stored-shape.ts'
import type { StoredEntry } from '../core/write-buffer.ts'
import type { Envelope } from '../steps/envelope.ts'
import { andThen } from '../steps/maybe-async.ts'
import type { MaybeAsync } from '../steps/maybe-async.ts'
import { Step } from '../steps/step.ts'
import type { StepContext, StoreSpec } from '../steps/step.ts'
import { toRecordBytes, toText } from '../steps/stored-form.ts'
import { decideBacklogHold, decideHold, isReserved } from './held-occurrence.ts'
import type { Allowance, HoldReason } from './held-occurrence.ts'
import { OwnerAccounts } from './owner-accounts.ts'
import { applyCall, fire, isExtraOccurrence, summarizeCall } from './schedule-rules.ts'
import type { Call, Firing, Pending, Sent } from './schedule-rules.ts'
import {
  formatEntry,
  formatMessage,
  messageKeyOf,
  parseEntry,
  parseMessage,
  parseTimer,
} from './stored-entries.ts'

/** A symbol, because a producer warns of a record's unknown fields. */
const SOURCE = Symbol('source')

/** A record for the target, with what its dead letter would need. */
export interface Delivery extends ScheduledRecord {
  readonly [SOURCE]: { readonly id: string; readonly dueMs: number; readonly offset: number }
}

export interface FailedCall extends CallFields {
  readonly key: string | Buffer
  readonly failure: Failure
}

type Tables = readonly [timers: StateTable, messages: StateTable, sent: StateTable]

const HOLD_TEXTS: Readonly<Record<HoldReason, string>> = {
  quota: 'are late, because together they exceed its produce quota. Raise that quota, or cancel some',
  'user-deleted':
    'are paused, because that user was deleted. Register them again as another user, or cancel them',
  'not-authorized':
    'are paused, because its ACLs no longer allow them. Register them again as another user, or cancel them',
  backlog:
    'are over a minute behind, so other messages go first. If that lasts, cancel some or make them less frequent',
}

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
  readonly #owners: OwnerAccounts

  constructor(target: string, cluster: Cluster) {
    super()
    this.#target = target
    this.#clock = cluster.env.clock
    this.#warnings = cluster.warnings
    this.#owners = new OwnerAccounts(cluster, target)
  }

  override keyOf(entryKey: string): string {
    return entryKey
  }

  onRecord(context: StepContext, { message, stateKey }: Envelope): MaybeAsync<void> {
    const { draft } = context
    const [timers, messages, sent] = context.task.tables as Tables
    const call = decodeCall({ ...message.raw, headers: message.headers })
    const id = stateKey!
    const before = {
      pending: parseTimer(draft.get(timers, id)),
      sent: parseEntry<Sent>(draft.get(sent, id)),
    }
    const summary = summarizeCall(call, message.offset, message.timestamp)
    if (before.pending !== null && isExtraOccurrence(before.pending, summary))
      return this.#sendExtra(context, id, before.pending, summary.storedMs, ownerHeaderOf(message.headers))
    const after = applyCall(before, summary, this.#clock.wallMs())
    if (after === 'duplicate') return this.#onDuplicate(id, summary)
    this.#setTimer(context, id, before.pending, after.pending)
    if (after.pending !== null && call !== 'cancel' && 'record' in call)
      draft.set(messages, messageKeyOf(id, after.pending), formatMessage(call.record), Infinity)
    if (after.sent === null) draft.delete(sent, id)
    else if (after.sent !== before.sent) draft.set(sent, id, formatEntry(after.sent), after.sent.dueMs)
  }

  override onDue(context: StepContext, id: string, tableIndex: number): MaybeAsync<void> {
    const { draft, task } = context
    const [timers, , sent] = task.tables as Tables
    const entry = draft.get(task.tables[tableIndex]!, id)
    // A call that was queued before this job may have changed the entry.
    if (entry.dueMs > task.wallMs) return
    if (task.tables[tableIndex] !== timers) return draft.delete(sent, id)
    const timer = parseTimer(entry)!
    const nowMs = task.wallMs
    if (timer.repeats === undefined)
      return this.#apply(context, id, timer, fire(timer, nowMs, task.outageEndMs))
    const message = parseMessage(storedMessageOf(context, id, timer))
    // If a 0.5.0 scheduler has read the call, an interval is only in the message's headers.
    const pending = {
      ...timer,
      repeats:
        timer.repeats.everyMs === undefined ? extendTiming(timer.repeats, message.headers) : timer.repeats,
    }
    const firing = fire(pending, nowMs, task.outageEndMs)
    const owner = ownerHeaderOf(message.headers)
    if (owner === null || firing.sendMs === null) return this.#apply(context, id, pending, firing)
    const bytes = deliveryBytesOf(toRecordBytes(id), message)
    return andThen(this.#reserve(owner, pending, bytes), (allowance) => {
      if (task.isClosed) return
      const held = decideHold(pending, bytes, allowance, nowMs)
      if (held === null) return this.#apply(context, id, pending, firing)
      this.#setTimer(context, id, pending, { ...pending, held })
      this.#warnOfHold(owner, held.reason)
    })
  }

  /** A schedule that waits for other messages is overdue, unlike one that waits because of its owner. */
  override findDueMs(entry: StoredEntry): number {
    const timer = parseTimer(entry)
    return timer?.held?.reason === 'backlog' ? timer.dueMs : entry.dueMs
  }

  #reserve(owner: string, { held }: Pending, bytes: number): MaybeAsync<Allowance> {
    if (held?.reservation === undefined) return this.#owners.reserve(owner, bytes)
    return andThen(this.#owners.reserve(owner, 0), (allowance) =>
      isReserved(held, bytes, allowance) ? allowance : this.#owners.reserve(owner, bytes),
    )
  }

  /**
   * An extra occurrence counts against the quota of its caller, whose small call could otherwise send a large message again and again.
   * It has no timer to wait in, so beyond the quota the call fails, and becomes a dead letter.
   */
  async #sendExtra(
    context: StepContext,
    id: string,
    pending: Pending,
    dueMs: number,
    caller: string | null,
  ): Promise<void> {
    if (caller !== null) {
      const bytes = deliveryBytesOf(toRecordBytes(id), parseMessage(storedMessageOf(context, id, pending)))
      const mustWait = async (count: number): Promise<boolean> =>
        (await this.#owners.reserve(caller, count)).waitMs > 0
      // Don't add to a debt that is known already, because the reservation would be wasted.
      if ((await mustWait(0)) || (await mustWait(bytes)))
        throw new MillraceError(
          'THROTTLING_QUOTA_EXCEEDED',
          `the schedules of ${parseScheduleOwner(caller)?.principal} exceed its produce quota, so sendNow sent nothing. Redrive the call later`,
        )
    }
    if (!context.task.isClosed) this.#send(context, id, pending, dueMs)
  }

  #apply(context: StepContext, id: string, pending: Pending, firing: Firing): void {
    const [, , sent] = context.task.tables as Tables
    if (firing.sendMs !== null) this.#send(context, id, pending, firing.sendMs)
    if (firing.hasSkipped)
      this.#warn(
        'missed',
        id,
        `has missed occurrences since ${new Date(pending.dueMs).toJSON()}, which are not all sent`,
      )
    this.#setTimer(context, id, pending, firing.pending && this.#requeue(context, pending, firing.pending))
    if (firing.sent !== null) context.draft.set(sent, id, formatEntry(firing.sent), firing.sent.dueMs)
  }

  #requeue(context: StepContext, { held: earlier }: Pending, next: Pending): Pending {
    const { backlogMs, wallMs, outageEndMs } = context.task
    const held = decideBacklogHold(next.dueMs, backlogMs, wallMs)
    if (held === null) return next
    if (earlier?.reason === 'backlog' && wallMs - Math.max(next.dueMs, outageEndMs) > MISSED_AFTER_MS)
      this.#warnOfHold(null, held.reason)
    return { ...next, held }
  }

  /** Moves a schedule that this runtime can't evaluate to the dead letters, from where a redrive registers it again. */
  override onFailed(context: StepContext, id: string, error: unknown): void {
    const { draft, task } = context
    const [timers] = task.tables as Tables
    const pending = parseTimer(draft.get(timers, id))!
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
    const { id, dueMs, offset } = delivery[SOURCE]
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

  #warnOfHold(owner: string | null, reason: HoldReason): void {
    const principal = parseScheduleOwner(owner)?.principal ?? ''
    const [whose, filter] =
      owner === null ? ['', ''] : [` of ${principal}`, ` --owner ${shellWord(principal)}`]
    const text = `the recurring schedules${whose} for topic ${this.#target} ${HOLD_TEXTS[reason]}: millrace schedule list ${this.#target}${filter} --recurring`
    this.#warnings.warn(`schedule:${reason}:${this.#target}:${principal}`, text)
  }

  #send(context: StepContext, id: string, pending: Pending, dueMs: number): void {
    const stored = storedMessageOf(context, id, pending)
    const message = parseMessage(stored)
    const headers = [
      ...withoutScheduleHeaders(message.headers),
      { key: ID_HEADER, value: toRecordBytes(id) },
      { key: DUE_HEADER, value: String(dueMs) },
    ]
    const delivery: Delivery = { ...message, headers, [SOURCE]: { id, dueMs, offset: pending.offset } }
    context.write(this.#target, delivery, stored.length)
  }

  /** Also deletes the earlier timer's message, unless the new one has the same. */
  #setTimer({ draft, task }: StepContext, id: string, before: Pending | null, after: Pending | null): void {
    const [timers, messages] = task.tables as Tables
    if (after === null) draft.delete(timers, id)
    else draft.set(timers, id, formatEntry(after), after.held?.wakeMs ?? after.dueMs)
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
