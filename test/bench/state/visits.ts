/**
 * The input of stream-jobs.ts, and the results that it must give. A visit's key is a user, and its value begins with a page. Visits
 * are 1 ms apart in event time, and a tenth of them are a robot's. For `billing`, a visit is the use of one unit, the page is the
 * customer, and a robot's visit repeats the one before it.
 */
import assert from 'node:assert/strict'

export const JOBS = ['pipeline', 'process', 'billing', 'aggregate', 'aggregate-by', 'transform'] as const
export type Job = (typeof JOBS)[number]

export const WINDOW_MS = 60_000
export const VALUE_BYTES = 32

interface VisitPlan {
  readonly partitions: number
  readonly keys: number
  readonly phaseRecords: number
}

export class Visits {
  /** As long as a phase. So no record is late, however a repartition topic interleaves them, and each phase closes the one before. */
  readonly graceMs: number
  readonly #job: Job
  readonly #plan: VisitPlan
  readonly #startMs: number
  readonly #closingMs: number
  /** The visits that no result has accounted for yet, at `window * keys + key`. A transform has only window 0. */
  readonly #counts: Uint32Array
  #unaccounted = 0
  #sent = 0
  #random = 1
  #user = 0

  constructor(job: Job, plan: VisitPlan) {
    assert(plan.keys >= plan.partitions, 'each partition needs a key')
    const windows = Math.ceil((3 * plan.phaseRecords) / WINDOW_MS) + 2
    this.graceMs = plan.phaseRecords
    this.#job = job
    this.#plan = plan
    this.#closingMs = Math.floor(Date.now() / WINDOW_MS) * WINDOW_MS
    this.#startMs = this.#closingMs - windows * WINDOW_MS
    this.#counts = new Uint32Array(windows * plan.keys)
  }

  get isAccountedFor(): boolean {
    return this.#unaccounted === 0
  }

  /** The time of the last visit so far. */
  get lastMs(): number {
    return this.#startMs + this.#sent - 1
  }

  /** A price of 1 for each customer, and then a current row in each partition, so that no lookup waits for the table. */
  *prices() {
    const { keys, partitions } = this.#plan
    for (let page = 0; page < keys; page++)
      yield { key: `page-${page}`, value: '1', timestamp: this.#startMs }
    for (let partition = 0; partition < partitions; partition++) yield { key: 'now', value: '1', partition }
  }

  *nextPhase() {
    const { keys, phaseRecords } = this.#plan
    for (const end = this.#sent + phaseRecords; this.#sent < end; this.#sent++) {
      const [page, isRobot] = [this.#below(keys), this.#sent % 10 === 9]
      const user = isRobot ? this.#user : (this.#user = this.#below(keys))
      yield this.#visit(user, page, isRobot, this.#startMs + this.#sent)
      if (isRobot && (this.#job === 'pipeline' || this.#job === 'billing')) continue
      const window = this.#job === 'transform' ? 0 : Math.floor(this.#sent / WINDOW_MS)
      this.#counts[window * keys + (this.#job === 'aggregate' ? user : page)]! += 1
      this.#unaccounted += 1
    }
  }

  /** Closes the windows of two phases, in every partition before and after a change of key. */
  *closing() {
    if (this.#job === 'transform') return
    for (let key = 0; key < this.#plan.keys; key++) yield this.#visit(key, key, false, this.#closingMs)
  }

  /** @throws AssertionError if the result is wrong or repeated */
  accountFor(key: string, value: string): void {
    const isWindow = this.#job !== 'transform'
    const { start, value: count } = isWindow ? JSON.parse(value) : { start: this.#startMs, value: 1 }
    const number = Number((isWindow ? key : value).split('-')[1])
    const cell = ((start - this.#startMs) / WINDOW_MS) * this.#plan.keys + number
    const expected = this.#counts[cell] ?? 0
    if (isWindow ? expected !== count : expected === 0)
      assert.fail(`${this.#job} has a wrong or repeated result for ${key}: ${value}`)
    this.#counts[cell] = expected - count
    this.#unaccounted -= count
  }

  #visit(user: number, page: number, isRobot: boolean, timestamp: number) {
    const agent = isRobot ? 'robot' : 'human'
    const value =
      this.#job === 'billing'
        ? JSON.stringify({ id: String(timestamp - Number(isRobot)), customer: `page-${page}`, units: 1 })
        : `page-${page}`.padEnd(VALUE_BYTES - agent.length) + agent
    return { key: `user-${user}`, value, partition: user % this.#plan.partitions, timestamp }
  }

  #below(limit: number): number {
    this.#random = (Math.imul(this.#random, 1_664_525) + 1_013_904_223) >>> 0
    return Math.floor((this.#random / 2 ** 32) * limit)
  }
}
