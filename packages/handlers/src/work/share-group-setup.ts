/** Prepares a share group before a worker joins it: checks the brokers, sets the group's configs, and finds its delivery limit. */
import { jobRetryTopic, messageOf, shellWord } from '@millrace/base'
import { BrokerError, delay, findCoordinator, isRetriable, MillraceError, versionOf } from '@millrace/client'
import type { Admin, Cluster, ConfigEntry, IsolationLevel, OffsetTarget } from '@millrace/client'
import { ErrorCode, errorInfo } from '@millrace/protocol'

export interface ShareGroupSetup {
  readonly cluster: Cluster
  readonly admin: Admin
  readonly group: string
  readonly topics: readonly string[]
  readonly from: 'earliest' | 'latest'
  readonly isolationLevel: IsolationLevel
  readonly signal: AbortSignal
}

export interface ShareGroupStart extends ShareGroupSetup {
  /** Whether to start the topics that the group has never read at their end. */
  readonly setsOffsets: boolean
}

export interface ShareGroupConfigs {
  /** As far as the configs show it. */
  readonly deliveryLimit: number
  readonly startsAtBeginning: boolean
}

type ConfigLookup = (name: string) => string | undefined

const OFFSET_RESET = 'share.auto.offset.reset'
const ISOLATION_LEVEL = 'share.isolation.level'
const DELIVERY_LIMIT = 'share.delivery.count.limit'
const KAFKA_DELIVERY_LIMIT = 5
const GROUP_RESOURCE_TYPE = 32
/** The first version of ShareFetch that can renew locks (KIP-1222) and limit the number of records (KIP-1206). */
const SHARE_FETCH_VERSION = 2
const CONFIG_POLL_MS = 50
const CONFIG_TIMEOUT_MS = 3000

/**
 * @returns whether the group does not exist yet
 * @throws MillraceError `UNSUPPORTED_VERSION` with the remedy; or a retriable error
 */
export async function requireShareGroups(setup: ShareGroupSetup): Promise<boolean> {
  const { cluster, group, signal } = setup
  try {
    return await cluster.retrying(
      `look for share group ${group}`,
      cluster.scope({ signal }),
      async (each) => {
        const link = await cluster.link(await findCoordinator(cluster, group, each), { signal: each })
        const limits = { timeoutMs: cluster.options.requestTimeoutMs, signal: each }
        const { groups } = await link.request('ShareGroupDescribe', { groupIds: [group] }, limits)
        if (
          groups[0]?.errorCode === ErrorCode.UNSUPPORTED_VERSION ||
          versionOf(link, 'ShareFetch') < SHARE_FETCH_VERSION
        )
          throw new BrokerError(ErrorCode.UNSUPPORTED_VERSION, `describe share group ${group}`)
        const errorCode = groups[0]?.errorCode ?? ErrorCode.NONE
        // A coordinator that is still loading can't tell whether the group exists.
        if (errorInfo(errorCode).retriable) throw new BrokerError(errorCode, `describe share group ${group}`)
        return errorCode === ErrorCode.GROUP_ID_NOT_FOUND
      },
    )
  } catch (error) {
    if (!(error instanceof MillraceError && error.code === 'UNSUPPORTED_VERSION')) throw error
    const text =
      'work needs share groups, which this cluster lacks. Apache Kafka needs version 4.2, and `kafka-features upgrade --feature share.version=1`. Or use run, which works on every broker'
    throw new MillraceError('UNSUPPORTED_VERSION', text, false, error)
  }
}

/**
 * A share group starts at the end of each partition by default, and delivers aborted records. So this sets both configs, unless
 * the group has its own values. It always sets `earliest`, and implements `from: 'latest'` with start offsets, because `latest` would
 * also skip the first records of every partition that is added later.
 *
 * @throws MillraceError `GROUP_AUTHORIZATION_FAILED` with the remedy; or a retriable error
 */
export async function configureShareGroup(
  setup: ShareGroupStart,
  isNew: boolean,
): Promise<ShareGroupConfigs> {
  const valueOf = await setMissingConfigs(setup)
  await waitForAllBrokers(setup, valueOf)
  const startsAtBeginning = valueOf(OFFSET_RESET) === 'earliest'
  if (isNew && startsAtBeginning) await skipLeftRetries(setup)
  if (setup.setsOffsets && startsAtBeginning) await startAtEnd(setup, isNew)
  const deliveryLimit = Number(valueOf(DELIVERY_LIMIT) ?? (await findBrokerDeliveryLimit(setup)))
  return { deliveryLimit, startsAtBeginning }
}

/**
 * Checks the configs again between the join and the first fetch, because a group without members can be deleted with them. Apache
 * Kafka fixes a start offset at the first fetch, but Millrace may have done so at the join.
 */
export async function confirmShareGroup(setup: ShareGroupSetup, isRetry: boolean): Promise<void> {
  const { cluster, group, from } = setup
  let wasMissing = false
  const valueOf = await setMissingConfigs(setup, (names) => {
    wasMissing = true
    const remedy =
      from === 'earliest' && names.includes(OFFSET_RESET)
        ? `. The group may have skipped the jobs that were waiting. To handle them, stop its workers and run \`millrace group reset-offsets ${shellWord(group)} --to earliest --execute\``
        : ''
    const text = `the config of group ${group} was removed while a worker was joining, and is set again${remedy}`
    cluster.warnings.warn(`work:removed:${group}`, text)
  })
  // An earlier attempt may have set them.
  if (wasMissing || isRetry) await waitForAllBrokers(setup, valueOf)
}

/** @param onMissing is called before the configs are set, because that can succeed without a response */
async function setMissingConfigs(
  setup: ShareGroupSetup,
  onMissing?: (names: string[]) => void,
): Promise<ConfigLookup> {
  const { cluster, admin, group, from, isolationLevel, signal } = setup
  const resource = { type: 'group', name: group } as const
  const wanted = { [OFFSET_RESET]: 'earliest', [ISOLATION_LEVEL]: isolationLevel }
  let configs: readonly ConfigEntry[]
  const set: Record<string, string> = {}
  try {
    configs = (await admin.describeConfigs([resource], { signal }))[0]!.configs
    for (const [name, value] of Object.entries(wanted)) {
      const entry = configs.find((each) => each.name === name)
      if (
        entry?.value === value ||
        (entry?.source === 'dynamic-group' && entry.value === 'latest' && from === 'latest')
      )
        continue
      if (entry?.source !== 'dynamic-group') set[name] = value
      else {
        const option = name === OFFSET_RESET ? 'from' : 'isolationLevel'
        const text = `share group ${group} has the config ${name}=${entry.value}, which overrides the option ${option} of work. Remove the config to use the option`
        cluster.warnings.warn(`work:config:${group}:${name}`, text)
      }
    }
    if (Object.keys(set).length > 0) {
      onMissing?.(Object.keys(set))
      await admin.alterConfigs([{ ...resource, set }], { signal })
    }
  } catch (error) {
    if (!(error instanceof BrokerError && error.code === 'GROUP_AUTHORIZATION_FAILED')) throw error
    const values = Object.entries(wanted).map((entry) => entry.join('='))
    const text = `work can't make sure that group ${group} skips no records: ${messageOf(error)}. Grant the ACLs of \`millrace acl add --consumer --worker\`. Or set ${values.join(' and ')} on the group, and allow only describe-configs`
    throw new MillraceError('GROUP_AUTHORIZATION_FAILED', text, false, error)
  }
  return (name) => set[name] ?? configs.find((each) => each.name === name)?.value ?? undefined
}

async function waitForAllBrokers(setup: ShareGroupSetup, valueOf: ConfigLookup): Promise<void> {
  await Promise.all(setup.cluster.metadata.brokers.map((broker) => waitForConfigs(setup, broker, valueOf)))
}

/** Kafka's brokers learn of a new config a moment later. A fetch before then would fix the start offset at the end of the log. */
async function waitForConfigs(
  setup: ShareGroupSetup,
  broker: Cluster['metadata']['brokers'][number],
  valueOf: ConfigLookup,
): Promise<void> {
  const { cluster, group, signal } = setup
  const names = [OFFSET_RESET, ISOLATION_LEVEL]
  const request = {
    resources: [{ resourceType: GROUP_RESOURCE_TYPE, resourceName: group, configurationKeys: names }],
  }
  const deadlineMs = cluster.env.clock.monoMs() + CONFIG_TIMEOUT_MS
  for (;;) {
    try {
      const { results } = await cluster.request(broker, 'DescribeConfigs', request, {
        signal,
        timeoutMs: CONFIG_TIMEOUT_MS,
      })
      const configs = results[0]?.configs ?? []
      if (names.every((name) => configs.find((each) => each.name === name)?.value === valueOf(name))) return
    } catch (error) {
      if (!isRetriable(error)) throw error
      if ((await findUnreadTopics(setup)).length === 0) return
      // The broker may only be slow. One that is down is soon no longer listed, and catches up before it leads a partition again.
      await cluster.refresh(setup.topics)
      const text = `broker ${broker.nodeId} may lack the group's configs: ${messageOf(error)}`
      throw new MillraceError('TIMEOUT', text, true, error)
    }
    if (cluster.env.clock.monoMs() >= deadlineMs)
      throw new MillraceError(
        'TIMEOUT',
        `broker ${broker.nodeId} does not have the group's configs yet`,
        true,
      )
    await delay(cluster.env.timers, CONFIG_POLL_MS, signal)
  }
}

async function findUnreadTopics({ admin, group, topics, signal }: ShareGroupSetup): Promise<string[]> {
  const offsets = await admin.listGroupOffsets(group, { type: 'share', signal })
  const read = new Set(offsets.map(({ topic }) => topic))
  return topics.filter((topic) => !read.has(topic))
}

/** A deleted group of the same name may have left its job retry topics. Most of their retries have long been finished. */
async function skipLeftRetries(setup: ShareGroupSetup): Promise<void> {
  const { cluster, admin, group, topics, signal } = setup
  const names = topics.map((topic) => jobRetryTopic(group, topic))
  const left = (await admin.listTopics({ signal })).filter(({ name }) => names.includes(name))
  const queries = left.flatMap(({ name: topic, partitions }) =>
    Array.from({ length: partitions }, (_, partition) => ({ topic, partition, at: 'latest' as const })),
  )
  if (queries.length === 0) return
  const ends = (await admin.listOffsets(queries, { signal })).filter(({ offset }) => offset > 0)
  // A worker has start offsets before it stores a retry. So if there are still none, no worker of the new group has stored these.
  if (ends.length === 0 || (await findUnreadTopics(setup)).length < topics.length) return
  try {
    await setStartOffsets(setup, ends, new Map(left.map(({ name, topicId }) => [name, topicId])))
  } catch (error) {
    // Another worker has joined meanwhile, after the same check.
    if (error instanceof BrokerError && error.code === 'NON_EMPTY_GROUP') return
    throw error
  }
  const text = `group ${group} is new, so it skips the retries that an earlier group has left in ${left.map(({ name }) => name).join(', ')}. To run them, reset the group's offsets in those topics`
  cluster.warnings.warn(`work:left:${group}`, text)
}

/** @param topicIds the ids from before the offsets were looked up @throws a retriable error if a topic has been recreated since */
async function setStartOffsets(
  { admin, group, signal }: ShareGroupSetup,
  offsets: readonly OffsetTarget[],
  topicIds: ReadonlyMap<string, string | undefined>,
): Promise<void> {
  const targets = offsets.map((each) => ({ ...each, topicId: topicIds.get(each.topic) }))
  try {
    await admin.alterGroupOffsets(group, targets, { type: 'share', signal })
  } catch (error) {
    const isRecreated = error instanceof MillraceError && error.code === 'INCONSISTENT_TOPIC_ID'
    throw isRecreated ? new MillraceError(error.code, error.message, true, error) : error
  }
}

/** Sets the start offsets of the existing topics that the group has never read. */
async function startAtEnd(setup: ShareGroupSetup, isNew: boolean): Promise<void> {
  const { cluster, admin, group, topics, isolationLevel, signal } = setup
  await cluster.refresh(topics)
  const queries = (await findUnreadTopics(setup)).flatMap((topic) =>
    (cluster.metadata.topic(topic)?.partitions ?? []).map(({ partition }) => ({
      topic,
      partition,
      at: 'latest' as const,
    })),
  )
  if (queries.length === 0) return
  try {
    const topicIds = new Map(topics.map((topic) => [topic, cluster.metadata.topic(topic)?.topicId]))
    const ends = await admin.listOffsets(queries, { isolationLevel, signal })
    await setStartOffsets(setup, ends, topicIds)
    for (const { topic } of ends.filter(({ offset }) => !isNew && offset > 0)) {
      const text = `group ${group} has no start offset in ${topic}, so from: 'latest' skips the jobs in it. If the topic was created while no worker ran, reset the group's offsets to handle them`
      cluster.warnings.warn(`work:from:${group}:${topic}`, text)
    }
  } catch (error) {
    if (!(error instanceof BrokerError && error.code === 'NON_EMPTY_GROUP')) throw error
    // Another worker that started at the same time may have set them.
    for (const topic of await findUnreadTopics(setup)) {
      const text = `group ${group} reads ${topic} from its beginning despite from: 'latest', because start offsets can't be set while the group has members`
      cluster.warnings.warn(`work:from:${group}:${topic}`, text)
    }
  }
}

/** Kafka 4.2 has the limit only as a broker config. */
async function findBrokerDeliveryLimit({
  cluster,
  admin,
  signal,
}: ShareGroupSetup): Promise<string | number> {
  const resource = { type: 'broker', name: String(cluster.metadata.brokers[0]!.nodeId) } as const
  try {
    const [described] = await admin.describeConfigs([resource], {
      names: [`group.${DELIVERY_LIMIT}`],
      signal,
    })
    return described!.configs[0]?.value ?? KAFKA_DELIVERY_LIMIT
  } catch (error) {
    // Applications are rarely allowed to read broker configs.
    if (error instanceof BrokerError && error.code === 'CLUSTER_AUTHORIZATION_FAILED')
      return KAFKA_DELIVERY_LIMIT
    throw error
  }
}
