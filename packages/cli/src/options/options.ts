/** Options that several commands share, and parsers of option values. */
import { existsSync } from 'node:fs'
import { CliError, ExitCode } from '../program/cli-error.ts'
import type { ClientOptions } from '@millrace/client'
import { type Command, InvalidArgumentError, Option } from 'commander'

export const DEFAULT_BOOTSTRAP = '127.0.0.1:9092'
export const DEFAULT_TIMEOUT_MS = 30_000
const SECURITY_VARIABLE = /^MILLRACE_(?:SECURITY|SASL|SSL|ENABLE_SSL)_/

/** `tls` and `sasl` have no flags, because command-line arguments are visible to every user of the machine. */
export interface ConnectionOptions extends Pick<ClientOptions, 'tls' | 'sasl'> {
  readonly bootstrap: string
  readonly wire: 'auto' | 'native' | 'kafka'
  /** The timeout of each call, including retries, in milliseconds. */
  readonly timeout: number
}

/** @param timeout replaces the usual `--timeout` */
export function addConnectionOptions(command: Command, timeout: Option = timeoutOption()): Command {
  const hasOwnConfig = command.options.some(({ long }) => long === '--config')
  const about = 'address, TLS and authentication, from a Kafka or librdkafka .properties file'
  // Kafka's tools call this option --command-config. We accept that name everywhere, including in commands where
  // --config means a topic's configuration.
  const commandConfig = new Option('--command-config <file>', about).env('MILLRACE_COMMAND_CONFIG')
  command.optionsGroup('Connection:').addOption(commandConfig.hideHelp(!hasOwnConfig))
  if (!hasOwnConfig) command.option('--config <file>', `${about} (env: MILLRACE_COMMAND_CONFIG)`)
  return command
    .hook('preAction', applyClientConfig)
    .addOption(
      new Option('--bootstrap <host:port,…>', 'bootstrap brokers')
        .env('MILLRACE_BOOTSTRAP')
        .default(DEFAULT_BOOTSTRAP),
    )
    .addOption(
      new Option('--wire <wire>', "auto: native with Millrace, Kafka's with other brokers")
        .choices(['auto', 'native', 'kafka'])
        .env('MILLRACE_WIRE')
        .default('auto'),
    )
    .addOption(timeout)
}

function timeoutOption(): Option {
  return new Option(
    '--timeout <ms>',
    'how long to try before giving up; 5000 at most while no broker responds at all',
  )
    .argParser(integerParser(1, 0x7fffffff))
    .default(DEFAULT_TIMEOUT_MS)
}

/** Merges the client config file and environment variables into the command's options. @throws CliError */
async function applyClientConfig(command: Command): Promise<void> {
  const file = clientConfigPath(command)
  const variables = securityEnvVars()
  if (file === undefined && variables.length === 0) return
  if (file !== undefined && file === process.env['MILLRACE_COMMAND_CONFIG'] && !existsSync(file)) {
    throw new CliError(
      'CONFIG',
      `MILLRACE_COMMAND_CONFIG: ${file} does not exist`,
      'If its cluster is gone, run `unset MILLRACE_COMMAND_CONFIG`.',
      ExitCode.usage,
    )
  }
  const { readConnectionSettings } = await import('../connection/connection-settings.ts')
  const { Output } = await import('../terminal/output.ts')
  const output = new Output(command.optsWithGlobals()['output'] === 'json' ? 'json' : 'text')
  const { bootstrap, tls, sasl } = readConnectionSettings(file, variables, (text) => output.warn(text))
  command.setOptionValue('tls', tls).setOptionValue('sasl', sasl)
  // The config file's address overrides MILLRACE_BOOTSTRAP, so that a stale variable can't send the file's credentials to another
  // cluster.
  if (bootstrap !== undefined && command.getOptionValueSource('bootstrap') !== 'cli')
    command.setOptionValue('bootstrap', bootstrap)
}

export function clientConfigPath(command: Command): string | undefined {
  // Include the parent commands' options: in `millrace broker list --config FILE`, the parent `broker` parses --config.
  const { config, commandConfig } = command.optsWithGlobals<{ config?: unknown; commandConfig?: string }>()
  return typeof config === 'string' ? config : commandConfig || undefined
}

export function securityEnvVars(): (readonly [string, string])[] {
  return Object.entries(process.env).flatMap(([name, value]) =>
    SECURITY_VARIABLE.test(name) && value ? [[name, value] as const] : [],
  )
}

export function integerParser(min: number, max: number = Number.MAX_SAFE_INTEGER): (text: string) => number {
  return (text) => {
    const value = Number(text)
    if (!/^-?\d+$/.test(text) || value < min || value > max) {
      const bounds = max === Number.MAX_SAFE_INTEGER ? `of at least ${min}` : `from ${min} to ${max}`
      throw new InvalidArgumentError(`Give a whole number ${bounds}.`)
    }
    return value
  }
}

const BYTE_UNITS: Readonly<Record<string, number>> = {
  '': 1,
  b: 1,
  kb: 1e3,
  mb: 1e6,
  gb: 1e9,
  kib: 2 ** 10,
  mib: 2 ** 20,
  gib: 2 ** 30,
}

/** Parses `10MB`, `512KiB` or `1000000`, with an optional `/s`, into bytes per second (at least 1). */
export function parseByteRate(text: string): number {
  const [, number = '', unit = ''] = /^(\d+(?:\.\d+)?) ?([a-z]*)(?:\/s)?$/i.exec(text.trim()) ?? []
  const bytes = Math.round(Number(number) * (BYTE_UNITS[unit.toLowerCase()] ?? Number.NaN))
  if (number === '' || !Number.isSafeInteger(bytes) || bytes < 1)
    throw new InvalidArgumentError('Give bytes per second, such as 10MB, 512KiB or 1000000.')
  return bytes
}

const ESCAPES: Readonly<Record<string, string>> = { t: '\t', n: '\n', 0: '\0', '\\': '\\' }

/** Reads `\t` as a tab, because a tab is hard to type in a shell. Also `\n`, `\0`, and `\\` for a backslash. */
export function parseSeparator(text: string): string {
  return text.replace(/\\([tn0\\])/g, (_escape, letter: string) => ESCAPES[letter]!)
}

/** Collects `--option KEY=VALUE` given several times. */
export function collectKeyValue(
  text: string,
  before: ReadonlyMap<string, string> = new Map(),
): Map<string, string> {
  const at = text.indexOf('=')
  if (at <= 0) throw new InvalidArgumentError('Give KEY=VALUE.')
  return new Map(before).set(text.slice(0, at), text.slice(at + 1))
}

export function collectValues(text: string, before: readonly string[] = []): string[] {
  return [...before, text]
}

/** Expands a list such as `0,2,5-7` into partition numbers. */
export function parsePartitionList(text: string): number[] {
  return text.split(',').flatMap((part) => {
    const range = /^(\d{1,9})(?:-(\d{1,9}))?$/.exec(part)
    const first = Number(range?.[1])
    const last = Number(range?.[2] ?? first)
    if (range === null || last < first || last - first > 100_000) {
      throw new InvalidArgumentError('Give partitions as 0,2,5-7.')
    }
    return Array.from({ length: last - first + 1 }, (_, index) => first + index)
  })
}

export interface ForceOption {
  readonly force?: boolean | undefined
}

/** For the commands that `guardApplications` can stop. */
export function forceOption(): Option {
  return new Option(
    '--force',
    "go on even if that loses data or stops an application, or if the check can't tell",
  )
}
