/**
 * The step of a transform with `stores` or `onTimer`, and of `Stream.process`.
 *
 * Each attempt fires its key's due timers before it calls the handler. Due timers can't be determined when a job is queued,
 * because with `concurrency` an earlier message that sets a timer may still be running.
 */
import { createHash } from 'node:crypto'
import { ConfigError, MillraceError } from '@millrace/client'
import { messageId } from '@millrace/handlers'
import type { Attempt, Output, Store } from '@millrace/handlers'
import type { StateTable } from '../core/state-table.ts'
import { TRANSFORM_SHAPE } from '../core/stored-shape.ts'
import { loadTimers, storeTimers, withoutTimer, withTimer } from '../core/timer-list.ts'
import type { WriteBuffer } from '../core/write-buffer.ts'
import type { ProcessContext } from '../pipeline-options.ts'
import type { KeyState, KeyTimers, StateAttempt, Timer } from '../state-options.ts'
import { copyData } from './data-copy.ts'
import { EarlyTimers } from './early-timers.ts'
import { Envelope } from './envelope.ts'
import { andThen, eachInOrder, isThenable } from './maybe-async.ts'
import { toTimestampMs } from './option-checks.ts'
import { withResult } from './stateless-steps.ts'
import { crashIdOf, Step } from './step.ts'
import type { StepContext, StoreSpec } from './step.ts'
import { store as checkedStore } from './store.ts'
import {
  decodeValue,
  deserializeField,
  encodeValue,
  mayDecodeAsync,
  serializeClone,
  storeSerdeOf,
} from './stored-form.ts'
import { keyMessage } from './stored-record.ts'

export interface KeyedHandlers {
  readonly stores?: readonly Store<unknown, never>[] | undefined
  readonly onRecord: (item: never, call: HandlerCall) => unknown
  readonly onTimer?: ((timer: Timer<unknown>, call: HandlerCall) => unknown) | undefined
}

/** The most stores per transform, so that their statistics fit into the commit metadata. */
const STORES_MAX = 16
/** The most timers per key. They are stored as one entry, which every change rewrites. */
const TIMERS_MAX = 1000
/**
 * The maximum number of timers that may fire before one message is handled. Without a limit, a timer that keeps rescheduling
 * itself in the past would block the event loop for ever.
 */
const FIRINGS_MAX = 100_000
/** The length of a timer's id, in base-64 digits of a SHA-256 hash. */
const TIMER_ID_LENGTH = 22

export class KeyedStep extends Step {
  override readonly stores: readonly StoreSpec[]
  readonly handlers: KeyedHandlers
  /** Maps each store's name to its index in `stores`. The two timer stores come after them. */
  readonly indexes: ReadonlyMap<string, number>
  readonly earlyTimers: EarlyTimers = new EarlyTimers(this)

  /** @throws ConfigError */
  constructor(name: string, handlers: KeyedHandlers) {
    super(name)
    const { stores = [], onTimer } = handlers
    validateStores(stores)
    const prefix = name === '' ? '_' : `_${name}-`
    const timerStores = [
      { name: `${prefix}timers` },
      { name: `${prefix}clock-timers`, isDueByClock: true } as const,
    ]
    this.stores = [...stores, ...(onTimer === undefined ? [] : timerStores)].map((each) => ({
      ...each,
      shape: TRANSFORM_SHAPE,
    }))
    this.handlers = handlers
    this.indexes = new Map(stores.map((store, index) => [store.name, index]))
  }

  override keyOf(entryKey: string): string {
    return entryKey
  }

  onRecord(context: StepContext, record: Envelope, side: number): unknown {
    this.keyCheck?.onRecord(context, record, side)
    if (this.handlers.onTimer !== undefined)
      this.earlyTimers.onRecord(context, record, context.task.tables[this.firstTable + this.indexes.size]!)
    const watermarkMs = Math.max(record.watermarkMs, record.time)
    return new KeyAttempt(this, context, record, record.stateKey, watermarkMs).run(this.itemOf(record))
  }

  override onDue(context: StepContext, key: string, tableIndex: number): unknown {
    const { draft, task } = context
    const watermarkMs = context.taskWatermarkMs - this.lagMs
    const timerIndex = this.firstTable + this.indexes.size
    if (tableIndex >= timerIndex)
      return new KeyAttempt(this, context, null, key, watermarkMs).run(null as never)
    const table = task.tables[tableIndex]!
    const { dueMs } = draft.get(table, key)
    // Keep the value if its key has a timer due before the expiry, because that timer must still see it. (A running message may
    // have set the timer after this job was queued.) A later job deletes the value.
    const timerMs = this.handlers.onTimer ? draft.get(task.tables[timerIndex]!, key).dueMs : Infinity
    if (dueMs <= Math.min(watermarkMs, timerMs)) draft.delete(table, key)
    return undefined
  }

  /** Passes the values that a handler call has emitted to the next step. */
  emit(context: StepContext, cause: Envelope, { emitted }: HandlerCall): unknown {
    return eachInOrder(emitted ?? [], (value, index) => {
      const result = withResult(cause, value, `${cause.path}#${index}`)
      if (cause.stateKey !== null) result.series = this.seriesOf(cause.stateKey)
      return this.forward(context, result)
    })
  }
}

function validateStores(stores: readonly Store<unknown, never>[]): void {
  const given: unknown = stores
  if (
    !Array.isArray(given) ||
    given.some((each) => typeof (each as Store<unknown> | null)?.ttlMs !== 'number')
  )
    throw new ConfigError("stores must be a list of stores, such as [store('balances', json())]")
  for (const each of stores) checkedStore(each.name, each.serde, { ttlMs: each.ttlMs })
  if (stores.length > STORES_MAX)
    throw new ConfigError(
      `a transform or step may have ${STORES_MAX} stores, not ${stores.length}: keep several values in one`,
    )
  const duplicate = stores.find(({ name }, at) => stores.findIndex((other) => other.name === name) !== at)
  if (duplicate !== undefined) throw new ConfigError(`two stores have the name ${duplicate.name}: rename one`)
}

/** Fires one key's due timers, and then handles its record, if there is one. Implements the `state` object of handlers. */
class KeyAttempt implements KeyState {
  readonly #step: KeyedStep
  readonly #context: StepContext
  readonly #draft: WriteBuffer
  readonly #record: Envelope | null
  readonly #key: string | null
  /** Event-time timers up to this time are due. */
  readonly #watermarkMs: number
  /** The current event time, for setting and checking the expiry of values. */
  #nowMs: number
  /** The key stored with the firing timer. Set only if decoding the raw key would need a validator or a schema lookup. */
  #serializedTimerKey: string | undefined
  /** What a crash in the record's handler is blamed on. */
  readonly #blamedId: number | undefined
  #firingCount = 0
  /** The table and the time of the timer that fired last. */
  #lastFired: readonly [StateTable, number] | null = null
  #hasEnded = false

  constructor(
    step: KeyedStep,
    context: StepContext,
    record: Envelope | null,
    key: string | null,
    watermarkMs: number,
  ) {
    this.#step = step
    this.#context = context
    this.#draft = context.draft
    this.#record = record
    this.#blamedId = context.blame?.id
    this.#key = key
    this.#nowMs = this.#watermarkMs = watermarkMs
  }

  run(item: never): unknown {
    let result: unknown
    try {
      result = this.#fireTimersThenHandle(item)
    } finally {
      this.#hasEnded = !isThenable(result)
    }
    return this.#hasEnded ? result : Promise.resolve(result).finally(() => (this.#hasEnded = true))
  }

  #fireTimersThenHandle(item: never): unknown {
    const [context, record] = [this.#context, this.#record]
    for (let table = this.#dueTimerTable(); table !== null; table = this.#dueTimerTable()) {
      const result = this.#fireTimer(table)
      // A job without a record fires one timer, so that the timers of all keys fire in time order.
      if (record === null) return result
      if (isThenable(result)) return Promise.resolve(result).then(() => this.#fireTimersThenHandle(item))
    }
    if (record === null) return undefined
    if (this.#firingCount > 0) context.timerName = null
    if (context.blame === null) return this.#handle(record, item)
    return context.blame.moveTo(this.#blamedId!).then(() => this.#handle(record, item))
  }

  get isTransform(): boolean {
    return this.#step.name === ''
  }

  #handle(record: Envelope, item: never): unknown {
    const [step, context] = [this.#step, this.#context]
    this.#nowMs = this.#watermarkMs
    const call = new HandlerCall(
      context.attempt,
      this,
      record,
      context.outputAt(record.time, record.watermarkMs),
    )
    const result = step.handlers.onRecord(item, call)
    return step.name === '' ? result : andThen(result, () => step.emit(context, record, call))
  }

  #dueTimerTable(): StateTable | null {
    const key = this.#key
    if (this.#step.handlers.onTimer === undefined || key === null) return null
    const [eventTimeTable, wallClockTable] = this.#timerTables()
    const isDue = (table: StateTable, nowMs: number): boolean =>
      (table.mayHaveDue(nowMs) || this.#draft.writes.length > 0) && this.#draft.get(table, key).dueMs <= nowMs
    return this.#withErrorReporting(() => {
      if (isDue(eventTimeTable, this.#watermarkMs)) return eventTimeTable
      return isDue(wallClockTable, this.#context.task.wallMs) ? wallClockTable : null
    })
  }

  /** Removes and fires the key's earliest timer in this table. */
  #fireTimer(table: StateTable): unknown {
    const [step, context, stateKey] = [this.#step, this.#context, this.#requireKey()]
    const { timers, key: kept } = loadTimers(this.#draft, table, stateKey)
    const [name, atMs, setBy = atMs] = timers[0]!
    storeTimers(this.#draft, table, stateKey, { timers: timers.slice(1), key: kept })
    context.timerName = name
    if (++this.#firingCount > FIRINGS_MAX)
      throw new RangeError(`it has fired ${FIRINGS_MAX} times before one message: set it to a later time`)
    const isInEventTime = table === this.#timerTables()[0]
    if (isInEventTime && this.#record !== null) step.earlyTimers.onFired(context, this.#record, name, atMs)
    const timeMs = (this.#nowMs = isInEventTime || this.#watermarkMs === -Infinity ? atMs : this.#watermarkMs)
    this.#serializedTimerKey = kept
    this.#lastFired = [table, atMs]
    const what = 'key of a timer'
    const key =
      kept === undefined
        ? decodeValue(step.keySerde, stateKey, what)
        : deserializeField(kept, step.keySerde, what)
    const cause = {
      time: atMs,
      // A timer's own time may come from the wall clock, and then differs when a crash repeats the call that set it.
      get id() {
        const hash = createHash('sha256').update(JSON.stringify([step.name, stateKey, name, setBy]))
        return `timer@${hash.digest('base64url').slice(0, TIMER_ID_LENGTH)}`
      },
    }
    const call = new HandlerCall(context.attempt, this, cause, context.outputAt(timeMs, timeMs))
    const fire = (): unknown => {
      const result = step.handlers.onTimer!({ key, name }, call)
      if (step.name === '') return result
      return andThen(result, () =>
        andThen(keyMessage(context, step, stateKey), (message) => {
          const record = new Envelope(message, stateKey, timeMs, timeMs)
          record.ownId = cause.id
          return step.emit(context, record, call)
        }),
      )
    }
    const { blame } = context
    return blame === null
      ? fire()
      : blame.moveTo(crashIdOf(JSON.stringify([step.name, stateKey, name]))).then(fire)
  }

  get<Value>(store: Store<Value, never>): Value | undefined {
    const table = this.#tableOf(store)
    const { value, dueMs } = this.#withErrorReporting(() => this.#draft.get(table, this.#requireKey()))
    if (value === null || dueMs <= this.#nowMs) return undefined
    return decodeValue(storeSerdeOf(store), value, `value of the store ${store.name}`)
  }

  set<Input>(store: Store<unknown, Input>, value: Input): void {
    const table = this.#tableOf(store)
    const stored = encodeValue(storeSerdeOf(store), value, `value for the store ${store.name}`)
    if (stored === null) this.delete(store)
    else
      this.#draft.set(
        table,
        this.#requireKey(),
        stored,
        store.ttlMs === Infinity ? Infinity : this.#nowMs + store.ttlMs,
      )
  }

  delete(store: Store<unknown, never>): void {
    const table = this.#tableOf(store)
    this.#withErrorReporting(() => this.#draft.delete(table, this.#requireKey()))
  }

  /** @param at null cancels the timer @param setBy the id of the running handler call */
  setTimer(
    name: string,
    at: { readonly eventTime?: unknown; readonly clockTime?: unknown } | null,
    setBy: string,
  ): void {
    const [eventTimeTable, wallClockTable] = this.#timerTables()
    const isByEvent = at?.eventTime !== undefined
    const atMs = toTimestampMs(isByEvent ? at.eventTime : at?.clockTime)
    if (
      typeof name !== 'string' ||
      (at !== null && (atMs === null || (isByEvent && at.clockTime !== undefined)))
    )
      throw new ConfigError(
        "a timer takes a name and one valid time: timers.set('unpaid', { eventTime: time + 60_000 }), or { clockTime: deadline }",
      )
    const [firedTable, firedMs] = name === this.#context.timerName ? (this.#lastFired ?? []) : []
    if (atMs !== null && firedTable === (isByEvent ? eventTimeTable : wallClockTable) && atMs <= firedMs!)
      throw new ConfigError('a timer that sets itself again needs a later time, or it would fire for ever')
    const stateKey = this.#requireKey()
    for (const table of [eventTimeTable, wallClockTable]) {
      const { timers: earlier, key } = this.#withErrorReporting(() =>
        loadTimers(this.#draft, table, stateKey),
      )
      const isSet = atMs !== null && isByEvent === (table === eventTimeTable)
      const timers = isSet ? withTimer(earlier, [name, atMs, setBy]) : withoutTimer(earlier, name)
      if (timers.length > TIMERS_MAX)
        throw new MillraceError(
          'STATE_TOO_LARGE',
          `a key may have ${TIMERS_MAX} timers: keep the times in a store, and set a timer for the first`,
        )
      if (isSet || timers.length < earlier.length)
        storeTimers(this.#draft, table, stateKey, { timers, key: key ?? this.#serializeTimerKey() })
    }
  }

  #serializeTimerKey(): string | undefined {
    const record = this.#record
    if (record === null) return this.#serializedTimerKey
    const serde =
      this.#step.name === '' ? this.#context.task.serdesOf(record.message.topic).key : this.#step.keySerde
    return mayDecodeAsync(serde) || mayDecodeAsync(this.#step.keySerde)
      ? serializeClone(record.key)
      : undefined
  }

  #requireKey(): string {
    return this.#key ?? this.#record!.requireKey()
  }

  #timerTables(): [StateTable, StateTable] {
    this.requireRunning()
    const { handlers, indexes, firstTable } = this.#step
    if (handlers.onTimer === undefined)
      throw new ConfigError('timers need the option onTimer, which handles them')
    const { tables } = this.#context.task
    return [tables[firstTable + indexes.size]!, tables[firstTable + indexes.size + 1]!]
  }

  #tableOf(store: Store<unknown, never>): StateTable {
    this.requireRunning()
    const index = this.#step.indexes.get((store as Partial<typeof store> | undefined)?.name ?? '')
    if (index !== undefined && this.#step.stores[index]!.ttlMs === store.ttlMs)
      return this.#context.task.tables[this.#step.firstTable + index]!
    throw new ConfigError(
      typeof store === 'object'
        ? `the store ${store.name} is not in the option stores: add it there`
        : "state takes a store, and uses the message's key by itself: state.get(balances)",
    )
  }

  requireRunning(): void {
    if (this.#hasEnded)
      throw new MillraceError(
        'STATE_ENDED',
        'state or timers were used after their handler had ended: await the work that uses them',
      )
    if (this.#context.task.isClosed)
      throw new MillraceError('PARTITION_LOST', "this member no longer has the key's partition")
  }

  #withErrorReporting<Result>(read: () => Result): Result {
    try {
      return read()
    } catch (error) {
      this.#context.task.onError(error)
      throw error
    }
  }
}

/** The last argument of a handler. */
export class HandlerCall implements StateAttempt, ProcessContext<unknown> {
  readonly output: Output
  emitted: unknown[] | null = null
  readonly #attempt: Attempt
  readonly #keyAttempt: KeyAttempt
  readonly #cause: Pick<Envelope, 'id' | 'time'>

  constructor(attempt: Attempt, of: KeyAttempt, cause: Pick<Envelope, 'id' | 'time'>, output: Output) {
    this.output = output
    this.#attempt = attempt
    this.#keyAttempt = of
    this.#cause = cause
  }

  get id(): string {
    const cause = this.#cause
    return cause instanceof Envelope && this.#keyAttempt.isTransform ? messageId(cause.message) : cause.id
  }

  get time(): number {
    return this.#cause.time
  }

  get number(): number {
    return this.#attempt.number
  }

  /** A timer that fires just before a message must not appear to be that message. */
  get origin(): Attempt['origin'] {
    return this.#cause instanceof Envelope ? this.#attempt.origin : { ...this.#attempt.origin, offset: -1 }
  }

  get signal(): AbortSignal {
    return this.#attempt.signal
  }

  get state(): KeyState {
    return this.#keyAttempt
  }

  get timers(): KeyTimers {
    return {
      set: (name, at) => this.#keyAttempt.setTimer(name, (at as typeof at | null) ?? {}, this.id),
      cancel: (name) => this.#keyAttempt.setTimer(name, null, ''),
    }
  }

  get emit(): (value: unknown) => void {
    return (value) => {
      this.#keyAttempt.requireRunning()
      ;(this.emitted ??= []).push(copyData(value))
    }
  }
}
