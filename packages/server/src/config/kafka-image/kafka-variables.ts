/**
 * Turns the variables of the `apache/kafka` image into settings. In a name, `_` stands for a dot, `__` for an underscore
 * and `___` for a dash. Messages name variables, and never quote their values.
 */
import { join } from 'node:path'
import { isProviderKey } from '@millrace/credentials/node'
import { type Environment, variablesWithPrefix } from '../environment.ts'
import { concernsSecurity, isKnownKey, isVital } from '../foreign-keys.ts'
import { kafkaKeyRule } from '../kafka-keys.ts'
import type { Setting } from '../setting.ts'

const PREFIX = 'KAFKA_'
const SECRETS_FOLDER = 'etc/kafka/secrets'

/** Variables that name a key store in the secrets folder. */
const STORE_FILES: ReadonlyMap<string, string> = new Map([
  ['KAFKA_SSL_KEYSTORE_FILENAME', 'ssl.keystore.location'],
  ['KAFKA_SSL_TRUSTSTORE_FILENAME', 'ssl.truststore.location'],
])
/** Variables that name a file with a password in the secrets folder. */
const PASSWORD_FILES: ReadonlyMap<string, string> = new Map([
  ['KAFKA_SSL_KEYSTORE_CREDENTIALS', 'ssl.keystore.password'],
  ['KAFKA_SSL_KEY_CREDENTIALS', 'ssl.key.password'],
  ['KAFKA_SSL_TRUSTSTORE_CREDENTIALS', 'ssl.truststore.password'],
])
const LOG_LEVELS: ReadonlyMap<string, string> = new Map([
  ['all', 'debug'],
  ['trace', 'debug'],
  ['fatal', 'error'],
  ['off', 'silent'],
])
/** Keys of clients. Kafka's brokers ignore them too, and its SSL examples set the first one. */
const CLIENT_KEYS: ReadonlySet<string> = new Set(['security.protocol', 'sasl.mechanism'])
/** Variables for the JVM and for Kafka's scripts. */
const FOR_JAVA = /^KAFKA_(?:(?:\w+_)?OPTS|VERSION|PORT|JMX_\w+|(?:TOOLS_)?LOG4J_\w+)$/

export interface KafkaVariable extends Setting {
  readonly name: string
}

export interface SortedVariables {
  readonly settings: readonly Setting[]
  /** The names of the variables that have no meaning here. */
  readonly ignored: readonly string[]
  readonly problems: readonly string[]
}

/** All `KAFKA_…` variables, except those that Kubernetes sets for a service. */
export function kafkaVariables(environment: Environment): KafkaVariable[] {
  return variablesWithPrefix(environment, PREFIX).map(([name, value]) => {
    const key = name
      .slice(PREFIX.length)
      .toLowerCase()
      .replaceAll(/_{1,3}/g, ({ length }) => '._-'.charAt(length - 1))
    return { name, key, value, origin: `environment variable ${name}` }
  })
}

/** Whether the variable asks for some kind of security. */
export function asksForSecurity({ name, key, value }: KafkaVariable): boolean {
  return concernsSecurity(name === 'KAFKA_OPTS' ? value : key)
}

/** @param root the folder that stands for `/` */
export function sortVariables(variables: readonly KafkaVariable[], root: string): SortedVariables {
  const sorted = { settings: [] as Setting[], ignored: [] as string[], problems: [] as string[] }
  // As in Kafka's image, a file in the secrets folder overrides the plain key.
  const derived: Setting[] = []
  for (const { name, ...setting } of variables) {
    const { key, value, origin } = setting
    const special = specialSetting(name, setting, root)
    const rule = kafkaKeyRule(key)
    if (special !== null) {
      if (value.trim() !== '') derived.push(special)
    } else if (isKnownKey(key) || isProviderKey(key) || typeof rule === 'function')
      sorted.settings.push(setting)
    else if (rule === 'harmless' || FOR_JAVA.test(name) || CLIENT_KEYS.has(key) || !isVital(setting))
      sorted.ignored.push(name)
    else {
      const risk = "ignoring it could weaken security, or select another node's data"
      sorted.problems.push(`${origin}: Millrace has no ${key}, and ${risk}. Correct or remove the variable`)
    }
  }
  return { ...sorted, settings: [...sorted.settings, ...derived] }
}

/** @returns null unless the image itself gives the variable a meaning */
function specialSetting(name: string, { value, origin }: Setting, root: string): Setting | null {
  const text = value.trim()
  const path = join(root, SECRETS_FOLDER, text)
  const store = STORE_FILES.get(name)
  if (store !== undefined) return { key: store, value: path, origin }
  const password = PASSWORD_FILES.get(name)
  if (password !== undefined)
    return { key: password, value: `\${file:${path}}`, origin, isOwnReference: true }
  if (name !== 'KAFKA_LOG4J_ROOT_LOGLEVEL') return null
  const level = text.toLowerCase()
  return { key: 'logging.level', value: LOG_LEVELS.get(level) ?? level, origin }
}
