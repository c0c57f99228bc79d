/** A client that schedules, repeats, replaces and cancels messages for the jobs topic, and what must come of its calls. */
import type { Env, Rng } from '@millrace/base'
import { Producer } from '@millrace/producer-client'
import type { World } from '@millrace/sim'
import { pause, unlessFailed } from '../../rig/transactions/transactor.ts'
import { WALL_START_MS } from '../cluster/cluster-target.ts'
import { pick } from '../rude/plan.ts'
import { JOBS } from './queue-plan.ts'

/** One version of a scheduled message. Times are the simulator's. */
interface Entry {
  readonly id: string
  /** Of the jobs topic. */
  readonly partition: number
  readonly value: string
  readonly dueMs: number
  isAcknowledged: boolean
  /** Whether a cancellation or a replacement was sent. */
  mayBeWithdrawn: boolean
  /** When that was acknowledged. */
  withdrawnMs: number
}

const DELAY_MS_MAX = 6000
const PAUSE_MS_MAX = 600

export class ScheduleBook {
  readonly #world: World
  readonly #partitionCount: number
  readonly #entries: Entry[] = []

  constructor(world: World, partitionCount: number) {
    this.#world = world
    this.#partitionCount = partitionCount
  }

  get counts(): Record<string, number> {
    return {
      'scheduled messages': this.#entries.filter(({ isAcknowledged }) => isAcknowledged).length,
      'timely cancellations': this.#entries.filter(({ withdrawnMs, dueMs }) => withdrawnMs < dueMs).length,
    }
  }

  add(id: string, delayMs: number): Entry {
    const message = {
      id,
      partition: this.#entries.length % this.#partitionCount,
      value: `${id}.${this.#entries.length}`,
      dueMs: Math.ceil(this.#world.nowMs) + delayMs,
    }
    const entry = { ...message, isAcknowledged: false, mayBeWithdrawn: false, withdrawnMs: Infinity }
    this.#entries.push(entry)
    return entry
  }

  /** @returns whether the call was acknowledged */
  async schedule(producer: Producer, entry: Entry): Promise<boolean> {
    const { id, partition, value, dueMs } = entry
    const result = await unlessFailed(
      producer.schedule(JOBS, { partition, value }, { id, at: new Date(WALL_START_MS + dueMs) }),
    )
    entry.isAcknowledged ||= result !== null
    return result !== null
  }

  async cancel(producer: Producer, entry: Entry): Promise<void> {
    entry.mayBeWithdrawn = true
    if ((await unlessFailed(producer.cancelScheduled(JOBS, entry.id))) !== null)
      entry.withdrawnMs = this.#world.nowMs
  }

  async run(env: Env, bootstrap: string): Promise<never> {
    const producer = new Producer({ env, bootstrap })
    const rng = env.rng.fork('fate')
    for (let count = 0; ; count++) {
      void this.#play(env, producer, `id${count}`, rng.fork(`id/${count}`))
      await pause(env, rng.below(PAUSE_MS_MAX))
    }
  }

  /** @param sent the committed values of the jobs topic. @returns a description of the first missing message; null if there is none */
  findMissing(sent: readonly string[]): string | null {
    const missing = this.#entries.find(
      ({ value, isAcknowledged, mayBeWithdrawn }) =>
        isAcknowledged && !mayBeWithdrawn && !sent.includes(value),
    )
    return missing === undefined ? null : `${missing.value}, due at ${missing.dueMs} ms, is not sent`
  }

  /** @param seenMs when a worker first got this value @param isWhole whether no lost partition may have affected the message */
  judge(
    sent: readonly string[],
    seenMs: (value: string) => number,
    violate: (invariant: string, details: string) => void,
    isWhole: (entry: Entry) => boolean = () => true,
  ): void {
    for (const entry of this.#entries) {
      const { value, dueMs, withdrawnMs } = entry
      const { length } = isWhole(entry) ? sent.filter((each) => each === value) : []
      const what = `${value}, due at ${dueMs} ms,`
      if (length > 1) violate('scheduled-once', `${what} is sent ${length} times`)
      // Clocks read whole milliseconds.
      if (length > 0 && withdrawnMs < dueMs - 1)
        violate('cancellation-wins', `${what} was withdrawn at ${withdrawnMs.toFixed(1)} ms, and is sent`)
      if (seenMs(value) < dueMs) violate('never-early', `${what} arrives at ${seenMs(value).toFixed(1)} ms`)
    }
  }

  /** The calls for one id follow each other. After a failed one there are no more, because it may still arrive. */
  async #play(env: Env, producer: Producer, id: string, rng: Rng): Promise<void> {
    const entry = this.add(id, rng.below(DELAY_MS_MAX))
    if (!(await this.schedule(producer, entry))) return
    // Many second calls race with the due time.
    const untilDueMs = entry.dueMs - this.#world.nowMs
    await pause(env, Math.max(0, untilDueMs - pick(rng, [rng.below(DELAY_MS_MAX), rng.below(100), -500])))
    const next = pick(rng, ['nothing', 'repeat', 'cancel', 'cancel', 'replace'])
    if (next === 'repeat') await this.schedule(producer, entry)
    if (next === 'cancel') await this.cancel(producer, entry)
    if (next !== 'replace') return
    entry.mayBeWithdrawn = true
    if (await this.schedule(producer, this.add(id, rng.below(DELAY_MS_MAX))))
      entry.withdrawnMs = this.#world.nowMs
  }
}
