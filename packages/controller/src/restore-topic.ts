/**
 * The records that restore one topic in a running cluster. A new topic gets heads that refer to a backup's objects, which its
 * leaders download. An existing topic gets its earlier config, or heads that begin with records that it had deleted.
 */
import { type LeaderEpoch, type Uuid, ZERO_UUID } from '@millrace/base'
import { collisionKey, ConfigResourceType, isInternalTopic, validateTopicName } from '@millrace/metadata'
import { ErrorCode, metadataRecord, type MetadataRecord, type RequestOf } from '@millrace/protocol'
import { partitionChangesForConfig } from './config-consequences.ts'
import { createRejection, type DecisionContext, isRejection, type Rejection } from './decision.ts'
import { PartitionChanges } from './partition-changes.ts'
import { ReplicaCapacity } from './replica-capacity.ts'
import { restoredTopicRecords } from './restore-backup.ts'

type TopicRestore = NonNullable<RequestOf<'AlterRemoteState'>['topic']>

const TOPIC_CHANGED = createRejection(ErrorCode.INVALID_UPDATE_VERSION, 'The topic has changed meanwhile.')

export function buildTopicRestoreRecords(
  restore: TopicRestore,
  context: DecisionContext,
): MetadataRecord[] | Rejection {
  if (validateTopicName(restore.name) !== null || isInternalTopic(restore.name))
    return createRejection(
      ErrorCode.INVALID_REQUEST,
      `A restored topic can't have the name '${restore.name}'.`,
    )
  return restore.isNew ? createTopic(restore, context) : changeTopic(restore, context)
}

function createTopic(
  restore: TopicRestore,
  { image, random, config }: DecisionContext,
): MetadataRecord[] | Rejection {
  const { name, topicId, replacedId, replicationFactor, leaderEpoch } = restore
  const present = image.topics.byName(name)
  const isSame =
    (present?.id ?? ZERO_UUID) === replacedId &&
    (present?.partitions.length ?? 0) === restore.replacedPartitions
  if (!isSame || image.topics.byId(topicId) !== undefined) return TOPIC_CHANGED
  // Without a fence, the replaced topic may have acknowledged writes that the new heads lack.
  if (replacedId !== ZERO_UUID && !isFencedFor(image.remoteStore?.topicRestores ?? [], replacedId, topicId))
    return TOPIC_CHANGED
  const other = image.topics.collidingNames(collisionKey(name) ?? '').find((one) => one !== name)
  if (other !== undefined)
    return createRejection(
      ErrorCode.INVALID_REQUEST,
      `Topic '${name}' would collide with topic '${other}'. Choose another name with --as.`,
    )
  const partitions = restore.partitions.map(({ head }) => ({ head, leaderEpoch: leaderEpoch as LeaderEpoch }))
  const records = restoredTopicRecords(
    { name, id: topicId, partitions },
    replicationFactor,
    image,
    random.placementStart,
  )
  if (isRejection(records)) return records
  const replicas = records.flatMap((record) => (record.type === 'PartitionRecord' ? record.replicas : []))
  const overLimit = new ReplicaCapacity(image, null).reserve(name, replicas)
  if (overLimit !== null) return createRejection(ErrorCode.INVALID_REQUEST, overLimit.errorMessage)
  if (replacedId === ZERO_UUID) return [...records, ...configRecords(restore)]
  if (config.allowsTopicDeletion === false)
    return createRejection(
      ErrorCode.INVALID_REQUEST,
      `Topic '${name}' can't be replaced, because delete.topic.enable is false. Choose another name with --as.`,
    )
  return [metadataRecord('RemoveTopicRecord', { topicId: replacedId }), ...records, ...configRecords(restore)]
}

function isFencedFor(
  restores: readonly { readonly topicId: Uuid; readonly fencedId: Uuid }[],
  fencedId: Uuid,
  topicId: Uuid,
): boolean {
  return restores.some((one) => one.fencedId === fencedId && one.topicId === topicId)
}

function changeTopic(restore: TopicRestore, context: DecisionContext): MetadataRecord[] | Rejection {
  const { topicId } = restore
  const topic = context.image.topics.byId(topicId)
  if (topic?.name !== restore.name) return TOPIC_CHANGED
  if (restore.partitions.length === 0) {
    const records = configRecords(restore)
    return [...records, ...partitionChangesForConfig(records, context).records]
  }
  const changes = new PartitionChanges(context)
  const heads: MetadataRecord[] = []
  for (const { partitionIndex: partitionId, head } of restore.partitions) {
    const located = changes.find(topic, partitionId)
    const present = located?.partition.head
    if (
      present?.isTiered !== true ||
      head.number !== present.number + 1 ||
      head.endOffset < present.endOffset
    )
      return TOPIC_CHANGED
    heads.push(metadataRecord('RemoteLogRecord', { topicId, partitionId, head }))
    // A new epoch fences the leader's pending change of the head, which would raise the start offset again.
    changes.change(located!, { bumpsLeaderEpoch: true })
  }
  return [...changes.records, ...heads]
}

function configRecords({ name: resourceName, configs }: TopicRestore): MetadataRecord[] {
  return configs.map(({ name, value }) =>
    metadataRecord('ConfigRecord', { resourceType: ConfigResourceType.TOPIC, resourceName, name, value }),
  )
}
