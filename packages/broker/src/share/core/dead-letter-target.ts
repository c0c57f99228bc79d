/**
 * Decides whether a share group's dead letters may be written, and where (KIP-1191).
 *
 * The broker writes with its own rights, so it asks for each batch what the principals who have set the group's keys may do now. They
 * get nothing through the broker that they could not do themselves, and a revoked ACL takes effect at once.
 */
import { NO_NODE, type NodeId, type Uuid } from '@millrace/base'
import {
  type BrokerConfigSources,
  type ConfigSetter,
  deadLetterPolicy,
  type DeadLetterSettings,
  type MetadataImage,
  resolveTopicConfig,
  validateTopicName,
} from '@millrace/metadata'
import { DEAD_LETTER_ENABLE_KEY, DEAD_LETTER_TOPIC_KEY } from '@millrace/protocol'

export interface DeadLetterTarget {
  readonly kind: 'ready'
  readonly topicId: Uuid
  readonly partition: number
  readonly leader: NodeId
  readonly batchBytesMax: number
  /** A setter who may not read the source, so that the dead letters must not contain its records. */
  readonly deniedReader: string | null
}

/** `problem` completes a sentence that ends in "because", and gives the remedy. */
export type TargetDecision =
  | DeadLetterTarget
  | { readonly kind: 'create' }
  | { readonly kind: 'blocked'; readonly problem: string }

export interface TargetQuestion {
  readonly image: MetadataImage
  readonly sources: BrokerConfigSources
  readonly settings: DeadLetterSettings
  /** The topic's setter, whose address may have changed. */
  readonly writer: ConfigSetter
  readonly source: { readonly topic: string; readonly index: number }
  readonly may: (setter: ConfigSetter, operation: 'Read' | 'Write', topic: string) => boolean
}

export function decideTarget({
  image,
  sources,
  settings,
  writer,
  source,
  may,
}: TargetQuestion): TargetDecision {
  const { topic: name, topicSetter, copySetter } = settings
  const { prefix, createsTopics } = deadLetterPolicy(sources)
  const rename = `Change the group's ${DEAD_LETTER_TOPIC_KEY}`
  if (validateTopicName(name) !== null) return blocked(`the dead-letter topic's name is not valid. ${rename}`)
  if (!name.startsWith(prefix))
    return blocked(`the dead-letter topic's name does not begin with ${prefix}. ${rename}`)
  if (!may(writer, 'Write', name))
    return blocked(
      `${topicSetter.principal}, who has named the dead-letter topic, may not write to it from ${topicSetter.host || 'any address'}. Allow that, or set the group's ${DEAD_LETTER_TOPIC_KEY} again as a user who may`,
    )
  const topic = image.topics.byName(name)
  if (topic === undefined)
    return createsTopics
      ? { kind: 'create' }
      : blocked(`the dead-letter topic does not exist. Create it with ${DEAD_LETTER_ENABLE_KEY}=true`)
  const config = resolveTopicConfig(image.configs.forTopic(name), sources)
  if (!config[DEAD_LETTER_ENABLE_KEY])
    return blocked(`the dead-letter topic does not accept them. Set its ${DEAD_LETTER_ENABLE_KEY}=true`)
  const partition = source.index % topic.partitions.length
  const { leader } = topic.partitions[partition]!
  if (leader === NO_NODE) return blocked(`partition ${partition} of the dead-letter topic has no leader`)
  const readers = copySetter === null ? [] : [topicSetter, copySetter]
  const deniedReader = readers.find((setter) => !may(setter, 'Read', source.topic))?.principal ?? null
  const batchBytesMax = config['max.message.bytes']
  return { kind: 'ready', topicId: topic.id, partition, leader, batchBytesMax, deniedReader }
}

function blocked(problem: string): TargetDecision {
  return { kind: 'blocked', problem }
}
