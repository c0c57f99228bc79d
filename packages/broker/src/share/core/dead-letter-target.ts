/**
 * Decides whether a share group's dead letters may be written, and where (KIP-1191). The broker writes with its own rights, so each
 * batch is checked against the ACLs of that moment.
 *
 * - For a topic that the group names, the principals who have set the group's keys get nothing that they could not do themselves.
 * - Nobody has vouched for the default topic. So it gets copies only if all its readers may read their source. With ACLs, it must also
 *   accept dead letters and be no other group's, because a group's id is no right to a topic.
 */
import { NO_NODE, type NodeId, type Uuid } from '@millrace/base'
import {
  type BrokerConfigSources,
  type ConfigSetter,
  deadLetterPolicy,
  type DeadLetterSettings,
  deadLetterSettings,
  groupIdsWithOverrides,
  type MetadataImage,
  resolveTopicConfig,
  validateTopicName,
} from '@millrace/metadata'
import { DEAD_LETTER_COPY_KEY, DEAD_LETTER_ENABLE_KEY, DEAD_LETTER_TOPIC_KEY } from '@millrace/protocol'

export interface DeadLetterTarget {
  readonly kind: 'ready'
  readonly topicId: Uuid
  readonly partition: number
  readonly leader: NodeId
  readonly batchBytesMax: number
  /** Why the ACLs allow no copies of the source's records, with the remedy; null if they do, or if none are wanted. */
  readonly copyProblem: string | null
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
  /** The topic's setter, whose address may have changed; null for the default topic. */
  readonly writer: ConfigSetter | null
  readonly source: { readonly topic: string; readonly index: number }
  readonly may: (setter: ConfigSetter, operation: 'Read' | 'Write', topic: string) => boolean
  readonly permissions: {
    readonly hasAuthorizer: boolean
    findExtraReader(copy: string, source: string): string | null
  }
}

const NAME_ANOTHER = 'name another topic with `millrace dead-letters enable GROUP --topic TOPIC`'

export function decideTarget(question: TargetQuestion): TargetDecision {
  const { image, sources, settings, writer, source, may, permissions } = question
  const { topic: name, setters } = settings
  const { prefix, createsTopics } = deadLetterPolicy(sources)
  const rename = `Change the group's ${DEAD_LETTER_TOPIC_KEY}`
  if (validateTopicName(name) !== null) return blocked(`the dead-letter topic's name is not valid. ${rename}`)
  if (!name.startsWith(prefix))
    return blocked(`the dead-letter topic's name does not begin with ${prefix}. ${rename}`)
  if (writer !== null && !may(writer, 'Write', name))
    return blocked(
      `${writer.principal}, who has named the dead-letter topic, may not write to it from ${writer.host || 'any address'}. Allow that, or set the group's ${DEAD_LETTER_TOPIC_KEY} again as a user who may`,
    )
  if (setters === null && permissions.hasAuthorizer && isNamedByGroup(image, name))
    return blocked(
      `another group has named the dead-letter topic as its own. To separate them, ${NAME_ANOTHER}`,
    )
  const topic = image.topics.byName(name)
  if (topic === undefined)
    return createsTopics
      ? { kind: 'create' }
      : blocked(`the dead-letter topic does not exist. Create it with ${DEAD_LETTER_ENABLE_KEY}=true`)
  const own = image.configs.forTopic(name)
  const config = resolveTopicConfig(own, sources)
  // A worker, a consumer or an operator may have created `dlq.GROUP` first.
  const isOpen = setters === null && !permissions.hasAuthorizer && name.startsWith('dlq.')
  if (!config[DEAD_LETTER_ENABLE_KEY] && (!isOpen || own.has(DEAD_LETTER_ENABLE_KEY)))
    return blocked(
      `the dead-letter topic does not accept them. Set its ${DEAD_LETTER_ENABLE_KEY}=true, or ${NAME_ANOTHER}`,
    )
  const partition = source.index % topic.partitions.length
  const { leader } = topic.partitions[partition]!
  if (leader === NO_NODE) return blocked(`partition ${partition} of the dead-letter topic has no leader`)
  const copyProblem = settings.copiesRecords ? checkReaders(question) : null
  const batchBytesMax = config['max.message.bytes']
  return { kind: 'ready', topicId: topic.id, partition, leader, batchBytesMax, copyProblem }
}

function isNamedByGroup(image: MetadataImage, topic: string): boolean {
  for (const groupId of groupIdsWithOverrides(image)) {
    const other = deadLetterSettings(image, groupId)
    if (other?.setters && other.topic === topic) return true
  }
  return false
}

function checkReaders({ settings, source, may, permissions }: TargetQuestion): string | null {
  const { topic, setters } = settings
  if (setters !== null) {
    const denied = [setters.topic, setters.copy].find((setter) => !may(setter, 'Read', source.topic))
    if (denied === undefined) return null
    return `${denied.principal}, who has configured the group, may not read the record's topic. Allow that, or set the group's errors.deadletterqueue keys again as a user who may`
  }
  const reader = permissions.hasAuthorizer ? permissions.findExtraReader(topic, source.topic) : null
  if (reader === null) return null
  return `${reader} may read the dead-letter topic, but not the record's topic. Change those ACLs, set the group's ${DEAD_LETTER_COPY_KEY}=false, or allow the copies with \`millrace dead-letters enable GROUP\``
}

function blocked(problem: string): TargetDecision {
  return { kind: 'blocked', problem }
}
