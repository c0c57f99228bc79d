/** What `Consumer.scheduled` returns. It sees the scheduler's committed state, and the calls that no worker has read yet. */
import {
  anything,
  flag,
  getOrInsert,
  int,
  type OptionTable,
  parseScheduleOwner,
  SCHEDULE_PARTITIONS,
  SCHEDULE_STORES,
  sumField,
  text,
} from '@millrace/base'
import { CALL_OPTIONS, checkOptions, ConfigError, resolveOptions, withinScope } from '@millrace/client'
import type { CallOptions, TopicMetadata } from '@millrace/client'
import { pickClientOptions } from '@millrace/handlers'
import type { DeadLetterHost } from '@millrace/handlers'
import { hashPartition, Producer } from '@millrace/producer-client'
import {
  CANCEL_FIELDS,
  encodeSendNow,
  extendTiming,
  firstDueMs,
  ownerHeaderOf,
  requireId,
  requireTarget,
  withoutScheduleHeaders,
} from '@millrace/producer-client/scheduling'
import type { CallFields } from '@millrace/producer-client/scheduling'
import { Message } from '@millrace/reader'
import type { MessageHeader } from '@millrace/reader'
import type { Checkpoint } from '../core/checkpoint.ts'
import { toRecordBytes, toStored, toText } from '../steps/stored-form.ts'
import { followedOffsets } from './first-need.ts'
import { ScheduleReader } from './schedule-reader.ts'
import { applyCall, summarizeCall } from './schedule-rules.ts'
import type { Call, IdState, Pending, Sent } from './schedule-rules.ts'
import { messageKeyOf, parseEntry, parseMessage, parseTimer } from './stored-entries.ts'
import type { StoredMessage } from './stored-entries.ts'

/** How many messages are scheduled for a topic, and whether they are sent in time. */
export interface ScheduleStatus {
  /** The scheduled messages. A recurring schedule counts once. It is an estimate while `unread` is above 0. */
  readonly count: number
  /** The calls, such as `schedule` and `cancelScheduled`, that no worker has read yet. Until the topic's first scheduler starts, only workers of this process count. */
  readonly unread: number
  /** The earliest due time, in milliseconds since 1970; null if nothing is scheduled. */
  readonly nextDueAt: number | null
  /** How long the earliest message is overdue, or 0. If thousands of calls are unread, the oldest counts as overdue too. */
  readonly overdueMs: number
}

/** A message that is not sent yet, or a recurring schedule. */
export interface ScheduledMessage {
  readonly id: string
  /** When the message or the next occurrence is due, in milliseconds since 1970. */
  readonly dueAt: number
  readonly cron: string | null
  readonly timeZone: string | null
  readonly everyMs: number | null
  /** The principal that has last scheduled this id, such as `User:shop`. Null if it is unknown. */
  readonly owner: string | null
  /** Why the due occurrence waits: its owner's schedules exceed their quota, the owner was deleted or has lost its ACLs, or the scheduler is behind. */
  readonly heldBy: 'quota' | 'user-deleted' | 'not-authorized' | 'backlog' | null
  readonly key: Buffer | null
  readonly value: Buffer | null
  readonly headers: readonly MessageHeader[]
}

/** Options of `ScheduledMessages.list`. */
export interface ListScheduledOptions extends CallOptions {
  /** The most messages to return, up to 10,000. Default: 100. */
  readonly limit?: number | undefined
  /** Lists only the message with this id. */
  readonly id?: string | undefined
  /** Lists only the messages whose id begins like this. */
  readonly idPrefix?: string | undefined
  /** Lists only the messages of this user, such as `shop` or `User:shop`. */
  readonly owner?: string | undefined
  /** True lists only recurring schedules, and false only single messages. */
  readonly recurring?: boolean | undefined
}

const LIST_SCHEDULED_OPTIONS = {
  ...CALL_OPTIONS,
  limit: int(1, 10_000, 100),
  id: anything(),
  idPrefix: text(''),
  owner: anything(),
  recurring: flag(),
} satisfies OptionTable<ListScheduledOptions>

/** Options of `ScheduledMessages.cancelByOwner`. */
export interface CancelByOwnerOptions extends CallOptions {
  /** Also cancels the user's single messages. Default: false. */
  readonly includeSingle?: boolean | undefined
}

const CANCEL_BY_OWNER_OPTIONS = {
  ...CALL_OPTIONS,
  includeSingle: flag(),
} satisfies OptionTable<CancelByOwnerOptions>

interface Filter {
  readonly isWanted: (id: string) => boolean
  readonly principal?: string | undefined
  readonly recurring?: boolean | undefined
}

interface Listed extends Pending {
  readonly id: string
  readonly partition: number
  /** Whether the message is still in the schedule topic. */
  readonly isUnread: boolean
}

interface PartitionStatus extends Pick<ScheduleStatus, 'count' | 'unread'> {
  readonly nextDueMs: number
  readonly overdueSinceMs: number
}

/** `status` reads at most this much of each partition's unread calls. */
const SCANNED_CALLS_MAX = 2500
const SCANNED_BYTES_MAX = 2 * 1024 * 1024
const CALLS_PER_SEND = 10_000

/** A topic's scheduled messages, to count, list, cancel and send early. Get it from `consumer.scheduled`. */
export class ScheduledMessages {
  /** The topic that the messages are for. */
  readonly topic: string
  readonly #host: DeadLetterHost

  /** @internal Use `Consumer.scheduled`. @unpublished */
  constructor(host: DeadLetterHost, topic: string | { readonly name: string }) {
    this.topic = requireTarget(topic)
    this.#host = host
  }

  /** Takes a few small requests, however many messages are scheduled. Works whether or not a worker is running. */
  async status(options: CallOptions = {}): Promise<ScheduleStatus> {
    checkOptions('status', CALL_OPTIONS, options)
    return await this.#withReader(options, async (reader, topic) => {
      if (topic === undefined) return { count: 0, unread: 0, nextDueAt: null, overdueMs: 0 }
      // Take the time first, so that a slow read can't make a message seem overdue.
      const nowMs = this.#host.cluster.env.clock.wallMs()
      const [checkpoints, ends] = await Promise.all([reader.checkpoints(), reader.endOffsets(topic)])
      const partitions = await Promise.all(
        ends.map((endOffset, partition) =>
          statusOf(reader, topic, partition, checkpoints.get(partition), {
            followedOffset: followedOffsets(this.#host, topic.topicId)[partition] ?? 0,
            endOffset,
          }),
        ),
      )
      const nextDueMs = Math.min(...partitions.map((each) => each.nextDueMs))
      return {
        count: sumField(partitions, 'count'),
        unread: sumField(partitions, 'unread'),
        nextDueAt: nextDueMs === Infinity ? null : nextDueMs,
        overdueMs: Math.max(0, ...partitions.map(({ overdueSinceMs }) => Math.floor(nowMs - overdueSinceMs))),
      }
    })
  }

  /** The messages that are due first, earliest first. Reads all scheduled messages to find them. @throws ConfigError */
  async list(options: ListScheduledOptions = {}): Promise<ScheduledMessage[]> {
    const { limit, idPrefix } = resolveOptions('list', LIST_SCHEDULED_OPTIONS, options)
    const { id, owner, recurring } = options
    if (id !== undefined) requireId(id)
    const principal = owner === undefined ? undefined : toPrincipal(owner)
    return await this.#withReader(options, async (reader, topic) => {
      if (topic === undefined) return []
      const [onlyId, prefix] = [id === undefined ? null : toStored(id), toStored(idPrefix)]
      const isWanted = (each: string): boolean => each === (onlyId ?? each) && each.startsWith(prefix)
      const nowMs = this.#host.cluster.env.clock.wallMs()
      let earliest: Listed[] = []
      for (
        let partition = 0;
        partition < Math.min(SCHEDULE_PARTITIONS, topic.partitions.length);
        partition++
      ) {
        if (id !== undefined && partition !== hashPartition(id, SCHEDULE_PARTITIONS)) continue
        const found = await listPartition(reader, topic, partition, nowMs, { isWanted, principal, recurring })
        earliest = [...earliest, ...found].sort((one, other) => one.dueMs - other.dueMs).slice(0, limit)
      }
      const messages = new Map<string, StoredMessage>()
      for (const [partition, listed] of Map.groupBy(earliest, (each) => each.partition))
        await loadMessages(reader, partition, listed, messages)
      return earliest.flatMap((listed) => toScheduledMessage(listed, messages.get(listed.id)))
    })
  }

  /**
   * Makes a message due now, or adds one occurrence to a recurring schedule. It has no effect on a message that is sent, replaced or
   * cancelled meanwhile. Resolves when the request is stored; a scheduler then sends the message.
   *
   * @returns whether the id was scheduled @throws ConfigError; the errors of `producer.send`
   */
  async sendNow(id: string, options: CallOptions = {}): Promise<boolean> {
    checkOptions('sendNow', CALL_OPTIONS, options)
    return await this.#callIfFound(id, options, ({ offset }) => encodeSendNow(offset))
  }

  /**
   * Like `producer.cancelScheduled`, but looks the id up first. A message that is already due may still be sent.
   *
   * @returns whether the id was scheduled @throws ConfigError; the errors of `producer.send`
   */
  async cancel(id: string, options: CallOptions = {}): Promise<boolean> {
    checkOptions('cancel', CALL_OPTIONS, options)
    return await this.#callIfFound(id, options, () => CANCEL_FIELDS)
  }

  /**
   * Cancels all recurring schedules of a user, such as `shop` or `User:shop`. That includes one that another user registers again
   * during this call.
   *
   * @returns their ids @throws ConfigError; the errors of `producer.send`
   */
  async cancelByOwner(owner: string, options: CancelByOwnerOptions = {}): Promise<string[]> {
    checkOptions('cancelByOwner', CANCEL_BY_OWNER_OPTIONS, options)
    const recurring = options.includeSingle === true ? undefined : true
    const filter = { isWanted: () => true, principal: toPrincipal(owner), recurring }
    return await this.#withReader(options, async (reader, topic, signal) => {
      if (topic === undefined) return []
      const nowMs = this.#host.cluster.env.clock.wallMs()
      let found: Listed[] = []
      for (let partition = 0; partition < Math.min(SCHEDULE_PARTITIONS, topic.partitions.length); partition++)
        found = found.concat(await listPartition(reader, topic, partition, nowMs, filter))
      // Another client may have chosen the partition, and an id that is not valid UTF-8.
      const calls = found.map(({ id, partition }) => ({
        key: toRecordBytes(id),
        partition,
        ...CANCEL_FIELDS,
      }))
      if (calls.length > 0) await this.#sendCalls(reader.name, calls, signal)
      return found.map(({ id }) => toText(id)).sort()
    })
  }

  async #sendCalls(
    name: string,
    calls: readonly (CallFields & { readonly key: string | Buffer; readonly partition: number })[],
    signal: AbortSignal,
  ): Promise<void> {
    // An auto-created topic would lack the configs of a schedule topic.
    const producer = new Producer({ ...pickClientOptions(this.#host.options), allowAutoTopicCreation: false })
    try {
      for (let start = 0; start < calls.length; start += CALLS_PER_SEND)
        await producer.sendMany(name, calls.slice(start, start + CALLS_PER_SEND), { signal })
    } finally {
      await producer.close({ signal })
    }
  }

  async #callIfFound(
    id: string,
    options: CallOptions,
    encode: (found: Pending) => CallFields,
  ): Promise<boolean> {
    requireId(id)
    const [storedId, partition] = [toStored(id), hashPartition(id, SCHEDULE_PARTITIONS)]
    return await this.#withReader(options, async (reader, topic, signal) => {
      if (topic === undefined || partition >= topic.partitions.length) return false
      const nowMs = this.#host.cluster.env.clock.wallMs()
      const [found] = await listPartition(reader, topic, partition, nowMs, {
        isWanted: (each) => each === storedId,
      })
      if (found === undefined) return false
      await this.#sendCalls(reader.name, [{ key: id, partition, ...encode(found) }], signal)
      return true
    })
  }

  #withReader<Result>(
    options: CallOptions,
    read: (reader: ScheduleReader, topic: TopicMetadata | undefined, signal: AbortSignal) => Promise<Result>,
  ): Promise<Result> {
    const { cluster } = this.#host
    const createError = (): Error =>
      cluster.waits.createTimeoutError(
        `the scheduled messages of topic ${this.topic} were not read or changed in time`,
      )
    return withinScope(cluster.env, cluster.scope(options), createError, async (signal) => {
      const reader = new ScheduleReader(this.#host, this.topic, signal)
      return await read(reader, await reader.describe(reader.name), signal)
    })
  }
}

/** @throws ConfigError */
function toPrincipal(owner: unknown): string {
  if (typeof owner !== 'string' || owner === '') throw new ConfigError("owner must be a user, such as 'shop'")
  return owner.startsWith('User:') ? owner : `User:${owner}`
}

function principalOf({ headers }: StoredMessage): string | null {
  return parseScheduleOwner(ownerHeaderOf(headers))?.principal ?? null
}

/** The offset of the first call that the state lacks. */
function unreadOffsetOf(checkpoint: Checkpoint | undefined, { topicId }: TopicMetadata): number {
  return checkpoint?.inputs.find((input) => [topicId, ''].includes(input.topicId))?.offset ?? 0
}

async function statusOf(
  reader: ScheduleReader,
  topic: TopicMetadata,
  partition: number,
  checkpoint: Checkpoint | undefined,
  { followedOffset, endOffset }: { readonly followedOffset: number; readonly endOffset: number },
): Promise<PartitionStatus> {
  const storedCount = new Map(checkpoint?.stores).get(SCHEDULE_STORES.timers)?.keys ?? 0
  const offset = unreadOffsetOf(checkpoint, topic)
  const lastCalls = new Map<string | null, { dueMs: number; storedMs: number } | null>()
  const scan = { count: 0, bytes: 0, firstMs: Infinity, restCount: 0, cancelledCount: 0, followedCount: 0 }
  if (offset < endOffset)
    await reader.calls(partition, offset, (message, call) => {
      const [id, storedMs] = [Message.keyBytes(message), message.timestamp]
      if (scan.count >= SCANNED_CALLS_MAX || scan.bytes >= SCANNED_BYTES_MAX) {
        scan.restCount = Math.max(1, endOffset - message.offset)
        return 'stop'
      }
      scan.count++
      if (checkpoint === undefined && message.offset < followedOffset) scan.followedCount++
      scan.bytes += message.value?.length ?? 0
      scan.firstMs = Math.min(scan.firstMs, storedMs)
      if (call === 'cancel' && !lastCalls.has(id)) scan.cancelledCount++
      if (call === 'cancel') lastCalls.set(id, null)
      else if (call !== null && 'timing' in call && !('deduplicateBy' in call.timing && lastCalls.get(id)))
        lastCalls.set(id, { dueMs: firstDueMs(call.timing, storedMs), storedMs })
      return undefined
    })
  const added = [...lastCalls.values()].filter((call) => call !== null)
  const keptCount = Math.max(0, storedCount - scan.cancelledCount)
  const storedDueMs = checkpoint?.nextDueMs ?? Infinity
  return {
    count: keptCount + added.length + scan.restCount,
    unread: scan.count - scan.followedCount + scan.restCount,
    nextDueMs: Math.min(storedDueMs, ...added.map(({ dueMs }) => dueMs)),
    overdueSinceMs: Math.min(
      storedDueMs,
      // Any call beyond the scanned ones may have been due at once.
      scan.restCount > 0 ? scan.firstMs : Infinity,
      ...added.map(({ dueMs, storedMs }) => Math.max(dueMs, storedMs)),
    ),
  }
}

/** Reads the calls before the state, because the scheduler deletes calls as soon as the state has them. */
async function listPartition(
  reader: ScheduleReader,
  topic: TopicMetadata,
  partition: number,
  nowMs: number,
  { isWanted, principal, recurring }: Filter,
): Promise<Listed[]> {
  const calls = new Map<string, Call[]>()
  const ownedOffsets = new Set<number>()
  await reader.calls(partition, 0, (message, call) => {
    const id = Message.keyBytes(message)!
    if (call === null || !isWanted(id)) return
    getOrInsert(calls, id, () => []).push(summarizeCall(call, message.offset, message.timestamp))
    if (
      principal !== undefined &&
      call !== 'cancel' &&
      'record' in call &&
      principalOf(call.record) === principal
    )
      ownedOffsets.add(message.offset)
  })
  const unreadOffset = unreadOffsetOf((await reader.checkpoints()).get(partition), topic)
  const timers = await reader.entries(SCHEDULE_STORES.timers, partition, isWanted)
  const sent =
    calls.size === 0 ? null : await reader.entries(SCHEDULE_STORES.sent, partition, (id) => calls.has(id))
  const absent = { value: null, dueMs: Infinity }
  const listed = [...new Set([...timers.keys(), ...calls.keys()])].flatMap((id) => {
    const stored = parseTimer(timers.get(id) ?? absent)
    let state: IdState = { pending: stored, sent: parseEntry<Sent>(sent?.get(id) ?? absent) }
    for (const call of calls.get(id) ?? []) {
      const after = call.offset < unreadOffset ? state : applyCall(state, call, nowMs)
      if (after !== 'duplicate') state = after
    }
    const { pending } = state
    return pending === null || recurring === (pending.repeats === undefined)
      ? []
      : { ...pending, id, partition, isUnread: pending.offset >= unreadOffset && pending !== stored }
  })
  if (principal === undefined) return listed
  const keys = new Set(listed.flatMap((each) => (each.isUnread ? [] : messageKeyOf(each.id, each))))
  const owners =
    keys.size === 0
      ? null
      : await reader.entries(
          SCHEDULE_STORES.messages,
          partition,
          (key) => keys.has(key),
          (value) => principalOf(parseMessage(value)) ?? '',
        )
  return listed.filter((each) =>
    each.isUnread
      ? ownedOffsets.has(each.offset)
      : owners?.get(messageKeyOf(each.id, each))?.value === principal,
  )
}

async function loadMessages(
  reader: ScheduleReader,
  partition: number,
  listed: readonly Listed[],
  messages: Map<string, StoredMessage>,
): Promise<void> {
  const unread = new Map(
    listed.flatMap(({ id, offset, isUnread }) => (isUnread ? [[offset, id] as const] : [])),
  )
  if (unread.size > 0)
    await reader.calls(partition, Math.min(...unread.keys()), ({ offset }, call) => {
      if (unread.has(offset) && call !== null && call !== 'cancel' && 'record' in call)
        messages.set(unread.get(offset)!, call.record)
      unread.delete(offset)
      return unread.size === 0 ? 'stop' : undefined
    })
  const missing = new Map(
    listed.filter(({ id }) => !messages.has(id)).map((each) => [messageKeyOf(each.id, each), each.id]),
  )
  if (missing.size === 0) return
  const stored = await reader.entries(SCHEDULE_STORES.messages, partition, (key) => missing.has(key))
  for (const [key, { value }] of stored) messages.set(missing.get(key)!, parseMessage(value!))
}

/** @param message undefined if it was sent or cancelled during the listing */
function toScheduledMessage(
  { id, dueMs, repeats, held }: Listed,
  message: StoredMessage | undefined,
): ScheduledMessage[] {
  if (message === undefined) return []
  const { key, value } = message
  const timing = repeats && extendTiming(repeats, message.headers)
  const everyMs = timing?.everyMs ?? null
  const { cron = null, timeZone = null } = (everyMs === null ? timing : undefined) ?? {}
  const headers = withoutScheduleHeaders(message.headers)
  const [owner, heldBy] = [principalOf(message), held?.reason ?? null]
  return [{ id: toText(id), dueAt: dueMs, cron, timeZone, everyMs, owner, heldBy, key, value, headers }]
}
