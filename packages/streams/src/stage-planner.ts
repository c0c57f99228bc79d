/** Connects steps to stages. All stateful runs are planned here: a transform, aggregate or join is a pipeline of one step. */
import { changelogTopicOf } from '@millrace/base'
import { ConfigError, string } from '@millrace/client'
import type { Serde } from '@millrace/client'
import type { ConsumedTopic } from '@millrace/reader'
import { PIPELINE_SHAPE, REPARTITION_SHAPE, TRANSFORM_SHAPE } from './core/stored-shape.ts'
import { keysOfInput, planKeys } from './key-planner.ts'
import type { BranchKeys } from './key-planner.ts'
import { StageGraph } from './stage-graph.ts'
import { KeyEncoder } from './steps/key-encoder.ts'
import type { KeyedTopic, KeyNeighbors } from './steps/key-encoder.ts'
import { addLink } from './steps/branch-step.ts'
import type { Envelope } from './steps/envelope.ts'
import { KeyedStep } from './steps/keyed-step.ts'
import { ForwardedStep, RepartitionStep } from './steps/repartition.ts'
import { toPipelineStore } from './steps/stage.ts'
import type { Stage, StageInput } from './steps/stage.ts'
import { SinkStep } from './steps/stateless-steps.ts'
import type { Step } from './steps/step.ts'
import { TotalStep } from './steps/total-step.ts'
import { WindowStep } from './steps/window-step.ts'
import type { TimeSource } from './time/time-settings.ts'

/** The records that leave a step or an input. Any number of steps may take them. */
export interface Branch {
  /** The input that is reached by following each step's first side back. */
  readonly input: StageInput
  /** The source topics that the records derive from. */
  readonly origins: ReadonlySet<string>
  /** Whether a key's records may come from several partitions. */
  readonly isInterleaved: boolean
  readonly tail: Pick<Step, 'next'>
  readonly keySerde: Serde<unknown, never>
  readonly keys: BranchKeys
  readonly lagMs: number
  /** Whether the watermark waits for the results of an earlier left join or session window, also one before a `keyBy`. */
  readonly isHeld: boolean
  /** The name of an earlier aggregate whose results replace each other, unless a `process` has followed it. */
  readonly revisingStep: string | null
}

type Source = ConsumedTopic<unknown, unknown> & TimeSource

/** Begins the last part of the name of a pipeline's repartition topic. */
export const REPARTITION_PREFIX = '_by-'

const STEP_NAME = /^[A-Za-z0-9][\w-]{0,47}$/
/** The statistics of a stage's stores must fit into the commit metadata. */
const STORES_MAX = 32

export class StagePlanner {
  /** Upstream stages come first. */
  readonly stages: Stage[] = []
  readonly sources = new Map<string, ConsumedTopic<unknown, unknown>>()
  readonly #group: string
  readonly #isPipeline: boolean
  readonly #names = new Set<string>()
  readonly #graph = new StageGraph<StageInput>()
  readonly #sourceBranches = new Map<string, Branch>()
  /** Each step comes after those whose records it takes. */
  readonly #steps = new Map<Step, Branch>()
  readonly #sinks: KeyedTopic[] = []

  constructor(group: string, isPipeline: boolean) {
    this.#group = group
    this.#isPipeline = isPipeline
  }

  /** @throws ConfigError */
  source(topic: ConsumedTopic<unknown, unknown>, { time, isTable, idleMs }: TimeSource): Branch {
    const known = this.#sourceBranches.get(topic.name)
    if (known !== undefined) {
      requireSameSource(
        { ...this.sources.get(topic.name)!, ...known.input },
        { ...topic, time, isTable, idleMs },
      )
      return known
    }
    const input = { topic: topic.name, time, isTable, idleMs, upstream: null, next: null }
    const branch = this.#addInput(input, topic.key, null)
    this.sources.set(topic.name, topic)
    this.#sourceBranches.set(topic.name, branch)
    return branch
  }

  /** @throws ConfigError */
  claimName(method: string, name: string): void {
    if (typeof name !== 'string' || !STEP_NAME.test(name))
      throw new ConfigError(
        `${method} takes the step's name first: up to 48 ASCII letters, digits, '_' and '-', beginning with a letter or digit`,
      )
    if (this.#names.has(name)) throw new ConfigError(`two steps have the name ${name}: rename one`)
    this.#names.add(name)
  }

  /** Appends a step that takes the records of these branches. @throws ConfigError */
  add(step: Step, ...branches: readonly Branch[]): Branch {
    const revisingStep = branches.find((each) => each.revisingStep !== null)?.revisingStep ?? null
    const isAggregate = step instanceof WindowStep || step instanceof TotalStep
    if (isAggregate && revisingStep !== null)
      throw new ConfigError(
        `the step ${step.name} would count each update or correction of ${revisingStep} again: emit the differences in a process between them, or give ${revisingStep} a window without emit and allowedLatenessMs`,
      )
    const [first, second] = branches
    if (second !== undefined) this.#requireNoCycle(step, first!, second)
    const keys = planKeys(
      this.#group,
      step,
      branches.map((each) => each.keys),
    )
    for (const [side, { input, tail }] of branches.entries()) {
      if (side > 0) this.#graph.connect(first!.input, input)
      addLink(tail, { step, side })
    }
    if (step instanceof SinkStep) this.#sinks.push(step.topic)
    step.keySerde = branches[0]!.keySerde
    step.lagMs = Math.max(...branches.map(({ lagMs }) => lagMs)) + step.graceMs
    const branch = {
      input: first!.input,
      origins: new Set(branches.flatMap(({ origins }) => [...origins])),
      isInterleaved: first!.isInterleaved || second !== undefined,
      tail: step,
      keySerde: step.keySerde,
      keys,
      lagMs: step.lagMs + step.holdMs,
      isHeld: step.holdMs > 0 || branches.some(({ isHeld }) => isHeld),
      revisingStep:
        isAggregate && step.revisesResults ? step.name : step instanceof KeyedStep ? null : revisingStep,
    }
    this.#steps.set(step, branch)
    return branch
  }

  /** Changes the key of the branch's records, which takes them to another stage. @throws ConfigError */
  repartition(
    name: string,
    keyOf: (item: never) => unknown,
    branch: Branch,
    serde?: Branch['keySerde'],
  ): Branch {
    const topic = changelogTopicOf(this.#group, this.#isPipeline ? REPARTITION_PREFIX + name : '_by')
    const keyEncoder =
      serde === undefined ? undefined : new KeyEncoder(name, topic, serde, () => this.#neighborsOf(topic))
    this.add(new RepartitionStep(name, topic, keyOf, keyEncoder), branch)
    const input = { topic, time: undefined, isTable: false, upstream: null, keyEncoder, next: null }
    const next = this.#addInput(input, serde ?? string(), branch, name)
    return this.#isPipeline ? this.add(new ForwardedStep(name), next) : next
  }

  /**
   * Prepares two branches for the step `name`, in which they meet. If one's stage feeds the other's, the step's stage would wait for
   * itself. So that branch is repartitioned too, with the keys that it has.
   */
  colocate(name: string, first: Branch, second: Branch): [Branch, Branch] {
    const moved = (branch: Branch, other: Branch): Branch =>
      this.#graph.isUpstream(branch.input, other.input)
        ? this.repartition(name, ({ key }: Envelope) => key, branch, other.keySerde)
        : branch
    return [moved(first, second), moved(second, first)]
  }

  /** @throws ConfigError */
  finish(): void {
    for (const inputs of this.#graph.list()) this.stages.push(this.#createStage(inputs))
    const stores = this.stages.flatMap((stage) => stage.stores.map(({ name }) => name))
    const duplicate = stores.find((name, at) => stores.indexOf(name) !== at)
    if (duplicate !== undefined)
      throw new ConfigError(`two steps have a store named ${duplicate}: rename one`)
    const loop = this.stages.flatMap(({ outputs }) => outputs).find((topic) => this.sources.has(topic))
    if (loop !== undefined)
      throw new ConfigError(`${loop} is both read and written by this run: name another topic in to`)
  }

  #neighborsOf(repartitionTopic: string): KeyNeighbors {
    const { inputs } = this.stages.find((stage) =>
      stage.inputs.some(({ topic }) => topic === repartitionTopic),
    )!
    const met = inputs.flatMap(({ topic }) => this.sources.get(topic) ?? [])
    return { met, all: [...this.sources.values(), ...this.#sinks] }
  }

  /** @param writer for a repartition topic, the branch that is written to it */
  #addInput(
    input: StageInput,
    keySerde: Branch['keySerde'],
    writer: Branch | null,
    keyBy: string | null = null,
  ): Branch {
    const { topic, isTable, keyEncoder } = input
    this.#graph.addInput(input, writer?.input ?? null)
    return {
      input,
      origins: writer?.origins ?? new Set([topic]),
      isInterleaved: writer !== null,
      tail: input,
      keySerde,
      keys: keysOfInput({ serde: keySerde, topic, isTable, keyBy, isEncoded: keyEncoder !== undefined }),
      lagMs: 0,
      isHeld: writer?.isHeld ?? false,
      revisingStep: writer?.revisingStep ?? null,
    }
  }

  #requireNoCycle({ name }: Step, first: Branch, second: Branch): void {
    const isFirst = this.#graph.isUpstream(first.input, second.input)
    if (isFirst || this.#graph.isUpstream(second.input, first.input))
      throw new ConfigError(
        `the step ${name} would wait for itself, because only one of its streams has passed a keyBy since they were together: add keyBy('NAME', ({ key }) => key) to the ${isFirst ? 'first' : 'second'} stream`,
      )
  }

  /** The stages upstream of this one must exist. */
  #createStage(inputs: readonly StageInput[]): Stage {
    const isPipeline = this.#isPipeline
    const branches = [...this.#steps].filter(([, { input }]) => inputs.includes(input))
    const steps = branches.map(([step]) => step)
    for (const input of inputs)
      input.upstream = this.stages.find((stage) => stage.repartitionTopics.includes(input.topic)) ?? null
    const stores: Stage['stores'][number][] = []
    for (const step of steps) {
      step.firstTable = stores.length
      for (const store of step.stores)
        stores.push(
          isPipeline
            ? toPipelineStore(store, step)
            : { ...store, step, changelog: store.name, keyPrefix: '' },
        )
    }
    if (stores.length > STORES_MAX)
      throw new ConfigError(
        `the steps that read ${inputs[0]!.topic} may have ${STORES_MAX} stores, and need ${stores.length}: put a keyBy before some of them`,
      )
    const repartitionTopics = steps.flatMap((step) => (step instanceof RepartitionStep ? step.topic : []))
    const forwardsForBy = !isPipeline && repartitionTopics.length > 0
    return {
      name: isPipeline ? inputs[0]!.topic : '',
      inputs,
      outputs: steps.flatMap((step) => (step instanceof SinkStep ? step.topic.name : [])),
      repartitionTopics,
      shape: isPipeline
        ? PIPELINE_SHAPE
        : forwardsForBy
          ? REPARTITION_SHAPE
          : (stores[0]?.shape ?? TRANSFORM_SHAPE),
      hasHandlers: steps.some((step) => step instanceof KeyedStep),
      stores,
      checkpointStore: forwardsForBy ? '_source-checkpoint' : '_checkpoint',
      ...lagsOf(branches),
    }
  }
}

function lagsOf(branches: readonly (readonly [Step, Branch])[]): Pick<Stage, 'lagMs' | 'leads'> {
  const largestLagMs = (counts: (step: Step) => boolean): number =>
    Math.max(...branches.flatMap(([step, { lagMs }]) => (counts(step) ? lagMs : [])))
  const lagMs = largestLagMs(() => true)
  const leads = new Map<string, number>()
  for (const [step] of branches)
    if (step instanceof RepartitionStep) leads.set(step.topic, lagMs - step.lagMs)
  for (const [step] of branches) {
    if (!(step instanceof SinkStep)) continue
    const { name } = step.topic
    // The handlers of a `process` step may write to any of the application's topics.
    const mayWrite = (other: Step): boolean =>
      other instanceof KeyedStep || (other instanceof SinkStep && other.topic.name === name)
    leads.set(name, lagMs - largestLagMs(mayWrite))
  }
  return { lagMs, leads: new Map([...leads].filter(([, leadMs]) => leadMs > 0)) }
}

/** A group reads each topic once, and a partition has one event time. */
function requireSameSource(known: Source, given: Source): void {
  if (known.isTable !== given.isTable)
    throw new ConfigError(
      `${given.name} can't be both a stream and a table, because their event times advance differently: use join instead of joinTable, or copy the topic with a transform`,
    )
  const difference =
    known.time !== given.time
      ? 'time function'
      : known.key !== given.key || known.value !== given.value
        ? 'serdes'
        : known.idleMs !== given.idleMs
          ? 'idleMs'
          : null
  if (difference !== null)
    throw new ConfigError(
      `a pipeline reads ${given.name} once, so each use needs the same ${difference}: define ${given.isTable ? 'the topic and time' : 'the stream'} once, and use the variable several times`,
    )
}
