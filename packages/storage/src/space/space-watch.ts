/**
 * Detects whether the disk of a data directory is full, and keeps its reserve filled.
 *
 * Owns: one timer. Must not know: what a node does about a full disk.
 * Invariant: a full disk counts as free again only when the reserve is refilled and the largest rejected write fits with
 * a margin. Otherwise leadership would move back and forth whenever a few blocks are freed.
 */
import type { Env, TimerId } from '@millrace/base'
import { catchDiskError } from '../files/disk-step.ts'
import { isDiskFull } from '../files/out-of-space.ts'
import { fillReserve, probeSpace, reserveSize } from './reserve-file.ts'

const CHECK_INTERVAL_MS = 500
/** A disk with less free space counts as full, even if nothing is being written. */
const LOW_BYTES = 64 * 1024
/** Lower bound for the reserve's size, and for the extra free space that a full disk needs to count as free again. */
const MARGIN_BYTES_MIN = 256 * 1024
const MARGIN_BYTES_MAX = 4 * 1024 * 1024
const RESERVE_SHARE_MAX = 1 / 32

export class SpaceWatch {
  readonly #env: Pick<Env, 'disk' | 'timers' | 'log'>
  readonly #dir: string
  readonly #reserveBytesMax: number
  readonly #listeners: (() => void)[] = []
  #reserveBytes = 0
  /** The largest write that was rejected since the disk last had room; null if none was rejected. */
  #rejectedBytes: number | null = null
  #isFull = false
  #freeBytes: number | null = null
  #timer: TimerId | null = null

  /** @param env its `disk` must not be wrapped by `withSpaceReserve` */
  constructor(env: Pick<Env, 'disk' | 'timers' | 'log'>, dir: string, reserveBytesMax: number) {
    this.#env = env
    this.#dir = dir
    this.#reserveBytesMax = reserveBytesMax
  }

  get isFull(): boolean {
    return this.#isFull
  }

  /** As of the last check, without the reserve; null before the first. */
  get freeBytes(): number | null {
    return this.#freeBytes
  }

  /** A one-line message that says why the node rejects new records; null while the disk has room. */
  get obstacle(): string | null {
    return this.#isFull ? `the disk of ${this.#dir} is full` : null
  }

  onChange(listener: () => void): void {
    this.#listeners.push(listener)
  }

  /** Called when a write of `bytes` has failed for lack of space, on any thread. */
  onNoSpace(bytes: number): void {
    this.#rejectedBytes = Math.max(bytes, this.#rejectedBytes ?? 0)
  }

  /** Starts the periodic checks. The data directory must exist. */
  start(): void {
    this.#checkSpace()
    this.#timer = this.#env.timers.after(CHECK_INTERVAL_MS, () => this.start())
  }

  stop(): void {
    if (this.#timer !== null) this.#env.timers.cancel(this.#timer)
    this.#timer = null
  }

  #checkSpace(): void {
    const { log } = this.#env
    const error = catchDiskError(() => this.#refillReserveAndProbe())
    // Ignore errors other than a full disk: the partition logs will hit and report them.
    if (error !== null && !isDiskFull(error)) return log.debug({ error }, 'the free space is unknown')
    const isFull = error !== null
    if (!isFull) this.#rejectedBytes = null
    if (isFull === this.#isFull) return
    this.#isFull = isFull
    const directory = this.#dir
    if (isFull) log.error({ directory }, 'the disk is full: other replicas take over until there is room')
    else log.info({ directory }, 'the disk has room again')
    for (const listener of this.#listeners) listener()
  }

  /** @throws DiskError */
  #refillReserveAndProbe(): void {
    const { disk } = this.#env
    const dir = this.#dir
    const freeBytes = disk.freeBytes(dir)
    this.#freeBytes = freeBytes
    const size = reserveSize(disk, dir)
    const share = Math.floor((freeBytes + size) * RESERVE_SHARE_MAX)
    const wanted = Math.max(this.#reserveBytes, size, share, MARGIN_BYTES_MIN)
    this.#reserveBytes = Math.min(this.#reserveBytesMax, wanted)
    if (size < this.#reserveBytes) fillReserve(disk, dir, this.#reserveBytes)
    if (this.#isFull || this.#rejectedBytes !== null) {
      const marginBytes = Math.min(Math.max(this.#reserveBytes, MARGIN_BYTES_MIN), MARGIN_BYTES_MAX)
      probeSpace(disk, dir, (this.#rejectedBytes ?? 0) + marginBytes)
    } else if (freeBytes < LOW_BYTES) probeSpace(disk, dir, LOW_BYTES)
  }
}
