/** Lists a queue's first jobs in one state. This reads records, so it is done only on request. */
import { HttpError, type RequestFields } from '@millrace/http'
import { decodeRawRecord } from '@millrace/operations/search'
import type { Clients } from '../clients.ts'
import { JOB_STATES, type JobsPage, type JobView } from '../shared/queue-view.ts'
import { toRecordPreview } from './record-fields.ts'

const PAGE_SIZE = 100
const TIMEOUT_MS = 60_000

export async function listJobs(
  { consumer, schemas }: Clients,
  fields: RequestFields,
  signal: AbortSignal,
): Promise<JobsPage> {
  const [group, topic] = [fields.text('group'), fields.text('topic')]
  const state = JOB_STATES.find((each) => each === fields.text('state'))
  if (state === undefined) throw new HttpError(400, `state must be one of ${JOB_STATES.join(', ')}`)
  const listed = await consumer
    .jobs(topic, { group })
    .list({ state, limit: PAGE_SIZE + 1, timeoutMs: TIMEOUT_MS, signal })
  const jobs: JobView[] = []
  for (const job of listed.slice(0, PAGE_SIZE)) {
    const { id, raw, headers, timestamp, failedAttempts, lastError, dueAt, schedule } = job
    const record = { ...raw, headers, partition: -1, offset: -1, timestamp }
    const { key, value, decoded } = toRecordPreview(await decodeRawRecord(schemas, topic, record))
    const isStateKnown = job.state !== 'unknown'
    jobs.push({
      id,
      isStateKnown,
      timestamp,
      failedAttempts,
      lastError,
      dueAt,
      schedule,
      key,
      value,
      ...(decoded && { decoded }),
    })
  }
  return { jobs, hasMore: listed.length > PAGE_SIZE }
}
