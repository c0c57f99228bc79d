/** Finds and cancels scheduled messages across topics, and points to the recurring schedules of a user who has lost access. */
import {
  escapeControls,
  mapConcurrent,
  messageOf,
  plural,
  shellWord,
  targetOfScheduleTopic,
} from '@millrace/base'
import type { Acl, CallOptions } from '@millrace/client'
import type { Consumer, ScheduledMessages } from '@millrace/consumer-client'
import { withAdmin } from '../connection/client-session.ts'
import { withConsumer } from '../connection/consumer-session.ts'
import type { ConnectionOptions } from '../options/options.ts'
import type { Output } from '../terminal/output.ts'

export interface ScheduleContext {
  readonly options: ConnectionOptions
  readonly output: Output
  readonly signal: AbortSignal
}

export interface OwnedSchedule {
  readonly owner: string
  readonly topic: string
  readonly id: string
}

const MESSAGES_MAX = 10_000
const CONCURRENT_TOPICS = 4
const NAMED_SCHEDULES_MAX = 20

/**
 * Visits one topic, or all whose schedule topic the user can see. A topic that fails does not keep the others from being visited.
 * @returns the results, and a function that throws the first error, if any. Further errors are printed as warnings
 */
export async function visitSchedules<Result>(
  { options, output, signal }: ScheduleContext,
  topic: string | undefined,
  visit: (scheduled: ScheduledMessages, call: CallOptions) => Promise<Result[]>,
): Promise<{ results: Result[]; rethrow: () => void }> {
  const call = { signal, timeoutMs: options.timeout }
  const listed = topic === undefined ? await withAdmin(options, (admin) => admin.listTopics(call)) : []
  const topics =
    topic === undefined ? listed.flatMap(({ name }) => targetOfScheduleTopic(name) ?? []) : [topic]
  const results: Result[][] = topics.map(() => [])
  const errors: unknown[] = []
  const visitAll = async (consumer: Consumer): Promise<void> => {
    await mapConcurrent([...topics.entries()], CONCURRENT_TOPICS, async ([index, name]) => {
      try {
        results[index] = await visit(consumer.scheduled(name), call)
      } catch (error) {
        if (errors.push(error) > 1 && !signal.aborted) output.warn(`topic ${name}: ${messageOf(error)}`)
      }
    })
    if (errors.length > 0) throw errors[0]
  }
  // The session turns the first error into that of a command.
  const [outcome] = await Promise.allSettled(topics.length === 0 ? [] : [withConsumer(options, visitAll)])
  return {
    results: results.flat(),
    rethrow() {
      if (outcome?.status === 'rejected') throw outcome.reason
    },
  }
}

/** Cancels the recurring schedules of these principals. Their single messages may be others' jobs that a worker retries. */
export function cancelSchedulesOf(
  context: ScheduleContext,
  owners: readonly string[],
  {
    topic,
    includeSingle,
  }: { readonly topic?: string | undefined; readonly includeSingle?: boolean | undefined } = {},
): ReturnType<typeof visitSchedules<OwnedSchedule>> {
  return visitSchedules(context, topic, async (scheduled, call) => {
    const cancelled: OwnedSchedule[] = []
    for (const owner of owners)
      for (const id of await scheduled.cancelByOwner(owner, { ...call, includeSingle }))
        cancelled.push({ owner, topic: scheduled.topic, id })
    return cancelled
  })
}

export function formatCancelled(cancelled: readonly OwnedSchedule[]): string[] {
  return cancelled.map(({ owner, topic, id }) => escapeControls(`cancelled ${id} for ${topic}, of ${owner}`))
}

/**
 * Lists the principals' recurring schedules on standard error, with the commands that cancel them. It only warns if it can't read
 * them, because the caller's change has succeeded.
 * @param consequence says what becomes of them, as a sentence without its full stop
 */
export async function pointToSchedules(
  context: ScheduleContext,
  owners: readonly string[],
  consequence: string,
): Promise<OwnedSchedule[]> {
  const { output, signal } = context
  let found: OwnedSchedule[] = []
  try {
    const { results, rethrow } = await visitSchedules(context, undefined, async (scheduled, call) => {
      const owned: OwnedSchedule[] = []
      for (const owner of owners)
        for (const { id } of await scheduled.list({ ...call, owner, recurring: true, limit: MESSAGES_MAX }))
          owned.push({ owner, topic: scheduled.topic, id })
      return owned
    })
    found = results
    rethrow()
  } catch (error) {
    signal.throwIfAborted()
    output.warn([
      `can't look for all recurring schedules: ${messageOf(error)}`,
      ...owners.map((owner) => `See: millrace schedule list --owner ${shellWord(owner)}`),
    ])
  }
  for (const [owner, owned] of Map.groupBy(found, (each) => each.owner))
    output.info([
      `${owner} has ${plural(owned.length, 'recurring schedule')}. ${consequence}:`,
      ...owned.slice(0, NAMED_SCHEDULES_MAX).map(({ topic, id }) => `  ${topic}  ${id}`),
      `To see them: millrace schedule list --owner ${shellWord(owner)} --recurring`,
      `To cancel them: millrace schedule cancel --owner ${shellWord(owner)}`,
    ])
  return found
}

/** Points to the schedules of the users who have lost an ACL that let them write to a topic. */
export async function pointToRevokedSchedules(
  context: ScheduleContext,
  deleted: readonly Acl[],
): Promise<void> {
  const writers = deleted.flatMap(({ principal, permission, resourceType, operation }) =>
    permission === 'allow' && resourceType === 'topic' && ['write', 'all'].includes(operation)
      ? principal
      : [],
  )
  const owners = [...new Set(writers)].filter((principal) => principal !== 'User:*')
  if (owners.length > 0 && context.output.format === 'text')
    await pointToSchedules(context, owners, 'Schedulers pause those whose topic it may no longer write to')
}
