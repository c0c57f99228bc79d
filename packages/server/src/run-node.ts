/**
 * Runs a node as a process. On the first stop signal, the node hands over its leaderships, finishes in-flight requests, flushes
 * its logs and writes the clean-shutdown marker. A second signal exits at once, as a crash would. The process ends even if a
 * file call hangs.
 */
import { DiskError, type Logger } from '@millrace/base'
import { ExitWatchdog, nodeHost, openFilesMax, cleanUpWhenIdle } from '@millrace/base/node'
import { onStopSignal, STOP_EXIT_CODES } from '@millrace/base/node/stop-signals'
import { ShutdownHangError } from '@millrace/broker'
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
const EXIT_FAILED = 1
const UNCLEAN_HINT =
  'Check the disk and its free space. The next start scans the ends of the logs, as after a crash.'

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
  const { broker, membership } = nodeConfig(loaded)
  prepareShardWorkers(broker?.shards ?? 0, broker?.shardHeapLimitBytes)
  const { 'logging.level': level, 'logging.format': format } = loaded.values
  const log = createLog({ level, format })
  const stop = listenForStop(log, signal)
  exitOnUncaughtErrors(log)
  const watchdog = new ExitWatchdog(membership.shutdownStallTimeoutMs, EXIT_FAILED)
  void stop.requested.then(() => watchdog.onStopping())
  try {
    await serve(loaded, log, stop, callbacks)
  } finally {
    watchdog.onStopped(() =>
      log.warn(
        { pending: process.getActiveResourcesInfo() },
        'exiting, although some calls have not returned',
      ),
    )
  }
}

async function serve(
  loaded: LoadedConfig,
  log: Logger,
  stop: ReturnType<typeof listenForStop>,
  callbacks: ProcessOptions,
): Promise<void> {
  const starting = startUnlessStopped(loaded, log, { ...callbacks, signal: stop.signal, ownsProcess: true })
  const node = await Promise.race([starting, stop.requested.then(() => failIfStartHangs(starting, loaded))])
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

/** An abort does not interrupt the recovery of logs, or a file call. Ending the process instead is safe, because it is like a crash. */
function failIfStartHangs<T>(starting: Promise<T>, loaded: LoadedConfig): Promise<T> {
  const timeoutMs = nodeConfig(loaded).membership.shutdownStallTimeoutMs
  return new Promise((resolve, reject) => {
    const message = `stopped while it was still opening its data directory, after waiting ${timeoutMs} ms for that`
    const timer = setTimeout(
      () => reject(new StartupError('DATA_FOLDER_UNWRITABLE', message, UNCLEAN_HINT)),
      timeoutMs,
    )
    void starting.then(resolve, reject).finally(() => clearTimeout(timer))
  })
}

/**
 * Halts the node if its data directory disappears. Otherwise the node would keep acknowledging records that it could not find
 * after a restart.
 */
function haltIfDirectoryRemoved({ dataDirectory }: RunningNode, logger: Logger): void {
  const reason = `The data directory ${dataDirectory} is gone: it was removed, renamed or unmounted. The next start would not find what is written now.`
  watchDataDirectory(dataDirectory, () => nodeHost(logger).halt(reason))
}

/** Converts a disk error or a hang during shutdown into a StartupError, so that it is not reported as a bug in Millrace. */
async function closeNode(node: RunningNode): Promise<void> {
  try {
    await node.close()
  } catch (error) {
    if (!(error instanceof DiskError || error instanceof ShutdownHangError)) throw error
    throw new StartupError(
      'DATA_FOLDER_UNWRITABLE',
      `stopped, but data directory ${node.dataDirectory} could not be closed cleanly: ${error.message}`,
      UNCLEAN_HINT,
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
