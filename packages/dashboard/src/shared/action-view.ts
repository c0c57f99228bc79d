/** The JSON messages about actions between page and server. An action changes the cluster; a query only reads it. */
import type { DiscardRequest, EditDeadLetterRequest, RedriveRequest } from './dead-letter-view.ts'
import type { QueueRequest, ScheduledRequest } from './queue-view.ts'
import type { RecordPreview, SendRequest } from './record-view.ts'

/** The request of each action, by its name. The page posts it to `actionPath(name)`. */
export interface ActionRequests {
  readonly 'send-record': SendRequest
  readonly 'copy-record': CopyRequest
  readonly 'create-topic': NewTopicRequest
  readonly 'delete-topic': TopicIdentity
  readonly 'alter-topic': AlterConfigRequest
  readonly 'alter-offsets': AlterOffsetsRequest
  readonly redrive: RedriveRequest
  readonly 'edit-letter': EditDeadLetterRequest
  readonly discard: DiscardRequest
  readonly 'pause-queue': QueueRequest
  readonly 'resume-queue': QueueRequest
  readonly 'cancel-scheduled': ScheduledRequest
  readonly 'send-scheduled': ScheduledRequest
}

export type ActionName = keyof ActionRequests

export function actionPath(name: ActionName): string {
  return `/dashboard/actions/${name}`
}

export interface ActionResponse {
  /** What was done, in one sentence. */
  readonly text: string
}

export interface RecordLocation {
  readonly topic: string
  readonly partition: number
  readonly offset: number
}

/** Copies a record to the topic `to`. Within one topic the copy keeps its partition; otherwise it is partitioned by key. */
export interface CopyRequest extends RecordLocation {
  readonly to: string
}

export const PARTITIONS_MAX = 100_000
export const REPLICAS_MAX = 32_767

export interface NewTopicRequest {
  readonly topic: string
  /** Null: the cluster's default. */
  readonly partitions: number | null
  readonly replicationFactor: number | null
}

/** The topic id distinguishes a topic from a recreated one with the same name. */
export interface TopicIdentity {
  readonly topic: string
  readonly topicId: string
}

export interface TopicDetails extends TopicIdentity {
  /** Sorted by name. */
  readonly configs: readonly ConfigView[]
}

export interface ConfigView {
  readonly name: string
  /** Null if the cluster hides the value. */
  readonly value: string | null
  /** True if the topic overrides this config; false if the cluster's default applies. */
  readonly isOwn: boolean
  readonly isReadOnly: boolean
}

export interface AlterConfigRequest extends TopicIdentity {
  readonly changes: readonly ConfigChange[]
}

export interface ConfigChange {
  readonly name: string
  /** The value that the user saw. The change is rejected if the config no longer has this value. */
  readonly from: string | null
  /** Null: back to the default. */
  readonly to: string | null
}

/** Where to move a group's offset. `skip` moves past the record at `offset`, but only if a consumer has stopped there. */
export type OffsetTarget =
  | { readonly kind: 'earliest' | 'latest' }
  | { readonly kind: 'time'; readonly time: number }
  | { readonly kind: 'offset' | 'skip'; readonly offset: number }

export interface OffsetPlanQuery {
  readonly group: string
  readonly topic: string
  /** Null selects all partitions. */
  readonly partition: number | null
  readonly to: OffsetTarget
}

interface OffsetChange {
  readonly partition: number
  /** The committed offset; null if the group has none. */
  readonly from: number | null
  readonly to: number
}

export interface AlterOffsetsRequest extends TopicIdentity {
  readonly group: string
  readonly changes: readonly OffsetChange[]
  /** With `skip`, `changes` has one entry, which skips the record at which a consumer stopped. Default `reset`. */
  readonly kind?: 'skip' | 'reset'
}

export interface OffsetPlan extends AlterOffsetsRequest {
  readonly changes: readonly PlannedOffsetChange[]
  /** Client id and host of each group member. The plan can be applied only while the group is empty. */
  readonly members: readonly string[]
  /** Whether the plan rewinds a group that has state stores. Its consumers will then fail to start. */
  readonly rewindsStores: boolean
  /** The record that would be skipped. */
  readonly skipped: RecordPreview | null
}

export interface PlannedOffsetChange extends OffsetChange {
  /** How many offsets are skipped (positive) or reread (negative), not counting deleted ones. Null if `from` is null. */
  readonly distance: number | null
  /** The group's lag in this partition once the change is applied. */
  readonly lag: number
}
