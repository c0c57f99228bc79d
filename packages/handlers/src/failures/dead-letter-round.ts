/** Redrives and discards process dead letters in bounded rounds, and write one progress record for each round. */
import type { CopyWriter } from './copy-writer.ts'
import { createRedriveProgressTopic } from './create-topics.ts'
import type { LetterSelection } from './dead-letter-types.ts'
import type { StoredRecord } from './dead-letter-operation.ts'
import { DeadLetterScan } from './dead-letter-scan.ts'
import type { LetterPosition } from './duplicate-letters.ts'
import type { OffsetRange } from './offset-set.ts'
import { PROGRESS_OFFSETS_MAX } from './redrive-progress.ts'
import type { ProgressRecord } from './redrive-progress.ts'
import { redrivenTopic } from './topic-names.ts'

const ROUND_WRITES_MAX = 2000
const ROUND_BYTES_MAX = 4 * 1024 * 1024
/**
 * The maximum number of records in a round. It limits the size of the round's progress record, which needs one more offset range
 * for each dead letter that is filtered out.
 */
const ROUND_RECORDS_MAX = 10_000

/** Consecutive offsets of one dead-letter partition that one progress record covers. */
export class DeadLetterRound {
  readonly partition: number
  readonly start: number
  end: number
  last: ProgressRecord['last'] | null = null
  /** The offsets of the dead letters that were left out, or could not be sent. */
  readonly holes: number[] = []
  /** The writes in flight. These promises never reject. */
  readonly writes: Promise<void>[] = []
  /** The duplicates of the round's dead letters, which may be anywhere in the partition. */
  readonly #duplicateOffsets: number[] = []
  records = 0
  bytes = 0

  constructor(partition: number, start: number) {
    this.partition = partition
    this.start = start
    this.end = start
  }

  get isFull(): boolean {
    return (
      this.writes.length >= ROUND_WRITES_MAX ||
      this.bytes >= ROUND_BYTES_MAX ||
      this.records >= ROUND_RECORDS_MAX
    )
  }

  advancePast({ offset, timestamp }: StoredRecord): void {
    this.#raiseLast({ offset, timestamp })
    this.end = offset + 1
    this.records++
  }

  /** Call once the dead letter that these duplicate has been sent or discarded. */
  completeDuplicates(duplicates: readonly LetterPosition[]): void {
    for (const duplicate of duplicates) {
      this.#duplicateOffsets.push(duplicate.offset)
      this.#raiseLast(duplicate)
    }
  }

  #raiseLast(position: LetterPosition): void {
    if (position.offset > (this.last?.offset ?? -1)) this.last = position
  }

  /** The round's offset ranges, without the offsets in `holes`, and the offsets of the completed duplicates. */
  completedRanges(): OffsetRange[] {
    const ranges = this.#duplicateOffsets.map((offset): OffsetRange => [offset, offset + 1])
    let start = this.start
    for (const hole of [...this.holes.toSorted((one, other) => one - other), this.end]) {
      for (; start < hole; start += PROGRESS_OFFSETS_MAX)
        ranges.push([start, Math.min(hole, start + PROGRESS_OFFSETS_MAX)])
      start = hole + 1
    }
    return ranges
  }
}

/** Creates the topic for progress records if it is missing. @returns `scan`, or a restarted scan that replaces it */
export async function prepareProgressTopic(
  scan: DeadLetterScan,
  writer: CopyWriter,
  selection: LetterSelection,
): Promise<DeadLetterScan> {
  if (scan.snapshot.progress.size > 0) return scan
  const { call, scanRanges } = scan
  const progressTopic = redrivenTopic(call.group)
  if ((await call.describeTopic(progressTopic)) === null)
    await createRedriveProgressTopic(writer.admin, call.topic, progressTopic, { signal: call.signal })
  const ends = scanRanges.map(({ partition, range: [, offset] }) => ({ partition, offset }))
  // Restart the scan: the progress topic may already have existed, hidden by a broker's stale metadata.
  return await DeadLetterScan.start(call, { ...selection, until: selection.until ?? ends })
}

export function writeProgress(
  { call, snapshot }: DeadLetterScan,
  writer: CopyWriter,
  progress: Omit<ProgressRecord, 'topic' | 'topicId'>,
  signal: AbortSignal,
): Promise<void> {
  const entry: ProgressRecord = { topic: call.topic, topicId: snapshot.topicId, ...progress }
  const record = { key: null, value: Buffer.from(JSON.stringify(entry)), headers: [], partition: 0 }
  return writer.write(redrivenTopic(call.group), record, { signal })
}
