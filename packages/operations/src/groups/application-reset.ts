/**
 * Plans and executes `group reset`, which deletes an application's changelog topics and committed offsets. It keeps late
 * records, because retention may have deleted them from the input.
 *
 * Invariant: checkpoints are deleted first and offsets last. After an interrupted reset, the application finds offsets without
 * checkpoints and fails to start, instead of running on partial state. Repeating the reset deletes the rest.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { plural, shellWord, storeOfTopic } from '@millrace/base'
import { partitionName } from '@millrace/client'
import type { Admin, TopicListing, TopicPartition } from '@millrace/client'
import { fetchApplication } from '../applications/application.ts'
import { claimsOf } from '../applications/topic-kinds.ts'
import { ignoreErrorCodes } from '../ignore-error-codes.ts'
import { OperationError } from '../operation-error.ts'

interface ChangelogTopic {
  readonly topic: string
  readonly partitions: number
  /** The topic's size, counting one replica per partition. Null if the brokers don't report it. */
  readonly sizeBytes: number | null
}

export interface ResetPlan {
  readonly group: string
  /** Whether the group exists. Its changelog topics can exist without it. */
  readonly exists: boolean
  readonly members: number
  /** The transactional ids under which former members have left a transaction unfinished. */
  readonly transactions: readonly string[]
  readonly topics: readonly ChangelogTopic[]
  /** The topic of late records, unless it is empty. It is not among `topics`, and is not deleted. */
  readonly keptTopics: readonly string[]
  /** Topics that are only named like its changelog topics. They are not deleted. */
  readonly namesakes: readonly string[]
  readonly offsets: readonly (TopicPartition & { readonly offset: number })[]
}

const UNFINISHED_STATES = ['Ongoing', 'PrepareCommit', 'PrepareAbort']
/**
 * Matches the random suffix that follows the group id in a transform's transactional id. Static members of a stateful run use
 * `-static-INSTANCE` instead.
 */
const ID_SUFFIX = /^-[0-9a-f]{24}$/
/** How long to wait, after fencing a producer, for its transaction markers to reach the group coordinator. */
const PENDING_WAIT_MS = 5000
const PENDING_POLL_MS = 100

/** Finds what a reset would delete, without changing anything. */
export async function planApplicationReset(admin: Admin, group: string): Promise<ResetPlan> {
  const [listed, transactions] = await Promise.all([admin.listTopics(), listOpenTransactions(admin, group)])
  const { type, memberCount, commits, namesakes } = await fetchApplication(admin, group, listed)
  const stores = listed.filter(({ name }) => storeOfTopic(group, name) !== null && !namesakes.includes(name))
  const late = stores.find(({ name }) => storeOfTopic(group, name) === '_late')
  const keptTopics = late !== undefined && !(await isEmpty(admin, late)) ? [late.name] : []
  return {
    group,
    exists: type !== null,
    members: memberCount,
    transactions,
    topics: await fetchTopicSizes(
      admin,
      stores.filter(({ name }) => !keptTopics.includes(name)),
    ),
    keptTopics,
    namesakes,
    offsets: commits.map(({ topic, partition, offset }) => ({ topic, partition, offset })),
  }
}

/**
 * Whether the plan deletes a checkpoint topic. If there is none, the topics in the plan may be ordinary topics whose names only
 * look like those of changelog topics.
 */
export function hasCheckpoints({ topics }: ResetPlan): boolean {
  return topics.some(({ topic }) => isCheckpointTopic(topic))
}

export function isCheckpointTopic(topic: string): boolean {
  return claimsOf(topic).some(({ kind }) => kind === 'checkpoint')
}

/** @throws OperationError NON_EMPTY_GROUP, UNSTABLE_OFFSET_COMMIT */
export async function resetApplication(admin: Admin, plan: ResetPlan, signal: AbortSignal): Promise<void> {
  await fenceApplication(admin, plan, signal)
  const names = plan.topics.map(({ topic }) => topic)
  await deleteStateTopics(admin, names.filter(isCheckpointTopic), signal)
  await deleteStateTopics(
    admin,
    names.filter((topic) => !isCheckpointTopic(topic)),
    signal,
  )
  signal.throwIfAborted()
  await ignoreErrorCodes(['GROUP_ID_NOT_FOUND'], admin.deleteGroups([plan.group]))
}

/** Makes sure that no member and no transaction can still commit. @throws OperationError NON_EMPTY_GROUP, UNSTABLE_OFFSET_COMMIT */
export async function fenceApplication(admin: Admin, plan: ResetPlan, signal: AbortSignal): Promise<void> {
  const { group, transactions } = plan
  if (plan.members > 0) throw nonEmptyGroupError(group, plan.members)
  if (transactions.length > 0) await admin.fenceProducers(transactions)
  await requireNoPendingOffsets(admin, plan, signal)
  const members = (await fetchMemberCount(admin, group)) ?? 0
  if (members > 0) throw nonEmptyGroupError(group, members)
}

/** Ignores the topics that are already gone. */
export async function deleteStateTopics(
  admin: Admin,
  topics: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  signal.throwIfAborted()
  if (topics.length > 0) await ignoreErrorCodes(['UNKNOWN_TOPIC_OR_PARTITION'], admin.deleteTopics(topics))
}

export function nonEmptyGroupError(
  group: string,
  members: number,
  done: 'reset' | 'restored' = 'reset',
): OperationError {
  return new OperationError(
    'NON_EMPTY_GROUP',
    `group ${group} has ${plural(members, 'member')}, so it can't be ${done}`,
    `Stop the application first. A member that was killed counts until its session ends: see \`millrace group describe ${shellWord(group)} --members\`.`,
  )
}

/** @returns null if there is no such group */
export async function fetchMemberCount(admin: Admin, group: string): Promise<number | null> {
  const described = await ignoreErrorCodes(['GROUP_ID_NOT_FOUND'], admin.describeGroups([group]))
  return described?.[0]!.members.length ?? null
}

async function listOpenTransactions(admin: Admin, group: string): Promise<string[]> {
  // Kafka before 3.0 can't list transactions. `requireNoPendingOffsets` still finds those with pending offsets.
  const listed = await ignoreErrorCodes(
    ['UNSUPPORTED_VERSION'],
    admin.listTransactions({ states: UNFINISHED_STATES }),
  )
  const ids = (listed ?? []).map(({ transactionalId }) => transactionalId)
  // The transactional ids of another group, such as one named `GROUP-static-pages`, can have this prefix too. So also check that
  // the transaction writes to one of this group's changelog topics.
  const named = ids.filter((id) => id.startsWith(`${group}-static-`))
  const ofStatic = (named.length === 0 ? [] : await admin.describeTransactions(named))
    .filter(({ partitions }) => partitions.some(({ topic }) => storeOfTopic(group, topic) !== null))
    .map(({ transactionalId }) => transactionalId)
  return [...ids.filter((id) => id.startsWith(group) && ID_SUFFIX.test(id.slice(group.length))), ...ofStatic]
}

async function isEmpty(admin: Admin, topic: TopicListing): Promise<boolean> {
  const listAt = (at: 'earliest' | 'latest') =>
    admin.listOffsets(
      topicPartitionsOf(topic).map((each) => ({ ...each, at })),
      { isolationLevel: 'read_uncommitted' },
    )
  const [starts, ends] = await Promise.all([listAt('earliest'), listAt('latest')])
  return ends.every(({ offset }, index) => offset === starts[index]!.offset)
}

async function fetchTopicSizes(admin: Admin, stores: readonly TopicListing[]): Promise<ChangelogTopic[]> {
  if (stores.length === 0) return []
  // Sizes are optional, because they need a cluster permission that the reset itself does not need.
  const described = await ignoreErrorCodes(
    ['CLUSTER_AUTHORIZATION_FAILED'],
    admin.describeReplicas(stores.map(({ name }) => name)),
  )
  const sizes = new Map<string, number>()
  for (const replica of described?.replicas ?? []) {
    const name = partitionName(replica)
    if (replica.sizeBytes !== null) sizes.set(name, Math.max(replica.sizeBytes, sizes.get(name) ?? 0))
  }
  return stores.map((listing) => {
    const known = topicPartitionsOf(listing).flatMap(
      (topicPartition) => sizes.get(partitionName(topicPartition)) ?? [],
    )
    const { name: topic, partitions } = listing
    const sizeBytes = known.length < partitions ? null : known.reduce((sum, bytes) => sum + bytes, 0)
    return { topic, partitions, sizeBytes }
  })
}

/**
 * Throws if an open transaction could still commit offsets after the reset. `fenceApplication` has already fenced the producers
 * in the plan. But the plan omits transactions that ACLs hide from the caller, and transactions that don't belong to a transform.
 */
async function requireNoPendingOffsets(admin: Admin, plan: ResetPlan, signal: AbortSignal): Promise<void> {
  const { group, offsets } = plan
  // Check the topics for which the group has committed offsets. If it has none, check all topics, because its first commit could
  // be pending for any of them.
  const read = new Set(offsets.map(({ topic }) => topic))
  const topicPartitions = (await admin.listTopics())
    .filter(({ name }) => read.size === 0 || read.has(name))
    .flatMap(topicPartitionsOf)
  for (let waitedMs = 0; topicPartitions.length > 0; waitedMs += PENDING_POLL_MS) {
    if ((await admin.findPendingOffsets(group, topicPartitions)).length === 0) return
    if (plan.transactions.length === 0 || waitedMs >= PENDING_WAIT_MS)
      throw new OperationError(
        'UNSTABLE_OFFSET_COMMIT',
        `an open transaction has offsets of group ${group}, so nothing was deleted`,
        'Repeat the command when it has timed out, or find it with `millrace transaction list` and abort it.',
      )
    await sleep(PENDING_POLL_MS, undefined, { signal })
  }
}

function topicPartitionsOf({ name: topic, partitions }: TopicListing): TopicPartition[] {
  return Array.from({ length: partitions }, (_, partition) => ({ topic, partition }))
}
