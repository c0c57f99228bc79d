/**
 * When a segment's last record arrived in its partition, in cluster time. Retention counts from it.
 *
 * It is stored as the modification time of the segment's file. So whatever writes the file at another time, such as compaction or a
 * follower that catches up, sets that time back. If the time is lost, as in a copy of the file, records only stay longer.
 */
import type { Clock, Disk, FileId } from '@millrace/base'
import { catchDiskError } from '../files/disk-step.ts'

/** A write leaves the file's time to the operating system if that is this close. It exceeds the usual skew between brokers. */
const TOLERANCE_MS = 10_000

export class ArrivalTime {
  readonly #disk: Disk
  readonly #segment: { readonly file: FileId }
  /** Undefined until the segment is written, or its file's time is read. */
  #wallMs: number | undefined

  constructor(disk: Disk, segment: { readonly file: FileId }) {
    this.#disk = disk
    this.#segment = segment
  }

  /** A time in the future comes from a clock that was ahead, and is replaced with the present. @throws DiskError */
  read(clock: Clock): number {
    const nowMs = clock.wallMs()
    if (this.#wallMs === undefined) {
      const fileMs = this.#disk.modifiedMs(this.#segment.file)
      const machineMs = clock.machineMs?.() ?? nowMs
      // Recovery may have written the file while the machine's clock was behind.
      this.#wallMs = fileMs <= machineMs ? fileMs + Math.max(0, nowMs - machineMs) : fileMs
    }
    if (this.#wallMs > nowMs) this.#store(nowMs)
    return this.#wallMs
  }

  /** Call it after each write to the segment's file. */
  onWritten(arrivedMs: number, clock: Clock): void {
    const machineMs = clock.machineMs?.() ?? clock.wallMs()
    if (Math.abs(arrivedMs - machineMs) > TOLERANCE_MS) this.#store(arrivedMs)
    else this.#wallMs = arrivedMs
  }

  #store(wallMs: number): void {
    this.#wallMs = wallMs
    storeArrivalTime(this.#disk, this.#segment.file, wallMs)
  }
}

/** Only a file's owner may set its time, and some file systems can't. The file then keeps the time of its last write. */
export function storeArrivalTime(disk: Disk, file: FileId, wallMs: number): void {
  catchDiskError(() => disk.setModifiedMs(file, wallMs))
}
