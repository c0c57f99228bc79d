/**
 * Keeps the prefetch queue filled: looks up where partitions start, fetches from each leader as much as there is room for, and
 * retries failures. In this file, "leader" also covers a preferred read replica.
 *
 * Owns: requests in flight, the memory reserved for their responses, one timer. Must not know: messages, serdes.
 * Invariant: queue and reserved memory together exceed `prefetchBytes` by at most one batch per request in flight.
 */
import type { ClientEnv, Endpoint, TimerId } from '@millrace/base'
import { isolationLevelId } from '@millrace/client'
import type { Cluster } from '@millrace/client'
import type { ResolvedConsumerOptions } from '../consumer-options.ts'
import { oncePerMicrotask } from '../once-per-microtask.ts'
import { ResponseMemory } from './response-memory.ts'
import { currentFetchLimits, fetchTargetOf, firstWithRecords, IDLE_WAIT_MS } from './fetch-request.ts'
import type { FetchTarget } from './fetch-request.ts'
import type { PartitionCursor } from './partition-cursor.ts'
import type { PrefetchQueue } from './prefetch-queue.ts'
import { StartLookups } from './start-lookups.ts'
import type { FetcherOptions } from './fetcher-options.ts'
import { createFetchableSet, FetchCandidates, type FetchableSet } from './fetch-candidates.ts'
import { FetchOutcomes } from './fetch-outcomes.ts'
import { FetchSlot } from './fetch-slot.ts'
import { FetchSlots } from './fetch-slots.ts'

interface LeaderFetch {
  readonly endpoint: Endpoint
  readonly requests: LeaderRequests
  readonly slot: FetchSlot
  /** The partitions that the slot does not hold yet. */
  readonly targets: FetchTarget[]
  /**
   * Marks a fetch that leaves out some of the leader's fetchable partitions. It does not long-poll, because those may need the
   * connection soon.
   */
  readonly isPartial?: boolean
  /** An extra fetch for newly assigned partitions, sent alongside the leader's fetches in flight. */
  readonly isExtra?: true
}

interface LeaderGroup {
  readonly key: string
  readonly fetchable: FetchableSet
  readonly requests: LeaderRequests
}

interface LeaderRequests {
  /** Offset lookups in flight. Fetches will follow them. */
  lookups: number
  /** Fetches in flight. */
  inFlight: number
  hasExtraFetch: boolean
  /** How many fetches in flight use `BRIEF_WAIT_MS`: the extra fetch, and those started while it was in flight. */
  brief: number
  /** Sequence number of the last fetch, counted over all leaders. */
  lastTurn: number
  /** The time since which the leader's responses have had no records. */
  quietSinceMs: number
  /** The time from which the next fetch must name all fetchable partitions, even during a backlog. */
  fullFetchAtMs: number
}

/** Maximum concurrent fetches per leader. The native protocol responds out of order, so a long poll blocks no other fetch. */
const IN_FLIGHT_PER_LEADER = { native: 4, kafka: 1 } as const

/**
 * Caps `maxWaitMs` while newly assigned partitions are fetched in a separate request. The requests then return quickly, and the
 * next fetch can cover all of the leader's partitions together.
 */
const BRIEF_WAIT_MS = 25

/**
 * A fetch costs time for each of its partitions, even if it brings no records. Apache Kafka reads them all even in a fetch session.
 * So, unless it has a session with Millrace, a reader with more partitions than this at one leader works off a backlog with requests for at most this many of them.
 */
const BACKLOG_PARTITIONS_MAX = 256
/** During such a backlog, the pause between two requests for all partitions lasts this long for each partition. */
const FULL_FETCH_PAUSE_MS = { min: 0.2, max: 1 }

/**
 * Refresh the metadata if a leader has returned no records for this long. A leader that is cut off from the cluster doesn't know
 * that it was replaced, and keeps sending empty responses.
 */
const QUIET_LEADER_REFRESH_MS = 5000
/** An idle fetch reserves little memory, so that it holds up no other. A broker sends the first batch whatever its size. */
const IDLE_RESPONSE_BYTES_MAX = 64 * 1024
/** Give up early on an unresponsive follower: no election will replace it, and the leader has the same records. */
const FOLLOWER_TIMEOUT_MS = 5000

export class Fetcher {
  readonly #env: ClientEnv
  readonly #cluster: Cluster
  readonly #options: ResolvedConsumerOptions
  readonly #queue: PrefetchQueue
  readonly #lane: string
  readonly #candidates: FetchCandidates
  readonly #slots: FetchSlots
  readonly #onArrival: () => void
  readonly #policy: Pick<FetcherOptions, 'source' | 'onFetch' | 'discoverPartitions' | 'onStartFound'>
  readonly #outcomes: FetchOutcomes
  readonly #startLookups: StartLookups
  readonly #stopping = new AbortController()
  /** Leaders with partitions to fetch now or soon, or with requests in flight, by address. */
  readonly #leaders = new Map<string, LeaderRequests>()
  readonly #topicsToRefresh = new Set<string>()
  #reservedBytes = 0
  #fetchSequence = 0
  /** The time at which metadata was last refreshed because a leader had returned no records for `QUIET_LEADER_REFRESH_MS`. */
  #quietRefreshAtMs = -Infinity
  #isActive = false
  #timer: TimerId | null = null
  #timerAtMs = Infinity

  constructor(given: FetcherOptions) {
    const { cluster, options, queue, lane, onArrival, ...policy } = given
    this.#outcomes = new FetchOutcomes(given, (topics) => this.#refreshMetadata(topics))
    this.#policy = policy
    this.#env = cluster.env
    this.#cluster = cluster
    this.#options = options
    this.#queue = queue
    this.#lane = lane
    this.#candidates = new FetchCandidates(given, this.#outcomes)
    this.#slots = new FetchSlots(options)
    this.#onArrival = onArrival
    this.#startLookups = new StartLookups({
      cluster,
      isolationLevel: options.isolationLevel,
      giveUpMs: policy.giveUpMs,
      signal: this.#stopping.signal,
      onFound: (cursor, isBeyondEnd) => this.#outcomes.onStartFound(cursor, isBeyondEnd),
      onAnswered: (cursor) => void this.#outcomes.learnTopicId(cursor),
      onFailed: (cursor, error, askedAtMs) => this.#outcomes.onLookupFailed(cursor, error, askedAtMs),
      onUnavailable: (cursor, error, askedAtMs) => this.#outcomes.retryLookup(cursor, error, askedAtMs),
    })
  }

  get isActive(): boolean {
    return this.#isActive
  }

  /** Starts prefetching, as far ahead as memory allows. Called when the application iterates. */
  resume(): void {
    if (this.#isActive || this.#stopping.signal.aborted) return
    this.#isActive = true
    this.sendFetches()
  }

  /** Stops sending new requests. Called when the application is no longer iterating. */
  suspend(): void {
    this.#isActive = false
    this.#maybeDisconnect()
  }

  /** Stops at once. @returns resolves when the brokers have been told to free the fetch sessions; never rejects */
  stop(): Promise<void> {
    this.#isActive = false
    this.#stopping.abort()
    if (this.#timer !== null) this.#env.timers.cancel(this.#timer)
    this.#cluster.closeLane(this.#lane)
    return this.#slots.closeSessions(this.#cluster)
  }

  /** Resolves pending seeks and starts to offsets even while the application isn't iterating, so that a group can commit them. */
  resolveSeekOffsets(): void {
    if (!this.#stopping.signal.aborted)
      this.#lookUpStartOffsets(this.#candidates.listLookups(this.#env.clock.monoMs()))
  }

  /** Schedules another fetch of a batch that arrived corrupt. @returns false if the retries have timed out */
  retryCorruptBatch(cursor: PartitionCursor): boolean {
    return this.#outcomes.retryCorruptBatch(cursor)
  }

  /** Sends all offset lookups and fetches that can be sent now. */
  sendFetches(): void {
    if (!this.#isActive) return
    const nowMs = this.#env.clock.monoMs()
    this.#cluster.refreshIfStale()
    this.#policy.discoverPartitions()
    for (const group of this.#listLeaderGroups(nowMs))
      this.#maybeFetch(group, this.#responseBytesMax(), nowMs)
    this.#armTimer(nowMs)
  }

  /** If a backlog fills the queue, gives the remaining memory to the partitions that have no records in the queue. */
  fetchStarvedPartitions(): void {
    if (!this.#isActive || this.#responseBytesMax() > 0) return
    const nowMs = this.#env.clock.monoMs()
    this.#slots.releaseIdle()
    const groups = this.#listLeaderGroups(nowMs)
    for (const group of groups) {
      const starved = [...group.fetchable.cursors].filter((cursor) => cursor.fetchOffset === cursor.position)
      const room = this.#options.prefetchBytes - this.#queue.bytes - this.#reservedBytes
      if (starved.length === 0 || room < 0) continue
      // A limit of 1 byte is enough, because a broker sends the first batch whatever its size.
      const maxBytes = Math.max(1, Math.floor(room / groups.length))
      if (this.#hasFreeSlot(group.requests))
        this.#startFetch(this.#createFetch(group, starved, { isPartial: true }), maxBytes)
    }
    this.#armTimer(nowMs)
  }

  /* ------------------------------------------------ where to start */

  #lookUpStartOffsets(open: readonly PartitionCursor[]): void {
    if (open.length === 0) return
    for (const { key, cursors } of this.#startLookups.split(open))
      void this.#resolveStartOffsets(cursors, this.#getOrCreateLeaderRequests(key))
  }

  async #resolveStartOffsets(cursors: readonly PartitionCursor[], requests: LeaderRequests): Promise<void> {
    requests.lookups++
    try {
      await this.#startLookups.resolve(cursors)
    } finally {
      requests.lookups--
    }
    this.#onArrival()
    if (cursors.some(({ startsNearEnd, position }) => startsNearEnd && position >= 0))
      this.#policy.onStartFound()
    // If a partition was stopped or paused during the lookup, its result may have been discarded as obsolete. So look up the
    // offsets that are still unresolved.
    if (this.#policy.source !== undefined && cursors.some(isCommittedOnceFound)) this.resolveSeekOffsets()
    this.sendFetches()
  }

  /* ------------------------------------------------ fetching */

  /** Starts the offset lookups that are due, and returns the leaders that have partitions to fetch. */
  #listLeaderGroups(nowMs: number): LeaderGroup[] {
    const { byBroker } = this.#candidates
    this.#slots.consolidate(nowMs)
    this.#lookUpStartOffsets(this.#candidates.update(nowMs))
    const waiting = this.#slots.listWaiting()
    const groups = []
    for (const [key, fetchable] of byBroker)
      if (fetchable.cursors.size > 0 && !waiting.has(key))
        groups.push({ key, fetchable, requests: this.#getOrCreateLeaderRequests(key) })
    for (const [key, endpoint] of waiting) {
      const fetchable = byBroker.get(key) ?? createFetchableSet(endpoint)
      groups.push({ key, fetchable, requests: this.#getOrCreateLeaderRequests(key) })
    }
    for (const [key, { lookups, inFlight }] of this.#leaders) {
      if (lookups + inFlight === 0 && !byBroker.has(key) && !waiting.has(key)) this.#leaders.delete(key)
    }
    // Order the leaders by least recent fetch, so that none starves when memory is short.
    return groups.sort((one, other) => one.requests.lastTurn - other.requests.lastTurn)
  }

  #getOrCreateLeaderRequests(leader: string): LeaderRequests {
    let requests = this.#leaders.get(leader)
    if (requests === undefined)
      this.#leaders.set(leader, (requests = createLeaderRequests(this.#env.clock.monoMs())))
    return requests
  }

  #hasFreeSlot(requests: LeaderRequests): boolean {
    return countOrdinaryFetches(requests) < IN_FLIGHT_PER_LEADER[this.#cluster.wire ?? 'kafka']
  }

  #maybeFetch(group: LeaderGroup, maxBytes: number, nowMs: number): void {
    const { requests, fetchable } = group
    if (!this.#hasFreeSlot(requests) || maxBytes === 0) return this.#maybeFetchExtra(group, maxBytes)
    const { cursors, behind } = fetchable
    const slot = this.#slots.next(group.key, fetchable.endpoint)
    const isFullFetchCheap =
      cursors.size + slot.cursorCount <= BACKLOG_PARTITIONS_MAX ||
      (slot.sessionSize > 0 && this.#cluster.wire === 'native')
    const isPartial = !isFullFetchCheap && behind.size > 0 && nowMs < requests.fullFetchAtMs
    const chosen = []
    for (const cursor of isPartial ? behind : cursors)
      if (chosen.push(cursor) === BACKLOG_PARTITIONS_MAX && isPartial) break
    this.#startFetch(this.#createFetch(group, chosen, isPartial ? { isPartial } : { slot }), maxBytes)
  }

  /** Fetches newly assigned partitions now, because fetches in flight may hold the connection or memory for `maxWaitMs`. */
  #maybeFetchExtra(group: LeaderGroup, maxBytes: number): void {
    const { newcomers } = group.fetchable
    const room = this.#options.prefetchBytes - this.#queue.bytes - this.#reservedBytes
    if (newcomers.size === 0 || group.requests.brief > 0 || room < 0) return
    // Send an extra fetch only while an ordinary one is in flight. Otherwise extra fetches could keep the memory reserved
    // forever, and starve the other partitions.
    if (![...this.#leaders.values()].some((requests) => countOrdinaryFetches(requests) > 0)) return
    group.requests.hasExtraFetch = true
    this.#startFetch(
      this.#createFetch(group, [...newcomers], { isExtra: true }),
      Math.max(1, Math.floor(maxBytes / 2)),
    )
  }

  #createFetch(
    { fetchable, requests }: LeaderGroup,
    cursors: readonly PartitionCursor[],
    kind: Partial<Pick<LeaderFetch, 'isPartial' | 'isExtra' | 'slot'>>,
  ): LeaderFetch {
    const nowMs = this.#env.clock.monoMs()
    for (const cursor of cursors) {
      this.#candidates.take(cursor)
      cursor.onRetry(nowMs)
      if (!kind.isExtra) cursor.isNewcomer = false
    }
    const targets = cursors.map((cursor) => fetchTargetOf(cursor, this.#cluster.metadata))
    const slot = kind.slot ?? new FetchSlot(this.#options, false)
    return { endpoint: fetchable.endpoint, requests, targets, ...kind, slot }
  }

  /** Whether a fetch may wait for `IDLE_WAIT_MS`. The leader's last free slot never does, so seeks and new partitions get one soon. */
  #isIdle({ requests, targets }: LeaderFetch): boolean {
    return (
      this.#options.isBackground &&
      this.#cluster.wire === 'native' &&
      countOrdinaryFetches(requests) < IN_FLIGHT_PER_LEADER.native - 1 &&
      this.#env.clock.monoMs() - requests.quietSinceMs >= IDLE_WAIT_MS &&
      targets.every(({ cursor }) => cursor.fetchOffset === cursor.readableEnd)
    )
  }

  #startFetch(group: LeaderFetch, allowedBytes: number): void {
    const { requests, slot, targets, isPartial, isExtra } = group
    const isIdle = this.#isIdle(group)
    const maxBytes = isIdle ? Math.min(allowedBytes, IDLE_RESPONSE_BYTES_MAX) : allowedBytes
    const isBrief = requests.hasExtraFetch
    const waitMsMax = isPartial ? 0 : isBrief ? BRIEF_WAIT_MS : Infinity
    if (isBrief) requests.brief++
    requests.inFlight++
    const turn = ++this.#fetchSequence
    // Leaders take turns to be fetched from. An extra fetch covers only newly assigned partitions, so it does not count as this
    // leader's turn.
    if (!isExtra) requests.lastTurn = turn
    // A broker fills a response in request order. Partitions take turns at being first, so that none starves.
    targets.sort((one, other) => one.cursor.lastTurn - other.cursor.lastTurn)
    if (targets.length > 0) targets[0]!.cursor.lastTurn = turn
    const sentAtMs = this.#env.clock.monoMs()
    slot.begin(targets, sentAtMs)
    const { cursorCount } = slot
    this.#reservedBytes += maxBytes
    void this.#fetch(group, maxBytes, waitMsMax, isIdle).finally(() => {
      slot.end()
      requests.inFlight--
      if (!isPartial && cursorCount > BACKLOG_PARTITIONS_MAX)
        requests.fullFetchAtMs = nextFullFetchAtMs(cursorCount, sentAtMs, this.#env.clock.monoMs())
      if (isBrief) requests.brief--
      if (isExtra) requests.hasExtraFetch = false
      this.#reservedBytes -= maxBytes
      this.#maybeDisconnect()
      this.sendFetches()
      if (isExtra && ![...this.#leaders.values()].some(({ hasExtraFetch }) => hasExtraFetch))
        this.#cluster.closeLane(this.#extraLane)
    })
  }

  get #extraLane(): string {
    return `${this.#lane}-aside`
  }

  /** An idle reader holds no connections, because the application may neither iterate again nor close it. */
  #maybeDisconnect(): void {
    if (!this.#isActive && this.#reservedBytes === 0) this.#cluster.closeLane(this.#lane)
  }

  /**
   * The size limit for the next fetch response. Returns 0 if too little prefetch memory is free. The fetch then waits for more,
   * because a small response has the same overhead as a large one.
   */
  #responseBytesMax(): number {
    const { maxBytes, partitionMaxBytes, prefetchBytes } = this.#options
    // Split the memory evenly: one share for each leader, and one for the records being delivered. Each leader needs its own
    // share, because a long poll keeps its memory reserved.
    const share = Math.max(1, Math.floor(prefetchBytes / (this.#leaders.size + 1)))
    const largest = Math.min(maxBytes, share)
    const room = prefetchBytes - this.#queue.bytes - this.#reservedBytes
    return room < Math.min(partitionMaxBytes, largest) ? 0 : Math.min(largest, room)
  }

  /** Never rejects: failures are recorded in the cursors. */
  async #fetch(
    { endpoint, requests, slot, targets, isPartial, isExtra }: LeaderFetch,
    maxBytes: number,
    waitMsMax: number,
    isIdle: boolean,
  ): Promise<void> {
    const { metadata, options } = this.#cluster
    const { signal } = this.#stopping
    const memory = new ResponseMemory()
    try {
      const lane = isExtra && this.#cluster.wire !== 'native' ? this.#extraLane : this.#lane
      const trafficClass = this.#options.isBackground ? 'fetch' : undefined
      const link = await this.#cluster.link(endpoint, { lane, trafficClass, signal })
      const wanted = isIdle
        ? { ...this.#options, maxWaitMs: Math.max(this.#options.maxWaitMs, IDLE_WAIT_MS) }
        : this.#options
      const { maxWaitMs, minBytes, isolationLevel, rack } = currentFetchLimits(
        wanted,
        slot,
        this.#candidates.maybeBlocked,
        this.#env.clock.monoMs(),
      )
      const { version, fields } = slot.buildRequest(link, metadata)
      const body = {
        maxWaitMs: Math.min(maxWaitMs, waitMsMax),
        minBytes,
        maxBytes,
        isolationLevel: isolationLevelId(isolationLevel),
        rackId: rack,
        ...fields,
      }
      const responseTimeoutMs = Math.min(
        options.requestTimeoutMs,
        slot.isAtFollower ? FOLLOWER_TIMEOUT_MS : Infinity,
      )
      const timeoutMs = responseTimeoutMs + wanted.maxWaitMs
      const limits = { timeoutMs, signal, onPooled: memory.onPooled, version }
      const onAnswered = this.#policy.onFetch?.(slot.leader)
      const response = await link.request('Fetch', body, limits)
      const result = slot.onResponse(response, this.#env.clock.monoMs())
      const hasRecords = firstWithRecords(result) !== undefined
      onAnswered?.(hasRecords)
      this.#outcomes.onResponse(response, result, memory)
      this.#maybeRefreshQuietLeader(requests, hasRecords)
      // A backlog may not be ready, as in tiered storage. Partial fetches don't wait, so repeating them would be a busy loop.
      if (isPartial && !hasRecords && targets.every(isBehind)) requests.fullFetchAtMs = -Infinity
    } catch (error) {
      const failed = slot.onFailure()
      if (!signal.aborted) this.#outcomes.onFetchFailed(failed, error as Error)
    } finally {
      memory.release()
    }
  }

  /** Refreshes metadata after a long time without records: the leader may have been replaced without knowing it. */
  #maybeRefreshQuietLeader(requests: LeaderRequests, hasRecords: boolean): void {
    const nowMs = this.#env.clock.monoMs()
    if (hasRecords) requests.quietSinceMs = nowMs
    if (nowMs - Math.max(requests.quietSinceMs, this.#quietRefreshAtMs) < QUIET_LEADER_REFRESH_MS) return
    this.#quietRefreshAtMs = nowMs
    this.#cluster.doubtLastAnswer()
    this.#refreshMetadata()
  }

  /** Refreshes metadata and then fetches, because waiting partitions may have a new leader. */
  #refreshMetadata(topics: readonly string[] = []): void {
    for (const topic of topics) this.#topicsToRefresh.add(topic)
    this.#scheduleRefresh()
  }

  /** One response can have an error for each of thousands of partitions, so they share a refresh. */
  readonly #scheduleRefresh = oncePerMicrotask(() => {
    void this.#cluster.refreshSoon([...this.#topicsToRefresh]).then(() => this.sendFetches())
    this.#topicsToRefresh.clear()
  })

  #armTimer(nowMs: number): void {
    const atMs = this.#candidates.nextRetryAtMs
    if (atMs === this.#timerAtMs) return
    if (this.#timer !== null) this.#env.timers.cancel(this.#timer)
    this.#timer = null
    this.#timerAtMs = atMs
    if (atMs === Infinity) return
    this.#timer = this.#env.timers.after(atMs - nowMs, () => {
      this.#timer = null
      this.#timerAtMs = Infinity
      this.sendFetches()
    })
  }
}

function isCommittedOnceFound({ seekCount, startsNearEnd }: PartitionCursor): boolean {
  return seekCount > 0 || startsNearEnd
}

/** Within its limits, the pause is ten times the request's duration, so that a slow client or broker spends little time on them. */
function nextFullFetchAtMs(partitionCount: number, sentAtMs: number, nowMs: number): number {
  const { min, max } = FULL_FETCH_PAUSE_MS
  return nowMs + Math.min(max * partitionCount, Math.max(min * partitionCount, 10 * (nowMs - sentAtMs)))
}

function isBehind({ cursor }: FetchTarget): boolean {
  return cursor.fetchOffset < cursor.readableEnd
}

function countOrdinaryFetches({ inFlight, hasExtraFetch }: LeaderRequests): number {
  return inFlight - Number(hasExtraFetch)
}

function createLeaderRequests(nowMs: number): LeaderRequests {
  return {
    lookups: 0,
    inFlight: 0,
    hasExtraFetch: false,
    brief: 0,
    lastTurn: 0,
    quietSinceMs: nowMs,
    fullFetchAtMs: -Infinity,
  }
}
