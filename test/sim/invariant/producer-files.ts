/**
 * Compares a stopped broker's producer snapshots (`.snapshot`, Kafka's format) with the batches in its logs. A snapshot
 * must follow from the batches, after any truncation, fetch, recovery or retention.
 */
import { readInt64 } from '@millrace/base'
import { RecordBatchView } from '@millrace/record'
import type { DiskContent } from './metadata-files.ts'
import { readBatches } from './logged-batch.ts'

interface LastBatch {
  readonly producerEpoch: number
  readonly lastSequence: number
  readonly lastOffset: number
}

/** Matches only logs in use. Folders that were deleted or set aside have longer names. */
const SNAPSHOT = /^(.*-\d+)\/(\d{20})\.snapshot$/
const SEGMENT = /\/\d{20}\.log$/
const COUNT_AT = 6
const ENTRIES_AT = 10
const ENTRY_BYTES = 46
const COORDINATOR_EPOCH_AT = 34
const TXN_FIRST_OFFSET_AT = 38

/**
 * @param folder the data folder
 * @param compacted the names of the compacted topics
 * @returns a description of the first difference between a snapshot and its log; null if there is none
 */
export function producerDivergence(
  disk: DiskContent,
  folder: string,
  compacted: readonly string[],
): string | null {
  for (const path of disk.files()) {
    const [, log, digits] = SNAPSHOT.exec(path) ?? []
    if (log === undefined || !log.startsWith(`${folder}/`)) continue
    const { firstOffset, replayed, transactional, continued, spans } = replay(disk, log, Number(digits))
    const isCompacted = compacted.some((topic) => log.replace(/-\d+$/, '') === `${folder}/${topic}`)
    const told = entriesOf(disk.contentOf(path))
    for (const [id, entry] of told) {
      if (transactional.has(id)) continue
      const known = replayed.get(id)
      // Its batches may have been dropped by retention.
      if (known === undefined && entry.lastOffset < firstOffset) continue
      // Compaction keeps only a producer's very last batch, which may have come after the snapshot.
      const isRemoved = !spans.some(([first, last]) => first <= entry.lastOffset && entry.lastOffset <= last)
      const isLater = (known?.lastOffset ?? -1) < entry.lastOffset && entry.lastOffset < Number(digits)
      if (isCompacted && continued.has(id) && isRemoved && isLater) continue
      if (JSON.stringify(known) !== JSON.stringify(entry)) return difference(path, id, entry, known)
    }
    for (const [id, known] of replayed) if (!told.has(id)) return difference(path, id, undefined, known)
  }
  return null
}

function difference(
  path: string,
  id: number,
  told: LastBatch | undefined,
  replayed: LastBatch | undefined,
): string {
  const words = (batch: LastBatch | undefined): string =>
    batch === undefined ? 'nothing' : JSON.stringify(batch)
  return `${path} has ${words(told)} for producer ${id}, but its batches give ${words(replayed)}`
}

/** Each producer's last batch below `endOffset`. Transactional producers are only listed: `ReplicaWatch` checks their state. */
function replay(disk: DiskContent, log: string, endOffset: number) {
  const transactional = new Set<number>()
  const continued = new Set<number>()
  const replayed = new Map<number, LastBatch>()
  const spans: [firstOffset: number, lastOffset: number][] = []
  let firstOffset = endOffset
  for (const path of disk.files().toSorted()) {
    if (!path.startsWith(`${log}/`) || !SEGMENT.test(path)) continue
    const bytes = disk.contentOf(path)
    const view = new RecordBatchView(bytes)
    for (const { position, baseOffset, lastOffset, isControl } of readBatches(bytes, 0, false).batches) {
      firstOffset = Math.min(firstOffset, baseOffset)
      const { producerId, producerEpoch, baseSequence, lastOffsetDelta } = view.at(bytes, position)
      // Compaction fills some of its gaps with an empty batch of no producer.
      if (view.recordCount > 0 || producerId >= 0) spans.push([baseOffset, lastOffset])
      if (view.isTransactional) transactional.add(producerId)
      if (lastOffset >= endOffset) continued.add(producerId)
      if (producerId < 0 || view.isTransactional || isControl || lastOffset >= endOffset) continue
      replayed.set(producerId, { producerEpoch, lastSequence: baseSequence + lastOffsetDelta, lastOffset })
    }
  }
  return { firstOffset, replayed, transactional, continued, spans }
}

function entriesOf(bytes: Buffer): ReadonlyMap<number, LastBatch> {
  const entries = new Map<number, LastBatch>()
  const count = bytes.length < ENTRIES_AT ? 0 : bytes.readInt32BE(COUNT_AT)
  for (let at = ENTRIES_AT; at < ENTRIES_AT + count * ENTRY_BYTES; at += ENTRY_BYTES) {
    // Compaction may have removed all batches and markers of a transactional producer since the snapshot.
    const hasMarker = bytes.readInt32BE(at + COORDINATOR_EPOCH_AT) >= 0
    if (hasMarker || readInt64(bytes, at + TXN_FIRST_OFFSET_AT) >= 0) continue
    entries.set(readInt64(bytes, at), {
      producerEpoch: bytes.readInt16BE(at + 8),
      lastSequence: bytes.readInt32BE(at + 10),
      lastOffset: readInt64(bytes, at + 14),
    })
  }
  return entries
}
