/** What a `Run` reports about its state and event time. `@millrace/streams` implements it. */
import { anything, type OptionTable, text } from '@millrace/base'
import { CALL_OPTIONS } from '@millrace/client'
import type { CallOptions, Serde, TopicPartition } from '@millrace/client'

/** A key-value state store that survives crashes and rebalances. Create one with `store`. */
export interface Store<Value, Input = Value> {
  readonly name: string
  readonly serde: Serde<Value, Input>
  /** How long a value lives after it is set, in event time; Infinity if values don't expire. */
  readonly ttlMs: number
}

/** The result of one window. */
export interface WindowResult<Sum> {
  /** Milliseconds since 1970. In a session, the time of its first record. */
  readonly start: number
  /** The first millisecond after the window. In a session, the time of its last record. */
  readonly end: number
  readonly value: Sum
  /** Only in a correction: the earlier results that this one replaces. A session can replace several. */
  readonly replaces?: readonly WindowResult<Sum>[]
}

/** Options of a run's `query`. */
export interface QueryOptions extends CallOptions {
  /** The key's partition. Default: the one that the default partitioner of Millrace and of Java chooses. */
  readonly partition?: number | undefined
}

export const QUERY_OPTIONS = { ...CALL_OPTIONS, partition: anything() } satisfies OptionTable<QueryOptions>

/** The result of a run's `query`: the key's committed value, or the member that has its partition. */
export type QueryResult<Value> =
  // Without `strictNullChecks`, `else` does not narrow to the second type, so the first one needs its fields too.
  | {
      readonly isLocal: true
      readonly value: Value | undefined
      readonly partition?: undefined
      readonly member?: undefined
    }
  | {
      readonly isLocal: false
      readonly partition: number
      /** The group member that owns the partition; null if no other member does. */
      readonly member: {
        readonly clientId: string
        readonly groupInstanceId: string | null
        readonly host: string
      } | null
    }

/** The part of a run's `status()` about its state. It covers this member's partitions. */
export interface StateStatus {
  /** The partitions whose state is being restored. `read` and `total` count offsets of the changelog topics. */
  readonly restoring: readonly { readonly partition: number; readonly read: number; readonly total: number }[]
  /** The committed size of each store. The names of internal stores begin with an underscore. */
  readonly stores: readonly { readonly name: string; readonly keys: number; readonly bytes: number }[]
  /** About how much memory the committed state takes. */
  readonly memoryBytes: number
  /** The lowest event time among this member's partitions; null until at least one partition has an event time. */
  readonly eventTime: number | null
  /** The committed count of records that came too late, since the application's start or reset. */
  readonly late: number
}

/** Options of a run's `queryWindows`. */
export interface WindowQueryOptions extends QueryOptions {
  /** An event time that the windows must contain. Default: now. */
  readonly time?: number | Date | undefined
  /** The name of the window step. Required if the pipeline has several. */
  readonly step?: string | undefined
}

export const WINDOW_QUERY_OPTIONS = {
  ...QUERY_OPTIONS,
  time: anything(),
  step: text(),
} satisfies OptionTable<WindowQueryOptions>

/** The input partition of this member that has the lowest watermark, and what that watermark waits for. */
export interface WatermarkStatus extends TopicPartition {
  /** Milliseconds since 1970, before any grace period; null while the partition has no watermark. */
  readonly time: number | null
  /**
   * `backlog`: unread records. `producers`: the next record, or the idle timeout. `idle`: nothing, because the watermark follows
   * the clock. `writer`: the run that writes the topic. `transaction`: an open transaction.
   */
  readonly reason: 'backlog' | 'producers' | 'idle' | 'writer' | 'transaction'
  /** With the reason `writer`: that run's group, and its slowest input partition if that is known. */
  readonly writer: { readonly group: string; readonly input: TopicPartition | null } | null
}

export interface RunStateAccess {
  status(): StateStatus
  query<Value>(
    store: Store<Value, never> | string,
    key: unknown,
    options: QueryOptions,
  ): Promise<QueryResult<Value>>
  queryWindows(key: unknown, options: WindowQueryOptions): Promise<QueryResult<WindowResult<unknown>[]>>
}
