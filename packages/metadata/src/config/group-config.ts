/**
 * The keys that a group can set: `consumer.*` for the consumer protocol (KIP-848), and `share.*` for share groups. A numeric key
 * `TYPE.X` has its default in the broker's `group.TYPE.X`, and its bounds in `group.TYPE.min.X` and `group.TYPE.max.X`.
 */
import { formatConfigValue, intKey } from '@millrace/base'
import { DEAD_LETTER_TOPIC_KEY } from '@millrace/protocol'
import { type ConfigEntries, ConfigResourceType } from '../image/configs-image.ts'
import type { MetadataImage } from '../image/metadata-image.ts'
import { ConfigTable } from './config-table.ts'
import { deadLetterGroupKeys } from './dead-letter-config.ts'
import {
  type BrokerConfigSources,
  ConfigSource,
  type EffectiveConfig,
  effectiveBrokerConfig,
} from './effective-config.ts'
import {
  assignmentIntervalKey,
  assignorOffloadKey,
  INHERITED_KEY,
  OFFSET_RESET,
  parseOffsetReset,
  shareGroupKeys,
} from './share-group-config.ts'

const SESSION_TIMEOUT = 'consumer.session.timeout.ms'
const HEARTBEAT_INTERVAL = 'consumer.heartbeat.interval.ms'
const ASSIGNMENT_INTERVAL = 'consumer.assignment.interval.ms'
const DURATION_KEY_OPTIONS = { ...INHERITED_KEY, unit: 'ms' } as const

export const groupConfigTable = new ConfigTable({
  [HEARTBEAT_INTERVAL]: intKey({ ...DURATION_KEY_OPTIONS, text: "Time between a member's heartbeats." }),
  [SESSION_TIMEOUT]: intKey({
    ...DURATION_KEY_OPTIONS,
    text: 'A member is removed if it is silent for this long.',
  }),
  [ASSIGNMENT_INTERVAL]: assignmentIntervalKey,
  'consumer.assignor.offload.enable': assignorOffloadKey,
  ...deadLetterGroupKeys,
  ...shareGroupKeys,
})

/** Limits the groups with config overrides. Every thread of every node keeps them in memory, even after the group is gone. */
export const CONFIGURED_GROUPS_LIMIT = { limit: 10_000, reserve: 2500 } as const

/** The configuration of the node that supplies the defaults and the bounds. */
interface NodeConfig {
  readonly keys: ConfigTable
  readonly sources: BrokerConfigSources
}

/** Returns the group's overrides for the consumer protocol. Unset values are left out. */
export function groupOverrides(
  { configs }: Pick<MetadataImage, 'configs'>,
  groupId: string,
): { sessionTimeoutMs?: number; heartbeatIntervalMs?: number; assignmentIntervalMs?: number } {
  const own = configs.forResource(ConfigResourceType.GROUP, groupId)
  return {
    ...(own.has(SESSION_TIMEOUT) && { sessionTimeoutMs: Number(own.get(SESSION_TIMEOUT)) }),
    ...(own.has(HEARTBEAT_INTERVAL) && { heartbeatIntervalMs: Number(own.get(HEARTBEAT_INTERVAL)) }),
    ...(own.has(ASSIGNMENT_INTERVAL) && { assignmentIntervalMs: Number(own.get(ASSIGNMENT_INTERVAL)) }),
  }
}

export function* groupIdsWithOverrides({ configs }: Pick<MetadataImage, 'configs'>): Generator<string> {
  for (const { type, name } of configs.resources()) if (type === ConfigResourceType.GROUP) yield name
}

/** @param name a key of `groupConfigTable` */
export function effectiveGroupConfig(name: string, own: ConfigEntries, node: NodeConfig): EffectiveConfig {
  const key = groupConfigTable.key(name)!
  const fallback = isInherited(name)
    ? effectiveNodeConfig(`group.${name}`, node)
    : { value: formatConfigValue(key, key.default), source: ConfigSource.DEFAULT, synonyms: [] }
  const inherited = { ...fallback, name, key }
  const value = own.get(name)
  if (value === undefined) return inherited
  const synonym = { name, value, source: ConfigSource.GROUP }
  return { ...inherited, ...synonym, synonyms: [synonym, ...inherited.synonyms] }
}

/** @returns why a group can't have this configuration; null if it can */
export function validateGroupConfig(own: ConfigEntries, node: NodeConfig): string | null {
  for (const [name, text] of own) {
    const problem = groupConfigTable.validateEntry(name, text) ?? checkValue(name, text, node)
    if (problem !== null) return problem
  }
  return checkHeartbeatInterval('consumer', own, node) ?? checkHeartbeatInterval('share', own, node)
}

function checkHeartbeatInterval(type: string, own: ConfigEntries, node: NodeConfig): string | null {
  const [interval, timeout] = [`${type}.heartbeat.interval.ms`, `${type}.session.timeout.ms`]
  const valueOf = (name: string): number => Number(effectiveGroupConfig(name, own, node).value)
  if (!(own.has(interval) || own.has(timeout)) || valueOf(interval) < valueOf(timeout)) return null
  return `${interval} (${valueOf(interval)}) must be less than ${timeout} (${valueOf(timeout)}).`
}

function checkValue(name: string, text: string, node: NodeConfig): string | null {
  if (name === OFFSET_RESET && parseOffsetReset(text.trim()) === null)
    return `${name} must be earliest, latest, or by_duration: and an ISO 8601 duration such as PT1H, not ${text}.`
  if (name === DEAD_LETTER_TOPIC_KEY && text.trim().startsWith('__'))
    return `${name} must not begin with __, which is reserved for internal topics.`
  if (!isInherited(name)) return null
  const value = Number(text)
  const min = effectiveNodeConfig(`group.${name.replace('.', '.min.')}`, node)
  const max = effectiveNodeConfig(`group.${name.replace('.', '.max.')}`, node)
  if (value < Number(min.value)) return `${name} must be at least ${min.value} (${min.name}), not ${value}.`
  if (value > Number(max.value)) return `${name} must be at most ${max.value} (${max.name}), not ${value}.`
  return null
}

function isInherited(name: string): boolean {
  return groupConfigTable.key(name)!.default === INHERITED_KEY.default
}

function effectiveNodeConfig(name: string, { keys, sources }: NodeConfig): EffectiveConfig {
  return effectiveBrokerConfig(name, keys.key(name)!, sources)
}
