/** The options of commands that use a schema registry. */
import { type Command, Option } from 'commander'
import type { RegistrySettings } from '../connection/registry-settings.ts'
import { addConnectionOptions, integerParser, securityEnvVars, clientConfigPath } from './options.ts'
import type { ConnectionOptions } from './options.ts'

export interface RegistryOptions extends ConnectionOptions {
  /** Defaults to the cluster's built-in schema registry. */
  readonly registry?: RegistrySettings
}

export interface RecordSchemaOptions extends RegistryOptions {
  readonly raw?: true
  readonly decode?: true
}

export interface EncodingOptions extends RecordSchemaOptions {
  readonly subject?: string
  readonly schemaVersion?: number
  readonly keySchemaVersion?: number
  readonly message?: string
}

export const parseSchemaVersion = integerParser(1, 0x7fffffff)

const REGISTRY_VARIABLE = /^MILLRACE_(?:SCHEMA_REGISTRY|BASIC_AUTH|BEARER_AUTH)_/

/** Adds `--registry` and the connection options. */
export function addRegistryOptions(command: Command): Command {
  return addConnectionOptions(command)
    .option(
      '--registry <url>',
      "a schema registry other than the cluster's own (env: MILLRACE_SCHEMA_REGISTRY_URL)",
    )
    .hook('preAction', applyRegistryConfig)
}

export function addDecodingOptions(
  command: Command,
  decodeHelp = 'also decode with the schema.registry.url in the file of --config',
): Command {
  return command
    .optionsGroup('Schemas (records that have one are shown as JSON; JSON output adds the field "decoded"):')
    .option('--decode', `${decodeHelp}; fail while the registry is unavailable`)
    .addOption(new Option('--raw', 'do not decode records that have a schema').conflicts('decode'))
}

/**
 * @param preferred describes a default that this command tries before the usual one. It is inserted after "default: " in the help
 *   of --schema-version and --message.
 */
export function addEncodingOptions(command: Command, preferred = ''): Command {
  return command
    .optionsGroup('Schemas (JSON is encoded if the subject TOPIC-value or TOPIC-key exists):')
    .option('--subject <name>', 'encode values with this subject')
    .option(
      '--schema-version <number>',
      `encode values with this version (default: ${preferred}the latest)`,
      parseSchemaVersion,
    )
    .option(
      '--key-schema-version <number>',
      `encode keys with this version (default: ${preferred}the only one)`,
      parseSchemaVersion,
    )
    .option('--message <name>', `encode values as this Protobuf message (default: ${preferred}the first)`)
    .addOption(
      new Option('--raw', 'store the input as it is').conflicts([
        'subject',
        'schemaVersion',
        'keySchemaVersion',
        'message',
      ]),
    )
}

/** Replaces the URL given as `--registry` with the full registry settings. @throws CliError */
async function applyRegistryConfig(command: Command): Promise<void> {
  const { registry: url } = command.opts<{ registry?: string }>()
  const file = clientConfigPath(command)
  const variables = Object.entries(process.env).flatMap(([name, value]) =>
    REGISTRY_VARIABLE.test(name) && value ? [[name, value] as const] : [],
  )
  if (url === undefined && file === undefined && variables.length === 0) return
  const { hasRegistryUrl, readRegistrySettings } = await import('../connection/registry-settings.ts')
  if (command.getOptionValue('raw') === true) return
  // If the config file names a schema registry but nothing else asks for schemas, behave as with --raw. A script may be reusing
  // an application's config file only to connect. Don't use the cluster's built-in registry instead, because the same schema ids
  // refer to different schemas there.
  if (!needsSchemas(command) && hasRegistryUrl(file)) {
    command.setOptionValue('raw', true)
    return
  }
  command.setOptionValue('registry', readRegistrySettings(url, file, [...variables, ...securityEnvVars()]))
}

/** Whether this invocation needs a schema registry. A command that does not offer a `--raw` option always needs one. */
function needsSchemas(command: Command): boolean {
  const flags = ['registry', 'decode', 'subject', 'schemaVersion', 'keySchemaVersion', 'message']
  return (
    !command.options.some(({ long }) => long === '--raw') ||
    flags.some((name) => command.getOptionValue(name) !== undefined) ||
    Boolean(process.env['MILLRACE_SCHEMA_REGISTRY_URL'])
  )
}
