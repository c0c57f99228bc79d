export type { CoordinatorEffect, CoreEffect, DroppedDeadLettersTask, EndOffsetsTask } from './effect.ts'
export { GroupCoordinator } from './group-coordinator.ts'
export type {
  CoordinatorEvent,
  CoreEvent,
  EndOffsetsListed,
  IncomingGroupRequest,
  LoadedMarker,
  LoadedRecord,
  ClockReading,
} from './event.ts'
export { normalizeListFilters } from './groups/list-groups.ts'
export { DEFAULT_OWNER, type Holdings, type ShardBudget } from './memory-limit.ts'
export type * from './message.ts'
export type { Group } from './group.ts'
export type { StoredGroup } from './stored-group.ts'
export { toCoordinatorError, groupErrorResponse } from './error-responses.ts'
export { LinearTimeRegex } from './pattern/linear-time-regex.ts'
export { PatternError } from './pattern/pattern-parser.ts'
export { transactionErrorResponse } from './transactions/decision.ts'
export type * from './transactions/message.ts'
export { ID_RESERVE, type TransactionBudget } from './transactions/transaction-memory.ts'
export { findStrandedProducers, replayTransactionalId } from './transactions/stranded-producers.ts'
export type {
  TransactionalIdState,
  PartitionProducer,
  StrandedProducer,
} from './transactions/stranded-producers.ts'
export { TransactionCoordinator } from './transactions/transaction-coordinator.ts'
export {
  isOpen as isTransactionOpen,
  STATUS_NAMES as TRANSACTION_STATUS_NAMES,
} from './transactions/transaction-state.ts'
export {
  storedBytes as storedTransactionBytes,
  type StoredTransaction,
} from './transactions/transaction-store.ts'
export { listArchivingGroups } from './share/dropped-dead-letters.ts'
