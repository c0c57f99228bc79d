/** One process of the application with state. It draws its own limits, and its handlers are slow or fail now and then. */
import { type ClientEnv, type Rng, seededRng } from '@millrace/base'
import { Consumer, json, store, string, topic } from '@millrace/consumer-client'
import type { Message, Output, Run, StateAttempt, Store } from '@millrace/consumer-client'
import { protocolOf } from '../groups/protocol-plan.ts'
import { codeOf } from '../rude/judge.ts'
import { pick, SESSION_MS } from '../rude/plan.ts'
import { quietLog } from '../rude/rude-member.ts'
import { applyMessage, applyTimer, type KeyAccess, type KeyedStep, STORE_NAMES } from './keyed-logic.ts'
import { type Input, SENTINEL } from './state-input.ts'
import type { AggregateApp, JoinApp, KeyedApp, StatePlan } from './state-plan.ts'

export const GROUP = 'counter'
/** This topic refuses the output of a message with the flaw `refused`. */
export const NARROW = { name: 'narrow', bytesMax: 500 }

/** An application that was reset writes to other topics. */
export interface Outputs {
  readonly results: string
  readonly late: string
  readonly dead: string
}

export type MessagePlace = Pick<Message, 'topic' | 'partition' | 'offset'>

export interface MemberOptions {
  readonly plan: StatePlan
  readonly env: ClientEnv
  readonly bootstrap: string
  readonly machine: string
  /** How many processes the machine has run before. */
  readonly start: number
  readonly outputs: Outputs
  /** Called if the run stops by itself. */
  readonly onStopped: (error: unknown) => void
  /** Called if the run takes a message for the cause of the kills. */
  readonly onBlamed: (message: MessagePlace) => void
}

type InputMessage = Message<string, Input>

class Poison extends Error {}

export class StateMember {
  readonly run: Run
  /** Its run and its consumer are closed. */
  hasEnded = false
  readonly #options: MemberOptions
  readonly #rng: Rng
  readonly #consumer: Consumer
  /** One in so many calls of the application fails for a moment; 0: none. */
  readonly #hiccupOneIn: number

  constructor(options: MemberOptions) {
    const { plan, env, bootstrap, machine, start, onBlamed } = options
    const rng = seededRng(plan.seed).fork(`${machine}/${start}`)
    this.#options = options
    this.#rng = rng
    this.#hiccupOneIn = pick(rng, [0, 30, 100])
    this.#consumer = new Consumer({
      bootstrap,
      env,
      log: quietLog(() => {}),
      onEvent: (event) => {
        if (event.name === 'handler-error' && codeOf(event.error) === 'HANDLER_CRASHED') onBlamed(event)
      },
      group: GROUP,
      groupInstanceId: plan.isStatic ? machine : undefined,
      ...protocolOf(plan.protocols, machine, start).options({
        assignors: [plan.assignor],
        sessionTimeoutMs: SESSION_MS,
        heartbeatIntervalMs: 500,
      }),
      ...(plan.hasSmallFetches
        ? pick(rng, [{}, { partitionMaxBytes: 1 }, { partitionMaxBytes: 2000, prefetchBytes: 4000 }])
        : {}),
      noBrokerTimeoutMs: 3_600_000,
    })
    const { app } = plan
    if (app.kind === 'keyed') this.run = this.#transform(app)
    else this.run = app.kind === 'join' ? this.#join(app) : this.#aggregate(app)
    void this.#watch()
  }

  async #watch(): Promise<void> {
    await this.run.done.catch(this.#options.onStopped)
    await this.#consumer.close()
    this.hasEnded = true
  }

  #inputs() {
    return this.#options.plan.inputs.map((name) => topic(name, { key: string(), value: json<Input>() }))
  }

  #sharedOptions() {
    const { plan, outputs } = this.#options
    const rng = this.#rng
    return {
      from: 'earliest' as const,
      time: plan.lagMs === null ? undefined : ({ value }: InputMessage) => value.time,
      idleMs: plan.idleMs ?? Infinity,
      stateBytesMax: pick(rng, [0, 3000, 3000, undefined]),
      // Each commit takes about `outputBytesMax` at most, so a small one needs a short interval.
      ...pick(rng, [
        { outputBytesMax: 6000, commitIntervalMs: 100 },
        { outputBytesMax: 50_000, commitIntervalMs: 300 },
        { commitIntervalMs: 300 },
        { commitIntervalMs: 1000 },
      ]),
      transactionTimeoutMs: pick(rng, [3000, 15_000]),
      drainMs: pick(rng, [200, 10_000]),
      retry: { attempts: 100, backoffMs: 30, when: (error: unknown) => !(error instanceof Poison) },
      onFailure: plan.onFailure === 'dead-letter' ? { deadLetter: outputs.dead } : plan.onFailure,
    }
  }

  #windowedOptions() {
    const { plan, outputs } = this.#options
    const onLate = ({ value }: InputMessage, output: Output): void => {
      output.send(outputs.late, { value: JSON.stringify(value) })
      this.#maybeFail(null)
    }
    return {
      ...this.#sharedOptions(),
      to: topic(outputs.results, { key: string(), value: json() }),
      onLate: plan.hasOnLate ? onLate : undefined,
    }
  }

  #transform({ ttlMs, hasTimers }: KeyedApp): Run {
    const { env, outputs } = this.#options
    const rng = this.#rng
    const stores = new Map<string, Store<unknown>>(
      STORE_NAMES.map((name) => [name, store(name, json(), name === 'recent' ? { ttlMs } : {})]),
    )
    const order = pick(rng, ['partition', 'key', 'key'] as const)
    const workMsMax = pick(rng, order === 'key' ? [0, 20, 100] : [0, 10])
    const accessOf = ({ state, timers }: StateAttempt): KeyAccess => ({
      get: (name) => state.get(stores.get(name)!),
      set: (name, value) =>
        value === undefined ? state.delete(stores.get(name)!) : state.set(stores.get(name)!, value),
      timers: hasTimers ? timers : null,
    })
    const take = (
      key: string,
      output: Output,
      apply: () => KeyedStep | null,
      flaw: Input['flaw'],
    ): unknown => {
      const act = (): void => {
        const step = apply()
        const value = JSON.stringify({ ...step, wallMs: env.clock.wallMs() })
        if (step !== null) output.send(outputs.results, { key, value })
        if (flaw === 'refused') output.send(NARROW.name, { value: 'x'.repeat(NARROW.bytesMax) })
        this.#maybeFail(flaw)
      }
      if (workMsMax === 0) return act()
      const workMs = order === 'key' && rng.below(50) === 0 ? 1500 : rng.below(workMsMax)
      const work = new Promise<void>((resolve) => void env.timers.after(workMs, resolve))
      if (rng.below(2) === 0) return work.then(act)
      act()
      return work
    }
    return this.#consumer.transform(
      this.#inputs(),
      ({ key, value }, output, attempt) =>
        key === SENTINEL || take(key, output, () => applyMessage(accessOf(attempt), value), value.flaw),
      {
        ...this.#sharedOptions(),
        order,
        concurrency: pick(rng, order === 'key' ? [8, 64] : [1, 4]),
        aheadMax: pick(rng, [20, 10_000]),
        stores: [...stores.values()],
        onTimer: hasTimers
          ? ({ key, name }, output, attempt) =>
              take(key, output, () => applyTimer(accessOf(attempt), name, attempt.time), null)
          : undefined,
      },
    )
  }

  #aggregate({ window, emit, hasBy }: AggregateApp): Run {
    return this.#consumer.aggregate(this.#inputs()[0]!, {
      ...this.#windowedOptions(),
      window: { ...window, graceMs: this.#options.plan.graceMs },
      emit,
      by: hasBy ? ({ value }) => value.group : undefined,
      initial: (): number[] => [],
      add: (ids, { value }) => {
        ids.push(value.id)
        this.#maybeFail(value.flaw)
        return ids
      },
      merge: (earlier, later) => [...earlier, ...later],
    })
  }

  #join({ withinMs, keepsLeft }: JoinApp): Run {
    const [left, right] = this.#inputs()
    return this.#consumer.join(left!, right!, {
      ...this.#windowedOptions(),
      withinMs,
      graceMs: this.#options.plan.graceMs,
      kind: keepsLeft ? 'left' : 'inner',
      combine: (one, other) => {
        this.#maybeFail(null)
        return [one.id, other?.id ?? null]
      },
    })
  }

  #maybeFail(flaw: Input['flaw']): void {
    if (flaw === 'poison') throw new Poison('this message always fails')
    if (this.#hiccupOneIn > 0 && this.#rng.below(this.#hiccupOneIn) === 0) throw new Error('a hiccup')
  }
}
