/** One process of a run. It leaves every setting of the run at its default, and declares a transform's output only where readers need that. */
import type { ClientEnv } from '@millrace/base'
import { Consumer, json, store, stream, string, topic } from '@millrace/consumer-client'
import type { Run, StateAttempt, Stream } from '@millrace/consumer-client'
import { quietLog } from '../rude/rude-member.ts'
import type { Flow, PipelinePlan, RunPlan, Step } from './pipeline-plan.ts'
import {
  BUCKET_MS,
  choiceOf,
  combine,
  idOf,
  newKeyOf,
  TIMER_GRACE_MS,
  type Value,
  valuesOf,
} from './step-logic.ts'

interface MemberOptions {
  readonly plan: PipelinePlan
  readonly run: RunPlan
  /** Begins the names of the groups, and of the topics that they write. */
  readonly prefix: string
  readonly env: ClientEnv
  readonly bootstrap: string
  readonly onStopped: (error: unknown) => void
}

/** Longer than the idle timeout. */
const RETRY_DELAY_MS = 15_000

const SEEN = store('seen', json<Set<string>>())

const COLLECT_IDS = {
  initial: (): string[] => [],
  add: (ids: string[], { value }: { value: Value }) => [...ids, idOf(value)],
  merge: (earlier: string[], later: string[]) => [...earlier, ...later],
}

export class PipelineMember {
  readonly run: Run
  hasEnded = false
  readonly #options: MemberOptions
  readonly #consumer: Consumer

  constructor(options: MemberOptions) {
    const { bootstrap, env, prefix, run } = options
    this.#options = options
    this.#consumer = new Consumer({
      bootstrap,
      env,
      log: quietLog(() => {}),
      group: prefix + run.group,
      // A member may start while it is cut off.
      noBrokerTimeoutMs: 3_600_000,
    })
    this.run = this.#start(run)
    void this.#watch()
  }

  async #watch(): Promise<void> {
    await this.run.done.catch(this.#options.onStopped)
    await this.#consumer.close()
    this.hasEnded = true
  }

  #start({ method, flow, output }: RunPlan): Run {
    const consumer = this.#consumer
    const to = this.#topic(output)
    if (method === 'pipeline') return consumer.pipeline(this.#stream(flow).to(to))
    const before = flow.input
    const name = typeof before === 'string' ? before : (before.input as string)
    const [input, time] = [this.#topic(name), this.#timeOf(name)]
    if (flow.kind === 'aggregate') {
      const by =
        typeof before === 'string' ? undefined : ({ value }: { value: Value }) => newKeyOf(before, value)
      return consumer.aggregate(input, { ...COLLECT_IDS, window: flow.window, by, time, to })
    }
    if (flow.kind === 'join') {
      const other = flow.other as string
      return consumer.join(input, this.#topic(other), {
        ...joinOptions(flow),
        withinMs: flow.withinMs,
        time: time ?? this.#timeOf(other),
        to,
      })
    }
    const outputs = meetsOtherInput(this.#options.plan, output) ? [to] : undefined
    if (flow.kind === 'deduplicate')
      return consumer.transform(
        input,
        ({ key, value }, results, { state }) => {
          const seen = state.get(SEEN) ?? new Set()
          if (!seen.has(idOf(value))) results.send(to, { key, value })
          state.set(SEEN, seen.add(idOf(value)))
        },
        { time, outputs, stores: [SEEN] },
      )
    if (flow.kind === 'process') {
      const { stores, add, take } = buckets(flow, TIMER_GRACE_MS)
      return consumer.transform(input, ({ value }, _, attempt) => add(value, attempt), {
        time,
        outputs,
        stores,
        onTimer: ({ key, name }, results, attempt) => results.send(to, { key, value: take(name, attempt) }),
      })
    }
    return consumer.transform(
      input,
      ({ key, value }, results, { number }) => {
        if (method === 'retrying' && number === 1 && choiceOf(flow, value, 7) === 0)
          throw new Error('try again later')
        for (const result of valuesOf(flow, value))
          results.send(to, { key: flow.kind === 'keyBy' ? newKeyOf(flow, value) : key, value: result })
      },
      {
        time,
        outputs,
        retry: method === 'retrying' ? { attempts: 1, delaysMs: [RETRY_DELAY_MS] } : undefined,
      },
    )
  }

  #stream(flow: Flow): Stream<string, Value> {
    if (typeof flow === 'string') return stream(this.#topic(flow), { time: this.#timeOf(flow) })
    const input = this.#stream(flow.input)
    switch (flow.kind) {
      case 'filter':
        return input.filter(({ value }) => valuesOf(flow, value).length > 0)
      case 'map':
        return input.map(
          ({ value }) =>
            new Promise<Value>(
              (resolve) =>
                void this.#options.env.timers.after(choiceOf(flow, value, 150), () =>
                  resolve(valuesOf(flow, value)[0]!),
                ),
            ),
        )
      case 'flatMap':
        return input.flatMap(({ value }) => valuesOf(flow, value))
      case 'keyBy':
        return input.keyBy(flow.name, ({ value }) => newKeyOf(flow, value))
      case 'merge':
        return input.merge(this.#stream(flow.other))
      case 'deduplicate':
        return input.deduplicate(flow.name, { id: ({ value }) => idOf(value), withinMs: 2000 })
      case 'aggregate':
        return input.aggregate(flow.name, { ...COLLECT_IDS, window: flow.window })
      case 'join':
        return input.join(flow.name, this.#stream(flow.other), {
          ...joinOptions(flow),
          withinMs: flow.withinMs,
        })
      case 'joinTable':
        return input.joinTable(flow.name, this.#topic(flow.table), {
          ...joinOptions(flow),
          time: this.#timeOf(flow.table),
        })
      case 'process': {
        const { stores, add, take } = buckets(flow, 0)
        return input.process<Value>(flow.name, {
          stores,
          onRecord: ({ value }, context) => add(value, context),
          onTimer: ({ name }, context) => context.emit(take(name, context)),
        })
      }
    }
  }

  #isProduced(name: string): boolean {
    const { sources, tables } = this.#options.plan
    return sources.includes(name) || tables.includes(name)
  }

  #topic(name: string) {
    return topic(this.#isProduced(name) ? name : this.#options.prefix + name, {
      key: string(),
      value: json<Value>(),
    })
  }

  /** The two sides of `consumer.join` share this function, although a run may write one of them. */
  #timeOf(name: string) {
    if (this.#options.plan.timeFrom === 'timestamp' || !this.#isProduced(name)) return undefined
    return ({ value, timestamp }: { value: Value; timestamp: number }) =>
      'time' in value ? value.time! : timestamp
  }
}

/** Whether another input could close windows before this topic's first record has revealed its writer. */
function meetsOtherInput(plan: PipelinePlan, name: string): boolean {
  const reader = plan.runs.find(({ flow }) => topicsOf(flow).includes(name))
  if (reader === undefined) return false
  const isShared = plan.runs.filter(({ output }) => output === name).length > 1
  return isShared || topicsOf(reader.flow).length > 1 || meetsOtherInput(plan, reader.output)
}

function topicsOf(flow: Flow): string[] {
  if (typeof flow === 'string') return [flow]
  return [...topicsOf(flow.input), ...('other' in flow ? topicsOf(flow.other) : [])]
}

function joinOptions({ isLeft }: { readonly isLeft: boolean }) {
  return { combine, kind: isLeft ? ('left' as const) : ('inner' as const) }
}

function buckets({ name }: Step, graceMs: number) {
  const open = store(name, json<Record<string, string[]>>())
  return {
    stores: [open],
    add: (value: Value, { state, timers, time }: Omit<StateAttempt, 'origin'>): void => {
      const start = time - (time % BUCKET_MS)
      const all = state.get(open) ?? {}
      state.set(open, { ...all, [start]: [...(all[start] ?? []), idOf(value)] })
      timers.set(String(start), { eventTime: start + BUCKET_MS + graceMs })
    },
    take: (start: string, { state }: Pick<StateAttempt, 'state'>): Value => {
      const { [start]: ids, ...others } = state.get(open)!
      state.set(open, others)
      return { start: Number(start), end: Number(start) + BUCKET_MS, value: ids! }
    },
  }
}
