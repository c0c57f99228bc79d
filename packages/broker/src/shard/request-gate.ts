/**
 * Holds this shard's new requests for partitions that are moving between shards, and passes them on when the move has ended.
 * A consumer's fetch is held when it is about to read one of them. Followers are not held, because pending requests need them.
 *
 * Owns: copies of the held requests, which their connections' limits bound. Must not know: how partitions move.
 * Invariant: a connection's Produce requests keep their order, also for partitions that don't move.
 */
import { getOrInsert, type Uuid } from '@millrace/base'
import { GROUPS_TOPIC, TRANSACTIONS_TOPIC } from '@millrace/metadata'
import type { Connection, RequestContext } from '@millrace/net'
import { type ApiName, type Handler, type Handlers, mapApisOn, type RequestOf } from '@millrace/protocol'
import type { FetchPosition, ReadGate } from '../fetch/fetch-source.ts'
import { copyByteFields } from '../context/byte-fields.ts'
import { namesPartition } from '../forwarding/partition-slices.ts'
import { toResponsePromise } from '../context/response-promise.ts'
import type { TopicEntry, TopicTable } from '../view/topic-table.ts'
import type { PartitionId } from '../context/shard-start.ts'

interface Hold {
  /** The indexes of the moving partitions, by topic. */
  readonly partitions: Map<Uuid, Set<number>>
  /** The connections that have a held Produce request. */
  readonly producers: Set<Connection | null>
  readonly requests: (() => void)[]
}

export class RequestGate implements ReadGate {
  readonly #topics: TopicTable
  #hold: Hold | null = null

  constructor(topics: TopicTable) {
    this.#topics = topics
  }

  get isHolding(): boolean {
    return this.#hold !== null
  }

  wrap(handlers: Handlers<RequestContext>): Handlers<RequestContext> {
    const gated = <N extends keyof typeof handlers>(
      api: N,
      mustWait: (request: RequestOf<N>, context: RequestContext) => boolean,
    ): Handler<N, RequestContext> => this.#gated(handlers[api] as Handler<N, RequestContext>, mustWait)
    // Requests for coordinators wait if any partition of their topic moves. Only then do the markers in flight run out.
    const movesGroups = (): boolean => this.#movesTopic(GROUPS_TOPIC)
    const movesTransactions = (): boolean => this.#movesTopic(TRANSACTIONS_TOPIC)
    return {
      ...handlers,
      ...mapApisOn('broker', 'partition-shard', (api) =>
        gated(api, (request) => namesPartition(api, request, this.#topics, this.#isMoving)),
      ),
      ...mapApisOn('broker', 'every-shard', (api) => gated(api, () => true)),
      ...mapApisOn('broker', 'group-coordinator', (api) => gated(api, movesGroups)),
      ...mapApisOn('broker', 'transaction-coordinator', (api) => gated(api, movesTransactions)),
      InitProducerId: gated('InitProducerId', movesTransactions),
      Produce: gated('Produce', (request, { connection }) => {
        const { producers } = this.#hold!
        if (namesPartition('Produce', request, this.#topics, this.#isMoving)) producers.add(connection)
        return producers.has(connection)
      }),
      Fetch: handlers.Fetch,
    } as Handlers<RequestContext>
  }

  hold(moving: readonly PartitionId[]): void {
    this.#hold ??= { partitions: new Map(), producers: new Set(), requests: [] }
    for (const { topicId, partition } of moving)
      getOrInsert(this.#hold.partitions, topicId, () => new Set<number>()).add(partition)
  }

  tryHoldRead(
    positions: Iterable<Pick<FetchPosition, 'topic' | 'topicId' | 'partition'>>,
    read: () => void,
  ): boolean {
    if (this.#hold === null) return false
    for (const { topic, topicId, partition } of positions) {
      const entry = this.#topics.find(topic, topicId)
      if (entry === undefined || !this.#isMoving(entry, partition)) continue
      this.#hold.requests.push(read)
      return true
    }
    return false
  }

  /** Runs the handlers of the held requests, in order of arrival. */
  resume(): void {
    const requests = this.#hold?.requests ?? []
    this.#hold = null
    for (const handle of requests) handle()
  }

  #gated<N extends ApiName>(
    handler: Handler<N, RequestContext>,
    mustWait: (request: RequestOf<N>, context: RequestContext) => boolean,
  ): Handler<N, RequestContext> {
    return (request, context) => {
      const hold = this.#hold
      if (hold === null || !mustWait(request, context)) return handler(request, context)
      const copy = copyByteFields(request)
      // An async function calls the handler at once, and turns an exception into a rejection.
      const handle = async () => toResponsePromise<N>(handler(copy, context))
      return new Promise((resolve) => void hold.requests.push(() => resolve(handle())))
    }
  }

  readonly #isMoving = ({ id }: TopicEntry, index: number): boolean =>
    this.#hold!.partitions.get(id)?.has(index) === true

  #movesTopic(name: string): boolean {
    const topic = this.#topics.byName(name)
    return topic !== undefined && this.#hold!.partitions.has(topic.id)
  }
}
