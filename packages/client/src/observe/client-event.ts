/** The events that clients publish on `node:diagnostics_channel`. No event holds keys, values, headers or credentials. */
import type { TopicPartition } from '../cluster/topic-partition.ts'
import type { Wire } from '../cluster/link.ts'

/** Identifies a client. All its events carry the same object, so it can be the key of a `WeakMap`. */
export interface ClientIdentity {
  readonly kind: 'producer' | 'consumer' | 'admin'
  readonly clientId: string
}

interface BrokerFields {
  /** The address that was dialled, as `host:port`. */
  readonly broker: string
}

interface BatchFields extends TopicPartition {
  readonly recordCount: number
  /** The size before compression. */
  readonly bytes: number
  /** How often the batch was sent. */
  readonly attempts: number
  /** The time since the first record was appended to the batch. */
  readonly durationMs: number
}

interface GroupFields {
  readonly group: string
}

interface AssignmentFields extends GroupFields {
  readonly partitions: readonly TopicPartition[]
}

/** A failed message's original topic, partition and offset, and the error that its handler threw. */
interface MessageFields extends GroupFields, TopicPartition {
  readonly offset: number
  readonly error: unknown
}

/** The fields of each event, by its name. The channel is `millrace:client:NAME`. */
export interface ClientEventFields {
  /** The client was constructed. It has no connection yet. */
  readonly create: { readonly bootstrap: readonly string[] }
  /** A connection is ready for requests. */
  readonly connect: BrokerFields & { readonly wire: Wire; readonly durationMs: number }
  /** One attempt to connect failed. */
  readonly 'connect-error': BrokerFields & { readonly error: Error }
  /** A connection ended. `error` is null when the client closed it. */
  readonly disconnect: BrokerFields & { readonly error: Error | null }
  /** A request ended. `error` is null when a response came, even if the response holds an error code. */
  readonly request: BrokerFields & {
    readonly api: string
    readonly version: number
    readonly durationMs: number
    /** The size of the response; 0 if none was received. */
    readonly responseBytes: number
    readonly throttleTimeMs: number
    readonly error: Error | null
  }
  /** The client fetched the cluster's brokers and the leaders of these topics. */
  readonly metadata: { readonly brokers: readonly string[]; readonly topics: readonly string[] }
  /** An operation failed, and the client tries it again after `delayMs`. */
  readonly retry: {
    readonly operation: string
    readonly attempts: number
    readonly delayMs: number
    readonly error: Error
  }
  /** A batch was stored. `baseOffset` is −1 with `acks: 0`. */
  readonly produce: BatchFields & { readonly baseOffset: number }
  /** The producer gave up on a batch. */
  readonly 'produce-error': BatchFields & { readonly error: Error }
  /** Records up to `endOffset` arrived. The application has not seen them yet. */
  readonly fetch: TopicPartition & {
    readonly bytes: number
    readonly endOffset: number
    readonly highWatermark: number
  }
  /** Fetching a partition failed permanently. The error is also thrown to the code that iterates over the messages. */
  readonly 'fetch-error': TopicPartition & { readonly error: Error }
  /** `offset` is out of range, so the consumer resets to the start or the end of the log. */
  readonly 'offset-reset': TopicPartition & { readonly offset: number; readonly to: 'earliest' | 'latest' }
  /** The member begins to join its group, for the first time or again. */
  readonly rebalance: GroupFields
  /** The member is part of a new generation. */
  readonly join: GroupFields & { readonly memberId: string; readonly generationId: number }
  /** The member got these partitions, in addition to those that it kept. */
  readonly assign: AssignmentFields
  /** The member begins to revoke these partitions. */
  readonly revoke: AssignmentFields
  /** The member lost these partitions without a last commit. */
  readonly lose: AssignmentFields
  /** The group stored these offsets. */
  readonly commit: GroupFields & {
    readonly offsets: readonly (TopicPartition & { readonly offset: number })[]
  }
  /** A commit failed permanently. Its messages may be delivered again. */
  readonly 'commit-error': GroupFields & { readonly error: Error }
  /** A handler of `Consumer.run` has thrown. For a batch, the position is that of its first message. */
  readonly 'handler-error': MessageFields & {
    readonly attempt: number
    readonly messageCount: number
    readonly next: 'retry' | 'halve' | 'delay' | 'dead-letter' | 'skip' | 'stop'
  }
  /** A message's copy was stored in a dead-letter topic. */
  readonly 'dead-letter': MessageFields & { readonly deadLetterTopic: string }
  /**
   * The broker has stored the acknowledgement of a job of `Consumer.work`. After `accept` or `reject`, it never delivers the record
   * again. `movedTo` is the retry or dead-letter topic that has the job's copy, or null. Copies have no such event.
   */
  readonly acknowledged: Omit<MessageFields, 'error'> & {
    readonly type: 'accept' | 'reject' | 'release'
    readonly movedTo: string | null
  }
  /** `Consumer.work` has lost the lock on a job before its acknowledgement was confirmed. The job may be delivered again. */
  readonly 'lock-lost': MessageFields
  /** Throttling of `Consumer.run` started, changed or ended (`reason` is null). `error` is the cause, or null. */
  readonly brake: GroupFields & {
    readonly reason: 'breaker' | 'retry-after' | 'rate-limit' | null
    readonly error: unknown
  }
  /** The member stopped taking part in its group. */
  readonly leave: GroupFields & { readonly reason: string }
  /** The client was closed. */
  readonly close: object
}

/** The name of an event that `onClientEvent` can report. */
export type ClientEventName = keyof ClientEventFields

/** The message on a channel. Without a type argument, it is the union of all events, discriminated by `name`. */
export type ClientEvent<Name extends ClientEventName = ClientEventName> = {
  [Each in Name]: { readonly name: Each; readonly client: ClientIdentity } & ClientEventFields[Each]
}[Name]
