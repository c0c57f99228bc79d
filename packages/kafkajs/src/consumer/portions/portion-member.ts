/**
 * A group member for a library that schedules and commits by its own rules, such as `@millrace/kafkajs`. It hands out each
 * partition's records in portions, and keeps a partition until its portion is put down. It commits only what it is given.
 *
 * Owns: the shelves, and the memory limit of all of them. Must not know: handlers, retries, when to commit.
 */
import { ZERO_UUID } from '@millrace/base'
import { LoopTurn, partitionName, rawTopic } from '@millrace/client'
import type { Cluster, TopicPartition } from '@millrace/client'
import type { GivenOffset, MemberIdentity } from '@millrace/member'
import {
  CorruptBatchError,
  MemberDriver,
  Patience,
  Reader,
  resolveConsumerOptions,
  resolveGroupOptions,
  UnreadableBatchError,
} from '@millrace/reader'
import type { GroupWork, PartitionCursor, WorkStart } from '@millrace/reader'
import { PartitionShelf } from './partition-shelf.ts'
import type { Portion, ShelfHost } from './partition-shelf.ts'
import type { PortionListener, PortionMemberOptions } from './portion-options.ts'

/** When a portion in hand was last seen to move. */
interface Sighting {
  nextOffset: number
  beats: number
  atMs: number
}

/** How long a closing member tries its last commits. */
const CLOSE_MS = 10_000

/** Each fetch has a fixed cost, so it brings up to this many portions of a partition if the memory allows it. */
const PORTIONS_PER_FETCH = 4

let nextLane = 1

export class PortionMember {
  /** Tells a loop over records when to await `nextTurn`. */
  readonly turn: LoopTurn
  readonly #cluster: Cluster
  readonly #listener: PortionListener
  readonly #driver: MemberDriver
  readonly #reader: Reader<unknown, unknown>
  readonly #host: ShelfHost
  readonly #bytesMax: number
  readonly #shelves = new Map<string, PartitionShelf>()
  /** The shelves that have batches, in the order of their turns. */
  readonly #filled = new Set<PartitionShelf>()
  readonly #inHand = new Map<Portion, Sighting>()
  #unpackedBytes = 0
  /** The last `take` found nothing, so more is read whatever the shelves hold. */
  #isHungry = false
  #mayDeliver = true
  #isClosed = false
  #wake: (() => void) | null = null

  /** @throws ConfigError for options that cannot work */
  constructor(cluster: Cluster, { consumer, topics, listener, ...joining }: PortionMemberOptions) {
    const options = resolveConsumerOptions({ ...consumer, bootstrap: [], offsetReset: 'latest' })
    const patience = new Patience(Infinity)
    const lane = `portions-${nextLane++}`
    const rack = options.rack === '' ? null : options.rack
    this.turn = new LoopTurn(cluster.env.clock)
    this.#cluster = cluster
    this.#listener = listener
    this.#bytesMax = options.prefetchBytes
    this.#host = this.#newHost(Math.min(options.partitionMaxBytes, options.maxBytes))
    this.#driver = new MemberDriver({
      cluster,
      group: resolveGroupOptions(consumer),
      subscription: { ...joining, topics: [...topics.keys()], pattern: null, commit: 'manual', rack },
      subscribe: { from: 'end', onRevoked: (partitions) => listener.onRevoked(partitions) },
      patience,
      lane: `${lane}-group`,
      work: this.#newWork(topics),
    })
    const plan = { ...rawTopic(''), cursors: [], wholeTopics: null, waitsForTopics: true, patience }
    const onFetch: PortionListener['onFetch'] = (leader) => listener.onFetch(leader)
    const partitionMaxBytes = Math.min(PORTIONS_PER_FETCH * this.#host.portionBytes, options.maxBytes)
    this.#reader = new Reader<unknown, unknown>(
      {
        ...plan,
        unfinished: undefined,
        signal: undefined,
        source: this.#driver,
        onFetch,
        sharesAnswers: true,
      },
      { cluster, options: { ...options, partitionMaxBytes }, lane, spans: null, onClosed: () => undefined },
    )
  }

  get shelves(): Iterable<PartitionShelf> {
    return this.#shelves.values()
  }

  get identity(): MemberIdentity {
    return this.#driver.status().identity
  }

  /** How long the slowest portion in hand has shown no sign of life. It is only as precise as the interval between calls. */
  get busyMs(): number {
    const nowMs = this.#cluster.env.clock.monoMs()
    let sinceMs = nowMs
    for (const [{ nextOffset, beats }, seen] of this.#inHand) {
      if (nextOffset !== seen.nextOffset || beats !== seen.beats)
        Object.assign(seen, { nextOffset, beats, atMs: nowMs })
      sinceMs = Math.min(sinceMs, seen.atMs)
    }
    return nowMs - sinceMs
  }

  /** Whether every record that the member knows of is finished, except in partitions that the application has paused. */
  get isCaughtUp(): boolean {
    for (const shelf of this.#shelves.values()) if (shelf.isBehind) return false
    return true
  }

  shelfOf(partition: TopicPartition): PartitionShelf | undefined {
    return this.#shelves.get(partitionName(partition))
  }

  /** Whether a rebalance waits for this partition's portion. */
  isHandingOver(shelf: PartitionShelf): boolean {
    return shelf.isStopped && this.#mayDeliver
  }

  /** Resolves with the first assignment. Partitions that start at their end then miss no later record. */
  join(): Promise<void> {
    return this.#reader.connect()
  }

  /** Fills the shelves. Resolves after `close`, and rejects with an error that waiting would not fix. */
  async read(): Promise<void> {
    const steps = Reader.handBatches(this.#reader, (batch) => this.shelfOf(batch.cursor)!.add(batch), true)
    try {
      while ((await steps.next()).done !== true) {
        this.#listener.onReady()
        while (!this.#isHungry && !this.#isClosed && this.#isStocked()) await this.#change()
      }
    } catch (error) {
      // The records before a broken batch come first, because the application may seek past that batch.
      const isBroken = error instanceof CorruptBatchError || error instanceof UnreadableBatchError
      this.#listener.onReady()
      while (isBroken && !this.#isClosed && this.#hasWork(error)) await this.#change()
      throw error
    }
  }

  /** The next portion of a partition that may run and that `isWanted` accepts; null if there is none. */
  take(isWanted: (shelf: PartitionShelf) => boolean): Portion | null {
    for (const shelf of this.#filled) {
      if (!shelf.mayRun || shelf.isInHand || !isWanted(shelf)) continue
      this.#isHungry = false
      this.#filled.delete(shelf)
      const portion = shelf.take()
      const atMs = this.#cluster.env.clock.monoMs()
      this.#inHand.set(portion, { nextOffset: portion.nextOffset, beats: 0, atMs })
      return portion
    }
    this.#isHungry = true
    this.#wake?.()
    return null
  }

  putDown(portion: Portion): void {
    const { shelf } = portion
    this.#inHand.delete(portion)
    shelf.putDown(portion)
    if (this.#filled.delete(shelf)) this.#filled.add(shelf)
    if (shelf.isStopped) this.#driver.onProgress()
    this.#wake?.()
  }

  /** Lets the event loop run. Afterwards, `mayRun` is false if the process has stalled for longer than the session. */
  async nextTurn(): Promise<void> {
    await new Promise<void>((resolve) => this.#cluster.env.timers.endOfTurn(resolve))
    this.#driver.onTurn()
    this.turn.begin()
  }

  /**
   * Stores these offsets as they are, in the order of the calls.
   * @throws MillraceError `PARTITION_LOST` if the group has gone on without this member
   */
  async commit(offsets: readonly Omit<GivenOffset, 'topicId'>[]): Promise<void> {
    const cluster = this.#cluster
    for (const each of offsets)
      if (this.shelfOf(each) === undefined && cluster.metadata.topic(each.topic) === undefined)
        await cluster.topic(each.topic, cluster.scope())
    await this.#driver.commitGiven(
      offsets.map((each) => ({ ...each, topicId: cluster.metadata.topic(each.topic)?.topicId ?? ZERO_UUID })),
    )
  }

  /** Leaves the group, without waiting for portions that are still in hand. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#wake?.()
    try {
      // Not 0: the member takes a second step to learn that no portion is in hand, and would warn in the first.
      await this.#driver.close(1)
    } finally {
      await this.#reader.close()
    }
  }

  #change(): Promise<void> {
    return new Promise((resolve) => (this.#wake = resolve))
  }

  /**
   * Whether further batches should stay with the reader. There they lie in memory that is recycled, while batches that wait on
   * a shelf outlive the young generation, and cost full garbage collections.
   */
  #isStocked(): boolean {
    if (this.#unpackedBytes >= this.#bytesMax) return true
    for (const shelf of this.#filled) if (shelf.isHalfFull) return true
    return false
  }

  #hasWork(partition: TopicPartition): boolean {
    const shelf = this.shelfOf(partition)
    return shelf !== undefined && (shelf.isInHand || !shelf.isEmpty)
  }

  #newHost(portionBytes: number): ShelfHost {
    return {
      portionBytes,
      // With more than its share, one partition's backlog would keep the others waiting for longer.
      fetchBytes: () => Math.max(portionBytes, Math.floor(this.#bytesMax / Math.max(1, this.#shelves.size))),
      seek: (shelf, to) => this.#reader.seek(shelf, to),
      setPaused: (shelf, isPaused) => (isPaused ? this.#reader.pause([shelf]) : this.#reader.resume([shelf])),
      fetchMore: () => this.#driver.fetchMore(),
      nowMs: () => this.#cluster.env.clock.monoMs(),
      onChanged: (shelf, unpackedBytes) => {
        this.#unpackedBytes += unpackedBytes
        if (shelf.isEmpty) this.#filled.delete(shelf)
        else this.#filled.add(shelf)
        if (unpackedBytes < 0) this.#wake?.()
      },
    }
  }

  #newWork(topics: PortionMemberOptions['topics']): GroupWork {
    const listener = this.#listener
    return {
      drainMs: CLOSE_MS,
      readsFromBeginning: (topic) => topics.get(topic) === 'beginning',
      onStart: (cursor, start) => this.#onStart(cursor, start),
      onStep: (mayDeliver) => {
        this.#mayDeliver = mayDeliver
        if (this.#filled.size > 0) listener.onReady()
      },
      onDrop: (cursor) => {
        const shelf = this.shelfOf(cursor)!
        this.#shelves.delete(partitionName(cursor))
        listener.onDrop(shelf)
        shelf.drop()
      },
      progress: (cursor) => ({ unfinished: [], isInHand: this.shelfOf(cursor)!.isInHand }),
      busyMs: () => this.busyMs,
      onRebalance: () => listener.onRebalance(),
      onJoined: (generation) => listener.onJoined(generation),
      onHeartbeat: (identity) => listener.onHeartbeat(identity),
    }
  }

  #onStart(cursor: PartitionCursor, start: WorkStart): void {
    const shelf = new PartitionShelf(cursor, start, this.#host)
    this.#shelves.set(partitionName(cursor), shelf)
    this.#listener.onStart(shelf)
  }
}
