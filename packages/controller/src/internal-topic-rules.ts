/**
 * Protects internal topics from harmful requests. Such a topic holds state, not events: a key is looked up in the
 * partition that its hash selects, and its last record must stay forever.
 */
import {
  collisionKey,
  type ConfigEntries,
  INTERNAL_TOPICS,
  isInternalTopic,
  SCHEMAS_TOPIC,
} from '@millrace/metadata'
import { ErrorCode } from '@millrace/protocol'
import { type Rejection, createRejection } from './decision.ts'

const CLEANUP_POLICY = 'cleanup.policy'
const MAX_MESSAGE_BYTES = 'max.message.bytes'
/** The lowest `max.message.bytes` for an internal topic. Below it, ordinary groups could not store their state. */
const MESSAGE_BYTES_MIN = 64 * 1024

/** Whether brokers keep their own state in the topic. To Kafka's clients, `_schemas` is not internal. */
export function isClusterTopic(name: string): boolean {
  return isInternalTopic(name) || name === SCHEMAS_TOPIC
}

export function checkTopicDeletable(topic: string): Rejection | null {
  return rejectIfInternal(topic, "it can't be deleted. Delete single groups instead.")
}

export function checkCanAddPartitions(topic: string): Rejection | null {
  return rejectIfInternal(
    topic,
    "it can't get more partitions, because what it holds would no longer be found.",
  )
}

/**
 * Why an internal topic can't have this config change; null if it can. Only changed keys are checked, so that a topic
 * with harmful settings can be repaired one key at a time.
 */
export function checkInternalTopicConfig(
  topic: string,
  before: ConfigEntries,
  after: ConfigEntries,
): Rejection | null {
  const policy = after.get(CLEANUP_POLICY)
  if (policy !== before.get(CLEANUP_POLICY) && policy?.trim() !== 'compact')
    return rejectIfInternal(
      topic,
      `its ${CLEANUP_POLICY} must be compact, or retention would delete what is still in use.`,
    )
  const bytes = after.get(MAX_MESSAGE_BYTES)
  if (bytes !== before.get(MAX_MESSAGE_BYTES) && Number(bytes ?? Infinity) < MESSAGE_BYTES_MIN)
    return rejectIfInternal(topic, `its ${MAX_MESSAGE_BYTES} must be at least ${MESSAGE_BYTES_MIN}.`)
  return null
}

/** The configs that a new topic starts with. The CreateTopics request may override them. */
export function initialConfigs(topic: string): Map<string, string> {
  return new Map(isInternalTopic(topic) ? [[CLEANUP_POLICY, 'compact']] : [])
}

/** Finds an internal topic whose name differs from `name` only in '.' and '_'. The two could not both exist. */
export function collidingInternalTopic(name: string): string | undefined {
  const key = collisionKey(name)
  return [...INTERNAL_TOPICS].find((internal) => internal !== name && collisionKey(internal) === key)
}

function rejectIfInternal(topic: string, rule: string): Rejection | null {
  if (!isInternalTopic(topic)) return null
  return createRejection(
    ErrorCode.POLICY_VIOLATION,
    `The topic '${topic}' belongs to the cluster itself: ${rule}`,
  )
}
