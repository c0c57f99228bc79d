/** Makes a run's route from the arguments of `Consumer.run`. */
import { ConfigError, rawTopic, registrationOf } from '@millrace/client'
import type { Cluster, Serde } from '@millrace/client'
import type { ResolvedGroupOptions, Subscription } from '@millrace/reader'
import { retryDelayMs } from './failures/topic-names.ts'
import { resolveTransformSettings } from './transform/transform-options.ts'
import type { TransformHandler, TransformOptions } from './transform/transform-options.ts'
import { transformOf } from './transform/transform-outcomes.ts'
import { plainOutcomes } from './run/outcomes.ts'
import type { PlannedRoute } from './run/outcomes.ts'
import type { Route } from './run/route.ts'
import { resolveRunSettings } from './run/run-settings.ts'
import type { AnyRunOptions } from './run/run-settings.ts'

export interface RunCall {
  readonly method: 'run' | 'runBatches' | 'transform'
  readonly subscription: Subscription<unknown, unknown>
  readonly handler: unknown
  readonly options: AnyRunOptions & TransformOptions<unknown, unknown>
}

/** @throws ConfigError for arguments that cannot work */
export function planRoute(
  { method, subscription, handler, options }: RunCall,
  group: ResolvedGroupOptions,
  cluster: Cluster,
): PlannedRoute {
  if (typeof handler !== 'function')
    throw new ConfigError(
      `${method} takes topics and then a handler: ${method}('orders', async (message) => …)`,
    )
  const isBatch = method === 'runBatches'
  const settings = resolveRunSettings(options, group, isBatch)
  const { serdes, pattern } = subscription
  const isOwn = (topic: string): boolean =>
    topic === settings.deadLetterTopic || retryDelayMs(group.group, topic) !== null
  const topics = [...serdes.keys()]
  const own = topics.find(isOwn)
  if (own === settings.deadLetterTopic)
    throw new ConfigError(
      `${own} is both read by this run and its dead-letter topic, so a failed message would come back for ever: name another one in onFailure: { deadLetter }`,
    )
  if (own !== undefined)
    throw new ConfigError(
      `${own} is a retry topic of this group, which ${method} reads by itself: leave it out`,
    )
  const untyped = withCopies(rawTopic(''))
  const typed = new Map([...serdes].map(([name, topic]) => [name, withCopies(topic)]))
  return {
    handler: handler as Route['handler'],
    isBatch,
    settings,
    ...(method === 'transform'
      ? transformOf(handler as TransformHandler<unknown, unknown>, resolveTransformSettings(options), cluster)
      : { transform: null, outcomes: plainOutcomes }),
    topics,
    pattern: pattern && ((topic) => pattern(topic) && !isOwn(topic)),
    serdesOf: (topic) => typed.get(topic) ?? untyped,
  }
}

/** Any run of a group may get any partition of its retry topics, and only a transform can write a transform's output. */
export function requireOneKind(route: Route, others: Iterable<Route>): void {
  const shares = ({ settings }: Route): boolean => settings.copyTopics.length > 0
  const clashes = (other: Route): boolean =>
    shares(other) && (other.transform === null) !== (route.transform === null)
  if (shares(route) && [...others].some(clashes))
    throw new ConfigError(
      'a run and a transform with retry or dead-letter topics would share those of their group: give the transform a consumer with a group of its own',
    )
}

type Serdes = ReturnType<Route['serdesOf']>

/** A handler may change a buffer that it gets. It must be a copy, because retries and dead letters need the stored bytes. */
function withCopies({ key, value }: Serdes): Serdes {
  return { key: copying(key), value: copying(value) }
}

function copying(serde: Serde<unknown, never>): Serde<unknown, never> {
  if (serde.validation !== undefined || registrationOf(serde) !== undefined) return serde
  return {
    encode: (value) => serde.encode(value),
    decode(stored) {
      const decoded = serde.decode(stored)
      return decoded === stored && stored !== null ? Buffer.from(stored) : decoded
    },
  }
}
