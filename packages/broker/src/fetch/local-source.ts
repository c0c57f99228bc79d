/**
 * Reads this shard's partitions for a fetch that arrived on any shard, and watches them for that shard.
 *
 * Must not know: sessions, connections, how long the fetch may wait.
 */
import type { Logger } from '@millrace/base'
import type { FetchWatcher, Partition } from '@millrace/partition'
import { ErrorCode } from '@millrace/protocol'
import type { MemoryWait } from '../unsent-records.ts'
import { failedRead } from './failed-read.ts'
import { FetchRead, type FetchReadDependencies, type PartitionFilter } from './fetch-read.ts'
import type { FetchSlice, FetchSource, SliceRead } from './fetch-source.ts'

export interface LocalSourceDependencies extends FetchReadDependencies {
  readonly logger: Logger
  /** True while the shard is shutting down. Fetches must then return at once instead of waiting. */
  readonly isDraining: () => boolean
}

/** @param bytes as in `FetchWatcher.onChange` */
export type ChangeListener = (
  topic: string,
  partition: number,
  isCommittedOnly: boolean,
  bytes: number,
) => void

const NO_PARTITION: PartitionFilter = { has: () => false }
const EVERY_PARTITION: PartitionFilter = { has: () => true }

export class LocalSource implements FetchSource {
  /** Changes on this shard are reported synchronously. */
  readonly isCurrent = true
  readonly #dependencies: LocalSourceDependencies
  readonly #uncommittedWatcher: SourceWatcher
  readonly #committedWatcher: SourceWatcher

  /** @param onChange gets the changes of the partitions that were read through this source */
  constructor(dependencies: LocalSourceDependencies, onChange: ChangeListener) {
    this.#dependencies = dependencies
    this.#uncommittedWatcher = new SourceWatcher(false, onChange)
    this.#committedWatcher = new SourceWatcher(true, onChange)
  }

  read(slice: FetchSlice, onRead: (read: SliceRead) => void): void {
    const { isDraining } = this.#dependencies
    const read = this.#readNow(slice, slice.isFirstRead ? NO_PARTITION : EVERY_PARTITION)
    if (!slice.isFirstRead || !(read instanceof FetchRead)) return onRead(read)
    const mayWait = !read.mustAnswer && !read.hasMoreRecords && !read.isBlockedOnMemory && !isDraining()
    const readable = mayWait ? highWatermarkWaits(read, slice) : []
    const { cold } = read
    if (readable.length === 0 && cold.size === 0) return onRead(read)
    read.release()
    void Promise.all([...readable, ...loadIntoPageCache(read)]).then(() =>
      // The shard may have closed its logs while the records were being loaded.
      onRead(cold.size > 0 && isDraining() ? failedRead(slice, ErrorCode.NONE) : this.#readNow(slice, cold)),
    )
  }

  whenMemoryAvailable(principal: string, onDone: () => void): MemoryWait {
    return this.#dependencies.unsentRecords.whenMemoryAvailable(principal, onDone)
  }

  whenCurrent(callback: () => void): void {
    callback()
  }

  /** An idle partition keeps its watchers, and through their listener it would keep the memory of a shard that is gone. */
  close(): void {
    this.#uncommittedWatcher.listener = null
    this.#committedWatcher.listener = null
  }

  #readNow(slice: FetchSlice, mayBlock: PartitionFilter): SliceRead {
    const watcher = slice.isCommittedOnly ? this.#committedWatcher : this.#uncommittedWatcher
    try {
      return new FetchRead(slice, { mayBlock, watcher }, this.#dependencies)
    } catch (error) {
      // This is a bug, but one request must not end the shard. Most reads run outside of the connection's own error handling.
      const { clientId, apiVersion } = slice.requester
      this.#dependencies.logger.error({ api: 'Fetch', apiVersion, clientId, error }, 'a handler failed')
      return failedRead(slice, ErrorCode.UNKNOWN_SERVER_ERROR)
    }
  }
}

class SourceWatcher implements FetchWatcher {
  readonly isCommittedOnly: boolean
  listener: ChangeListener | null

  constructor(isCommittedOnly: boolean, listener: ChangeListener) {
    this.isCommittedOnly = isCommittedOnly
    this.listener = listener
  }

  get isClosed(): boolean {
    return this.listener === null
  }

  onChange({ topic, index }: Pick<Partition, 'topic' | 'index'>, bytes: number): void {
    this.listener?.(topic, index, this.isCommittedOnly, bytes)
  }
}

function highWatermarkWaits(
  { partitions, bytes }: FetchRead,
  { reservedBytes }: FetchSlice,
): Promise<void>[] {
  const isEmpty = bytes === 0 && reservedBytes.at(-1) === 0
  const waits: Promise<void>[] = []
  for (const partition of partitions) {
    const wait = isEmpty || partition.isOnlyReplica ? partition.whenReadable() : null
    if (wait !== null) waits.push(wait)
  }
  return waits
}

function loadIntoPageCache({ cold }: FetchRead): Promise<void>[] {
  return [...cold].map(
    ([{ log }, options]) => new Promise((resolve) => log.ranges.prefetch(options, resolve)),
  )
}
