/** Finds out what the cluster shows of an application: its group, its inputs, and which topics are its own. */
import { storeOfTopic, targetOfScheduleTopic } from '@millrace/base'
import type { Admin, CommittedOffset, TopicListing } from '@millrace/client'
import { parseCommitMetadata } from '@millrace/protocol'
import { describeGroup } from '../describe-group.ts'
import { ignoreErrorCodes } from '../ignore-error-codes.ts'
import { claimsOf, fitsGroup, type GroupEvidence, type TopicClaim } from './topic-kinds.ts'

export interface Application extends GroupEvidence {
  readonly group: string
  readonly memberCount: number
  /** The topics that members subscribe to or own partitions of. */
  readonly subscribed: ReadonlySet<string>
  readonly commits: readonly CommittedOffset[]
  /** The topics that it reads, without its own. */
  readonly inputs: readonly string[]
  /** Its own topics that exist and are visible. */
  readonly topics: readonly TopicClaim[]
  /** Topics that are only named like its changelog topics. */
  readonly namesakes: readonly string[]
  /** The changelog topics of stores that a deploy has removed. They are kept for a rollback. */
  readonly removedStores: readonly string[]
  /** Set for a scheduler: the topic that it sends to. */
  readonly target: string | null
}

type Commit = Pick<CommittedOffset, 'metadata'>

/** The `segment.bytes` with which runs create their changelog topics. Those of older pipelines have the second value. */
const CHANGELOG_SEGMENT_BYTES = [32 * 1024 * 1024, 32 * 1024 * 1024 + 2]

/** @throws MillraceError, for example if ACLs hide the group */
export async function fetchApplication(
  admin: Admin,
  group: string,
  listed: readonly TopicListing[],
): Promise<Application> {
  const described = await ignoreErrorCodes(['GROUP_ID_NOT_FOUND'], describeGroup(admin, group))
  const type = described?.type ?? null
  const members = described?.members ?? []
  const offsets =
    type === null
      ? []
      : await admin.listGroupOffsets(group, { type, includeNegative: type === 'share', includeExpired: true })
  const claims = listed.flatMap(({ name }) => claimsOf(name)).filter((claim) => claim.group === group)
  const hasState = claims.some(({ kind }) => kind === 'checkpoint') || namesCheckpoint(offsets)
  const doubtful = claims.map(({ topic }) => topic).filter((topic) => !isKnownStore(group, topic, offsets))
  const checkpoints = claims.flatMap(({ kind, topic }) => (kind === 'checkpoint' ? topic : []))
  const configs = await fetchChangelogConfigs(
    admin,
    doubtful.length === 0 ? [] : [...doubtful, ...checkpoints],
  )
  const isCreated = (topic: string): boolean => configs.get(topic)?.isCreated ?? hasState
  // Without statistics, as after a reset of the offsets, any compacted topic may be a store that a user has created for the run.
  const isUndecided = hasState && storeNamesOf(offsets) === null
  const mayBeStore = (topic: string): boolean =>
    isUndecided && (configs.get(topic)?.isCompacted === true || !checkpoints.some(isCreated))
  const namesakes = doubtful.filter((topic) => !isCreated(topic) && !mayBeStore(topic))
  const subscribed = new Set(
    members.flatMap(({ topics = [], partitions }) => [...topics, ...partitions.map(({ topic }) => topic)]),
  )
  const read = new Set([...offsets.map(({ topic }) => topic), ...subscribed])
  return {
    ...{ group, type, hasState, subscribed, namesakes },
    memberCount: members.length,
    commits: offsets.filter(({ offset }) => offset >= 0),
    inputs: [...read].filter((topic) => claimsOf(topic).every((claim) => claim.group !== group)),
    topics: claims.filter(
      (claim) => fitsGroup(claim, { type, hasState }) && !namesakes.includes(claim.topic),
    ),
    removedStores: isUndecided ? [] : doubtful.filter(isCreated),
    target: targetOfScheduleTopic(group),
  }
}

/** Whether any of the commits belongs to a stateful run. */
function namesCheckpoint(commits: readonly Commit[]): boolean {
  return commits.some(({ metadata }) => {
    const { checkpoint, statistics } = parseCommitMetadata(metadata)
    return checkpoint !== undefined || statistics !== undefined
  })
}

/** The stores that the commits' statistics list; null if none has statistics. */
export function storeNamesOf(commits: readonly Commit[]): string[] | null {
  const all = commits
    .flatMap(({ metadata }) => parseCommitMetadata(metadata).statistics ?? [])
    // A task that is restoring may not know its stores yet.
    .filter(({ stores, restorePercent }) => stores.length > 0 || restorePercent === null)
  return all.length === 0 ? null : all.flatMap(({ stores }) => stores.map(({ name }) => name))
}

/** False for a topic `store.GROUP.NAME` whose name a user could have chosen, and that the group's commits don't list. */
export function isKnownStore(group: string, topic: string, commits: readonly Commit[]): boolean {
  const store = storeOfTopic(group, topic)
  return store === null || store.startsWith('_') || storeNamesOf(commits)?.includes(store) === true
}

/** @returns nothing if ACLs hide the configs. `isCreated` tells whether they are those that a run gives its topics. */
async function fetchChangelogConfigs(
  admin: Admin,
  topics: readonly string[],
): Promise<Map<string, { isCreated: boolean; isCompacted: boolean }>> {
  if (topics.length === 0) return new Map()
  const described = await ignoreErrorCodes(
    ['TOPIC_AUTHORIZATION_FAILED', 'UNKNOWN_TOPIC_OR_PARTITION'],
    admin.describeConfigs(
      topics.map((name) => ({ type: 'topic', name })),
      { names: ['segment.bytes', 'cleanup.policy'] },
    ),
  )
  return new Map(
    described?.map(({ name, configs }) => {
      const values = new Map(configs.map((entry) => [entry.name, entry]))
      const { source, value } = values.get('segment.bytes') ?? {}
      const isCreated = source === 'dynamic-topic' && CHANGELOG_SEGMENT_BYTES.includes(Number(value))
      return [name, { isCreated, isCompacted: values.get('cleanup.policy')?.value === 'compact' }]
    }),
  )
}
