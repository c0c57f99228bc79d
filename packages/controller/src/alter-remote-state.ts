/**
 * AlterRemoteState: sets a partition's head (the pointer to its remote log), changes the remote store, or restores a backup or a topic.
 *
 * Head changes and leader elections are both recorded in the metadata log, which orders them. So a new leader always knows the
 * latest head, and the old leader can no longer change it.
 */
import { NO_TIMESTAMP } from '@millrace/base'
import { type MetadataImage, topicConfigTable } from '@millrace/metadata'
import { ErrorCode, metadataRecord } from '@millrace/protocol'
import type { MetadataRecord, RemoteHead, RequestOf, ResponseInputOf } from '@millrace/protocol'
import {
  type Decision,
  type DecisionContext,
  isRejection,
  recordOffset,
  type Rejection,
  createRejection,
  UNKNOWN_PARTITION,
} from './decision.ts'
import { buildRestoreRecords } from './restore-backup.ts'
import { buildTopicRestoreRecords } from './restore-topic.ts'

type Request = RequestOf<'AlterRemoteState'>

const STALE_UPDATE = createRejection(ErrorCode.INVALID_UPDATE_VERSION, 'Another change came first.')

export function handleAlterRemoteState(
  request: Request,
  context: DecisionContext,
): Decision<ResponseInputOf<'AlterRemoteState'>> {
  const { image } = context
  const records = buildRemoteStateRecords(request, context)
  if (isRejection(records))
    return { records: [], response: { ...records, lastOffset: image.position.lastOffset } }
  return { records, response: { lastOffset: recordOffset(image, records.length - 1) } }
}

function buildRemoteStateRecords(
  { log, store, restored, topic }: Request,
  context: DecisionContext,
): MetadataRecord[] | Rejection {
  const { image } = context
  if (log !== null) return buildRemoteLogRecords(log, image)
  // Commit a no-op record for an empty request, because only a commit proves that this controller is still active.
  if (store === null) return [metadataRecord('NoOpRecord', {})]
  if (store.revision !== (image.remoteStore?.revision ?? 0) + 1) return STALE_UPDATE
  const ofTopic = topic === null ? [] : buildTopicRestoreRecords(topic, context)
  const records = restored === null ? ofTopic : buildRestoreRecords(restored, context)
  return isRejection(records) ? records : [metadataRecord('RemoteStoreRecord', { store }), ...records]
}

function buildRemoteLogRecords(
  { topicId, partitionIndex: partitionId, leaderEpoch, head: asked }: NonNullable<Request['log']>,
  image: MetadataImage,
): MetadataRecord[] | Rejection {
  const topic = image.topics.byId(topicId)
  const partition = topic?.partitions[partitionId]
  if (topic === undefined || partition === undefined) return UNKNOWN_PARTITION
  if (leaderEpoch !== partition.leaderEpoch)
    return createRejection(ErrorCode.FENCED_LEADER_EPOCH, 'The partition has another leader epoch.')
  const present = partition.head ?? { ...asked, number: 0 }
  const isNext = asked.number === present.number + 1
  if (!isNext && asked.number !== present.number) return STALE_UPDATE
  // Accept the request's `isTiered` only if it matches the topic's `remote.storage.enable`, so that a delayed request can't undo
  // a config change.
  const isConfigured = topicConfigTable.resolve(image.configs.forTopic(topic.name))['remote.storage.enable']
  const isTiered = asked.isTiered === isConfigured ? isConfigured : partition.head?.isTiered === true
  const isDrop = isNext && asked.manifestKey === ''
  if (isDrop && isTiered && partition.head?.isTiered === true) return STALE_UPDATE
  const startOffset =
    (isDrop && !isTiered) || asked.startOffset > present.startOffset ? asked.startOffset : present.startOffset
  const objects = isNext ? asked : { ...present, bytes: asked.bytes }
  const { origin = null, restoredAtMs = -1 } = partition.head ?? {}
  const head = trimToStartOffset({
    ...objects,
    startOffset,
    isTiered,
    isRestored: false,
    origin,
    restoredAtMs,
  })
  return [metadataRecord('RemoteLogRecord', { topicId, partitionId, head })]
}

function trimToStartOffset(head: RemoteHead): RemoteHead {
  const { startOffset, endOffset } = head
  const aborted = head.aborted.filter(({ markerOffset }) => markerOffset >= startOffset)
  if (startOffset < endOffset) return { ...head, aborted }
  return { ...head, aborted, manifestKey: '', endOffset: startOffset, bytes: 0, maxTimestamp: NO_TIMESTAMP }
}
