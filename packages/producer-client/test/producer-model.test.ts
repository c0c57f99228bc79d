// @module-tag volume
/** A producer that is used at random, short of memory, against brokers that fail at random and take small batches only. */
import { seededRng } from '@millrace/base'
import type { Rng } from '@millrace/base'
import { SendManyError } from '@millrace/producer-client'
import type { Producer } from '@millrace/producer-client'
import { NATIVE_WIRE_VERSION } from '@millrace/protocol'
import { expect } from 'vitest'
import { runs, sampledTests } from '../../../test/rig/volume.ts'
import { forSeeds } from '../../base/test/for-seeds.ts'
import type { FakeCluster } from '../../client/test/fake/fake-cluster.ts'
import { IdempotentLeaders } from './idempotent-leaders.ts'
import { producerRig, storedValues } from './producer-rig.ts'

const SEEDS = runs(60, 6)
const STEPS = 150
const PARTITIONS = 2

/** Sends numbers, so that what is stored shows the order in which it was sent. */
class Application {
  readonly #cluster: FakeCluster
  readonly #producer: Producer
  readonly #rng: Rng
  readonly #pending = new Set<Promise<unknown>>()
  /** By value: where it was stored, or null. */
  readonly #told = new Map<string, { readonly partition: number; readonly offset: number } | null>()
  #next = 0
  #runs = 0
  readonly problems: string[] = []

  constructor(cluster: FakeCluster, producer: Producer, rng: Rng) {
    this.#cluster = cluster
    this.#producer = producer
    this.#rng = rng
  }

  send(): void {
    const value = `send ${this.#next++}`
    const controller = new AbortController()
    const options = [
      undefined,
      undefined,
      { timeoutMs: 1 + this.#rng.below(500) },
      { signal: controller.signal },
    ]
    const sent = this.#producer.send('flights', this.#record(value), options[this.#rng.below(4)])
    if (this.#rng.below(2) === 0)
      this.#cluster.world.timers.after(this.#rng.below(50), () => controller.abort(new Error('aborted')))
    this.#watch(
      sent.then(
        (result) => this.#told.set(value, result),
        () => this.#told.set(value, null),
      ),
    )
  }

  sendMany(): void {
    const run = `run-${this.#runs++}`
    const values = Array.from({ length: 1 + this.#rng.below(40) }, (_, index) => `${run} ${index}`)
    const records = values.map((value) => this.#record(value))
    this.#watch(
      this.#producer.sendMany('flights', records).then(
        ({ recordCount }) => {
          if (recordCount !== values.length) this.problems.push(`${run}: ${recordCount} of ${values.length}`)
          this.#requireStored(run, values)
        },
        (error: unknown) => {
          if (!(error instanceof SendManyError)) this.problems.push(String(error))
        },
      ),
    )
  }

  flush(): void {
    const before = this.#next
    this.#watch(
      this.#producer.flush().then(async () => {
        // Their `send` calls settle in the same turn.
        for (let tick = 0; tick < 20; tick++) await Promise.resolve()
        for (let number = 0; number < before; number++)
          if (!this.#told.has(`send ${number}`)) this.problems.push(`a flush has left ${number}`)
      }),
    )
  }

  async end(): Promise<void> {
    await this.#cluster.until(Promise.all(this.#pending))
    if (this.#producer.bufferedBytes !== 0)
      this.problems.push(`${this.#producer.bufferedBytes} bytes are left`)
    for (let partition = 0; partition < PARTITIONS; partition++) this.#checkPartition(partition)
  }

  #checkPartition(partition: number): void {
    const values = storedValues(this.#cluster, partition)
    const last = new Map<string, number>()
    for (const [offset, value] of values.entries()) {
      const [run, number] = value.split(' ') as [string, string]
      if (Number(number) <= (last.get(run) ?? -1))
        this.problems.push(`${value} at ${partition}:${offset} is late`)
      last.set(run, Number(number))
    }
    for (const [value, told] of this.#told) {
      if (told?.partition === partition && values[told.offset] !== value)
        this.problems.push(`${value} is not at ${partition}:${told.offset}`)
    }
  }

  #requireStored(run: string, values: readonly string[]): void {
    const stored = new Set([0, 1].flatMap((partition) => storedValues(this.#cluster, partition)))
    const missing = values.filter((value) => !stored.has(value))
    if (missing.length > 0) this.problems.push(`${run} lacks ${missing.join()}`)
  }

  #record(value: string) {
    const key = 'x'.repeat(this.#rng.below(60))
    const partition = this.#rng.below(3)
    return partition === PARTITIONS ? { key, value } : { key, value, partition }
  }

  #watch(promise: Promise<unknown>): void {
    const watched = promise.finally(() => this.#pending.delete(watched))
    this.#pending.add(watched)
  }
}

async function run(seed: number): Promise<void> {
  const rng = seededRng(seed)
  const options = {
    lingerMs: rng.below(10),
    batchBytes: 100 + rng.below(300),
    batchBytesMax: 400 + rng.below(600),
    requestBytesMax: 1024,
    bufferBytes: 1024 + rng.below(3000),
    requestTimeoutMs: 500,
    retryBackoffMs: 5,
    retryBackoffMaxMs: 50,
    inFlightMax: 1 + rng.below(6),
    deliveryTimeoutMs: rng.below(2) === 0 ? 120_000 : 400,
    maxBlockMs: rng.below(2) === 0 ? 60_000 : 300,
    compression: rng.below(3) === 0 ? ('zstd' as const) : ('none' as const),
  }
  const { cluster, producer } = await producerRig(options, { partitions: PARTITIONS, brokers: 3 })
  cluster.nativeWire = rng.below(2) * NATIVE_WIRE_VERSION
  const leaders = new IdempotentLeaders(cluster, rng.fork('leaders'))
  leaders.batchBytesMax = 250 + rng.below(700)
  const application = new Application(cluster, producer, rng)
  const actions: [number, () => void][] = [
    [12, () => application.send()],
    [2, () => application.sendMany()],
    [1, () => application.flush()],
    [1, () => (leaders.trouble = { oneIn: 2 + rng.below(8), isLenient: false })],
    [1, () => (leaders.trouble = { oneIn: 0, isLenient: false })],
  ]
  const weighted = actions.flatMap(([weight, act]) => Array.from({ length: weight }, () => act))
  for (let step = 0; step < STEPS; step++) {
    weighted[rng.below(weighted.length)]!()
    if (rng.below(4) === 0) await cluster.advance(rng.below(30))
  }
  leaders.trouble = { oneIn: 0, isLenient: false }
  await application.end()
  expect(application.problems).toEqual([])
  await cluster.until(producer.close())
}

/** More topics than a producer keeps without looking whether they are there, each with one partition. */
const TOPICS = 60

/** Brokers say for a while that there is no such topic, as some do that have just started: it is forgotten, and comes back. */
async function runWithHiddenTopics(seed: number): Promise<void> {
  const rng = seededRng(seed)
  const options = {
    metadataMaxAgeMs: 200 + rng.below(2000),
    unknownTopicTimeoutMs: 300,
    requestTimeoutMs: 500,
    retryBackoffMs: 5,
    retryBackoffMaxMs: 50,
    lingerMs: rng.below(5),
  }
  const { cluster, producer } = await producerRig(options, { brokers: 3 })
  const leaders = new IdempotentLeaders(cluster, rng.fork('leaders'))
  leaders.trouble = { oneIn: rng.below(2) * (3 + rng.below(8)), isLenient: false }
  const topics = Array.from({ length: TOPICS }, (_, index) => cluster.createTopic(`topic-${index}`))
  const told: { readonly value: string; readonly topic: string; readonly offset: number }[] = []
  const sent: Promise<unknown>[] = []
  for (let step = 0; step < 400; step++) {
    // Some are used rarely later on, so that they can be forgotten.
    const topic = topics[rng.below(step < 200 ? TOPICS : TOPICS / 3)]!
    const action = rng.below(8)
    if (action === 0) cluster.topics.delete(topic.name)
    else if (action < 3) cluster.topics.set(topic.name, topic)
    else {
      const value = String(step)
      const sending = producer.send(topic.name, { value })
      sent.push(
        sending.then(
          (result) => told.push({ value, ...result }),
          (error: unknown) => expect(error).toMatchObject({ code: 'UNKNOWN_TOPIC_OR_PARTITION' }),
        ),
      )
    }
    if (rng.below(3) === 0) await cluster.advance(rng.below(100))
  }
  for (const topic of topics) cluster.topics.set(topic.name, topic)
  leaders.trouble = { oneIn: 0, isLenient: false }
  await cluster.until(Promise.all(sent))
  for (const { name } of topics) {
    const stored = storedValues(cluster, 0, name).map(Number)
    expect(stored).toEqual([...new Set(stored)].toSorted((a, b) => a - b))
  }
  const misplaced = told.filter(
    ({ value, topic, offset }) => storedValues(cluster, 0, topic)[offset] !== value,
  )
  expect(misplaced).toEqual([])
  await cluster.until(producer.close())
}

sampledTests(1, [
  ['short of memory', SEEDS, run],
  ['for topics that are out of sight for a while', runs(8, 1), runWithHiddenTopics],
] as const)('stores each record once and in order, and says where: %s', (_when, count, check) =>
  forSeeds(count, check),
)
