/**
 * Finds the effective value of a key and its source. The order is: the topic's own value, the run-time value for this
 * broker, the run-time value for all brokers, this broker's static configuration, the default. DescribeConfigs shows
 * the whole chain.
 */
import { type ConfigKey, defaultMinIsr, formatConfigValue, NO_LIMIT, type NodeId } from '@millrace/base'
import type { ConfigEntries } from '../image/configs-image.ts'
import type { MetadataImage } from '../image/metadata-image.ts'
import { MIN_ISR_KEY } from '../replication-defaults.ts'
import { INTERNAL_TOPICS } from '../topic-name.ts'
import { type TopicConfig, topicConfigTable } from './topic-config-keys.ts'
import { type TopicConfigSynonym, topicConfigSynonyms, topicDefaultKeys } from './topic-defaults.ts'

/** Where a value comes from; numbers as in DescribeConfigs. */
export const ConfigSource = {
  TOPIC: 1,
  DYNAMIC_BROKER: 2,
  DYNAMIC_DEFAULT_BROKER: 3,
  STATIC_BROKER: 4,
  DEFAULT: 5,
  GROUP: 8,
} as const
export type ConfigSource = (typeof ConfigSource)[keyof typeof ConfigSource]

/** A broker's own configuration, which applies to topics that don't set a key themselves. */
export interface BrokerConfigSources {
  /** Set at run time for this broker. */
  readonly broker: ConfigEntries
  /** Set at run time for all brokers. */
  readonly allBrokers: ConfigEntries
  /** The keys that are explicitly set in this broker's config file, flags or environment. */
  readonly static: ConfigEntries
  /** The defaults that differ for the topic at hand. */
  readonly topicDefaults?: ConfigEntries
}

/** Only coordinators read these topics, each time from the start. Old tombstones and markers would slow that down. */
const INTERNAL_TOPIC_DEFAULTS: ConfigEntries = new Map([['log.cleaner.delete.retention.ms', '86400000']])

interface ConfigSynonym {
  readonly name: string
  readonly value: string | null
  readonly source: ConfigSource
}

export interface EffectiveConfig {
  readonly name: string
  readonly key: ConfigKey
  /** The effective value; null if the key is not set and has no default. */
  readonly value: string | null
  readonly source: ConfigSource
  /** Every value that is set for the key, the effective one first. */
  readonly synonyms: readonly ConfigSynonym[]
}

export function brokerConfigSources(
  image: MetadataImage,
  brokerId: NodeId,
  staticEntries: ConfigEntries,
): BrokerConfigSources {
  return {
    broker: image.configs.forBroker(brokerId),
    allBrokers: image.configs.forAllBrokers(),
    static: staticEntries,
  }
}

/** Adds the defaults that only this topic has. */
export function sourcesForTopic(topic: string, sources: BrokerConfigSources): BrokerConfigSources {
  return INTERNAL_TOPICS.has(topic) ? { ...sources, topicDefaults: INTERNAL_TOPIC_DEFAULTS } : sources
}

export function resolveTopicConfig(topic: ConfigEntries, broker: BrokerConfigSources): TopicConfig {
  const inherited = new Map<string, string>()
  for (const [name] of topicConfigTable.entries()) {
    if (topic.has(name)) continue
    const [first] = brokerSynonyms(name, broker)
    if (first !== undefined) inherited.set(name, first.topicValue)
  }
  const config = topicConfigTable.resolve(topic, inherited)
  return topic.has(MIN_ISR_KEY) || inherited.has(MIN_ISR_KEY) ? config : { ...config, [MIN_ISR_KEY]: null }
}

/**
 * Gives a key the default that really applies, because clients act on the values that are described to them.
 * @param replicasMax a topic's replication factor; for a broker's key, the number of brokers
 */
export function withReplicationDefault(name: string, key: ConfigKey, replicasMax: number): ConfigKey {
  if (name === MIN_ISR_KEY) return { ...key, default: defaultMinIsr(replicasMax) }
  if (name !== 'default.replication.factor') return key
  return { ...key, default: Math.max(1, Math.min(Number(key.default), replicasMax)) }
}

/** Whether neither the topic nor a broker key sets the topic key. */
export function isTopicDefault(name: string, topic: ConfigEntries, broker: BrokerConfigSources): boolean {
  return !topic.has(name) && brokerSynonyms(name, broker).length === 0
}

/** @param topic the config overrides that are set on the topic */
export function effectiveTopicConfig(
  name: string,
  key: ConfigKey,
  topic: ConfigEntries,
  broker: BrokerConfigSources,
): EffectiveConfig {
  const inherited = brokerSynonyms(name, broker)
  const own = topic.get(name)
  const defaultValue = formatConfigValue(key, key.default)
  const synonyms: ConfigSynonym[] = inherited.map(({ name, value, source }) => ({ name, value, source }))
  if (own !== undefined) synonyms.unshift({ name, value: own, source: ConfigSource.TOPIC })
  // As in Kafka, list the default as a synonym only if the topic key falls back on exactly one broker key.
  const [primary, ...others] = topicConfigSynonyms(name)
  if (primary !== undefined && others.length === 0 && inherited.at(-1)?.source !== ConfigSource.DEFAULT) {
    synonyms.push({ name: primary.name, value: defaultValue, source: ConfigSource.DEFAULT })
  }
  const value = own ?? inherited[0]?.topicValue ?? defaultValue
  return { name, key, value, source: synonyms[0]?.source ?? ConfigSource.DEFAULT, synonyms }
}

export function effectiveBrokerConfig(
  name: string,
  key: ConfigKey,
  sources: BrokerConfigSources,
): EffectiveConfig {
  const synonyms: ConfigSynonym[] = []
  for (const { entries, source } of sourcesByPrecedence(sources)) {
    const value = entries.get(name)
    if (value !== undefined) synonyms.push({ name, value, source })
  }
  const defaultValue = formatConfigValue(key, key.default)
  if (defaultValue !== null) synonyms.push({ name, value: defaultValue, source: ConfigSource.DEFAULT })
  const [first] = synonyms
  return { name, key, value: first?.value ?? null, source: first?.source ?? ConfigSource.DEFAULT, synonyms }
}

interface InheritedValue extends ConfigSynonym {
  readonly value: string
  /** `value` in the topic key's unit. */
  readonly topicValue: string
}

function brokerSynonyms(topicKey: string, sources: BrokerConfigSources): InheritedValue[] {
  const values: InheritedValue[] = []
  const synonyms = topicConfigSynonyms(topicKey)
  for (const { entries, source } of sourcesByPrecedence(sources)) {
    if (entries.size === 0) continue
    for (const synonym of synonyms) {
      const value = entries.get(synonym.name)
      if (value === undefined || isUnset(synonym.name, value)) continue
      values.push({ name: synonym.name, value, source, topicValue: toTopicUnit(value, synonym) })
    }
  }
  return values
}

function sourcesByPrecedence(
  sources: BrokerConfigSources,
): { entries: ConfigEntries; source: ConfigSource }[] {
  return [
    { entries: sources.broker, source: ConfigSource.DYNAMIC_BROKER },
    { entries: sources.allBrokers, source: ConfigSource.DYNAMIC_DEFAULT_BROKER },
    { entries: sources.static, source: ConfigSource.STATIC_BROKER },
    ...(sources.topicDefaults ? [{ entries: sources.topicDefaults, source: ConfigSource.DEFAULT }] : []),
  ]
}

/**
 * Whether the value means "not set", so that the next key or source applies. An empty string means "not set" only for nullable
 * keys. For a list key, it is the empty list.
 */
function isUnset(brokerKey: string, value: string): boolean {
  return value.trim() === '' && topicDefaultKeys[brokerKey]?.nullable === true
}

/** Converts a broker key's value to the topic key's unit. "No limit" (−1 or the largest number) stays unchanged. */
function toTopicUnit(value: string, { factor }: TopicConfigSynonym): string {
  const count = Number(value)
  if (factor === 1 || count === -1) return value
  return String(Math.min(count * factor, NO_LIMIT))
}
