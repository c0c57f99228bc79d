/** Builds a run's route (its handler, topics and settings) from the arguments of `Consumer.run` and related methods. */
import { isGeneratorFunction } from 'node:util/types'
import { type AnyOptionTable, COMPLETE_RUN_OPTIONS, getOrInsert } from '@millrace/base'
import { ConfigError, rawTopic, registrationOf } from '@millrace/client'
import type { Serde } from '@millrace/client'
import type { ResolvedGroupOptions, Subscription } from '@millrace/reader'
import { retryDelayMs } from './failures/topic-names.ts'
import { RUN_BATCHES_OPTIONS, RUN_OPTIONS, WORK_OPTIONS } from './run/run-options.ts'
import { createDirectSink } from './run/outcomes.ts'
import type { PlannedRoute } from './run/outcomes.ts'
import type { Route } from './run/route.ts'
import { checkRunOptions, resolveRunSettings, resolveWorkSettings } from './run/run-settings.ts'
import type { AnyRunOptions } from './run/run-settings.ts'

export interface RunArguments {
  readonly method: 'run' | 'runBatches' | 'work' | 'transform' | 'aggregate' | 'join' | 'pipeline'
  readonly subscription: Subscription<unknown, unknown>
  readonly handler: unknown
  readonly options: AnyRunOptions
}

interface ReadyMadeHandler {
  readonly [COMPLETE_RUN_OPTIONS]?: (method: string, options: AnyRunOptions) => AnyRunOptions
}

/** @param table the options of a method other than `run`, `runBatches` and `work` @throws ConfigError for invalid arguments */
export function planRoute(
  { method, subscription, handler, options: passed }: RunArguments,
  group: ResolvedGroupOptions,
  table: AnyOptionTable = method === 'work'
    ? WORK_OPTIONS
    : method === 'runBatches'
      ? RUN_BATCHES_OPTIONS
      : RUN_OPTIONS,
): PlannedRoute {
  if (['run', 'runBatches', 'work', 'transform'].includes(method) && typeof handler !== 'function')
    throw new ConfigError(
      `${method} takes topics and then a handler: ${method}('orders', async (message) => …)`,
    )
  if (isGeneratorFunction(handler))
    throw new ConfigError(`the handler of ${method} is a generator, whose body would never run: remove the *`)
  const options = (handler as ReadyMadeHandler | null)?.[COMPLETE_RUN_OPTIONS]?.(method, passed) ?? passed
  checkRunOptions(method, table, options)
  const isBatch = method === 'runBatches'
  const isShared = method === 'work'
  const settings = isShared
    ? resolveWorkSettings(options, group)
    : resolveRunSettings(options, group, isBatch)
  const { serdes, pattern, patternSerdesOf } = subscription
  if (isShared && pattern !== null)
    throw new ConfigError('work takes no pattern, because share groups have none: name the topics')
  const isFailureTopic = (topic: string): boolean =>
    topic === settings.deadLetterTopic || retryDelayMs(group.group, topic) !== null
  const topics = [...serdes.keys()]
  const own = topics.find(isFailureTopic)
  if (own === settings.deadLetterTopic)
    throw new ConfigError(
      `${own} is both read by this run and its dead-letter topic, so a failed message would come back for ever: name another one in onFailure: { deadLetter }`,
    )
  if (own !== undefined)
    throw new ConfigError(
      `${own} is a retry topic of this group, which ${method} reads by itself: leave it out`,
    )
  const untyped = withCopyingSerdes(rawTopic(''))
  const typed = new Map([...serdes].map(([name, topic]) => [name, withCopyingSerdes(topic)]))
  const matched = new Map<Serdes, Serdes>()
  const serdesOfMatch = (topic: string): Serdes => {
    const given = patternSerdesOf?.(topic)
    return given === undefined ? untyped : getOrInsert(matched, given, () => withCopyingSerdes(given))
  }
  return {
    handler: handler as Route['handler'],
    isBatch,
    settings,
    hasState: false,
    isTransform: false,
    ...(isShared && { isShared }),
    outcomes: createDirectSink,
    topics,
    pattern:
      pattern &&
      Object.assign((topic: string) => pattern(topic) && !isFailureTopic(topic), { source: pattern.source }),
    serdesOf: (topic: string) => typed.get(topic) ?? serdesOfMatch(topic),
  }
}

/**
 * Rejects runs that can't share a group. A stateful run needs its own group. A transform and an ordinary run can't share retry
 * topics, because the ordinary run could be assigned the transform's retries but can't write their output.
 */
export function requireCompatibleRuns(route: Route, others: readonly Route[]): void {
  if (others.some(({ hasState }) => hasState || route.hasState))
    throw new ConfigError(
      "a run with state keeps it under its group's name, so it can't share the group: give each run a consumer with a group of its own",
    )
  if (others.some(({ isShared }) => isShared !== route.isShared))
    throw new ConfigError(
      "work needs a share group, which other kinds of run can't join: give it a consumer with a group of its own",
    )
  const usesFailureTopics = ({ settings }: Route): boolean => settings.copyTopics.length > 0
  const clashes = (other: Route): boolean =>
    usesFailureTopics(other) && other.isTransform !== route.isTransform
  if (usesFailureTopics(route) && others.some(clashes))
    throw new ConfigError(
      'a run and a transform with retry or dead-letter topics would share those of their group: give the transform a consumer with a group of its own',
    )
}

type Serdes = ReturnType<Route['serdesOf']>

/** Makes the serdes copy their bytes: a handler may change its buffer, and retries and dead letters need the original. */
function withCopyingSerdes({ key, value }: Serdes): Serdes {
  return { key: toCopyingSerde(key), value: toCopyingSerde(value) }
}

function toCopyingSerde(serde: Serde<unknown, never>): Serde<unknown, never> {
  if (serde.validation !== undefined || registrationOf(serde) !== undefined) return serde
  return {
    ...serde,
    encode: (value) => serde.encode(value),
    decode(stored) {
      const decoded = serde.decode(stored)
      return decoded === stored && stored !== null ? Buffer.from(stored) : decoded
    },
  }
}
