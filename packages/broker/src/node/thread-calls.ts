/** The messages between the supervisor's thread and a shard's worker thread. */
import type { Job, Logger } from '@millrace/base'
import type { MessagePort } from 'node:worker_threads'
import type { SupervisorCalls } from '../context/supervisor-calls.ts'
import type { ShardStartOptions } from '../context/shard-start.ts'

/** The startup message that is posted to a shard's worker. Later calls use the `supervisor` port. */
export interface ShardWorkerData {
  readonly start: ShardStartOptions
  readonly supervisor: MessagePort
}

export interface LogLine {
  readonly level: Exclude<keyof Logger, 'child'>
  readonly fields: object
  readonly message: string
}

interface RemoteJob extends Pick<Job<unknown, unknown>, 'pool' | 'module'> {
  readonly input: unknown
}

/** A worker's calls to the supervisor's thread. */
export type SupervisorThreadCalls = SupervisorCalls & {
  log(line: LogLine): Promise<void>
  runJob(job: RemoteJob): Promise<unknown>
}
