/**
 * IncrementalAlterConfigs: changes single keys of topics, brokers and groups (KIP-339). Each resource is changed
 * completely or not at all, and its resulting configuration must be valid as a whole.
 */
import {
  ALL_BROKERS,
  brokerConfigSources,
  type ConfigEntries,
  ConfigResourceType,
  type ConfigTable,
  CORDON_KEY,
  effectiveBrokerConfig,
  effectiveTopicConfig,
  groupConfigAgeRecords,
  groupConfigTable,
  isSetterEntry,
  validateGroupConfig,
  validateTopicConfig,
  validateTopicName,
  type MetadataRecord,
  NO_AGE,
  topicConfigTable,
} from '@millrace/metadata'
import { type NodeId } from '@millrace/base'
import { ErrorCode, metadataRecord, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import { ConfigCapacity, groupOwnerRecords, topicValueOwnerRecords } from './config-capacity.ts'
import { setterRecords } from './config-setters.ts'
import { exposesSchemasToDeletion, schemaIdSkipRecord } from './schema-id-skips.ts'
import { validateTieringConfig } from './tiering-rules.ts'
import { checkValueLength, checkGroupCount, checkTotalConfigLength } from './config-limits.ts'
import { partitionChangesForConfig } from './config-consequences.ts'
import {
  type Decision,
  type DecisionContext,
  isRejection,
  type Rejection,
  createRejection,
} from './decision.ts'
import { flushPolicyHistoryRecords } from './flush-policies.ts'
import { checkInternalTopicConfig } from './internal-topic-rules.ts'

type Request = RequestOf<'IncrementalAlterConfigs'>
type Resource = Request['resources'][number]
type ConfigChange = Resource['configs'][number]
type Response = ResponseInputOf<'IncrementalAlterConfigs'>
type Result = Response['responses'][number]

/** The operation codes of Kafka's IncrementalAlterConfigs request. */
export const Operation = { SET: 0, DELETE: 1, APPEND: 2, SUBTRACT: 3 } as const

/** A resource's current configuration, and the keys that it may have. */
interface ConfigTarget {
  readonly keys: ConfigTable
  readonly entries: ConfigEntries
  /** The effective elements of a list key, whether set on the resource or inherited. */
  currentList(name: string): readonly string[]
  /** Why the resource can't have this configuration; null if it can. */
  invalid(entries: ConfigEntries): string | null
  /** Applies policy checks after `entries` has passed validation. */
  admit?(entries: ConfigEntries): Rejection | null
  /** What the resource's config history needs to store once `entries` is admitted. `named` has the request's keys. */
  historyRecords?(entries: ConfigEntries, named: Iterable<string>): MetadataRecord[]
}

/**
 * Errors per resource: INVALID_REQUEST (named twice, of an unknown type, an unknown operation, a key that needs a
 * restart, too long a value), UNKNOWN_TOPIC_OR_PARTITION, INVALID_TOPIC_EXCEPTION, BROKER_ID_NOT_REGISTERED,
 * INVALID_CONFIG, POLICY_VIOLATION (the change would damage an internal topic, or the cluster has no room for it). Every
 * resource gets POLICY_VIOLATION if the request sets too much at once.
 */
export function handleIncrementalAlterConfigs(
  request: Request,
  context: DecisionContext,
): Decision<Response> {
  const records: MetadataRecord[] = []
  const times = new Map<string, number>()
  const sizeError = checkTotalConfigLength(request.resources) ?? checkGroupCount(request.resources)
  const capacity = new ConfigCapacity(context)
  for (const resource of request.resources)
    times.set(resourceKey(resource), (times.get(resourceKey(resource)) ?? 0) + 1)
  const responses = request.resources.map((resource): Result => {
    const { resourceType, resourceName } = resource
    const duplicate =
      times.get(resourceKey(resource))! > 1
        ? createRejection(ErrorCode.INVALID_REQUEST, 'Each resource must appear at most once.')
        : null
    const changed = sizeError ?? duplicate ?? alterResource(resource, context, capacity)
    if (isRejection(changed)) return { resourceType, resourceName, ...changed }
    if (!request.validateOnly) records.push(...changed.records)
    return { resourceType, resourceName, errorCode: ErrorCode.NONE, errorMessage: null }
  })
  const { records: follow, uncleanElections } = partitionChangesForConfig(records, context)
  const historyRecords = flushPolicyHistoryRecords(records, context.image)
  const skips = exposesSchemasToDeletion(records) ? [schemaIdSkipRecord(context.image, 'deletion')] : []
  return {
    records: [...records, ...historyRecords, ...follow, ...skips],
    response: { responses },
    uncleanElections,
    fullTable: capacity.fullTable,
  }
}

function resourceKey({ resourceType, resourceName }: Resource): string {
  return `${resourceType}:${resourceName}`
}

function alterResource(
  resource: Resource,
  context: DecisionContext,
  capacity: ConfigCapacity,
): { records: MetadataRecord[] } | Rejection {
  const target = resolveConfigTarget(resource, context, capacity)
  if (isRejection(target)) return target
  const entries = new Map(target.entries)
  const changed = new Set<string>()
  for (const change of resource.configs) {
    if (changed.has(change.name)) {
      return createRejection(ErrorCode.INVALID_REQUEST, `Error due to duplicate config keys: ${change.name}`)
    }
    changed.add(change.name)
    const problem =
      applyChange(change, target, entries) ?? checkValueLength(change.name, entries.get(change.name) ?? '')
    if (problem !== null) return problem
  }
  const invalid = target.invalid(entries)
  if (invalid !== null) return createRejection(ErrorCode.INVALID_CONFIG, invalid)
  const forbidden = target.admit?.(entries) ?? null
  if (forbidden !== null) return forbidden
  const records = [...changed].flatMap((name) => buildConfigRecord(resource, name, target.entries, entries))
  return { records: [...records, ...(target.historyRecords?.(entries, changed) ?? [])] }
}

function buildConfigRecord(
  { resourceType, resourceName }: Resource,
  name: string,
  before: ConfigEntries,
  after: ConfigEntries,
): MetadataRecord[] {
  const value = after.get(name) ?? null
  if (value === (before.get(name) ?? null)) return []
  return [metadataRecord('ConfigRecord', { resourceType, resourceName, name, value })]
}

function applyChange(
  change: ConfigChange,
  target: ConfigTarget,
  entries: Map<string, string>,
): Rejection | null {
  const { name, configOperation: operation, value } = change
  if (operation === Operation.DELETE) {
    // Unknown keys may be deleted, as in Kafka: `kafka-reassign-partitions --verify` deletes every throttle key.
    entries.delete(name)
    return null
  }
  const key = target.keys.key(name)
  if (key === undefined) return rejectUnknownKey(name, target)
  if (value === null)
    return createRejection(ErrorCode.INVALID_REQUEST, `Null value not supported for: ${name}`)
  switch (operation) {
    case Operation.SET:
      entries.set(name, value)
      return null
    case Operation.APPEND:
    case Operation.SUBTRACT: {
      if (key.type !== 'list') {
        const word = operation === Operation.APPEND ? 'APPEND to' : 'SUBTRACT from'
        return createRejection(
          ErrorCode.INVALID_CONFIG,
          `Can't ${word} key ${name} because its type is not LIST.`,
        )
      }
      entries.set(name, applyListOperation(target.currentList(name), parseList(value), operation).join(','))
      return null
    }
    default:
      return createRejection(
        ErrorCode.INVALID_REQUEST,
        `Unknown operation ${operation} for configuration ${name}`,
      )
  }
}

function applyListOperation(
  current: readonly string[],
  given: readonly string[],
  operation: number,
): string[] {
  return operation === Operation.APPEND
    ? [...new Set([...current, ...given])]
    : current.filter((element) => !given.includes(element))
}

function rejectUnknownKey(name: string, target: ConfigTarget): Rejection {
  return createRejection(
    ErrorCode.INVALID_CONFIG,
    `Unknown configuration ${name}.${target.keys.formatSuggestion(name)}`,
  )
}

function resolveConfigTarget(
  resource: Resource,
  context: DecisionContext,
  capacity: ConfigCapacity,
): ConfigTarget | Rejection {
  switch (resource.resourceType) {
    case ConfigResourceType.TOPIC:
      return resolveTopicTarget(resource.resourceName, context, capacity)
    case ConfigResourceType.BROKER:
      return resolveBrokerTarget(resource, context)
    case ConfigResourceType.GROUP:
      return resolveGroupTarget(resource.resourceName, context, capacity)
    default:
      return createRejection(ErrorCode.INVALID_REQUEST, `Unsupported resource type: ${resource.resourceType}`)
  }
}

function resolveTopicTarget(
  topic: string,
  context: DecisionContext,
  capacity: ConfigCapacity,
): ConfigTarget | Rejection {
  const { image, config } = context
  const invalidName = validateTopicName(topic)
  if (invalidName !== null) {
    return createRejection(ErrorCode.INVALID_TOPIC_EXCEPTION, `Topic name is invalid: ${invalidName}`)
  }
  if (image.topics.byName(topic) === undefined) {
    return createRejection(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `The topic '${topic}' does not exist.`)
  }
  const entries = image.configs.forTopic(topic)
  const sources = brokerConfigSources(image, config.nodeId, config.staticEntries)
  return {
    keys: topicConfigTable,
    entries,
    currentList(name) {
      const key = topicConfigTable.key(name)!
      return parseList(effectiveTopicConfig(name, key, entries, sources).value)
    },
    invalid: validateTopicConfig,
    admit: (changed) =>
      checkInternalTopicConfig(topic, entries, changed) ??
      validateTieringConfig(topic, entries, changed, { image, config }) ??
      capacity.reserveForTopic(topic, entries, changed),
    historyRecords: (changed) => topicValueOwnerRecords(context, topic, changed),
  }
}

/** A group can be configured before it exists, so any non-empty id is accepted. Every request restarts the config's retention. */
function resolveGroupTarget(
  groupId: string,
  context: DecisionContext,
  capacity: ConfigCapacity,
): ConfigTarget | Rejection {
  const { image, config } = context
  if (groupId === '') return createRejection(ErrorCode.INVALID_REQUEST, "A group's id can't be empty.")
  const stored = image.configs.forResource(ConfigResourceType.GROUP, groupId)
  const entries = new Map([...stored].filter(([name]) => !isSetterEntry(name)))
  const sources = brokerConfigSources(image, config.nodeId, config.staticEntries)
  return {
    keys: groupConfigTable,
    entries,
    currentList: (name) => parseList(entries.get(name) ?? null),
    invalid(changed) {
      if (changed.size === 0) return null
      return validateGroupConfig(changed, { keys: config.brokerKeys, sources })
    },
    admit: (changed) => capacity.reserveForGroup(groupId, entries, changed),
    historyRecords: (changed, named) => [
      ...setterRecords(context, groupId, named, changed),
      ...groupOwnerRecords(context, groupId, changed),
      ...groupConfigAgeRecords(image, groupId, NO_AGE),
    ],
  }
}

function resolveBrokerTarget(
  { resourceName, configs }: Resource,
  { image, config }: DecisionContext,
): ConfigTarget | Rejection {
  if (resourceName !== ALL_BROKERS) {
    // Reject leading zeros: broker 1 would never find a config stored under "01".
    if (!/^(?:0|[1-9]\d*)$/.test(resourceName)) {
      return createRejection(
        ErrorCode.INVALID_REQUEST,
        `Broker id must be an integer, but it is: ${resourceName}`,
      )
    }
    if (!image.brokers.has(Number(resourceName) as NodeId)) {
      return createRejection(ErrorCode.BROKER_ID_NOT_REGISTERED, `No broker with id ${resourceName} found.`)
    }
  }
  const fixed = configs.find(
    ({ name, configOperation }) =>
      configOperation !== Operation.DELETE && config.brokerKeys.key(name)?.update === 'restart',
  )
  if (fixed !== undefined) {
    // Give specific advice for keystores: scripts written for Kafka set the same path again to trigger a reload.
    const remedy = /(?:^|\.)ssl\.(?:key|trust)store\.location$/.test(fixed.name)
      ? 'replace the file at its present path, and the broker reloads it by itself'
      : 'set it where the broker is started, and restart it'
    return createRejection(
      ErrorCode.INVALID_REQUEST,
      `${fixed.name} can't be changed while a broker runs: ${remedy}.`,
    )
  }
  const foreign = configs.find(
    ({ name, configOperation }) =>
      configOperation !== Operation.DELETE &&
      config.brokerKeys.key(name) === undefined &&
      config.isKafkaKey?.(name) === true,
  )
  if (foreign !== undefined)
    return createRejection(
      ErrorCode.INVALID_CONFIG,
      `Unknown configuration ${foreign.name}. Apache Kafka has this key, but Millrace does not support it.`,
    )
  const entries = image.configs.forResource(ConfigResourceType.BROKER, resourceName)
  const sources = { ...brokerConfigSources(image, config.nodeId, config.staticEntries), broker: entries }
  return {
    keys: config.brokerKeys,
    entries,
    currentList(name) {
      const key = config.brokerKeys.key(name)!
      return parseList(effectiveBrokerConfig(name, key, sources).value)
    },
    invalid(changed) {
      if (resourceName === ALL_BROKERS && changed.has(CORDON_KEY))
        return `${CORDON_KEY} can't be a default for all brokers: name one broker.`
      for (const [name, text] of changed) {
        if (resourceName !== ALL_BROKERS && name.startsWith('remote.backup.retention.'))
          return `${name} applies to the whole cluster: set it as the default for all brokers.`
        const problem = config.brokerKeys.validateEntry(name, text)
        if (problem !== null) return problem
      }
      return null
    },
  }
}

function parseList(list: string | null): string[] {
  return (list ?? '')
    .split(',')
    .map((element) => element.trim())
    .filter((element) => element !== '')
}
