/** One process of a run. It sets only the options of steps, and declares a transform's output only where readers need that. */
import { type ClientEnv, messageOf } from '@millrace/base'
import { Consumer, json, store } from '@millrace/consumer-client'
import type { Run } from '@millrace/consumer-client'
import { quietLog } from '../rude/rude-member.ts'
import { RETRY_DELAY_MS } from './delays.ts'
import { topicsOf } from './flow.ts'
import { buckets, joinOptions, PipelineBuilder, timeOf } from './pipeline-builder.ts'
import type { PipelinePlan, RunPlan } from './pipeline-plan.ts'
import { choiceOf, entryOf, idOf, newKeyOf, TIMER_GRACE_MS, type Value, valuesOf } from './step-logic.ts'
import { TypedTopics } from './typed-topics.ts'
import { disablePacking } from './unpacked-worker.ts'

interface MemberOptions {
  readonly plan: PipelinePlan
  readonly run: RunPlan
  /** Begins the names of the groups, and of the topics that they write. */
  readonly prefix: string
  /** Whether a deploy has changed the pipeline. */
  readonly isChanged: boolean
  readonly packsRecords: boolean
  readonly env: ClientEnv
  readonly bootstrap: string
  readonly onStopped: (error: unknown) => void
  /** An error or a warning has named the `keyBy` that unaligned keys need. */
  readonly onKeyAdvice: () => void
}

const SEEN = store('seen', json<Set<string>>())

const COLLECT_IDS = {
  initial: (): string[] => [],
  add: (ids: string[], { value }: { value: Value }) => [...ids, idOf(value)],
  merge: (earlier: string[], later: string[]) => [...earlier, ...later],
}

export class PipelineMember {
  /** Undefined if the pipeline was rejected. */
  readonly run: Run | undefined
  hasEnded = false
  readonly #options: MemberOptions
  readonly #consumer: Consumer
  readonly #topics: TypedTopics
  #hasUnalignedKeys = false

  constructor(options: MemberOptions) {
    const { bootstrap, env, prefix, run } = options
    this.#options = options
    if (!options.packsRecords) disablePacking(env)
    this.#topics = new TypedTopics(options.plan, prefix)
    this.#consumer = new Consumer({
      bootstrap,
      env,
      log: quietLog((...line: unknown[]) => this.#noteKeyAdvice(String(line.at(-1)))),
      group: prefix + run.group,
      // A member may start while it is cut off.
      noBrokerTimeoutMs: 3_600_000,
    })
    try {
      this.run = run.method === 'pipeline' ? this.#startPipeline(false) : this.#start(run)
    } catch (error) {
      this.#onStopped(error)
      this.hasEnded = true
    }
    void this.#watch()
  }

  async #watch(): Promise<void> {
    await this.run?.done.catch((error: unknown) => this.#onStopped(error))
    await this.#consumer.close()
    this.hasEnded = true
  }

  #onStopped(error: unknown): void {
    this.#noteKeyAdvice(messageOf(error))
    this.#options.onStopped(error)
  }

  #noteKeyAdvice(text: string): void {
    if (this.#hasUnalignedKeys && /keyBy.*\{ serde: /.test(text)) this.#options.onKeyAdvice()
  }

  #startPipeline(separatesBranches: boolean): Run {
    const builder = new PipelineBuilder({ ...this.#options, topics: this.#topics, separatesBranches })
    const ends = builder.endsOf(this.#options.run)
    this.#hasUnalignedKeys = builder.hasUnalignedKeys
    try {
      return this.#consumer.pipeline(ends)
    } catch (error) {
      // A merge has no name for a topic of its own, so it asks for a `keyBy` if only one branch has passed one.
      if (!separatesBranches && /step merge would wait for itself.*add keyBy/.test(messageOf(error)))
        return this.#startPipeline(true)
      throw error
    }
  }

  #start({ method, flow, output }: RunPlan): Run {
    const { plan } = this.#options
    const [consumer, topics] = [this.#consumer, this.#topics]
    const to = topics.get(output)
    const before = flow.input
    const name = typeof before === 'string' ? before : (before.input as string)
    const [input, time] = [topics.get(name), timeOf(plan, topics, name)]
    if (flow.kind === 'aggregate') {
      const by =
        typeof before === 'string' ? undefined : ({ value }: { value: Value }) => newKeyOf(before, value)
      return consumer.aggregate(input, {
        ...COLLECT_IDS,
        window: { ...flow.window!, graceMs: flow.graceMs },
        by,
        time,
        to,
      })
    }
    if (flow.kind === 'join') {
      const other = flow.other as string
      return consumer.join(input, topics.get(other), {
        ...joinOptions(flow),
        withinMs: flow.withinMs,
        time: time ?? timeOf(plan, topics, other),
        to,
      })
    }
    const outputs = meetsOtherInput(plan, output) ? [to] : undefined
    if (flow.kind === 'deduplicate')
      return consumer.transform(
        input,
        ({ key, value }, results, { state, time: timeMs }) => {
          const entry = entryOf(value, timeMs)
          const seen = state.get(SEEN) ?? new Set()
          if (!seen.has(entry)) results.send(to, { key, value })
          state.set(SEEN, seen.add(entry))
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
          results.send(to, {
            key: flow.kind === 'keyBy' ? topics.keyOf(newKeyOf(flow, value)) : key,
            value: result,
          })
      },
      {
        time,
        outputs,
        retry: method === 'retrying' ? { attempts: 1, delaysMs: [RETRY_DELAY_MS] } : undefined,
      },
    )
  }
}

/** Whether another input could close windows before this topic's first record has revealed its writer. */
function meetsOtherInput(plan: PipelinePlan, name: string): boolean {
  const reader = plan.runs.find(({ flow }) => topicsOf(flow).includes(name))
  if (reader === undefined) return false
  const isShared = plan.runs.filter(({ output }) => output === name).length > 1
  return isShared || topicsOf(reader.flow).length > 1 || meetsOtherInput(plan, reader.output)
}
