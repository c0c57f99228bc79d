/** Looks up the topic that a dashboard action targets, and rejects missing, recreated or internal topics. */
import { HttpError, type RequestFields } from '@millrace/http'
import { type Admin, BrokerError, type TopicDescription } from '@millrace/client'
import { isInternalTopic } from '@millrace/operations/applications'
import type { TopicIdentity } from '../shared/action-view.ts'
import { bidiIsolate } from '../shared/plain-text.ts'

export function parseTopicIdentity(fields: RequestFields): TopicIdentity {
  return { topic: fields.text('topic'), topicId: fields.text('topicId') }
}

/** @throws HttpError if there is no such topic */
export async function describeTopic(admin: Admin, topic: string): Promise<TopicDescription> {
  try {
    const [described] = await admin.describeTopics([topic])
    return described!
  } catch (error) {
    if (!(error instanceof BrokerError) || error.code !== 'UNKNOWN_TOPIC_OR_PARTITION') throw error
    throw new HttpError(404, `there is no topic ${bidiIsolate(topic)}: check the name, or create it first`)
  }
}

/** @throws HttpError if the topic was deleted or recreated since the user viewed it */
export async function requireSameTopic(
  admin: Admin,
  { topic, topicId }: TopicIdentity,
): Promise<TopicDescription> {
  const described = await describeTopic(admin, topic)
  if (described.topicId === topicId) return described
  throw new HttpError(
    409,
    `${topic} was deleted and created again in the meantime: look at the new one first`,
  )
}

export function rejectInternalTopic(topic: TopicDescription): void {
  if (isInternalTopic(topic))
    throw new HttpError(403, `${topic.name} is an internal topic, so the dashboard only shows it`)
}
