/**
 * Reads and writes the state of share-partitions at their groups' coordinators. One per shard.
 *
 * Owns: the calls of this event loop turn, which are sent in one request for each group and API. Must not know: what the state means.
 * Invariant: every call completes within `TIMEOUT_MS`, and is never retried here.
 */
import { type LeaderEpoch, type Logger, NO_NODE, type NodeId, type Timers } from '@millrace/base'
import { GROUPS_TOPIC, type MetadataImage } from '@millrace/metadata'
import type { Deadlines } from '@millrace/partition'
import { coordinatorPartitionFor, ErrorCode, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import type { BrokerRequests } from '../context/broker-requests.ts'
import type { StoredState } from './core/share-partition.ts'
import type { TopicIdPartition } from './share-calls.ts'

type StateApi = 'ReadShareState' | 'WriteShareState'

export interface StateKey extends TopicIdPartition {
  readonly leaderEpoch: LeaderEpoch
}

export interface LoadedState extends StoredState {
  /** The partition's leader epoch when the offsets were stored; −1 if unknown. */
  readonly writtenLeaderEpoch: LeaderEpoch
}

/** The entry of either response. The coordinator's own shard leaves out fields that have their default. */
type StateResult = ResponseInputOf<'ReadShareState'>['partitions'][number]

interface StateCall {
  readonly api: StateApi
  readonly groupId: string
  readonly entry: StateKey & Partial<StoredState>
  readonly resolve: (result: StateResult) => void
}

export interface ShareStateClientOptions {
  readonly timers: Pick<Timers, 'endOfTurn'>
  readonly deadlines: Deadlines
  readonly logger: Logger
  readonly brokers: Pick<BrokerRequests, 'send'>
  image(): MetadataImage
}

const TIMEOUT_MS = 3000
/** Keeps a request below the limit on list entries that its receiver enforces, unless one state alone is larger. */
const ENTRIES_MAX = 5000
const NO_COORDINATOR: StateResult = { errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE }

export class ShareStateClient {
  readonly #options: ShareStateClientOptions
  #calls: StateCall[] = []

  constructor(options: ShareStateClientOptions) {
    this.#options = options
  }

  /** @returns the state, or an error code */
  async read(groupId: string, key: StateKey): Promise<LoadedState | number> {
    const result = await this.#call('ReadShareState', groupId, key)
    if ((result.errorCode ?? ErrorCode.NONE) !== ErrorCode.NONE) return result.errorCode!
    const { stateEpoch = 0, sequence = 0, startOffset = -1, stateBatches = [], discardedCount = 0 } = result
    const writtenLeaderEpoch = result.writtenLeaderEpoch ?? (-1 as LeaderEpoch)
    return { stateEpoch, sequence, startOffset, stateBatches, discardedCount, writtenLeaderEpoch }
  }

  /** @returns NONE once the state is committed, or an error code */
  async write(groupId: string, key: StateKey, state: StoredState): Promise<number> {
    return (await this.#call('WriteShareState', groupId, { ...key, ...state })).errorCode ?? ErrorCode.NONE
  }

  #call(api: StateApi, groupId: string, entry: StateCall['entry']): Promise<StateResult> {
    return new Promise((resolve) => {
      if (this.#calls.push({ api, groupId, entry, resolve }) === 1)
        this.#options.timers.endOfTurn(() => this.#sendAll())
    })
  }

  #sendAll(): void {
    const calls = this.#calls
    this.#calls = []
    for (const ofGroup of Map.groupBy(calls, ({ groupId }) => groupId).values())
      for (const ofApi of Map.groupBy(ofGroup, ({ api }) => api).values())
        for (const batch of splitByEntries(ofApi)) void this.#send(batch)
  }

  async #send(calls: readonly StateCall[]): Promise<void> {
    const { deadlines, logger, brokers } = this.#options
    const { api, groupId } = calls[0]!
    // A promise that is resolved already ignores this.
    const failAll = (): void => calls.forEach(({ resolve }) => resolve(NO_COORDINATOR))
    const broker = coordinatorOf(this.#options.image(), groupId)
    if (broker === NO_NODE) return failAll()
    const deadline = deadlines.after(TIMEOUT_MS, failAll)
    try {
      const request = { groupId, partitions: calls.map(({ entry }) => entry) } as RequestOf<StateApi>
      const { partitions } = await brokers.send(broker, api, request, TIMEOUT_MS)
      for (const [at, { resolve }] of calls.entries()) resolve(partitions[at] ?? NO_COORDINATOR)
    } catch (error) {
      // The coordinator's broker may be down. The share-partitions retry, and by then the metadata names its successor.
      logger.debug({ broker, error }, 'the group coordinator did not respond')
      failAll()
    } finally {
      deadlines.cancel(deadline)
    }
  }
}

export function coordinatorOf({ topics }: MetadataImage, groupId: string): NodeId {
  const partitions = topics.byName(GROUPS_TOPIC)?.partitions ?? []
  return partitions[coordinatorPartitionFor(groupId, partitions.length)]?.leader ?? NO_NODE
}

function splitByEntries(calls: readonly StateCall[]): StateCall[][] {
  const batches: StateCall[][] = []
  let total = Infinity
  for (const call of calls) {
    const entries = 1 + (call.entry.stateBatches?.length ?? 0)
    if (total + entries > ENTRIES_MAX) {
      batches.push([])
      total = 0
    }
    batches.at(-1)!.push(call)
    total += entries
  }
  return batches
}
