/**
 * Configures a node in a container that was set up for `apache/kafka`: from variables, from a mounted file, and with that
 * image's defaults.
 *
 * Invariant: only settings that describe a Kafka node switch this on. Variables of clients and of Kubernetes never do,
 * and never stop a start.
 */
import { existsSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { readConfigFile } from '../config-file.ts'
import type { Environment } from '../environment.ts'
import { JAAS_PROPERTY } from '../java-properties.ts'
import { propertiesSettings } from '../properties-file.ts'
import type { Setting } from '../setting.ts'
import { requireNoJavaSecurity } from './java-options.ts'
import { asksForSecurity, type KafkaVariable, kafkaVariables, sortVariables } from './kafka-variables.ts'

const MOUNTED_FILE = 'mnt/shared/config/server.properties'
const OWN_DATA_FOLDER = 'var/lib/millrace'
/** Where compose files for Kafka mount their volumes. */
const KAFKA_DATA_FOLDERS = ['tmp/kafka-logs', 'tmp/kraft-combined-logs', 'var/lib/kafka/data']
/** The settings that docker/Dockerfile makes itself. */
const OF_THE_IMAGE: ReadonlyMap<string, string> = new Map([
  ['log.dirs', `/${OWN_DATA_FOLDER}`],
  ['http.listeners', '127.0.0.1:8092'],
])
/** Every Kafka node has some of these keys, and no client has any. */
const NODE_KEYS: ReadonlySet<string> = new Set([
  'node.id',
  'broker.id',
  'process.roles',
  'listeners',
  'advertised.listeners',
  'controller.quorum.voters',
])

export interface ImageSettings {
  /** The file to read: the given one, or the mounted one. */
  readonly configFile: string | null
  /** Every other source overrides these. */
  readonly defaults: readonly Setting[]
  /** The settings that override the file, with the highest priority last. */
  readonly later: readonly (readonly Setting[])[]
  readonly warnings: readonly string[]
  readonly problems: readonly string[]
  /** Whether the variables or the mounted file describe a Kafka node. */
  readonly isForKafka: boolean
}

/**
 * @param given the file, and the settings of `MILLRACE_…` variables and flags
 * @param root the folder that stands for `/`
 * @throws StartupError CONFIG_INVALID, CONFIG_UNREADABLE
 */
export async function imageSettings(
  given: ImageSettings,
  environment: Environment,
  root: string,
): Promise<ImageSettings> {
  const variables = kafkaVariables(environment)
  const own = given.later.flat().filter((setting) => !isOfTheImage(setting))
  if (given.configFile !== null || own.some(({ key }) => key === 'listeners'))
    return { ...given, warnings: unread(variables, 'this node has its own listeners or --config') }

  const mounted = join(root, MOUNTED_FILE)
  const configFile = existsSync(mounted) ? mounted : null
  // The image's data folder is only a default, so that KAFKA_LOG_DIRS and the file can choose another one.
  const later = given.later.map((layer) =>
    layer.filter((setting) => setting.key !== 'log.dirs' || !isOfTheImage(setting)),
  )
  if (configFile === null && !variables.some(({ key, value }) => NODE_KEYS.has(key) && value.trim() !== '')) {
    const warnings = unread(variables, 'none of them describes a node. Add KAFKA_NODE_ID to use them')
    // The port is opened to other machines only if nothing hints that the user wants something else.
    if (own.length > 0 || variables.some(asksForSecurity)) return { ...given, warnings }
    return { ...given, defaults: imageDefaults([], root), later, warnings }
  }

  const written = configFile === null ? [] : await propertiesSettings(configFile, readConfigFile(configFile))
  const sorted = sortVariables(variables, root)
  requireNoJavaSecurity(environment)
  const ignored = variables.filter(({ name }) => sorted.ignored.includes(name))
  const settings = [
    ...sorted.settings.filter(({ key, value }) => !NODE_KEYS.has(key) || value.trim() !== ''),
    ...clusterId(environment),
  ]
  return {
    configFile,
    defaults: imageDefaults([...written, ...settings, ...own], root),
    later: [settings, ...later],
    warnings:
      ignored.length === 0
        ? []
        : [`these variables have no meaning for Millrace, and are ignored: ${namesOf(ignored)}`],
    problems: sorted.problems,
    isForKafka: true,
  }
}

function isOfTheImage({ key, value, origin }: Setting): boolean {
  return origin.startsWith('environment') && OF_THE_IMAGE.get(key) === value
}

function unread(variables: readonly KafkaVariable[], reason: string): string[] {
  return variables.length === 0 ? [] : [`the variables ${namesOf(variables)} are ignored, because ${reason}`]
}

function namesOf(ignored: readonly KafkaVariable[]): string {
  return ignored
    .map(({ name, value }) => (value.includes(JAAS_PROPERTY) ? `${name} (except for its JAAS file)` : name))
    .toSorted()
    .join(', ')
}

function clusterId({ CLUSTER_ID: value = '' }: Environment): Setting[] {
  return value.trim() === '' ? [] : [{ key: 'cluster.id', value, origin: 'environment variable CLUSTER_ID' }]
}

/** @param chosen the settings of all other sources */
function imageDefaults(chosen: readonly Setting[], root: string): Setting[] {
  const defaults = {
    // Kafka starts with open listeners. The node still warns of them.
    'allow.insecure': 'true',
    // More shards would have ports of their own, which the container does not publish.
    shards: '1',
    'log.dirs': dataFolder(root),
    ...listenerDefaults(chosen),
  }
  return Object.entries(defaults).map(([key, value]) => ({ key, value, origin: '--kafka-image' }))
}

function listenerDefaults(chosen: readonly Setting[]): Record<string, string> {
  const valueOf = (wanted: string): string => chosen.findLast(({ key }) => key === wanted)?.value.trim() ?? ''
  if (valueOf('listeners') !== '') return {}
  const advertised = valueOf('advertised.listeners')
  if (advertised !== '') return { listeners: advertised.replaceAll(/:\/\/[^,]*:/g, '://0.0.0.0:') }
  if (valueOf('process.roles') === 'controller') return {}
  // Only a single node can be reached as localhost.
  const isAlone = valueOf('controller.quorum.voters') === ''
  return {
    listeners: 'PLAINTEXT://0.0.0.0:9092',
    ...(isAlone && { 'advertised.listeners': 'PLAINTEXT://localhost:9092' }),
  }
}

/** Prefers a folder that has data, and then one with a volume, so that the data outlives the container. */
function dataFolder(root: string): string {
  const own = join(root, OWN_DATA_FOLDER)
  const kafkas = KAFKA_DATA_FOLDERS.map((folder) => join(root, folder))
  const hasData = (folder: string): boolean => existsSync(join(folder, 'meta.properties'))
  const isMounted = (folder: string): boolean =>
    existsSync(folder) && statSync(folder).dev !== statSync(dirname(folder)).dev
  return [own, ...kafkas].find(hasData) ?? kafkas.find(isMounted) ?? own
}
