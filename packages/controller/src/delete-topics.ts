/**
 * DeleteTopics, by name or by id. The records identify topics by id, so they can't affect a later topic of the same name.
 *
 * As in Kafka, a topic that the request lists more than once, by name or id, is not deleted.
 */
import { type Uuid, ZERO_UUID } from '@millrace/base'
import { SCHEMAS_TOPIC } from '@millrace/metadata'
import type { MetadataImage, MetadataRecord, TopicImage } from '@millrace/metadata'
import { ErrorCode, metadataRecord, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import { type Decision, type DecisionContext, type Rejection, createRejection } from './decision.ts'
import { checkTopicDeletable } from './internal-topic-rules.ts'
import { schemaIdSkipRecord } from './schema-id-skips.ts'

type Request = RequestOf<'DeleteTopics'>
type Response = ResponseInputOf<'DeleteTopics'>
type Result = Response['responses'][number]

/** One topic in the request. The newer request form can identify it by name or by id. */
interface TopicToDelete {
  readonly name: string | null
  readonly topicId: Uuid
}

/** A topic that exists, or the name or id of one that does not. */
type TopicKey = TopicImage | string

/**
 * Errors per topic: UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, INVALID_REQUEST (listed twice, given by both name and
 * id, or by neither), POLICY_VIOLATION (an internal topic).
 */
export function handleDeleteTopics(request: Request, { image }: DecisionContext): Decision<Response> {
  const records: MetadataRecord[] = []
  const responses: Result[] = []
  const distinct = new Map<TopicKey, TopicToDelete>()
  const namedTwice = new Set<TopicKey>()
  for (const target of requestedTopics(request)) {
    const problem = validateNameOrId(target)
    if (problem !== null) {
      responses.push(errorResult(target, problem))
      continue
    }
    const key = findTopic(target, image) ?? target.name ?? `\0${target.topicId}`
    const known = distinct.get(key)
    if (known !== undefined) namedTwice.add(key)
    // Among duplicates, prefer an entry with the topic's name, so that the response has the name too.
    if (known === undefined || (known.name === null && target.name !== null)) distinct.set(key, target)
  }
  for (const [topic, target] of distinct) {
    if (namedTwice.has(topic)) responses.push(errorResult(target, NAMED_TWICE))
    else if (typeof topic === 'string')
      responses.push(errorResult(target, target.name === null ? UNKNOWN_ID : UNKNOWN_NAME))
    else {
      const forbidden = checkTopicDeletable(topic.name)
      if (forbidden === null) records.push(metadataRecord('RemoveTopicRecord', { topicId: topic.id }))
      if (topic.name === SCHEMAS_TOPIC) records.push(schemaIdSkipRecord(image, 'deletion'))
      responses.push(
        forbidden === null
          ? { name: topic.name, topicId: topic.id, errorCode: ErrorCode.NONE }
          : errorResult(target, forbidden),
      )
    }
  }
  return { records, response: { responses } }
}

const NAMED_TWICE = createRejection(
  ErrorCode.INVALID_REQUEST,
  'The topic is named more than once in this request.',
)
// These messages omit the topic's name and id, which the response already has, so all topics can share them.
const UNKNOWN_NAME = createRejection(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, 'The topic does not exist.')
const UNKNOWN_ID = createRejection(ErrorCode.UNKNOWN_TOPIC_ID, 'There is no topic with this id.')

function errorResult({ name, topicId }: TopicToDelete, { errorCode, errorMessage }: Rejection): Result {
  return { name, topicId, errorCode, errorMessage }
}

function* requestedTopics(request: Request): Iterable<TopicToDelete> {
  for (const name of request.topicNames) yield { name, topicId: ZERO_UUID }
  yield* request.topics
}

function validateNameOrId({ name, topicId }: TopicToDelete): Rejection | null {
  if (name !== null && topicId !== ZERO_UUID) {
    return createRejection(ErrorCode.INVALID_REQUEST, 'You may not specify both topic name and topic id.')
  }
  return name === null && topicId === ZERO_UUID
    ? createRejection(ErrorCode.INVALID_REQUEST, 'Neither topic name nor id were specified.')
    : null
}

function findTopic({ name, topicId }: TopicToDelete, { topics }: MetadataImage): TopicImage | undefined {
  return name === null ? topics.byId(topicId) : topics.byName(name)
}
