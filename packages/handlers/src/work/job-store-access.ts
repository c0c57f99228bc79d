/**
 * Finds out whether a worker may store jobs, without creating anything. A worker that stored a retry which no scheduler may send, or no
 * worker may read, would stall it. Brokers check ACLs before they look for a resource, so requests about missing ones tell.
 */
import { changelogTopicOf, jobRetryTopic, messageOf, queueControlTopic } from '@millrace/base'
import { SCHEDULE_STORES, scheduleTopicOf, shellWord } from '@millrace/base'
import { BrokerError, findCoordinator, isRetriable, PartialFailureError } from '@millrace/client'
import type { Admin, Cluster } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import { deadLetterTopic, topicNameProblem } from '../failures/topic-names.ts'
import { mayWriteTopic } from '../run/retry-topic-watch.ts'

export interface AccessCheck {
  readonly cluster: Cluster
  readonly admin: Admin
  readonly group: string
  readonly topics: readonly string[]
  /** The worker's `retry.GROUP.DELAY` topics. */
  readonly delayTopics: readonly string[]
  /** The topics that exist. */
  readonly existing: readonly string[]
  readonly signal: AbortSignal
}

/** Only the controller can tell whether a topic may be created, and a worker must be able to start without one. */
const VALIDATION_TIMEOUT_MS = 3000

/** @returns why the worker can't store jobs, with the remedy; null if it can @throws a retriable error */
export async function findJobStoreProblem(check: AccessCheck): Promise<string | null> {
  const { group, topics, delayTopics } = check
  const retryTopics = topics.map((topic) => jobRetryTopic(group, topic))
  const schedulers = retryTopics.map(scheduleTopicOf)
  const stores = [...Object.values(SCHEDULE_STORES), '_checkpoint']
  const changelogs = schedulers.flatMap((name) => stores.map((store) => changelogTopicOf(name, store)))
  const names = [...retryTopics, queueControlTopic(group), ...schedulers, ...changelogs, ...delayTopics]
  const invalid = [...names, ...schedulers.map(deadLetterTopic)].find(
    (name) => topicNameProblem(name) !== null,
  )
  if (invalid !== undefined)
    return `${invalid} ${topicNameProblem(invalid)}. Shorten the name of the group or the topic`
  const denied =
    (await findUnreadableTopic(check, names)) ??
    (await findUnwritableTopic(check, names)) ??
    (await findDeniedScheduler(check, schedulers))
  if (denied === null) return null
  return `${denied}. Grant that with \`millrace acl add USER --consumer --worker --topic ${topics.map(shellWord).join(' --topic ')} --group ${shellWord(group)}\`, and restart the worker`
}

async function findUnreadableTopic(
  { cluster, signal }: AccessCheck,
  names: readonly string[],
): Promise<string | null> {
  const request = { topics: names.map((name) => ({ name, partitionIndexes: [0] })) }
  const { topics } = await cluster.requestAny('DescribeProducers', request, { signal })
  const denied = topics.find(
    ({ partitions }) => partitions[0]?.errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  )
  return denied === undefined ? null : `it may not read topic ${denied.name}`
}

async function findUnwritableTopic(check: AccessCheck, names: readonly string[]): Promise<string | null> {
  const { cluster, admin, existing, signal } = check
  for (const name of names.filter((each) => existing.includes(each)))
    if (!(await mayWriteTopic(cluster, name, signal))) return `it may not write to topic ${name}`
  const missing = names.filter((name) => !existing.includes(name)).map((name) => ({ name, partitions: 1 }))
  if (missing.length === 0) return null
  try {
    await admin.createTopics(missing, {
      validateOnly: true,
      ifNotExists: true,
      timeoutMs: VALIDATION_TIMEOUT_MS,
      signal,
    })
    return null
  } catch (error) {
    signal.throwIfAborted()
    const causes = error instanceof PartialFailureError ? [...error.failures.values()] : [error]
    const denial = causes.find(
      (cause) => cause instanceof BrokerError && /AUTHORIZATION_FAILED|POLICY_VIOLATION/.test(cause.code),
    )
    // Any other problem is reported when the topic is needed.
    return denial === undefined ? null : `it may not create its topics: ${messageOf(denial)}`
  }
}

async function findDeniedScheduler(
  { cluster, signal }: AccessCheck,
  groups: readonly string[],
): Promise<string | null> {
  const request = { transactionalIds: groups.map((group) => `${group}-check`) }
  const { transactionStates } = await cluster.requestAny('DescribeTransactions', request, { signal })
  const denied = transactionStates.findIndex(
    ({ errorCode }) => errorCode === ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
  )
  if (denied >= 0) return `it may not use the transactional ids ${groups[denied]}-*`
  for (const group of groups) {
    try {
      await findCoordinator(cluster, group, signal)
    } catch (error) {
      if (!(error instanceof BrokerError)) throw error
      // A broker that has no coordinator for the group has allowed the request.
      if (!isRetriable(error)) return `it may not join group ${group}`
    }
  }
  return null
}
