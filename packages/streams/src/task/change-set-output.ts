/** Adds the tasks' change sets to the run's output buffer, and decides what happens when a topic rejects one's records. */
import { messageOf } from '@millrace/base'
import { MillraceError } from '@millrace/client'
import { createJobError } from '@millrace/handlers'
import type {
  OutcomeSinkHost,
  OutputEntry,
  OutputRecord,
  OutputSource,
  TransformCommits,
} from '@millrace/handlers'
import type { ChangeSet } from '../core/change-log.ts'
import type { StateJob } from './state-job.ts'
import type { StreamTask } from './stream-task.ts'

/** The approximate heap overhead of one uncommitted change set. */
const CHANGE_SET_BYTES = 300

export class ChangeSetOutput {
  readonly #host: OutcomeSinkHost
  readonly #commits: TransformCommits
  readonly #signal: AbortSignal
  /** When a topic rejects a job's output, the error is kept here under the job's `identity` until the job runs again. */
  readonly #rejected = new Map<string, Error>()

  constructor(host: OutcomeSinkHost, commits: TransformCommits, signal: AbortSignal) {
    this.#host = host
    this.#commits = commits
    this.#signal = signal
  }

  add(
    task: StreamTask,
    changeSet: ChangeSet,
    output: Pick<OutputEntry, 'records' | 'bytes'>,
    job: StateJob | null,
  ): void {
    const bytes = CHANGE_SET_BYTES + changeSet.bytes + output.bytes
    const source = this.#createOutputSource(task, job)
    task.account.changeSets.push(changeSet)
    this.#commits.ledger.add({
      account: task.account,
      source,
      offset: changeSet.number,
      bytes,
      records: output.records,
      copy: job?.copy ?? null,
    })
  }

  takeRejection(job: StateJob): Error | undefined {
    if (this.#rejected.size === 0) return undefined
    const error = this.#rejected.get(job.identity)
    this.#rejected.delete(job.identity)
    return error
  }

  #createOutputSource(task: StreamTask, job: StateJob | null): OutputSource {
    const createStopError = (what: string, cause: unknown): Error =>
      job === null
        ? new MillraceError(
            'OUTPUT_REFUSED',
            `the run has stopped, because partition ${task.partition} of its state ${what}`,
            false,
            cause,
          )
        : createJobError(job, what, cause)
    const onRejected: OutputSource['onRejected'] = (error) => {
      const { replaceRejected } = task.plan.policy
      if (replaceRejected !== null && job !== null)
        return replaceRejected(
          this.#host,
          { output: job.records[0] as OutputRecord, partition: task.partition, error },
          this.#signal,
        ).then(
          (copy) => copy ?? createStopError(`has failed: ${messageOf(error)}`, error),
          (cause: unknown) => createStopError(`can't become a dead letter: ${messageOf(cause)}`, cause),
        )
      if (
        job === null ||
        (job.input < 0 && (!job.canReportFailure || job.kind.route.settings.onFailure === 'stop'))
      )
        return Promise.resolve(createStopError(`has failed: ${messageOf(error)}`, error))
      // Later jobs have already seen this message's state changes, so restart the task and fail the message on replay.
      this.#rejected.set(job.identity, error)
      task.close()
      return Promise.resolve('nothing')
    }
    return { errorAt: createStopError, onRejected }
  }
}
