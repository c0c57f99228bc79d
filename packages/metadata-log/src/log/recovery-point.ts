/**
 * The metadata log's checkpoints: the offset up to which it is known to be on disk, and its start offset. A damaged
 * batch above the recovery point is a torn tail and is truncated. Below it, damage is data loss and must be reported.
 * `recovery-point-writer.ts` explains how far the recovery point can lag.
 */
import { type Disk, type DiskError, offset, type Offset } from '@millrace/base'
import { type Log, type LogCheckpoints, OffsetCheckpoint, runAll } from '@millrace/storage'
import { METADATA_PARTITION, METADATA_TOPIC } from '../metadata-topic.ts'
import { ProgressFile } from './progress-file.ts'

/** Kafka's names for such files. */
const RECOVERY_POINT_FILE = 'recovery-point-offset-checkpoint'
const LOG_START_FILE = 'log-start-offset-checkpoint'
const PARTITION = { topic: METADATA_TOPIC, partition: METADATA_PARTITION }

type Done = (error: DiskError | null) => void

export class RecoveryPoint implements LogCheckpoints {
  readonly progress: ProgressFile
  readonly #disk: Disk
  readonly #directory: string
  /** Saves that are running, and the files with a failed last save. Their content on disk is unknown. */
  #saving = 0
  readonly #unsaved = new Set<OffsetCheckpoint>()
  readonly #recoveryPoint: OffsetCheckpoint
  readonly #logStart: OffsetCheckpoint

  /** @throws DamagedFileError, DiskError */
  constructor(disk: Disk, directory: string) {
    this.#recoveryPoint = OffsetCheckpoint.open(disk, directory, RECOVERY_POINT_FILE)
    this.#logStart = OffsetCheckpoint.open(disk, directory, LOG_START_FILE)
    this.progress = new ProgressFile(disk, directory)
    this.#disk = disk
    this.#directory = directory
  }

  /** 0 before the first was written. */
  get offset(): Offset {
    return this.#recoveryPoint.get(PARTITION) ?? offset(0)
  }

  /** Null if the log's start has never moved. */
  get logStartOffset(): Offset | null {
    return this.#logStart.get(PARTITION) ?? null
  }

  /** Whether one of a checkpoint's two files was unusable at the start. */
  get hadBadCopy(): boolean {
    return this.#recoveryPoint.badPaths.length + this.#logStart.badPaths.length > 0
  }

  /** Compares the files with what was saved. @throws DamagedFileError, DiskError */
  get isCorrupt(): boolean {
    if (this.#saving > 0 || this.#unsaved.size > 0) return false
    const differs = (saved: OffsetCheckpoint, name: string): boolean => {
      const found = OffsetCheckpoint.open(this.#disk, this.#directory, name)
      return found.badPaths.length > 0 || found.get(PARTITION) !== saved.get(PARTITION)
    }
    return (
      this.progress.isCorrupt ||
      differs(this.#recoveryPoint, RECOVERY_POINT_FILE) ||
      differs(this.#logStart, LOG_START_FILE)
    )
  }

  /** Writes both checkpoints again. After a failed sync they may be readable but not on disk. @param done runs later */
  renew(done: Done): void {
    this.#save(this.#recoveryPoint, (error) =>
      error === null ? this.#save(this.#logStart, done) : done(error),
    )
  }

  persistRecoveryPoint(log: Pick<Log, 'recoveryPoint'>, done: Done): void {
    this.#recoveryPoint.set(PARTITION, log.recoveryPoint)
    runAll([(saved) => this.progress.sync(saved), (saved) => this.#save(this.#recoveryPoint, saved)], done)
  }

  persistLogStartOffset(log: Pick<Log, 'logStartOffset'>, done: Done): void {
    this.#logStart.set(PARTITION, log.logStartOffset)
    this.#save(this.#logStart, done)
  }

  #save(checkpoint: OffsetCheckpoint, done: Done): void {
    this.#saving += 1
    checkpoint.save((error) => {
      this.#saving -= 1
      if (error === null) this.#unsaved.delete(checkpoint)
      else this.#unsaved.add(checkpoint)
      done(error)
    })
  }
}
