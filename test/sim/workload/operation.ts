/** The operations of clients, as plain data with no randomness left, so that they can be saved, shrunk and replayed. */
import { minIsrOf } from '@millrace/base'
import type { AssignorName } from '@millrace/consumer-client'
import type { MetadataImage, PartitionImage } from '@millrace/metadata'
import type { FlushPolicy } from '../run/swarm-config.ts'

export type Operation = OperationBase &
  (
    | {
        readonly kind: 'create'
        readonly topic: string
        readonly partitions: number
        /** 1 when left out. */
        readonly replicas?: number
        /** Topic settings in addition to `min.insync.replicas`. */
        readonly configs?: Readonly<Record<string, string>>
      }
    | { readonly kind: 'delete'; readonly topic: string }
    | { readonly kind: 'grow'; readonly topic: string; readonly partitions: number }
    | { readonly kind: 'alter'; readonly topic: string; readonly value: string }
    | {
        readonly kind: 'produce'
        readonly topic: string
        readonly partition: number
        readonly values: string[]
      }
    /** Writes to partition 0 of a topic that may be deleted and recreated at any time. */
    | { readonly kind: 'fill'; readonly topic: string; readonly values: readonly string[] }
    | { readonly kind: 'read'; readonly topic: string }
    /** Deletes all records but the last `keep`. */
    | {
        readonly kind: 'delete-records'
        readonly topic: string
        readonly partition: number
        readonly keep: number
      }
    | { readonly kind: 'minimum'; readonly topic: string; readonly replicas: number }
    /** Sets the flush policy of a topic or a broker. The name '' means all brokers; the value null removes the setting. */
    | {
        readonly kind: 'flush-policy'
        readonly of: 'topic' | 'broker'
        readonly name: string
        readonly value: FlushPolicy | null
      }
    /** Throttles one side of all the topic's replicas; null removes the throttle. */
    | {
        readonly kind: 'throttle'
        readonly topic: string
        readonly side: 'leader' | 'follower'
        readonly bytesPerSecond: number | null
      }
    | { readonly kind: 'list' }
    /** With `backMs`, the partition moves back that much later, unless another reassignment was in progress. */
    | {
        readonly kind: 'reassign'
        readonly topic: string
        readonly partition: number
        readonly replicas: readonly number[]
        readonly backMs: number | null
      }
    | { readonly kind: 'remove-voter'; readonly node: number }
    | { readonly kind: 'add-voter'; readonly node: number }
    | Join
    /** The member finishes its message, commits, and leaves the group. */
    | { readonly kind: 'leave' }
    /** The member's process dies. */
    | { readonly kind: 'crash' }
  )

/** A process starts, and takes part in a group until it leaves or dies. */
interface Join {
  readonly kind: 'join'
  readonly group: string
  readonly topics: readonly string[]
  /** All members of a group have the same. */
  readonly assignor: AssignorName
  /** The id of a static member; null for a dynamic one. */
  readonly instanceId: string | null
  /** The application commits after this many messages; 0 means auto-commit. */
  readonly commitEvery: number
  /** Processing time for each message. */
  readonly workMs: number
}

interface OperationBase {
  readonly id: number
  readonly atMs: number
  /** Name of the client's machine. */
  readonly client: string
}

export type OperationKind = Operation['kind']

export type MemberOperation = Extract<Operation, { readonly kind: 'join' | 'leave' | 'crash' }>

/** The `min.insync.replicas` that clients give a topic with so many replicas. */
export function leastInSync(replicas: number): number {
  return Math.ceil((replicas + 1) / 2) - (replicas === 2 ? 1 : 0)
}

/** How many replicas of the topic's partition must be in sync. */
export function minInsyncReplicas(
  { configs }: MetadataImage,
  topic: string,
  partition: PartitionImage,
): number {
  const value = configs.forTopic(topic).get(MINIMUM_KEY)
  return minIsrOf(value === undefined ? null : Number(value), partition)
}

export const MINIMUM_KEY = 'min.insync.replicas'

/** The config keys for the flush policy of a topic, and for the brokers' default. */
export const FLUSH_KEYS = { topic: 'flush.policy', broker: 'log.flush.policy' } as const

/**
 * `alter` operations set it to unique values that are too large to expire anything. Topics that should expire set it to
 * seconds.
 */
export const RETENTION_KEY = 'retention.ms'

/** The result that the client saw. `info` means that the outcome is unknown. */
export type Outcome = 'ok' | 'fail' | 'info'
