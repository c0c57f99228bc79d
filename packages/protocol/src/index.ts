export * from './apis.ts'
export { EndpointType } from './endpoint-type.ts'
export * from './error-code.ts'
export * from './handlers.ts'
export * from './deferred-response.ts'
export * from './message.ts'
export { deletionDisabledError } from './topic-deletion.ts'
export { hasErrorCause } from './error-cause.ts'
export { errorCodesIn } from './error-codes-in.ts'
export { NATIVE_CLIENT_NAME, NATIVE_PREAMBLE, NATIVE_WIRE_VERSION } from './native/wire.ts'
export {
  decodeKafkaRequest,
  decodeKafkaResponse,
  encodeKafkaRequest,
  encodeKafkaResponse,
  encodeUnsupportedApiVersions,
  kafkaCorrelationId,
} from './kafka/frame.ts'
export {
  decodeNativeRequest,
  decodeNativeResponse,
  encodeNativeRequest,
  encodeNativeResponse,
  nativeCorrelationId,
} from './native/frame.ts'
export type { Api, Rejection } from './schema/define-api.ts'
export {
  clusterAction,
  type Operation,
  type RequestAuthorizer,
  type AclAction,
  topicAction,
} from './schema/resource.ts'
export type { ListenerType, PartitionFields } from './schema/route.ts'
export { subscribedTopics } from './consumer-protocol/subscription.ts'
export { decodeCoordinatorRecord, encodeCoordinatorRecord } from './coordinator-record/codec.ts'
export {
  coordinatorRecord,
  type CoordinatorRecord,
  type CoordinatorRecordOf,
} from './coordinator-record/coordinator-record.ts'
export { decodeTransactionRecord, encodeTransactionRecord } from './transaction-record/codec.ts'
export type { TransactionLogValue, TransactionRecord } from './transaction-record/transaction-log.ts'
export { decodeMetadataRecord, encodeMetadataRecord } from './metadata-record/codec.ts'
export { NO_LEADER_CHANGE } from './metadata-record/partition-change-record.ts'
export {
  metadataRecord,
  type MetadataRecord,
  type MetadataRecordOf,
} from './metadata-record/metadata-record.ts'
export { decodeQuorumRecord, encodeQuorumRecord } from './quorum-record/codec.ts'
export {
  ControlRecordType,
  quorumRecord,
  type QuorumRecord,
  type QuorumRecordOf,
} from './quorum-record/quorum-record.ts'
export {
  decodeConsumerAssignment,
  decodeConsumerSubscription,
  encodeConsumerAssignment,
  encodeConsumerSubscription,
  NEW_PARTITIONS_TAG,
} from './consumer-protocol/consumer-protocol.ts'
export type { ConsumerAssignment } from './consumer-protocol/consumer-protocol.ts'
export { decodeOrNull } from './decode-error.ts'
export * from './acl/acl-entry.ts'
export * from './acl/acl-filter.ts'
export { AclIndex } from './acl/acl-index.ts'
export { canonicalHost } from './acl/canonical-host.ts'
export * from './acl/decide-access.ts'
export {
  coversHost,
  findHostProblem,
  findRangeSupportProblem,
  hostBits,
  isHostRange,
} from './acl/host-range.ts'
export { findSubjectMistake } from './acl/subject-mistake.ts'
export { coordinatorPartitionFor } from './coordinator-partition.ts'
export type { NodeSecurityReport } from './api/describe-cluster.ts'
export { BackupAction } from './api/backup.ts'
export { AcknowledgeType, ShareAcquireMode, ShareSessionEpoch } from './api/share-fields.ts'
export { DeliveryState } from './api/share-state-fields.ts'
export { isFromReplica } from './api/fetch.ts'
export { type LogPosition, type ReplicaLogInfo, ReplicaLogState } from './api/replica-log-fields.ts'
export { ElectionTypeCode } from './api/elect-leaders.ts'
export type { BackupCandidate } from './api/backup.ts'
export { CutStep, RepairOutcome } from './api/cut-backup.ts'
export { PartitionRestoreAction } from './api/restore-partitions.ts'
export { RestoreTopicStep } from './api/restore-topic.ts'
export { type RemoteHead, trimRemoteHead } from './metadata-record/remote-log-record.ts'
export type { RemoteStore, StalePartition, Verification } from './metadata-record/remote-store-record.ts'
export { decodeMetadataRecords, encodeMetadataRecords } from './metadata-record/codec.ts'
export { BrokerFault, describeBrokerFault, isHangFault } from './broker-fault.ts'
export { formatCommitMetadata, parseCommitMetadata } from './commit-metadata/codec.ts'
export * from './commit-metadata/commit-metadata.ts'
export * from './commit-metadata/lowest-watermark.ts'
export * from './commit-metadata/offset-ranges.ts'
export * from './commit-metadata/topic-tag.ts'
export { ANY_TOPIC, topicHash } from './commit-metadata/watermark-field.ts'
export type { CommittedWatermark, WatermarkReason } from './commit-metadata/watermark-field.ts'
export { IN_FLIGHT_RANGES_MAX, selectInFlight } from './api/in-flight-fields.ts'
export * from './dead-letter-format.ts'
