/** What a command is about to do, and what harm that would do. */
import type { TopicPartition } from '@millrace/client'

interface Deletion {
  readonly action: 'delete'
  readonly topic: string
}

/** Deletes all records, and keeps the topic. */
interface Purge {
  readonly action: 'purge'
  readonly topic: string
}

export interface ConfigChange {
  readonly action: 'configure'
  readonly topic: string
  readonly set: Readonly<Record<string, string>>
  readonly remove: readonly string[]
  /** Whether an ordinary topic may lose records, as with Kafka's script, or after a backup of them. */
  readonly acceptsLoss?: boolean
}

interface Growth {
  readonly action: 'add-partitions'
  readonly topic: string
  /** The number of partitions afterwards. */
  readonly count: number
}

export interface Restore {
  readonly action: 'restore'
  /** The name that the restored topic has. */
  readonly topic: string
  readonly backupId: string
  /** Whether the topic gets a new id. */
  readonly isNew: boolean
  /** Whether the topic then lacks writes that it had after the backup; null if that is unknown. */
  readonly dropsWrites: boolean | null
}

export interface OffsetMove {
  readonly action: 'move-offsets'
  readonly group: string
  readonly moves: readonly (TopicPartition & { readonly from: number | null; readonly to: number })[]
  /** Whether retries may be skipped, because the user has chosen that very record. */
  readonly acceptsLoss?: boolean
}

export interface OffsetDeletion {
  readonly action: 'delete-offsets'
  readonly group: string
  /** Null deletes the group. */
  readonly topics: readonly string[] | null
  /** Whether the same command deletes the group's retry topics. */
  readonly withRetryTopics?: boolean
}

export type TopicChange = Deletion | Purge | ConfigChange | Growth | Restore
export type Change = TopicChange | OffsetMove | OffsetDeletion

export interface Harm {
  /** True if the change needs --force. Otherwise it loses nothing, and the harm is a warning. */
  readonly isRejected: boolean
  /** Names what would be lost. It has no full stop. */
  readonly problem: string
  /** Whole sentences that say how to do the whole job. */
  readonly remedy: string | null
}

export function rejection(problem: string, remedy: string): Harm {
  return { isRejected: true, problem, remedy }
}

export function warning(problem: string, remedy: string | null = null): Harm {
  return { isRejected: false, problem, remedy }
}
