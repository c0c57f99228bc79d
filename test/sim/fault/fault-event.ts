/**
 * Faults as plain data with no randomness left, so that a plan can be saved, shrunk and replayed. Nodes are named by
 * their machines. `@leader` is the node that leads the quorum when the fault strikes.
 */
import type { CrashMode, DiskOperation } from '@millrace/sim'

interface At {
  /** Virtual time. */
  readonly atMs: number
}

interface OfNode extends At {
  readonly node: string
}

interface Down extends OfNode {
  /** Time until the node is started again. */
  readonly downMs: number
}

interface Lasting extends OfNode {
  readonly durationMs: number
}

interface Between extends At {
  readonly from: readonly string[]
  readonly to: readonly string[]
}

/** A node is down for a while. */
export type DownFault =
  | (Down & { readonly kind: 'kill' | 'stop' | 'wipe' })
  | (Down & { readonly kind: 'power-cut'; readonly mode: CrashMode })
  | (At & {
      readonly kind: 'power-cut-all'
      readonly nodes: readonly string[]
      readonly mode: CrashMode
      readonly downMs: number
    })
  /** The power fails after `changes` more modifying disk calls. */
  | (Down & { readonly kind: 'power-cut-at-write'; readonly changes: number; readonly mode: CrashMode })
  /** Flips one bit of a file while the node is down. `file` and `where` choose the file and the bit, by remainder. */
  | (Down & { readonly kind: 'bit-flip'; readonly file: number; readonly where: number })

export type NetworkFault =
  | (Lasting & { readonly kind: 'isolate' })
  /** Cuts off the node that leads the quorum at that time. */
  | (At & { readonly kind: 'isolate-leader'; readonly durationMs: number })
  | (Between & { readonly kind: 'cut' | 'cut-one-way' | 'clog'; readonly durationMs: number })
  | (Between & { readonly kind: 'slow-link'; readonly latencyMs: number; readonly durationMs: number })
  /** `half-open`: only `from` notices. */
  | (Between & { readonly kind: 'reset' | 'half-open' })

/** A node keeps running, under worse conditions. */
export type ConditionFault =
  | (Lasting & { readonly kind: 'pause' })
  | (Lasting & { readonly kind: 'slow-cpu'; readonly eventMs: number })
  | (Lasting & { readonly kind: 'slow-disk'; readonly latencyMs: number; readonly latencyMsMin?: number })
  /** Only `gray-fault.ts` plans this kind. */
  | (Lasting & { readonly kind: 'hung-disk' })
  | (Lasting & { readonly kind: 'short-io'; readonly oneIn: number })
  | (Lasting & { readonly kind: 'disk-full'; readonly freeBytes: number })
  | (OfNode & { readonly kind: 'sync-error' })
  | (OfNode & { readonly kind: 'io-error'; readonly operation: DiskOperation; readonly after: number })
  | (OfNode & { readonly kind: 'wall-jump'; readonly deltaMs: number })
  | (OfNode & { readonly kind: 'clock-drift'; readonly rate: number })

/** Takes a snapshot of the node's disk, and restores it `ageMs` later. */
export type RestoreFault = Down & { readonly kind: 'restore-snapshot'; readonly ageMs: number }

/** Hits one of the node's shard threads, which `shard` chooses by remainder. */
export type ShardFault = OfNode & { readonly shard: number } & (
    | { readonly kind: 'kill-shard' }
    /** The thread does nothing, as in a long garbage collection. */
    | { readonly kind: 'block-shard'; readonly durationMs: number }
    /** The thread is in a file call, so it can't be ended either. That lasts longer than `broker.fault.timeout.ms`. */
    | { readonly kind: 'hang-shard'; readonly durationMs: number }
    | { readonly kind: 'slow-shard'; readonly durationMs: number; readonly eventMs: number }
  )

export type FaultEvent = RestoreFault | DownFault | NetworkFault | ConditionFault | ShardFault

export type FaultKind = FaultEvent['kind']

export const FAULT_KINDS: readonly FaultKind[] = [
  'kill',
  'stop',
  'wipe',
  'power-cut',
  'power-cut-all',
  'power-cut-at-write',
  'pause',
  'isolate',
  'isolate-leader',
  'cut',
  'cut-one-way',
  'clog',
  'slow-link',
  'reset',
  'half-open',
  'slow-disk',
  'short-io',
  'disk-full',
  'sync-error',
  'io-error',
  'bit-flip',
  'slow-cpu',
  'wall-jump',
  'clock-drift',
]

export const SHARD_FAULT_KINDS: readonly FaultKind[] = [
  'kill-shard',
  'block-shard',
  'hang-shard',
  'slow-shard',
]

/** Kinds that can destroy data which the disk has acknowledged. */
export const DATA_LOSS_KINDS: ReadonlySet<FaultKind> = new Set(['wipe', 'bit-flip', 'sync-error', 'io-error'])

export const LEADER = '@leader'
