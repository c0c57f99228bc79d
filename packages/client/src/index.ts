export { aclText, CLUSTER_RESOURCE_NAME, completeAcl, decodeAcl, encodeAcl } from './admin/acl.ts'
export { neverMatches, principalMismatch } from './admin/never-matches.ts'
export { shellWord } from '@millrace/base'
export type {
  Acl,
  AclFilter,
  AclOperation,
  AclPatternType,
  AclPermission,
  AclResourceType,
  NewAcl,
} from './admin/acl.ts'
export { Admin } from './admin/admin.ts'
export type { CreateTopicsOptions, ValidateOptions } from './admin/admin-options.ts'
export type {
  BrokerDescription,
  ClusterDescription,
  DescribeClusterOptions,
} from './admin/cluster-operations.ts'
export type {
  ConfigAlteration,
  ConfigDescription,
  ConfigEntry,
  ConfigReplacement,
  ConfigResource,
  ConfigSource,
  ConfigType,
  DescribeConfigsOptions,
} from './admin/config-operations.ts'
export type { DeletedRecords, DeleteRecordsTarget } from './admin/delete-records.ts'
export type {
  FeatureDescription,
  FeatureUpgrade,
  UpgradeFeaturesOptions,
} from './admin/feature-operations.ts'
export type { ReplicaCompaction, ReplicaDescription, ReplicaDescriptions } from './admin/describe-replicas.ts'
export type { CorruptRange, NodeScrub, ScrubDescription } from './admin/scrub-operations.ts'
export type { CommittedOffset, GroupListing } from './admin/group-operations.ts'
export { listOffsetsOfGroup, type GroupOffsetOptions } from './admin/group-offsets.ts'
export type { GroupDescription, GroupMemberDescription } from './admin/group-description.ts'
export { describeShareProgress, type ShareProgress, type ShareProgressQuery } from './admin/share-progress.ts'
export { describeConfigs } from './admin/config-operations.ts'
export { createWithReplicationFloor } from './admin/replication-floor.ts'
export { createTopics } from './admin/topic-operations.ts'
export { describeGroups } from './admin/describe-groups.ts'
export { listGroupOffsets } from './admin/group-operations.ts'
export type { OffsetTarget } from './admin/offset-target.ts'
export { describeTopics, isUnderReplicated } from './admin/describe-topics.ts'
export type { PartitionDescription, TopicDescription } from './admin/describe-topics.ts'
export type { ElectionOutcome, ElectionType } from './admin/elect-leaders.ts'
export type {
  NewVoter,
  QuorumDescription,
  QuorumEndpoint,
  QuorumReplica,
  VoterKey,
} from './admin/quorum-operations.ts'
export { quotaEntityText } from './admin/quota-operations.ts'
export type { ClientQuotas, QuotaAlteration, QuotaEntity, QuotaKey } from './admin/quota-operations.ts'
export type { OngoingReassignment, PartitionReassignment } from './admin/reassignment-operations.ts'
export type { CreatedTopic, NewPartitions, NewTopic, TopicListing } from './admin/topic-operations.ts'
export { SCRAM_MECHANISMS } from './admin/user-operations.ts'
export type { ScramMechanism, ScramPassword, ScramUser } from './admin/user-operations.ts'
export type {
  FencedProducer,
  ListTransactionsOptions,
  ProducerDescription,
  TransactionDescription,
  TransactionListing,
  TransactionToAbort,
} from './admin/transaction-operations.ts'
export type { OpenTransaction } from './admin/open-transactions.ts'
export type { GroupOffset, GroupOffsets } from './group-offsets.ts'
export { formatEndpoint } from '@millrace/base'
export { parseBootstrap } from './bootstrap.ts'
export type { FindBrokers } from './bootstrap.ts'
export { createConnectionSharing, identifyUser } from './cluster/shared-connections.ts'
export { brokerTimeoutMs, checkClientOptions, CLIENT_OPTIONS, requireBetween } from './client-options.ts'
export { checkOptions, resolveOptions } from './check-options.ts'
export type { ClientOptions, ResolvedClientOptions } from './client-options.ts'
export type { TlsMaterial, TlsOptions } from '@millrace/credentials'
export { partitionName } from './cluster/topic-partition.ts'
export type { TopicPartition } from './cluster/topic-partition.ts'
export { BaseCluster, Cluster, needsRefresh } from './cluster/cluster.ts'
export type { ClusterOptions, ClusterRequestOptions } from './cluster/cluster.ts'
export { versionOf } from './cluster/link.ts'
export type { Dial, DialOptions, Link, RequestOptions, Wire } from './cluster/link.ts'
export { findCoordinator } from './cluster/find-coordinator.ts'
export type { CoordinatorKind } from './cluster/find-coordinator.ts'
export { isolationLevelId, listOffsets } from './cluster/list-offsets.ts'
export type {
  FoundOffset,
  IsolationLevel,
  OffsetQuery,
  OffsetSpec,
  SkippedOffsets,
} from './cluster/list-offsets.ts'
export { MetadataCache } from './cluster/metadata-cache.ts'
export type {
  BrokerMetadata,
  LeaderHint,
  PartitionMetadata,
  TopicMetadata,
} from './cluster/metadata-cache.ts'
export { PartialFailureError } from './cluster/batch-operation.ts'
export {
  AuthenticationError,
  BrokerError,
  ClosedError,
  ConfigError,
  ConnectionError,
  MillraceError,
  SerdeError,
  TimeoutError,
} from './errors.ts'
export type { MillraceErrorCode } from './error-codes.ts'
export { LoopTurn } from './loop-turn.ts'
export type { ClientEvent, ClientEventName, ClientIdentity } from './observe/client-event.ts'
export { onClientEvent, rejectListener } from './observe/client-events.ts'
export { describeError } from './observe/describe-error.ts'
export { toLoggedError } from './observe/logger.ts'
export type { Logger } from './observe/logger.ts'
export { MessagingTracer } from './observe/messaging-tracer.ts'
export type { MessagingSpan } from './observe/messaging-tracer.ts'
export type { OpenTelemetryApi, TracingOptions } from './observe/tracing-options.ts'
export { processWarnings } from './observe/warnings.ts'
export type { Warnings } from './observe/warnings.ts'
export { backoffMs } from '@millrace/base'
export type { BackoffOptions } from '@millrace/base'
export { abortable, delay } from './retry/call-scope.ts'
export type { Wait } from './retry/waits.ts'
export { withinScope } from './retry/within-scope.ts'
export { CALL_OPTIONS } from './retry/call-scope.ts'
export type { CallOptions, CallScope } from './retry/call-scope.ts'
export { isRetriable } from './retry/retry-policy.ts'
export type { RetryPause } from './retry/retry-policy.ts'
export type { BearerToken, PasswordLogin, SaslOptions, TokenLogin } from './security/sasl-options.ts'
export { isPlainJsonSerde, json, JSON_OPTIONS, jsonSerde } from './serde/json.ts'
export type { JsonOptions, JsonSerde } from './serde/json.ts'
export { hiddenStateOf } from './serde/json-encoder.ts'
export type { JsonOf } from './serde/json-encoder.ts'
export { warnProcess } from './serde/serde-warnings.ts'
export type { Warn } from './serde/serde-warnings.ts'
export { nullable } from './serde/nullable.ts'
export { bytes, int32, int64, isUtf8Of, raw, string, uuid } from './serde/serde.ts'
export type { RawInput, Serde, SerdeValidation } from './serde/serde.ts'
export type {
  SchemaInput,
  SchemaIssue,
  SchemaOutput,
  SchemaResult,
  StandardSchema,
} from './serde/standard-schema.ts'
export { rawTopic, topic, topicNameOf } from './serde/topic.ts'
export type { RawTopic, Topic, TopicRef, TypedPattern, TopicSerdes } from './serde/topic.ts'
export type { NodeSecurityReport } from '@millrace/protocol'
export { mayNameSchema, SCHEMA_HEADERS, schemaHeaderOf } from './serde/schema-header.ts'
export { registeredSerde, registrationOf, schemaWaits } from './serde/registration.ts'
export type {
  SchemaReader,
  SchemaWait,
  SchemaWriter,
  SerdeRegistration,
  SerdeSite,
} from './serde/registration.ts'
export { findConfiguredDeadLetterTopic } from './admin/dead-letter-topic.ts'
export type { RawIfNamed, TopicName, TopicPattern } from './signature-types.ts'
export type { SkipOverloadIf } from './skip-overload-if.ts'
