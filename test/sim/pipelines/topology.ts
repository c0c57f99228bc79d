/** Draws a tree of runs and their steps. topology.test.ts lists the combinations that it avoids. */
import type { Rng } from '@millrace/base'
import { pick } from '../rude/plan.ts'
import { inputsOf, isRevising, partsOf } from './flow.ts'
import type { Aggregation, Change, Flow, Operation, Sorting, Step, Window } from './flow.ts'
import type { PipelinePlan, RunPlan } from './pipeline-plan.ts'

/** Only a jump of the clocks ends such a join's windows. */
export const LONG_WITHIN_MS = 6 * 3_600_000

const SOURCES_MAX = 3
/** Each join multiplies the records. */
const JOINS_MAX = 2
const STATELESS = ['filter', 'map', 'flatMap', 'keyBy', 'keyBy'] as const
const ORDERS = [undefined, 'event-time', 'arrival'] as const
const GRACES = [undefined, undefined, 3000]
const CHANGES: readonly Change[] = ['add', 'remove', 'rename', 'stop sorting']

type Conditions = Pick<PipelinePlan, 'flaw' | 'keys'> & { readonly wantsChange: boolean }

export class Topology {
  readonly runs: RunPlan[] = []
  readonly sources: string[] = []
  readonly sparseSources: string[] = []
  readonly tables: string[] = []
  readonly #rng: Rng
  readonly #conditions: Conditions
  /** Allows only the steps that count a record either fully or not at all, so that the late topic determines the results. */
  readonly #hasLateInput: boolean
  #wantsChange: boolean
  #nameCount = 0
  #sourceCount = 1
  #joinCount = 0

  constructor(rng: Rng, conditions: Conditions) {
    this.#rng = rng
    this.#conditions = conditions
    this.#hasLateInput = ['slow-clock', 'delay', 'added-partitions'].includes(conditions.flaw)
    this.#wantsChange = conditions.wantsChange
  }

  /** @param depth how many runs come before this one */
  addRun(output: string, depth: number): void {
    const methods: RunPlan['method'][] = Array.from({ length: 6 }, () => 'pipeline')
    if (output !== 'results') methods.push('stateless', 'stateless', 'stateless', 'retrying', 'retrying')
    if (!this.#hasLateInput) methods.push('stateful')
    // These two keep the bytes of their keys, and have no `keyBy`.
    if (this.#conditions.keys === 'string') methods.push('aggregate', 'aggregate')
    if (this.#conditions.keys === 'string' && this.#sourceCount < SOURCES_MAX && this.#joinCount < JOINS_MAX)
      methods.push('join')
    const method = this.#wantsChange && output === 'results' ? 'pipeline' : pick(this.#rng, methods)
    if (method === 'join') this.#joinCount++
    const topic = this.#topic(depth)
    const flow = method === 'pipeline' ? this.#pipeline(topic) : this.#singleStep(method, topic)
    const ends = method === 'pipeline' && this.#isOneIn(5) ? [this.#step('to', this.#branch(flow))] : []
    this.runs.push({
      group: this.#name('run'),
      method,
      flow,
      ends,
      output,
      members: pick(this.#rng, [1, 1, 2, 2, 3]),
    })
  }

  #topic(depth: number): string {
    const topic = this.#name(depth === 0 ? 'source' : 'topic')
    if (depth === 0) this.sources.push(topic)
    else this.addRun(topic, depth - 1)
    if (depth > 0 && this.#sourceCount < SOURCES_MAX && this.#isOneIn(5)) {
      this.#sourceCount++
      this.addRun(topic, 0)
    }
    return topic
  }

  #singleStep(method: RunPlan['method'], topic: string): Step {
    const rng = this.#rng
    if (method === 'stateful')
      return this.#append({ kind: this.#isOrdered(topic) ? 'process' : 'deduplicate' }, topic)
    if (method === 'join') return this.#append(this.#join(null), topic)
    if (method !== 'aggregate') return this.#append({ kind: pick(rng, STATELESS) }, topic)
    const input = this.#isOneIn(2) ? topic : this.#append({ kind: 'keyBy' }, topic)
    return this.#append({ kind: 'aggregate', window: this.#window(), graceMs: pick(rng, GRACES) }, input)
  }

  /** A transform fires a key's timers before any later record of that key, so it needs each key's records from one ordered source. */
  #isOrdered(topic: string): boolean {
    const [writer, second] = this.runs.filter(({ output }) => output === topic)
    if (writer === undefined) return this.#conditions.flaw === 'none'
    const { method, flow } = writer
    const keepsOrder =
      method === 'stateless' && flow.kind !== 'keyBy' && this.#isOrdered(flow.input as string)
    return second === undefined && (keepsOrder || method === 'aggregate')
  }

  #pipeline(topic: string): Step {
    const rng = this.#rng
    const count = 2 + rng.below(4)
    const changedAt = this.#wantsChange ? rng.below(count) : -1
    this.#wantsChange = false
    let flow: Flow = topic
    for (let at = 0; at < count; at++)
      flow =
        at === changedAt
          ? this.#append({ ...this.#relay(), order: 'event-time', change: pick(rng, CHANGES) }, flow)
          : this.#anyStep(flow, ['merge', 'join', 'join', 'joinTable', 'joinTable'])
    return flow as Step
  }

  #anyStep(input: Flow, further: readonly Step['kind'][] = []): Step {
    const kinds: Step['kind'][] = [...STATELESS, 'map', 'to', 'deduplicate', 'relay', ...further]
    if (!carriesRevisions(input)) kinds.push('aggregate', 'aggregate', 'aggregate', 'aggregate', 'aggregate')
    if (!this.#hasLateInput) kinds.push('process')
    return this.#step(pick(this.#rng, kinds), input)
  }

  #step(kind: Step['kind'], input: Flow): Step {
    return this.#append(this.#operation(kind, input), input)
  }

  #operation(kind: Step['kind'], input: Flow): Operation {
    const rng = this.#rng
    switch (kind) {
      case 'filter':
      case 'flatMap':
      case 'to':
        return { kind }
      case 'map':
        return { kind, makesNull: this.#isOneIn(2), concurrency: pick(rng, [undefined, 8]) }
      case 'keyBy': {
        const { keys } = this.#conditions
        const serdes = {
          string: [undefined],
          mixed: [undefined, 'string', 'json', 'avro'],
          record: ['json', 'avro'],
        } as const
        return { kind, serde: pick(rng, serdes[keys]) }
      }
      case 'deduplicate':
        return { kind, ...this.#sorting() }
      case 'process':
        return { kind, graceMs: pick(rng, GRACES) }
      case 'relay':
        return this.#relay()
      case 'aggregate':
        return this.#aggregation()
      case 'merge':
        return { kind, other: this.#otherSide(input) }
      case 'join':
        return this.#joinCount++ < JOINS_MAX ? this.#join(input) : this.#operation('merge', input)
      case 'joinTable':
        return { kind, table: this.#table(), isLeft: this.#isOneIn(2), graceMs: pick(rng, GRACES) }
    }
  }

  #sorting(): Sorting {
    return { order: pick(this.#rng, ORDERS), graceMs: pick(this.#rng, GRACES) }
  }

  #relay(): Operation & { kind: 'relay' } {
    return {
      kind: 'relay',
      method: pick(this.#rng, ['process', 'process', 'deduplicate'] as const),
      ...this.#sorting(),
    }
  }

  #aggregation(): Aggregation {
    const rng = this.#rng
    const base = { kind: 'aggregate', ...this.#sorting() } as const
    if (this.#isOneIn(6)) return { ...base, window: null }
    const windowed = {
      ...base,
      window: this.#window(),
      emit: this.#isOneIn(4) ? ('updates' as const) : undefined,
    }
    if (!this.#isOneIn(4)) return windowed
    // Without a grace period, the input's disorder causes corrections.
    return {
      ...windowed,
      graceMs: pick(rng, [0, 0, base.graceMs]),
      allowedLatenessMs: pick(rng, [2000, 60_000]),
    }
  }

  #window(): Window {
    const windows: Window[] = [
      { sizeMs: 1000 },
      { sizeMs: 3000 },
      { sizeMs: 5000 },
      { calendar: 'day', timeZone: 'Europe/Berlin' },
    ]
    if (!this.#hasLateInput) windows.push({ sizeMs: 4000, advanceMs: 2000 }, { gapMs: 700 }, { gapMs: 2500 })
    return pick(this.#rng, windows)
  }

  /** @param input null for `consumer.join`, which takes only topics */
  #join(input: Flow | null): Operation {
    const rng = this.#rng
    const options = {
      kind: 'join',
      isLeft: !this.#hasLateInput && this.#isOneIn(2),
      graceMs: pick(rng, GRACES),
    } as const
    if (this.#sourceCount >= SOURCES_MAX || !this.#isOneIn(3))
      return {
        ...options,
        withinMs: pick(rng, [300, 1500]),
        other: input === null ? this.#otherTopic() : this.#otherSide(input),
      }
    // Every record meets all those of its key, so the other side has few.
    this.#sourceCount++
    const topic = this.#topic(0)
    this.sparseSources.push(topic)
    return {
      ...options,
      withinMs: LONG_WITHIN_MS,
      other: input !== null && this.#isOneIn(2) ? this.#anyStep(topic) : topic,
    }
  }

  #otherSide(input: Flow): Flow {
    if (this.#sourceCount >= SOURCES_MAX || this.#isOneIn(3)) return this.#branch(input)
    const topic = this.#otherTopic()
    return this.#isOneIn(2) ? this.#anyStep(topic) : topic
  }

  #otherTopic(): string {
    this.#sourceCount++
    return this.#topic(pick(this.#rng, [0, 0, 1]))
  }

  /** Uses a topic or step of the flow once more. */
  #branch(flow: Flow): Flow {
    const start = pick(this.#rng, partsOf(flow))
    return this.#isOneIn(4) ? start : this.#anyStep(start)
  }

  /** A late row would change only the lookups that come after it, so then only producers write tables. */
  #table(): string {
    if (!this.#hasLateInput && this.#sourceCount < SOURCES_MAX && this.#isOneIn(3)) {
      this.#sourceCount++
      return this.#topic(1)
    }
    this.tables.push(this.#name('table'))
    return this.tables.at(-1)!
  }

  #append(operation: Operation, input: Flow): Step {
    return { ...operation, name: this.#name(operation.kind), input }
  }

  #isOneIn(count: number): boolean {
    return this.#rng.below(count) === 0
  }

  #name(prefix: string): string {
    return `${prefix}${this.#nameCount++}`
  }
}

/** A pipeline rejects an aggregate of updates or corrections, unless a `process` is between them. */
function carriesRevisions(flow: Flow): boolean {
  if (typeof flow === 'string' || flow.kind === 'process') return false
  if (flow.kind === 'relay' && flow.method === 'process' && flow.change === undefined) return false
  return isRevising(flow) || inputsOf(flow).some(carriesRevisions)
}
