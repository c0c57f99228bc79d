// @module-tag volume
/** A reader that is used at random, against brokers that fail at random: each record once and in order, from wherever. */
import { seededRng } from '@millrace/base'
import type { Rng } from '@millrace/base'
import { OffsetOutOfRangeError } from '@millrace/consumer-client'
import type { Message, MessageBatch, Reader } from '@millrace/consumer-client'
import { ErrorCode, NATIVE_WIRE_VERSION } from '@millrace/protocol'
import { expect, it } from 'vitest'
import { runs } from '../../../test/rig/volume.ts'
import { forSeeds } from '../../base/test/for-seeds.ts'
import type { FakeCluster } from '../../client/test/fake/fake-cluster.ts'
import { batchOf, readerRig } from './reader-rig.ts'

const SEEDS = runs(60, 6)
const STEPS = 120
const PARTITIONS = 4
const BROKERS = 3

type Raw = Buffer | null

/** What the application knows, and what must come next of each partition. */
class Application {
  readonly #cluster: FakeCluster
  readonly #rng: Rng
  readonly #reader: Reader<Raw, Raw>
  /** Offset that must be delivered next; null: wherever the end was. */
  readonly #next: (number | null)[] = Array.from({ length: PARTITIONS }, () => 0)
  readonly #paused = new Set<number>()
  /** Where each partition has ever begun: what lies before may be skipped. */
  readonly #starts = Array.from({ length: PARTITIONS }, () => new Set([0]))
  #messages: AsyncIterableIterator<Message<Raw, Raw>> | null = null
  #batches: AsyncIterableIterator<MessageBatch<Raw, Raw>> | null = null
  #isWaiting = false
  #unread: { partition: number; from: number; to: number } | null = null
  readonly #mayRepeat = new Set<string>()
  readonly problems: string[] = []

  constructor(cluster: FakeCluster, rng: Rng, reader: Reader<Raw, Raw>) {
    this.#cluster = cluster
    this.#rng = rng
    this.#reader = reader
  }

  get isAtEnd(): boolean {
    return this.#next.every((_, partition) => this.#reader.position(partition) === this.#end(partition))
  }

  get state(): string {
    return this.#next
      .map((_, partition) => `${partition}: ${this.#reader.position(partition)} of ${this.#end(partition)}`)
      .join(', ')
  }

  ask(): void {
    if (this.#isWaiting) return
    this.#isWaiting = true
    const asked =
      this.#batches === null && (this.#messages !== null || this.#rng.below(2) === 0)
        ? (this.#messages ??= this.#reader.messages()).next().then(({ done, value }) => {
            if (done !== true) this.#onMessage(value)
          })
        : (this.#batches ??= this.#reader.batches()).next().then(({ done, value }) => {
            if (done === true) return
            const all = this.#rng.below(3) > 0
            for (const message of value) {
              const isRepeat = this.#onMessage(message)
              if (!all && this.#rng.below(3) === 0) {
                // It is finished when the loop asks for the next. If the loop is left instead, its rest comes again.
                this.#unread = { partition: value.partition, from: message.offset + 1, to: value.endOffset }
                if (!isRepeat) this.#next[value.partition] = value.endOffset
                break
              }
            }
          })
    asked
      .catch((error: unknown) => {
        this.#messages = this.#batches = null
        if (!(error instanceof OffsetOutOfRangeError)) return void this.problems.push(String(error))
        const { partition, offset } = error
        if (offset >= this.#start(partition) && offset <= this.#end(partition))
          this.problems.push(String(error))
        this.#reader.seek(partition, 'earliest')
      })
      .finally(() => (this.#isWaiting = false))
  }

  /** Retention, or DeleteRecords. */
  deleteRecords(): void {
    const partition = this.#rng.below(PARTITIONS)
    const start = this.#start(partition)
    const moved = start + this.#rng.below(this.#end(partition) - start + 1)
    this.#cluster.partition('flights', partition).logStartOffset = moved
    this.#starts[partition]!.add(moved)
  }

  leave(): void {
    const { partition, from, to } = this.#unread ?? { partition: 0, from: 0, to: 0 }
    for (let offset = from; offset < to; offset++) this.#mayRepeat.add(`${partition} ${offset}`)
    this.#unread = null
    void this.#messages?.return!()
    void this.#batches?.return!()
    this.#messages = this.#batches = null
  }

  seek(): void {
    const partition = this.#rng.below(PARTITIONS)
    const end = this.#end(partition)
    const kind = this.#rng.below(4)
    if (kind === 0) {
      this.#reader.seek(partition, 'earliest')
      this.#next[partition] = this.#start(partition)
    } else if (kind === 1) {
      this.#reader.seek(partition, 'latest')
      this.#next[partition] = null
    } else {
      const start = this.#start(partition)
      const offset = start + this.#rng.below(end - start + 1)
      this.#reader.seek(partition, { offset })
      this.#next[partition] = offset
    }
  }

  pause(): void {
    const partition = this.#rng.below(PARTITIONS)
    this.#paused.add(partition)
    this.#reader.pause([partition])
  }

  resume(): void {
    this.#paused.clear()
    this.#reader.resume()
  }

  #start(partition: number): number {
    return this.#cluster.partition('flights', partition).logStartOffset
  }

  #end(partition: number): number {
    return this.#cluster.partition('flights', partition).endOffset
  }

  #onMessage({ partition, offset, value }: Message<Raw, Raw>): boolean {
    const expected = this.#next[partition]!
    if (expected !== null && offset < expected && this.#mayRepeat.delete(`${partition} ${offset}`))
      return true
    const isSkip = expected !== null && offset > expected && this.#starts[partition]!.has(offset)
    if (expected !== null && expected !== offset && !isSkip)
      this.problems.push(`partition ${partition}: ${offset} instead of ${expected}`)
    if (this.#paused.has(partition)) this.problems.push(`partition ${partition} is paused`)
    if (value!.toString() !== String(offset)) this.problems.push(`${offset} has ${value!.toString()}`)
    this.#next[partition] = offset + 1
    return false
  }
}

function fail(cluster: FakeCluster, rng: Rng): void {
  const oneIn = 2 + rng.below(10)
  cluster.intercept('Fetch', ({ topics }) => {
    if (rng.below(oneIn) > 0) return undefined
    const kind = rng.below(4)
    if (kind === 0) return 'drop'
    if (kind === 1) return 'ignore'
    const errorCode = kind === 2 ? ErrorCode.NOT_LEADER_OR_FOLLOWER : ErrorCode.KAFKA_STORAGE_ERROR
    return {
      responses: topics.map(({ topic, topicId, partitions }) => ({
        topic,
        topicId,
        partitions: partitions.map(({ partition }) => ({
          partitionIndex: partition,
          errorCode,
          highWatermark: -1 as never,
          records: null,
        })),
      })),
    }
  })
}

async function run(seed: number): Promise<void> {
  const rng = seededRng(seed)
  const bytes = 200 + rng.below(2000)
  const options = {
    maxBytes: bytes,
    partitionMaxBytes: 100 + rng.below(bytes),
    prefetchBytes: bytes * (1 + rng.below(6)),
    requestTimeoutMs: 500,
    retryBackoffMs: 5,
    retryBackoffMaxMs: 50,
    maxWaitMs: 100,
    offsetReset: rng.below(2) === 0 ? ('earliest' as const) : ('error' as const),
  }
  const { cluster, consumer } = await readerRig(options, { partitions: PARTITIONS, brokers: BROKERS })
  cluster.nativeWire = rng.below(2) * NATIVE_WIRE_VERSION
  cluster.hasFetchSessions = rng.below(4) > 0
  const application = new Application(
    cluster,
    rng,
    consumer.read('flights', { from: 'earliest', unfinished: 'done' }),
  )
  const append = (): void => {
    const log = cluster.partition('flights', rng.below(PARTITIONS))
    const from = log.endOffset
    log.append(batchOf(Array.from({ length: 1 + rng.below(12) }, (_, index) => String(from + index))))
  }
  const actions: [number, () => void][] = [
    [8, () => application.ask()],
    [4, append],
    [1, () => application.leave()],
    [1, () => application.seek()],
    [1, () => application.deleteRecords()],
    [1, () => application.pause()],
    [1, () => application.resume()],
    [1, () => cluster.moveLeader('flights', rng.below(PARTITIONS), rng.below(BROKERS + 1) || -1)],
    [1, () => fail(cluster, rng)],
    [1, () => cluster.sessionsOf(1 + rng.below(BROKERS)).byId.clear()],
    [1, () => cluster.intercept('Fetch', () => undefined)],
  ]
  const weighted = actions.flatMap(([weight, act]) => Array.from({ length: weight }, () => act))
  for (let step = 0; step < STEPS; step++) {
    weighted[rng.below(weighted.length)]!()
    await cluster.advance(rng.below(3) === 0 ? rng.below(120) : 0)
  }
  cluster.intercept('Fetch', () => undefined)
  for (let partition = 0; partition < PARTITIONS; partition++) cluster.moveLeader('flights', partition, 1)
  application.resume()
  for (let round = 0; round < 2000 && !application.isAtEnd; round++) {
    application.ask()
    await cluster.advance(round % 10 === 0 ? 10 : 0)
  }
  expect(application.problems).toEqual([])
  expect(application.isAtEnd, application.state).toBe(true)
  await cluster.until(consumer.close())
}

it('misses nothing and repeats nothing', () => forSeeds(SEEDS, run))
