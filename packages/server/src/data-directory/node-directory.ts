/** Opens a node's data directory at startup, checks its identity, and detects whether the last shutdown was clean. */
import type { Env } from '@millrace/base'
import {
  CLEAN_SHUTDOWN_FILE,
  isIdentityWritten,
  LogDirectory,
  type LogDirectoryOptions,
  type MetaProperties,
  readRedundantFile,
  readMetaProperties,
  ensureStartReserve,
} from '@millrace/storage'
import type { NodeConfig } from '../config/node-config.ts'
import { newIdentity, verifyIdentity } from './identity.ts'
import { fullDiskHint } from '../startup/startup-error.ts'

export interface NodeDirectory {
  readonly directory: LogDirectory
  readonly identity: MetaProperties
  /** The broker epoch stored in the clean-shutdown marker; −1 if there was no marker. */
  readonly previousBrokerEpoch: number
  /** The directory is new or was shut down cleanly. */
  readonly isClean: boolean
}

const NO_BROKER_EPOCH = -1
const SYNC_FAILED = 'The disk could not sync the data directory'
const CHECK_DISK_HINT =
  'Nothing new in it is durable. Check the disk and restart: the restart rewrites whatever is in doubt.'

/** @throws StartupError DATA_FOLDER_FOREIGN; DamagedFileError, DiskError */
export async function openNodeDirectory(env: Env, config: NodeConfig): Promise<NodeDirectory> {
  const { dataDirectory: path } = config
  // Check the identity first. Opening the directory removes its clean-shutdown marker, and another node's directory must
  // stay untouched.
  const storedIdentity = readMetaProperties(env.disk, path)
  if (storedIdentity !== null) {
    verifyIdentity(storedIdentity, config)
    ensureStartupDiskSpace(env, config)
  }
  const markedEpoch = parseMarkerEpoch(readRedundantFile(env.disk, `${path}/${CLEAN_SHUTDOWN_FILE}`))
  const onFailed = (reason: string): never => env.host.halt(`${SYNC_FAILED} (${reason}). ${CHECK_DISK_HINT}`)
  const directory = await openLogDirectory({ ...env, logger: env.log, path, onFailed })
  const previousBrokerEpoch = directory.cleanShutdown ? markedEpoch : NO_BROKER_EPOCH
  const identity = storedIdentity ?? newIdentity(config, env.entropy)
  if (!isIdentityWritten(env.disk, path, identity)) {
    if (storedIdentity !== null) env.log.info({ path }, 'rewriting the identity files of the data directory')
    await awaitCallback((done) => directory.format(identity, done))
  }
  const isClean = storedIdentity === null || directory.cleanShutdown
  if (!isClean && config.broker !== null)
    env.log.warn({ path }, 'the broker did not stop cleanly, so it checks the ends of its logs')
  return { directory, identity, previousBrokerEpoch, isClean }
}

/** @throws DamagedFileError, DiskError */
export function openLogDirectory(options: LogDirectoryOptions): Promise<LogDirectory> {
  return new Promise((resolve, reject) =>
    LogDirectory.open(options, (error, found) => (found === null ? reject(error!) : resolve(found))),
  )
}

function ensureStartupDiskSpace(
  { disk, log }: Env,
  { dataDirectory: directory, reserveBytes }: NodeConfig,
): void {
  const made = ensureStartReserve(disk, directory, reserveBytes)
  if (made === null) return
  const { removedFiles, isEnough } = made
  if (removedFiles > 0)
    log.warn(
      { directory, removedFiles },
      'the disk is full and has no reserve: indexes and deleted files were removed to make room for one',
    )
  if (!isEnough)
    log.error({ directory }, `the disk may be too full for the node to serve. ${fullDiskHint(directory)}`)
}

/**
 * Closes a directory that no broker has used. Writes the clean-shutdown marker only if the directory was clean when opened.
 * @throws DiskError
 */
export async function closeNodeDirectory({
  directory,
  previousBrokerEpoch,
  isClean,
}: NodeDirectory): Promise<void> {
  if (isClean) await awaitCallback((done) => directory.close(previousBrokerEpoch, done))
}

function parseMarkerEpoch(marker: Buffer | null): number {
  if (marker === null) return NO_BROKER_EPOCH
  try {
    const { brokerEpoch } = JSON.parse(marker.toString('utf8')) as { brokerEpoch?: unknown }
    return typeof brokerEpoch === 'number' ? brokerEpoch : NO_BROKER_EPOCH
  } catch {
    // A corrupt clean-shutdown marker gives no broker epoch.
    return NO_BROKER_EPOCH
  }
}

function awaitCallback(act: (done: (error: Error | null) => void) => void): Promise<void> {
  return new Promise((resolve, reject) => act((error) => (error === null ? resolve() : reject(error))))
}
