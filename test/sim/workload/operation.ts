/** What clients do in a run, with all that is random about it drawn: it can be written down, cut and replayed. */
import type { AssignorName } from '@millrace/consumer-client'
import type { MetadataImage } from '@millrace/metadata'
import type { FlushPolicy } from '../run/swarm-config.ts'

export type Operation = OperationBase &
  (
    | {
        readonly kind: 'create'
        readonly topic: string
        readonly partitions: number
        /** 1 when left out. */
        readonly replicas?: number
        /** On top of `min.insync.replicas`. */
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
    /** To the first partition of a topic that may be deleted, and made again, at any time. */
    | { readonly kind: 'fill'; readonly topic: string; readonly values: readonly string[] }
    | { readonly kind: 'read'; readonly topic: string }
    /** All records but the last `keep`. */
    | {
        readonly kind: 'delete-records'
        readonly topic: string
        readonly partition: number
        readonly keep: number
      }
    | { readonly kind: 'minimum'; readonly topic: string; readonly replicas: number }
    /** Of a topic, or of a broker for topics that leave it open, '' for all brokers; null: it is left open again. */
    | {
        readonly kind: 'flush-policy'
        readonly of: 'topic' | 'broker'
        readonly name: string
        readonly value: FlushPolicy | null
      }
    /** Of all replicas of the topic, on one side; null: none. */
    | {
        readonly kind: 'throttle'
        readonly topic: string
        readonly side: 'leader' | 'follower'
        readonly bytesPerSecond: number | null
      }
    | { readonly kind: 'list' }
    /** With `backMs`, so much later the replicas that it had get it back, unless another reassignment was in progress. */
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
    /** The member finishes its message, commits, and says so. */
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
  /** Of a static member; null: another id with each start. */
  readonly instanceId: string | null
  /** The application commits every so many messages; 0: the client does it by itself, now and then. */
  readonly commitEvery: number
  /** For each message. */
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

/** The `min.insync.replicas` that a topic has: 1 if its first use created it, however many replicas it was given since. */
export function minInsyncReplicas({ configs }: MetadataImage, topic: string): number {
  return Number(configs.forTopic(topic).get(MINIMUM_KEY) ?? 1)
}

export const MINIMUM_KEY = 'min.insync.replicas'

/** The key that says when a record counts as acknowledged: of topics, and of brokers for those that leave it open. */
export const FLUSH_KEYS = { topic: 'flush.policy', broker: 'log.flush.policy' } as const

/** Alterations set it to tell-tale values, far above anything that would drop data; topics whose records expire, to seconds. */
export const RETENTION_KEY = 'retention.ms'

/** What its client was told. `info`: nothing definite. */
export type Outcome = 'ok' | 'fail' | 'info'
