/** Builds the DescribeConfigs response from the metadata image and the local config, without asking the controller. */
import { type ConfigType, getOrInsert, type NodeId, settledReplicaCount } from '@millrace/base'
import { ErrorCode, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import { ALL_BROKERS, type ConfigEntries, ConfigResourceType } from '../image/configs-image.ts'
import type { MetadataImage } from '../image/metadata-image.ts'
import { validateTopicName } from '../topic-name.ts'
import type { ConfigTable } from './config-table.ts'
import {
  brokerConfigSources,
  ConfigSource,
  type EffectiveConfig,
  effectiveBrokerConfig,
  effectiveTopicConfig,
  withReplicationDefault,
  sourcesForTopic,
} from './effective-config.ts'
import { CONFIGURED_GROUPS_LIMIT, effectiveGroupConfig, groupConfigTable } from './group-config.ts'
import { groupConfigAge } from './group-config-age.ts'
import { topicConfigTable } from './topic-config-keys.ts'

export interface LocalBroker {
  readonly id: NodeId
  /** The definitions of all broker config keys. */
  readonly keys: ConfigTable
  /** The keys that are explicitly set in the broker's config file, flags or environment. */
  readonly staticEntries: ConfigEntries
}

type Request = RequestOf<'DescribeConfigs'>
type Resource = Request['resources'][number]
type ResourceResult = ResponseInputOf<'DescribeConfigs'>['results'][number]
/** The entries that groups inherit, by key. All groups of a response share them, to save memory. */
type InheritedGroupEntries = Map<string, ResourceResult['configs'][number]>

/** Type numbers of DescribeConfigs. Kafka has no enum type, so enums are reported as strings. */
const TYPE_NUMBER: Readonly<Record<ConfigType, number>> = {
  boolean: 1,
  string: 2,
  enum: 2,
  int: 3,
  long: 5,
  double: 6,
  list: 7,
  password: 9,
}

const CONFIGURED_GROUPS_MAX = CONFIGURED_GROUPS_LIMIT.limit + CONFIGURED_GROUPS_LIMIT.reserve
const TOO_MANY_GROUPS = `Ask for at most ${CONFIGURED_GROUPS_MAX} groups at once.`

/** Ignores duplicate resources to limit the response size: a description is a thousand times larger than a name. */
export function describeConfigs(
  request: Request,
  image: MetadataImage,
  broker: LocalBroker,
): ResponseInputOf<'DescribeConfigs'> {
  const distinct = new Map(
    request.resources.map((resource) => [`${resource.resourceType} ${resource.resourceName}`, resource]),
  )
  const resources = [...distinct.values()]
  // Limit the number of groups. Unlike topics, groups that don't exist are described too, so the response has no other bound.
  const isGroup = ({ resourceType }: Resource): boolean => resourceType === ConfigResourceType.GROUP
  const hasTooManyGroups = resources.filter(isGroup).length > CONFIGURED_GROUPS_MAX
  const inherited: InheritedGroupEntries = new Map()
  return {
    results: resources.map((resource) =>
      hasTooManyGroups && isGroup(resource)
        ? errorResult(resource, ErrorCode.INVALID_REQUEST, TOO_MANY_GROUPS)
        : describeResource(resource, request, image, broker, inherited),
    ),
  }
}

function describeResource(
  resource: Resource,
  request: Request,
  image: MetadataImage,
  broker: LocalBroker,
  inherited: InheritedGroupEntries,
): ResourceResult {
  switch (resource.resourceType) {
    case ConfigResourceType.TOPIC:
      return describeTopic(resource, request, image, broker)
    case ConfigResourceType.BROKER:
      return describeBroker(resource, request, image, broker)
    case ConfigResourceType.GROUP:
      return describeGroup(resource, request, image, broker, inherited)
    default:
      return errorResult(
        resource,
        ErrorCode.INVALID_REQUEST,
        `Unsupported resource type: ${resource.resourceType}`,
      )
  }
}

function describeTopic(
  resource: Resource,
  request: Request,
  image: MetadataImage,
  broker: LocalBroker,
): ResourceResult {
  const { resourceName: topic } = resource
  const invalid = validateTopicName(topic)
  if (invalid !== null)
    return errorResult(resource, ErrorCode.INVALID_TOPIC_EXCEPTION, `Topic name is invalid: ${invalid}`)
  const partitions = image.topics.byName(topic)?.partitions
  if (partitions === undefined) {
    return errorResult(resource, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `The topic '${topic}' does not exist.`)
  }
  const own = image.configs.forTopic(topic)
  const sources = sourcesForTopic(topic, brokerConfigSources(image, broker.id, broker.staticEntries))
  // If the partitions differ, report the highest minimum. With a lower one, a tool might stop a broker that writes depend on.
  const factor = partitions.reduce((most, partition) => Math.max(most, settledReplicaCount(partition)), 1)
  const configs = requestedKeys(resource, topicConfigTable).map(([name, key]) => {
    const effective = effectiveTopicConfig(name, withReplicationDefault(name, key, factor), own, sources)
    return toConfigEntry(effective, false, request)
  })
  return { ...successResult(resource), configs }
}

/** Describes a group's configuration, even if the group doesn't exist. */
function describeGroup(
  resource: Resource,
  request: Request,
  image: MetadataImage,
  broker: LocalBroker,
  inherited: InheritedGroupEntries,
): ResourceResult {
  const { resourceName: groupId } = resource
  if (groupId === '') return errorResult(resource, ErrorCode.INVALID_REQUEST, "A group's id can't be empty.")
  const own: ConfigEntries = groupConfigAge(image, groupId).isExpired
    ? new Map()
    : image.configs.forResource(ConfigResourceType.GROUP, groupId)
  const node = { keys: broker.keys, sources: brokerConfigSources(image, broker.id, broker.staticEntries) }
  const configs = requestedKeys(resource, groupConfigTable).map(([name]) => {
    const describe = () => toConfigEntry(effectiveGroupConfig(name, own, node), false, request)
    return own.has(name) ? describe() : getOrInsert(inherited, name, describe)
  })
  return { ...successResult(resource), configs }
}

function describeBroker(
  resource: Resource,
  request: Request,
  image: MetadataImage,
  broker: LocalBroker,
): ResourceResult {
  const { resourceName: name } = resource
  if (name === ALL_BROKERS) return describeAllBrokers(resource, request, image, broker)
  if (!/^\d+$/.test(name)) {
    return errorResult(
      resource,
      ErrorCode.INVALID_REQUEST,
      `Broker id must be an integer, but it is: ${name}`,
    )
  }
  if (Number(name) !== broker.id) {
    const message = `Unexpected broker id, expected ${broker.id} or empty string, but received ${name}`
    return errorResult(resource, ErrorCode.INVALID_REQUEST, message)
  }
  const sources = brokerConfigSources(image, broker.id, broker.staticEntries)
  const configs = requestedKeys(resource, broker.keys).map(([name, declared]) => {
    const key = withReplicationDefault(name, declared, image.brokers.size)
    return toConfigEntry(effectiveBrokerConfig(name, key, sources), key.update !== 'dynamic', request)
  })
  return { ...successResult(resource), configs }
}

/** Describes the cluster-wide dynamic defaults. Static settings are left out, because they may differ by broker. */
function describeAllBrokers(
  resource: Resource,
  request: Request,
  image: MetadataImage,
  broker: LocalBroker,
): ResourceResult {
  const entries = image.configs.forAllBrokers()
  const configs = requestedKeys(resource, broker.keys).flatMap(([name, key]) => {
    const value = entries.get(name)
    if (value === undefined) return []
    const source = ConfigSource.DYNAMIC_DEFAULT_BROKER
    return [toConfigEntry({ name, key, value, source, synonyms: [{ name, value, source }] }, false, request)]
  })
  return { ...successResult(resource), configs }
}

/** Names that do not exist are left out of the response, as Kafka does. */
function requestedKeys(resource: Resource, table: ConfigTable): [string, EffectiveConfig['key']][] {
  const { configurationKeys: names } = resource
  const entries = [...table.entries()]
  return names === null || names.length === 0 ? entries : entries.filter(([name]) => names.includes(name))
}

function toConfigEntry(
  config: EffectiveConfig,
  readOnly: boolean,
  request: Request,
): ResourceResult['configs'][number] {
  const isSensitive = config.key.type === 'password'
  const redact = (value: string | null) => (isSensitive ? null : value)
  return {
    name: config.name,
    value: redact(config.value),
    readOnly,
    configSource: config.source,
    isSensitive,
    synonyms: request.includeSynonyms
      ? config.synonyms.map(({ name, value, source }) => ({ name, value: redact(value), source }))
      : [],
    configType: TYPE_NUMBER[config.key.type],
    documentation: request.includeDocumentation ? config.key.text : null,
  }
}

function successResult({ resourceType, resourceName }: Resource): Omit<ResourceResult, 'configs'> {
  return { errorCode: ErrorCode.NONE, errorMessage: null, resourceType, resourceName }
}

function errorResult(
  { resourceType, resourceName }: Resource,
  errorCode: number,
  errorMessage: string,
): ResourceResult {
  return { errorCode, errorMessage, resourceType, resourceName, configs: [] }
}
