/**
 * A group member for a library that schedules and commits by its own rules, such as `@millrace/kafkajs`. It hands out each
 * partition's records in slices, and keeps a partition until its slice is completed. It commits only what it is given.
 *
 * Owns: the order in which partitions are served. Must not know: handlers, retries, when to commit.
 */
import { ZERO_UUID } from '@millrace/base'
import { LoopTurn, MillraceError, partitionName } from '@millrace/client'
import type { Cluster, TopicPartition } from '@millrace/client'
import type { ExplicitOffset, MemberIdentity } from '@millrace/member'
import {
  CorruptBatchError,
  GroupMember,
  AssignedPartitions,
  WaitTimeout,
  Reader,
  resolveConsumerOptions,
  resolveGroupOptions,
  UnreadableBatchError,
} from '@millrace/reader'
import type { GroupWork } from '@millrace/reader'
import { PartitionBuffer } from './partition-buffer.ts'
import type { BatchSlice, BufferHost } from './partition-buffer.ts'
import type { SliceListener, SliceMemberOptions } from './slice-options.ts'

/** A slice's last observed progress, and the time of that observation. */
interface LastProgress {
  nextOffset: number
  heartbeatCount: number
  atMs: number
}

/** How long a closing member keeps retrying its final commits. */
const CLOSE_TIMEOUT_MS = 10_000

/** Fetch up to this many slices of a partition at once, memory permitting, to amortize the fixed cost of a fetch. */
const SLICES_PER_FETCH = 4

let nextLane = 1

export class SliceMember {
  /** Tells a loop over records when to await `yieldToEventLoop`. */
  readonly turn: LoopTurn
  readonly #cluster: Cluster
  readonly #listener: SliceListener
  readonly #topicIdOf: SliceMemberOptions['topicIdOf']
  readonly #member: GroupMember
  readonly #held: AssignedPartitions<PartitionBuffer>
  /** The buffers that have batches, in the order in which they are served. */
  readonly #nonEmptyBuffers = new Set<PartitionBuffer>()
  readonly #inProgress = new Map<BatchSlice, LastProgress>()
  /** Whether the last `takeSlice` returned null. If so, fetching continues even if the buffers are full. */
  #isStarved = false
  #mayDeliver = true
  #isClosed = false
  #wake: (() => void) | null = null

  /** @throws ConfigError for invalid options */
  constructor(cluster: Cluster, { consumer, topics, listener, topicIdOf, ...joining }: SliceMemberOptions) {
    const options = resolveConsumerOptions({ ...consumer, bootstrap: [], offsetReset: 'latest' })
    const lane = `slices-${nextLane++}`
    const sliceBytes = Math.min(options.partitionMaxBytes, options.maxBytes)
    const partitionMaxBytes = Math.min(SLICES_PER_FETCH * sliceBytes, options.maxBytes)
    const context = { cluster, options: { ...options, partitionMaxBytes }, lane, spans: null, onClosed() {} }
    const onFetch: SliceListener['onFetch'] = (leader) => listener.onFetch(leader)
    this.turn = new LoopTurn(cluster.env.clock)
    this.#cluster = cluster
    this.#listener = listener
    this.#topicIdOf = topicIdOf
    this.#held = new AssignedPartitions(options.prefetchBytes)
    this.#member = new GroupMember({
      cluster,
      group: resolveGroupOptions(consumer),
      subscription: {
        ...joining,
        topics: [...topics.keys()],
        pattern: null,
        warnsOfSkipIn: (topic) => topics.get(topic) === 'latest',
        commit: 'manual',
      },
      subscribe: { from: 'latest', onRevoked: (partitions) => listener.onRevoked(partitions) },
      waitTimeout: new WaitTimeout(Infinity),
      lane: `${lane}-group`,
      rack: options.rack,
      work: this.#createGroupWork(topics, this.#createBufferHost(sliceBytes)),
      open: (plan) => new Reader({ ...plan, onFetch, shares: 'chunks' }, context),
    })
  }

  get buffers(): Iterable<PartitionBuffer> {
    return this.#held.values()
  }

  get identity(): MemberIdentity {
    return this.#member.driver.status().identity
  }

  /** The longest time for which a running slice has made no progress. Progress is only sampled when this getter is read. */
  get busyMs(): number {
    const nowMs = this.#cluster.env.clock.monoMs()
    let sinceMs = nowMs
    for (const [{ nextOffset, heartbeatCount }, seen] of this.#inProgress) {
      if (nextOffset !== seen.nextOffset || heartbeatCount !== seen.heartbeatCount)
        Object.assign(seen, { nextOffset, heartbeatCount, atMs: nowMs })
      sinceMs = Math.min(sinceMs, seen.atMs)
    }
    return nowMs - sinceMs
  }

  /** Whether every record that the member knows of is finished, except in partitions that the application has paused. */
  get isCaughtUp(): boolean {
    for (const buffer of this.#held.values()) if (buffer.isBehind) return false
    return true
  }

  bufferOf(partition: TopicPartition): PartitionBuffer | undefined {
    return this.#held.get(partitionName(partition))
  }

  /** Whether the partition is being revoked. The rebalance waits until its current slice is completed. */
  isRevoking(buffer: PartitionBuffer): boolean {
    return buffer.isStopped && this.#mayDeliver
  }

  /** Resolves after the first assignment. From then on, partitions that start at the log end miss no new record. */
  join(): Promise<void> {
    return this.#member.reader.connect()
  }

  /** Fetches into the partition buffers until `close`. Rejects on a non-retriable error. */
  async runFetchLoop(): Promise<void> {
    const steps = this.#member.transferBatches(true)
    try {
      while ((await steps.next()).done !== true) {
        this.#listener.onReady()
        while (!this.#isStarved && !this.#isClosed && this.#hasEnoughBuffered()) await this.#waitForChange()
      }
    } catch (error) {
      // Deliver the records before a corrupt batch before throwing, because the application may seek past that batch.
      const isBadBatch = error instanceof CorruptBatchError || error instanceof UnreadableBatchError
      this.#listener.onReady()
      while (isBadBatch && !this.#isClosed && this.#hasUnfinishedRecords(error)) await this.#waitForChange()
      throw error
    }
  }

  /** The next slice of a partition that may run and that `isWanted` accepts; null if there is none. */
  takeSlice(isWanted: (buffer: PartitionBuffer) => boolean): BatchSlice | null {
    for (const buffer of this.#nonEmptyBuffers) {
      if (!buffer.canDeliver || buffer.hasSliceInProgress || !isWanted(buffer)) continue
      this.#isStarved = false
      this.#nonEmptyBuffers.delete(buffer)
      const slice = buffer.takeSlice()
      const atMs = this.#cluster.env.clock.monoMs()
      this.#inProgress.set(slice, { nextOffset: slice.nextOffset, heartbeatCount: 0, atMs })
      return slice
    }
    this.#isStarved = true
    this.#wake?.()
    return null
  }

  completeSlice(slice: BatchSlice): void {
    const { buffer } = slice
    this.#inProgress.delete(slice)
    buffer.completeSlice(slice)
    if (this.#nonEmptyBuffers.delete(buffer)) this.#nonEmptyBuffers.add(buffer)
    if (buffer.isStopped) this.#member.driver.onProgress()
    this.#wake?.()
  }

  /**
   * Yields to the event loop, and then checks the group session. If the process has stalled for longer than the session timeout,
   * `canDeliver` becomes false for all buffers.
   */
  async yieldToEventLoop(): Promise<void> {
    await new Promise<void>((resolve) => this.#cluster.env.timers.endOfTurn(resolve))
    this.#member.driver.beforeDelivery()
    this.turn.begin()
  }

  /**
   * Commits exactly these offsets, except those of a topic that has been recreated since. Concurrent calls are committed in call order.
   * @throws MillraceError `PARTITION_LOST` if the group has rebalanced without this member, or an offset is from a lost partition
   */
  async commit(offsets: readonly Omit<ExplicitOffset, 'topicId'>[]): Promise<void> {
    const cluster = this.#cluster
    for (const each of offsets)
      if (this.bufferOf(each) === undefined && cluster.metadata.topic(each.topic) === undefined)
        await cluster.topic(each.topic, cluster.scope())
    const stale = offsets.find((each) => this.#isOfLostSlice(each))
    if (stale !== undefined)
      throw new MillraceError(
        'PARTITION_LOST',
        `the commit was not stored: this member lost ${partitionName(stale)} during its handler, or the topic was deleted`,
      )
    await this.#member.driver.commitOffsets(
      offsets.map((each) => ({
        ...each,
        topicId: cluster.metadata.topic(each.topic)?.topicId ?? ZERO_UUID,
        readTopicId: this.#topicIdOf?.(each),
      })),
    )
  }

  /** Leaves the group, without waiting for slices that are still in progress. */
  close(): Promise<void> {
    this.#isClosed = true
    this.#wake?.()
    // Use a timeout of 1 ms. With 0, the member would log a timeout warning even if no slice is in progress.
    return this.#member.close(1)
  }

  /** Whether a handler that still runs has got the offset from a partition that this member has lost. */
  #isOfLostSlice(given: Omit<ExplicitOffset, 'topicId'>): boolean {
    for (const { buffer, firstOffset, endOffset } of this.#inProgress.keys()) {
      if (!buffer.isDropped || partitionName(buffer) !== partitionName(given)) continue
      const isBack = this.bufferOf(given)?.topicId === buffer.topicId
      if (!isBack && given.offset >= firstOffset && given.offset <= endOffset) return true
    }
    return false
  }

  #waitForChange(): Promise<void> {
    return new Promise((resolve) => (this.#wake = resolve))
  }

  /**
   * Whether enough is buffered that further batches should stay in the reader's pooled memory for now. If batches wait long in a
   * `PartitionBuffer`, V8 promotes them to its old generation, which causes full garbage collections.
   */
  #hasEnoughBuffered(): boolean {
    if (this.#held.isFull) return true
    for (const buffer of this.#nonEmptyBuffers) if (buffer.hasHalfSliceBuffered) return true
    return false
  }

  #hasUnfinishedRecords(partition: TopicPartition): boolean {
    const buffer = this.bufferOf(partition)
    return buffer !== undefined && (buffer.hasSliceInProgress || !buffer.isEmpty)
  }

  #createBufferHost(sliceBytes: number): BufferHost {
    return {
      sliceBytes,
      seek: (buffer, to) => this.#member.reader.seek(buffer, to),
      setPaused: (buffer, isPaused) =>
        isPaused ? this.#member.reader.pause([buffer]) : this.#member.reader.resume([buffer]),
      onChanged: (buffer) => {
        if (buffer.isEmpty) this.#nonEmptyBuffers.delete(buffer)
        else this.#nonEmptyBuffers.add(buffer)
        this.#wake?.()
      },
    }
  }

  #createGroupWork(topics: SliceMemberOptions['topics'], host: BufferHost): GroupWork<PartitionBuffer> {
    const listener = this.#listener
    return {
      held: this.#held,
      drainMs: CLOSE_TIMEOUT_MS,
      readsFromBeginning: (topic) => topics.get(topic) === 'earliest',
      onPartitionAdded: (start) => listener.onStart(this.#held.add(new PartitionBuffer(start, host))),
      onStep: (mayDeliver) => {
        this.#mayDeliver = mayDeliver
        if (this.#nonEmptyBuffers.size > 0) listener.onReady()
      },
      onPartitionRemoved: (buffer) => listener.onDrop(buffer),
      progress: ({ hasSliceInProgress: isInHand }) => ({ unfinished: [], isInHand }),
      busyMs: () => this.busyMs,
      onRebalance: () => listener.onRebalance(),
      onJoined: (generation) => listener.onJoined(generation),
      onHeartbeat: (identity) => listener.onHeartbeat(identity),
    }
  }
}
