/**
 * Judges a keyed transform. Each key's output lists its steps, and a model with plain maps takes the same steps. So the
 * application may choose where the order is free: between two inputs, and for clock timers. The model checks the rest.
 */
import { applyMessage, applyTimer, CLOCK_TIMER } from './keyed-logic.ts'
import type { KeyAccess, KeyedStep, StoreName } from './keyed-logic.ts'
import type { KeyedApp } from './state-plan.ts'
import type { Evidence, StateInvariant, Verdict } from './state-verdict.ts'
import type { Span, TimedInput } from './timed-input.ts'

/** A step, and the time of day at which it was taken. */
type KeyedResult = KeyedStep & { readonly wallMs: number }

interface ModelTimer {
  readonly name: string
  readonly atMs: number
  /** The highest time that the partition may have had when the timer was set. */
  readonly setAtMs: number
}

class Broken extends Error {
  readonly invariant: StateInvariant

  constructor(invariant: StateInvariant, text: string) {
    super(text)
    this.invariant = invariant
  }
}

export function judgeKeyed(
  app: KeyedApp,
  { input, results, deadIds, stores }: Evidence,
  verdict: Verdict,
): void {
  const failed = input.filter(({ flaw }) => flaw !== null).map(({ id }) => id)
  if (deadIds !== null) verdict.compare('plain-fold', 'the dead letter', failed, deadIds)
  const messages = Map.groupBy(
    input.filter(({ flaw }) => flaw === null),
    ({ key }) => key,
  )
  const steps = Map.groupBy(results, ({ key }) => key)
  for (const key of new Set([...messages.keys(), ...steps.keys()])) {
    const model = new KeyModel(app, messages.get(key) ?? [])
    try {
      for (const { value } of steps.get(key) ?? []) model.follow(value as KeyedResult)
      model.finish(key, stores, verdict)
    } catch (error) {
      if (!(error instanceof Broken)) throw error
      verdict.violate(error.invariant, `key ${key}: ${error.message}`)
    }
  }
}

class KeyModel {
  readonly #app: KeyedApp
  /** The messages that are left, by input. */
  readonly #queues: TimedInput[][]
  readonly #values = new Map<StoreName, unknown>()
  /** In the order in which they were set. */
  #timers: ModelTimer[] = []
  #expiry: Span = { lowMs: Infinity, highMs: Infinity }
  /** The time of the latest event timer since the last message. */
  #firedMs = -Infinity

  constructor(app: KeyedApp, messages: readonly TimedInput[]) {
    this.#app = app
    this.#queues = [...Map.groupBy(messages, ({ topic }) => topic).values()]
  }

  /** @throws Broken */
  follow(result: KeyedResult): void {
    const { cause, found } = result
    this.#passSilent()
    const expected = typeof cause === 'number' ? this.#handle(cause, found[2]) : this.#fire(cause, result)
    const [wanted, got] = [expected.found, found].map((values) => JSON.stringify(values))
    if (wanted !== got) throw new Broken('plain-fold', `step ${String(cause)} found ${got}, not ${wanted}`)
  }

  finish(key: string, stores: Evidence['stores'], verdict: Verdict): void {
    this.#passSilent()
    const [left] = this.#queues.flat()
    if (left !== undefined) return verdict.miss('liveness', `message ${left.id} has no output`)
    const [timer] = this.#timers
    if (timer !== undefined)
      return verdict.miss('fires-once', `key ${key}: the timer ${timer.name} for ${timer.atMs} never fires`)
    for (const [name, values] of stores) {
      // The time passes every expiry in the end.
      const wanted = name === 'recent' ? undefined : this.#values.get(name as StoreName)
      if (values.get(key) !== wanted)
        verdict.miss(
          'plain-fold',
          `key ${key}: ${name} has ${String(values.get(key))}, not ${String(wanted)}`,
        )
    }
  }

  /** Silent messages only add to a total, so their place among the timers makes no difference. */
  #passSilent(): void {
    const never = { lowMs: -Infinity, highMs: -Infinity }
    for (const queue of this.#queues)
      while (queue[0]?.action === 'silent') applyMessage(this.#access(never, never, null), queue.shift()!)
  }

  #handle(id: number, observed: unknown): KeyedStep {
    const message = this.#queues.find(([first]) => first?.id === id)?.shift()
    if (message === undefined) {
      const next = this.#queues.map(([first]) => first?.id ?? 'none').join(' or ')
      throw new Broken('plain-fold', `message ${id} has output, but the next one is ${next}`)
    }
    const { watermark } = message
    const due = this.#firstTimer(false)
    if (due !== undefined && due.atMs <= watermark.lowMs)
      throw new Broken('fires-once', `message ${id} at ${watermark.lowMs} passes a timer for ${due.atMs}`)
    if (this.#firedMs > watermark.highMs)
      throw new Broken(
        'fires-once',
        `a timer for ${this.#firedMs} passes message ${id} at ${watermark.highMs}`,
      )
    this.#firedMs = -Infinity
    return applyMessage(this.#access(watermark, watermark, observed), message)!
  }

  #fire([name, atMs]: readonly [string, number], { wallMs, found }: KeyedResult): KeyedStep {
    const timer = this.#firstTimer(name === CLOCK_TIMER)
    if (timer?.name !== name || timer.atMs !== atMs)
      throw new Broken('fires-once', `${name} fires for ${atMs}, but the first is ${JSON.stringify(timer)}`)
    this.#timers = this.#timers.filter((other) => other !== timer)
    if (name !== CLOCK_TIMER) this.#firedMs = Math.max(this.#firedMs, atMs)
    else if (wallMs < atMs) throw new Broken('fires-once', `a clock timer for ${atMs} fires at ${wallMs}`)
    // A timer that was set to the past may miss a value that had expired by then.
    const readAt = { lowMs: atMs, highMs: Math.max(atMs, timer.setAtMs) }
    return applyTimer(this.#access(readAt, { lowMs: atMs, highMs: atMs }, found[2]), name, atMs)
  }

  #firstTimer(isByClock: boolean): ModelTimer | undefined {
    return this.#timers
      .filter(({ name }) => (name === CLOCK_TIMER) === isByClock)
      .toSorted((one, other) => one.atMs - other.atMs)[0]
  }

  /** @param observed what the application has found in `recent`; it counts if the value may or may not have expired */
  #access(readAt: Span, setAt: Span, observed: unknown): KeyAccess {
    const { ttlMs, hasTimers } = this.#app
    const cancel = (name: string): void => {
      this.#timers = this.#timers.filter((timer) => timer.name !== name)
    }
    const timers: KeyAccess['timers'] = {
      cancel,
      set: (name, at) => {
        cancel(name)
        const atMs = Number('eventTime' in at ? at.eventTime : at.clockTime)
        this.#timers.push({ name, atMs, setAtMs: readAt.highMs })
      },
    }
    return {
      timers: hasTimers ? timers : null,
      get: (store) => {
        const { lowMs, highMs } = this.#expiry
        const hasExpired = highMs <= readAt.lowMs || (lowMs <= readAt.highMs && observed === null)
        return store === 'recent' && hasExpired ? undefined : this.#values.get(store)
      },
      set: (store, value) => {
        this.#values.set(store, value)
        if (store === 'recent') this.#expiry = { lowMs: setAt.lowMs + ttlMs, highMs: setAt.highMs + ttlMs }
      },
    }
  }
}
