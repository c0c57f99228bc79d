/**
 * Servers inside another program: for tests, and for applications that embed a broker.
 *
 * Invariant: the server's code is imported only at the first start. Every application that imports `millrace` loads this file.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  anyObject,
  type AnyOptionTable,
  anything,
  findOptionProblem,
  flag,
  type Logger,
  ONE_THREAD_SETTINGS,
  type OptionTable,
  text,
} from '@millrace/base'
import { silentLog } from '@millrace/base/node'
import { REMOVE_TREE } from '@millrace/base/node/platform'
import type { LoadedConfig } from './config/load-config.ts'
import type { Setting } from './config/setting.ts'
import type { RunningServer } from './server.ts'
import { StartupError } from './startup/startup-error.ts'

type Settings = Readonly<Record<string, string | number | boolean>>

/** Options of `startServer` and `startEmbeddedServer`. */
export interface ServerOptions {
  /** Config keys and values (docs/reference/config.md). They override the file and the environment. */
  readonly settings?: Settings
  readonly configFile?: string
  /** Environment variables named MILLRACE_…; none when left out. */
  readonly environment?: Readonly<Record<string, string | undefined>>
  /** Serves the schema registry over HTTP at `schemaRegistryUrl`: a free port, unless `schema.registry.listeners` is set. */
  readonly schemaRegistry?: boolean
  /** Receives the log lines. By default nothing is logged. */
  readonly log?: Logger
}

const SERVER_OPTIONS = {
  settings: anyObject(),
  configFile: text(),
  environment: anyObject(),
  schemaRegistry: flag(),
  log: anything(),
} satisfies OptionTable<ServerOptions>

/** @throws StartupError for an unknown option or an invalid value */
export function checkStartOptions(what: string, table: AnyOptionTable, options: object): void {
  const problem = findOptionProblem(what, table, options)
  if (problem !== null) throw new StartupError('CONFIG_INVALID', problem)
}

/**
 * Starts a server in this process, with a broker's defaults. By default it is a single-node cluster; with
 * `process.roles` and `controller.quorum.voters` it joins a larger one.
 * @throws StartupError when it cannot start: configuration, data directory, address
 */
export async function startServer(options: ServerOptions): Promise<RunningServer> {
  checkStartOptions('startServer', SERVER_OPTIONS, options)
  return await startFromConfig(await loadSettings(options), options)
}

async function startFromConfig(
  loaded: LoadedConfig,
  { log = silentLog }: ServerOptions,
): Promise<RunningServer> {
  const { hasBrokerRole, startConfiguredNode } = await import('./server.ts')
  const node = await startConfiguredNode(loaded, log)
  if (hasBrokerRole(node)) return node
  await node.close()
  throw new StartupError(
    'CONFIG_INVALID',
    'process.roles=controller makes no server for clients: add the role broker',
  )
}

/**
 * Loads the configuration from `settings` and the other sources.
 * @param defaults apply to keys that no source sets
 * @throws StartupError
 */
export async function loadSettings(options: ServerOptions, defaults: Settings = {}): Promise<LoadedConfig> {
  const { settings = {}, configFile = null, environment = {} } = options
  const registry = options.schemaRegistry === true ? { 'schema.registry.listeners': '127.0.0.1:0' } : {}
  const sources = {
    configFile,
    environment,
    flags: toSettingList(settings, 'settings'),
    defaults: toSettingList({ ...defaults, ...registry }, 'default'),
  }
  const { loadConfig } = await import('./config/load-config.ts')
  return await loadConfig(sources)
}

function toSettingList(settings: Settings, origin: string): Setting[] {
  return Object.entries(settings).map(([key, value]) => ({ key, value: String(value), origin }))
}

/** Defaults that suit a test: one thread, and no waiting for the disk or for more members of a group. */
export const TEST_SETTINGS = {
  ...ONE_THREAD_SETTINGS,
  'flush.policy': 'os',
  'offsets.topic.num.partitions': 1,
  'transaction.state.log.num.partitions': 1,
  'group.initial.rebalance.delay.ms': 0,
} as const

const EMBEDDED_SETTINGS = { ...TEST_SETTINGS, listeners: '127.0.0.1:0' } as const

/**
 * Starts a server for a test, on this thread and within milliseconds. Unless `log.dirs` is set, its data is in a
 * temporary directory that is removed when the server closes.
 *
 * @example
 * ```ts
 * await using server = await startEmbeddedServer()
 * const producer = new Producer({ bootstrap: server.bootstrap })
 * ```
 */
export function startEmbeddedServer<HasRegistry extends boolean | undefined = false>(
  options?: ServerOptions & { readonly schemaRegistry?: HasRegistry },
): Promise<
  [HasRegistry] extends [true] ? RunningServer & { readonly schemaRegistryUrl: string } : RunningServer
>
export async function startEmbeddedServer(options: ServerOptions = {}): Promise<RunningServer> {
  checkStartOptions('startEmbeddedServer', SERVER_OPTIONS, options)
  const given = await loadSettings(options, EMBEDDED_SETTINGS)
  if (given.explicit.has('log.dirs')) return await startFromConfig(given, options)
  const dir = mkdtempSync(join(tmpdir(), 'millrace-'))
  const removeDir = (): void => rmSync(dir, REMOVE_TREE)
  try {
    const loaded = await loadSettings(options, { ...EMBEDDED_SETTINGS, 'log.dirs': dir })
    const server = await startFromConfig(loaded, options)
    const close = (): Promise<void> => server.close().finally(removeDir)
    return { ...server, close, [Symbol.asyncDispose]: close }
  } catch (error) {
    removeDir()
    throw error
  }
}
