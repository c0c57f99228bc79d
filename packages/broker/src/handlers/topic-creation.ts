/**
 * Creates the topics that clients name in Metadata requests, and dead-letter topics, through the controller. It uses this broker's defaults if they
 * are set, and otherwise the controller's.
 *
 * Invariants: one request per topic is in flight, however many clients ask. At most `IN_FLIGHT_MAX` requests are in flight,
 * however many topics a client names, plus a reserve for other principals.
 */
import { PrincipalUsage } from '@millrace/base'
import { isInternalTopic } from '@millrace/metadata'
import type { RequestContext, Requester } from '@millrace/net'
import { ErrorCode } from '@millrace/protocol'
import type { ShardConfig } from '../config.ts'
import type { ControllerChannel, ForwardedApi } from '../controller-channel.ts'
import type { Deadlines } from '@millrace/partition'

const IN_FLIGHT_MAX = 100
/** In CreateTopics, −1 means the controller's default. */
const CONTROLLERS_DEFAULT = -1

/** `autoCreateWaitMs`: how long a client's request waits for its topics. */
type TopicCreationConfig = Pick<ShardConfig, 'autoCreateWaitMs' | 'staticEntries'>

type TopicConfigs = Readonly<Record<string, string>>

export class TopicCreation {
  readonly #controller: ControllerChannel<ForwardedApi>
  readonly #deadlines: Deadlines
  readonly #config: TopicCreationConfig
  /** For each topic that is being created, a promise of the error code to report. */
  readonly #inFlight = new Map<string, Promise<number>>()
  readonly #usage = new PrincipalUsage()

  constructor(
    controller: ControllerChannel<ForwardedApi>,
    deadlines: Deadlines,
    config: TopicCreationConfig,
  ) {
    this.#controller = controller
    this.#deadlines = deadlines
    this.#config = config
  }

  /** @returns the error code to report for each name that still does not exist afterwards */
  async create(
    names: readonly string[],
    context: Pick<RequestContext, 'requester'>,
    configs: TopicConfigs = {},
  ): Promise<ReadonlyMap<string, number>> {
    const { promise: timeout, resolve } = Promise.withResolvers<number>()
    const deadline = this.#deadlines.after(this.#config.autoCreateWaitMs, () =>
      resolve(ErrorCode.LEADER_NOT_AVAILABLE),
    )
    const errorCodes = new Map<string, number>()
    const waits: Promise<unknown>[] = []
    for (const name of names) {
      const outcome = this.#createOne(name, context.requester, configs)
      // Create no promise for a name that is rejected at once, because a request may have tens of thousands of names.
      if (typeof outcome === 'number') errorCodes.set(name, outcome)
      else waits.push(Promise.race([outcome, timeout]).then((errorCode) => errorCodes.set(name, errorCode)))
    }
    await Promise.all(waits)
    this.#deadlines.cancel(deadline)
    return errorCodes
  }

  #createOne(name: string, requester: Requester, configs: TopicConfigs): number | Promise<number> {
    // Reject internal topics as Kafka does. UNKNOWN_TOPIC_OR_PARTITION would make producers retry until they time out.
    if (isInternalTopic(name)) return ErrorCode.INVALID_TOPIC_EXCEPTION
    const pending = this.#inFlight.get(name)
    if (pending !== undefined) return pending
    // Too many creations are in flight. Return a retriable error, so that a later request creates this topic.
    if (!this.#usage.admits(requester.principal, 1, { limit: IN_FLIGHT_MAX }))
      return ErrorCode.LEADER_NOT_AVAILABLE
    this.#usage.add(requester.principal, 1)
    const creation = this.#sendCreateTopics(name, requester, configs).finally(() => {
      this.#inFlight.delete(name)
      this.#usage.add(requester.principal, -1)
    })
    this.#inFlight.set(name, creation)
    return creation
  }

  async #sendCreateTopics(name: string, requester: Requester, entries: TopicConfigs): Promise<number> {
    const { autoCreateWaitMs: timeoutMs, staticEntries } = this.#config
    const numPartitions = Number(staticEntries.get('num.partitions') ?? CONTROLLERS_DEFAULT)
    const replicationFactor = Number(staticEntries.get('default.replication.factor') ?? CONTROLLERS_DEFAULT)
    const configs = Object.entries(entries).map(([key, value]) => ({ name: key, value }))
    const topic = { name, numPartitions, replicationFactor, assignments: [], configs }
    // The controller would otherwise take the node's own request for that of the node's user.
    const owner = requester.isOwn === true ? requester.principal : null
    const request = { topics: [topic], timeoutMs, validateOnly: false, owner }
    try {
      const { topics } = await this.#controller.request('CreateTopics', request, {
        ...requester,
        apiVersion: 7,
      })
      const errorCode = topics[0]?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR
      return TOPIC_PENDING_CODES.has(errorCode) ? ErrorCode.LEADER_NOT_AVAILABLE : errorCode
    } catch {
      // No controller can be reached: clients retry this error, so the topic is created once a controller is back.
      return ErrorCode.LEADER_NOT_AVAILABLE
    }
  }
}

/**
 * CreateTopics results that mean the topic exists or may exist soon, although this shard has not seen it yet. The
 * Metadata response reports them as LEADER_NOT_AVAILABLE, because clients expect no other error for such a topic.
 */
const TOPIC_PENDING_CODES: ReadonlySet<number> = new Set([
  ErrorCode.NONE,
  ErrorCode.TOPIC_ALREADY_EXISTS,
  ErrorCode.NOT_CONTROLLER,
  ErrorCode.REQUEST_TIMED_OUT,
])
