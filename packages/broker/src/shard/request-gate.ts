/**
 * Holds this shard's new requests for partitions that are moving between shards, and passes them on when the move has ended.
 * A consumer's fetch is held when it is about to read one of them. Followers are not held, because pending requests need them.
 * It also keeps a partition from leaving while a request waits here that will use the partition afterwards.
 *
 * Owns: copies of the held requests, which their connections' limits bound. Must not know: how partitions move.
 * Invariant: a connection's Produce requests keep their order, also for partitions that don't move.
 */
import { getOrInsert, type Uuid } from '@millrace/base'
import { GROUPS_TOPIC, TRANSACTIONS_TOPIC } from '@millrace/metadata'
import type { Connection, RequestContext } from '@millrace/net'
import type { MoveReadiness, Partition } from '@millrace/partition'
import { type ApiName, type Handler, type Handlers, mapApisOn, type RequestOf } from '@millrace/protocol'
import { copyByteFields } from '../context/byte-fields.ts'
import type { MoveGate, NamedPartition } from '../context/move-gate.ts'
import { namesPartition, type PartitionedApi } from '../forwarding/partition-slices.ts'
import { toResponsePromise } from '../context/response-promise.ts'
import type { LocalHandlers } from '../handlers/index.ts'
import type { TopicEntry, TopicTable } from '../view/topic-table.ts'
import type { PartitionId } from '../context/shard-start.ts'

interface Hold {
  /** The indexes of the moving partitions, by topic. */
  readonly partitions: Map<Uuid, Set<number>>
  /** The connections that have a held Produce request. */
  readonly producers: Set<Connection | null>
  readonly requests: (() => void)[]
}

/** Whether a waiting request names a partition for which `matches` is true. */
type NamesPartition = (matches: (topic: TopicEntry, index: number) => boolean) => boolean

export class RequestGate implements MoveGate {
  readonly #topics: TopicTable
  readonly #waiting = new Set<NamesPartition>()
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

  /** Wraps the handlers of this shard's own partitions. Produce is left out, because the partition knows its pending appends. */
  trackWaits(local: LocalHandlers): LocalHandlers {
    const tracked = <N extends PartitionedApi>(api: N): Handler<N, RequestContext> => {
      const handler = local[api] as unknown as Handler<N, RequestContext>
      return (request, context) => {
        const response = handler(request, context)
        if (response instanceof Promise)
          this.#track((matches) => namesPartition(api, request, this.#topics, matches), response)
        return response
      }
    }
    return {
      ...local,
      ...mapApisOn('broker', 'partition-shard', tracked),
      Produce: local.Produce,
    } as LocalHandlers
  }

  keepHere(positions: Iterable<NamedPartition>, wait: Promise<unknown>): void {
    this.#track((matches) => this.#names(positions, matches), wait)
  }

  moveReadiness({ topicId, index }: Partition): MoveReadiness {
    for (const names of this.#waiting)
      if (names(({ id }, at) => id === topicId && at === index)) return 'busy'
    return 'ready'
  }

  hold(moving: readonly PartitionId[]): void {
    this.#hold ??= { partitions: new Map(), producers: new Set(), requests: [] }
    for (const { topicId, partition } of moving)
      getOrInsert(this.#hold.partitions, topicId, () => new Set<number>()).add(partition)
  }

  tryHoldRead(positions: Iterable<NamedPartition>, read: () => void): boolean {
    if (this.#hold === null || !this.#names(positions, this.#isMoving)) return false
    this.#hold.requests.push(read)
    return true
  }

  afterMove(work: () => void): void {
    if (this.#hold === null) work()
    else this.#hold.requests.push(work)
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

  #track(names: NamesPartition, wait: Promise<unknown>): void {
    const end = (): void => void this.#waiting.delete(names)
    this.#waiting.add(names)
    // The request's own caller handles a rejection.
    wait.then(end, end)
  }

  #names(positions: Iterable<NamedPartition>, matches: Parameters<NamesPartition>[0]): boolean {
    for (const { topic, topicId, partition } of positions) {
      const entry = this.#topics.find(topic, topicId)
      if (entry !== undefined && matches(entry, partition)) return true
    }
    return false
  }

  readonly #isMoving = ({ id }: TopicEntry, index: number): boolean =>
    this.#hold!.partitions.get(id)?.has(index) === true

  #movesTopic(name: string): boolean {
    const topic = this.#topics.byName(name)
    return topic !== undefined && this.#hold!.partitions.has(topic.id)
  }
}
