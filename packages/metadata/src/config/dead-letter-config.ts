/**
 * The keys of groups and brokers for dead-letter queues of share groups (KIP-1191). The topics' key is in `topic-config-keys.ts`.
 *
 * The broker writes to a topic that a group names on behalf of whoever has set the group's keys. So each of them has a hidden entry beside
 * it that names its setter. Clients can neither read nor change that entry.
 */
import { booleanKey, type ConfigKey, groupTopicName } from '@millrace/base'
import { DEAD_LETTER_COPY_KEY, DEAD_LETTER_TOPIC_KEY } from '@millrace/protocol'
import { ConfigResourceType } from '../image/configs-image.ts'
import type { MetadataImage } from '../image/metadata-image.ts'
import { ConfigTable } from './config-table.ts'
import type { BrokerConfigSources } from './effective-config.ts'

/** Who has set a key, as ACLs name it. */
export interface ConfigSetter {
  readonly principal: string
  readonly host: string
}

export interface DeadLetterSettings {
  readonly topic: string
  readonly copiesRecords: boolean
  /** Null for the default topic, which nobody has named. */
  readonly setters: { readonly topic: ConfigSetter; readonly copy: ConfigSetter } | null
}

const AUTO_CREATE_KEY = 'errors.deadletterqueue.auto.create.topics.enable'
const PREFIX_KEY = 'errors.deadletterqueue.topic.name.prefix'
const DEFAULT_PREFIX = 'dlq.'
const SETTER_PREFIX = 'millrace.setter.'

const topicNameKey: ConfigKey<string> = {
  type: 'string',
  default: '',
  update: 'dynamic',
  text: "The share group's dead-letter topic, which gets a dead letter for each record that is rejected or reaches the delivery limit. If it is not set, the topic is `dlq.GROUP`. Set it to the empty string to drop such records. Whoever sets it needs Write permission on that topic.",
}

const prefixKey: ConfigKey<string> = {
  type: 'string',
  default: DEFAULT_PREFIX,
  update: 'dynamic',
  text: "How the name of a share group's dead-letter topic must begin. Another prefix replaces `dlq.` in the default name. Empty allows every name.",
}

export const deadLetterGroupKeys = {
  [DEAD_LETTER_COPY_KEY]: booleanKey({
    default: false,
    update: 'dynamic',
    text: "Whether the broker's dead letters contain the record's key, value and headers. Otherwise they only name its topic, partition and offset. If it is not set, only a group that names no dead-letter topic gets copies.",
  }),
  [DEAD_LETTER_TOPIC_KEY]: topicNameKey,
}

export const deadLetterBrokerKeys = {
  [AUTO_CREATE_KEY]: booleanKey({
    default: true,
    update: 'dynamic',
    text: "Whether the broker creates a share group's missing dead-letter topic. If the group's config names the topic, whoever set that needs Create permission.",
  }),
  [PREFIX_KEY]: prefixKey,
}

const groupTable = new ConfigTable(deadLetterGroupKeys)
const brokerTable = new ConfigTable(deadLetterBrokerKeys)

/** The name of the hidden entry for a group's key; null if its setter is not recorded. */
export function setterEntryName(key: string): string | null {
  return key === DEAD_LETTER_TOPIC_KEY || key === DEAD_LETTER_COPY_KEY ? SETTER_PREFIX + key : null
}

export function isSetterEntry(name: string): boolean {
  return name.startsWith(SETTER_PREFIX)
}

export function formatSetter({
  principal = 'User:ANONYMOUS',
  host = '',
}: { readonly [Name in keyof ConfigSetter]?: string | undefined }): string {
  return `${host} ${principal}`
}

/**
 * @param prefix that of `deadLetterPolicy`
 * @returns null if the group's dead letters are turned off
 */
export function deadLetterSettings(
  { configs }: Pick<MetadataImage, 'configs'>,
  groupId: string,
  prefix = DEFAULT_PREFIX,
): DeadLetterSettings | null {
  const own = configs.forResource(ConfigResourceType.GROUP, groupId)
  const { [DEAD_LETTER_TOPIC_KEY]: topic, [DEAD_LETTER_COPY_KEY]: copiesRecords } = groupTable.resolve(own)
  if (!own.has(DEAD_LETTER_TOPIC_KEY))
    return {
      topic: groupTopicName(DEFAULT_PREFIX.startsWith(prefix) ? DEFAULT_PREFIX : prefix, groupId),
      copiesRecords: copiesRecords || !own.has(DEAD_LETTER_COPY_KEY),
      setters: null,
    }
  const setterOf = (key: string): ConfigSetter => {
    const text = own.get(SETTER_PREFIX + key) ?? formatSetter({})
    const space = text.indexOf(' ')
    return { principal: text.slice(space + 1), host: text.slice(0, space) }
  }
  if (topic === '') return null
  const setters = { topic: setterOf(DEAD_LETTER_TOPIC_KEY), copy: setterOf(DEAD_LETTER_COPY_KEY) }
  return { topic, copiesRecords, setters }
}

export function deadLetterPolicy(sources: BrokerConfigSources): { prefix: string; createsTopics: boolean } {
  const values = brokerTable.resolve(sources.broker, sources.allBrokers, sources.static)
  return { prefix: values[PREFIX_KEY], createsTopics: values[AUTO_CREATE_KEY] }
}
