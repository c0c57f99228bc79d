/**
 * The records of a job retry topic: a job's key, value and headers, with its failure headers and its progress.
 * docs/internals/record-layouts.md has the layout. Pure.
 */
import type { MessageHeader } from '@millrace/reader'
import { failureHeaders, readFailure } from '../failures/failure-headers.ts'
import type { Failure } from '../failures/failure-headers.ts'

/** What a job carries from one record to the next, besides its failed attempts. */
export interface JobProgress {
  /** The ids of earlier deliveries that ended without an acknowledgement, oldest first. */
  readonly deliveries: readonly string[]
  /** How many workers in a row have passed the job on, because they were running other suspects. */
  readonly passes: number
  /** The rest of a short wait: its end by the writer's clock, and its length. Both are 0 if the job is due. */
  readonly dueAt: number
  readonly waitMs: number
}

export interface RetriedJob {
  /** `deliveryCount` is the number of failed attempts, and `message` is empty if none has failed. */
  readonly failure: Failure
  /** The job's own headers. */
  readonly headers: MessageHeader[]
  readonly progress: JobProgress
}

export const NO_PROGRESS: JobProgress = { deliveries: [], passes: 0, dueAt: 0, waitMs: 0 }

const PROGRESS_HEADER = 'millrace.job'
/** A scheduler replaces the headers that begin like this. A job that was scheduled itself keeps its own under a longer name. */
const SCHEDULER_PREFIX = 'millrace.schedule'
const ESCAPE = `${PROGRESS_HEADER}.`
const DELIVERIES_MAX = 32

export function retriedJobHeaders({ failure, headers, progress }: RetriedJob): MessageHeader[] {
  const isReserved = (key: string): boolean =>
    key.startsWith(SCHEDULER_PREFIX) || key.startsWith(PROGRESS_HEADER)
  return [
    ...headers.map((header) => (isReserved(header.key) ? { ...header, key: ESCAPE + header.key } : header)),
    { key: PROGRESS_HEADER, value: Buffer.from(JSON.stringify(progress)) },
    ...failureHeaders({ ...failure, stacktrace: '' }),
  ]
}

/** @returns null if the headers don't name an origin, so no worker has written the record */
export function readRetriedJob(all: readonly MessageHeader[]): RetriedJob | null {
  const { failure, headers: rest } = readFailure(all)
  if (failure === null) return null
  const headers = rest
    .filter(({ key }) => key !== PROGRESS_HEADER && !key.startsWith(SCHEDULER_PREFIX))
    .map((header) =>
      header.key.startsWith(ESCAPE) ? { ...header, key: header.key.slice(ESCAPE.length) } : header,
    )
  const stored = rest.findLast(({ key }) => key === PROGRESS_HEADER)?.value
  return { failure, headers, progress: parseProgress(String(stored)) }
}

function parseProgress(text: string): JobProgress {
  let fields: Partial<Record<keyof JobProgress, unknown>>
  try {
    fields = Object(JSON.parse(text)) as typeof fields
  } catch {
    // Without its progress, a job only runs sooner.
    return NO_PROGRESS
  }
  const count = (value: unknown): number => (Number.isSafeInteger(value) ? Math.max(0, value as number) : 0)
  const deliveries: unknown[] = Array.isArray(fields.deliveries) ? fields.deliveries : []
  return {
    deliveries: deliveries.filter((id) => typeof id === 'string').slice(-DELIVERIES_MAX),
    passes: count(fields.passes),
    dueAt: count(fields.dueAt),
    waitMs: count(fields.waitMs),
  }
}
