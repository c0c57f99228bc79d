/**
 * A group member for a library that schedules and commits by its own rules, such as `@millrace/kafkajs`. It hands out each
 * partition's records in portions, and keeps a partition until its portion is put down. It commits only what it is given.
 *
 * Owns: the shelves' turns. Must not know: handlers, retries, when to commit.
 */
import { ZERO_UUID } from '@millrace/base'
import { LoopTurn, partitionName } from '@millrace/client'
import type { Cluster, TopicPartition } from '@millrace/client'
import type { GivenOffset, MemberIdentity } from '@millrace/member'
import {
  CorruptBatchError,
  GroupMember,
  HeldPartitions,
  Patience,
  Reader,
  resolveConsumerOptions,
  resolveGroupOptions,
  UnreadableBatchError,
} from '@millrace/reader'
import type { GroupWork } from '@millrace/reader'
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
  readonly #member: GroupMember
  readonly #held: HeldPartitions<PartitionShelf>
  /** The shelves that have batches, in the order of their turns. */
  readonly #filled = new Set<PartitionShelf>()
  readonly #inHand = new Map<Portion, Sighting>()
  /** The last `take` found nothing, so more is read whatever the shelves hold. */
  #isHungry = false
  #mayDeliver = true
  #isClosed = false
  #wake: (() => void) | null = null

  /** @throws ConfigError for options that cannot work */
  constructor(cluster: Cluster, { consumer, topics, listener, ...joining }: PortionMemberOptions) {
    const options = resolveConsumerOptions({ ...consumer, bootstrap: [], offsetReset: 'latest' })
    const lane = `portions-${nextLane++}`
    const portionBytes = Math.min(options.partitionMaxBytes, options.maxBytes)
    const partitionMaxBytes = Math.min(PORTIONS_PER_FETCH * portionBytes, options.maxBytes)
    const context = { cluster, options: { ...options, partitionMaxBytes }, lane, spans: null, onClosed() {} }
    const onFetch: PortionListener['onFetch'] = (leader) => listener.onFetch(leader)
    this.turn = new LoopTurn(cluster.env.clock)
    this.#cluster = cluster
    this.#listener = listener
    this.#held = new HeldPartitions(options.prefetchBytes)
    this.#member = new GroupMember({
      cluster,
      group: resolveGroupOptions(consumer),
      subscription: { ...joining, topics: [...topics.keys()], pattern: null, commit: 'manual' },
      subscribe: { from: 'end', onRevoked: (partitions) => listener.onRevoked(partitions) },
      patience: new Patience(Infinity),
      lane: `${lane}-group`,
      rack: options.rack,
      work: this.#newWork(topics, this.#newHost(portionBytes)),
      open: (plan) => new Reader({ ...plan, onFetch, shares: 'chunks' }, context),
    })
  }

  get shelves(): Iterable<PartitionShelf> {
    return this.#held.values()
  }

  get identity(): MemberIdentity {
    return this.#member.driver.status().identity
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
    for (const shelf of this.#held.values()) if (shelf.isBehind) return false
    return true
  }

  shelfOf(partition: TopicPartition): PartitionShelf | undefined {
    return this.#held.get(partitionName(partition))
  }

  /** Whether a rebalance waits for this partition's portion. */
  isHandingOver(shelf: PartitionShelf): boolean {
    return shelf.isStopped && this.#mayDeliver
  }

  /** Resolves with the first assignment. Partitions that start at their end then miss no later record. */
  join(): Promise<void> {
    return this.#member.reader.connect()
  }

  /** Fills the shelves. Resolves after `close`, and rejects with an error that waiting would not fix. */
  async read(): Promise<void> {
    const steps = this.#member.fill(true)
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
    if (shelf.isStopped) this.#member.driver.onProgress()
    this.#wake?.()
  }

  /** Lets the event loop run. Afterwards, `mayRun` is false if the process has stalled for longer than the session. */
  async nextTurn(): Promise<void> {
    await new Promise<void>((resolve) => this.#cluster.env.timers.endOfTurn(resolve))
    this.#member.driver.onTurn()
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
    await this.#member.driver.commitGiven(
      offsets.map((each) => ({ ...each, topicId: cluster.metadata.topic(each.topic)?.topicId ?? ZERO_UUID })),
    )
  }

  /** Leaves the group, without waiting for portions that are still in hand. */
  close(): Promise<void> {
    this.#isClosed = true
    this.#wake?.()
    // Not 0: the member takes a second step to learn that no portion is in hand, and would warn in the first.
    return this.#member.close(1)
  }

  #change(): Promise<void> {
    return new Promise((resolve) => (this.#wake = resolve))
  }

  /**
   * Whether further batches should stay with the reader. There they lie in memory that is recycled, while batches that wait on
   * a shelf outlive the young generation, and cost full garbage collections.
   */
  #isStocked(): boolean {
    if (this.#held.isFull) return true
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
      seek: (shelf, to) => this.#member.reader.seek(shelf, to),
      setPaused: (shelf, isPaused) =>
        isPaused ? this.#member.reader.pause([shelf]) : this.#member.reader.resume([shelf]),
      onChanged: (shelf) => {
        if (shelf.isEmpty) this.#filled.delete(shelf)
        else this.#filled.add(shelf)
        this.#wake?.()
      },
    }
  }

  #newWork(topics: PortionMemberOptions['topics'], host: ShelfHost): GroupWork<PartitionShelf> {
    const listener = this.#listener
    return {
      held: this.#held,
      drainMs: CLOSE_MS,
      readsFromBeginning: (topic) => topics.get(topic) === 'beginning',
      onStart: (start) => listener.onStart(this.#held.add(new PartitionShelf(start, host))),
      onStep: (mayDeliver) => {
        this.#mayDeliver = mayDeliver
        if (this.#filled.size > 0) listener.onReady()
      },
      onDrop: (shelf) => listener.onDrop(shelf),
      progress: ({ isInHand }) => ({ unfinished: [], isInHand }),
      busyMs: () => this.busyMs,
      onRebalance: () => listener.onRebalance(),
      onJoined: (generation) => listener.onJoined(generation),
      onHeartbeat: (identity) => listener.onHeartbeat(identity),
    }
  }
}
