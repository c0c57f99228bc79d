/** Connects steps to stages. All stateful runs are planned here: a transform, aggregate or join is a pipeline of one step. */
import { changelogTopicOf } from '@millrace/base'
import { ConfigError, string } from '@millrace/client'
import type { Serde } from '@millrace/client'
import type { ConsumedTopic } from '@millrace/reader'
import { PIPELINE_SHAPE, REPARTITION_SHAPE, TRANSFORM_SHAPE } from './core/stored-shape.ts'
import { KeyEncoder } from './steps/key-encoder.ts'
import type { KeyedTopic, KeyNeighbors } from './steps/key-encoder.ts'
import { KeyedStep } from './steps/keyed-step.ts'
import { requireFunction } from './steps/option-checks.ts'
import { ForwardedStep, RepartitionStep } from './steps/repartition.ts'
import type { Stage, StageInput } from './steps/stage.ts'
import { SinkStep } from './steps/stateless-steps.ts'
import type { Step } from './steps/step.ts'
import { TotalStep } from './steps/total-step.ts'
import { WindowStep } from './steps/window-step.ts'
import type { TimeSource } from './time/time-settings.ts'

/** The part of a stage that has been planned so far. */
export interface Branch {
  readonly inputs: readonly StageInput[]
  readonly steps: readonly Step[]
  /** The last step or input, whose records the next step gets. */
  readonly tail: Pick<Step, 'next'>
  readonly keySerde: Serde<unknown, never>
  readonly lagMs: number
  /** The name of an earlier aggregate whose results replace each other, unless a `process` has followed it. */
  readonly revisingStep: string | null
}

/** Begins the last part of the name of a pipeline's repartition topic. */
export const REPARTITION_PREFIX = '_by-'

const STEP_NAME = /^[A-Za-z0-9][\w-]{0,47}$/
/** The statistics of all stores must fit into the commit metadata. */
const STORES_MAX = 32

export class StagePlanner {
  /** Upstream stages come first. */
  readonly stages: Stage[] = []
  readonly sources = new Map<string, ConsumedTopic<unknown, unknown>>()
  readonly #group: string
  readonly #isPipeline: boolean
  readonly #names = new Set<string>()
  readonly #sinks: KeyedTopic[] = []

  constructor(group: string, isPipeline: boolean) {
    this.#group = group
    this.#isPipeline = isPipeline
  }

  /** @throws ConfigError */
  source(topic: ConsumedTopic<unknown, unknown>, { time, isTable }: TimeSource): Branch {
    if (time !== undefined) requireFunction('time', time, '({ value }) => value.createdAt')
    if (this.sources.has(topic.name))
      throw new ConfigError(
        `a pipeline can read ${topic.name} only once: use process to treat its records in several ways`,
      )
    this.sources.set(topic.name, topic)
    return startBranch({ topic: topic.name, time, isTable, upstream: null, next: null }, topic.key, null)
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
    for (const [side, { tail }] of branches.entries()) tail.next = { step, side }
    if (step instanceof SinkStep) this.#sinks.push(step.topic)
    step.keySerde = branches[0]!.keySerde
    step.lagMs = Math.max(...branches.map(({ lagMs }) => lagMs)) + step.graceMs
    return {
      inputs: branches.flatMap(({ inputs }) => inputs),
      steps: [...branches.flatMap(({ steps }) => steps), step],
      tail: step,
      keySerde: step.keySerde,
      lagMs: step.lagMs + step.holdMs,
      revisingStep:
        isAggregate && step.revisesResults ? step.name : step instanceof KeyedStep ? null : revisingStep,
    }
  }

  /** Ends the branch's stage with a change of key, and begins the next stage. @throws ConfigError */
  repartition(
    name: string,
    keyOf: (item: never) => unknown,
    branch: Branch,
    serde?: Branch['keySerde'],
  ): Branch {
    const topic = changelogTopicOf(this.#group, this.#isPipeline ? REPARTITION_PREFIX + name : '_by')
    const keyEncoder =
      serde === undefined ? undefined : new KeyEncoder(name, topic, serde, () => this.#neighborsOf(topic))
    const upstream = this.#endStage(this.add(new RepartitionStep(name, topic, keyOf, keyEncoder), branch))
    const input = { topic, time: undefined, isTable: false, upstream, keyEncoder, next: null }
    const next = startBranch(input, serde ?? string(), branch.revisingStep)
    return this.#isPipeline ? this.add(new ForwardedStep(name), next) : next
  }

  /** @throws ConfigError */
  finish(branch: Branch): void {
    this.#endStage(branch)
    const stores = this.stages.flatMap((stage) => stage.stores.map(({ name }) => name))
    const duplicate = stores.find((name, at) => stores.indexOf(name) !== at)
    if (duplicate !== undefined)
      throw new ConfigError(`two steps have a store named ${duplicate}: rename one`)
    if (stores.length > STORES_MAX)
      throw new ConfigError(
        `a pipeline may have ${STORES_MAX} stores, and its steps need ${stores.length}: split it in two`,
      )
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

  #endStage({ inputs, steps, tail, lagMs }: Branch): Stage {
    const isPipeline = this.#isPipeline
    const stores: Stage['stores'][number][] = []
    for (const step of steps) {
      step.firstTable = stores.length
      for (const store of step.stores)
        stores.push({
          ...store,
          step,
          changelog: isPipeline ? '_state' : store.name,
          keyPrefix: isPipeline ? `${store.name}/` : '',
        })
    }
    const forwardsForBy = !isPipeline && tail instanceof RepartitionStep
    const stage: Stage = {
      name: isPipeline ? inputs[0]!.topic : '',
      inputs,
      outputs: steps.flatMap((step) => (step instanceof SinkStep ? step.topic.name : [])),
      shape: isPipeline
        ? PIPELINE_SHAPE
        : forwardsForBy
          ? REPARTITION_SHAPE
          : (stores[0]?.shape ?? TRANSFORM_SHAPE),
      hasHandlers: steps.some((step) => step instanceof KeyedStep),
      stores,
      checkpointStore: forwardsForBy ? '_source-checkpoint' : '_checkpoint',
      lagMs,
    }
    this.stages.push(stage)
    return stage
  }
}

function startBranch(input: StageInput, keySerde: Branch['keySerde'], revisingStep: string | null): Branch {
  return { inputs: [input], steps: [], tail: input, keySerde, lagMs: 0, revisingStep }
}
