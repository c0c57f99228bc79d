export type { MetadataRecord } from '@millrace/protocol'
export { describeClientQuotas, sortQuotaEntity, QUOTA_NAMES, type QuotaName } from './client-quotas.ts'
export { ConfigTable } from './config/config-table.ts'
export { CORDON_KEY, isCordoned } from './config/cordon.ts'
export { describeConfigs } from './config/describe-configs.ts'
export {
  type BrokerConfigSources,
  brokerConfigSources,
  effectiveBrokerConfig,
  effectiveTopicConfig,
  isTopicDefault,
  resolveTopicConfig,
  withReplicationDefault,
  sourcesForTopic,
} from './config/effective-config.ts'
export {
  CONFIGURED_GROUPS_LIMIT,
  groupIdsWithOverrides,
  groupConfigTable,
  groupOverrides,
  validateGroupConfig,
} from './config/group-config.ts'
export {
  isThrottled,
  replicationThrottleKeys,
  replicationThrottleTable,
  type ThrottledPartitions,
  throttledPartitions,
} from './config/replication-throttle.ts'
export {
  type ShareGroupSettings,
  shareGroupSettings,
  type ShareOffsetReset,
} from './config/share-group-config.ts'
export {
  type ConfigSetter,
  deadLetterBrokerKeys,
  deadLetterPolicy,
  type DeadLetterSettings,
  deadLetterSettings,
  formatSetter,
  isSetterEntry,
  setterEntryName,
} from './config/dead-letter-config.ts'
export { validateTopicConfig, type TopicConfig, topicConfigTable } from './config/topic-config-keys.ts'
export { topicDefaultKeys } from './config/topic-defaults.ts'
export { applyPartitionChange } from './delta/apply-partition-change.ts'
export { MetadataDelta } from './delta/metadata-delta.ts'
export type { TopicDelta } from './delta/topics-delta.ts'
export {
  type BrokerImage,
  type BrokersImage,
  hasDirectory,
  isAvailable,
  LOST_DIRECTORY,
  UNASSIGNED_DIRECTORY,
} from './image/brokers-image.ts'
export {
  ALL_BROKERS,
  type ConfigEntries,
  ConfigHistoryType,
  OWNER_KEY,
  ConfigResourceType,
} from './image/configs-image.ts'
export { isTopicDeleted } from './image/deleted-topics.ts'
export { imageDifferenceRecords } from './image/image-difference.ts'
export { imageRecords } from './image/image-records.ts'
export { type ImagePosition, MetadataImage } from './image/metadata-image.ts'
export {
  type AclImage,
  type ClientQuotaImage,
  credentialKey,
  quotaKey,
  type ScramCredentialImage,
  type SecurityImage,
} from './image/security-image.ts'
export { isSecurityRecord } from './delta/security-delta.ts'
export type { LocatedPartition } from './image/topics-image.ts'
export type { PartitionImage, TopicImage } from './image/topic-image.ts'
export {
  collisionKey,
  GROUPS_TOPIC,
  INTERNAL_TOPICS,
  validateTopicName,
  isInternalTopic,
  SCHEMAS_TOPIC,
  TRANSACTIONS_TOPIC,
} from './topic-name.ts'
export {
  FEATURE_LEVEL_MAX,
  FEATURE_LEVEL_MIN,
  FEATURE_NAME,
  featureLevel,
  autoUpgradeLimit,
  NO_HOLD,
  maxSupportedLevel,
  registeredFeatures,
  formatNodeTooOld,
  checkLevelSupported,
} from './feature-level.ts'
export { KAFKA_FEATURES } from './kafka-features.ts'
export { comparePositions, LOG_REPORTS_FEATURE, positionAt } from './log-reports.ts'
export { countLaggingReplicas } from './lagging-replicas.ts'
export { describeFeatures } from './describe-features.ts'
export { type ListenerKey, parseListenerKey } from './config/listener-key.ts'
export { describeAcls, NO_AUTHORIZER } from './describe-acls.ts'
export { skippedSchemaIds, skippedSchemaIdsRecord, skipSchemaIds } from './image/skipped-schema-ids.ts'
export { rightsOffset, rightsOffsetRecord } from './image/rights-offsets.ts'
export { usersSecret, usersSecretRecord } from './image/users-secret.ts'
export { describeCredentials } from './describe-credentials.ts'
export {
  DEFAULT_MIN_ISR_FEATURE,
  MIN_ISR_KEY,
  pendingReplicationFactor,
  pendingReplicationFactorRecord,
} from './replication-defaults.ts'
export {
  RESTORE_EPOCHS_SKIPPED,
  restoredReplicationFactor,
  validateRestore,
  targetReplicationFactor,
} from './restore-rules.ts'
export {
  groupConfigAge,
  type GroupConfigAge,
  groupConfigAgeRecords,
  groupConfigStepMs,
  groupConfigStepStartMs,
  isSameAge,
  NO_AGE,
} from './config/group-config-age.ts'
