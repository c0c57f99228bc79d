/** kafkajs's consumer. It is a plain object whose functions don't use `this`, because tracing libraries wrap them. */
import { withClusterId } from '../cluster-id.ts'
import type { KafkaContext } from '../context.ts'
import { KafkaJSNonRetriableError } from '../errors/error-classes.ts'
import { Instrumentation } from '../instrumentation.ts'
import { ReadHistory } from '../read-history.ts'
import { resolveRetry } from '../retry.ts'
import type { Consumer, ConsumerConfig } from '../types/consumer.ts'
import {
  parseOffsetToCommit,
  parseTopicPartition,
  validateSelections,
  parseSeekPosition,
  parseSubscription,
} from './arguments.ts'
import type { TopicSelection } from './arguments.ts'
import { toCustomAssignors } from './assigners.ts'
import { Connection } from './connection.ts'
import { EVENTS } from './events.ts'
import { Lifecycle } from './lifecycle.ts'
import { resolveMemberSettings, resolveRunSettings } from './run-settings.ts'
import type { ConsumerSettings } from './run-settings.ts'

/** @throws KafkaJSNonRetriableError for invalid options */
export function createConsumer(context: KafkaContext, config: ConsumerConfig): Consumer {
  const { groupId, metadataMaxAge, allowAutoTopicCreation = true, retry = { retries: 5 } } = config
  const member = resolveMemberSettings(config)
  const logger = context.logger.namespace('Consumer')
  const instrumentation = new Instrumentation({ kind: 'consumer', events: EVENTS, logger, context })
  const connection = new Connection(
    () => context.clientOptions({ retry, metadataMaxAge, instrumentation }),
    allowAutoTopicCreation,
  )
  const settings: ConsumerSettings = {
    groupId,
    retry: resolveRetry(context.retry, retry),
    logger,
    loggers: { runner: context.logger.namespace('Runner'), group: context.logger.namespace('ConsumerGroup') },
    instrumentation,
    offsetListeners: context.offsetListeners,
    history: new ReadHistory(groupId),
    member,
    customAssignors: toCustomAssignors(config.partitionAssigners, { groupId, logger, connection }),
  }
  let lifecycle = new Lifecycle(settings, connection)
  const topics = new Map<string, 'earliest' | 'latest'>()
  const resetIfDead = (): void => {
    if (!connection.dropIfDead()) return
    lifecycle = new Lifecycle(settings, connection)
    topics.clear()
  }
  const setPaused = (verb: 'pause' | 'resume', selections: readonly TopicSelection[] = []): void => {
    validateSelections(verb, selections)
    lifecycle.requireSession().setPaused(selections, verb === 'pause')
  }
  const consumer: Consumer = {
    async connect() {
      resetIfDead()
      await connection.connect()
      instrumentation.emit(EVENTS.CONNECT)
    },
    disconnect() {
      resetIfDead()
      return lifecycle.disconnect()
    },
    async subscribe(subscription) {
      resetIfDead()
      if (lifecycle.isRunning)
        throw new KafkaJSNonRetriableError('Cannot subscribe to topic while consumer is running')
      const given = parseSubscription(subscription)
      const hasPattern = given.some((each) => typeof each !== 'string')
      const names = hasPattern ? await expandTopicPatterns(connection, given) : (given as string[])
      // Register the topics before the lookup, because some applications call `run` without awaiting `subscribe`.
      const added = names.filter((name) => !topics.has(name))
      for (const name of names) topics.set(name, subscription.fromBeginning ? 'earliest' : 'latest')
      await connection.lookUpTopics(names).catch((error: unknown) => {
        for (const name of added) topics.delete(name)
        throw error
      })
    },
    stop: () => lifecycle.stop(),
    run: async (run = {}) => await lifecycle.run(resolveRunSettings(settings, new Map(topics), run)),
    async commitOffsets(given = []) {
      const offsets = given.map(parseOffsetToCommit)
      await lifecycle.requireSession().commit(offsets)
    },
    seek(given) {
      const [topicPartition, to] = [parseTopicPartition(given), parseSeekPosition(given.offset)]
      lifecycle.requireSession().seek(topicPartition, to)
    },
    describeGroup: () => connection.describeGroup(groupId),
    pause: (selections) => setPaused('pause', selections),
    paused: () => lifecycle.session?.paused() ?? [],
    resume: (selections) => setPaused('resume', selections),
    on: instrumentation.on,
    events: EVENTS,
    logger: () => logger,
  }
  return withClusterId(() => connection.clusterId, consumer)
}

/** As in kafkajs, patterns are matched once, against the topics that exist at subscription time. */
async function expandTopicPatterns(
  connection: Connection,
  given: readonly (string | RegExp)[],
): Promise<string[]> {
  const existing = (await connection.fetchMetadata()).topicMetadata.map(({ topic }) => topic)
  // Use `search`, because `test` advances `lastIndex` on a global regex and would then miss topics.
  return given.flatMap((each) =>
    typeof each === 'string' ? each : existing.filter((name) => name.search(each) >= 0),
  )
}
