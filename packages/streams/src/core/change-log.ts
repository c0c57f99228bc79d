/**
 * Groups a partition's finished jobs into change sets, in queue order. A commit takes whole change sets, so the committed state,
 * offsets and event time are always consistent.
 *
 * Invariant: the caller adds a job only after all earlier jobs.
 */
import { assert } from '@millrace/base'
import type { StateTable, StateWrite } from './state-table.ts'

/** A partition's progress, in offsets and event time. */
export interface TaskPosition {
  /** For each input topic, the offset after its last finished message; −1 if that is not known. */
  readonly offsets: number[]
  /** For each input topic, how many parts of the pack at that offset are finished. */
  readonly partCounts: number[]
  /** For each input topic, the highest trusted event time from its producers. */
  readonly producerTimes: number[]
  /** For each store, the event time up to which it has closed windows or dropped entries. Unlike a watermark, it never falls. */
  floors: readonly number[]
  lateCount: number
}

/** A job's results. */
export interface FinishedJob {
  /** The index of the job's input topic; −1 for a job without a message. */
  readonly input: number
  readonly offset: number
  /** The finished parts of the pack at `offset`; 0 if the job finishes that record. */
  readonly partCount: number
  readonly producerMs: number
  /** Null if the job has raised no floor. */
  readonly floors: readonly number[] | null
  readonly lateCount: number
  readonly writes: readonly StateWrite[]
}

export interface ChangeSet {
  /** The sequence number of this change set since the partition was assigned. */
  readonly number: number
  /** The last write of each key. */
  readonly writes: readonly StateWrite[]
  /** About how much memory the writes take. */
  readonly bytes: number
  readonly end: TaskPosition
}

/** The approximate heap overhead of a `StateWrite` and of the table slot that it pins in memory. */
const WRITE_BYTES = 400

export class ChangeLog {
  /** The job count and memory of the change set that is still open. */
  openCount = 0
  openBytes = 0
  readonly #position: TaskPosition
  #number = 0
  #writes: StateWrite[] = []

  constructor(start: TaskPosition) {
    this.#position = clonePosition(start)
  }

  /** The offset after the last job that was added for this input topic. */
  offsetOf(input: number): number {
    return this.#position.offsets[input]!
  }

  producerTimeOf(input: number): number {
    return this.#position.producerTimes[input]!
  }

  add(job: FinishedJob): void {
    const position = this.#position
    if (job.input >= 0) {
      assert(job.offset >= position.offsets[job.input]!, 'a message would change the state twice')
      position.offsets[job.input] = job.partCount > 0 ? job.offset : job.offset + 1
      position.partCounts[job.input] = job.partCount
      position.producerTimes[job.input] = job.producerMs
    }
    if (job.floors !== null) {
      assert(
        job.floors.every((floorMs, at) => floorMs >= position.floors[at]!),
        'a closed window would open again',
      )
      position.floors = job.floors
    }
    position.lateCount += job.lateCount
    this.openCount++
    for (const write of job.writes) {
      const earlier = write.slot.logged
      write.slot.logged = write
      write.changeSetNumber = this.#number
      const replaces = earlier !== null && earlier.changeSetNumber === this.#number
      this.#writes[(write.index = replaces ? earlier.index : this.#writes.length)] = write
      this.openBytes += estimateWriteBytes(write) - (replaces ? estimateWriteBytes(earlier) : 0)
      this.openBytes += write.tail?.takeAddedBytes?.() ?? 0
    }
  }

  sealChangeSet(): ChangeSet {
    const [writes, bytes] = [this.#writes, this.openBytes]
    this.#writes = []
    this.openCount = this.openBytes = 0
    return { number: this.#number++, writes, bytes, end: clonePosition(this.#position) }
  }
}

/** The last write of each key in these change sets, by table. */
export function lastWritesByTable(changeSets: readonly ChangeSet[]): Map<StateTable, StateWrite[]> {
  const last = new Map<unknown, StateWrite>()
  for (const { writes } of changeSets) for (const write of writes) last.set(write.slot, write)
  return Map.groupBy(last.values(), ({ table }) => table)
}

/** Serializes the tail of each key's last write now. Once later jobs have changed it, it would have to be rebuilt. */
export function serializeTails(changeSets: readonly ChangeSet[]): void {
  for (const { writes } of changeSets)
    for (const write of writes) if (write.tail !== null && write.slot.logged === write) write.tail.serialize()
}

export function estimateWriteBytes({ key, head, tail }: StateWrite): number {
  return WRITE_BYTES + key.length + (head?.length ?? 0) + (tail?.bytes ?? 0)
}

function clonePosition({
  offsets,
  partCounts,
  producerTimes,
  floors,
  lateCount,
}: TaskPosition): TaskPosition {
  return {
    offsets: offsets.slice(),
    partCounts: partCounts.slice(),
    producerTimes: producerTimes.slice(),
    floors,
    lateCount,
  }
}
