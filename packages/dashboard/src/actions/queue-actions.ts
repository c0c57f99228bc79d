/** Pauses and resumes queues, and cancels scheduled messages or sends them early. */
import type { ScheduledMessages } from '@millrace/consumer-client'
import { HttpError, RequestFields } from '@millrace/http'
import { bidiIsolate } from '../shared/plain-text.ts'
import type { QueueRequest, ScheduledRequest } from '../shared/queue-view.ts'
import type { Action } from './action.ts'
import { describeTopic, rejectInternalTopic } from './known-topic.ts'
import { describeGroup } from './offset-actions.ts'

export const pauseQueue: Action<QueueRequest> = queueAction('pause', 'Paused')
export const resumeQueue: Action<QueueRequest> = queueAction('resume', 'Resumed')
export const cancelScheduled: Action<ScheduledRequest> = scheduledAction('cancel', (id) => `Cancelled ${id}`)
export const sendScheduled: Action<ScheduledRequest> = scheduledAction(
  'sendNow',
  (id) => `Made ${id} due now`,
)

function queueAction(method: 'pause' | 'resume', done: string): Action<QueueRequest> {
  return {
    parse(body) {
      const fields = new RequestFields(body)
      return { group: fields.text('group'), topic: fields.text('topic') }
    },
    async run({ admin, consumer }, { group, topic }) {
      rejectInternalTopic(await describeTopic(admin, topic))
      if ((await describeGroup(admin, group)).type !== 'share')
        throw new HttpError(409, `${bidiIsolate(group)} is not a share group`)
      await consumer.jobs(topic, { group })[method]()
      return `${done} the queue ${topic} of ${bidiIsolate(group)}`
    },
  }
}

function scheduledAction(
  method: 'cancel' | 'sendNow',
  done: (id: string) => string,
): Action<ScheduledRequest> {
  return {
    parse(body) {
      const fields = new RequestFields(body)
      return { topic: fields.text('topic'), id: fields.text('id'), dueAt: fields.integer('dueAt') }
    },
    async run({ consumer }, request) {
      const scheduled = consumer.scheduled(request.topic)
      const id = bidiIsolate(request.id)
      await requireSameTime(scheduled, request)
      if (!(await scheduled[method](request.id))) throw new HttpError(409, `${id} is no longer scheduled`)
      return done(id)
    },
  }
}

/** The due time of a recurring schedule changes with each occurrence, so it can't tell of a replacement. */
async function requireSameTime(scheduled: ScheduledMessages, { id, dueAt }: ScheduledRequest): Promise<void> {
  const [found] = await scheduled.list({ id })
  if (found !== undefined && found.cron === null && found.everyMs === null && found.dueAt !== dueAt)
    throw new HttpError(
      409,
      `${bidiIsolate(id)} was scheduled again in the meantime: look at the new message first`,
    )
}
