/**
 * Runs a node as a process. On the first stop signal, the node hands over its leaderships, finishes in-flight requests, flushes
 * its logs and writes the clean-shutdown marker. A second signal exits at once, as a crash would.
 */
import { DiskError, type Logger } from '@millrace/base'
import { nodeHost, openFilesMax, cleanUpWhenIdle } from '@millrace/base/node'
import { onStopSignal, STOP_EXIT_CODES } from '@millrace/base/node/stop-signals'
import { DEFAULT_HTTP_LISTENERS } from './config/http-listeners.ts'
import { type ConfigSources, type LoadedConfig, loadConfig } from './config/load-config.ts'
import { nodeConfig } from './config/node-config.ts'
import { watchDataDirectory } from './data-directory/data-directory-watch.ts'
import { createLog } from './logging/log.ts'
import type { RunningNode } from './node/node.ts'
import { type ProcessOptions, startConfiguredNode } from './server.ts'
import { prepareShardWorkers } from './shard-workers.ts'
import { StartupError } from './startup/startup-error.ts'

export { DEFAULT_HTTP_LISTENERS, StartupError }

export const EXIT_UNEXPECTED = 70

/**
 * Resolves when the node has stopped. The option `signal` stops it as SIGTERM does.
 * @throws StartupError when it cannot start, finds later that it belongs to another cluster than its peers, or cannot leave
 * its data directory in order
 */
export async function runNode(
  sources: ConfigSources,
  { signal, ...callbacks }: Pick<ProcessOptions, 'signal' | 'onHttp' | 'onSchemaRegistry'> = {},
): Promise<void> {
  const loaded = await loadConfig(sources)
  const { broker } = nodeConfig(loaded)
  prepareShardWorkers(broker?.scalesShards === true ? 1 : (broker?.shards ?? 0), broker?.shardHeapBytes)
  const { 'logging.level': level, 'logging.format': format } = loaded.values
  const log = createLog({ level, format })
  const stop = listenForStop(log, signal)
  exitOnUncaughtErrors(log)

  const node = await startUnlessStopped(loaded, log, { signal: stop.signal, ownsProcess: true, ...callbacks })
  if (node === null) {
    log.info({}, 'stopped before it was ready')
    return
  }
  reportReady(node, loaded, log)
  haltIfDirectoryRemoved(node, log)
  cleanUpWhenIdle(log)

  const rejection = await Promise.race([stop.requested, node.refused])
  await closeNode(node)
  if (rejection instanceof StartupError) throw rejection
  log.info({ uptimeMs: Math.round(performance.now()) }, `${primaryRoleName(node)} has stopped cleanly`)
}

/** @returns null if the stop signal aborted startup, which can wait a long time for a controller */
async function startUnlessStopped(
  loaded: LoadedConfig,
  logger: Logger,
  options: ProcessOptions & { readonly signal: AbortSignal },
): Promise<RunningNode | null> {
  if (options.signal.aborted) return null
  try {
    return await startConfiguredNode(loaded, logger, options)
  } catch (error) {
    if (options.signal.aborted) return null
    throw error
  }
}

/**
 * Halts the node if its data directory disappears. Otherwise the node would keep acknowledging records that it could not find
 * after a restart.
 */
function haltIfDirectoryRemoved({ dataDirectory }: RunningNode, logger: Logger): void {
  const reason = `The data directory ${dataDirectory} is gone: it was removed, renamed or unmounted. The next start would not find what is written now.`
  watchDataDirectory(dataDirectory, () => nodeHost(logger).halt(reason))
}

/** Converts a disk error during shutdown into a StartupError, so that it is not reported as a bug in Millrace. */
async function closeNode(node: RunningNode): Promise<void> {
  try {
    await node.close()
  } catch (error) {
    if (!(error instanceof DiskError)) throw error
    throw new StartupError(
      'DATA_FOLDER_UNWRITABLE',
      `stopped, but data directory ${node.dataDirectory} could not be closed cleanly: ${error.message}`,
      'Check the disk and its free space. The next start scans the ends of the logs, as after a crash.',
    )
  }
}

function reportReady(node: RunningNode, { explicit }: LoadedConfig, logger: Logger): void {
  const {
    nodeId,
    clusterId,
    roles,
    dataDirectory: data,
    bootstrap,
    controllerListener,
    httpUrl,
    shards,
  } = node
  const address = bootstrap ?? controllerListener
  const http = httpUrl === null ? {} : { http: httpUrl }
  const readyFields = { address, ...http, nodeId, clusterId, roles, data, openFilesMax: openFilesMax() }
  const startedMs = Math.round(performance.now())
  if (bootstrap === null) logger.info({ ...readyFields, startedMs }, 'controller is ready')
  else {
    const flush = explicit.get('log.flush.policy') ?? 'commit'
    const controller = controllerListener === null ? {} : { controllerListener }
    const registry = node.schemaRegistryUrl === null ? {} : { schemaRegistry: node.schemaRegistryUrl }
    logger.info({ ...readyFields, ...controller, ...registry, shards, flush, startedMs }, 'broker is ready')
  }
}

function primaryRoleName({ bootstrap }: RunningNode): string {
  return bootstrap === null ? 'controller' : 'broker'
}

function listenForStop(
  logger: Logger,
  request: AbortSignal | undefined,
): { readonly requested: Promise<void>; readonly signal: AbortSignal } {
  const { promise, resolve } = Promise.withResolvers<void>()
  const abort = new AbortController()
  const stop = (fields: { readonly signal?: string }): void => {
    if (abort.signal.aborted) return
    logger.info(fields, 'stopping')
    abort.abort()
    resolve()
  }
  if (request?.aborted === true) stop({})
  request?.addEventListener('abort', () => stop({}))
  let signals = 0
  onStopSignal((signal) => {
    if (++signals > 1) {
      logger.warn({ signal }, 'second signal: stopping at once')
      process.exit(STOP_EXIT_CODES[signal])
    }
    stop({ signal })
  })
  return { requested: promise, signal: abort.signal }
}

/** An unexpected error leaves the process in an unknown state: exit, and let recovery sort it out. */
function exitOnUncaughtErrors(logger: Logger): void {
  const die = (error: unknown): void => {
    logger.error({ error }, 'stopping because of a defect')
    process.exit(EXIT_UNEXPECTED)
  }
  process.on('uncaughtException', die)
  process.on('unhandledRejection', die)
}
