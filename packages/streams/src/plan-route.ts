/** Builds a run's route from the arguments of a consumer's method. For a stateful run, that includes its stages. */
import { changelogTopicOf } from '@millrace/base'
import { ConfigError, raw } from '@millrace/client'
import { planRoute, requireTopicName, resolveTransformSettings } from '@millrace/handlers'
import type { PlannedRoute, Route, RunArguments } from '@millrace/handlers'
import { parseSubscription, SCHEDULER_OPTIONS } from '@millrace/reader'
import type { ResolvedGroupOptions } from '@millrace/reader'
import { PIPELINE_OPTIONS } from './pipeline-options.ts'
import type { PipelineOptions } from './pipeline-options.ts'
import { StagePlanner } from './stage-planner.ts'
import type { Branch } from './stage-planner.ts'
import { AGGREGATE_OPTIONS, JOIN_OPTIONS, TRANSFORM_OPTIONS } from './state-options.ts'
import type { AggregateOptions, StateHandler, TransformOptions } from './state-options.ts'
import { JoinStep } from './steps/join-step.ts'
import type { AnyJoinOptions } from './steps/join-step.ts'
import { KeyedStep } from './steps/keyed-step.ts'
import { SinkStep } from './steps/stateless-steps.ts'
import { WindowStep } from './steps/window-step.ts'
import { Stream } from './stream.ts'
import { RunState } from './task/run-state.ts'
import { resolveStateSettings } from './task/state-plan.ts'
import type { StatePlan } from './task/state-plan.ts'
import { PIPELINE_POLICY } from './task/task-policy.ts'
import { StatelessSink } from './task/stateless-sink.ts'
import { resolveTimeSettings } from './time/time-settings.ts'

export interface RunCall extends Omit<RunArguments, 'subscription'> {
  /** Topics, or the ends of a pipeline. */
  readonly topics: unknown
}

type AnyOptions = TransformOptions<unknown, unknown> &
  AggregateOptions<unknown, unknown, unknown> &
  AnyJoinOptions

const OPTIONS_BY_METHOD = {
  transform: TRANSFORM_OPTIONS,
  aggregate: AGGREGATE_OPTIONS,
  join: JOIN_OPTIONS,
  pipeline: PIPELINE_OPTIONS,
}

/** The default `concurrency` of a pipeline with a concurrent `map`, whose partitions would otherwise take turns. */
const CONCURRENT_MAP_PARTITIONS = 64

/** For stored records from a topic that only another deploy reads. Steps must not get their bytes instead of a value. */
const UNKNOWN_SERDES: ReturnType<Route['serdesOf']> = {
  key: raw(),
  value: {
    ...raw(),
    decode() {
      throw new ConfigError(
        "another deploy has stored it, and this member's pipeline does not read that topic",
      )
    },
  },
}

/** @returns the route, and the options for the run's group member @throws ConfigError for invalid arguments */
export function planRun(
  call: RunCall,
  given: ResolvedGroupOptions,
): { route: PlannedRoute; group: ResolvedGroupOptions } {
  const { method } = call
  const options = call.options as AnyOptions
  const planner = new StagePlanner(given.group, method === 'pipeline')
  const subscription =
    method === 'pipeline' ? planPipeline(planner, call) : parseSubscription(method, call.topics as string)
  if (method === 'run' || method === 'runBatches' || method === 'work')
    return { route: planRoute({ ...call, subscription }, given), group: given }
  if (typeof options !== 'object' || (options as unknown) === null)
    throw new ConfigError(
      `${method} takes ${method === 'join' ? 'two topics' : 'a topic'}, and then an object of options`,
    )
  const waitsForCalls = planner.stages.some(({ stores }) => stores.some(({ step }) => step.isDueAtOnce))
  const concurrency = options.concurrency ?? (waitsForCalls ? CONCURRENT_MAP_PARTITIONS : undefined)
  const run = {
    ...call,
    subscription,
    options: concurrency === undefined ? options : { ...options, concurrency },
  }
  const route = { ...planRoute(run, given, OPTIONS_BY_METHOD[method]), isTransform: true }
  const settings = { ...resolveTransformSettings(options), ...resolveTimeSettings(options) }
  const group = { ...given, commitIntervalMs: settings.commitIntervalMs }
  if (method === 'transform' && isStateless(options))
    return { route: { ...route, outcomes: (host) => new StatelessSink(host, route, settings) }, group }
  requireStateSupport(route, method)
  if (method !== 'pipeline') {
    const sources = route.topics.map((name) =>
      planner.source({ name, ...route.serdesOf(name) }, { time: options.time, isTable: false }),
    )
    planSingleStep(planner, sources, call)
    planner.finish()
  }
  const plan = createStatePlan(planner, call, route, given.group)
  const topics = plan.stages.flatMap(({ inputs }) => inputs.map(({ topic }) => topic))
  // The repartition topic of `by` holds the records of the input, and so uses its serdes.
  const serdesOf: Route['serdesOf'] =
    method === 'aggregate' ? () => route.serdesOf(topics[0]!) : route.serdesOf
  return {
    route: {
      ...route,
      hasState: true,
      topics,
      serdesOf,
      outcomes: (host) => new RunState(host, plan, settings),
    },
    // A pipeline may gain an input in a rolling deploy, during which its members must agree on the assignor.
    group: topics.length > 1 || method === 'pipeline' ? withCoPartitioning(group) : group,
  }
}

function planPipeline(planner: StagePlanner, { topics, options }: RunCall): RunArguments['subscription'] {
  const ends = Stream.planEnds([topics].flat(), planner).map(({ tail }) => tail)
  if (ends.length === 0 || !ends.every((end) => end instanceof SinkStep || end instanceof KeyedStep))
    throw new ConfigError(
      "a pipeline must end with to or process, or its results would be lost: stream(orders).to('results')",
    )
  if ((options as AnyOptions | null)?.time !== undefined)
    throw new ConfigError('each input of a pipeline has its own event time: write stream(orders, { time })')
  planner.finish()
  return { serdes: planner.sources, pattern: null }
}

function planSingleStep(planner: StagePlanner, sources: readonly Branch[], call: RunCall): Branch {
  const options = call.options as AnyOptions
  const { stores, onTimer, by, to } = options
  if (call.method === 'transform') {
    const handler = call.handler as StateHandler<unknown, unknown>
    const step = new KeyedStep('', {
      stores,
      onRecord: (message, attempt) => handler(message, attempt.output, attempt),
      onTimer: onTimer && ((timer, attempt) => onTimer(timer, attempt.output, attempt)),
    })
    return planner.add(step, ...sources)
  }
  if (call.method === 'join') {
    if (sources.length !== 2) throw new ConfigError('join takes two different topics, and then its options')
    const joined = planner.add(new JoinStep('', options, { topics: [...planner.sources.keys()] }), ...sources)
    return planner.add(new SinkStep(to, { keepsKeyBytes: true }), joined)
  }
  if (sources.length !== 1) throw new ConfigError('aggregate takes one topic: merge several in a pipeline')
  const keyed = by === undefined ? sources[0]! : planner.repartition('', by, sources[0]!)
  const sink = new SinkStep(to, { keepsKeyBytes: by === undefined })
  const step = new WindowStep('', options, { hasBy: by !== undefined, writesJson: sink.writesJson })
  return planner.add(sink, planner.add(step, keyed))
}

function createStatePlan(
  { stages }: StagePlanner,
  call: RunCall,
  { serdesOf, topics }: Route,
  group: string,
): StatePlan {
  const options = call.options as AnyOptions
  const { onLate, onTimer, time, stores = [] } = options
  const { removedSteps = [] } = call.options as PipelineOptions
  for (const stage of stages) {
    const own = [stage.checkpointStore, ...stage.stores.map(({ changelog }) => changelog)].map((name) =>
      changelogTopicOf(group, name),
    )
    for (const topic of [...own, ...stage.inputs.flatMap((input) => (input.upstream ? input.topic : []))])
      requireTopicName("a store's topic", topic, 'Rename the group')
  }
  const hasLateRecords = call.method !== 'transform' && stages.some((stage) => stage.stores.length > 0)
  // A concurrent map has stores only for its calls, and takes a record whatever its time is.
  const reportsFutureRecords =
    hasLateRecords && stages.some((stage) => stage.stores.some(({ isUnkeyed }) => !isUnkeyed))
  return {
    ...resolveStateSettings(options),
    stages,
    serdesOf: (topic) => (topics.includes(topic) ? serdesOf(topic) : UNKNOWN_SERDES),
    isPipeline: call.method === 'pipeline',
    needsTime:
      reportsFutureRecords ||
      (onTimer ?? time) !== undefined ||
      topics.length > 1 ||
      stores.some(({ ttlMs }) => ttlMs < Infinity),
    removedSteps,
    hasLateRecords,
    reportsFutureRecords,
    failsFutureRecords: (options.futureMaxMs ?? options.onFailure) !== undefined,
    onLate,
    policy: PIPELINE_POLICY,
  }
}

/** @throws ConfigError for an option that needs state */
function isStateless(options: AnyOptions): boolean {
  if (options.stores !== undefined || options.onTimer !== undefined) return false
  const given = Object.keys(SCHEDULER_OPTIONS).find((name) => options[name as keyof AnyOptions] !== undefined)
  if (given === undefined) return true
  throw new ConfigError(`${given} is for a transform with state: give stores or onTimer too, or leave it out`)
}

function requireStateSupport({ pattern, settings: { order, delaysMs } }: Route, method: string): void {
  if (pattern !== null)
    throw new ConfigError('a run with state needs to know all its topics, so it takes no pattern: name them')
  if (method !== 'transform' && order !== 'partition')
    throw new ConfigError(`${method} takes a partition's messages one after another: leave out order`)
  if (order !== 'partition' && order !== 'key')
    throw new ConfigError(
      "with state, order must be 'partition' or 'key', so that no two handlers change one key's state at once",
    )
  if (delaysMs.length > 0)
    throw new ConfigError(
      "with state, retry.delaysMs can't be used, because a retry topic takes a message away from its key's state: retry in place, or set a timer",
    )
}

/** Selects the `range` assignor: only it assigns the same partition of each topic to one member. */
function withCoPartitioning(group: ResolvedGroupOptions): ResolvedGroupOptions {
  return {
    ...group,
    assignors: ['range'],
    serverAssignor: group.groupProtocol === 'consumer' ? 'range' : null,
  }
}
