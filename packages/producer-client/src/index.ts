export { SendManyError } from './delivery/bulk-delivery.ts'
export type { JobRetryOptions } from './job-retry.ts'
export { hashPartition } from './partitioner/partitioner.ts'
export type {
  EncodedField,
  PartitionerOption,
  PartitionFunction,
  PartitionRequest,
} from './partitioner/partitioner.ts'
export { Producer } from './producer.ts'
export { COMPRESSIONS } from './producer-options.ts'
export type { Acks, Compression, ProducerOptions } from './producer-options.ts'
export type {
  BulkRecords,
  HeaderEntry,
  HeadersInput,
  HeaderValue,
  ProducerRecord,
  RecordResult,
  SendManyResult,
  StoredRange,
} from './producer-record.ts'
export type { ScheduleOptions, ScheduleResult } from './schedule/schedule-options.ts'
export type { Transaction } from './transaction/transaction.ts'
export {
  AuthenticationError,
  BrokerError,
  bytes,
  ClosedError,
  ConfigError,
  ConnectionError,
  int32,
  int64,
  json,
  MillraceError,
  nullable,
  onClientEvent,
  raw,
  SerdeError,
  string,
  TimeoutError,
  topic,
  uuid,
} from '@millrace/client'
export type {
  BearerToken,
  CallOptions,
  ClientEvent,
  ClientEventName,
  ClientIdentity,
  ClientOptions,
  GroupOffset,
  GroupOffsets,
  JsonOf,
  JsonSerde,
  Logger,
  MillraceErrorCode,
  OpenTelemetryApi,
  PasswordLogin,
  RawInput,
  RawTopic,
  SaslOptions,
  SchemaIssue,
  Serde,
  StandardSchema,
  TlsOptions,
  TokenLogin,
  Topic,
  TypedPattern,
} from '@millrace/client'
export type { RecordFor } from './producer-record.ts'
