// @module-tag volume
/** A reader of logs that lose records at their end and grow again: what they hold in the end, it has delivered last. */
import { seededRng } from '@millrace/base'
import type { Rng } from '@millrace/base'
import type { Message, Reader } from '@millrace/consumer-client'
import { NATIVE_WIRE_VERSION } from '@millrace/protocol'
import { readRecords } from '@millrace/record'
import { expect, it } from 'vitest'
import { runs } from '../../../test/rig/volume.ts'
import { forSeeds } from '../../base/test/for-seeds.ts'
import type { FakeCluster } from '../../client/test/fake/fake-cluster.ts'
import { batchOf, readerRig } from './reader-rig.ts'

const SEEDS = runs(60, 6)
const STEPS = 150
const PARTITIONS = 2
const BROKERS = 3

type Raw = Buffer | null

/** Reads now and then, by messages or by batches, and keeps what it got last of each place. */
class Application {
  readonly delivered = new Map<string, string>()
  readonly #reader: Reader<Raw, Raw>
  readonly #rng: Rng
  #loop: AsyncIterator<Iterable<Message<Raw, Raw>>> | null = null
  #isWaiting = false

  constructor(reader: Reader<Raw, Raw>, rng: Rng) {
    this.#reader = reader
    this.#rng = rng
  }

  /** A failure is nobody's here: with these options there is none, and the test would fail for it. */
  async read(): Promise<void> {
    if (this.#isWaiting) return
    this.#isWaiting = true
    this.#loop ??= this.#rng.below(2) === 0 ? this.#reader.batches() : singly(this.#reader)
    const { done, value } = await this.#loop.next()
    this.#isWaiting = false
    if (done !== true)
      for (const message of value)
        this.delivered.set(`${message.partition}:${message.offset}`, String(message.value))
  }

  leave(): void {
    void this.#loop?.return?.()
    this.#loop = null
  }
}

function singly(reader: Reader<Raw, Raw>): AsyncIterator<Iterable<Message<Raw, Raw>>> {
  const messages = reader.messages()
  return {
    async next() {
      const { done, value } = await messages.next()
      return done === true ? { done, value: undefined } : { done: false, value: [value] }
    },
    async return() {
      await messages.return!()
      return { done: true, value: undefined }
    },
  }
}

/** What the logs hold, by place. */
function contents(cluster: FakeCluster): [string, string][] {
  return cluster.topics.get('flights')!.partitions.flatMap(({ batches }, partition) =>
    batches.flatMap(({ bytes }) => {
      const records = readRecords(bytes, { maxDecompressedBytes: 1e6 })
      if ('kind' in records) throw new Error(records.message)
      return [...records].map((record): [string, string] => [
        `${partition}:${record.offset}`,
        record.valueText()!,
      ])
    }),
  )
}

async function run(seed: number): Promise<void> {
  const rng = seededRng(seed)
  const bytes = 200 + rng.below(2000)
  const options = {
    offsetReset: rng.below(2) === 0 ? ('earliest' as const) : ('latest' as const),
    maxBytes: bytes,
    partitionMaxBytes: 100 + rng.below(bytes),
    prefetchBytes: bytes * (1 + rng.below(5)),
    retryBackoffMs: 5,
    retryBackoffMaxMs: 50,
    maxWaitMs: 100,
  }
  const { cluster, consumer } = await readerRig(options, { partitions: PARTITIONS, brokers: BROKERS })
  cluster.nativeWire = rng.below(2) * NATIVE_WIRE_VERSION
  const reader = consumer.read('flights', { from: 'earliest', unfinished: 'done' })
  const application = new Application(reader, rng)
  let written = 0
  const append = (): void => {
    const values = Array.from({ length: 1 + rng.below(8) }, () => String(written++))
    cluster.partition('flights', rng.below(PARTITIONS)).append(batchOf(values))
  }
  const moveLeader = (partition: number): void =>
    cluster.moveLeader('flights', partition, 1 + rng.below(BROKERS))
  const cut = (): void => {
    const partition = rng.below(PARTITIONS)
    const log = cluster.partition('flights', partition)
    log.truncateTo(rng.below(log.endOffset + 1))
    moveLeader(partition)
  }
  const actions: [number, () => void][] = [
    [10, () => void application.read()],
    [5, append],
    [1, cut],
    [1, () => application.leave()],
    [1, () => reader.pause([rng.below(PARTITIONS)])],
    [1, () => reader.resume()],
    [1, () => moveLeader(rng.below(PARTITIONS))],
    [1, () => cluster.intercept('Fetch', () => (rng.below(4) === 0 ? 'drop' : undefined))],
    [1, () => cluster.intercept('Fetch', () => undefined)],
  ]
  const weighted = actions.flatMap(([weight, act]) => Array.from({ length: weight }, () => act))
  for (let step = 0; step < STEPS; step++) {
    weighted[rng.below(weighted.length)]!()
    await cluster.advance(rng.below(3) === 0 ? rng.below(60) : 0)
  }
  cluster.intercept('Fetch', () => undefined)
  reader.resume()
  const held = contents(cluster)
  const lacks = (): [string, string][] =>
    held.filter(([place, value]) => application.delivered.get(place) !== value)
  for (let round = 0; round < 1000 && lacks().length > 0; round++) {
    void application.read()
    await cluster.advance(round % 10 === 0 ? 20 : 0)
  }
  expect(lacks()).toEqual([])
  await cluster.until(consumer.close())
}

it('misses nothing that replaces what was lost', () => forSeeds(SEEDS, run))
