/**
 * Checks the logs for `log verify`. A stopped node's directory gets the dry run of `log repair`, which finds the lost records, and
 * each of its logs is read as the flush journal's replay leaves it. Any other log is read as it is.
 *
 * Must not know: how results are shown. Its only rule of its own is that records must parse.
 */
import { basename, dirname, join, resolve } from 'node:path'
import { type Disk, DiskError, type Offset, partitionName, type TopicPartition } from '@millrace/base'
import { nodeDisk } from '@millrace/base/node'
import { type DirectoryRepair, StartupError, verifyDataDirectory } from '@millrace/server'
import {
  checkStoredLog,
  IDENTITY_FILES,
  parsePartitionDirName,
  parseSegmentFileName,
} from '@millrace/storage'
import type { LogLoss, RecoveryInput, SegmentCheck } from '@millrace/storage'
import { CliError } from '../program/cli-error.ts'
import { readBatchRecords } from './batch-description.ts'
import { ExpectedLogs, METADATA_LOG_DIR } from './expected-log.ts'

/** Records that a node lacks. */
export interface Loss extends Pick<LogLoss, 'lost' | 'reason'> {
  /** The log's directory, which may be missing. It is the node's if that can't start. */
  readonly directory: string
}

export interface LogVerificationOptions {
  /** Called after each step with the bytes that it has read. It may throw to end the verification. */
  readonly onStep: (directory: string, bytes: number) => Promise<void>
}

/** A running node appends, deletes and compacts during the check, so damage counts only if it is found this often. */
const RUNNING_NODE_ATTEMPTS = 3
/** Any of these shows that a directory is a node's, even if a copy lacks the others. */
const NODE_ENTRIES = [...IDENTITY_FILES, METADATA_LOG_DIR]

export class LogVerification {
  readonly losses: Loss[] = []
  /** The data directories in which no search for lost records was possible. */
  readonly runningNodes: string[] = []
  /** See `DirectoryVerification.onCommitAhead`. */
  readonly commitsAhead: { readonly directory: string; readonly group: string }[] = []
  readonly #options: LogVerificationOptions
  readonly #disk = nodeDisk()
  readonly #expected = new ExpectedLogs(this.#disk)
  /** By the absolute path of their directory. */
  readonly #segments = new Map<string, readonly SegmentCheck[]>()

  constructor(options: LogVerificationOptions) {
    this.#options = options
  }

  get segments(): SegmentCheck[] {
    return [...this.#segments.values()].flat().toSorted((a, b) => (a.path < b.path ? -1 : 1))
  }

  /** @throws DiskError */
  async verifyFile(path: string): Promise<void> {
    const { baseOffset } = parseSegmentFileName(basename(path))!
    await this.#verifyLog(this.#disk, this.#expected.recoveryInputOf(dirname(resolve(path))), baseOffset)
  }

  /** @param directories those at or below `root` that have segments. @throws DiskError, CliError */
  async verifyDirectories(root: string, directories: readonly string[]): Promise<void> {
    const byParent = Map.groupBy(
      directories.map((directory) => resolve(directory)),
      (directory) => dirname(directory),
    )
    for (const [parent, logs] of byParent) {
      // If the root is itself a log's directory, its node is asked only about that log.
      const only = logs[0] === resolve(root) ? parsePartitionDirName(basename(logs[0])) : undefined
      const isNode = NODE_ENTRIES.some((name) => this.#disk.exists(join(parent, name)))
      if (isNode && only !== null) await this.#findLosses(parent, logs, only)
      const attempts = this.runningNodes.includes(parent) ? RUNNING_NODE_ATTEMPTS : 1
      for (const log of logs) if (!this.#segments.has(log)) await this.#verifyAsItIs(log, attempts)
    }
  }

  async #findLosses(node: string, logs: readonly string[], only: TopicPartition | undefined): Promise<void> {
    const metadataLog = join(node, METADATA_LOG_DIR)
    try {
      const repair = await verifyDataDirectory(node, {
        only,
        verifyLog: (disk, input) => this.#verifyLog(disk, this.#expected.withKnownEnd(input)),
        onCommitAhead: (directory, group) => void this.commitsAhead.push({ directory, group }),
      })
      for (const { lost, reason, ...partition } of repair.partitions)
        this.losses.push({ directory: join(node, partitionName(partition)), lost, reason })
      if (only !== undefined && !logs.includes(metadataLog)) return
      const loss = findMetadataLoss(repair, logs.includes(metadataLog))
      if (loss !== null) this.losses.push({ directory: metadataLog, lost: loss.lost, reason: loss.reason })
    } catch (error) {
      if (!(error instanceof StartupError)) throw error
      if (error.code === 'DATA_FOLDER_IN_USE') this.runningNodes.push(node)
      // A single log can be judged without its node's other files, and so can the logs of Apache Kafka.
      else if (only !== undefined || error.code === 'DATA_FOLDER_FOREIGN') return
      else if (error.code === 'DATA_FOLDER_DAMAGED')
        this.losses.push({ directory: node, lost: [], reason: error.message })
      else throw new CliError(error.code, error.message, error.hint)
    }
  }

  async #verifyAsItIs(directory: string, attempts: number): Promise<void> {
    for (let left = attempts - 1; left > 0; left--) {
      try {
        if (await this.#verifyLog(this.#disk, this.#expected.recoveryInputOf(directory))) return
      } catch (error) {
        // The running node has deleted a segment, or the whole partition.
        if (!(error instanceof DiskError) || error.code !== 'ENOENT') throw error
        if (!this.#disk.exists(directory)) return void this.#segments.delete(directory)
      }
      this.#expected.forgetCheckpoints()
    }
    await this.#verifyLog(this.#disk, this.#expected.recoveryInputOf(directory))
  }

  /** @returns whether the log is intact */
  async #verifyLog(disk: Disk, input: RecoveryInput, only?: Offset): Promise<boolean> {
    const directory = resolve(input.directory)
    const steps = checkStoredLog(disk, input, {
      only,
      checkBatch: (batch) => readBatchRecords(batch).problem,
    })
    for (let step = steps.next(); ; step = steps.next()) {
      if (step.done === true) {
        this.#segments.set(directory, step.value)
        return step.value.every(({ damage }) => damage.length === 0)
      }
      await this.#options.onStep(directory, step.value)
    }
  }
}

function findMetadataLoss(
  { metadata, hasLostProducerIds }: DirectoryRepair,
  hasSegments: boolean,
): Omit<Loss, 'directory'> | null {
  if (metadata !== null) return metadata
  if (!hasSegments) return { lost: [], reason: 'it is missing' }
  return hasLostProducerIds ? { lost: [], reason: "it is older than the partitions' records" } : null
}
