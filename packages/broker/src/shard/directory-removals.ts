/**
 * Removes the directories of partitions that this shard no longer has. Each directory is first renamed, because a new partition
 * may be waiting for the name, and is emptied later.
 *
 * Owns: each removal until its directory is renamed. Must not know: what waits for a removal, metadata.
 * Invariant: a removal is retried for as long as the disk is full, or Windows has a file in the directory open. After any
 * other error the directory stays.
 */
import type { DiskError, Env } from '@millrace/base'
import { catchDiskError, isOutOfSpace, partitionName } from '@millrace/storage'
import { Partition } from '@millrace/partition'
import type { Deadlines } from '@millrace/partition'
import type { LogIdentity, LogOpener } from './log-opener.ts'
import type { SupervisorCalls } from '../context/supervisor-calls.ts'
import { UnopenedReplica } from './unopened-replica.ts'

export interface DirectoryRemovalsOptions {
  readonly env: Pick<Env, 'log'>
  readonly deadlines: Deadlines
  readonly logs: LogOpener
  readonly folders: Pick<SupervisorCalls, 'forgetPartition' | 'directoryRemoved'>
}

export interface DirectoryRemoval {
  /** Resolves after the first attempt: true if no retry is needed. */
  readonly tried: Promise<boolean>
  readonly ended: Promise<void>
  /** True if the removal may have to wait for the log to finish opening, which can require reading the whole log. */
  readonly mayTakeLong: boolean
}

const RETRY_PAUSE_MS = 1000
/** Warn only after this many EBUSY failures, because the broker's own flushes, scans and compactions briefly cause them. */
const BUSY_ATTEMPTS_PER_WARNING = 10
const STILL_BUSY =
  "the directory of a deleted partition can't be renamed yet: close the programs that use it, and check its permissions"

export class DirectoryRemovals {
  readonly #options: DirectoryRemovalsOptions
  readonly #removals = new Map<string, DirectoryRemoval>()

  constructor(options: DirectoryRemovalsOptions) {
    this.#options = options
  }

  findPending({ topic, partition }: Pick<LogIdentity, 'topic' | 'partition'>): DirectoryRemoval | undefined {
    return this.#removals.get(partitionName({ topic, partition }))
  }

  /**
   * @param replica must be closed, or never opened
   * @param delayMs time from the rename until the records are deleted; null keeps the directory of an opened replica
   */
  startRemoval(identity: LogIdentity, replica: Partition | UnopenedReplica, delayMs: number | null): void {
    const name = partitionName(identity)
    if (replica instanceof Partition) replica.log.abandon()
    let attempts = 0
    const remove = (): Promise<boolean> => this.#tryRemove(identity, replica, delayMs, ++attempts)
    const tried = remove()
    const ended = this.#retryUntilDone(tried, remove).finally(() => this.#removals.delete(name))
    this.#removals.set(name, { tried, ended, mayTakeLong: replica instanceof UnopenedReplica })
  }

  /** Resolves when each removal has had its first attempt. Failed removals are retried after the broker restarts. */
  async awaitFirstAttempts(): Promise<void> {
    await Promise.all([...this.#removals.values()].map(({ tried }) => tried))
  }

  async #retryUntilDone(tried: Promise<boolean>, retry: () => Promise<boolean>): Promise<void> {
    const { deadlines } = this.#options
    for (let hasEnded = await tried; !hasEnded; hasEnded = await retry())
      await new Promise<void>((resolve) => deadlines.after(RETRY_PAUSE_MS, resolve))
  }

  /** @returns false if the disk is too full to record that the partition is gone, or the directory is busy */
  async #tryRemove(
    identity: LogIdentity,
    replica: Partition | UnopenedReplica,
    delayMs: number | null,
    attempt: number,
  ): Promise<boolean> {
    const { folders, env, logs } = this.#options
    const { topic, partition } = identity
    try {
      if (replica instanceof UnopenedReplica) await replica.opening
      await folders.forgetPartition({ topic, partition })
      const path =
        replica instanceof Partition
          ? replica.log.remove(delayMs === null ? 'stray' : 'delete')
          : logs.removeUnopened(identity)
      if (delayMs === null)
        env.log.error(
          { topic, partition, folder: path },
          'the directory of a moved replica was set aside, because it may have the last copy of a lost object. `millrace log dump` prints its records',
        )
      else if (path !== null) await folders.directoryRemoved({ topic, partition, path, delayMs })
    } catch (error) {
      if ((error as DiskError).code === 'EBUSY') {
        if (attempt % BUSY_ATTEMPTS_PER_WARNING === 0) env.log.warn({ topic, partition, error }, STILL_BUSY)
        return false
      }
      env.log.error(
        { topic, partition, error },
        'could not remove the directory of a deleted partition: check the disk and its permissions',
      )
      if (!isOutOfSpace(error as DiskError)) return true
      if (delayMs !== null) this.#discardRecords(identity)
      return false
    }
    return true
  }

  #discardRecords(identity: LogIdentity): void {
    const error = catchDiskError(() => this.#options.logs.discardRecords(identity))
    if (error !== null)
      this.#options.env.log.error({ error }, 'could not free the space of a deleted partition')
  }
}
