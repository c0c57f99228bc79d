/**
 * One file of offsets by partition at the top of the data folder, in Kafka's format.
 *
 * Owns: the entries. Must not know: what the offsets mean.
 */
import type { Disk, Offset } from '@millrace/base'
import { formatCheckpoint, parseCheckpoint, parseCount } from '../files/checkpoint-file.ts'
import { DamagedFileError } from '../files/damaged-file.ts'
import type { DiskDone } from '../files/disk-step.ts'
import type { TopicPartition } from '../files/file-name.ts'
import { readFile } from '../files/transfer.ts'
import { ReplacedFile } from './replaced-file.ts'

export class OffsetCheckpoint {
  readonly #entries = new Map<string, Offset>()
  readonly #file: ReplacedFile
  #isInUse = false

  private constructor(disk: Disk, directory: string, name: string) {
    this.#file = new ReplacedFile(disk, directory, name, () =>
      formatCheckpoint([...this.#entries].map(([key, offset]) => [key, offset])),
    )
  }

  /** A missing file has no entries. @throws DamagedFileError; DiskError */
  static open(disk: Disk, directory: string, name: string): OffsetCheckpoint {
    const checkpoint = new OffsetCheckpoint(disk, directory, name)
    const bytes = readFile(disk, `${directory}/${name}`)
    if (bytes === null) return checkpoint
    const lines = parseCheckpoint(bytes, 3) ?? damaged(`${directory}/${name}`)
    for (const [topic, partition, offsetText] of lines) {
      const offset = parseCount(offsetText!) ?? damaged(`${directory}/${name}`)
      checkpoint.#entries.set(`${topic} ${partition}`, offset as Offset)
    }
    checkpoint.#isInUse = true
    return checkpoint
  }

  /** False if there is no file and nothing to write to one. */
  get isInUse(): boolean {
    return this.#isInUse
  }

  get({ topic, partition }: TopicPartition): Offset | undefined {
    return this.#entries.get(`${topic} ${partition}`)
  }

  set({ topic, partition }: TopicPartition, offset: Offset): void {
    this.#isInUse = true
    this.#entries.set(`${topic} ${partition}`, offset)
  }

  delete({ topic, partition }: TopicPartition): void {
    this.#entries.delete(`${topic} ${partition}`)
  }

  /** @param done runs later, when all entries set before this call are durable, or with an error */
  save(done: DiskDone): void {
    this.#file.save(done)
  }
}

function damaged(path: string): never {
  throw new DamagedFileError(
    path,
    'Restore it, or delete it. Without it every log is scanned, and damage is cut off like a torn tail.',
  )
}
