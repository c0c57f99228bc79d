/**
 * Chooses the partition that a full Fetch request reads first. As in Kafka, that is the first one that it lists (KIP-74), and a
 * client changes its order so that no partition starves. If a client instead repeats a request whose response has left records
 * out, the start moves.
 *
 * The repetitions are counted in a fixed-size table that all shards share. A request that loses its slot begins in its own order
 * again, and so may one that races with another shard. It then takes a random slot of its bucket, so that two clients can't keep
 * taking each other's.
 */
import type { FetchRequest } from './fetch-source.ts'

/** This step, from the golden ratio, spreads the starts evenly, whatever the numbers of clients and partitions. */
const ROTATION_STEP = (3 - Math.sqrt(5)) / 2
const SLOTS_PER_BUCKET = 8
const FNV_PRIME = 0x01000193

export class RequestRotations {
  /** For each slot, a request's key and its count. */
  readonly #cells: Int32Array

  constructor(memory: SharedArrayBuffer) {
    this.#cells = new Int32Array(memory)
  }

  /** @param key from `rotationKey` */
  rotate<P>(key: number, partitions: P[]): P[] {
    const first = Math.floor(spreadEvenly(this.#countOf(key)) * partitions.length)
    return first === 0 ? partitions : [...partitions.slice(first), ...partitions.slice(0, first)]
  }

  /** @param chance a number in [0, 1) that differs between requests */
  onRecordsLeftOut(key: number, chance: number): void {
    const cell = this.#findCell(key) ?? this.#cellOf(key, Math.floor(chance * SLOTS_PER_BUCKET))
    Atomics.store(this.#cells, cell + 1, this.#countOf(key) + 1)
    Atomics.store(this.#cells, cell, key)
  }

  #countOf(key: number): number {
    const cell = this.#findCell(key)
    return cell === null ? 0 : Atomics.load(this.#cells, cell + 1) >>> 0
  }

  #findCell(key: number): number | null {
    for (let slot = 0; slot < SLOTS_PER_BUCKET; slot++) {
      const cell = this.#cellOf(key, slot)
      if (Atomics.load(this.#cells, cell) === key) return cell
    }
    return null
  }

  #cellOf(key: number, slot: number): number {
    return 2 * (((key >>> 8) * SLOTS_PER_BUCKET + slot) % (this.#cells.length / 2))
  }
}

/** @returns the fractions 0 ≤ x < 1 in an order in which any regular selection of them is spread evenly */
export function spreadEvenly(count: number): number {
  return (count * ROTATION_STEP) % 1
}

/** A hash of what a client repeats while it reads on: its id, its limits, and its partitions in their order. */
export function rotationKey({ maxBytes, topics }: FetchRequest, clientId: string | null): number {
  let hash = mixText(maxBytes, clientId ?? '')
  for (const { topic, topicId, partitions } of topics) {
    hash = mixText(hash, topic === '' ? topicId : topic)
    for (const { partition, partitionMaxBytes } of partitions)
      hash = mix(mix(hash, partition), partitionMaxBytes)
  }
  return hash
}

function mixText(seed: number, text: string): number {
  let hash = mix(seed, text.length)
  for (let at = 0; at < text.length; at++) hash = mix(hash, text.charCodeAt(at))
  return hash
}

function mix(hash: number, value: number): number {
  return Math.imul(hash ^ (hash >>> 15) ^ value, FNV_PRIME)
}
