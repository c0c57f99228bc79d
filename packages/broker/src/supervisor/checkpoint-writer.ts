/**
 * Writes the data directory's checkpoints for all shards, and serves their other calls about that directory.
 *
 * Owns: what was written last, so that an idle broker writes nothing. Must not know: shards.
 */
import { type LogDirectory, partitionName, type TopicPartition } from '@millrace/storage'
import type {
  LogFailure,
  PartitionCheckpoint,
  RemovedDirectory,
  SupervisorCalls,
} from '../context/supervisor-calls.ts'

export class CheckpointWriter implements Omit<
  SupervisorCalls,
  | 'controllerRequest'
  | 'alterPartition'
  | 'alterRemoteState'
  | 'expireGroupConfigs'
  | 'allocateProducerIds'
  | 'describeConfigs'
  | 'describeSecurity'
  | 'scrub'
  | 'callRegistry'
  | 'schemaIds'
  | 'lostFollowers'
  | 'writeRefused'
  | 'leaderLost'
> {
  readonly #directory: LogDirectory
  readonly #written = new Map<string, PartitionCheckpoint>()
  /** Partitions saved or removed since the shards were polled. The offsets that the poll returns for them may be stale. */
  readonly #changedSincePoll = new Set<string>()
  /** The latest checkpoint write. It includes all offsets that were staged before it began. */
  #writing: Promise<void> = Promise.resolve()

  constructor(directory: LogDirectory) {
    this.#directory = directory
  }

  /** Stores offsets in memory for the next checkpoint write. @returns whether any of them changed */
  stageOffsets(checkpoints: readonly PartitionCheckpoint[]): boolean {
    const updated = checkpoints.filter(
      (checkpoint) => !isUnchanged(checkpoint, this.#written.get(partitionName(checkpoint))),
    )
    for (const checkpoint of updated) {
      const known = this.#written.get(partitionName(checkpoint))
      this.#written.set(partitionName(checkpoint), { ...known, ...checkpoint })
      this.#directory.setOffsets(checkpoint, checkpoint)
    }
    return updated.length > 0
  }

  /** Collects the shards' reports, and writes the checkpoints if anything is new. @throws DiskError */
  async collectAndWrite(collect: () => Promise<readonly PartitionCheckpoint[]>): Promise<void> {
    this.#changedSincePoll.clear()
    const reports = await collect()
    if (this.stageOffsets(reports.filter((report) => !this.#changedSincePoll.has(partitionName(report)))))
      await this.write()
  }

  /** @throws DiskError */
  write(): Promise<void> {
    this.#writing = this.#write()
    return this.#writing
  }

  async #write(): Promise<void> {
    try {
      await new Promise<void>((resolve, reject) =>
        this.#directory.checkpoint((error) => (error === null ? resolve() : reject(error))),
      )
    } catch (error) {
      // Forget what was written, so that the next round writes the checkpoints again.
      this.#written.clear()
      throw error
    }
  }

  async saveCheckpoint(checkpoint: PartitionCheckpoint): Promise<void> {
    this.#changedSincePoll.add(partitionName(checkpoint))
    // Even if nothing is new, wait for the latest write: it may not have put these offsets on disk yet.
    await (this.stageOffsets([checkpoint]) ? this.write() : this.#writing)
  }

  async logFailed(failure: LogFailure): Promise<void> {
    this.#directory.onLogFailed(failure)
  }

  forgetPartition(partition: TopicPartition): Promise<void> {
    this.#changedSincePoll.add(partitionName(partition))
    this.#written.delete(partitionName(partition))
    return new Promise((resolve, reject) =>
      this.#directory.removeFromCheckpoints(partition, (error) =>
        error === null ? resolve() : reject(error),
      ),
    )
  }

  async directoryRemoved({ path, delayMs }: RemovedDirectory): Promise<void> {
    this.#directory.scheduleDirDeletion(path, delayMs)
  }
}

function isUnchanged(updated: PartitionCheckpoint, known: PartitionCheckpoint | undefined): boolean {
  const { recoveryPoint, logStartOffset, highWatermark, owedEndOffset, cleanedEndOffset, topicId } = updated
  return (
    known !== undefined &&
    (recoveryPoint === undefined || recoveryPoint === known.recoveryPoint) &&
    (logStartOffset === undefined || logStartOffset === known.logStartOffset) &&
    (highWatermark === undefined || highWatermark === known.highWatermark) &&
    (owedEndOffset === undefined || owedEndOffset === known.owedEndOffset) &&
    (cleanedEndOffset === undefined || cleanedEndOffset === known.cleanedEndOffset) &&
    (topicId === undefined || topicId === known.topicId)
  )
}
