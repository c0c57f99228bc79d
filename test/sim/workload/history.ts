/**
 * The operations of a run and their outcomes. An acknowledged change of the metadata must be committed by then; that is
 * checked here. Records go to a `PartitionHistory`, where the checker judges them.
 *
 * Must not know: how the cluster works.
 */
import { isMostlyChecked } from '../invariant/lost-records.ts'
import type { MetadataFacts } from '../invariant/metadata-facts.ts'
import { MINIMUM_KEY, type Operation, type Outcome, RETENTION_KEY } from './operation.ts'
import { type OffsetAndValue, PartitionHistory } from './partition-history.ts'

export interface HistoryOptions {
  readonly facts: MetadataFacts
  nowMs(): number
  violate(invariant: string, details: string): void
  /** False if faults may have lost acknowledged records of this partition. */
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

type Place = Pick<Stored, 'topic' | 'partition'>

export class History {
  readonly #options: HistoryOptions
  readonly #pending = new Map<number, { readonly operation: Operation; readonly invokedMs: number }>()
  readonly #partitions = new Map<string, PartitionHistory>()
  /** By topic that may be deleted: when each value was acknowledged. */
  readonly filled = new Map<string, Map<string, number>>()
  /** By partition: the first offset that could be read at the end. */
  readonly #starts = new Map<string, number>()
  /** By partition that was read at the end: whether it had to have all of its records. */
  readonly #finallyRead = new Map<string, boolean>()
  readonly acknowledged: Stored[] = []
  readonly outcomes = { ok: 0, fail: 0, info: 0 }

  constructor(options: HistoryOptions) {
    this.#options = options
  }

  /** Operations without an outcome. */
  get pending(): Operation[] {
    return [...this.#pending.values()].map(({ operation }) => operation)
  }

  /** The partitions with acknowledged records that have had no final read yet. */
  get unread(): Place[] {
    const places = new Map(
      this.acknowledged.map(({ topic, partition }) => [nameOf({ topic, partition }), { topic, partition }]),
    )
    return [...places.values()].filter((place) => !this.#finallyRead.has(nameOf(place)))
  }

  /** Whether the final reads have checked the bulk of the acknowledged records. */
  get isChecked(): boolean | null {
    return isMostlyChecked(this.acknowledged.map((stored) => this.#finallyRead.get(nameOf(stored)) === true))
  }

  invoke(operation: Operation): void {
    this.#pending.set(operation.id, { operation, invokedMs: this.#options.nowMs() })
  }

  /** @param topicId the id of the topic that the operation created */
  resolve(operation: Operation, outcome: Outcome, topicId: string | null): void {
    const { invokedMs } = this.#pending.get(operation.id)!
    this.#pending.delete(operation.id)
    this.outcomes[outcome] += 1
    if (outcome === 'ok') this.#checkChange(operation, invokedMs, topicId)
  }

  of(place: Place): PartitionHistory {
    const key = nameOf(place)
    const partition =
      this.#partitions.get(key) ??
      new PartitionHistory({
        ...this.#options,
        key,
        isKept: () => this.isKept(place),
        retentionMs: () => this.#options.retentionMs(place.topic),
      })
    this.#partitions.set(key, partition)
    return partition
  }

  acknowledge(stored: Stored): void {
    this.acknowledged.push(stored)
    this.of(stored).acknowledge([stored.offset, stored.value])
  }

  /** Notes an acknowledged value in a topic that may be deleted. */
  fill(topic: string, value: string): void {
    const values = this.filled.get(topic) ?? new Map<string, number>()
    this.filled.set(topic, values.set(value, this.#options.nowMs()))
  }

  /** Records below this offset may have expired, or been deleted by a request that was not acknowledged. */
  mayBeGoneBefore(place: Place): number {
    const asked = this.of(place).mayBeDeletedBefore
    return this.expires(place.topic) ? Math.max(asked, this.#starts.get(nameOf(place)) ?? Infinity) : asked
  }

  isKept({ topic, partition }: Place): boolean {
    return this.#options.isKept(topic, partition)
  }

  expires(topic: string): boolean {
    return this.#options.retentionMs(topic) < Infinity
  }

  /** @param read all records of these partitions at the end of the run, by `topic-partition@offset` */
  checkFinalRead(places: readonly Place[], read: ReadonlyMap<string, string>): void {
    for (const place of places) {
      const prefix = `${nameOf(place)}@`
      const records = [...read]
        .filter(([key]) => key.startsWith(prefix))
        .map(([key, value]): OffsetAndValue => [Number(key.slice(prefix.length)), value])
      if (records.length > 0) this.#starts.set(nameOf(place), records[0]![0])
      this.#finallyRead.set(nameOf(place), this.isKept(place))
      this.of(place).readFinally(records)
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
