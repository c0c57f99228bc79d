export { type AbortedTransaction, AbortedTransactions } from './aborted-transactions.ts'
export * from './batch-error.ts'
export { checkBatch } from './batch-check.ts'
export * from './compression-type.ts'
export { compress, decompress } from './compression.ts'
export {
  cleanBatch,
  trimEmptyBatchStart,
  stripRecords,
  buildEmptyBatch,
  extendBatchToOffset,
} from './cleaned-batch.ts'
export { codecImplementations, checkCompressionSupport } from './optional-codec.ts'
export { IndexedBatch } from './indexed-batch.ts'
export { isLegacyMessage, LEGACY_MESSAGE_BYTES_MIN, upconvertMessages } from './legacy-messages.ts'
export * from './record-batch-builder.ts'
export { batchSizeAt, LOG_OVERHEAD, RECORD_BATCH_HEADER_BYTES, RecordBatchView } from './record-batch-view.ts'
export {
  CorruptRecordError,
  openRecords,
  readRecords,
  type RecordReader,
  type RecordView,
} from './record-reader.ts'
export { batchValidation } from './batch-validation.job.ts'
export { type BatchLimits, validateBatch } from './batch-validator.ts'
export { buildEndTxnBatch, type EndTxnMarker, readEndTxnMarker, parseEndTxnMarker } from './end-txn-marker.ts'
export type { SchemaRule } from './schema-rule.ts'
export { addToSequence, isNextSequence, NO_SEQUENCE, subtractFromSequence } from './sequence.ts'
export { findByTimestamp, findMaxTimestamp } from './timestamp-search.ts'
