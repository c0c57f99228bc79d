/**
 * Loads the configuration. Flags override the environment, which overrides the file, which overrides defaults. Every
 * entry is checked, and each problem is reported with the place where the value was written.
 */
import { isProviderKey } from '@millrace/credentials/node'
import { StartupError } from '../startup/startup-error.ts'
import {
  type ChosenSettings,
  chooseSettings,
  isSecret,
  type ResolvedSetting,
  unsafeSettingProblems,
} from './chosen-settings.ts'
import { readConfigFile, secretFileWarning } from './config-file.ts'
import { type Environment, environmentSettings } from './environment.ts'
import { classifyProperties } from './foreign-keys.ts'
import { readJaasFile } from './jaas-file.ts'
import { type ImageSettings, loadImageSettings } from './kafka-image/image-settings.ts'
import { knownListeners, usesProtocol } from './listener-scopes.ts'
import { isPropertiesFile, propertiesSettings } from './properties-file.ts'
import { ReferenceResolver } from './reference-resolver.ts'
import { configAliases, configTable, type ServerValues } from './server-config.ts'
import type { Setting } from './setting.ts'
import { yamlSettings } from './yaml-file.ts'

const HIDDEN = '[hidden]'

export interface ConfigSources {
  /** Path of a YAML file, or of a file like Kafka's `server.properties`. */
  readonly configFile?: string | null
  /** Environment variables. Only `MILLRACE_…` and the JVM option that names a JAAS file are read as settings. */
  readonly environment?: Readonly<Record<string, string | undefined>>
  readonly flags?: readonly Setting[]
  /** Settings that replace the keys' built-in defaults. Every other source overrides them. */
  readonly defaults?: readonly Setting[]
  /**
   * If set, the node emulates Kafka's Docker images: it reads `KAFKA_…` variables and mounted files, and allows unsecured
   * listeners. `root` is the directory that stands for `/`.
   */
  readonly kafkaImage?: { readonly root: string } | null
  /** Whether the node runs in a simulation. It then takes no paths or sizes from the real machine. */
  readonly isSimulated?: boolean
}

export interface LoadedConfig {
  readonly values: ServerValues
  /** The text of each key that was set explicitly. A secret's text is `HIDDEN`, so the map is safe to show. */
  readonly explicit: ReadonlyMap<string, string>
  /** The real text of the secrets. It is behind a function, so that it is not printed by accident. */
  readonly secrets: { reveal(): ReadonlyMap<string, string> }
  /** The source of each explicit key, such as a file and line, or an environment variable. */
  readonly origins: ReadonlyMap<string, string>
  /** Warnings about, for example, ignored keys and secret files that other users can read. */
  readonly warnings: readonly string[]
  readonly isSimulated: boolean
}

/** @throws StartupError CONFIG_INVALID with one line for each problem, CONFIG_UNREADABLE */
export async function loadConfig(sources: ConfigSources): Promise<LoadedConfig> {
  const { configFile, defaults, later, ...found } = await loadConfigLayers(sources)
  const written = configFile === null ? [] : await fileSettings(configFile)
  const all = [defaults, written, ...later].flat()
  const references = new ReferenceResolver(all, { ...process.env, ...sources.environment })
  const withoutProviders = (layer: readonly Setting[]): Setting[] =>
    layer.filter(({ key }) => !isProviderKey(key))
  const file = written.some(({ isProperty }) => isProperty)
    ? classifyProperties(withoutProviders(written))
    : { settings: written, ignored: [], problems: [] }
  const given = [defaults, file.settings, ...later].map(withoutProviders).flatMap(resolveAliases)
  const chosen = await chooseSettings(given, references)
  const problems = [...found.problems, ...file.problems, ...chosen.problems]
  if (problems.length > 0) throw invalidConfigError(problems)
  const values = toTypedValues(chosen.used)
  const rejected = unsafeSettingProblems(chosen, values)
  if (rejected.length > 0) throw invalidConfigError(rejected)

  const jaas = await jaasSettings(found.environment, values, references, found.isForKafka)
  const replaced = jaas.used.filter(({ key }) => chosen.used.some((other) => other.key === key))
  const used = [...jaas.used.filter((setting) => !replaced.includes(setting)), ...chosen.used]
  const secretFiles = used.flatMap(({ key, value, origin, files, written: before }) => {
    const isLiteral = value === before.value && origin.startsWith(`${configFile}:`)
    return filesWithSecrets(key, value.trim(), isLiteral ? [configFile!] : files)
  })
  const warnings = [
    ...ignoredKeysWarning(configFile, file.ignored, chosen.foreign),
    ...found.warnings,
    ...chosen.warnings,
    ...jaas.warnings,
    ...replaced.map(({ key, origin }) => `${origin}: a section is ignored, because ${key} replaces it`),
    ...[...new Set(secretFiles)].flatMap((path) => secretFileWarning(path) ?? []),
  ]
  const secrets = toRawValues(used.filter(({ key }) => isSecret(key)))
  return {
    values: toTypedValues(used),
    explicit: new Map(used.map(({ key, value }) => [key, isSecret(key) ? HIDDEN : value.trim()])),
    secrets: { reveal: () => secrets },
    origins: new Map(used.map(({ key, origin }) => [key, origin])),
    warnings,
    isSimulated: sources.isSimulated ?? false,
  }
}

function toRawValues(settings: readonly ResolvedSetting[]): Map<string, string> {
  return new Map(settings.map(({ key, value }) => [key, value.trim()]))
}

function toTypedValues(settings: readonly ResolvedSetting[]): ServerValues {
  return configTable.resolve(toRawValues(settings))
}

/**
 * @param isForKafka whether the environment is known to describe a Kafka node. If not, the JAAS file may belong to another
 *   program, so its errors are only warnings.
 */
async function jaasSettings(
  environment: Environment,
  values: ServerValues,
  references: ReferenceResolver,
  isForKafka: boolean,
): Promise<Pick<ChosenSettings, 'used' | 'warnings'>> {
  if (!usesProtocol('SASL', values)) return { used: [], warnings: [] }
  try {
    const file = readJaasFile(environment, knownListeners(values))
    const { used, problems, warnings } = await chooseSettings(file.settings, references)
    if (problems.length > 0) throw invalidConfigError(problems)
    return { used, warnings: [...file.warnings, ...warnings] }
  } catch (error) {
    if (isForKafka || !(error instanceof StartupError)) throw error
    return { used: [], warnings: [`no user of the JAAS file can authenticate: ${error.message}`] }
  }
}

/** @param ofPlugins the keys in the config file that are not even near one of Millrace or Kafka */
function ignoredKeysWarning(
  configFile: string | null,
  ofPlugins: readonly string[],
  foreign: readonly Setting[],
): string[] {
  // Shows `key=value` when Millrace supports the key and ignores only this particular value.
  const names = foreign.map(({ key, value }) => (configTable.key(key) ? `${key}=${value.trim()}` : key))
  if (ofPlugins.length + names.length === 0) return []
  const location = foreign.every(({ isProperty }) => isProperty) ? `${configFile}: ` : ''
  return [
    `${location}Millrace does not have these keys, and ignores them: ${[...names, ...ofPlugins].join(', ')}`,
  ]
}

async function loadConfigLayers(sources: ConfigSources): Promise<ImageSettings> {
  const { configFile = null, environment = {}, flags = [], defaults = [], kafkaImage = null } = sources
  const later = [environmentSettings(environment), flags]
  const given = {
    configFile,
    defaults: [],
    later,
    warnings: [],
    problems: [],
    isForKafka: false,
    environment,
  }
  const layers = kafkaImage === null ? given : await loadImageSettings(given, kafkaImage.root)
  return { ...layers, defaults: [...defaults, ...layers.defaults] }
}

function fileSettings(path: string): Promise<Setting[]> {
  const bytes = readConfigFile(path)
  return isPropertiesFile(path, bytes) ? propertiesSettings(path, bytes) : yamlSettings(path, bytes)
}

/** @param sources the files that the value was read from */
function filesWithSecrets(key: string, value: string, sources: readonly string[]): readonly string[] {
  if (/ssl\.keystore\.(?:location|key)$/.test(key) && !value.includes('-----BEGIN ')) return [value]
  // A certificate file is not a secret: certificates are public, although Kafka treats their config values as passwords.
  return isSecret(key) && !/certificate/.test(key) && value !== '' ? sources : []
}

/** @param problems one line each, prefixed with the origin of the setting */
export function invalidConfigError(problems: readonly string[]): StartupError {
  const message =
    problems.length === 1
      ? problems[0]!
      : `${problems.length} problems in the configuration:\n  ${problems.join('\n  ')}`
  return new StartupError(
    'CONFIG_INVALID',
    message,
    'Run `millrace config docs` for every key with its bounds.',
  )
}

/** Creates a CONFIG_INVALID error for one key, prefixed with the origin of its value. */
export function invalidValueError(
  key: string,
  { origins }: Pick<LoadedConfig, 'origins'>,
  problem: string,
): StartupError {
  return invalidConfigError([
    `${origins.get(key) ?? 'default'}: Invalid value for configuration ${key}: ${problem}`,
  ])
}

/** Replaces alias keys with their canonical names. If one source sets both, the canonical key wins. */
function resolveAliases(settings: readonly Setting[]): Setting[] {
  const plain = settings.filter(({ key }) => !configAliases.has(key))
  const renamed = settings
    .filter(({ key }) => configAliases.has(key))
    // Drops `broker.id=-1`, which was the default before Kafka 4.0 and meant "not set".
    .filter(({ key, value }) => key !== 'broker.id' || value.trim() !== '-1')
    .map((setting) => ({ ...setting, key: configAliases.get(setting.key)! }))
  return [...renamed.filter(({ key }) => !plain.some((other) => other.key === key)), ...plain]
}
