/** The names of a group's retry and dead-letter topics. */
import { changelogTopicOf, groupTopicName } from '@millrace/base'
import { ConfigError } from '@millrace/client'

const NAME_LENGTH_MAX = 249
const LEGAL_NAME = /^[A-Za-z0-9._-]+$/

/** The default topic for a group's dead letters. */
export function deadLetterTopic(group: string): string {
  return `dlq.${group}`
}

/** The topic in which a group's messages wait for this long. With 0, it is the topic for redriven dead letters. */
export function retryTopic(group: string, delayMs: number): string {
  return `retry.${group}.${delayMs}`
}

/** The topic that remembers which of a group's dead letters were redriven. The group does not read it. */
export function redrivenTopic(group: string): string {
  return groupTopicName('retry.', group, '.redriven')
}

/** The topic of the records that a stateful run can't count. Those that a `joinTable` reports are dead letters too. */
export function lateRecordTopic(group: string): string {
  return changelogTopicOf(group, '_late')
}

/**
 * The topic from which a pipeline takes redriven late records. Unlike a retry topic, it is deleted together with the state, which
 * remembers the records that were taken.
 */
export function lateRedriveTopic(group: string): string {
  return changelogTopicOf(group, '_redrive')
}

/** The topic to which a redrive sends a group's dead letters, unless they go to their source. */
export function redriveTargetOf({
  group,
  topic,
}: {
  readonly group: string
  readonly topic: string
}): string {
  return topic === lateRecordTopic(group) ? lateRedriveTopic(group) : retryTopic(group, 0)
}

/** The delay of one of the group's retry topics; null for any other topic. */
export function retryDelayMs(group: string, topic: string): number | null {
  const prefix = `retry.${group}.`
  if (!topic.startsWith(prefix)) return null
  const digits = topic.slice(prefix.length)
  return /^(0|[1-9]\d{0,14})$/.test(digits) ? Number(digits) : null
}

/** Why Kafka rejects this name for a topic; null if it accepts it. */
export function topicNameProblem(name: string): string | null {
  if (name.length > NAME_LENGTH_MAX)
    return `has ${name.length} characters, and a topic name may have ${NAME_LENGTH_MAX}`
  if (!LEGAL_NAME.test(name) || name === '.' || name === '..')
    return "is not a legal topic name: it may have only ASCII letters, digits, '.', '_' and '-'"
  return null
}

/** @throws ConfigError with the problem and the remedy */
export function requireTopicName(what: string, name: string, remedy: string): void {
  const problem = topicNameProblem(name)
  if (problem === null) return
  const shown = name.length > 60 ? `${name.slice(0, 60)}…` : name
  throw new ConfigError(`${what} ${JSON.stringify(shown)} ${problem}. ${remedy}`)
}
