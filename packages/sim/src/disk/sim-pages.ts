/** The page cache of a simulated disk. Pages are missing at random, and a load takes as long as a sync. */
import { getOrInsert } from '@millrace/base'
import type { FileHandle, FileId, PageCache, Rng } from '@millrace/base'
import type { SimFile } from './sim-file.ts'

export interface SimPagesOptions {
  readonly rng: Rng
  /** @throws DiskError if the file is not open */
  fileOf(id: FileId): SimFile
  /** The path by which the file was opened. */
  pathOf(id: FileId): string
  /** Appends zeros to the file, with all the faults of a write. */
  appendZeros(id: FileId, bytes: number): void
  /** Runs `done` after the disk's latency, unless the process dies first. */
  scheduleCompletion(done: () => void): void
}

const CACHE_MISS_ONE_IN = 8
const BLOCK_BYTES = 512

export function createSimPageCache({
  rng,
  fileOf,
  pathOf,
  appendZeros,
  scheduleCompletion,
}: SimPagesOptions): PageCache {
  const identities = new WeakMap<SimFile, string>()
  let lastIdentity = 0
  return {
    canSend: () => true,
    handleOf: (id) => fileOf(id) as unknown as FileHandle,
    addressOf: (id) => ({
      path: pathOf(id),
      identity: getOrInsert(identities, fileOf(id), () => String(++lastIdentity)),
    }),
    has(id) {
      fileOf(id)
      return rng.below(CACHE_MISS_ONE_IN) > 0
    },
    load: (_id, _position, _length, done) => scheduleCompletion(done),
    drop: (id) => void fileOf(id),
    detach(id, position) {
      const file = fileOf(id)
      if (!file.sent.hasBytesBeyond(position)) return
      const blockEnd = (Math.floor(position / BLOCK_BYTES) + 1) * BLOCK_BYTES
      if (position < file.size && file.size < blockEnd) appendZeros(id, blockEnd - file.size)
      file.sent.clear()
    },
  }
}

/** Returns the bytes that `sendfile` passes to a socket. As with real shared pages, later writes to the file alter them. */
export function readForSendfile(handle: FileHandle, position: number, length: number): Buffer {
  const file = handle as unknown as SimFile
  const buffer = Buffer.allocUnsafe(length)
  const bytes = buffer.subarray(0, file.read(buffer, position))
  file.sent.add(position, bytes)
  return bytes
}
