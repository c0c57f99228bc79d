/**
 * One simulated file: its current content, its durable content, and the unsynced changes between them, in order.
 *
 * Must not know: names, directories, faults. Invariant: the durable content plus the unsynced changes is the current
 * content. The exception is a failed sync (`dropUnsynced`): readers then see changes that will never reach the disk.
 */
import type { Rng } from '@millrace/base'
import { resolveCrashMode, chooseSurvivingChanges } from './crash-mode.ts'
import type { CrashMode } from './crash-mode.ts'
import { type FileChange, FileContent } from './file-content.ts'
import { SentPages } from './sent-pages.ts'

const SECTOR_BYTES = 512

export class SimFile {
  readonly kind = 'file'
  modifiedMs = Infinity
  /** Counts the writes and truncations, including other programs'. */
  version = 0
  readonly sent = new SentPages()
  readonly #current = new FileContent()
  readonly #durable = new FileContent()
  #unsynced: FileChange[] = []
  /** How many changes were made durable or dropped since the file was created. */
  #settledChanges = 0

  get size(): number {
    return this.#current.size
  }

  read(into: Uint8Array, position: number): number {
    return this.#current.read(into, position)
  }

  write(bytes: Uint8Array, position: number): void {
    const change: FileChange = { kind: 'write', position, bytes: Buffer.from(bytes) }
    this.version++
    this.sent.onWrite(change.bytes, position)
    this.#unsynced.push(change)
    this.#current.apply(change)
  }

  truncate(size: number): void {
    const change: FileChange = { kind: 'truncate', size }
    this.version++
    this.sent.onTruncate(size)
    this.#unsynced.push(change)
    this.#current.apply(change)
  }

  /** The number of changes so far. A sync that starts now covers exactly these changes. */
  changeCount(): number {
    return this.#settledChanges + this.#unsynced.length
  }

  /**
   * Makes the file's first `changeCount` changes durable.
   * @param changeCount the result of `changeCount()` when the sync started
   */
  makeDurable(changeCount: number): void {
    for (const change of this.#takeUnsynced(changeCount)) this.#durable.apply(change)
  }

  /** Simulates a failed sync: the kernel marks the pages clean, so no later sync writes these changes. */
  dropUnsynced(changeCount: number): void {
    this.#takeUnsynced(changeCount)
  }

  crash(crashMode: CrashMode, rng: Rng): void {
    const mode = resolveCrashMode(crashMode, rng)
    this.sent.clear()
    const grownTo = this.#current.size
    const kept = chooseSurvivingChanges(mode, this.#unsynced.length, rng)
    this.#unsynced.forEach((change, index) => {
      if (mode === 'torn' && change.kind === 'write') this.#applyTornWrite(change.position, change.bytes, rng)
      else if (kept(index)) this.#durable.apply(change)
    })
    if (mode === 'zeros' && this.#durable.size < grownTo)
      this.#durable.apply({ kind: 'truncate', size: grownTo })
    this.#settledChanges += this.#unsynced.length
    this.#unsynced = []
    this.#current.replace(this.#durable.bytes())
  }

  /** Changes the stored bytes, as another program could. Readers see the change, and it survives a power cut. */
  corrupt(change: (bytes: Buffer) => Buffer): void {
    this.version++
    for (const content of [this.#current, this.#durable]) content.replace(change(content.bytes()))
  }

  /** A durable copy of the current content. */
  copy(): SimFile {
    const copy = new SimFile()
    copy.modifiedMs = this.modifiedMs
    for (const content of [copy.#current, copy.#durable]) content.replace(this.bytes())
    return copy
  }

  bytes(): Buffer {
    return Buffer.from(this.#current.bytes())
  }

  #takeUnsynced(changeCount: number): FileChange[] {
    const taken = this.#unsynced.splice(0, Math.max(0, changeCount - this.#settledChanges))
    this.#settledChanges += taken.length
    return taken
  }

  #applyTornWrite(position: number, bytes: Buffer, rng: Rng): void {
    for (let from = 0; from < bytes.length;) {
      const sectorEnd = (Math.floor((position + from) / SECTOR_BYTES) + 1) * SECTOR_BYTES - position
      const to = Math.min(sectorEnd, bytes.length)
      if (rng.below(2) === 0) {
        this.#durable.apply({ kind: 'write', position: position + from, bytes: bytes.subarray(from, to) })
      }
      from = to
    }
  }
}
