/**
 * What clients asked for, what they were told, and whether that is so: acknowledged changes must be committed by then,
 * acknowledged records must be read at their offset with their value, what was read once is read again, nothing is stored
 * twice, what was deleted stays so, and nothing expires too soon.
 *
 * Owns: operations under way, acknowledged records, values seen at offsets. Must not know: how the cluster works.
 */
import type { MetadataFacts } from '../invariant/metadata-facts.ts'
import { MINIMUM_KEY, type Operation, type Outcome, RETENTION_KEY } from './operation.ts'

export interface HistoryOptions {
  readonly facts: MetadataFacts
  nowMs(): number
  violate(invariant: string, details: string): void
  /** False where the data of this partition may be lost by what its broker went through. */
  isKept(topic: string, partition: number): boolean
  /** How long records of the topic must stay. */
  retentionMs(topic: string): number
}

export interface Stored {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  readonly value: string
}

export interface Acknowledged extends Stored {
  readonly sentMs: number
}

type Place = Pick<Stored, 'topic' | 'partition'>

export class History {
  readonly #options: HistoryOptions
  readonly #pending = new Map<number, { readonly operation: Operation; readonly invokedMs: number }>()
  readonly #values = new Map<string, string>()
  /** Where a value was seen, by partition and value: each is sent once, by producers that send again (KIP-98). */
  readonly #offsets = new Map<string, number>()
  /** By partition: where deletions that were asked for, and those that were acknowledged, end. */
  readonly #deletions = new Map<string, { readonly asked: number; readonly done: number }>()
  /** By partition: behind what was deleted when that was all. */
  readonly #emptied = new Map<string, number>()
  /** By topic that may be deleted: when each value was acknowledged. */
  readonly filled = new Map<string, Map<string, number>>()
  /** By partition: the first offset that could be read at the end. */
  readonly #starts = new Map<string, number>()
  readonly acknowledged: Acknowledged[] = []
  readonly outcomes = { ok: 0, fail: 0, info: 0 }

  constructor(options: HistoryOptions) {
    this.#options = options
  }

  get nowMs(): number {
    return this.#options.nowMs()
  }

  /** Operations without an outcome. */
  get pending(): Operation[] {
    return [...this.#pending.values()].map(({ operation }) => operation)
  }

  invoke(operation: Operation): void {
    this.#pending.set(operation.id, { operation, invokedMs: this.#options.nowMs() })
  }

  /** @param topicId of what was created */
  resolve(operation: Operation, outcome: Outcome, topicId: string | null): void {
    const { invokedMs } = this.#pending.get(operation.id)!
    this.#pending.delete(operation.id)
    this.outcomes[outcome] += 1
    if (outcome === 'ok') this.#checkChange(operation, invokedMs, topicId)
  }

  acknowledge(stored: Acknowledged): void {
    this.acknowledged.push(stored)
    this.see(stored, 'acknowledged')
  }

  /** A topic that may be deleted has acknowledged this value. */
  fill(topic: string, value: string): void {
    const values = this.filled.get(topic) ?? new Map<string, number>()
    this.filled.set(topic, values.set(value, this.#options.nowMs()))
  }

  /** @param isDone it was acknowledged; else it may be carried out from now on */
  deleteBefore(place: Place, before: number, isDone: boolean): void {
    const { asked, done } = this.#deletionOf(place)
    this.#deletions.set(nameOf(place), {
      asked: Math.max(asked, before),
      done: isDone ? Math.max(done, before) : done,
    })
  }

  /** All that there was may be deleted from now on. @param endOffset behind the last of it */
  empty(place: Place, endOffset: number): void {
    this.#emptied.set(nameOf(place), Math.max(this.#emptiedAt(place), endOffset))
  }

  /** Everything below this offset was deleted, and its client was told so. */
  deletedBefore(place: Place): number {
    return this.#deletionOf(place).done
  }

  /** Something below this offset may have been deleted, whatever its client was told, or have expired. */
  mayBeGoneBefore(place: Place): number {
    const { asked } = this.#deletionOf(place)
    return this.expires(place.topic) ? Math.max(asked, this.#startOf(place)) : asked
  }

  isKept({ topic, partition }: Place): boolean {
    return this.#options.isKept(topic, partition)
  }

  expires(topic: string): boolean {
    return this.#options.retentionMs(topic) < Infinity
  }

  /** A value was read, or acknowledged, at this offset. */
  see({ topic, partition, offset, value }: Stored, how: string): void {
    this.#seeOnce({ topic, partition, offset, value }, how)
    const key = `${topic}-${partition}@${offset}`
    const before = this.#values.get(key)
    if (before === undefined) this.#values.set(key, value)
    else if (before !== value && this.#options.isKept(topic, partition)) {
      this.#options.violate('record-stays', `${key} was "${before}" and is ${how} as "${value}"`)
    }
  }

  /** At the end, with what could be read. @param read by `topic-partition@offset` */
  checkAcknowledged(read: ReadonlyMap<string, string>, isReadable: (stored: Stored) => boolean): void {
    for (const [key, value] of read) {
      const place = placeOf(key)
      this.#starts.set(nameOf(place), Math.min(this.#startOf(place), place.offset))
      this.#seeOnce({ ...place, value }, 'read')
      const deleted = this.deletedBefore(place)
      if (place.offset < deleted && this.#options.isKept(place.topic, place.partition)) {
        this.#options.violate('deleted-record', `${key} is read, and all before ${deleted} was deleted`)
      }
    }
    for (const stored of this.acknowledged) {
      const { topic, partition, offset, value } = stored
      if (!isReadable(stored) || !this.#options.isKept(topic, partition)) continue
      const key = `${topic}-${partition}@${offset}`
      const found = read.get(key)
      if (found === value || (found === undefined && this.#mayBeGone(stored))) continue
      const instead = found === undefined ? 'is gone' : `is "${found}"`
      this.#options.violate('acknowledged-record', `${key} was acknowledged as "${value}" and ${instead}`)
    }
  }

  /** Also while everything was read at the end. */
  #mayBeGone(record: Acknowledged): boolean {
    const { offset, topic, sentMs } = record
    return this.nowMs - sentMs > this.#options.retentionMs(topic) || offset < this.#deletionOf(record).asked
  }

  #emptiedAt(place: Place): number {
    return this.#emptied.get(nameOf(place)) ?? 0
  }

  #deletionOf(place: Place) {
    return this.#deletions.get(nameOf(place)) ?? { asked: 0, done: 0 }
  }

  /** Infinity where nothing could be read. */
  #startOf(place: Place): number {
    return this.#starts.get(nameOf(place)) ?? Infinity
  }

  #seeOnce({ topic, partition, offset, value }: Stored, how: string): void {
    const key = `${topic}-${partition} ${value}`
    const before = this.#offsets.get(key)
    // A log of which nothing is left may lose in a power cut who sent what was in it: a late retry is then a new record.
    const isForgotten = this.expires(topic) || (before ?? 0) < this.#emptiedAt({ topic, partition })
    if (before === undefined) this.#offsets.set(key, offset)
    else if (before !== offset && !isForgotten && this.#options.isKept(topic, partition)) {
      this.#options.violate(
        'record-once',
        `"${value}" of ${topic}-${partition} is at ${before}, and ${how} at ${offset}`,
      )
    }
  }

  #checkChange(operation: Operation, invokedMs: number, topicId: string | null): void {
    const { facts, violate } = this.#options
    const wrong = (problem: string): void =>
      violate('acknowledged-change', `${operation.kind} ${JSON.stringify(operation)}: ${problem}`)
    switch (operation.kind) {
      case 'create': {
        const topic = facts.topic(topicId ?? '')
        if (topic?.name !== operation.topic) return wrong(`no topic ${topicId} is committed`)
        if (topic.createdMs < invokedMs) return wrong(`${topicId} was there before`)
        if (topic.partitions < operation.partitions) return wrong(`it has ${topic.partitions} partitions`)
        return
      }
      case 'delete': {
        const removed = facts.named(operation.topic).some(({ removedMs }) => (removedMs ?? -1) >= invokedMs)
        return removed ? undefined : wrong('no topic of that name was removed meanwhile')
      }
      case 'grow': {
        const grown = facts
          .named(operation.topic)
          .some(
            ({ partitions, partitionsMs }) => partitions >= operation.partitions && partitionsMs >= invokedMs,
          )
        return grown ? undefined : wrong('no topic of that name has so many partitions since')
      }
      case 'alter': {
        const setMs = facts.configSetMs(operation.topic, RETENTION_KEY, operation.value)
        return setMs !== undefined && setMs >= invokedMs ? undefined : wrong('the value was never committed')
      }
      case 'minimum': {
        const setMs = facts.configSetMs(operation.topic, MINIMUM_KEY, String(operation.replicas))
        return setMs === undefined ? wrong('the value was never committed') : undefined
      }
      default:
    }
  }
}

function nameOf({ topic, partition }: Place): string {
  return `${topic}-${partition}`
}

/** @param key `topic-partition@offset` */
function placeOf(key: string): Place & Pick<Stored, 'offset'> {
  const [, topic, partition, offset] = /^(.*)-(\d+)@(\d+)$/.exec(key)!
  return { topic: topic!, partition: Number(partition), offset: Number(offset) }
}
