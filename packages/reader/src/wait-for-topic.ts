/** Waits for a topic to be created. */
import { BrokerError, delay } from '@millrace/client'
import type { Cluster } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import type { WaitTimeout } from './wait-timeout.ts'

/** Interval between metadata requests. `Cluster.topic` polls faster during the first seconds, when most topics appear. */
const POLL_MS = 500
const CONFIRM_TIMEOUT_MS = 3000

/**
 * Asks all brokers about topics that one has reported as missing, because that broker's metadata may be stale.
 * @returns the topics that no responding broker knows
 */
export async function confirmMissing(
  cluster: Cluster,
  topics: readonly string[],
  signal: AbortSignal,
): Promise<string[]> {
  if (topics.length === 0) return []
  const request = {
    topics: topics.map((name) => ({ name })),
    allowAutoTopicCreation: false,
    includeClusterAuthorizedOperations: false,
    includeTopicAuthorizedOperations: false,
  }
  const outcomes = await Promise.allSettled(
    cluster.metadata.brokers.map((broker) =>
      cluster.request(broker, 'Metadata', request, { signal, timeoutMs: CONFIRM_TIMEOUT_MS }),
    ),
  )
  const reported = outcomes.flatMap((outcome) => (outcome.status === 'fulfilled' ? outcome.value.topics : []))
  const known = new Set(
    reported.filter(({ errorCode }) => errorCode === ErrorCode.NONE).map(({ name }) => name),
  )
  return topics.filter((topic) => !known.has(topic))
}

/** @throws the signal's reason, or what `Cluster.topic` throws, except for a missing topic */
export async function waitForTopic(
  cluster: Cluster,
  topic: string,
  waitTimeout: WaitTimeout,
  signal: AbortSignal,
): Promise<void> {
  if (cluster.metadata.topic(topic) !== undefined) return
  const message = `topic ${topic} does not exist`
  waitTimeout.wait = { for: 'topic', sinceMs: cluster.env.clock.monoMs(), topic, message }
  try {
    if (await topicExists(cluster, topic, waitTimeout, signal)) return
    cluster.warnings.warn(`topic:${topic}`, `the consumer is waiting: ${message}`, { topic })
    while (cluster.metadata.topic(topic) === undefined) {
      await delay(cluster.env.timers, POLL_MS, signal)
      await waitTimeout.runWithRetries(cluster, signal, (scope) =>
        cluster.retrying(`look up topic ${topic}`, scope, () => cluster.refresh([topic])),
      )
    }
    cluster.warnings.clear(`topic:${topic}`)
  } finally {
    waitTimeout.wait = null
  }
}

async function topicExists(
  cluster: Cluster,
  topic: string,
  waitTimeout: WaitTimeout,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    await waitTimeout.runWithRetries(cluster, signal, (scope) => cluster.topic(topic, scope))
    return true
  } catch (error) {
    if (error instanceof BrokerError && error.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return false
    throw error
  }
}
