/**
 * Implements `schedule` and `cancelScheduled` for the producer and its transactions: turns each call into a record of the
 * target's schedule topic.
 *
 * Invariant: a call enters the `SendPipeline` before it returns, even if it must wait for a topic, a validator or a schema id. So
 * the calls for one id are stored in order, and `flush`, `close` and a commit wait for them.
 */
import {
  changelogTopicOf,
  getOrInsert,
  SCHEDULE_PARTITIONS,
  SCHEDULE_STORES,
  scheduleTopicOf,
} from '@millrace/base'
import {
  BrokerError,
  CALL_OPTIONS,
  checkOptions,
  ConfigError,
  TimeoutError,
  withinScope,
} from '@millrace/client'
import type { CallOptions, Cluster, MessagingTracer, RawInput } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import { createPartitioner, hashPartition } from '../partitioner/partitioner.ts'
import type { Partitioner } from '../partitioner/partitioner.ts'
import type { ResolvedProducerOptions } from '../producer-options.ts'
import type { ProducerRecord, RecordResult } from '../producer-record.ts'
import { RecordValidation } from '../record-validation.ts'
import { encodeForLater } from '../send-handler.ts'
import type { EncodedRecord, ProducedTopic, SendHandler } from '../send-handler.ts'
import type { SendPipeline } from '../send-pipeline.ts'
import { tracedSend } from '../send-spans.ts'
import { requireId, requireTarget, resolveTiming } from './schedule-options.ts'
import type { ScheduleOptions, ScheduleResult } from './schedule-options.ts'
import { fetchByteRate, findQuotaProblem } from './schedule-quota.ts'
import { CANCEL_FIELDS, deliveryBytesOf, encodeCall, firstDueMs } from './schedule-record.ts'
import type { CallFields, ScheduledRecord, ScheduleTiming } from './schedule-record.ts'
import { describeLimits, ensureScheduleTopic } from './schedule-topic.ts'
import type { TopicLimits } from './schedule-topic.ts'
import { UnreadCallWatch } from './unread-call-watch.ts'

type AnyTopic = string | ProducedTopic<RawInput, RawInput>
type AnyRecord = ProducerRecord<RawInput, RawInput>

interface Lookup {
  readonly promise: Promise<TopicLimits>
  readonly startedMs: number
  /** Null while the lookup runs. */
  limits: TopicLimits | null
}

/** Waits end a little before `maxBlockMs`, so that the caller gets their error instead of the queue's. */
const WAIT_SHARE = 0.9
const LOOKUPS_MAX = 1000
const ID_RANDOM_BYTES = 9

export class ScheduleHandler {
  readonly unreadCalls: UnreadCallWatch
  readonly #cluster: Cluster
  readonly #options: ResolvedProducerOptions
  readonly #sendHandler: SendHandler
  readonly #tracer: MessagingTracer | null
  /** By the name of a target or a schedule topic. */
  readonly #lookups = new Map<string, Lookup>()
  readonly #partitioners = new Map<string, Partitioner>()
  readonly #idPrefix: string
  #idCount = 0
  /** The running lookup of this client's produce quota, which concurrent calls share. */
  #byteRate: Promise<number> | null = null

  constructor(
    cluster: Cluster,
    options: ResolvedProducerOptions,
    sendHandler: SendHandler,
    tracer: MessagingTracer | null,
  ) {
    this.unreadCalls = new UnreadCallWatch(cluster)
    this.#cluster = cluster
    this.#options = options
    this.#sendHandler = sendHandler
    this.#tracer = tracer
    this.#idPrefix = Buffer.from(cluster.env.entropy.bytes(ID_RANDOM_BYTES)).toString('hex')
  }

  async schedule(
    pipeline: SendPipeline,
    topic: AnyTopic,
    record: AnyRecord,
    options: ScheduleOptions,
  ): Promise<ScheduleResult> {
    const target = requireTarget(topic)
    const nowMs = this.#cluster.env.clock.wallMs()
    const timing = resolveTiming(options, nowMs)
    if (typeof record !== 'object' || (record as unknown) === null || Array.isArray(record))
      throw new ConfigError('schedule takes one record: schedule(topic, { key, value }, { delayMs })')
    this.#requireUsable(pipeline, options)
    // Generated ids begin with the time, because a state file inserts ascending keys fastest.
    const id = options.id ?? `${Math.floor(nowMs).toString(36)}-${this.#idPrefix}-${this.#idCount++}`
    const send = (traced: AnyRecord): Promise<RecordResult> => {
      const encoded = encodeForLater(topic, traced, this.#cluster)
      return this.#send(pipeline, target, id, this.#encode(target, id, timing, encoded), options)
    }
    const { partition, offset, timestamp } = await (this.#tracer === null
      ? send(record)
      : tracedSend(this.#tracer, scheduleTopicOf(target), record, send))
    const dueAt = firstDueMs(timing, timestamp)
    this.unreadCalls.onStored(target, { partition, offset }, dueAt - timestamp)
    return { id, dueAt }
  }

  async cancel(
    pipeline: SendPipeline,
    topic: string | { readonly name: string },
    id: string,
    options: CallOptions = {},
  ): Promise<void> {
    const target = requireTarget(topic)
    requireId(id)
    checkOptions('cancelScheduled', CALL_OPTIONS, options)
    this.#requireUsable(pipeline, options)
    const { limits, promise } = this.#lookUpScheduleTopic(target)
    await this.#send(
      pipeline,
      target,
      id,
      limits ? CANCEL_FIELDS : promise.then(() => CANCEL_FIELDS),
      options,
    )
  }

  #requireUsable(pipeline: SendPipeline, { signal }: CallOptions): void {
    signal?.throwIfAborted()
    this.#sendHandler.requireOpen(pipeline)
    if (this.#options.acks !== 'all')
      throw new ConfigError(
        "scheduled messages need a producer with acks: 'all', or an acknowledged cancellation could come too late",
      )
  }

  #send(
    pipeline: SendPipeline,
    target: string,
    id: string,
    fields: CallFields | Promise<CallFields>,
    { signal, timeoutMs }: CallOptions,
  ): Promise<RecordResult> {
    const name = scheduleTopicOf(target)
    const limits = (signal ?? timeoutMs) === undefined ? undefined : { signal, timeoutMs }
    const record = {
      key: id,
      partition: hashPartition(id, SCHEDULE_PARTITIONS),
      timestamp: this.#cluster.env.clock.wallMs(),
    }
    if (!(fields instanceof Promise))
      return this.#sendHandler.enqueue(pipeline, name, { ...record, ...fields, check: null }, limits)
    const late = { value: null, headers: undefined }
    const outcome = fields.then(
      (ready) => (Object.assign(late, ready), null),
      (error: unknown) => error as Error,
    )
    const check = new RecordValidation([outcome])
    return this.#sendHandler.enqueue(pipeline, name, { ...record, ...late, late, check }, limits)
  }

  #encode(
    target: string,
    id: string,
    timing: ScheduleTiming,
    encoded: EncodedRecord,
  ): CallFields | Promise<CallFields> {
    const ofSchedule = this.#lookUpScheduleTopic(target)
    const ofTarget = this.#lookUp(target, () => describeLimits(this.#cluster, target, this.#scope()))
    const finish = (limits: readonly [TopicLimits, TopicLimits], byteRate = Infinity): CallFields => {
      // The cast is safe: an encoded record has serialized fields, a list of headers and a numeric timestamp.
      const record = { ...encoded.record, headers: encoded.record.headers ?? [] } as ScheduledRecord
      this.#requireAcceptable(id, record, ...limits)
      const { env, warnings } = this.#cluster
      const problem =
        'cron' in timing
          ? findQuotaProblem(timing, deliveryBytesOf(id, record), byteRate, env.clock.wallMs())
          : null
      if (problem !== null)
        warnings.warn(
          `schedule:quota:${target}`,
          `the schedule ${JSON.stringify(id)} for topic ${target} is throttled: ${problem}`,
        )
      const placed = { ...record, partition: this.#choosePartition(target, record) }
      return encodeCall(timing, placed, this.#cluster.needs('write').user)
    }
    const { partition = 0 } = encoded.record
    const isKnown = partition < this.#partitionCountOf(target)
    const quota = 'cron' in timing ? this.#lookUpByteRate(target) : undefined
    const isComplete = encoded.check === null && !encoded.complete && quota === undefined
    if (ofTarget.limits && ofSchedule.limits && isKnown && isComplete)
      return finish([ofTarget.limits, ofSchedule.limits])
    const lookups = Promise.all([ofTarget.promise, ofSchedule.promise])
    return Promise.all([lookups, quota, this.#complete(target, encoded)]).then(async ([limits, byteRate]) => {
      // The partition may have been added since the last refresh.
      if (partition >= this.#partitionCountOf(target)) await this.#cluster.refreshSoon([target])
      return finish(limits, byteRate)
    })
  }

  #lookUpByteRate(target: string): Promise<number> {
    return (this.#byteRate ??= fetchByteRate(this.#cluster, target, this.#scope()).finally(
      () => (this.#byteRate = null),
    ))
  }

  /** Waits for the record's validators and schema ids. */
  async #complete(target: string, { check, complete }: EncodedRecord): Promise<void> {
    const invalid = await check
    if (invalid !== null) throw invalid
    if (complete === undefined) return
    let cause: Error | undefined
    const createError = (): Error =>
      new TimeoutError(
        `schedule for topic ${target}: ${cause?.message ?? 'the schema registry has not responded'}`,
        cause,
      )
    await withinScope(this.#cluster.env, this.#scope(), createError, (signal) =>
      complete({ signal, onFailure: (error) => void (cause = error) }),
    )
  }

  /** Rejects now what the target would reject when the message is due. */
  #requireAcceptable(id: string, record: ScheduledRecord, target: TopicLimits, schedule: TopicLimits): void {
    const bytes = deliveryBytesOf(id, record)
    const exceeded = [target, schedule].find(({ messageBytesMax }) => bytes > messageBytesMax)
    const needsKey = target.isCompacted && record.key === null
    if (exceeded === undefined && !needsKey && schedule.retentionProblem === null) return
    // Look the configs up again for the next call, which may follow a change.
    for (const { name } of [target, schedule]) this.#lookups.delete(name)
    const what = `scheduled message for topic ${target.name}`
    if (exceeded !== undefined) {
      const detail = `it has about ${bytes} bytes before compression; max.message.bytes of ${exceeded.name} is ${exceeded.messageBytesMax}`
      // Raising only the schedule topic's limit would turn the message into a dead letter.
      const store = changelogTopicOf(schedule.name, SCHEDULE_STORES.messages)
      const remedy =
        exceeded === schedule
          ? `. Raise it on ${store} first, restart the workers, and then raise it on ${schedule.name}`
          : ''
      throw new BrokerError(ErrorCode.MESSAGE_TOO_LARGE, what, detail + remedy)
    }
    throw new ConfigError(
      needsKey ? `a ${what} needs a key, because it is compacted` : schedule.retentionProblem!,
    )
  }

  /** The default partitioner is left to the scheduler, so that a key follows partitions that are added meanwhile. */
  #choosePartition(target: string, { key, value, partition }: ScheduledRecord): number | undefined {
    const count = this.#partitionCountOf(target)
    const { partitioner: option, batchBytes: stickyBytes } = this.#options
    if (partition !== undefined && partition >= count)
      throw new ConfigError(`topic ${target} has no partition ${partition}: it has 0 to ${count - 1}`)
    if (partition !== undefined || option === 'default') return partition
    const context = { rng: this.#cluster.env.rng, stickyBytes, hasLeader: () => true }
    const partitioner = getOrInsert(this.#partitioners, target, () =>
      createPartitioner(option, target, context),
    )
    return partitioner.partition(key, value, count)
  }

  #partitionCountOf(target: string): number {
    return this.#cluster.metadata.topic(target)?.partitions.length ?? 0
  }

  #lookUpScheduleTopic(target: string): Lookup {
    return this.#lookUp(scheduleTopicOf(target), () =>
      ensureScheduleTopic(this.#cluster, target, this.#scope()),
    )
  }

  /** Shares one lookup among calls, until it is old or its topic is deleted. */
  #lookUp(name: string, find: () => Promise<TopicLimits>): Lookup {
    const { env, metadata, options } = this.#cluster
    const nowMs = env.clock.monoMs()
    const known = this.#lookups.get(name)
    if (known?.limits === null) return known
    const isFresh = known !== undefined && nowMs - known.startedMs < options.metadataMaxAgeMs
    if (isFresh && metadata.topic(name)?.topicId === known.limits?.topicId) return known
    if (this.#lookups.size >= LOOKUPS_MAX) for (const map of [this.#lookups, this.#partitioners]) map.clear()
    const lookup: Lookup = { promise: find(), startedMs: nowMs, limits: null }
    this.#lookups.set(name, lookup)
    // The calls that wait for the lookup get its error.
    lookup.promise.then(
      (limits) => (lookup.limits = limits),
      () => this.#lookups.delete(name),
    )
    return lookup
  }

  #scope(): ReturnType<Cluster['scope']> {
    const timeoutMs = Math.ceil(this.#options.maxBlockMs * WAIT_SHARE)
    return this.#cluster.scope({ timeoutMs, signal: this.#cluster.closing })
  }
}
