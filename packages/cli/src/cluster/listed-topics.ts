/** Fetches what `topic list` shows. Only the names are required: an outage or a missing permission leaves the rest unknown. */
import { MillraceError, type TopicListing } from '@millrace/client'
import { claimsOf, findTopicOwners, type TopicKind } from '@millrace/operations/applications'
import { brokerList } from '@millrace/operations/phrases'
import { withCluster } from '../connection/client-session.ts'
import type { ConnectionOptions } from '../options/options.ts'

export interface ListedTopic extends TopicListing {
  /** The lowest among the partitions, because one that is being reassigned has more replicas. Null if unknown. */
  readonly replicationFactor: number | null
  /** The bytes of all replicas on the disks of the brokers that responded. Null if unknown. */
  readonly sizeBytes: number | null
  /** The group of the application that has this topic for its own use, or null. */
  readonly application: string | null
  readonly kind: TopicKind | null
}

/** Sizes and groups need a response from every broker. One that hangs must not hold up the names for long. */
const DETAILS_TIMEOUT_MS = 3000

/** @param onNote is told why details are missing @throws CliError */
export function fetchListedTopics(
  options: ConnectionOptions,
  onNote: (note: string) => void,
): Promise<ListedTopic[]> {
  const call = { timeoutMs: Math.min(options.timeout, DETAILS_TIMEOUT_MS) }
  const optional = <Result>(what: string, result: Promise<Result>): Promise<Result | null> =>
    result.catch((error: unknown) => {
      if (!(error instanceof MillraceError)) throw error
      onNote(`${what} are unknown: ${error.message}`)
      return null
    })
  return withCluster(options, async (cluster, admin) => {
    const topics = await admin.listTopics()
    if (topics.length === 0) return []
    const names = topics.map(({ name }) => name)
    const mayHaveOwners = names.some((name) => claimsOf(name).length > 0)
    const [described, groups] = await Promise.all([
      optional('the sizes', admin.describeReplicas(null, call)),
      mayHaveOwners
        ? optional('the applications', admin.listGroups({ ...call, includeExpired: true }))
        : null,
      optional(
        'the replication factors',
        cluster.retrying('fetch metadata', cluster.scope(call), () => cluster.refresh(names)),
      ),
    ])
    // A fenced broker is not asked, so it is not among the unreachable ones.
    const live = new Set(cluster.metadata.brokers.map(({ nodeId }) => nodeId))
    const down = names
      .flatMap((name) => cluster.metadata.topic(name)?.partitions ?? [])
      .flatMap(({ replicas }) => replicas.filter((id) => !live.has(id)))
    const missing = [...new Set([...(described?.unreachable ?? []), ...down])]
    if (described !== null && missing.length > 0)
      onNote(`the sizes lack the replicas of ${brokerList(missing)}`)
    const sizes = new Map<string, number>()
    for (const { topic, sizeBytes } of described?.replicas ?? [])
      if (sizeBytes !== null) sizes.set(topic, (sizes.get(topic) ?? 0) + sizeBytes)
    const owners = findTopicOwners(names, groups ?? [])
    return topics.map((topic) => {
      const counts =
        cluster.metadata.topic(topic.name)?.partitions.map(({ replicas }) => replicas.length) ?? []
      return {
        ...topic,
        replicationFactor: counts.length === 0 ? null : counts.reduce((one, other) => Math.min(one, other)),
        sizeBytes: sizes.get(topic.name) ?? null,
        ...(owners.get(topic.name) ?? { application: null, kind: null }),
      }
    })
  })
}
