/** Creates the topics that our clients need for themselves, such as dead-letter topics, with enough replicas on any cluster. */
import { BrokerError } from '../errors.ts'
import { isRetriable } from '../retry/retry-policy.ts'
import type { CreatedTopic, NewTopic } from './topic-operations.ts'

/** Creates the topic unless it exists. */
type CreateTopic = (topic: NewTopic, validateOnly: boolean) => Promise<readonly CreatedTopic[]>

/**
 * Treats `topic.replicationFactor` as a minimum. If the cluster's default reaches it, the request names no factor, because only
 * such a topic gains replicas as Millrace's brokers join. Kafka's default is usually one replica.
 */
export async function createWithReplicationFloor(topic: NewTopic, create: CreateTopic): Promise<void> {
  const { replicationFactor: floor, ...byDefault } = topic
  const isDefaultEnough = floor === undefined || (await findDefaultFactor(byDefault, create)) >= floor
  await create(isDefaultEnough ? byDefault : topic, false)
}

/** @returns 0 if the cluster would not create the topic with its default */
async function findDefaultFactor(topic: NewTopic, create: CreateTopic): Promise<number> {
  try {
    return (await create(topic, true))[0]?.replicationFactor ?? 0
  } catch (error) {
    // The default may exceed the number of brokers, or break a policy. Any other reason also fails the real request.
    if (error instanceof BrokerError && !isRetriable(error)) return 0
    throw error
  }
}
