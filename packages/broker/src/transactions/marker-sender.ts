/**
 * Gets the markers of decided transactions into their partitions. One per shard, for all of its coordinators.
 *
 * Owns: the markers that are not yet acknowledged. Those of one turn leave in one WriteTxnMarkers request for each broker.
 * Must not know: the states of transactions.
 * Invariants: a marker is sent until its partition has committed it or is deleted, or until its coordinator has ended.
 * There is at most one job for each prepared transaction, which limits the memory.
 */
import { NO_NODE } from '@millrace/base'
import type { Clock, Logger, NodeId, ProducerEpoch, ProducerId, Timers } from '@millrace/base'
import type { Markers } from '@millrace/coordinator'
import type { MetadataImage } from '@millrace/metadata'
import type { Deadline, Deadlines } from '@millrace/partition'
import { ErrorCode, errorInfo, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import type { TaskOwner } from '../coordinator/runtime/coordinator-task.ts'

type Request = RequestOf<'WriteTxnMarkers'>
type Response = ResponseInputOf<'WriteTxnMarkers'>
type Coordinator = Omit<TaskOwner<never>, 'report'>

export interface MarkerSenderOptions {
  readonly clock: Pick<Clock, 'monoMs'>
  readonly timers: Pick<Timers, 'endOfTurn'>
  readonly deadlines: Pick<Deadlines, 'after'>
  readonly logger: Logger
  image(): Pick<MetadataImage, 'topics'>
  /** Sends the request to a broker, which may be this one. Rejects if the broker can't be reached. */
  send(broker: NodeId, request: Request, timeoutMs: number): Promise<Response>
}

/** The markers of one transaction. */
interface Job {
  readonly markers: Markers
  readonly coordinator: Coordinator
  readonly startMonoMs: number
  readonly lacking: Set<Target>
  readonly onWritten: () => void
  failures: number
  retry: Deadline | null
}

/** A partition that lacks its marker. */
interface Target {
  readonly job: Job
  readonly topic: string
  readonly partition: number
  /** The broker that has yet to answer; NO_NODE if there is none. */
  sentTo: NodeId
}

const REQUEST_TIMEOUT_MS = 4000
/** Keeps a request far below the limit on entries that its receiver enforces. */
const TARGETS_MAX = 2000
const RETRY_MIN_MS = 10
const RETRY_MAX_MS = 500
/** A transaction that lacks a marker for this long is reported. The warning is repeated at most this often. */
const WARNING_MS = 30_000

export class MarkerSender {
  readonly #options: MarkerSenderOptions
  readonly #jobs = new Set<Job>()
  /** The jobs to look at when this turn ends. */
  #due = new Set<Job>()
  #warnedAtMonoMs = -Infinity

  constructor(options: MarkerSenderOptions) {
    this.#options = options
  }

  /** @param onWritten runs once, in a later turn, unless the coordinator ends first */
  send(markers: Markers, coordinator: Coordinator, onWritten: () => void): void {
    const startMonoMs = this.#options.clock.monoMs()
    const job: Job = {
      markers,
      coordinator,
      startMonoMs,
      lacking: new Set(),
      onWritten,
      failures: 0,
      retry: null,
    }
    for (const { topic, partitionIds } of markers.partitions) {
      for (const partition of partitionIds) job.lacking.add({ job, topic, partition, sentTo: NO_NODE })
    }
    this.#jobs.add(job)
    this.#schedule(job)
  }

  /** A partition's new leader gets the marker at once, because the old leader may never answer. */
  onTopicsChanged(): void {
    for (const job of this.#jobs) this.#schedule(job)
  }

  #schedule(job: Job): void {
    if (this.#due.size === 0) this.#options.timers.endOfTurn(() => this.#sendDue())
    this.#due.add(job)
  }

  #sendDue(): void {
    const jobs = this.#due
    this.#due = new Set()
    const targets = [...jobs].flatMap((job) => this.#address(job))
    // A response waits for its slowest partition. Retries go by partition, so that one can't hold up the others for ever.
    const batchOf = ({ job, sentTo, topic, partition }: Target) =>
      job.failures === 0 ? sentTo : `${topic}-${partition}`
    for (const batch of Map.groupBy(targets, batchOf).values()) {
      for (let start = 0; start < batch.length; start += TARGETS_MAX)
        void this.#request(batch.slice(start, start + TARGETS_MAX))
    }
    for (const job of jobs) this.#maybeFinish(job)
  }

  /** @returns the job's targets that must be sent now, each with its leader in `sentTo` */
  #address(job: Job): Target[] {
    if (job.coordinator.hasEnded()) return []
    const { topics } = this.#options.image()
    const targets: Target[] = []
    for (const target of job.lacking) {
      const leader = topics.byName(target.topic)?.partitions[target.partition]?.leader
      // The topic was deleted. This broker's metadata can't be too old: the partition was added before it became
      // the coordinator, or while it was.
      if (leader === undefined) job.lacking.delete(target)
      else if (leader === NO_NODE) this.#onFailed(target, ErrorCode.LEADER_NOT_AVAILABLE)
      else if (leader !== target.sentTo) {
        target.sentTo = leader
        targets.push(target)
      }
    }
    return targets
  }

  async #request(targets: readonly Target[]): Promise<void> {
    const { logger, send } = this.#options
    const broker = targets[0]!.sentTo
    const byJob = Map.groupBy(targets, ({ job }) => job)
    const markers = [...byJob].map(([job, ofJob]) => markerOf(job, ofJob))
    let errorCodes = new Map<string, number>()
    try {
      errorCodes = errorCodesOf(await send(broker, { markers }, REQUEST_TIMEOUT_MS))
    } catch (error) {
      // The broker may be down. All of the request's markers are sent again.
      logger.debug({ broker, error }, 'transaction markers got no answer')
    }
    for (const target of targets) {
      const key = keyOf(target.job.markers.producerId, target.topic, target.partition)
      this.#onAnswer(target, broker, errorCodes.get(key) ?? ErrorCode.NETWORK_EXCEPTION)
    }
    for (const job of byJob.keys()) this.#maybeFinish(job)
  }

  #onAnswer(target: Target, broker: NodeId, errorCode: number): void {
    const { job } = target
    if (!job.lacking.has(target) || job.coordinator.hasEnded()) return
    if (errorCode === ErrorCode.NONE) job.lacking.delete(target)
    else if (errorCode === ErrorCode.INVALID_PRODUCER_EPOCH) {
      // Epochs never fall, so no retry could succeed, and the transactional id would be unusable for ever.
      this.#options.logger.warn(
        fieldsOf(target),
        'a marker is left out, because its partition has a newer epoch of the producer',
      )
      job.lacking.delete(target)
    } else if (target.sentTo === broker) this.#onFailed(target, errorCode)
  }

  #onFailed(target: Target, errorCode: number): void {
    const { clock, deadlines, logger } = this.#options
    const { job } = target
    target.sentTo = NO_NODE
    job.retry ??= deadlines.after(Math.min(RETRY_MIN_MS * 2 ** job.failures++, RETRY_MAX_MS), () => {
      job.retry = null
      this.#schedule(job)
    })
    const nowMs = clock.monoMs()
    if (nowMs - Math.max(job.startMonoMs, this.#warnedAtMonoMs) < WARNING_MS) return
    this.#warnedAtMonoMs = nowMs
    logger.warn(
      { ...fieldsOf(target), error: errorInfo(errorCode).name, transactions: this.#jobs.size },
      "a transaction can't end until this partition takes its marker: check the partition's leader and in-sync replicas",
    )
  }

  #maybeFinish(job: Job): void {
    if (job.coordinator.hasEnded()) this.#jobs.delete(job)
    else if (job.lacking.size === 0 && this.#jobs.delete(job)) job.onWritten()
  }
}

function markerOf({ markers, coordinator }: Job, targets: readonly Target[]): Request['markers'][number] {
  return {
    producerId: markers.producerId as ProducerId,
    producerEpoch: markers.producerEpoch as ProducerEpoch,
    transactionResult: markers.isCommit,
    topics: [...Map.groupBy(targets, ({ topic }) => topic)].map(([name, ofTopic]) => ({
      name,
      partitionIndexes: ofTopic.map(({ partition }) => partition),
    })),
    coordinatorEpoch: coordinator.coordinatorEpoch,
    transactionVersion: markers.transactionVersion,
  }
}

function errorCodesOf({ markers }: Response): Map<string, number> {
  const errorCodes = new Map<string, number>()
  for (const { producerId, topics } of markers) {
    for (const { name, partitions } of topics) {
      for (const { partitionIndex, errorCode } of partitions)
        errorCodes.set(keyOf(producerId, name, partitionIndex), errorCode)
    }
  }
  return errorCodes
}

function keyOf(producerId: number, topic: string, partition: number): string {
  return `${producerId} ${topic} ${partition}`
}

function fieldsOf({ job, topic, partition }: Target): object {
  return { transactionalId: job.markers.transactionalId.slice(0, 200), topic, partition }
}
