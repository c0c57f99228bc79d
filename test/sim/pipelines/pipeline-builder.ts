/** Turns the steps of a plan into calls of the product's `stream`. */
import type { ClientEnv } from '@millrace/base'
import type { Serde } from '@millrace/client'
import { json, store, stream, string } from '@millrace/consumer-client'
import type { StateAttempt, Stream } from '@millrace/consumer-client'
import { sleep } from '../rude/stage.ts'
import { type Aggregation, type Flow, isBranchMeeting, isWritten, type KeySerde, type Step } from './flow.ts'
import type { PipelinePlan, RunPlan } from './pipeline-plan.ts'
import {
  addInOrder,
  BUCKET_MS,
  combine,
  entryOf,
  newKeyOf,
  sleepMsOf,
  type Value,
  valuesOf,
} from './step-logic.ts'
import type { Key, TypedTopics } from './typed-topics.ts'

interface BuilderOptions {
  readonly plan: PipelinePlan
  readonly topics: TypedTopics
  readonly env: ClientEnv
  /** Whether this is the version after the step's `change`. */
  readonly isChanged: boolean
  /** Whether two branches each get a `keyBy` before they are merged. */
  readonly separatesBranches: boolean
}

type Records = Stream<Key, Value>

interface KeyFormat {
  readonly kind: KeySerde
  readonly serde: Serde<Key>
}

interface Built extends KeyFormat {
  readonly records: Records
}

export class PipelineBuilder {
  /** Whether keys meet whose bytes may differ. */
  hasUnalignedKeys = false
  readonly #options: BuilderOptions
  readonly #built = new Map<Flow, Built>()

  constructor(options: BuilderOptions) {
    this.#options = options
  }

  endsOf({ flow, output, ends }: RunPlan): Records[] {
    return [
      this.#build(flow).records.to(this.#options.topics.get(output)),
      ...ends.map((end) => this.#build(end).records),
    ]
  }

  #build(flow: Flow): Built {
    if (!this.#built.has(flow)) {
      const { plan, topics } = this.#options
      if (typeof flow === 'string')
        this.#built.set(flow, {
          ...this.#formatOf(flow),
          records: stream(topics.get(flow), { time: timeOf(plan, topics, flow) }),
        })
      else {
        const built = this.#append(flow, this.#build(flow.input))
        this.#built.set(
          flow,
          isWritten(flow) ? { ...built, records: built.records.to(topics.get(flow.name)) } : built,
        )
      }
    }
    return this.#built.get(flow)!
  }

  #append(step: Step, input: Built): Built {
    const { plan, topics } = this.#options
    if (step.kind === 'keyBy') {
      const keyOf = ({ value }: { value: Value }): Key => topics.keyOf(newKeyOf(step, value))
      if (step.serde === undefined)
        return {
          kind: 'string',
          serde: string() as Serde<Key>,
          records: input.records.keyBy(step.name, keyOf as () => string) as Records,
        }
      const serde = topics.createSerde(step.serde, step.name)
      return { kind: step.serde, serde, records: input.records.keyBy(step.name, keyOf, { serde }) }
    }
    if (step.kind === 'joinTable') {
      const aligned = this.#aligned(step, input, this.#formatOf(step.table))
      const options = { ...joinOptions(step), time: timeOf(plan, topics, step.table) }
      return { ...aligned, records: aligned.records.joinTable(step.name, topics.get(step.table), options) }
    }
    if (!('other' in step)) return { ...input, records: this.#keepKey(step, input.records) }
    const other = this.#aligned(step, this.#build(step.other), input)
    if (step.kind === 'merge') {
      const needsKeyBy = this.#options.separatesBranches && isBranchMeeting(step)
      const [first, second] = [input, other].map(
        (side, at) => (needsKeyBy ? rekeyed(`${step.name}-${at}`, side, side) : side).records,
      )
      return { ...input, records: first!.merge(second!) }
    }
    return {
      ...input,
      records: input.records.join(step.name, other.records, {
        ...joinOptions(step),
        withinMs: step.withinMs,
      }),
    }
  }

  #keepKey(step: Exclude<Step, { kind: 'keyBy' | 'joinTable' | 'merge' | 'join' }>, input: Records): Records {
    const { name } = step
    switch (step.kind) {
      case 'to':
        return input
      case 'filter':
        return input.filter(({ value }) => valuesOf(step, value).length > 0)
      case 'map': {
        const { concurrency } = step
        const valueOf = async ({ value }: { value: Value }): Promise<Value> => {
          await sleep(this.#options.env, sleepMsOf(step, value))
          return valuesOf(step, value)[0]!
        }
        return concurrency === undefined ? input.map(valueOf) : input.map(name, valueOf, { concurrency })
      }
      case 'flatMap':
        return input.flatMap(({ value }) => valuesOf(step, value))
      case 'deduplicate':
        return input.deduplicate(name, {
          id: ({ value, time }) => entryOf(value, time),
          withinMs: 2000,
          order: step.order,
          graceMs: step.graceMs,
        })
      case 'relay':
        return this.#relay(step, input)
      case 'aggregate':
        return this.#aggregate(step, input)
      case 'process': {
        const { stores, add, take } = buckets(step, 0)
        return input.process<Value>(name, {
          stores,
          graceMs: step.graceMs,
          onRecord: ({ value }, context) => add(value, context),
          onTimer: (timer, context) => context.emit(take(timer.name, context)),
        })
      }
    }
  }

  #relay({ name, method, order, graceMs, change }: Step & { kind: 'relay' }, input: Records): Records {
    const { isChanged } = this.#options
    if (change === (isChanged ? 'remove' : 'add')) return input
    const ownName = isChanged && change === 'rename' ? `${name}-new` : name
    const sorting = { order: isChanged && change === 'stop sorting' ? 'arrival' : order, graceMs } as const
    if (method === 'deduplicate')
      return input.deduplicate(ownName, { ...sorting, id: ({ id }) => id, withinMs: 2000 })
    return input.process<Value>(ownName, { ...sorting, onRecord: ({ value }, { emit }) => emit(value) })
  }

  #aggregate(
    { name, window, order, graceMs, emit, allowedLatenessMs }: Step & Aggregation,
    input: Records,
  ): Records {
    // A sort passes a record at once that is older than the grace period.
    const isSorted =
      order === 'event-time' &&
      graceMs !== 0 &&
      ['none', 'fast-clock', 'future'].includes(this.#options.plan.flaw)
    const options = {
      order,
      initial: (): string[] => [],
      add: (entries: string[], { value, time }: { value: Value; time: number }) =>
        isSorted ? addInOrder(entries, entryOf(value, time)) : [...entries, entryOf(value, time)],
    }
    if (window === null) return input.aggregate(name, { ...options, graceMs })
    return input.aggregate(name, {
      ...options,
      window: { ...window, graceMs, allowedLatenessMs },
      emit,
      merge: (earlier, later) => [...earlier, ...later],
    })
  }

  #formatOf(topic: string): KeyFormat {
    const { topics } = this.#options
    return { kind: topics.keySerdeOf(topic), serde: topics.get(topic).key }
  }

  #aligned({ name }: Step, side: Built, format: KeyFormat): Built {
    if (format.serde === side.serde || (format.kind === side.kind && format.kind !== 'avro')) return side
    if (this.#options.plan.alignsKeys) return rekeyed(`${name}-key`, side, format)
    this.hasUnalignedKeys = true
    return side
  }
}

function rekeyed(name: string, { records }: Built, { kind, serde }: KeyFormat): Built {
  return { kind, serde, records: records.keyBy(name, ({ key }) => key, { serde }) }
}

/** The two sides of `consumer.join` share this function, although a run may write one of them. */
export function timeOf({ timeFrom }: PipelinePlan, topics: TypedTopics, name: string) {
  if (timeFrom === 'timestamp' || !topics.isProduced(name)) return undefined
  return ({ value, timestamp }: { value: Value; timestamp: number }) =>
    value !== null && 'time' in value ? value.time! : timestamp
}

export function joinOptions({ isLeft, graceMs }: Step & { kind: 'join' | 'joinTable' }) {
  return { combine, graceMs, kind: isLeft ? ('left' as const) : ('inner' as const) }
}

export function buckets({ name }: Step, graceMs: number) {
  const open = store(name, json<Record<string, string[]>>())
  return {
    stores: [open],
    add: (value: Value, { state, timers, time }: Omit<StateAttempt, 'origin'>): void => {
      const start = time - (time % BUCKET_MS)
      const all = state.get(open) ?? {}
      state.set(open, { ...all, [start]: [...(all[start] ?? []), entryOf(value, time)] })
      timers.set(String(start), { eventTime: start + BUCKET_MS + graceMs })
    },
    take: (start: string, { state }: Pick<StateAttempt, 'state'>): Value => {
      const { [start]: entries, ...others } = state.get(open)!
      state.set(open, others)
      return { start: Number(start), end: Number(start) + BUCKET_MS, value: entries! }
    },
  }
}
