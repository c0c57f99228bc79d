/** What the stream tasks of one run share. `Task` is a parameter only so that this file need not import the class. */
import type { StateFileError } from '@millrace/base'
import type { OutcomeSinkHost, OutputEntry, TransformCommits } from '@millrace/handlers'
import type { ChangeSet } from '../core/change-log.ts'
import type { StateMismatch } from '../core/state-mismatch.ts'
import type { Stage } from '../steps/stage.ts'
import type { StageOutput } from '../time/stage-output.ts'
import type { RestoreHost } from './restore.ts'
import type { StateJob } from './state-job.ts'
import type { TaskInputsOptions } from './task-inputs.ts'

export interface TaskHost<Task>
  extends OutcomeSinkHost, RestoreHost, Pick<TaskInputsOptions, 'time' | 'rejectionOf'> {
  readonly outputBytesMax: number
  readonly commits: TransformCommits
  readonly stageOutputs: ReadonlyMap<Stage, StageOutput>
  /** @param job the single job that produced the change set's output records; null if there is none, or several share it */
  readonly addChangeSet: (
    task: Task,
    changeSet: ChangeSet,
    output: Pick<OutputEntry, 'records' | 'bytes'>,
    job: StateJob | null,
  ) => void
  readonly onRunning: (task: Task) => void
  /** @param sequence the number of the checkpoint that was found */
  readonly onMismatch: (task: Task, mismatch: StateMismatch, sequence: number) => void
  readonly onFileError: (task: Task, error: StateFileError) => void
  readonly onCommitted: (task: Task) => void
  readonly onClosed: (task: Task) => void
}
