/**
 * Tracks which dead letters were redriven or discarded, as progress records in `retry.<group>.redriven` (unlimited retention).
 * Committed offsets are unsuitable: they expire while the dead letters remain, and they can't express gaps.
 *
 * Invariants: a progress record is written only after the copies of its dead letters are acknowledged. Progress records only add
 * offsets, so their order does not matter, and concurrent redrives can't undo each other's progress.
 */
import { MillraceError } from '@millrace/client'
import type { DeadLetterOperation, StoredRecord, TopicOffsetRanges } from './dead-letter-operation.ts'
import { OffsetSet } from './offset-set.ts'
import type { OffsetRange } from './offset-set.ts'
import { redrivenTopic } from './topic-names.ts'

/** Stored as JSON. */
export interface ProgressRecord {
  /** The dead-letter topic. */
  readonly topic: string
  /** Used to ignore progress from a deleted topic of the same name. Brokers before Kafka 2.8 have no topic ids. */
  readonly topicId: string
  readonly partition: number
  /** The offsets that later redrives skip: their records were redriven or discarded, or this group can't redrive them. */
  readonly ranges: readonly OffsetRange[]
  /** The last record that the redrive read or covered. Used to detect that the log was truncated or recreated since. */
  readonly last: { readonly offset: number; readonly timestamp: number }
  /** Set if the dead letters in `ranges` were discarded instead of redriven. */
  readonly discarded?: true
}

interface PartitionProgress {
  readonly done: OffsetSet
  /** The offsets in `done` that were discarded rather than redriven. */
  readonly discarded: OffsetSet
  last: ProgressRecord['last']
}

/** The dead-letter topic's offset ranges and redrive progress at the start of an operation. */
export interface DeadLetterSnapshot extends TopicOffsetRanges {
  readonly progress: ReadonlyMap<number, PartitionProgress>
}

/** @returns null if the dead-letter topic does not exist @throws MillraceError `REDRIVE_PROGRESS_LOST` */
export async function takeSnapshot(call: DeadLetterOperation): Promise<DeadLetterSnapshot | null> {
  const described = await call.describeTopic(call.topic)
  if (described === null) return null
  // Read the progress first, so that it can't refer to a dead letter beyond the end offsets.
  const progress = await readProgress(call, described.topicId)
  const offsetRanges = await call.fetchOffsetRanges(call.topic)
  if (offsetRanges?.topicId !== described.topicId) return await takeSnapshot(call)
  for (const [partition, { last }] of progress)
    if (last.offset >= (offsetRanges.ranges[partition]?.[1] ?? 0))
      throw createLogChangedError(call, partition)
  return { ...offsetRanges, progress }
}

/** Throws if the last record that a redrive read has since been replaced by another record at that offset. */
export async function verifyProgressMatchesLog(
  call: DeadLetterOperation,
  { progress, ranges }: DeadLetterSnapshot,
  partition: number,
): Promise<void> {
  const last = progress.get(partition)?.last
  if (last === undefined || last.offset < ranges[partition]![0]) return
  const record = await call.recordAt(partition, last.offset)
  // Compaction may have removed the record.
  if (record !== null && record.timestamp !== last.timestamp) throw createLogChangedError(call, partition)
}

async function readProgress(
  call: DeadLetterOperation,
  topicId: string,
): Promise<Map<number, PartitionProgress>> {
  const progressTopic = redrivenTopic(call.group)
  const progress = new Map<number, PartitionProgress>()
  const offsetRanges = await call.fetchOffsetRanges(progressTopic)
  for (const [progressPartition, range] of offsetRanges?.ranges.entries() ?? []) {
    if (range[0] > 0)
      throw createProgressLostError(call, `the first records of ${progressTopic} were deleted`)
    for await (const records of call.read(progressTopic, progressPartition, range)) {
      for (const entry of records.map((record) => parseProgress(call, record))) {
        if (entry.topic !== call.topic || entry.topicId !== topicId || entry.ranges.length === 0) continue
        const known = progress.get(entry.partition) ?? {
          done: new OffsetSet(),
          discarded: new OffsetSet(),
          last: entry.last,
        }
        progress.set(entry.partition, known)
        for (const done of entry.ranges) known.done.add(done)
        if (entry.discarded === true) for (const done of entry.ranges) known.discarded.add(done)
        if (entry.last.offset > known.last.offset) known.last = entry.last
      }
    }
  }
  return progress
}

/** The most offsets in one range of a progress record. */
export const PROGRESS_OFFSETS_MAX = 2 ** 24

function parseProgress(call: DeadLetterOperation, record: StoredRecord): ProgressRecord {
  const problem = `record ${record.offset} of ${record.topic} is not a progress record of a redrive`
  let entry: Partial<ProgressRecord> | null
  try {
    entry = JSON.parse(record.value?.toString() ?? '') as Partial<ProgressRecord> | null
  } catch (error) {
    throw createProgressLostError(call, problem, error)
  }
  const isRange = (range: OffsetRange): boolean =>
    Array.isArray(range) &&
    isNonNegativeInteger(range[0]) &&
    isNonNegativeInteger(range[1]) &&
    range[1] - range[0] <= PROGRESS_OFFSETS_MAX
  const isValid =
    typeof entry?.topic === 'string' &&
    typeof entry.topicId === 'string' &&
    isNonNegativeInteger(entry.partition) &&
    isNonNegativeInteger(entry.last?.offset) &&
    Array.isArray(entry.ranges) &&
    (entry.ranges as OffsetRange[]).every(isRange)
  if (!isValid) throw createProgressLostError(call, problem)
  return entry as ProgressRecord
}

function isNonNegativeInteger(value: unknown): boolean {
  return Number.isSafeInteger(value) && (value as number) >= 0
}

function createLogChangedError(call: DeadLetterOperation, partition: number): MillraceError {
  return createProgressLostError(
    call,
    `partition ${partition} of ${call.topic} has lost records, or the topic was created again`,
  )
}

function createProgressLostError(
  { group }: DeadLetterOperation,
  reason: string,
  cause?: unknown,
): MillraceError {
  const remedy = `Delete the topic ${redrivenTopic(group)} to start over; all of the group's dead letters then count as waiting`
  const text = `it is not known which dead letters of group ${group} were redriven: ${reason}. ${remedy}`
  return new MillraceError('REDRIVE_PROGRESS_LOST', text, false, cause)
}
