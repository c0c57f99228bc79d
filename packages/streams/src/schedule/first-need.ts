/**
 * Waits until a topic needs its first scheduler. A scheduler costs four state topics, a group and transactions. A few calls that are
 * not due soon are just as safe in the schedule topic, for as long as it has no retention.
 */
import {
  callWaitsUntilMs,
  getOrInsert,
  SCHEDULE_CALL_HEADER,
  SCHEDULE_PARTITIONS,
  scheduleTopicOf,
  WAITING_CALLS_MAX,
} from '@millrace/base'
import type { TimerId } from '@millrace/base'
import { delay, listOffsets } from '@millrace/client'
import type { DeadLetterHost } from '@millrace/handlers'
import { describeLimits } from '@millrace/producer-client/scheduling'
import { OffsetOutOfRangeError } from '@millrace/reader'

/** A scheduler starts this long before the first message is due. */
const LEAD_MS = 60_000
/** The wall clock is read this often, because it may jump. */
const CLOCK_CHECK_MS = 5000
const RETENTION_CHECK_MS = 300_000
const FETCH_WAIT_MS = 10_000
const FOLLOWED_TOPICS_MAX = 10_000

const offsetsByProcess = new WeakMap<object, Map<string, number[]>>()

/** How far this process has followed each partition of a schedule topic. No other process can know that, because nothing is stored. */
export function followedOffsets({ options }: Pick<DeadLetterHost, 'options'>, topicId: string): number[] {
  const byTopic = getOrInsert(
    offsetsByProcess,
    options.sharing?.process ?? options,
    () => new Map<string, number[]>(),
  )
  if (byTopic.size >= FOLLOWED_TOPICS_MAX && !byTopic.has(topicId))
    byTopic.delete(byTopic.keys().next().value!)
  return getOrInsert(byTopic, topicId, () => [])
}

/** Follows the schedule topic without a group. @throws the signal's reason, or a reader's error */
export async function waitForFirstNeed(
  host: DeadLetterHost,
  target: string,
  signal: AbortSignal,
): Promise<void> {
  const topic = scheduleTopicOf(target)
  if (await hasDeletedCalls(host, topic, signal)) return
  const ended = new AbortController()
  const waiting = AbortSignal.any([signal, ended.signal])
  try {
    await Promise.race([followCalls(host, topic, waiting), waitForRetention(host, topic, waiting)])
  } finally {
    ended.abort()
  }
}

/** Resolves if the topic's configs let the broker delete calls, which only a scheduler's state then keeps. */
async function waitForRetention(
  { cluster }: DeadLetterHost,
  topic: string,
  signal: AbortSignal,
): Promise<void> {
  while ((await describeLimits(cluster, topic, cluster.scope({ signal }))).retentionProblem === null)
    await delay(cluster.env.timers, RETENTION_CHECK_MS, signal)
}

/** Resolves when a call is due soon, or too many are waiting. */
async function followCalls(host: DeadLetterHost, topic: string, signal: AbortSignal): Promise<void> {
  const { cluster } = host
  const { clock, timers } = cluster.env
  const needed = new AbortController()
  const calls = { count: 0, bytes: 0, firstDueMs: Infinity, lastStoredMs: -Infinity }
  const check = (): void => {
    const isDueSoon = calls.firstDueMs - Math.max(clock.wallMs(), calls.lastStoredMs) <= LEAD_MS
    const isPiledUp = calls.count >= WAITING_CALLS_MAX.count || calls.bytes >= WAITING_CALLS_MAX.bytes
    // A simulation that skips time would jump over the lead.
    if (isDueSoon || isPiledUp || clock.isFastForwarded === true) needed.abort()
  }
  let timer: TimerId | null = null
  const tick = (): void => {
    timer = timers.after(CLOCK_CHECK_MS, tick)
    check()
  }
  try {
    tick()
    await using reader = host.read(
      topic,
      { from: 'earliest', tracing: false, signal: AbortSignal.any([signal, needed.signal]) },
      {
        // An open transaction must not hide later calls.
        isolationLevel: 'read_uncommitted',
        offsetReset: 'error',
        minBytes: 1,
        maxWaitMs: Math.min(FETCH_WAIT_MS, Math.floor(cluster.options.requestTimeoutMs / 2)),
      },
    )
    for await (const message of reader) {
      const { key, value, headers, timestamp } = message
      calls.count++
      for (const part of [key, value, ...headers.map((each) => each.value)]) calls.bytes += part?.length ?? 0
      calls.lastStoredMs = timestamp
      // Any client may have written this header, and `message.header` throws if it is not UTF-8.
      const call = headers.find((each) => each.key === SCHEDULE_CALL_HEADER)?.value?.toString()
      const dueMs = callWaitsUntilMs(call, timestamp)
      calls.firstDueMs = Math.min(calls.firstDueMs, dueMs)
      check()
      if (!needed.signal.aborted)
        followedOffsets(host, cluster.metadata.topic(topic)?.topicId ?? '')[message.partition] =
          message.offset + 1
    }
  } catch (error) {
    // An offset is out of range if another process's scheduler has deleted calls.
    if (!needed.signal.aborted && !(error instanceof OffsetOutOfRangeError)) throw error
  } finally {
    timers.cancel(timer!)
  }
}

/** Only a scheduler deletes calls, so it has stored them, even if its topics are not listed yet or are lost. */
async function hasDeletedCalls(
  { cluster }: DeadLetterHost,
  topic: string,
  signal: AbortSignal,
): Promise<boolean> {
  const scope = cluster.scope({ signal })
  const { partitions } = await cluster.topic(topic, scope)
  const queries = partitions
    .slice(0, SCHEDULE_PARTITIONS)
    .map((_, partition) => ({ topic, partition, at: 'earliest' as const }))
  return (await listOffsets(cluster, queries, scope)).some(({ offset }) => offset > 0)
}
