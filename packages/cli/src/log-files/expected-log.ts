/**
 * What a partition's directory must hold, if no dry run of its node's startup can tell: the node is running, or the directory has
 * been copied alone. The node's checkpoints say it if they are there, and otherwise the names of the log's own files.
 */
import { basename, dirname, resolve } from 'node:path'
import { type Disk, getOrInsert, type Offset } from '@millrace/base'
import {
  DamagedFileError,
  DEFAULT_LOG_CONFIG,
  FileSuffix,
  OffsetCheckpoint,
  parsePartitionDirName,
  parseSegmentFileName,
  parseTicketFileName,
  type RecoveryInput,
} from '@millrace/storage'

export const METADATA_LOG_DIR = '__cluster_metadata-0'
const RECOVERY_POINTS = 'recovery-point-offset-checkpoint'

export class ExpectedLogs {
  readonly #disk: Disk
  /** By path; null for a corrupt checkpoint. */
  readonly #checkpoints = new Map<string, OffsetCheckpoint | null>()

  constructor(disk: Disk) {
    this.#disk = disk
  }

  /** @throws DiskError */
  recoveryInputOf(directory: string): RecoveryInput {
    const checkpointed = this.#checkpointed(directory, RECOVERY_POINTS)
    const names = this.#disk.list(directory).map(({ name }) => name)
    const files = names
      .flatMap((name) => parseSegmentFileName(name) ?? [])
      .filter(({ stage }) => stage === '')
    const lastOffsetOf = (wanted: string): number =>
      files.reduce(
        (last, { suffix, baseOffset }) => (suffix === wanted ? Math.max(last, baseOffset) : last),
        0,
      )
    const lastBase = lastOffsetOf(FileSuffix.log)
    // A producer snapshot is named after an offset that the log has reached, and a clean shutdown takes one at the log's end.
    const reached = checkpointed ?? Math.max(lastBase, lastOffsetOf(FileSuffix.producerSnapshot))
    // The last records may be only in the flush journal.
    const usesJournal = names.some((name) => parseTicketFileName(name)?.isEnded === false)
    return {
      directory,
      recoveryPoint: (usesJournal ? Math.min(reached, lastBase) : reached) as Offset,
      cleanShutdown: false,
      logStartOffset: this.#checkpointed(directory, 'log-start-offset-checkpoint') ?? null,
      indexIntervalBytes: DEFAULT_LOG_CONFIG.indexIntervalBytes,
      // The topic's configuration is unknown, so it may be compacted.
      gapsAllowed: true,
      tracksProducers: false,
    }
  }

  /** A dry run expects no records of a node that lacks its checkpoints, so the log's own files must tell its end. @throws DiskError */
  withKnownEnd(input: RecoveryInput): RecoveryInput {
    const { directory } = input
    if (this.#disk.exists(resolve(checkpointDirOf(directory), RECOVERY_POINTS))) return input
    // The directory may exist only in the dry run.
    if (!this.#disk.exists(directory)) return input
    return { ...input, recoveryPoint: this.recoveryInputOf(directory).recoveryPoint }
  }

  /** Call this if a running node may have saved newer checkpoints. */
  forgetCheckpoints(): void {
    this.#checkpoints.clear()
  }

  #checkpointed(directory: string, name: string): Offset | undefined {
    const partition = parsePartitionDirName(basename(directory))
    if (partition === null) return undefined
    const holder = checkpointDirOf(directory)
    return getOrInsert(this.#checkpoints, resolve(holder, name), () => this.#open(holder, name))?.get(
      partition,
    )
  }

  #open(holder: string, name: string): OffsetCheckpoint | null {
    try {
      return OffsetCheckpoint.open(this.#disk, holder, name)
    } catch (error) {
      // `checkCheckpoints` reports it.
      if (error instanceof DamagedFileError) return null
      throw error
    }
  }
}

/** The metadata log keeps its checkpoints in its own directory. */
function checkpointDirOf(directory: string): string {
  return basename(directory) === METADATA_LOG_DIR ? directory : dirname(directory)
}
