/**
 * Sets and clears reassignment throttles (KIP-73) as Kafka's tool does. Each broker involved gets a rate. Each topic
 * gets two lists of throttled replicas: the current ones as leaders, and the new ones as followers.
 *
 * Owns: these configs. Must not know: how moves are carried out.
 * Invariants: a topic's lists only grow while any of its partitions moves; rates are removed only when nothing in the
 * cluster moves.
 */
import {
  type Admin,
  BrokerError,
  ConfigError,
  type ConfigAlteration,
  type OngoingReassignment,
  partitionName,
} from '@millrace/client'
import type { Reassignment } from './reassignment-file.ts'

export type ThrottleAdmin = Pick<
  Admin,
  | 'describeTopics'
  | 'listTopics'
  | 'listBrokers'
  | 'listPartitionReassignments'
  | 'describeConfigs'
  | 'alterConfigs'
>

export interface ClearedThrottles {
  /** Topics that had their lists of throttled replicas removed. */
  readonly topics: readonly string[]
  /** Brokers that had their throttle rates removed. */
  readonly brokers: readonly number[]
  /**
   * Number of partitions that are still moving in the whole cluster. While it is above 0, brokers keep their throttle
   * rates, and topics with a moving partition keep their lists of throttled replicas.
   */
  readonly moving: number
}

const LEADER_LIST = 'leader.replication.throttled.replicas'
const FOLLOWER_LIST = 'follower.replication.throttled.replicas'
const RATES = ['leader.replication.throttled.rate', 'follower.replication.throttled.rate']
const ALL = '*'
/** The cluster refuses config values that are longer than this. */
const VALUE_LENGTH_MAX = 32_767

interface TopicLists {
  readonly leaders: Set<string>
  readonly followers: Set<string>
}

/**
 * Throttles new or ongoing moves; call it before starting them. A second call changes the rate.
 * @returns the throttled brokers
 */
export async function setThrottles(
  admin: ThrottleAdmin,
  moves: readonly Reassignment[],
  bytesPerSecond: number,
): Promise<number[]> {
  const { lists, brokers } = await throttledBy(admin, moves)
  if (brokers.size === 0) return []
  const before = await topicLists(admin, [...lists.keys()])
  const rate = Object.fromEntries(RATES.map((name) => [name, String(bytesPerSecond)]))
  const ofTopics = [...lists].map(([name, { leaders, followers }]): ConfigAlteration => {
    const now = before.get(name)
    const set = {
      [LEADER_LIST]: extended(now?.get(LEADER_LIST), leaders),
      [FOLLOWER_LIST]: extended(now?.get(FOLLOWER_LIST), followers),
    }
    return { type: 'topic', name, set }
  })
  await admin.alterConfigs(ofTopics)
  for (const id of brokers) await alterRates(admin, id, { set: rate })
  return [...brokers].toSorted((a, b) => a - b)
}

/**
 * Removes the throttles of those `topics` that have no moving partitions. If nothing moves at all, it also removes the
 * rates of all brokers, even rates that were set elsewhere.
 * @param topics null for all topics
 */
export async function clearThrottles(
  admin: ThrottleAdmin,
  topics: readonly string[] | null,
): Promise<ClearedThrottles> {
  const ongoing = await admin.listPartitionReassignments()
  const moving = new Set(ongoing.map(({ topic }) => topic))
  const names = topics ?? (await admin.listTopics()).map(({ name }) => name)
  const lists = await topicLists(
    admin,
    [...new Set(names)].filter((name) => !moving.has(name)),
  )
  const listed = [...lists].filter(([, entries]) => entries.size > 0)
  const ofTopics = listed.map(([name, entries]): ConfigAlteration => ({
    type: 'topic',
    name,
    remove: [...entries.keys()],
  }))
  const { rated, silent } = ongoing.length > 0 ? { rated: [], silent: [] } : await ratedBrokers(admin)
  if (ofTopics.length > 0) await admin.alterConfigs(ofTopics)
  for (const id of [...rated, ...silent]) await alterRates(admin, id, { remove: RATES })
  return { topics: listed.map(([name]) => name), brokers: rated, moving: ongoing.length }
}

/** The replicas and brokers that these moves involve. */
async function throttledBy(
  admin: ThrottleAdmin,
  moves: readonly Reassignment[],
): Promise<{ lists: Map<string, TopicLists>; brokers: Set<number> }> {
  const names = [...new Set(moves.map(({ topic }) => topic))]
  const topics = new Map((await admin.describeTopics(names)).map((topic) => [topic.name, topic]))
  const coming = addingReplicas(await admin.listPartitionReassignments(moves))
  const lists = new Map<string, TopicLists>()
  const brokers = new Set<number>()
  for (const { topic, partition, replicas } of moves) {
    const assigned: readonly number[] = topics.get(topic)?.partitions[partition]?.replicas ?? []
    const underWay = coming.get(partitionName({ topic, partition })) ?? []
    const having = assigned.filter((id) => !underWay.includes(id))
    const getting = replicas.filter((id) => !having.includes(id))
    if (getting.length === 0) continue
    const { leaders, followers } = lists.get(topic) ?? { leaders: new Set<string>(), followers: new Set() }
    lists.set(topic, { leaders, followers })
    for (const id of having) leaders.add(`${partition}:${id}`)
    for (const id of getting) followers.add(`${partition}:${id}`)
    for (const id of [...having, ...getting]) brokers.add(id)
  }
  return { lists, brokers }
}

function addingReplicas(ongoing: readonly OngoingReassignment[]): Map<string, readonly number[]> {
  return new Map(ongoing.map((move) => [partitionName(move), move.addingReplicas]))
}

/** The throttle lists that are set on each topic itself. */
async function topicLists(
  admin: ThrottleAdmin,
  topics: readonly string[],
): Promise<Map<string, Map<string, string>>> {
  if (topics.length === 0) return new Map()
  const resources = topics.map((name) => ({ type: 'topic' as const, name }))
  const described = await admin.describeConfigs(resources, { names: [LEADER_LIST, FOLLOWER_LIST] })
  return new Map(
    described.map(({ name, configs }) => [
      name,
      new Map(
        configs.flatMap((entry) =>
          entry.source === 'dynamic-topic' ? [[entry.name, entry.value ?? ''] as const] : [],
        ),
      ),
    ]),
  )
}

/** `silent` lists the fenced brokers, which can't be asked for their configs. */
async function ratedBrokers(admin: ThrottleAdmin): Promise<{ rated: number[]; silent: number[] }> {
  const rated: number[] = []
  const silent: number[] = []
  for (const { nodeId, isFenced } of await admin.listBrokers()) {
    const isRated = isFenced ? null : await hasRates(admin, nodeId)
    if (isRated === null) silent.push(nodeId)
    else if (isRated) rated.push(nodeId)
  }
  return { rated, silent }
}

/** @returns null if the broker has been fenced since it was listed */
async function hasRates(admin: ThrottleAdmin, id: number): Promise<boolean | null> {
  try {
    const [described] = await admin.describeConfigs([{ type: 'broker', name: String(id) }], { names: RATES })
    return described!.configs.some(({ source }) => source === 'dynamic-broker')
  } catch (error) {
    if (error instanceof ConfigError) return null
    throw error
  }
}

async function alterRates(
  admin: ThrottleAdmin,
  id: number,
  change: Pick<ConfigAlteration, 'set' | 'remove'>,
): Promise<void> {
  try {
    await admin.alterConfigs([{ type: 'broker', name: String(id), ...change }])
  } catch (error) {
    // Kafka can't change the configs of a broker that is down. Such a broker copies nothing, and a rate that it keeps
    // has no effect without the topics' lists.
    if (!(error instanceof BrokerError) || error.code !== 'INVALID_REQUEST') throw error
    if ((await admin.listBrokers()).some(({ nodeId, isFenced }) => nodeId === id && !isFenced)) throw error
  }
}

/** Adds to the existing list, which may belong to another reassignment. */
function extended(list: string | undefined, elements: ReadonlySet<string>): string {
  if (list === ALL) return ALL
  const known = (list ?? '').split(',').filter((element) => element !== '')
  const text = [...new Set([...known, ...elements])].join(',')
  return text.length > VALUE_LENGTH_MAX ? ALL : text
}
