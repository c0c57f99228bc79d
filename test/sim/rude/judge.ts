/**
 * Judges a run of misbehaving applications by what they saw through the public API.
 *
 *   C1 nothing is skipped          C4 one owner                     C7 endless readers outlast outages
 *   C2 order repeats nothing       C5 every partition gets an owner C8 errors are thrown, waits are told
 *   C3 a commit is what it says    C6 every call settles            C9 numbers are true or absent
 *
 * Must not know: the simulator, or the inside of the consumer.
 */
import type { RudePlan } from './plan.ts'

export type ConsumerPromise =
  | `C${1 | 2 | 3 | 4 | 5 | 6 | 7 | 8 | 9}`
  | `H${1 | 2 | 3 | 4 | 5 | 6 | 7 | 8 | 9 | 10 | 11}`

/** A record. Its value is unique, and begins with the generation of its topic. */
export interface Place {
  readonly partition: number
  readonly offset: number
  readonly value: string
}

interface Fate extends Place {
  handled: number
  mayRepeat: boolean
}

export class Judge {
  /** The first violation of each promise. */
  readonly violations = new Map<ConsumerPromise, string>()
  /** No process or connection fails and no handler hangs: nothing may repeat or fail. */
  readonly isStrict: boolean
  /** The run is strict and the topic is not recreated, so no partition may be lost either. */
  readonly keepsPartitions: boolean
  /** How often the topic was deleted. */
  generation = 0
  /** Acknowledged records of the present topic. */
  acknowledged: Place[] = []
  readonly #nowMs: () => number
  readonly #fates = new Map<string, Fate>()
  /** The members that believe that they own a partition, and since when. */
  readonly #owners = new Map<number, Map<string, number>>()
  readonly #openCalls = new Set<{ readonly what: string }>()

  constructor(plan: Pick<RudePlan, 'faults' | 'hangs' | 'topicChange'>, nowMs: () => number) {
    this.isStrict = plan.faults.length === 0 && !plan.hangs
    this.keepsPartitions = this.isStrict && plan.topicChange !== 'recreate'
    this.#nowMs = nowMs
  }

  /** The time since the start, on the director's clock. */
  get nowMs(): number {
    return this.#nowMs()
  }

  get handledCount(): number {
    return [...this.#fates.values()].filter(({ handled }) => handled > 0).length
  }

  get unhandled(): Place[] {
    return this.acknowledged.filter(({ value }) => (this.#fates.get(value)?.handled ?? 0) === 0)
  }

  get openCalls(): string[] {
    return [...this.#openCalls].map(({ what }) => what)
  }

  violate(promise: ConsumerPromise, text: string): void {
    if (!this.violations.has(promise))
      this.violations.set(promise, `at ${Math.round(this.#nowMs())} ms: ${text}`)
  }

  /** Notes a call until it settles. */
  async call<T>(what: string, promise: Promise<T>): Promise<T> {
    const call = { what }
    this.#openCalls.add(call)
    try {
      return await promise
    } finally {
      this.#openCalls.delete(call)
    }
  }

  onAssigned(member: string, partition: number): void {
    const owners = this.ownersOf(partition)
    if (owners.has(member)) this.violate('C4', `${member} was assigned partition ${partition} twice`)
    else if (owners.size > 0 && this.keepsPartitions)
      this.violate('C4', `${member} was assigned partition ${partition} of ${[...owners.keys()].join()}`)
    owners.set(member, this.#nowMs())
  }

  onGone(member: string, partition: number, how: 'revoked' | 'lost'): void {
    if (!this.ownersOf(partition).delete(member))
      this.violate('C4', `${member} was told that partition ${partition} is ${how}, and did not have it`)
    if (how === 'lost' && this.keepsPartitions)
      this.violate('C2', `${member} lost partition ${partition} without a fault`)
  }

  onEnded(member: string): void {
    for (const [partition, owners] of this.#owners)
      if (owners.delete(member))
        this.violate('C4', `${member} is closed, and never gave up partition ${partition}`)
  }

  ownersOf(partition: number): Map<string, number> {
    const owners = this.#owners.get(partition) ?? new Map<string, number>()
    this.#owners.set(partition, owners)
    return owners
  }

  onDelivered(member: string, place: Place): void {
    this.#fateOf(place)
    const owners = this.ownersOf(place.partition)
    const sinceMs = owners.get(member)
    if (sinceMs === undefined)
      return this.violate('C4', `${member} got ${nameOf(place)} and is not its owner`)
    for (const [other, otherMs] of owners)
      if (otherMs > sinceMs && this.#nowMs() - otherMs > OVERLAP_MS_MAX)
        this.violate('C4', `${member} got ${nameOf(place)} long after ${other} took over`)
  }

  onHandled(member: string, place: Place): void {
    const fate = this.#fateOf(place)
    fate.handled += 1
    const isOfDeletedTopic = !place.value.startsWith(`${this.generation}/`)
    if (fate.handled > 1 && this.isStrict && !fate.mayRepeat && !isOfDeletedTopic)
      this.violate('C2', `${member} got ${nameOf(place)} again`)
  }

  /** The program left its loop, so the record may be delivered again. */
  allowRepeat(place: Place): void {
    this.#fateOf(place).mayRepeat = true
  }

  /** Allows the repeats that a seek asks for. @returns an offset up to `back` before the first unhandled one, so it skips nothing */
  planSeek(partition: number, back: number): number {
    const fates = [...this.#fates.values()].filter((fate) => fate.partition === partition)
    const handled = new Set(fates.filter((fate) => fate.handled > 0).map(({ offset }) => offset))
    let endOffset = 0
    while (handled.has(endOffset)) endOffset += 1
    const offset = Math.max(0, endOffset - back)
    this.allowRepeatsFrom(partition, offset)
    return offset
  }

  /** Covers only the records that were delivered so far. */
  allowRepeatsFrom(partition: number, offset: number): void {
    for (const fate of this.#fates.values())
      if (fate.partition === partition && fate.offset >= offset) fate.mayRepeat = true
  }

  #fateOf(place: Place): Fate {
    const fate = this.#fates.get(place.value) ?? { ...place, handled: 0, mayRepeat: false }
    this.#fates.set(place.value, fate)
    return fate
  }
}

/** A member with a blocked event loop may notice this late that its session has ended. */
const OVERLAP_MS_MAX = 2000

export function nameOf({ partition, offset, value }: Place): string {
  return `offset ${offset} of partition ${partition} (${value})`
}

export function codeOf(error: unknown): unknown {
  return error instanceof Error && 'code' in error ? error.code : undefined
}
