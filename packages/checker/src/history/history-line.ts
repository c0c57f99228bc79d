/**
 * The format of a history: one JSON line for each action of a client, the nemesis or the harness. A `proc` is one
 * client. It does one thing at a time, except that a producer may have several sends in flight.
 *
 * An operation has two lines: `invoke` before it, and `ok`, `fail` or `info` after it. The `invoke` line may be left
 * out, but sends should have both. The order of a writer's records is the order of the `invoke` lines, and a send
 * without a second line counts as `info`. The two lines are matched by the values that they send.
 *
 * Use `fail` only if the operation was certainly not applied: fenced, rejected before the append, or aborted. Use `info`
 * if it may have been applied, and for every send with an `acks` setting other than `all`.
 */

/** `invoke` begins an operation; the others end it. */
export type LineType = 'invoke' | 'ok' | 'fail' | 'info'

/**
 * A record's value, which is unique within its partition. A reader that finds a CRC mismatch reports it by writing a value to the
 * history that no producer sent.
 */
export type RecordValue = number | string

/**
 * - `send`, `poll`: records outside a transaction.
 * - `txn`: the sends, polls and offset commits of one transaction.
 * - `assign`, `subscribe`: what the client reads from now on.
 * - `crash`: the client has lost its state.
 * - `final`: a read of the whole log after the run.
 * - `watch`: offsets that a broker reported to a client.
 * - `commit`, `committed`: a group's offsets.
 * - `own`: the partitions that a member owns.
 * - `nemesis`: a fault begins (`invoke`) or ends (any other type). A chaos run writes `fail` for a fault that it left out.
 * - `mode`: what the run promises.
 */
export type OperationKind =
  | 'send'
  | 'poll'
  | 'txn'
  | 'assign'
  | 'subscribe'
  | 'crash'
  | 'final'
  | 'watch'
  | 'commit'
  | 'committed'
  | 'own'
  | 'nemesis'
  | 'mode'

/** Sends a record to the partition `key` (`topic-partition`). The offset is null unless the send is acknowledged. */
export type SendMicroOp = readonly ['s', key: string, offset: number | null, value: RecordValue]
/** The `[offset, value]` pairs that one poll returned, by partition and in order. */
export type PollMicroOp = readonly [
  'p',
  Readonly<Record<string, readonly (readonly [number, RecordValue])[]>>,
]
/** The partitions of an `assign`, or the topics of a `subscribe`. */
export type AssignMicroOp = readonly ['a', readonly string[]]
/** A fresh client has read the partition from its start up to `endOffset`, the log end offset. */
export type EndOffsetMicroOp = readonly ['e', key: string, endOffset: number]
export type WatchMicroOp = readonly ['w', key: string, seen: SeenOffsets]
export type CommitMicroOp = readonly ['c', group: string, key: string, offset: number]
/** A group's committed offset; null if there is none, or in an `invoke` line. */
export type OffsetLookupMicroOp = readonly ['g', group: string, key: string, offset: number | null]
/** `+`: the member owns the partition from now on. `-`: it no longer does. */
export type OwnershipMicroOp = readonly ['+' | '-', group: string, key: string]
export type FaultMicroOp = readonly ['n', fault: string, target: string | null]
export type ModeMicroOp = readonly ['m', Partial<WorkloadMode>]
export type MicroOp =
  | SendMicroOp
  | PollMicroOp
  | AssignMicroOp
  | EndOffsetMicroOp
  | WatchMicroOp
  | CommitMicroOp
  | OffsetLookupMicroOp
  | OwnershipMicroOp
  | FaultMicroOp
  | ModeMicroOp

/** The offsets of a partition in one response. Fields that the response lacks are left out. */
export interface SeenOffsets {
  /** Leader epoch of the broker that responded. */
  readonly epoch?: number
  readonly logStart?: number
  readonly highWatermark?: number
  readonly lastStable?: number
}

/** The clients' configured guarantees, which determine which anomalies are legal. */
export interface WorkloadMode {
  /** The default for clients that wrote neither an `assign` nor a `subscribe` line. */
  readonly assignment: 'assign' | 'subscribe'
  readonly isolation: 'read_committed' | 'read_uncommitted'
  /** False: the producers may store a record twice. */
  readonly idempotent: boolean
}

export interface HistoryLine {
  /** The line's number. It rises from line to line. */
  readonly i: number
  readonly proc: number | string
  readonly f: OperationKind
  readonly type: LineType
  /** Milliseconds of the harness's monotonic clock. */
  readonly t: number
  readonly mops: readonly MicroOp[]
  /** The partitions that a rebalance assigned or revoked during the operation. */
  readonly reb?: readonly string[]
  /** Generation, or member epoch, of the group's member. */
  readonly gen?: number
  readonly err?: string
}

export const ALLOWED_MICRO_OPS: Readonly<Record<OperationKind, readonly MicroOp[0][]>> = {
  send: ['s'],
  poll: ['p'],
  txn: ['s', 'p', 'c'],
  assign: ['a'],
  subscribe: ['a'],
  crash: [],
  final: ['e'],
  watch: ['w'],
  commit: ['c'],
  committed: ['g'],
  own: ['+', '-'],
  nemesis: ['n'],
  mode: ['m'],
}

/** A history that cannot be checked: the message names the line and what is wrong with it. */
export class HistoryError extends Error {
  override readonly name = 'HistoryError'
}
