/**
 * Every action by which the dashboard can change a cluster.
 *
 * Invariant: no other route writes, and no action runs before `requireWritable` has passed.
 */
import { messageOf } from '@millrace/base'
import { HttpError, type HttpRoute, parseJsonBody } from '@millrace/http'
import type { Logger } from '@millrace/client'
import type { Clients } from '../clients.ts'
import { respondJson } from '../http/response.ts'
import { REQUEST_BYTES_MAX } from '../http/page-request.ts'
import { EncodingError } from '../schemas/schema-client.ts'
import { actionPath } from '../shared/action-view.ts'
import type { ActionName, ActionRequests, ActionResponse } from '../shared/action-view.ts'
import type { Action } from './action.ts'
import { editDeadLetter } from './edit-dead-letter.ts'
import { discard, redrive } from './letter-actions.ts'
import { alterOffsets } from './offset-actions.ts'
import { cancelScheduled, pauseQueue, resumeQueue, sendScheduled } from './queue-actions.ts'
import { copyRecord, sendRecord } from './record-actions.ts'
import { alterTopic, createTopic, deleteTopic } from './topic-actions.ts'

export const ACTIONS: { readonly [Name in ActionName]: Action<ActionRequests[Name]> } = {
  'send-record': sendRecord,
  'copy-record': copyRecord,
  'create-topic': createTopic,
  'delete-topic': deleteTopic,
  'alter-topic': alterTopic,
  'alter-offsets': alterOffsets,
  redrive,
  'edit-letter': editDeadLetter,
  discard,
  'pause-queue': pauseQueue,
  'resume-queue': resumeQueue,
  'cancel-scheduled': cancelScheduled,
  'send-scheduled': sendScheduled,
}

/** Logged errors are truncated, because they may quote a long name from the request. */
const LOGGED_ERROR_LENGTH_MAX = 500

export interface ActionOptions {
  readonly clients: Clients
  readonly isReadOnly: boolean
  readonly logger: Logger
  /** Called after each action that succeeded. The response waits for it. */
  onDone(text: string): Promise<void>
}

export function actionRoutes(options: ActionOptions): HttpRoute[] {
  return (Object.keys(ACTIONS) as ActionName[]).map((name) => actionRoute(name, options))
}

function actionRoute<Name extends ActionName>(name: Name, options: ActionOptions): HttpRoute {
  const action: Action<ActionRequests[Name]> = ACTIONS[name]
  return {
    methods: ['POST'],
    path: actionPath(name),
    bodyBytesMax: action.bodyBytesMax ?? REQUEST_BYTES_MAX,
    check: () => requireWritable(options),
    answer: async ({ response, requester }, body) => {
      const request = action.parse(parseJsonBody(body))
      const fields = { ...requester, action: name }
      const text = await action.run(options.clients, request).catch((error: unknown) => {
        const reason =
          error instanceof EncodingError
            ? 'the JSON could not be encoded'
            : messageOf(error).slice(0, LOGGED_ERROR_LENGTH_MAX)
        options.logger.warn({ ...fields, reason }, 'an action of the dashboard failed')
        throw error
      })
      options.logger.info({ ...fields, outcome: text }, 'the dashboard made a change')
      await options.onDone(text)
      respondJson(response, 200, { text } satisfies ActionResponse)
    },
  }
}

function requireWritable({ isReadOnly }: ActionOptions): void {
  if (isReadOnly) throw new HttpError(403, 'this dashboard is read-only, because dashboard.read.only is set')
}
