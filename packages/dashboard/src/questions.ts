/** The page's questions that get a single answer. None changes the cluster, so a read-only dashboard answers them too. */
import type { HttpRoute } from '@millrace/base/node/http-routes'
import { parsePlanQuestion, planOffsets } from './actions/offset-actions.ts'
import { topicDetails } from './actions/topic-actions.ts'
import type { Clients } from './clients.ts'
import { answerJson } from './http/answer.ts'
import { parseJsonBody, REQUEST_BYTES_MAX } from './http/page-request.ts'
import { RequestFields } from './http/request-fields.ts'
import { parseRecordPlace, readRecord } from './records/one-record.ts'
import { recordView } from './records/record-fields.ts'

const QUESTIONS: Readonly<Record<string, (clients: Clients, body: unknown) => Promise<object>>> = {
  '/dashboard/read-record': async ({ consumer }, body) =>
    recordView(await readRecord(consumer, parseRecordPlace(new RequestFields(body)))),
  '/dashboard/topic': ({ admin }, body) => topicDetails(admin, new RequestFields(body).text('topic')),
  '/dashboard/offset-plan': (clients, body) => planOffsets(clients, parsePlanQuestion(body)),
}

export function questionRoutes(clients: Clients): HttpRoute[] {
  return Object.entries(QUESTIONS).map(([path, question]) => ({
    methods: ['POST'],
    path,
    bodyBytesMax: REQUEST_BYTES_MAX,
    answer: async ({ response }, body) =>
      answerJson(response, 200, await question(clients, parseJsonBody(body))),
  }))
}
