/**
 * The records that restore an empty cluster from a backup: topics with their ids and remote heads, configs, users, ACLs and
 * quotas. Replicas are placed on the current brokers. Each partition's leader then downloads its log from object storage.
 */
import type { LeaderEpoch } from '@millrace/base'
import {
  ALL_BROKERS,
  ConfigResourceType,
  MetadataDelta,
  MetadataImage,
  type PartitionImage,
  quotaKey,
  RESTORE_EPOCHS_SKIPPED,
  restoredReplicationFactor,
  skippedSchemaIds,
  skippedSchemaIdsRecord,
  type TopicImage,
  usersSecret,
  usersSecretRecord,
  validateRestore,
} from '@millrace/metadata'
import { aclEntryOf, decodeMetadataRecords, ErrorCode, metadataRecord } from '@millrace/protocol'
import type { MetadataRecord } from '@millrace/protocol'
import { uncordonedBrokers } from './cordon.ts'
import { type DecisionContext, isRejection, type Rejection, createRejection } from './decision.ts'
import { partitionRecords, autoAssignReplicas } from './new-partitions.ts'
import { isOwnerEntry } from './owners.ts'
import { pendingFactorRecords } from './pending-factor.ts'

interface RestoredTopic extends Pick<TopicImage, 'name' | 'id'> {
  readonly partitions: readonly Pick<PartitionImage, 'head' | 'leaderEpoch'>[]
}

/** A restore skips this many producer ids, because clients may still use ids allocated after the backup was taken. */
const PRODUCER_IDS_SKIPPED = 1_000_000_000
/** Replication throttle configs are not restored, because they name brokers of the old cluster. */
const THROTTLE_KEY = /\.replication\.throttled\./

export function buildRestoreRecords(
  encoded: Uint8Array,
  context: DecisionContext,
): MetadataRecord[] | Rejection {
  const { image } = context
  const decoded = decodeMetadataRecords(encoded)
  if ('kind' in decoded)
    return createRejection(ErrorCode.INVALID_REQUEST, `The backup can't be read: ${decoded.reason}.`)
  const empty = MetadataImage.empty('')
  const backup = new MetadataDelta(empty).replayAll(decoded).apply(empty.position)
  const problem = validateRestore(image, backup)
  if (problem !== null) return createRejection(ErrorCode.INVALID_REQUEST, problem)
  const records: MetadataRecord[][] = []
  let start = context.random.placementStart
  for (const topic of backup.topics.values()) {
    const ofTopic = restoredTopicRecords(topic, restoredReplicationFactor(backup, topic), image, start)
    if (isRejection(ofTopic)) return ofTopic
    records.push(ofTopic)
    start += topic.partitions.length
  }
  const nextProducerId = backup.nextProducerId + PRODUCER_IDS_SKIPPED
  return [
    ...records.flat(),
    ...configRecords(backup, image),
    ...securityRecords(backup, image),
    // The broker has already raised the count in `backup`, because only it can see the earlier restores in the bucket.
    skippedSchemaIdsRecord(skippedSchemaIds(backup)),
    metadataRecord('ProducerIdsRecord', { brokerId: context.config.nodeId, brokerEpoch: -1, nextProducerId }),
  ]
}

/** Places the replicas, and leaves those for which there are too few brokers to `replica-growth.ts`. */
export function restoredTopicRecords(
  { name, id, partitions }: RestoredTopic,
  wantedFactor: number,
  image: MetadataImage,
  start: number,
): MetadataRecord[] | Rejection {
  const replicationFactor = Math.max(1, Math.min(wantedFactor, uncordonedBrokers(image).length))
  const assignment = autoAssignReplicas(image, name, {
    partitions: partitions.length,
    replicationFactor,
    start,
  })
  if (isRejection(assignment)) return assignment
  const records: MetadataRecord[] = [metadataRecord('TopicRecord', { name, topicId: id })]
  for (const record of partitionRecords(image.brokers, id, assignment, 0)) {
    if (record.type !== 'PartitionRecord') continue
    const { partitionId, leader } = record
    const { head, leaderEpoch } = partitions[partitionId]!
    // Only the leader starts in the ISR. The followers replicate the restored log from it.
    records.push({
      ...record,
      isr: [leader],
      leaderEpoch: (leaderEpoch + RESTORE_EPOCHS_SKIPPED) as LeaderEpoch,
    })
    if (head !== undefined)
      records.push(metadataRecord('RemoteLogRecord', { topicId: id, partitionId, head }))
  }
  return [...records, ...pendingFactorRecords(name, replicationFactor, wantedFactor)]
}

/** Per-broker configs are not restored, and of the config history only the owners are. Configs that the new cluster has already set are kept. */
function* configRecords(backup: MetadataImage, image: MetadataImage): Generator<MetadataRecord> {
  for (const { type: resourceType, name: resourceName, entries } of backup.configs.resources()) {
    const isForAll = resourceType === ConfigResourceType.BROKER && resourceName === ALL_BROKERS
    const isRestored =
      isForAll || resourceType === ConfigResourceType.TOPIC || resourceType === ConfigResourceType.GROUP
    for (const [name, value] of entries) {
      if (!isRestored && !isOwnerEntry({ resourceType, resourceName, name })) continue
      if (THROTTLE_KEY.test(name) || image.configs.forResource(resourceType, resourceName).has(name)) continue
      yield metadataRecord('ConfigRecord', { resourceType, resourceName, name, value })
    }
  }
}

/** A user that exists in the new cluster keeps its password, so that the operator is not locked out. */
function* securityRecords(backup: MetadataImage, image: MetadataImage): Generator<MetadataRecord> {
  const { acls, credentials, quotas } = image.security
  const secret = usersSecret(backup)
  if (secret !== null && usersSecret(image) === null) yield usersSecretRecord(secret)
  const users = new Set([...credentials.values()].map(({ name }) => name))
  for (const credential of backup.security.credentials.values())
    if (!users.has(credential.name)) yield credential
  const known = new Set([...acls.values()].map((acl) => JSON.stringify(aclEntryOf(acl))))
  for (const acl of backup.security.acls.values())
    if (!acls.has(acl.id) && !known.has(JSON.stringify(aclEntryOf(acl)))) yield acl
  for (const quota of backup.security.quotas.values()) if (!quotas.has(quotaKey(quota))) yield quota
}
