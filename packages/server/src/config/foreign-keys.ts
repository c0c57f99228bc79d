/**
 * Filters the keys of a `server.properties` that are unknown to both Millrace and Apache Kafka. Most of them belong to plugins,
 * and are ignored. A key is rejected if it is near a known key, or if ignoring it could leave the node unsecured.
 */
import { nearestName } from '@millrace/base'
import { correctTypo, kafkaKeyRule } from './kafka-keys.ts'
import { configAliases, configTable } from './server-config.ts'
import type { Setting } from './setting.ts'

const SECURITY_KEY =
  /(?:^|[._-])(?:ssl|tls|sasl|security|authorizer|principal|acls?|super|jaas|password|secret|keystore|truststore|listeners?|reauth|authentication|policy\.class|initial\.user)(?:[._-]|$)/i
const KEY_NAME = /^[a-z][\w-]*(?:\.[\w-]+)+$/i
/** Consumers' keys and common variables, which only happen to be near a broker's key. */
const LOOKALIKES: readonly string[] = [
  'fetch.max.wait.ms',
  'fetch.min.bytes',
  'broker.ip',
  'cluster.ip',
  'node.ip',
]
const SHARDS_REMEDY = 'A broker chooses its number of shards at startup: remove the key, and see `shards`'
/** Ignoring one of these would change what the node does without notice. */
const REMOVED_KEYS: ReadonlyMap<string, string> = new Map([
  [
    'max.connections.scope',
    'max.connections and max.connections.per.ip count for the whole broker: set them for all shards together, and remove the key',
  ],
  ['shards.scale.up.ms', SHARDS_REMEDY],
  ['shards.scale.down.ms', SHARDS_REMEDY],
])

export interface ClassifiedProperties {
  /** The settings to check and use. They include the unknown keys that must be rejected. */
  readonly settings: readonly Setting[]
  readonly ignored: readonly string[]
  readonly problems: readonly string[]
}

export function classifyProperties(all: readonly Setting[]): ClassifiedProperties {
  const classified = { settings: [] as Setting[], ignored: [] as string[], problems: [] as string[] }
  for (const setting of all) {
    const { key, origin } = setting
    if (isKnownKey(key) || kafkaKeyRule(key) !== null) classified.settings.push(setting)
    else if (!KEY_NAME.test(key)) {
      // The message omits the line's text, which may be part of a secret.
      const remedy = 'End a continued line with a backslash, and begin a comment with #'
      classified.problems.push(
        `${origin}: this line does not begin with a key.${configTable.formatSuggestion(key)} ${remedy}`,
      )
    } else if (mistakenKeyProblem(key) !== null || isUnsafeToIgnore(setting))
      classified.settings.push(setting)
    else classified.ignored.push(key)
  }
  return classified
}

export function isKnownKey(key: string): boolean {
  return configAliases.has(key) || configTable.key(key) !== undefined
}

/** For a key that neither Millrace nor Kafka has. @returns null unless it was removed, or is near a known key */
export function mistakenKeyProblem(key: string): string | null {
  const remedy = REMOVED_KEYS.get(key)
  if (remedy !== undefined) return `${key} no longer exists. ${remedy}`
  const meant = LOOKALIKES.includes(key) ? null : (correctTypo(key) ?? findVariant(key))
  return meant === null ? null : `Unknown configuration ${key}. Did you mean ${meant}?`
}

/** Finds the key for a topic's name of it, such as `retention.ms`, or for another ending, as in `log.retention.days`. */
function findVariant(key: string): string | null {
  if (isKnownKey(`log.${key}`) && key.includes('.')) return `log.${key}`
  // Plugins borrow the endings of Kafka's keys, but not their first two words. Listener keys have a rule of their own.
  const start = /^(?!listener)[^.]+\.[^.]+/.exec(key)?.[0]
  const family = configTable.names.filter((name) => start !== undefined && `${name}.`.startsWith(`${start}.`))
  return nearestName(key, family)
}

export function isSecurityRelated(key: string): boolean {
  return SECURITY_KEY.test(key)
}

/** Whether an unknown key is security-related, or looks like a typo of a key that affects security or data safety. */
export function isUnsafeToIgnore({ key, value }: Setting): boolean {
  if (LOOKALIKES.includes(key)) return false
  if (SECURITY_KEY.test(key) || configTable.key(key.toLowerCase().replaceAll('_', '.')) !== undefined)
    return true
  const nearest = nearestName(key, configTable.names)
  if (nearest === null) return false
  if (nearest === 'delete.topic.enable') return value.trim().toLowerCase() === 'false'
  return SECURITY_KEY.test(nearest) || ['log.dirs', 'node.id', 'controller.quorum.voters'].includes(nearest)
}
