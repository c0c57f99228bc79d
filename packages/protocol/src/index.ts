export * from './apis.ts'
export { EndpointType } from './endpoint-type.ts'
export * from './error-code.ts'
export * from './handlers.ts'
export * from './late-answer.ts'
export * from './message.ts'
export { refuse } from './refusals.ts'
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
export type { Api, ListenerType } from './schema/define-api.ts'
export type { VersionRange } from './schema/version-range.ts'
export type * from './api/add-raft-voter.ts'
export type * from './api/allocate-producer-ids.ts'
export type * from './api/alter-configs.ts'
export type * from './api/alter-partition.ts'
export type * from './api/alter-partition-reassignments.ts'
export type * from './api/alter-replica-log-dirs.ts'
export type * from './api/api-versions.ts'
export type * from './api/begin-quorum-epoch.ts'
export type * from './api/broker-heartbeat.ts'
export type * from './api/broker-registration.ts'
export type * from './api/create-partitions.ts'
export type * from './api/create-topics.ts'
export type * from './api/delete-groups.ts'
export type * from './api/delete-records.ts'
export type * from './api/delete-topics.ts'
export type * from './api/describe-cluster.ts'
export type * from './api/describe-configs.ts'
export type * from './api/describe-groups.ts'
export type * from './api/describe-log-dirs.ts'
export type * from './api/describe-quorum.ts'
export type * from './api/describe-topic-partitions.ts'
export type * from './api/elect-leaders.ts'
export type * from './api/end-quorum-epoch.ts'
export type * from './api/fetch-snapshot.ts'
export type * from './api/fetch.ts'
export type * from './api/find-coordinator.ts'
export type * from './api/heartbeat.ts'
export type * from './api/incremental-alter-configs.ts'
export type * from './api/init-producer-id.ts'
export type * from './api/join-group.ts'
export type * from './api/leave-group.ts'
export type * from './api/list-groups.ts'
export type * from './api/list-offsets.ts'
export type * from './api/list-partition-reassignments.ts'
export type * from './api/metadata.ts'
export type * from './api/offset-commit.ts'
export type * from './api/offset-delete.ts'
export type * from './api/offset-fetch.ts'
export type * from './api/offset-for-leader-epoch.ts'
export type * from './api/produce.ts'
export type * from './api/remove-raft-voter.ts'
export type * from './api/sasl-handshake.ts'
export type * from './api/sync-group.ts'
export type * from './api/unregister-broker.ts'
export type * from './api/update-raft-voter.ts'
export type * from './api/vote.ts'
export { subscribedTopics } from './consumer-protocol/subscription.ts'
export {
  decodeCoordinatorRecord,
  encodeCoordinatorRecord,
  type EncodedCoordinatorRecord,
  type UnknownCoordinatorRecord,
  type UnreadableCoordinatorRecord,
} from './coordinator-record/codec.ts'
export {
  coordinatorRecord,
  type CoordinatorRecord,
  type CoordinatorRecordOf,
  type CoordinatorRecordType,
} from './coordinator-record/coordinator-record.ts'
export { decodeMetadataRecord, encodeMetadataRecord } from './metadata-record/codec.ts'
export { NO_LEADER_CHANGE } from './metadata-record/partition-change-record.ts'
export {
  metadataRecord,
  type MetadataRecord,
  type MetadataRecordOf,
} from './metadata-record/metadata-record.ts'
export {
  decodeQuorumRecord,
  encodeQuorumRecord,
  type EncodedQuorumRecord,
  type UnknownQuorumRecord,
} from './quorum-record/codec.ts'
export {
  ControlRecordType,
  quorumRecord,
  type QuorumRecord,
  type QuorumRecordOf,
  type QuorumRecordType,
} from './quorum-record/quorum-record.ts'
export {
  decodeConsumerAssignment,
  decodeConsumerSubscription,
  encodeConsumerAssignment,
  encodeConsumerSubscription,
} from './consumer-protocol/consumer-protocol.ts'
export type { ConsumerAssignment, ConsumerSubscription } from './consumer-protocol/consumer-protocol.ts'
export { DecodeError } from './decode-error.ts'
