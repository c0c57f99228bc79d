/**
 * Keeps the partitions' states within `stateBytesMax`, by moving the largest to files. It also keeps a state for a while
 * after its partition has gone, because most partitions come back after a rebalance or a failed commit.
 */
import { StateFileError } from '@millrace/base'
import type { Clock, StateFile, StateFiles } from '@millrace/base'
import { PartitionState } from '../core/partition-state.ts'
import type { StateSettings } from './state-plan.ts'

/** A task that is using a partition's state. */
export interface StateHolder {
  readonly partition: number
  /** Tells the task's state from that of the run's other tasks. */
  readonly cacheKey: string
  readonly isRestoring: boolean
  onError(error: unknown): void
}

export interface StateCacheOptions {
  readonly env: { readonly clock: Clock; readonly stateFiles: StateFiles | undefined }
  readonly settings: StateSettings
  readonly fileName: (cacheKey: string) => string
  readonly warn: (text: string) => void
}

const KEPT_IN_MEMORY_MS = 60_000
const KEPT_ON_DISK_MS = 600_000
/** The most changes not yet saved to state files. Bounds how much of the changelog a restart replays after a crash. */
const UNSAVED_MAX = 50_000
/** A restore writes entries to disk once they reach this size, so that V8's cheap young-generation GC can free them. */
const STAGED_BYTES_MAX = 2 * 1024 * 1024
/** If the whole state exceeds this multiple of `stateBytesMax`, the memory limit is halved. See `#memoryLimitBytes`. */
const OVERSIZE_FACTOR = 4

export class StateCache {
  readonly #options: StateCacheOptions
  readonly #acquired = new Map<StateHolder, PartitionState>()
  /** The partitions that the member has released. The state is null if it is in a file. */
  readonly #released = new Map<string, { readonly state: PartitionState | null; readonly untilMs: number }>()
  /** Undefined if all state stays in memory. */
  #files: StateFiles | undefined

  constructor(options: StateCacheOptions) {
    this.#options = options
    this.#files = options.env.stateFiles
  }

  /** Opens no further file, whatever the size of the state. */
  stopSpilling(): void {
    this.#files = undefined
  }

  get memoryBytes(): number {
    let bytes = 0
    for (const state of this.#acquired.values()) bytes += state.memoryBytes
    for (const { state } of this.#released.values()) bytes += state?.memoryBytes ?? 0
    return bytes
  }

  /**
   * Returns the partition's cached state, or an empty one.
   * @param topicIds the id of each store's changelog topic, by store name
   * @throws StateFileError
   */
  acquire(holder: StateHolder, topicIds: ReadonlyMap<string, string>): PartitionState {
    const { settings, fileName } = this.#options
    const released = this.#released.get(holder.cacheKey)?.state
    const kept = released?.matchesTopicIds(topicIds) === true ? released : null
    const state = kept ?? new PartitionState(topicIds)
    this.#released.delete(holder.cacheKey)
    this.#acquired.set(holder, state)
    if (!kept && this.#files?.exists(settings.stateDirectory, fileName(holder.cacheKey)) === true) {
      const file = this.#openFile(holder.cacheKey)
      if (!state.resumeFromFile(file)) file.close({ removes: true })
    }
    return state
  }

  /** Drops a task's state and deletes its file, because the state is inconsistent or corrupt. */
  discard(holder: StateHolder): void {
    const state = this.#acquired.get(holder)
    this.#acquired.delete(holder)
    this.#warnOnError(() => state?.close({ removes: true }))
  }

  release(holder: StateHolder): void {
    const state = this.#acquired.get(holder)
    if (state === undefined) return
    const { hasFile } = state
    const untilMs = this.#options.env.clock.monoMs() + (hasFile ? KEPT_ON_DISK_MS : KEPT_IN_MEMORY_MS)
    this.#acquired.delete(holder)
    this.#released.set(holder.cacheKey, { state: hasFile ? null : state, untilMs })
    state.dropUncommitted()
    // The file is closed at once, because the next owner may be another process on this machine.
    this.#warnOnError(() => state.save())
    this.#warnOnError(() => state.close({ removes: false }))
  }

  /**
   * Evicts the cached state of released partitions, and spills or saves the state of assigned partitions to their files. Call it
   * periodically, and whenever a partition's state has grown.
   */
  trim(): void {
    const { env } = this.#options
    const bytesMax = this.#memoryLimitBytes()
    const isOverLimit = (): boolean => this.memoryBytes > bytesMax
    for (const [cacheKey, { state, untilMs }] of this.#released) {
      if (untilMs > env.clock.monoMs() && (state === null || !isOverLimit())) continue
      this.#released.delete(cacheKey)
      if (state === null) this.#warnOnError(() => this.#openFile(cacheKey).close({ removes: true }))
    }
    if (this.#files === undefined) return
    let mustSpill = true
    for (const [holder, state] of this.#largestFirst(({ memoryBytes }) => memoryBytes))
      if ((mustSpill &&= isOverLimit()) || (state.isStaging && state.memoryBytes > STAGED_BYTES_MAX))
        this.#reportFileErrors(holder, () =>
          state.spill(() => this.#createEmptyFile(holder.cacheKey), holder.isRestoring),
        )
    const unsaved = (state: PartitionState): number => (state.hasFile ? state.unsavedCount : 0)
    const behind = this.#largestFirst(unsaved).filter(([{ isRestoring }]) => !isRestoring)
    if (behind.reduce((sum, [, state]) => sum + unsaved(state), 0) > UNSAVED_MAX)
      this.#reportFileErrors(behind[0]![0], () => behind[0]![1].save())
  }

  /**
   * Returns the memory limit: `stateBytesMax`, or half of it if the total state is far larger than that. Such a large state
   * constantly loads and evicts entries, which creates garbage. V8 lets garbage grow in proportion to the live data, so a lower
   * limit also reduces the garbage.
   */
  #memoryLimitBytes(): number {
    const { stateBytesMax } = this.#options.settings
    const tables = [...this.#acquired.values()].flatMap((state) => state.tables)
    const storedBytes = tables.reduce((sum, { totals }) => sum + totals.bytes, 0)
    return storedBytes > OVERSIZE_FACTOR * stateBytesMax ? stateBytesMax / 2 : stateBytesMax
  }

  #largestFirst(sizeOf: (state: PartitionState) => number): [StateHolder, PartitionState][] {
    return [...this.#acquired]
      .filter(([, state]) => sizeOf(state) > 0)
      .sort(([, one], [, other]) => sizeOf(other) - sizeOf(one))
  }

  #reportFileErrors(holder: StateHolder, change: () => void): void {
    try {
      change()
    } catch (error) {
      if (!(error instanceof StateFileError)) throw error
      holder.onError(error)
    }
  }

  #openFile(cacheKey: string): StateFile {
    const { env, settings, fileName } = this.#options
    return env.stateFiles!.open(settings.stateDirectory, fileName(cacheKey))
  }

  /** Deletes any existing file first, because it may hold rows from another process. */
  #createEmptyFile(cacheKey: string): StateFile {
    this.#openFile(cacheKey).close({ removes: true })
    return this.#openFile(cacheKey)
  }

  /** Runs an operation on a file that no task is using. A failure only logs a warning, as it merely slows the next restore. */
  #warnOnError(change: () => void): void {
    try {
      change()
    } catch (error) {
      this.#options.warn((error as Error).message)
    }
  }
}
