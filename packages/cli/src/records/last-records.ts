/**
 * Reads the newest records of a topic, oldest first. Offsets can't be used to count them, because compaction, transaction markers
 * and aborted records leave gaps.
 *
 * A first pass goes backwards through the partitions, and always takes the newest of their last records. It keeps only positions,
 * and divides them into pages. A second pass reads one page at a time, and sorts it.
 *
 * Invariants: each partition contributes its last records, in offset order, even if its timestamps are out of order. Memory holds
 * `POSITIONS_MAX` positions or one page of records, and the offset ranges of all pages.
 */
import type { Admin } from '@millrace/client'
import type { Consumer, IsolationLevel } from '@millrace/consumer-client'
import { CliError } from '../program/cli-error.ts'
import type { RawMessage } from './raw-message.ts'

export interface OffsetRange {
  readonly partition: number
  readonly startOffset: number
  readonly endOffset: number
}

export interface TopicSource {
  readonly consumer: Consumer
  readonly topic: string
  readonly signal: AbortSignal
}

interface Position {
  readonly partition: number
  readonly offset: number
  readonly timestamp: number
}

/** The end of a partition that the first pass has not taken yet. */
interface Tail {
  readonly partition: number
  readonly startOffset: number
  /** The records below this offset have not been scanned. */
  endOffset: number
  /** The scanned records, in offset order. */
  records: (Position & { readonly bytes: number })[]
}

/** Shared among the partitions. */
const POSITIONS_MAX = 200_000
const PAGE_BYTES = 16 * 1024 * 1024
/** An estimate of a record's memory besides its key, value and headers. */
const RECORD_OVERHEAD_BYTES = 500
/** The factor by which the scan widens after it has found only gaps. */
const SCAN_GROWTH = 8

/** @param partitions undefined for all @throws CliError, MillraceError */
export async function fetchReadableRanges(
  admin: Admin,
  topic: string,
  {
    partitions,
    isolationLevel,
  }: { readonly partitions?: readonly number[]; readonly isolationLevel: IsolationLevel },
): Promise<OffsetRange[]> {
  const existing = (await admin.describeTopics([topic]))[0]!.partitions.map(({ partition }) => partition)
  const chosen = [...new Set(partitions ?? existing)]
  const unknown = chosen.find((partition) => partition >= existing.length)
  if (unknown !== undefined)
    throw new CliError(
      'UNKNOWN_TOPIC_OR_PARTITION',
      `topic ${topic} has no partition ${unknown}; its last one is ${existing.length - 1}`,
    )
  const offsetsAt = (at: 'earliest' | 'latest') =>
    admin.listOffsets(
      chosen.map((partition) => ({ topic, partition, at })),
      { isolationLevel },
    )
  const [starts, ends] = await Promise.all([offsetsAt('earliest'), offsetsAt('latest')])
  return chosen.map((partition, at) => ({
    partition,
    startOffset: starts[at]!.offset,
    endOffset: ends[at]!.offset,
  }))
}

/** Yields the newest `count` records of the ranges, page by page. */
export async function* readLastRecords(
  source: TopicSource,
  ranges: readonly OffsetRange[],
  count: number,
): AsyncGenerator<RawMessage[]> {
  for (const page of (await findPages(source, ranges, count)).toReversed()) {
    const messages: RawMessage[] = []
    await readRanges(source, page, (message) => messages.push(copyMessage(message)))
    if (source.signal.aborted) return
    yield sortOldestFirst(messages)
  }
}

/** @returns the ranges of each page, newest page first */
async function findPages(
  source: TopicSource,
  ranges: readonly OffsetRange[],
  count: number,
): Promise<OffsetRange[][]> {
  const scanSize = Math.min(count, Math.ceil(POSITIONS_MAX / ranges.length))
  const all = ranges.map((range): Tail => ({ ...range, records: [] }))
  await scanBackwards(source, all, scanSize)
  // The tail with the newest last record is at the end.
  const tails: Tail[] = []
  for (const tail of all) insertTail(tails, tail)
  const pages: Map<number, OffsetRange>[] = []
  let pageBytes = Infinity
  for (let left = count; left > 0 && tails.length > 0; left--) {
    const tail = tails.pop()!
    const { partition, offset, bytes } = tail.records.pop()!
    if (pageBytes >= PAGE_BYTES) {
      pages.push(new Map())
      pageBytes = 0
    }
    pageBytes += bytes
    const page = pages.at(-1)!
    page.set(partition, {
      partition,
      startOffset: offset,
      endOffset: page.get(partition)?.endOffset ?? offset + 1,
    })
    if (tail.records.length === 0 && left > 1)
      await scanBackwards(source, [tail], Math.min(scanSize, left - 1))
    insertTail(tails, tail)
  }
  return pages.map((page) => [...page.values()])
}

/** Gives each empty tail up to `size` of its last records. It stays empty only if its partition has no more. */
async function scanBackwards(source: TopicSource, tails: readonly Tail[], size: number): Promise<void> {
  const byPartition = new Map(tails.map((tail) => [tail.partition, tail]))
  for (let width = size; !source.signal.aborted; width *= SCAN_GROWTH) {
    const windows = tails
      .filter(({ records, startOffset, endOffset }) => records.length === 0 && startOffset < endOffset)
      .map(({ partition, startOffset, endOffset }) => ({
        partition,
        startOffset: Math.max(startOffset, endOffset - width),
        endOffset,
      }))
    if (windows.length === 0) return
    for (const { partition, startOffset } of windows) byPartition.get(partition)!.endOffset = startOffset
    await readRanges(source, windows, (message) => {
      const { partition, offset, timestamp } = message
      const tail = byPartition.get(partition)!
      tail.records.push({ partition, offset, timestamp, bytes: memoryBytesOf(message) })
      if (tail.records.length < 2 * size) return
      // A widened window can hold any number of records. The next scan finds the dropped ones again.
      tail.records = tail.records.slice(size)
      tail.endOffset = tail.records[0]!.offset
    })
  }
}

/** Keeps the tails sorted by their last records, and leaves out an empty one. */
function insertTail(tails: Tail[], tail: Tail): void {
  const last = tail.records.at(-1)
  if (last === undefined) return
  let [low, high] = [0, tails.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if (compareAge(tails[middle]!.records.at(-1)!, last) < 0) low = middle + 1
    else high = middle
  }
  tails.splice(low, 0, tail)
}

/** A record counts as no newer than the later ones of its partition, which keeps each partition in offset order. */
function sortOldestFirst(messages: readonly RawMessage[]): RawMessage[] {
  const oldest = new Map<number, number>()
  return messages
    .toReversed()
    .map((message) => {
      const { partition, offset } = message
      const timestamp = Math.min(message.timestamp, oldest.get(partition) ?? Infinity)
      oldest.set(partition, timestamp)
      return { partition, offset, timestamp, message }
    })
    .toSorted(compareAge)
    .map(({ message }) => message)
}

function compareAge(one: Position, other: Position): number {
  return one.timestamp - other.timestamp || one.offset - other.offset || one.partition - other.partition
}

async function readRanges(
  { consumer, topic, signal }: TopicSource,
  ranges: readonly OffsetRange[],
  onMessage: (message: RawMessage) => void,
): Promise<void> {
  const assignments = ranges.map(({ partition, startOffset, endOffset }) => {
    return { topic, partition, from: { offset: startOffset }, until: { offset: endOffset } }
  })
  await using reader = consumer.assign(assignments, { signal })
  for await (const batch of reader.batches()) for (const message of batch) onMessage(message)
}

/** A message that is not copied keeps its whole batch in memory. */
function copyMessage({ topic, partition, offset, timestamp, key, value, headers }: RawMessage): RawMessage {
  const copy = (bytes: Buffer | null): Buffer | null => bytes && Buffer.from(bytes)
  return {
    topic,
    partition,
    offset,
    timestamp,
    key: copy(key),
    value: copy(value),
    headers: headers.map((header) => ({ ...header, value: copy(header.value) })),
  }
}

function memoryBytesOf({ key, value, headers }: RawMessage): number {
  const headerBytes = headers.reduce(
    (sum, header) => sum + header.key.length + (header.value?.length ?? 0),
    0,
  )
  return RECORD_OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0) + headerBytes
}
