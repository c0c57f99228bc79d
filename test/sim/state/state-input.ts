/** The records that an application with state reads, and their writer. */
import { type Env, type Rng, seededRng } from '@millrace/base'
import { MillraceError } from '@millrace/client'
import type { Producer } from '@millrace/producer-client'
import { pick } from '../rude/plan.ts'
import { sleep } from '../rude/stage.ts'
import type { StatePlan } from './state-plan.ts'

/** A record's value. */
export interface Input {
  readonly id: number
  readonly time: number
  /** The key for `by`. */
  readonly group: string
  /** What a keyed handler does. With `silent`, it only adds to a total, and sends nothing. */
  readonly action: 'note' | 'erase' | 'recent' | 'timer' | 'clock' | 'cancel' | 'silent'
  readonly timerName: string
  readonly delayMs: number
  readonly clockTime: number
  /** `poison` makes the handler throw, `refused` has output that is too large, and `future` has a time in 2099. */
  readonly flaw: 'poison' | 'refused' | 'future' | null
}

/** When a record was passed to the producer, and when that had an answer, on the wall clock. */
export interface Delivery {
  readonly sentMs: number
  settledMs: number
}

/** The last record of each partition has this key, if only records move the event time. Its results are not judged. */
export const SENTINEL = 'sentinel'

const ROUND_MS = 300
/** Outlasts every window, timer and time to live. The writer has to wait, because a time ahead of the clock closes nothing. */
const SENTINEL_DELAY_MS = 11_000
const YEAR_2099_MS = Date.UTC(2099, 0)
const ACTIONS = ['note', 'erase', 'recent', 'recent', 'timer', 'timer', 'clock', 'cancel', 'silent'] as const

class Aborted extends Error {}

export class InputWriter {
  /** By the records' ids. */
  readonly deliveries: Delivery[] = []
  readonly #plan: StatePlan
  readonly #env: Env
  readonly #producer: Producer
  readonly #rng: Rng

  constructor(plan: StatePlan, env: Env, producer: Producer) {
    this.#plan = plan
    this.#env = env
    this.#producer = producer
    this.#rng = seededRng(plan.seed).fork('input')
  }

  async writeWhile(goesOn: () => boolean): Promise<void> {
    const { hasSilence, idleMs, hasAborts } = this.#plan
    const rng = this.#rng
    for (let round = 0; round < 30 || goesOn(); round++) {
      const count = round % 25 === 0 ? 12 : 1 + rng.below(2)
      await this.#write(count, (partition) => this.#draw(partition), hasAborts && rng.below(5) === 0)
      await sleep(this.#env, hasSilence && round % 25 === 15 ? idleMs! + 3000 : ROUND_MS)
    }
  }

  /** Writes a record to each partition that closes all windows, and makes all event timers due. */
  async writeSentinels(): Promise<void> {
    const draw = (partition: number): [string, Input] => {
      const time = this.#env.clock.wallMs() - (this.#plan.lagMs ?? 0)
      return [SENTINEL, { ...this.#draw(partition)[1], time: Math.floor(time), group: SENTINEL, flaw: null }]
    }
    await sleep(this.#env, SENTINEL_DELAY_MS)
    while (!(await this.#write(1, draw, false))) await sleep(this.#env, ROUND_MS)
  }

  /** @param count for each partition of each input @returns whether all are stored for sure */
  async #write(
    count: number,
    draw: (partition: number) => [string, Input],
    aborts: boolean,
  ): Promise<boolean> {
    const { inputs, partitions, lagMs, hasAborts } = this.#plan
    const firstId = this.deliveries.length
    const sendAll = async (sender: Pick<Producer, 'send'>): Promise<void> => {
      const sends: Promise<unknown>[] = []
      for (const topic of inputs)
        for (let at = 0; at < count * partitions; at++) {
          const partition = at % partitions
          const [key, value] = draw(partition)
          const timestamp = lagMs === null ? value.time : undefined
          sends.push(sender.send(topic, { key, value: JSON.stringify(value), partition, timestamp }))
        }
      await Promise.all(sends)
      if (aborts) throw new Aborted()
    }
    try {
      await (hasAborts ? this.#producer.transaction(sendAll) : sendAll(this.#producer))
      return true
    } catch (error) {
      // The judge reads the input, so it knows what was stored.
      if (error instanceof Aborted || error instanceof MillraceError) return false
      throw error
    } finally {
      for (const delivery of this.deliveries.slice(firstId)) delivery.settledMs = this.#env.clock.wallMs()
    }
  }

  #draw(partition: number): [key: string, value: Input] {
    const { keysPerPartition, disorderMs, lagMs, inputs } = this.#plan
    const rng = this.#rng
    const nowMs = Math.floor(this.#env.clock.wallMs())
    const flaw = rng.below(30) === 0 ? pick(rng, this.#flaws()) : null
    const behindMs = (lagMs ?? 0) + rng.below(1 + (rng.below(25) === 0 ? 12_000 : disorderMs))
    const action = pick(rng, ACTIONS)
    const value = {
      id: this.deliveries.push({ sentMs: nowMs, settledMs: Infinity }) - 1,
      // Round times often fall on the very edge of a window.
      time: flaw === 'future' ? YEAR_2099_MS : Math.floor((nowMs - behindMs) / 50) * 50,
      group: `é:${rng.below(keysPerPartition + 1)}`,
      // With two inputs, the judge learns the order of a key's messages from their output.
      action: action === 'silent' && inputs.length > 1 ? 'note' : action,
      timerName: pick(rng, ['a', 'b', 'ü']),
      delayMs: pick(rng, [0, 50, 200, 1000, 4000]),
      clockTime: nowMs + rng.below(5000),
      flaw,
    }
    return [`${partition}:ü${rng.below(keysPerPartition)}`, value]
  }

  #flaws(): Input['flaw'][] {
    const { app, onFailure, lagMs, idleMs } = this.#plan
    const flaws: Input['flaw'][] = [null]
    if (onFailure === 'stop') return flaws
    if (lagMs !== null) flaws.push('future')
    if (app.kind === 'keyed' || (app.kind === 'aggregate' && idleMs === null)) flaws.push('poison')
    if (app.kind === 'keyed' && app.hasRefusals) flaws.push('refused')
    return flaws
  }
}
