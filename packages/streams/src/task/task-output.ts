/**
 * Moves the results of a stream task's jobs to its `ChangeLog` and to the output buffer, and decides where a change set ends.
 *
 * Invariant: a finished job's writes are visible at once, but enter the output buffer only after those of all earlier jobs.
 */
import type { OutputEntry, OutputRecord } from '@millrace/handlers'
import { estimateWriteBytes } from '../core/change-log.ts'
import type { ChangeLog, ChangeSet } from '../core/change-log.ts'
import { PACK_BYTES_MAX } from '../steps/packed-record.ts'
import { PackedOutput } from '../steps/repartition-pack.ts'
import type { OutgoingPart } from '../steps/step.ts'
import { guardedStoreOf } from './state-job.ts'
import type { StateJob } from './state-job.ts'
import type { PartitionOwner, TaskPartition } from './task-partition.ts'

/** @param job the single job that produced the change set's output records; null if there is none, or several share it */
type OnSealed = (
  changeSet: ChangeSet,
  output: Pick<OutputEntry, 'records' | 'bytes'>,
  job: StateJob | null,
) => void

interface OutputTask extends Pick<PartitionOwner, 'stage' | 'isClosed' | 'firstUnfinishedJob'> {
  readonly partitions: readonly TaskPartition[]
  readonly account: { readonly log: ChangeLog | null }
}

/** Caps a change set at this fraction of `outputBytesMax`. A slow transaction can be split only between change sets. */
const CHANGE_SET_SHARE = 1 / 16

export class TaskOutput {
  /** The head of the list of queued jobs that are not in the `ChangeLog` yet. */
  firstUnloggedJob: StateJob | null = null
  /** The bytes of results that can't be committed yet, because an earlier job is unfinished. */
  waitingBytes = 0
  loggedCount = 0
  readonly #task: OutputTask
  readonly #changeSetBytesMax: number
  readonly #onSealed: OnSealed
  #lastUnloggedJob: StateJob | null = null
  /** The output of the open change set. */
  #open = new PackedOutput()

  constructor(task: OutputTask, outputBytesMax: number, onSealed: OnSealed) {
    this.#task = task
    this.#changeSetBytesMax = outputBytesMax * CHANGE_SET_SHARE
    this.#onSealed = onSealed
  }

  onQueued(job: StateJob): void {
    if (this.#lastUnloggedJob === null) this.firstUnloggedJob = job
    else this.#lastUnloggedJob.following = job
    this.#lastUnloggedJob = job
  }

  /** A pipeline's task runs one job at a time, so that job is the only one that is not in the `ChangeLog`. */
  replaceOnly(job: StateJob): void {
    this.firstUnloggedJob = this.#lastUnloggedJob = job
  }

  /** Called when the job has its final writes and records. */
  onResults(job: StateJob): void {
    this.waitingBytes += resultBytes(job)
  }

  logFinishedJobs(): void {
    const task = this.#task
    const { log } = task.account
    if (log === null || task.isClosed) return
    for (
      let job = this.firstUnloggedJob;
      job !== null && job !== task.firstUnfinishedJob;
      job = this.firstUnloggedJob
    ) {
      this.firstUnloggedJob = job.following
      job.following = null
      if (this.firstUnloggedJob === null) this.#lastUnloggedJob = null
      this.waitingBytes -= resultBytes(job)
      this.loggedCount++
      if (job.input < 0) task.partitions[0]!.feed.guard.entries.onFinished(guardedStoreOf(job.due))
      // A job whose output a topic may reject gets a change set of its own, so that the rejection can be traced to it.
      const isAlone = job.records.length > 0 && job.records.some(this.#mayBeRejected)
      if (isAlone) this.#sealChangeSet(null)
      log.add(job)
      const output = this.#open
      // A record may be a view of its message's bytes. A packed one is a copy.
      if (job.records.some((record) => 'record' in record)) output.bytes += job.bytes
      for (const record of job.records) output.add(record)
      if (isAlone) this.#sealChangeSet(job)
      else if (log.openBytes + output.bytes > this.#changeSetBytesMax) this.#sealChangeSet(null)
    }
  }

  /** Moves the results of all committable jobs to the output buffer. */
  flush(): void {
    this.logFinishedJobs()
    this.#sealChangeSet(null)
  }

  /** A repartition topic does not reject a record of a pack's size, so such records can share a change set. */
  readonly #mayBeRejected = (item: OutputRecord | OutgoingPart): boolean =>
    'record' in item &&
    (!this.#task.stage.repartitionTopics.includes(item.topic) || item.bytes > PACK_BYTES_MAX)

  #sealChangeSet(job: StateJob | null): void {
    const { log } = this.#task.account
    if (log === null || log.openCount === 0) return
    const output = { records: this.#open.finish(), bytes: this.#open.bytes }
    this.#onSealed(log.sealChangeSet(), output, job)
    this.#open = new PackedOutput()
  }
}

function resultBytes({ writes, records }: StateJob): number {
  let bytes = 0
  for (const write of writes) bytes += estimateWriteBytes(write)
  for (const record of records) bytes += 'record' in record ? record.bytes : record.packed.length
  return bytes
}
