/**
 * Sends commit and abort markers to the partitions of transactions. Each shard has one sender for all of its coordinators.
 *
 * Owns: the markers that are not yet acknowledged. Each event loop turn sends one WriteTxnMarkers request per broker.
 * Must not know: the states of transactions.
 * Invariants: a marker is resent until its partition has committed it or is deleted, or until its coordinator has stopped. A
 * waiting marker costs only one entry in its partition's queue, and the memory budget for transactional ids includes that entry.
 * At most `inFlightMax` markers are in flight, plus one for each partition, so that stuck partitions can't block the others.
 */
import { backoffMs, type BackoffOptions, LogLimiter, NO_NODE } from '@millrace/base'
import type { Clock, Logger, NodeId, ProducerEpoch, ProducerId, Timers } from '@millrace/base'
import type { MarkersToWrite } from '@millrace/coordinator'
import type { MetadataImage } from '@millrace/metadata'
import type { Deadline, Deadlines } from '@millrace/partition'
import { ErrorCode, errorInfo, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import { partitionName } from '@millrace/storage'
import type { TaskOwner } from './coordinator-task.ts'

type Request = RequestOf<'WriteTxnMarkers'>
type Response = ResponseInputOf<'WriteTxnMarkers'>
type Coordinator = Omit<TaskOwner<never>, 'report'>

export interface MarkerSenderOptions {
  readonly clock: Pick<Clock, 'monoMs'>
  readonly timers: Pick<Timers, 'endOfTurn'>
  readonly deadlines: Pick<Deadlines, 'after' | 'cancel'>
  readonly logger: Logger
  readonly inFlightMax: number
  image(): Pick<MetadataImage, 'topics'>
  /** Sends the request to a broker, which may be this one. Rejects if the broker can't be reached. */
  send(broker: NodeId, request: Request, timeoutMs: number): Promise<Response>
}

/** The markers of one transaction. */
interface MarkerJob {
  readonly markers: MarkersToWrite
  readonly coordinator: Coordinator
  readonly startMonoMs: number
  readonly onWritten: () => void
  /** The number of partitions that have not acknowledged their marker yet. */
  lacking: number
}

/** The unacknowledged markers of one partition. */
interface PartitionQueue {
  readonly topic: string
  readonly partition: number
  /** The transactions whose marker is waiting to be sent to this partition. */
  waiting: MarkerJob[]
  readonly batches: Set<MarkerBatch>
  /** The number of markers in `batches`. */
  inFlight: number
  /** Consecutive failures. While this is above 0, the queue sends one marker at a time. */
  failures: number
  retry: Deadline | null
}

/** The markers of one partition in one request. */
interface MarkerBatch {
  readonly queue: PartitionQueue
  readonly broker: NodeId
  readonly jobs: readonly MarkerJob[]
}

const REQUEST_TIMEOUT_MS = 4000
/** Keeps a request far below the limit on entries that its receiver enforces. */
const REQUEST_MARKERS_MAX = 2000
const RAISES_EPOCH_SINCE_VERSION = 2
const BACKOFF: BackoffOptions = { initialMs: 10, maxMs: 500 }
/** A transaction that lacks a marker for this long is reported. The warning is repeated at most this often. */
const STUCK_WARNING_MS = 30_000

export class MarkerSender {
  readonly #options: MarkerSenderOptions
  readonly #queues = new Map<string, PartitionQueue>()
  /** The queues to process at the end of this event loop turn. */
  #scheduledQueues = new Set<PartitionQueue>()
  /** Markers in requests that have no response yet. */
  #inFlight = 0
  readonly #logLimiter = new LogLimiter(STUCK_WARNING_MS)

  constructor(options: MarkerSenderOptions) {
    this.#options = options
  }

  /** Whether all markers are acknowledged. */
  get isIdle(): boolean {
    return this.#queues.size === 0
  }

  /** The partitions that have not acknowledged a marker yet. */
  get unmarkedPartitions(): { readonly topic: string; readonly partition: number }[] {
    return [...this.#queues.values()].map(({ topic, partition }) => ({ topic, partition }))
  }

  /**
   * @param onWritten runs once when all markers are written, and never synchronously. It does not run if the
   *   coordinator stops first.
   */
  send(markers: MarkersToWrite, coordinator: Coordinator, onWritten: () => void): void {
    const { clock, timers } = this.#options
    const job: MarkerJob = { markers, coordinator, startMonoMs: clock.monoMs(), onWritten, lacking: 0 }
    for (const { topic, partitionIds } of markers.partitions) {
      for (const partition of partitionIds) {
        const queue = this.#getOrCreateQueue(topic, partition)
        queue.waiting.push(job)
        job.lacking++
        this.#schedule(queue)
      }
    }
    if (job.lacking === 0) timers.endOfTurn(() => maybeFinish(job))
  }

  /** Resends in-flight markers at once if their partition has a new leader, because the old leader may never respond. */
  onTopicsChanged(): void {
    for (const queue of this.#queues.values()) {
      const leader = this.#leaderOf(queue)
      for (const batch of queue.batches) {
        if (batch.broker !== leader && removeInFlight(batch))
          queue.waiting = [...batch.jobs, ...queue.waiting]
      }
      if (queue.retry !== null) this.#options.deadlines.cancel(queue.retry)
      queue.retry = null
      this.#schedule(queue)
    }
  }

  #getOrCreateQueue(topic: string, partition: number): PartitionQueue {
    let queue = this.#queues.get(partitionName({ topic, partition }))
    if (queue === undefined) {
      queue = { topic, partition, waiting: [], batches: new Set(), inFlight: 0, failures: 0, retry: null }
      this.#queues.set(partitionName(queue), queue)
    }
    return queue
  }

  /**
   * This broker's metadata is always recent enough to know the partition. Either this broker added the partition to the
   * transaction itself, or the partition was created before this broker became the coordinator.
   * @returns the partition's leader, or undefined if the topic was deleted
   */
  #leaderOf({ topic, partition }: PartitionQueue): NodeId | undefined {
    return this.#options.image().topics.byName(topic)?.partitions[partition]?.leader
  }

  #schedule(queue: PartitionQueue): void {
    if (this.#scheduledQueues.size === 0) this.#options.timers.endOfTurn(() => this.#sendDue())
    this.#scheduledQueues.add(queue)
  }

  #sendDue(): void {
    const queues = this.#scheduledQueues
    this.#scheduledQueues = new Set()
    const batches = [...queues].flatMap((queue) => this.#takeNextBatch(queue) ?? [])
    // A response waits for its slowest partition. So each partition retries in its own request, and can't block the others.
    const groupKeyOf = ({ queue, broker }: MarkerBatch): NodeId | PartitionQueue =>
      queue.failures === 0 ? broker : queue
    for (const chunk of Map.groupBy(batches, groupKeyOf).values()) {
      for (const request of splitIntoRequests(chunk)) void this.#sendRequest(request)
    }
  }

  /** Dequeues the markers that may be sent now. The rest are sent after the partition's next response or retry. */
  #takeNextBatch(queue: PartitionQueue): MarkerBatch | null {
    // A queue that was removed in this turn may still be scheduled.
    if (queue.retry !== null || this.#queues.get(partitionName(queue)) !== queue) return null
    const broker = this.#leaderOf(queue)
    if (broker === undefined) for (const job of queue.waiting.splice(0)) onPartitionDone(job)
    else if (broker === NO_NODE && queue.waiting.length > 0)
      this.#onFailed(queue, ErrorCode.LEADER_NOT_AVAILABLE)
    else {
      const jobs = takeJobs(queue, this.#capacityOf(queue))
      if (jobs.length > 0) {
        const batch = { queue, broker, jobs }
        queue.batches.add(batch)
        queue.inFlight += jobs.length
        this.#inFlight += jobs.length
        return batch
      }
      // Schedule a retry: all waiting markers are delayed, and there is no request in flight whose response would resume them.
      if (queue.waiting.length > 0 && queue.inFlight === 0)
        this.#onFailed(queue, ErrorCode.COORDINATOR_NOT_AVAILABLE)
    }
    if (queue.waiting.length === 0 && queue.inFlight === 0 && queue.retry === null)
      this.#queues.delete(partitionName(queue))
    return null
  }

  #capacityOf({ inFlight, failures }: PartitionQueue): number {
    const { inFlightMax } = this.#options
    const share = failures > 0 ? 1 : Math.floor(inFlightMax / this.#queues.size)
    const room = Math.min(share - inFlight, inFlightMax - this.#inFlight, REQUEST_MARKERS_MAX)
    return Math.max(room, inFlight === 0 ? 1 : 0)
  }

  async #sendRequest(batches: readonly MarkerBatch[]): Promise<void> {
    const { logger, send } = this.#options
    const { broker } = batches[0]!
    let errorCodes = new Map<string, number>()
    try {
      errorCodes = errorCodesOf(await send(broker, buildRequest(batches), REQUEST_TIMEOUT_MS))
    } catch (error) {
      // The broker may be down. All of the request's markers are sent again.
      logger.debug({ broker, error }, 'transaction markers got no response')
    }
    const marked = batches.flatMap((batch) => this.#onResponse(batch, errorCodes))
    for (const job of marked) onPartitionDone(job)
  }

  /** @returns the jobs that need no further marker in the batch's partition */
  #onResponse(batch: MarkerBatch, errorCodes: ReadonlyMap<string, number>): MarkerJob[] {
    const { queue, jobs } = batch
    this.#inFlight -= jobs.length
    if (!removeInFlight(batch)) return []
    const marked: MarkerJob[] = []
    const rejected: MarkerJob[] = []
    let lastErrorCode: number = ErrorCode.NONE
    for (const job of jobs.filter(hasActiveCoordinator)) {
      const key = markerKey(job.markers.producerId, queue.topic, queue.partition)
      const errorCode = errorCodes.get(key) ?? ErrorCode.NETWORK_EXCEPTION
      if (errorCode === ErrorCode.NONE) marked.push(job)
      else if (errorCode === ErrorCode.INVALID_PRODUCER_EPOCH) {
        // Skip this marker. Producer epochs never decrease, so retrying would block the transactional id forever.
        this.#options.logger.warn(
          logFields(job, queue),
          'a marker is left out, because its partition has a newer epoch of the producer',
        )
        marked.push(job)
      } else {
        rejected.push(job)
        lastErrorCode = errorCode
      }
    }
    // Rejected markers go to the back of the queue, in case the error concerns only their transactions.
    queue.waiting.push(...rejected)
    if (marked.length > 0) queue.failures = 0
    if (rejected.length > 0) this.#onFailed(queue, lastErrorCode)
    else this.#schedule(queue)
    return marked
  }

  #onFailed(queue: PartitionQueue, errorCode: number): void {
    const { clock, deadlines, logger } = this.#options
    queue.retry ??= deadlines.after(backoffMs(BACKOFF, ++queue.failures), () => {
      queue.retry = null
      // Drop the jobs of ended coordinators, because a job keeps its coordinator's state in memory.
      if (!queue.waiting.every(hasActiveCoordinator))
        queue.waiting = queue.waiting.filter(hasActiveCoordinator)
      this.#schedule(queue)
    })
    const job = queue.waiting[0]!
    const nowMs = clock.monoMs()
    if (nowMs - job.startMonoMs < STUCK_WARNING_MS || !this.#logLimiter.shouldLog(nowMs)) return
    logger.warn(
      { ...logFields(job, queue), error: errorInfo(errorCode).name, transactions: queue.waiting.length },
      "a transaction can't end until this partition takes its marker: check the partition's leader and in-sync replicas",
    )
  }
}

function hasActiveCoordinator({ coordinator }: MarkerJob): boolean {
  return !coordinator.hasEnded()
}

/**
 * Whether a marker must wait because its coordinator may have been replaced. Before KIP-890, only the coordinator epoch shows
 * that a marker is late. A partition forgets that epoch when it evicts the producer, and the late marker would then end the
 * producer's next transaction.
 */
function mustDelayMarker({ markers, coordinator }: MarkerJob): boolean {
  return markers.transactionVersion < RAISES_EPOCH_SINCE_VERSION && coordinator.mayBeReplaced()
}

/** Dequeues up to `room` jobs. Jobs whose marker must be delayed move to the back of the queue. */
function takeJobs(queue: PartitionQueue, room: number): MarkerJob[] {
  const jobs: MarkerJob[] = []
  const held: MarkerJob[] = []
  let seen = 0
  for (; jobs.length < room && seen < queue.waiting.length; seen++) {
    const job = queue.waiting[seen]!
    if (hasActiveCoordinator(job)) (mustDelayMarker(job) ? held : jobs).push(job)
  }
  queue.waiting.splice(0, seen)
  for (const job of held) queue.waiting.push(job)
  return jobs
}

function onPartitionDone(job: MarkerJob): void {
  job.lacking--
  maybeFinish(job)
}

function maybeFinish(job: MarkerJob): void {
  if (job.lacking === 0 && hasActiveCoordinator(job)) job.onWritten()
}

/** @returns false if the batch was already removed from its queue, so that its response must be ignored */
function removeInFlight(batch: MarkerBatch): boolean {
  if (!batch.queue.batches.delete(batch)) return false
  batch.queue.inFlight -= batch.jobs.length
  return true
}

function splitIntoRequests(batches: readonly MarkerBatch[]): MarkerBatch[][] {
  const requests: MarkerBatch[][] = []
  let count = Infinity
  for (const batch of batches) {
    if (count + batch.jobs.length > REQUEST_MARKERS_MAX) {
      requests.push([])
      count = 0
    }
    requests.at(-1)!.push(batch)
    count += batch.jobs.length
  }
  return requests
}

function buildRequest(batches: readonly MarkerBatch[]): Request {
  const queuesOf = new Map<MarkerJob, PartitionQueue[]>()
  for (const { queue, jobs } of batches) {
    for (const job of jobs) if (queuesOf.get(job)?.push(queue) === undefined) queuesOf.set(job, [queue])
  }
  return { markers: [...queuesOf].map(([job, queues]) => buildMarkerEntry(job, queues)) }
}

function buildMarkerEntry(
  { markers, coordinator }: MarkerJob,
  queues: readonly PartitionQueue[],
): Request['markers'][number] {
  return {
    producerId: markers.producerId as ProducerId,
    producerEpoch: markers.producerEpoch as ProducerEpoch,
    transactionResult: markers.isCommit,
    topics: [...Map.groupBy(queues, ({ topic }) => topic)].map(([name, ofTopic]) => ({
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
        errorCodes.set(markerKey(producerId, name, partitionIndex), errorCode)
    }
  }
  return errorCodes
}

function markerKey(producerId: number, topic: string, partition: number): string {
  return `${producerId} ${topic} ${partition}`
}

function logFields({ markers }: MarkerJob, { topic, partition }: PartitionQueue): object {
  return { transactionalId: markers.transactionalId.slice(0, 200), topic, partition }
}
