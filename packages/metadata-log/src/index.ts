export { MetadataLogError } from './metadata-log-error.ts'
export { MetadataQuorum } from './metadata-quorum.ts'
export type * from './metadata-quorum-options.ts'
export { METADATA_LOG_DIR, METADATA_TOPIC } from './metadata-topic.ts'
export type { MetadataUpdate } from './metadata-update.ts'
export { NotControllerError } from './not-controller-error.ts'
export { bootstrapIdentityOf, isSameBootstrap, SecondFoundingError } from './peers/bootstrap-guard.ts'
export { StaleMetadataError } from './peers/restore-guard.ts'
export { lacksCommittedRecord } from './log/epoch-history.ts'
export { quorumArea, type QuorumConfig } from './quorum-config.ts'
export {
  acceptMetadataLoss,
  forceSingleVoter,
  inspectMetadata,
  type MetadataInspection,
  skipProducerIds,
} from './log/metadata-repair.ts'
export { IMAGE_LEASE_MS } from './commit/image-age.ts'
