/** Counts what happens to the records of a shard's share-partitions, and logs what an operator should know. */
import { type Clock, type Logger, LogLimiter, type PrincipalUsage } from '@millrace/base'
import { AcknowledgeType, ErrorCode } from '@millrace/protocol'
import type { AcknowledgementRun } from './core/acknowledgements.ts'
import { NO_MEMORY_MESSAGE } from './share-memory.ts'

/** Numbers of records since the shard started. */
export interface ShareCounts {
  /** By `AcknowledgeType`. */
  readonly acknowledged: number[]
  lockTimeouts: number
  /** Archived at the delivery limit, without a dead letter. */
  archived: number
}

/** A group's dead letters since the shard started. */
export interface DeadLetterCounts {
  records: number
  requests: number
  /** Attempts that failed, with or without a request. */
  failures: number
}

export interface ShareMetrics {
  readonly sessions: number
  readonly sharePartitions: number
  readonly acquiredRecords: number
  readonly counts: ShareCounts
  readonly deadLetters: readonly (DeadLetterCounts & { readonly group: string })[]
}

interface NamedSharePartition {
  readonly groupId: string
  readonly partition: { readonly topic: string; readonly index: number }
}

const LOG_INTERVAL_MS = 60_000
const LINES_MAX = 10
/** A share-partition that gets one of these errors from its coordinator may deliver nothing until somebody acts. */
const STATE_PROBLEMS: ReadonlyMap<number, string> = new Map([
  [
    ErrorCode.THROTTLING_QUOTA_EXCEEDED,
    'the group coordinator has no memory for the state of a share-partition',
  ],
  [ErrorCode.INVALID_REQUEST, 'the group coordinator rejected the state of a share-partition'],
  [
    ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
    'this broker is not authorized to store the state of share-partitions',
  ],
])

export class ShareNotices {
  readonly counts: ShareCounts = {
    acknowledged: Object.values(AcknowledgeType).map(() => 0),
    lockTimeouts: 0,
    archived: 0,
  }
  readonly #clock: Pick<Clock, 'monoMs'>
  readonly #logger: Logger
  readonly #lossLimiter = new LogLimiter(LOG_INTERVAL_MS, LINES_MAX)
  readonly #deadLetterLimiter = new LogLimiter(LOG_INTERVAL_MS, LINES_MAX)
  readonly #problemLimiter = new LogLimiter(LOG_INTERVAL_MS, LINES_MAX)

  constructor(clock: Pick<Clock, 'monoMs'>, logger: Logger) {
    this.#clock = clock
    this.#logger = logger
  }

  onAcknowledged(runs: readonly AcknowledgementRun[], startOffset: number): void {
    for (const { type, firstOffset, endOffset } of runs)
      this.counts.acknowledged[type]! += Math.max(0, endOffset - Math.max(firstOffset, startOffset))
  }

  onLocksExpired(records: number): void {
    this.counts.lockTimeouts += records
  }

  /** @param problem with its remedy */
  onDeadLettersFailed(sharePartition: NamedSharePartition, deadLetterTopic: string, problem: string): void {
    const text = `records wait for their dead letters, because ${problem}`
    this.#warnOfDeadLetters(sharePartition, { deadLetterTopic }, text)
  }

  /** @param reason with its remedy, if there is one */
  onCopyOmitted(sharePartition: NamedSharePartition, offset: number, reason: string): void {
    const text = `a dead letter names its record, but has no copy of it, because ${reason}`
    this.#warnOfDeadLetters(sharePartition, { offset }, text)
  }

  onDeadLettersDropped(sharePartition: NamedSharePartition, records: number): void {
    const text =
      'records were archived without their dead letters, because their share group no longer has a dead-letter topic'
    if (records > 0) this.#warnOfDeadLetters(sharePartition, { records }, text)
  }

  onStalled(sharePartition: NamedSharePartition): void {
    const text =
      'this partition delivers no more records to its share group, because too many wait for their dead letters. ' +
      "Fix the dead-letter topic, or set the group's errors.deadletterqueue.topic.name to the empty string to drop them"
    this.#warnOfDeadLetters(sharePartition, {}, text)
  }

  /** Members with Kafka's clients can't notice this, unlike those of a consumer group. */
  onDeleted(sharePartition: NamedSharePartition, records: number): void {
    if (records === 0) return
    const fields = logFieldsOf(sharePartition)
    if (this.#lossLimiter.shouldLog(this.#clock.monoMs(), `deleted ${fields.topic} ${fields.group}`))
      this.#logger.warn(
        { ...fields, records },
        'records were deleted from the log before this share group had finished them',
      )
  }

  onStateResult(sharePartition: NamedSharePartition, errorCode: number): void {
    const problem = STATE_PROBLEMS.get(errorCode)
    if (problem !== undefined) this.#warn(problem, logFieldsOf(sharePartition))
  }

  onMemoryShort(sharePartition: NamedSharePartition, usage: PrincipalUsage): void {
    this.#warn(NO_MEMORY_MESSAGE, logFieldsOf(sharePartition), usage)
  }

  onSessionRejected(principal: string, problem: string, usage: PrincipalUsage): void {
    this.#warn(problem, { principal }, usage)
  }

  #warnOfDeadLetters(sharePartition: NamedSharePartition, more: object, text: string): void {
    const fields = logFieldsOf(sharePartition)
    if (this.#deadLetterLimiter.shouldLog(this.#clock.monoMs(), `${fields.group} ${text}`))
      this.#logger.warn({ ...fields, ...more }, text)
  }

  #warn(problem: string, fields: object, usage?: PrincipalUsage): void {
    if (this.#problemLimiter.shouldLog(this.#clock.monoMs(), problem))
      this.#logger.warn(
        usage === undefined ? fields : { ...fields, largestHolder: usage.largest()?.principal },
        problem,
      )
  }
}

function logFieldsOf({ groupId, partition }: NamedSharePartition): {
  group: string
  topic: string
  partition: number
} {
  return { group: groupId.slice(0, 200), topic: partition.topic, partition: partition.index }
}
