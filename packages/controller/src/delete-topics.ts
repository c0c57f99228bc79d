/**
 * DeleteTopics, by name or by id. The records name ids, so a topic created later under the same name is safe.
 *
 * A topic that is named more than once, in whatever way, is not deleted, as with Kafka: a client that is wrong about what it
 * asks for may be wrong about the topic.
 */
import { type Uuid, ZERO_UUID } from '@millrace/base'
import type { MetadataImage, MetadataRecord, TopicImage } from '@millrace/metadata'
import { ErrorCode, metadataRecord, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import { type Decision, type DecisionContext, type Refusal, refusal } from './decision.ts'
import { internalDeletionProblem } from './internal-topic-rules.ts'

type Request = RequestOf<'DeleteTopics'>
type Response = ResponseInputOf<'DeleteTopics'>
type Result = Response['responses'][number]

/** What one item of the request says; the newer form may name a topic either way. */
interface Target {
  readonly name: string | null
  readonly topicId: Uuid
}

/**
 * Errors per topic: UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, INVALID_REQUEST (twice, both ways, or neither),
 * POLICY_VIOLATION (an internal topic).
 */
export function handleDeleteTopics(request: Request, { image }: DecisionContext): Decision<Response> {
  const records: MetadataRecord[] = []
  const responses: Result[] = []
  const byTopic = new Map<string, { readonly topic: TopicImage | Refusal; readonly targets: Target[] }>()
  for (const target of targets(request)) {
    const problem = shapeProblem(target)
    if (problem !== null) {
      responses.push({ ...target, ...problem })
      continue
    }
    const topic = findTopic(target, image)
    const key = 'id' in topic ? topic.id : `${target.topicId} ${target.name}`
    const known = byTopic.get(key)
    if (known === undefined) byTopic.set(key, { topic, targets: [target] })
    else known.targets.push(target)
  }
  for (const { topic, targets } of byTopic.values()) {
    const target = targets.find(({ name }) => name !== null) ?? targets[0]!
    const forbidden = 'id' in topic ? internalDeletionProblem(topic.name) : null
    if (targets.length > 1) responses.push({ ...target, ...NAMED_TWICE })
    else if ('errorCode' in topic) responses.push({ ...target, ...topic })
    else if (forbidden !== null) responses.push({ ...target, ...forbidden })
    else {
      records.push(metadataRecord('RemoveTopicRecord', { topicId: topic.id }))
      responses.push({ name: topic.name, topicId: topic.id, errorCode: ErrorCode.NONE })
    }
  }
  return { records, response: { responses } }
}

const NAMED_TWICE = refusal(ErrorCode.INVALID_REQUEST, 'The topic is named more than once in this request.')

function targets(request: Request): Target[] {
  const byName = request.topicNames.map((name) => ({ name, topicId: ZERO_UUID }))
  return [...byName, ...request.topics.map(({ name, topicId }) => ({ name, topicId }))]
}

function shapeProblem({ name, topicId }: Target): Refusal | null {
  if (name !== null && topicId !== ZERO_UUID) {
    return refusal(ErrorCode.INVALID_REQUEST, 'You may not specify both topic name and topic id.')
  }
  return name === null && topicId === ZERO_UUID
    ? refusal(ErrorCode.INVALID_REQUEST, 'Neither topic name nor id were specified.')
    : null
}

function findTopic({ name, topicId }: Target, { topics }: MetadataImage): TopicImage | Refusal {
  return name === null
    ? (topics.byId(topicId) ??
        refusal(ErrorCode.UNKNOWN_TOPIC_ID, `There is no topic with the id ${topicId}.`))
    : (topics.byName(name) ??
        refusal(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `The topic '${name}' does not exist.`))
}
