/**
 * The step of `Stream.map` with `concurrency`. A record waits in a buffer while its call runs, so a commit need not wait for any
 * call. Entries are due at once, in the order of arrival. Their due time only keeps later steps from getting ahead of them.
 */
import type { Attempt } from '@millrace/handlers'
import { isRun } from '../core/sorted-runs.ts'
import { DEDUPLICATION_SHAPE } from '../core/stored-shape.ts'
import { copyData } from './data-copy.ts'
import type { Envelope } from './envelope.ts'
import { andThen } from './maybe-async.ts'
import { requireFunction } from './option-checks.ts'
import { SortStep } from './sort-step.ts'
import { requireResult, withResult } from './stateless-steps.ts'
import type { StepContext, StoreSpec, TaskView } from './step.ts'

interface Call {
  readonly entryKey: string
  /** The wall-clock time at which the record arrived. */
  readonly sinceMs: number
  readonly record: Envelope
  /** Null until the call starts. */
  result: Promise<unknown> | null
  isSettled: boolean
  /** A call starts before the attempt that awaits it, so it needs a signal of its own. */
  readonly controller: AbortController
}

/** One task's calls, oldest first. They may include one of a failed attempt, and may lack that of a restored entry. */
interface Calls {
  readonly list: Call[]
  /** The due time of the newest entry. That of a restored one is at most the store's floor. */
  dueMs: number
  /** Whether the watermark has fallen below `dueMs`. The buffer must then run empty, so that due times can fall too. */
  isAhead: boolean
}

type ValueOf = (record: Envelope, attempt: Pick<Attempt, 'signal'>) => unknown

/** The due time before the watermark is known. */
const EARLIEST_MS = -8.64e15

export class ConcurrentMapStep extends SortStep {
  override readonly stores: readonly StoreSpec[]
  override readonly isDueAtOnce: boolean = true
  readonly #valueOf: ValueOf
  readonly #concurrency: number
  readonly #calls = new WeakMap<TaskView, Calls>()

  /** @throws ConfigError */
  constructor(name: string, valueOf: ValueOf, concurrency: number) {
    super(name, 0)
    requireFunction('the second argument of map', valueOf, 'async ({ value }) => …')
    this.stores = [
      { ...SortStep.storeOf(name), isUnkeyed: true },
      { name: `_${name}-redriven`, shape: DEDUPLICATION_SHAPE, isUnkeyed: true },
    ]
    this.#valueOf = valueOf
    this.#concurrency = concurrency
  }

  override onRecord(context: StepContext, record: Envelope): unknown {
    const calls = this.#calls.get(context.task)
    if (calls === undefined) return this.#restoreCalls(context).then(() => this.onRecord(context, record))
    const { list } = calls
    const dueMs = Math.max(EARLIEST_MS, context.progressMs - this.lagMs)
    const isEmpty =
      list.length === 0 && context.task.tables[this.firstTable]!.firstDue(Number.MAX_VALUE) === undefined
    calls.dueMs = isEmpty ? dueMs : Math.max(dueMs, calls.dueMs)
    context.raiseFloor(this.firstTable, calls.dueMs)
    calls.isAhead = calls.dueMs > dueMs
    const entryKey = this.store(context, record, context.task.nextSequence(), calls.dueMs)
    // The call may read the value after an earlier step has used the same object for its next record.
    list.push(
      createCall(context, entryKey, record.isUnchanged ? record : record.withValue(copyData(record.value))),
    )
    this.#startWaiting(context.task, list)
    return undefined
  }

  override onRedriven(context: StepContext, record: Envelope): unknown {
    return this.onRecord(context, record)
  }

  override mayPostpone(task: TaskView, entryKey: string, timeoutMs: number): boolean {
    const calls = this.#calls.get(task)
    if (calls === undefined) return false
    const { list, isAhead } = calls
    const [first] = list
    if (first?.entryKey !== entryKey || first.isSettled || first.result === null) return false
    // Only a job can time out, so a call that hangs must get one.
    return list.length < this.#concurrency && !isAhead && task.wallMs - first.sinceMs < timeoutMs
  }

  override onDue(context: StepContext, entryKey: string): unknown {
    const list = this.#calls.get(context.task)?.list
    if (list === undefined) return this.#restoreCalls(context).then(() => this.onDue(context, entryKey))
    const call = this.#skipTo(list, entryKey)
    return andThen(this.take(context, entryKey), async (record) => {
      const own = call ?? createCall(context, entryKey, record)
      const running = this.#start(own)
      // A retry calls the function again.
      if (call !== undefined) list.shift()
      if (!own.isSettled) abortWith(context.attempt.signal, [own])
      const value = await running
      this.#startWaiting(context.task, list)
      return await this.forward(context, withResult(record, value))
    })
  }

  /** Drops the calls of failed attempts that come before the entry's own. */
  #skipTo(list: Call[], entryKey: string): Call | undefined {
    const at = list.findIndex((call) => call.entryKey === entryKey)
    if (at > 0) for (const { controller } of list.splice(0, at)) controller.abort()
    return at < 0 ? undefined : list[0]
  }

  #startWaiting(task: TaskView, list: readonly Call[]): void {
    if (task.isClosed || task.isSearching) return
    let at = Math.min(list.length, this.#concurrency)
    while (at > 0 && list[at - 1]!.result === null) at--
    for (const call of list.slice(at, this.#concurrency)) void this.#start(call)
  }

  #start(call: Call): Promise<unknown> {
    if (call.result !== null) return call.result
    const onSettled = (): void => void (call.isSettled = true)
    // Node creates a controller's signal, which is slow, only when it is first read.
    const attempt = {
      get signal() {
        return call.controller.signal
      },
    }
    call.result = (async () => requireResult('map', await this.#valueOf(call.record, attempt)))()
    // The record's due job gets the error.
    call.result.then(onSettled, onSettled)
    return call.result
  }

  /** Starts the calls of the entries that the partition's earlier owner has left. */
  async #restoreCalls(context: StepContext): Promise<void> {
    const { task } = context
    const list: Call[] = []
    // A deploy may have turned a sorting step into this one, whose buffer then has runs.
    const slots = task.tables[this.firstTable]!.listDue().filter(({ key }) => !isRun(key))
    for (const [entryKey, value] of slots.map((slot) => [slot.key, slot.value!] as const))
      try {
        const record = await this.read(context, entryKey, value)
        list.push(createCall(context, entryKey, record))
      } catch {
        // The entry's own job reads it again, so that the error is not blamed on another record.
      }
    // The attempt may have timed out, and its retry may have been faster.
    if (this.#calls.has(task)) return
    this.#calls.set(task, { list, dueMs: task.floors[this.firstTable]!, isAhead: false })
    abortWith(task.closing, list)
    this.#startWaiting(task, list)
  }
}

function createCall({ task }: StepContext, entryKey: string, record: Envelope): Call {
  return {
    entryKey,
    sinceMs: task.wallMs,
    record,
    result: null,
    isSettled: false,
    controller: new AbortController(),
  }
}

/** @param calls is read when the signal aborts */
function abortWith(signal: AbortSignal, calls: readonly Call[]): void {
  const abort = (): void => calls.forEach(({ controller }) => controller.abort(signal.reason))
  if (signal.aborted) abort()
  else signal.addEventListener('abort', abort, { once: true })
}
