/**
 * Gets the markers of decided transactions into their partitions. One per shard, for all of its coordinators.
 *
 * Owns: the markers that are not yet acknowledged. Those of one turn leave in one WriteTxnMarkers request for each broker.
 * Must not know: the states of transactions.
 * Invariants: a marker is sent until its partition has committed it or is deleted, or until its coordinator has ended.
 * A marker that waits is only a place in its partition's queue, which the budget of transactional ids counts. At most
 * `inFlightMax` markers are in flight, plus one for each partition, so that stuck partitions can't hold up the others.
 */
import { backoffMs, type BackoffOptions, LogLimiter, NO_NODE } from '@millrace/base'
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
  readonly deadlines: Pick<Deadlines, 'after' | 'cancel'>
  readonly logger: Logger
  readonly inFlightMax: number
  image(): Pick<MetadataImage, 'topics'>
  /** Sends the request to a broker, which may be this one. Rejects if the broker can't be reached. */
  send(broker: NodeId, request: Request, timeoutMs: number): Promise<Response>
}

/** The markers of one transaction. */
interface Job {
  readonly markers: Markers
  readonly coordinator: Coordinator
  readonly startMonoMs: number
  readonly onWritten: () => void
  /** How many partitions lack their marker. */
  lacking: number
}

/** A partition that lacks markers. */
interface Lane {
  readonly topic: string
  readonly partition: number
  /** The jobs with a marker that is not in flight. */
  waiting: Job[]
  readonly flights: Set<Flight>
  /** The number of markers in `flights`. */
  inFlight: number
  /** Failures since the last success. While there are any, the lane sends one marker at a time. */
  failures: number
  retry: Deadline | null
}

/** The markers of one partition in one request. */
interface Flight {
  readonly lane: Lane
  readonly broker: NodeId
  readonly jobs: readonly Job[]
}

const REQUEST_TIMEOUT_MS = 4000
/** Keeps a request far below the limit on entries that its receiver enforces. */
const REQUEST_MARKERS_MAX = 2000
const RAISES_EPOCH_SINCE_VERSION = 2
const BACKOFF: BackoffOptions = { initialMs: 10, maxMs: 500 }
/** A transaction that lacks a marker for this long is reported. The warning is repeated at most this often. */
const WARNING_MS = 30_000

export class MarkerSender {
  readonly #options: MarkerSenderOptions
  readonly #lanes = new Map<string, Lane>()
  /** The lanes to look at when this turn ends. */
  #due = new Set<Lane>()
  /** Markers in requests that have no answer yet. */
  #inFlight = 0
  readonly #logLimiter = new LogLimiter(WARNING_MS)

  constructor(options: MarkerSenderOptions) {
    this.#options = options
  }

  /** Whether no partition lacks a marker. */
  get isIdle(): boolean {
    return this.#lanes.size === 0
  }

  /** @param onWritten runs once, after this call has returned, unless the coordinator ends first */
  send(markers: Markers, coordinator: Coordinator, onWritten: () => void): void {
    const { clock, timers } = this.#options
    const job: Job = { markers, coordinator, startMonoMs: clock.monoMs(), onWritten, lacking: 0 }
    for (const { topic, partitionIds } of markers.partitions) {
      for (const partition of partitionIds) {
        const lane = this.#laneOf(topic, partition)
        lane.waiting.push(job)
        job.lacking++
        this.#schedule(lane)
      }
    }
    if (job.lacking === 0) timers.endOfTurn(() => maybeFinish(job))
  }

  /** A partition's new leader gets the markers at once, because the old leader may never answer. */
  onTopicsChanged(): void {
    for (const lane of this.#lanes.values()) {
      const leader = this.#leaderOf(lane)
      for (const flight of lane.flights) {
        if (flight.broker !== leader && land(flight)) lane.waiting = [...flight.jobs, ...lane.waiting]
      }
      if (lane.retry !== null) this.#options.deadlines.cancel(lane.retry)
      lane.retry = null
      this.#schedule(lane)
    }
  }

  #laneOf(topic: string, partition: number): Lane {
    let lane = this.#lanes.get(nameOf({ topic, partition }))
    if (lane === undefined) {
      lane = { topic, partition, waiting: [], flights: new Set(), inFlight: 0, failures: 0, retry: null }
      this.#lanes.set(nameOf(lane), lane)
    }
    return lane
  }

  /**
   * @returns undefined if the topic was deleted. This broker's metadata can't be too old for that: the partition was
   * added before the broker became the coordinator, or while it was.
   */
  #leaderOf({ topic, partition }: Lane): NodeId | undefined {
    return this.#options.image().topics.byName(topic)?.partitions[partition]?.leader
  }

  #schedule(lane: Lane): void {
    if (this.#due.size === 0) this.#options.timers.endOfTurn(() => this.#sendDue())
    this.#due.add(lane)
  }

  #sendDue(): void {
    const lanes = this.#due
    this.#due = new Set()
    const flights = [...lanes].flatMap((lane) => this.#nextFlight(lane) ?? [])
    // A response waits for its slowest partition. Retries go by partition, so that one can't hold up the others for ever.
    const batchOf = ({ lane, broker }: Flight): NodeId | Lane => (lane.failures === 0 ? broker : lane)
    for (const batch of Map.groupBy(flights, batchOf).values()) {
      for (const request of requestsOf(batch)) void this.#request(request)
    }
  }

  /** Takes the markers that the lane may send now. A lane that keeps some comes back with its next answer or retry. */
  #nextFlight(lane: Lane): Flight | null {
    // A lane that was removed in this turn may be due again.
    if (lane.retry !== null || this.#lanes.get(nameOf(lane)) !== lane) return null
    const broker = this.#leaderOf(lane)
    if (broker === undefined) for (const job of lane.waiting.splice(0)) onMarked(job)
    else if (broker === NO_NODE && lane.waiting.length > 0)
      this.#onFailed(lane, ErrorCode.LEADER_NOT_AVAILABLE)
    else {
      const jobs = takeJobs(lane, this.#roomOf(lane))
      if (jobs.length > 0) {
        const flight = { lane, broker, jobs }
        lane.flights.add(flight)
        lane.inFlight += jobs.length
        this.#inFlight += jobs.length
        return flight
      }
      // All of its markers are held back, and no answer will bring the lane here again.
      if (lane.waiting.length > 0 && lane.inFlight === 0)
        this.#onFailed(lane, ErrorCode.COORDINATOR_NOT_AVAILABLE)
    }
    if (lane.waiting.length === 0 && lane.inFlight === 0 && lane.retry === null)
      this.#lanes.delete(nameOf(lane))
    return null
  }

  #roomOf({ inFlight, failures }: Lane): number {
    const { inFlightMax } = this.#options
    const share = failures > 0 ? 1 : Math.floor(inFlightMax / this.#lanes.size)
    const room = Math.min(share - inFlight, inFlightMax - this.#inFlight, REQUEST_MARKERS_MAX)
    return Math.max(room, inFlight === 0 ? 1 : 0)
  }

  async #request(flights: readonly Flight[]): Promise<void> {
    const { logger, send } = this.#options
    const { broker } = flights[0]!
    let errorCodes = new Map<string, number>()
    try {
      errorCodes = errorCodesOf(await send(broker, requestOf(flights), REQUEST_TIMEOUT_MS))
    } catch (error) {
      // The broker may be down. All of the request's markers are sent again.
      logger.debug({ broker, error }, 'transaction markers got no answer')
    }
    const marked = flights.flatMap((flight) => this.#onAnswer(flight, errorCodes))
    for (const job of marked) onMarked(job)
  }

  /** @returns the jobs that are done with the flight's partition */
  #onAnswer(flight: Flight, errorCodes: ReadonlyMap<string, number>): Job[] {
    const { lane, jobs } = flight
    this.#inFlight -= jobs.length
    if (!land(flight)) return []
    const marked: Job[] = []
    const refused: Job[] = []
    let refusal: number = ErrorCode.NONE
    for (const job of jobs.filter(isWanted)) {
      const key = keyOf(job.markers.producerId, lane.topic, lane.partition)
      const errorCode = errorCodes.get(key) ?? ErrorCode.NETWORK_EXCEPTION
      if (errorCode === ErrorCode.NONE) marked.push(job)
      else if (errorCode === ErrorCode.INVALID_PRODUCER_EPOCH) {
        // Epochs never fall, so no retry could succeed, and the transactional id would be unusable for ever.
        this.#options.logger.warn(
          fieldsOf(job, lane),
          'a marker is left out, because its partition has a newer epoch of the producer',
        )
        marked.push(job)
      } else {
        refused.push(job)
        refusal = errorCode
      }
    }
    // They go to the back, in case the refusal concerns only their transactions.
    lane.waiting.push(...refused)
    if (marked.length > 0) lane.failures = 0
    if (refused.length > 0) this.#onFailed(lane, refusal)
    else this.#schedule(lane)
    return marked
  }

  #onFailed(lane: Lane, errorCode: number): void {
    const { clock, deadlines, logger } = this.#options
    lane.retry ??= deadlines.after(backoffMs(BACKOFF, ++lane.failures), () => {
      lane.retry = null
      // A job keeps its coordinator's state in memory.
      if (!lane.waiting.every(isWanted)) lane.waiting = lane.waiting.filter(isWanted)
      this.#schedule(lane)
    })
    const job = lane.waiting[0]!
    const nowMs = clock.monoMs()
    if (nowMs - job.startMonoMs < WARNING_MS || !this.#logLimiter.admits(nowMs)) return
    logger.warn(
      { ...fieldsOf(job, lane), error: errorInfo(errorCode).name, transactions: lane.waiting.length },
      "a transaction can't end until this partition takes its marker: check the partition's leader and in-sync replicas",
    )
  }
}

function isWanted({ coordinator }: Job): boolean {
  return !coordinator.hasEnded()
}

/**
 * In the older protocol, only the coordinator's epoch shows that a marker is late. A partition forgets that epoch when it
 * drops an ended producer, and the late marker would then end the producer's next transaction.
 */
function isHeldBack({ markers, coordinator }: Job): boolean {
  return markers.transactionVersion < RAISES_EPOCH_SINCE_VERSION && coordinator.mayBeReplaced()
}

/** Takes up to `room` jobs out of the queue. Those that are held back go to its end. */
function takeJobs(lane: Lane, room: number): Job[] {
  const jobs: Job[] = []
  const held: Job[] = []
  let seen = 0
  for (; jobs.length < room && seen < lane.waiting.length; seen++) {
    const job = lane.waiting[seen]!
    if (isWanted(job)) (isHeldBack(job) ? held : jobs).push(job)
  }
  lane.waiting.splice(0, seen)
  for (const job of held) lane.waiting.push(job)
  return jobs
}

function onMarked(job: Job): void {
  job.lacking--
  maybeFinish(job)
}

function maybeFinish(job: Job): void {
  if (job.lacking === 0 && isWanted(job)) job.onWritten()
}

/** Takes the flight out of its lane. @returns false if that has happened before, so that its answer no longer counts */
function land(flight: Flight): boolean {
  if (!flight.lane.flights.delete(flight)) return false
  flight.lane.inFlight -= flight.jobs.length
  return true
}

/** Divides the flights for one broker into requests. */
function requestsOf(flights: readonly Flight[]): Flight[][] {
  const requests: Flight[][] = []
  let count = Infinity
  for (const flight of flights) {
    if (count + flight.jobs.length > REQUEST_MARKERS_MAX) {
      requests.push([])
      count = 0
    }
    requests.at(-1)!.push(flight)
    count += flight.jobs.length
  }
  return requests
}

function requestOf(flights: readonly Flight[]): Request {
  const lanesOf = new Map<Job, Lane[]>()
  for (const { lane, jobs } of flights) {
    for (const job of jobs) if (lanesOf.get(job)?.push(lane) === undefined) lanesOf.set(job, [lane])
  }
  return { markers: [...lanesOf].map(([job, lanes]) => markerOf(job, lanes)) }
}

function markerOf({ markers, coordinator }: Job, lanes: readonly Lane[]): Request['markers'][number] {
  return {
    producerId: markers.producerId as ProducerId,
    producerEpoch: markers.producerEpoch as ProducerEpoch,
    transactionResult: markers.isCommit,
    topics: [...Map.groupBy(lanes, ({ topic }) => topic)].map(([name, ofTopic]) => ({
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

function nameOf({ topic, partition }: Pick<Lane, 'topic' | 'partition'>): string {
  return `${topic}-${partition}`
}

function fieldsOf({ markers }: Job, { topic, partition }: Lane): object {
  return { transactionalId: markers.transactionalId.slice(0, 200), topic, partition }
}
