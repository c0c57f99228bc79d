/**
 * Everything that differs between kinds of coordinators, such as those of groups and of transactions: the topic, the
 * record codec, the pure core, and the errors. The rest of this directory is the same for all kinds.
 */
import type { Clock, Logger, BufferPool, PrincipalUsage } from '@millrace/base'
import type { CoreEffect, CoreEvent, ClockReading, TopicsView } from '@millrace/coordinator'
import type { RequestContext } from '@millrace/net'
import type { Deadlines, Partition } from '@millrace/partition'
import type { ApiName, ErrorCode } from '@millrace/protocol'
import type { LeadershipProof } from '../../view/cluster-view.ts'
import type { RecordCodec } from './coordinator-records.ts'
import type { CoreTask, TaskOwner } from '../../transactions/coordinator-task.ts'
import type { TopicLayout } from './coordinator-topic.ts'
import type { TransactionalCalls } from './transactional-calls.ts'

/** Bundles the types of one kind of coordinator, so that generic code needs only one type parameter. */
export interface CoordinatorTypes {
  /** A request and information about its sender. It must be cloneable, because it may be sent to another shard. */
  readonly call: {
    readonly request: { readonly api: ApiName; readonly version: number; readonly body: unknown }
    readonly requester: { readonly connectionId: number }
  }
  readonly response: object
  readonly record: object
  /** The coordinator state that the rest of the shard may read, for example for metrics. */
  readonly view: object
  /** The tasks passed to `runTask`, and the events that report their completion. `never` if the kind has no tasks. */
  readonly task: CoreTask
  readonly outcome: { readonly kind: string }
}

export type EventOf<T extends CoordinatorTypes> = CoreEvent<T['call'], T['record']> | T['outcome']
export type EffectOf<T extends CoordinatorTypes> = CoreEffect<T['response'], T['record']> | T['task']

export type Core<T extends CoordinatorTypes> = T['view'] & {
  /** Estimated heap usage of the coordinator's state, by owner. */
  readonly usage: PrincipalUsage
  /** The part of `usage` that can be evicted. */
  readonly idleUsage?: PrincipalUsage
  step(now: ClockReading, event: EventOf<T>): readonly EffectOf<T>[]
}

export interface CoordinatorKind<T extends CoordinatorTypes> {
  /** What the coordinator's keys identify, such as `group`. Used in log lines. */
  readonly noun: string
  readonly topic: TopicLayout
  readonly codec: RecordCodec<T['record']>
  /** How long a response waits for its records to be committed. */
  readonly commitTimeoutMs: number
  /** Set if producers can write to this coordinator's topic in a transaction, as with transactional offset commits. */
  readonly transactions?: TransactionalCalls<T['call']>
  newCore(topics: TopicsView): Core<T>
  /** Combines a request with information about its sender. Runs on the shard that has the client's connection. */
  createCall(request: T['call']['request'], context: RequestContext, connectionId: number): T['call']
  /**
   * Completes a call with the fields that can't be sent between threads. Runs on the coordinator's shard, just before the
   * coordinator handles the call.
   */
  completeCall?(call: T['call']): T['call']
  /** Returning false makes the client retry, as if the coordinator were loading. Runs just before the coordinator gets the call. */
  admits?(call: T['call'], view: T['view']): boolean
  /** How the coordinator must confirm its leadership to serve this API while it has no lease. Default: `followers`. */
  proofFor?(api: T['call']['request']['api']): LeadershipProof
  /** The response to a request that failed as a whole. */
  errorResponse(request: T['call']['request'], errorCode: ErrorCode): T['response']
  /** Translates a partition's error, or a timeout, into the error that clients of this API expect. */
  mapCommitError(api: T['call']['request']['api'], errorCode: ErrorCode): ErrorCode
  /** Starts a task, once its records are committed. Required if the core has tasks. */
  runTask?(task: T['task'], owner: TaskOwner<T['outcome']>): void
}

export interface CoordinatorDependencies {
  readonly clock: Clock
  readonly deadlines: Deadlines
  readonly logger: Logger
  readonly pool: BufferPool
  topics(): TopicsView
  /** Called after a coordinator has loaded its state, which may have exceeded the memory budget. */
  onLoaded?(): void
  /** Whether another broker may lead this partition by now. */
  mayHaveNewLeader(partition: Partition, proof?: LeadershipProof): boolean
}
