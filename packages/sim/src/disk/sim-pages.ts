/** The page cache of a simulated disk. Pages are missing at random, and a load takes as long as a sync. */
import { crc32c, getOrInsert, readInt64 } from '@millrace/base'
import type { BatchBoundary, FileHandle, FileId, Offset, PageCache, Rng, VerifyRequest } from '@millrace/base'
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
/** Positions in the header of a record batch. */
const HEADER = { length: 8, epoch: 12, magic: 16, crc: 17, checked: 21, lastDelta: 23, count: 57, end: 61 }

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
    verify(id, request, done) {
      const ends = intactRangesOf(fileOf(id), request)
      scheduleCompletion(() => done(ends))
    },
    versionOf: (id) => fileOf(id).version,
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

/** Does what `native/verify-batches.h` of the package `base` does. */
function intactRangesOf(file: SimFile, request: VerifyRequest): BatchBoundary[] {
  const ends: BatchBoundary[] = []
  let rangeStart = -Infinity
  for (let at = request.from, next; (next = intactBatchEnd(file, at, request)) !== null; at = next) {
    if (next.position - rangeStart <= request.rangeBytes) ends.pop()
    else if (ends.length === request.rangesMax) break
    else rangeStart = at.position
    ends.push(next)
  }
  return ends
}

function intactBatchEnd(file: SimFile, at: BatchBoundary, request: VerifyRequest): BatchBoundary | null {
  const header = Buffer.alloc(HEADER.end)
  file.read(header, at.position)
  const size = HEADER.epoch + header.readInt32BE(HEADER.length)
  const lastDelta = header.readInt32BE(HEADER.lastDelta)
  const isExpected =
    header[HEADER.magic] === 2 &&
    size >= HEADER.end &&
    at.position + size <= Math.min(request.endPosition, file.size) &&
    readInt64(header, 0) === at.offset &&
    lastDelta >= 0 &&
    header.readInt32BE(HEADER.count) > 0 &&
    header.readInt32BE(HEADER.epoch) === request.leaderEpoch
  if (!isExpected) return null
  const batch = Buffer.alloc(size)
  file.read(batch, at.position)
  if (crc32c(batch, HEADER.checked) !== header.readUInt32BE(HEADER.crc)) return null
  return { position: at.position + size, offset: (at.offset + lastDelta + 1) as Offset }
}

/** Returns the bytes that `sendfile` passes to a socket. As with real shared pages, later writes to the file alter them. */
export function readForSendfile(handle: FileHandle, position: number, length: number): Buffer {
  const file = handle as unknown as SimFile
  const buffer = Buffer.allocUnsafe(length)
  const bytes = buffer.subarray(0, file.read(buffer, position))
  file.sent.add(position, bytes)
  return bytes
}
