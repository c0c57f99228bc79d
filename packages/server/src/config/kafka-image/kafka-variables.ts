/**
 * Turns the variables of Kafka's images into settings. In a name, `_` stands for a dot, `__` for an underscore
 * and `___` for a dash. Messages name variables, and never quote their values.
 */
import { join } from 'node:path'
import { isProviderKey } from '@millrace/credentials/node'
import { type Environment, variablesWithPrefix } from '../environment.ts'
import {
  isSecurityRelated,
  isKnownKey,
  isUnsafeToIgnore,
  mistakenKeyProblem,
  type ClassifiedProperties,
} from '../foreign-keys.ts'
import { kafkaKeyRule } from '../kafka-keys.ts'
import type { Setting } from '../setting.ts'

const PREFIX = 'KAFKA_'
export const BITNAMI_PREFIX = 'KAFKA_CFG_'
const SECRETS_DIRECTORY = 'etc/kafka/secrets'

/** Variables that name a key store in the secrets directory. */
const STORE_FILES: ReadonlyMap<string, string> = new Map([
  ['KAFKA_SSL_KEYSTORE_FILENAME', 'ssl.keystore.location'],
  ['KAFKA_SSL_TRUSTSTORE_FILENAME', 'ssl.truststore.location'],
])
/** Variables that name a file with a password in the secrets directory. */
const PASSWORD_FILES: ReadonlyMap<string, string> = new Map([
  ['KAFKA_SSL_KEYSTORE_CREDENTIALS', 'ssl.keystore.password'],
  ['KAFKA_SSL_KEY_CREDENTIALS', 'ssl.key.password'],
  ['KAFKA_SSL_TRUSTSTORE_CREDENTIALS', 'ssl.truststore.password'],
])
const LOG_LEVELS: ReadonlyMap<string, string> = new Map([
  ['all', 'debug'],
  ['trace', 'debug'],
  ['warning', 'warn'],
  ['fatal', 'error'],
  ['off', 'silent'],
])
/** Client-only keys, which Kafka brokers ignore too. Kafka's SSL examples set `security.protocol` on brokers. */
const CLIENT_KEYS: ReadonlySet<string> = new Set(['security.protocol', 'sasl.mechanism'])
/** Variables for the JVM and for Kafka's scripts. */
const JAVA_VARIABLE = /^KAFKA_(?:(?:\w+_)?OPTS|VERSION|PORT|JMX_\w+|(?:TOOLS_)?LOG4J_\w+)$/
/** Keys of the images' own scripts, and of the programs that Confluent runs beside a broker. */
const OTHER_PROGRAMS_KEY =
  /^(?:data\.dirs$|controller\.quorum\.mode$|confluent\..*\.replicas$|(?:kafka\.)?rest\.|confluent\.(?:metrics|license|telemetry|support|reporters|balancer|http\.server)\.)/
/**
 * Words that are ignored when deciding whether an unknown key is security-related. Users often set listener keys that don't
 * exist, such as `listener.security.protocol`.
 */
const LISTENER_WORDS = /listeners?|security\.protocol/g
const KEY_ALIASES: ReadonlyMap<string, string> = new Map([
  ['kraft.cluster.id', 'cluster.id'],
  ['initial.controllers', 'controller.quorum.voters'],
])

export interface KafkaVariable extends Setting {
  readonly name: string
}

/** All `KAFKA_…` variables with the highest priority last, except those that Kubernetes sets for a service. */
export function kafkaVariables(environment: Environment): KafkaVariable[] {
  const ranked = variablesWithPrefix(environment, PREFIX).map(([name, text]) => {
    const prefix = name.startsWith(BITNAMI_PREFIX) ? BITNAMI_PREFIX : PREFIX
    const key = name
      .slice(prefix.length)
      .toLowerCase()
      .replaceAll(/_{1,3}/g, ({ length }) => '._-'.charAt(length - 1))
    const value = normalizeValue(key, text)
    const variable = { name, key: KEY_ALIASES.get(key) ?? key, value, origin: `environment variable ${name}` }
    return { variable, rank: KEY_ALIASES.has(key) || value.trim() === '' ? 0 : prefix === PREFIX ? 2 : 1 }
  })
  return ranked.toSorted((one, other) => one.rank - other.rank).map(({ variable }) => variable)
}

function normalizeValue(key: string, value: string): string {
  // Strips the directory id from each entry, because Millrace discovers directory ids itself.
  if (key === 'initial.controllers') return value.replaceAll(/:[\w-]{22}(?=,|$)/g, '')
  // Kafka allows a comma at the end of these lists.
  return /(?:listeners|protocol\.map|voters)$/.test(key) ? value.replace(/,\s*$/, '') : value
}

export function isSecurityVariable({ name, key, value }: KafkaVariable): boolean {
  return isSecurityRelated(name === 'KAFKA_OPTS' ? value : key)
}

/** @param root the directory that stands for `/` */
export function classifyVariables(variables: readonly KafkaVariable[], root: string): ClassifiedProperties {
  const classified = { settings: [] as Setting[], ignored: [] as string[], problems: [] as string[] }
  // Settings from image-specific variables, such as `KAFKA_SSL_KEY_CREDENTIALS`. As in Kafka's image, they win over plain keys.
  const derived: Setting[] = []
  for (const { name, ...setting } of variables) {
    const { key, value, origin } = setting
    const special = imageSpecificSetting(name, setting, root)
    const rule = kafkaKeyRule(key)
    if (special !== null) {
      if (value.trim() !== '') derived.push(special)
    } else if (isKnownKey(key) || isProviderKey(key) || typeof rule === 'function')
      classified.settings.push(setting)
    else if (rule === 'harmless' || JAVA_VARIABLE.test(name) || isSafeToIgnore(setting))
      classified.ignored.push(name)
    else {
      const risk = "ignoring it could weaken security, or select another node's data"
      const problem = `Millrace has no ${key}, and ${risk}. Correct or remove the variable`
      classified.problems.push(`${origin}: ${mistakenKeyProblem(key) ?? problem}`)
    }
  }
  return { ...classified, settings: [...classified.settings, ...derived] }
}

function isSafeToIgnore(setting: Setting): boolean {
  const { key, value } = setting
  if (CLIENT_KEYS.has(key) || OTHER_PROGRAMS_KEY.test(key)) return true
  if (mistakenKeyProblem(key) !== null) return false
  if (!isUnsafeToIgnore(setting)) return true
  const rest = key.replaceAll(LISTENER_WORDS, '')
  return rest !== key && !isSecurityRelated(rest) && !/ssl|sasl|tls|auth|connection/i.test(`${rest}=${value}`)
}

/** @returns null unless the image itself gives the variable a meaning */
function imageSpecificSetting(name: string, { value, origin }: Setting, root: string): Setting | null {
  const text = value.trim()
  const path = join(root, SECRETS_DIRECTORY, text)
  const store = STORE_FILES.get(name)
  if (store !== undefined) return { key: store, value: path, origin }
  const password = PASSWORD_FILES.get(name)
  if (password !== undefined)
    return { key: password, value: `\${file:${path}}`, origin, isOwnReference: true }
  if (name !== 'KAFKA_LOG4J_ROOT_LOGLEVEL') return null
  const level = text.toLowerCase()
  return { key: 'logging.level', value: LOG_LEVELS.get(level) ?? level, origin }
}
