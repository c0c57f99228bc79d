/** A run's retry and dead-letter topics: finds or creates them at the start, and writes copies to them. Retries during outages. */
import { getOrInsert, messageOf } from '@millrace/base'
import { abortable, BrokerError, delay, isRetriable } from '@millrace/client'
import type { Admin, ClientOptions, Cluster } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import { CopyWriter, isTooLarge } from '../failures/copy-writer.ts'
import type { RecordCopy } from '../failures/copy-writer.ts'
import { createFailureTopics } from '../failures/create-topics.ts'
import type { FailureTopic } from '../failures/create-topics.ts'
import { failureHeaders } from '../failures/failure-headers.ts'
import { retryDelayMs } from '../failures/topic-names.ts'
import type { CopyPlan } from './message-job.ts'
import { RetryTopicWatch } from './retry-topic-watch.ts'
import { handlesTopic } from './route.ts'
import type { AnyMessage, Route } from './route.ts'

const RETRY_BACKOFF_MS = 1000
/** The length to which the error message is cut if a retry or dead-letter record is too large. */
const SHORT_MESSAGE_LENGTH = 100

export interface RunSubscription extends Pick<Route, 'topics' | 'pattern'> {
  readonly foundTopics: () => readonly string[]
}

export class RunTopics {
  readonly #cluster: Cluster
  readonly #group: string
  readonly #route: Route
  readonly #writer: CopyWriter
  readonly #watch: RetryTopicWatch
  readonly #closing = new AbortController()
  /** The topics that are being created at first need, by name. */
  readonly #creations = new Map<string, Promise<void>>()

  /** @param routes the routes of all runs of the consumer */
  constructor(
    cluster: Cluster,
    options: ClientOptions,
    group: string,
    route: Route,
    routes: () => readonly Route[],
  ) {
    this.#cluster = cluster
    this.#group = group
    this.#route = route
    this.#writer = new CopyWriter(cluster, options)
    this.#watch = new RetryTopicWatch({ cluster, admin: () => this.#writer.admin, group, route, routes })
  }

  /**
   * Creates the missing topics.
   * @returns what to read: the run's topics, its retry topics, and those that `RetryTopicWatch` finds
   * @throws MillraceError `CREATE_FAILED`
   */
  async prepare(signal: AbortSignal): Promise<RunSubscription> {
    const { topics, pattern, settings } = this.#route
    const needed = settings.copyTopics
    if (this.#route.hasState) {
      await this.prepareDeadLetterTopic(signal)
      return { topics, pattern, foundTopics: () => [] }
    }
    await this.withRetries('find its retry and dead-letter topics', signal, async () =>
      this.#watch.update(await this.#createMissingTopics(needed, signal), signal),
    )
    this.#watch.start()
    const own = needed.flatMap(({ name, delayMs }) => (delayMs === null ? [] : name))
    return { topics: [...topics, ...own], pattern, foundTopics: () => this.#watch.found }
  }

  /** @returns the names of the cluster's topics that existed before @throws MillraceError `CREATE_FAILED` */
  prepareDeadLetterTopic(signal: AbortSignal): Promise<string[]> {
    const needed = this.#route.settings.copyTopics.filter(({ delayMs }) => delayMs === null)
    return this.withRetries('find its dead-letter topic', signal, () =>
      this.#createMissingTopics(needed, signal),
    )
  }

  get admin(): Admin {
    return this.#writer.admin
  }

  mayWrite(retryTopic: string): boolean {
    return this.#watch.mayWrite(retryTopic)
  }

  /**
   * Copies the message to a retry or dead-letter topic, and resolves when the write is acknowledged.
   * @throws MillraceError `WRITE_FAILED` or `CREATE_FAILED`, or the signal's abort reason
   */
  async write(planned: CopyPlan, message: AnyMessage, signal: AbortSignal): Promise<void> {
    const { to: topic } = planned
    await this.writeTo(this.#describe(topic), signal, async (writer) => {
      try {
        await writer.write(topic, createFailureCopy(message, planned))
      } catch (error) {
        if (!isTooLarge(error)) throw error
        await writer.write(topic, createFailureCopy(message, withTruncatedError(planned)))
      }
    })
  }

  /** Calls `write` until it succeeds, and creates the topic first if it is missing. @throws the same errors as `write` */
  writeTo(
    topic: FailureTopic,
    signal: AbortSignal,
    write: (writer: CopyWriter) => Promise<void>,
  ): Promise<void> {
    const create = async (): Promise<void> => {
      const { signal: closing } = this.#closing
      try {
        await this.#cluster.refresh([topic.name])
        if (this.#cluster.metadata.topicError(topic.name) === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
          await this.#createMissingTopics(this.#withRedriveTopic(topic), closing)
      } finally {
        this.#creations.delete(topic.name)
      }
    }
    return this.#withTopicRetries(topic, signal, async () => {
      const mayBeMissing =
        this.#cluster.metadata.topic(topic.name) === undefined && !this.#isCreatedAtStart(topic)
      // All writes await the same creation, which keeps them in order.
      if (mayBeMissing || this.#creations.has(topic.name))
        await abortable(getOrInsert(this.#creations, topic.name, create), signal)
      await write(this.#writer)
    })
  }

  /** For a run that creates no topic at its start. @throws the same errors as `write` */
  ensureTopic(name: string, signal: AbortSignal): Promise<void> {
    return this.writeTo(this.#describe(name), signal, () => Promise.resolve())
  }

  /**
   * Builds the retry or dead-letter record, and a shorter fallback in case it is too large.
   * @throws the same errors as `write`
   */
  async prepareCopies(
    planned: CopyPlan,
    message: AnyMessage,
    signal: AbortSignal,
  ): Promise<[RecordCopy, RecordCopy]> {
    const { to: topic } = planned
    if (this.#route.settings.copyTopics.length === 0) await this.ensureTopic(topic, signal)
    const whole = await this.#withTopicRetries(this.#describe(topic), signal, () =>
      this.#writer.assignPartition(topic, createFailureCopy(message, planned), signal),
    )
    return [whole, { ...createFailureCopy(message, withTruncatedError(planned)), partition: whole.partition }]
  }

  async close(): Promise<void> {
    this.#closing.abort()
    await this.#watch.close()
    await this.#writer.close()
  }

  /** If such a topic is missing, somebody has deleted it, and the failed write warns of that. */
  #isCreatedAtStart({ name, delayMs }: FailureTopic): boolean {
    const { isShared, settings } = this.#route
    return (isShared !== true || delayMs === null) && settings.copyTopics.some((topic) => topic.name === name)
  }

  /** All workers watch for the redrive topic, whatever their own delays, and then find the group's other delay topics. */
  #withRedriveTopic(topic: FailureTopic): FailureTopic[] {
    const isDelayTopic = (retryDelayMs(this.#group, topic.name) ?? 0) > 0
    const needed = isDelayTopic && this.#route.isShared === true ? this.#route.settings.copyTopics : []
    return [...needed.filter(({ delayMs }) => delayMs === 0), topic]
  }

  #describe(name: string): FailureTopic {
    return { name, delayMs: retryDelayMs(this.#group, name) }
  }

  #withTopicRetries<Result>(
    topic: FailureTopic,
    signal: AbortSignal,
    call: () => Promise<Result>,
  ): Promise<Result> {
    return this.withRetries(`write to ${topic.name}`, signal, async () => {
      try {
        return await call()
      } catch (error) {
        // Recreate the topic if it was deleted during the run.
        if (error instanceof BrokerError && error.code === 'UNKNOWN_TOPIC_OR_PARTITION')
          await this.#createMissingTopics([topic], signal)
        throw error
      }
    })
  }

  /** @returns the names of the topics that existed before */
  async #createMissingTopics(needed: readonly FailureTopic[], signal: AbortSignal): Promise<string[]> {
    const { admin } = this.#writer
    const names = (await admin.listTopics({ signal })).map(({ name }) => name)
    const route = this.#route.forwardsFor ?? this.#route
    const only = needed[0]?.source
    const sources = names.filter((name) => (only === undefined ? handlesTopic(route, name) : name === only))
    const missing = needed.filter(({ name }) => !names.includes(name))
    await createFailureTopics(admin, sources, missing, { signal })
    return names
  }

  async withRetries<Result>(what: string, signal: AbortSignal, call: () => Promise<Result>): Promise<Result> {
    const { warnings, env } = this.#cluster
    for (let failures = 0; ; failures++) {
      try {
        const result = await call()
        if (failures > 0) warnings.clear(`run:${what}`)
        return result
      } catch (error) {
        signal.throwIfAborted()
        if (!isRetriable(error)) throw error
        const text = `a run of group ${this.#group} can't ${what}, and keeps trying: ${messageOf(error)}`
        warnings.warn(`run:${what}`, text, { error })
        await delay(env.timers, RETRY_BACKOFF_MS, signal)
      }
    }
  }
}

function createFailureCopy(message: AnyMessage, { failure, partition, headers }: CopyPlan): RecordCopy {
  return {
    ...message.raw,
    headers: [...message.headers, ...(headers ?? []), ...failureHeaders(failure)],
    partition: partition ?? message.partition,
  }
}

function withTruncatedError(planned: CopyPlan): CopyPlan {
  const message = planned.failure.message.slice(0, SHORT_MESSAGE_LENGTH)
  return { ...planned, failure: { ...planned.failure, stacktrace: '', message } }
}
