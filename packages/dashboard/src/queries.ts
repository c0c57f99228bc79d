/** The page's non-streaming queries. None changes the cluster, so a read-only dashboard serves them too. */
import { type HttpRoute, parseJsonBody, RequestFields } from '@millrace/http'
import { decodeRawRecord } from '@millrace/operations/search'
import { listDeadLetters, planDiscard, planRedrive, readDeadLetter } from './actions/letter-actions.ts'
import { parsePlanQuery, planOffsets } from './actions/offset-actions.ts'
import { fetchTopicDetails } from './actions/topic-actions.ts'
import type { Clients } from './clients.ts'
import { respondJson } from './http/response.ts'
import { REQUEST_BYTES_MAX } from './http/page-request.ts'
import { listJobs } from './records/jobs.ts'
import { parseRecordLocation, readRecord } from './records/one-record.ts'
import { toRecordView } from './records/record-fields.ts'
import { listScheduledMessages } from './records/scheduled-messages.ts'
import { readSchema, readTopicSchemas } from './schemas/schema-queries.ts'

/** @param signal aborts when the page no longer waits for the response */
type QueryHandler = (clients: Clients, fields: RequestFields, signal: AbortSignal) => Promise<object>

const QUERY_HANDLERS: Readonly<Record<string, QueryHandler>> = {
  '/dashboard/read-record': async (clients, fields) => {
    const location = parseRecordLocation(fields)
    return toRecordView(
      await decodeRawRecord(clients.schemas, location.topic, await readRecord(clients, location)),
    )
  },
  '/dashboard/schemas': readTopicSchemas,
  '/dashboard/schema': readSchema,
  '/dashboard/topic': ({ admin }, fields) => fetchTopicDetails(admin, fields.text('topic')),
  '/dashboard/offset-plan': (clients, fields) => planOffsets(clients, parsePlanQuery(fields)),
  '/dashboard/scheduled': listScheduledMessages,
  '/dashboard/jobs': listJobs,
  '/dashboard/letters': listDeadLetters,
  '/dashboard/letter': readDeadLetter,
  '/dashboard/redrive-plan': ({ consumer }, fields, signal) => planRedrive(consumer, fields, signal),
  '/dashboard/discard-plan': ({ consumer }, fields, signal) => planDiscard(consumer, fields, signal),
}

export function queryRoutes(clients: Clients): HttpRoute[] {
  return Object.entries(QUERY_HANDLERS).map(([path, handler]) => ({
    methods: ['POST'],
    path,
    bodyBytesMax: REQUEST_BYTES_MAX,
    answer: async ({ response }, body) => {
      const disconnect = new AbortController()
      response.on('close', () => disconnect.abort())
      respondJson(
        response,
        200,
        await handler(clients, new RequestFields(parseJsonBody(body)), disconnect.signal),
      )
    },
  }))
}
