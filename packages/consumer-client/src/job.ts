/** A job as `consumer.jobs` shows it, and how it is rebuilt from a record or a scheduled message. */
import type { Offset, TimestampMs } from '@millrace/base'
import { type Cluster, SerdeError } from '@millrace/client'
import { type Failure, type Origin, restoreMessage } from '@millrace/handlers'
import type { ConsumedTopic, MessageHeader, RawMessage } from '@millrace/reader'

/**
 * A job is `waiting` while it is due and no worker has it, and `active` while a worker holds its lock. A `delayed` job is scheduled,
 * or waits for its next attempt. A `failed` one is a dead letter. `unknown` means that the broker does not tell whether the job is
 * waiting, active or finished.
 */
export type JobState = 'waiting' | 'active' | 'delayed' | 'failed' | 'unknown'

/** An unfinished or failed job of a queue. */
export interface Job<Key = Buffer | null, Value = Buffer | null> {
  /** The same as the handler's `attempt.id`. A scheduled job that was never sent has its schedule id instead. */
  readonly id: string
  readonly state: JobState
  /** Reading it throws a `SerdeError` if it can't be decoded. */
  readonly key: Key
  /** Reading it throws a `SerdeError` if it can't be decoded. */
  readonly value: Value
  /** The bytes of key and value, also when they can't be decoded. */
  readonly raw: RawMessage
  readonly headers: readonly MessageHeader[]
  /** The timestamp of the job's first record, in milliseconds since 1970. For a job that was never sent, its due time. */
  readonly timestamp: number
  /** The failed attempts as of the job's last stored retry. A worker's own short retries since then are not known. */
  readonly failedAttempts: number
  /** The error of the last of those attempts. */
  readonly lastError: { readonly name: string; readonly message: string } | null
  /** When a delayed job is due, in milliseconds since 1970; otherwise null. */
  readonly dueAt: number | null
  /** Where a delayed job waits: the arguments for `consumer.scheduled(topic)` and its `sendNow(id)` or `cancel(id)`. Null for a wait of the worker's `delaysMs`. */
  readonly schedule: { readonly topic: string; readonly id: string; readonly isRecurring: boolean } | null
}

/** A job before its key and value are decoded. */
export interface StoredJob extends Omit<Job, 'key' | 'value' | 'failedAttempts' | 'lastError'> {
  /** Null for a job that was never sent. */
  readonly origin: Origin | null
  readonly failure: Failure | null
}

/** A field that can't be decoded fails only where it is read, so that a list can show the very job that keeps failing. */
export async function decodeJob<Key, Value>(
  cluster: Cluster,
  { name: topic, key, value }: ConsumedTopic<Key, Value>,
  { origin, failure, id, state, ...stored }: StoredJob,
  signal: AbortSignal,
): Promise<Job<Key, Value>> {
  const { raw, headers, timestamp } = stored
  const restored = restoreMessage(
    cluster,
    { topic, partition: origin?.partition ?? -1, key, value },
    {
      offset: (origin?.offset ?? -1) as Offset,
      timestamp: timestamp as TimestampMs,
      headers: [...headers],
      keyBuffer: () => raw.key,
      keyLatin1: () => raw.key?.toString('latin1') ?? null,
      valueBuffer: () => raw.value,
    },
  )
  const onFailure = (error: Error): void =>
    cluster.warnings.warn(`jobs:schemas:${topic}`, `the jobs of ${topic} wait for a schema: ${error.message}`)
  const message = typeof restored === 'function' ? await restored({ signal, onFailure }) : restored
  const job = { id, state }
  for (const field of ['key', 'value'] as const) {
    try {
      Object.assign(job, { [field]: message[field] })
    } catch (error) {
      if (!(error instanceof SerdeError)) throw error
      Object.defineProperty(job, field, { get: () => message[field] })
    }
  }
  const failedAttempts = failure?.deliveryCount ?? 0
  const lastError =
    failure === null || failedAttempts === 0 ? null : { name: failure.exception, message: failure.message }
  return Object.assign(job, stored, { failedAttempts, lastError }) as Job<Key, Value>
}
