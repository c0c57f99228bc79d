export { Append, type RequiredAcks, type VerificationFailure } from './append.ts'
export { BatchValidator } from './batch-validator.ts'
export { type Deadline, Deadlines } from './deadlines.ts'
export type { FetchWatcher } from './fetch-notifier.ts'
export type { CommitWaiter } from './internal-appends.ts'
export type { PartitionObserver } from './partition-observer.ts'
export type { RetentionHold, UnfinishedJob } from './partition-retention.ts'
export type { TransactionMarker } from './partition-transactions.ts'
export { Partition, type PartitionRead, type PartitionDependencies } from './partition.ts'
export { AlterPartitionQueue } from './replica/alter-partition-queue.ts'
export { ReplicaFetcher } from './replica/fetcher/replica-fetcher.ts'
export {
  addPartition,
  type PartitionKey,
  PartitionMap,
  type TopicPartitionList,
} from './replica/partition-map.ts'
export { ReplicaLinger } from './replica/replica-linger.ts'
export { ReplicaClock } from './replica/replica-clock.ts'
export type { ReplicaFetchWaiter, ServingReplica } from './replica/replica-fetch.ts'
export type {
  ProposingReplica,
  CheckpointedReplica,
  ReplicaCheckpoint,
  ReplicaDependencies,
} from './replica/replica-dependencies.ts'
export type { ReplicationQuota } from './replica/replication-quota.ts'
export { newQuotaMemory, ReplicationQuotas } from './replica/replication-quotas.ts'
export { type BatchSender, ResumedProducers } from './resumed-producers.ts'
export { SchemaValidator } from './schemas/schema-validator.ts'
export { StagedWrites } from './staged-writes.ts'
export { topicSettings, type TopicSettings } from './topic-settings.ts'
export { TopicTraffic } from './topic-traffic.ts'
export { WaitingBytes } from './waiting-bytes.ts'
export type { RemoteLogDependencies as RemoteDependencies } from './remote-log.ts'
export { type BackupPoint, pause, type Uploader, UploadQueue } from '@millrace/tiering'
export { describeDeclineReason } from './replica/replica-error.ts'
export type { ReopenOptions, RepairCounts, ReplicaBatches } from './repair/repair-dependencies.ts'
export { hasPeers } from './replica/log-summary.ts'
