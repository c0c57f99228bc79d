/**
 * Plans the changes that make the cluster's topics match the cluster file, and asks the cluster to validate them. If a change is
 * impossible, such as reducing the partition count, the plan only warns about it. That allows an older version of the file to be
 * applied again.
 */
import { plural } from '@millrace/base'
import type { Admin, Cluster, ConfigEntry, NewTopic, TopicDescription } from '@millrace/client'
import { KEYLESS_RECORDS_NOTE } from '../cluster/topic-configs.ts'
import type { TopicSpec } from './cluster-file.ts'
import { checkConfigKeys, type KnownConfigs } from './config-check.ts'
import type { Change, Plan } from './plan.ts'

export async function planTopics(
  admin: Admin,
  cluster: Cluster,
  topics: readonly TopicSpec[],
): Promise<Plan[]> {
  const existing = new Set((await admin.listTopics()).map(({ name }) => name))
  const missing = topics.filter(({ name }) => !existing.has(name))
  const plans = missing.length === 0 ? [] : [await planCreation(admin, cluster, missing)]
  for (const topic of topics.filter(({ name }) => existing.has(name))) {
    const [[found], [described]] = await Promise.all([
      admin.describeTopics([topic.name]),
      admin.describeConfigs([{ type: 'topic', name: topic.name }]),
    ])
    plans.push(
      await planConfigs(admin, topic, described!.configs),
      await planPartitionCount(admin, topic, found!),
    )
  }
  return plans
}

async function planCreation(admin: Admin, cluster: Cluster, wanted: readonly TopicSpec[]): Promise<Plan> {
  const topics = wanted.map((topic) => toNewTopic(topic, Object.fromEntries(configsToSet(topic))))
  const warnings: string[] = []
  let defaults: KnownConfigs = new Map()
  for (const topic of wanted.filter(({ configNodes }) => configNodes.size > 0)) {
    const validate = (configs: Record<string, string>): Promise<unknown> =>
      admin.createTopics([toNewTopic(topic, configs)], { validateOnly: true })
    if (defaults.size === 0) {
      // `Admin` retries, and explains why a topic can't be created.
      await validate({})
      defaults = await fetchDefaults(cluster, topic)
    }
    warnings.push(...(await checkConfigKeys(topic, defaults, validate)))
  }
  const changes = (await admin.createTopics(topics, { validateOnly: true })).map(
    ({ name, partitions, replicationFactor }) =>
      topicChange(
        name,
        `create with ${plural(partitions, 'partition')}, ${plural(replicationFactor, 'replica')} each`,
      ),
  )
  return { steps: [{ changes, run: () => admin.createTopics(topics) }], warnings }
}

function toNewTopic(
  { name, partitions, replicationFactor }: TopicSpec,
  configs: Record<string, string>,
): NewTopic {
  return { name, partitions, replicationFactor, configs }
}

/** Returns the configs that a new topic would have, or none if the caller may not describe them. */
async function fetchDefaults(cluster: Cluster, topic: TopicSpec): Promise<KnownConfigs> {
  const { name, partitions: numPartitions = -1, replicationFactor = -1 } = topic
  const timeoutMs = cluster.options.requestTimeoutMs
  const topics = [{ name, numPartitions, replicationFactor, assignments: [], configs: [] }]
  const request = { topics, timeoutMs, validateOnly: true }
  const response = await cluster.requestController('CreateTopics', request, AbortSignal.timeout(timeoutMs))
  return new Map(response.topics[0]?.configs?.map((config) => [config.name, config.value]))
}

async function planConfigs(admin: Admin, topic: TopicSpec, found: readonly ConfigEntry[]): Promise<Plan> {
  const { name, configs } = topic
  const own = new Map(
    found.filter(({ source }) => source === 'dynamic-topic').map((entry) => [entry.name, entry]),
  )
  const set = configsToSet(topic).filter(([key, value]) => !hasValue(own.get(key), value))
  const ineffective = await checkConfigKeys(
    topic,
    new Map(found.map((entry) => [entry.name, entry.value])),
    (one) => admin.alterConfigs([{ type: 'topic', name, set: one }], { validateOnly: true }),
  )
  const remove = Object.keys(configs).filter((key) => configs[key] === null && own.has(key))
  const alteration = { type: 'topic', name, set: Object.fromEntries(set), remove } as const
  const changes = [
    ...set.map(([key, value]) => topicChange(name, `set ${key} to ${value}`)),
    ...remove.map((key) => topicChange(name, `return ${key} to its default`)),
  ]
  if (changes.length > 0) await admin.alterConfigs([alteration], { validateOnly: true })
  // Only warn about overrides that the file omits. Resetting one, such as retention.ms, could delete records.
  const warnings = [...own.keys()]
    .filter((key) => !Object.hasOwn(configs, key) && !key.endsWith('.throttled.replicas'))
    .map((key) => `topic ${name} keeps its own ${key}; for the default, set it to null`)
  warnings.push(...ineffective)
  if (alteration.set['cleanup.policy']?.includes('compact'))
    warnings.push(`topic ${name}: ${KEYLESS_RECORDS_NOTE}`)
  const guarded = { action: 'configure', topic: name, set: alteration.set, remove } as const
  return { steps: [{ changes, guarded, run: () => admin.alterConfigs([alteration]) }], warnings }
}

async function planPartitionCount(admin: Admin, topic: TopicSpec, found: TopicDescription): Promise<Plan> {
  const count = found.partitions.length
  const { name, partitions = count, replicationFactor } = topic
  const warnings: string[] = []
  const other = found.partitions.find(({ replicas }) => replicas.length !== replicationFactor)
  if (replicationFactor !== undefined && other !== undefined)
    warnings.push(
      `topic ${name} keeps ${plural(other.replicas.length, 'replica')}; \`millrace partition reassign\` changes that`,
    )
  if (partitions < count)
    warnings.push(`topic ${name} keeps ${count} partitions, because none can be removed`)
  if (partitions <= count) return { steps: [], warnings }
  const growth = [{ name, totalPartitions: partitions }]
  await admin.createPartitions(growth, { validateOnly: true, force: true })
  const changes = [topicChange(name, `grow from ${count} to ${partitions} partitions`)]
  const guarded = { action: 'add-partitions', topic: name, count: partitions } as const
  return {
    steps: [{ changes, guarded, run: () => admin.createPartitions(growth, { force: true }) }],
    warnings,
  }
}

function configsToSet({ configs }: TopicSpec): [key: string, value: string][] {
  return Object.entries(configs).filter((entry): entry is [string, string] => entry[1] !== null)
}

/** Whether the config has this value, allowing for the broker's own spelling, such as 1.0 for 1. */
function hasValue(entry: ConfigEntry | undefined, value: string): boolean {
  if (entry === undefined || entry.value === null) return false
  if (entry.type === 'double') return Number(entry.value) === Number(value)
  return entry.value.replaceAll(', ', ',') === value.trim().replaceAll(', ', ',')
}

function topicChange(name: string, text: string): Change {
  return { kind: 'topic', name, text }
}
