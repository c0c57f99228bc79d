/** Finds the topics that are useless once a group is deleted. Its dead letters, their redrive progress and its state are not. */
import { scheduleTopicOf } from '@millrace/base'
import { type Admin, MillraceError } from '@millrace/client'
import { type Application, fetchApplication } from './application.ts'
import { claimsOf, isState, type TopicClaim } from './topic-kinds.ts'

/**
 * The retry topics, the control topic of a queue, and the topics that hold its retries until they are due. Call it before the
 * group is deleted.
 * @throws MillraceError
 */
export async function findRetryTopics(admin: Admin, group: string): Promise<string[]> {
  const listed = await admin.listTopics()
  const application = await fetchApplication(admin, group, listed)
  const own: TopicClaim[] = []
  for (const claim of application.topics) {
    const isForRetries = claim.kind === 'retry' || claim.kind === 'job-retries' || claim.kind === 'control'
    if (isForRetries && !(await mayBeOfNeighbor(admin, application, claim))) own.push(claim)
  }
  const schedulers = own.flatMap(({ kind, topic }) => (kind === 'job-retries' ? scheduleTopicOf(topic) : []))
  const ofSchedulers = listed
    .flatMap(({ name }) => claimsOf(name))
    .filter((claim) => schedulers.includes(claim.group) && (isState(claim) || claim.kind === 'schedule'))
  return [...own, ...ofSchedulers].map(({ topic }) => topic).sort()
}

/** @throws MillraceError, for example if ACLs hide the group */
export async function groupExists(admin: Admin, group: string): Promise<boolean> {
  return (await fetchApplication(admin, group, [])).type !== null
}

/** `retry.pay.jobs.5000` fits both `pay` and `pay.jobs`. Such a topic is the group's only if it reads it, and the other is gone. */
async function mayBeOfNeighbor(
  admin: Admin,
  { group, commits }: Application,
  { topic }: TopicClaim,
): Promise<boolean> {
  const neighbors = claimsOf(topic).filter((claim) => claim.group !== group)
  if (neighbors.length === 0) return false
  if (!commits.some((commit) => commit.topic === topic)) return true
  try {
    return (await Promise.all(neighbors.map((claim) => groupExists(admin, claim.group)))).includes(true)
  } catch (error) {
    // A group that this user may not describe may exist.
    if (error instanceof MillraceError) return true
    throw error
  }
}
