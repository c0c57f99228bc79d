/** Names the topics and groups that belong to the workers of a share group. */

const TOPIC_NAME_LENGTH_MAX = 249

/** The consumer group in which workers read the retry topics that are named after a delay. */
export function retryGroup(group: string): string {
  return `${group}.retry`
}

/**
 * The topic from which a share group gets the later attempts of one topic's jobs. A retry that is not due yet is a scheduled
 * message for it. With an empty `topic`, the result is the prefix of all such topics of the group.
 */
export function jobRetryTopic(group: string, topic: string): string {
  return `retry.${group}.jobs.${topic}`
}

/** Parses a topic name of the form `retry.GROUP.DELAY_MS`. Returns null for any other name. */
export function parseRetryTopic(topic: string): { group: string; delayMs: number } | null {
  const [, group, delay] = /^retry\.(.+)\.(0|[1-9]\d{0,14})$/.exec(topic) ?? []
  return group === undefined ? null : { group, delayMs: Number(delay) }
}

/**
 * Parses a topic name of the form `retry.GROUP.jobs.TOPIC`. Either name may contain `.jobs.` itself, so `isQueue` picks the split.
 * Returns null for any other name.
 */
export function parseJobRetryTopic(
  name: string,
  isQueue: (group: string, topic: string) => boolean,
): { group: string; topic: string } | null {
  for (const { index } of name.matchAll(/(?=\.jobs\.)/g)) {
    const [group, topic] = [name.slice('retry.'.length, index), name.slice(index + '.jobs.'.length)]
    if (name === jobRetryTopic(group, topic) && isQueue(group, topic)) return { group, topic }
  }
  return null
}

/** The `retention.ms` that clients give a retry topic: a message stays for seven days after it is due. */
export function retryRetentionMs(delayMs: number): number {
  return delayMs + 7 * 24 * 3_600_000
}

/** Whether this is a retry topic with the `retention.ms` that clients give it, which is no choice of the operator's. */
export function hasRetryRetention(topic: string, retentionMs: string | null | undefined): boolean {
  const delayMs = belongsToWorkers(topic) ? 0 : parseRetryTopic(topic)?.delayMs
  return delayMs !== undefined && Number(retentionMs) === retryRetentionMs(delayMs)
}

/** How the member id of a worker begins, so that tools can tell workers from other clients. */
export const WORKER_ID_PREFIX = 'work-'

/** The compacted topic that tells a share group's workers which topics are paused, and which locks a worker has outlived. */
export function queueControlTopic(group: string): string {
  return `retry.${group}.control`
}

/** Whether the name is that of a job retry topic or a control topic. `retry.mail.jobs.5000` is a delay topic of the group `mail.jobs`. */
export function belongsToWorkers(topic: string): boolean {
  return /^retry\..+\.(?:control$|jobs\.(?!\d+$|redriven$))/.test(topic)
}

/**
 * The name of a group's topic, even if the group's id is too long or has characters that a topic's name can't have. Such an id is
 * replaced by its beginning and its FNV-1a hash. Brokers and clients of all releases must derive the same name.
 */
export function groupTopicName(prefix: string, group: string, suffix = ''): string {
  const legal = group.replace(/[^\w.-]/g, '-')
  if (legal === group && prefix.length + group.length + suffix.length <= TOPIC_NAME_LENGTH_MAX)
    return prefix + group + suffix
  let hash = 0x811c9dc5
  for (let at = 0; at < group.length; at++) hash = Math.imul(hash ^ group.charCodeAt(at), 0x01000193)
  return `${prefix}${legal.slice(0, 200)}-${(hash >>> 0).toString(16)}${suffix}`
}
