/** What differs between the kinds of stateful runs. The stream tasks ask their run's policy, and know no kind themselves. */
import type { FailureRecord, OutcomeSinkHost, OutputRecord } from '@millrace/handlers'
import type { AssignedPartitionInit } from '@millrace/reader'
import type { Checkpoint, StateLayout } from '../core/checkpoint.ts'
import type { TaskGate, TaskGateOptions } from './task-gate.ts'

export interface TaskPolicy {
  /** Only this many partitions of the input are used, however many it has. Null: all are, and their number must not change. */
  readonly partitionCount: number | null
  /** Whether messages have an event time, and commits a watermark. */
  readonly hasEventTime: boolean
  /** Whether the records of source topics are deleted once the state includes them, as those of repartition topics are. */
  readonly trimsSources: boolean
  /** Whether the run stops if it can't keep its state on disk. Otherwise it warns, and goes on in memory. */
  readonly needsDisk: boolean
  /** Whether the run starts afresh if its inputs and all its state topics are replaced, as on a new cluster. Otherwise it stops. */
  readonly restartsWhenEmpty: boolean
  /** Runs before the state topics are created, and before the member joins. */
  readonly prepare: ((host: OutcomeSinkHost, signal: AbortSignal) => Promise<void>) | null
  /** What a task takes over from a partition's last commit. */
  readonly startOf: (assigned: AssignedPartitionInit) => AssignedPartitionInit
  /** The offsets at which a restored task resumes. It skips the messages between the committed offsets and these. */
  readonly resumeAt: (committed: StateLayout, checkpoint: Checkpoint | null) => StateLayout
  /** Creates the gate that tells when a task's wall-clock entries are due. Without one, the worker's clock does. */
  readonly createGate: (options: TaskGateOptions) => TaskGate | null
  /**
   * Resolves to the dead letter that replaces a job's rejected output, or to null if the run must stop. Without this function, the
   * task restarts and the job fails, because later jobs have seen its changes to the state.
   */
  readonly replaceRejected:
    | ((
        host: OutcomeSinkHost,
        rejected: RejectedOutput,
        signal: AbortSignal,
      ) => Promise<FailureRecord | null>)
    | null
}

interface RejectedOutput {
  readonly output: OutputRecord
  /** The task's partition. */
  readonly partition: number
  readonly error: Error
}

/** The policy of the application's own runs: transforms, aggregates, joins and pipelines. */
export const PIPELINE_POLICY: TaskPolicy = {
  partitionCount: null,
  hasEventTime: true,
  trimsSources: false,
  needsDisk: true,
  restartsWhenEmpty: false,
  prepare: null,
  startOf: (assigned) => assigned,
  resumeAt: (committed) => committed,
  createGate: () => null,
  replaceRejected: null,
}
