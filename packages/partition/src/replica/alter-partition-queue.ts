/**
 * Sends the AlterPartition requests of this shard's leaders: ISR changes, leadership refusals and epoch bumps (KIP-497,
 * KIP-704). One request is in flight at a time, and the next one batches everything that was queued meanwhile.
 *
 * Owns: the request in flight. Must not know: why a change is proposed, or when it is retried; the core decides that.
 * Invariant: each proposal is answered at most once, with null if its outcome is unknown.
 */
import { getOrInsert } from '@millrace/base'
import type { LeaderEpoch, Logger, NodeId, Timers, Uuid } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import type { RequestOf, ResponseInputOf } from '@millrace/protocol'
import type {
  AlterPartitionResult,
  AlterPartitionError,
  DeclineReason,
  ReplicationEffect,
} from '@millrace/replication'
import type { PartitionProposals, ProposingReplica } from './replica-dependencies.ts'

export interface AlterPartitionQueueOptions {
  readonly nodeId: NodeId
  brokerEpoch(): number
  readonly timers: Timers
  readonly logger: Logger
  /** Sends to the active controller. If there is none, it rejects or resolves with an error code. */
  ask(request: RequestOf<'AlterPartition'>): Promise<ResponseInputOf<'AlterPartition'>>
}

type Proposal = ReplicationEffect & { readonly kind: 'alter-partition' }
type PartitionRequest = RequestOf<'AlterPartition'>['topics'][number]['partitions'][number]
type PartitionResponse = NonNullable<
  ResponseInputOf<'AlterPartition'>['topics']
>[number]['partitions'][number]

interface QueuedProposal {
  readonly replica: ProposingReplica
  /** Null if the replica is declining leadership or asks for a new epoch, in which case it expects no result. */
  readonly requestId: number | null
  readonly request: PartitionRequest
}

/** Values of the request's `leadershipRefusal` field; 0 means none. */
const DECLINE_CODES = {
  damaged: 1,
  incomplete: 2,
  'epoch-of-another-process': 3,
  // This reason shares code 3 with the previous one, and the request's `isBehind` flag tells them apart.
  behind: 3,
  'log-failed': 4,
  'disk-full': 5,
} as const
/** Delay before resending a failed request to decline leadership. Without a retry, the partition would have no leader. */
const DECLINE_RETRY_MS = 100
/** Limit on the partitions in one request. The controller always accepts this many. */
const REQUEST_PARTITIONS_MAX = 5000

export class AlterPartitionQueue implements PartitionProposals {
  readonly #options: AlterPartitionQueueOptions
  #waiting: QueuedProposal[] = []
  #isInFlight = false
  #isScheduled = false
  #isClosed = false

  constructor(options: AlterPartitionQueueOptions) {
    this.#options = options
  }

  alterPartition(replica: ProposingReplica, proposal: Proposal): void {
    const { requestId, leaderEpoch, partitionEpoch, newIsr, leaderRecoveryState } = proposal
    const newIsrWithEpochs = newIsr.map(({ id, brokerEpoch }) => ({ brokerId: id, brokerEpoch }))
    this.#enqueue(replica, requestId, {
      partitionIndex: replica.index,
      leaderEpoch,
      newIsr: [],
      newIsrWithEpochs,
      leaderRecoveryState,
      partitionEpoch,
      leadershipRefusal: 0,
      isBehind: false,
      bumpsLeaderEpoch: false,
    })
  }

  declineLeadership(replica: ProposingReplica, leaderEpoch: LeaderEpoch, reason: DeclineReason): void {
    this.#endEpoch(replica, leaderEpoch, {
      leadershipRefusal: DECLINE_CODES[reason],
      isBehind: reason === 'behind',
    })
  }

  /** Asks for a new leader epoch with the same leader. */
  bumpLeaderEpoch(replica: ProposingReplica, leaderEpoch: LeaderEpoch): void {
    this.#endEpoch(replica, leaderEpoch, { bumpsLeaderEpoch: true })
  }

  #endEpoch(replica: ProposingReplica, leaderEpoch: LeaderEpoch, reason: Partial<PartitionRequest>): void {
    this.#enqueue(replica, null, {
      partitionIndex: replica.index,
      leaderEpoch,
      newIsr: [],
      newIsrWithEpochs: [],
      leaderRecoveryState: 0,
      partitionEpoch: -1,
      leadershipRefusal: 0,
      isBehind: false,
      bumpsLeaderEpoch: false,
      ...reason,
    })
  }

  close(): void {
    this.#isClosed = true
    this.#waiting = []
  }

  #enqueue(replica: ProposingReplica, requestId: number | null, request: PartitionRequest): void {
    this.#waiting.push({ replica, requestId, request })
    this.#scheduleSend()
  }

  /** Sends at the end of the event loop turn, so that other partitions' proposals go into the same request. */
  #scheduleSend(): void {
    if (this.#isScheduled || this.#isInFlight) return
    this.#isScheduled = true
    this.#options.timers.endOfTurn(() => {
      this.#isScheduled = false
      this.#sendNextRequest()
    })
  }

  #sendNextRequest(): void {
    if (this.#isClosed || this.#isInFlight || this.#waiting.length === 0) return
    const proposals = this.#waiting.splice(0, REQUEST_PARTITIONS_MAX)
    this.#isInFlight = true
    const { nodeId, brokerEpoch, ask } = this.#options
    ask({
      brokerId: nodeId,
      brokerEpoch: brokerEpoch(),
      topics: groupByTopic(proposals),
      replicaLogs: [],
    }).then(
      (response) => this.#onResponse(proposals, response),
      (error: unknown) => {
        // Every change of the active controller can cause this. The broker's lifecycle warns if none responds for long.
        this.#options.logger.info({ error, partitions: proposals.length }, 'AlterPartition got no response')
        this.#onResponse(proposals, null)
      },
    )
  }

  #onResponse(
    proposals: readonly QueuedProposal[],
    response: ResponseInputOf<'AlterPartition'> | null,
  ): void {
    this.#isInFlight = false
    if (this.#isClosed) return
    const results = resultsByPartition(response)
    const isRejected = (response?.errorCode ?? ErrorCode.NONE) !== ErrorCode.NONE
    for (const item of proposals) {
      const result = isRejected
        ? RETRIABLE
        : (results.get(partitionKey(item.replica.topicId, item.replica.index)) ?? null)
      if (item.requestId !== null) item.replica.onAlterPartitionResult(item.requestId, result)
      else if (result === null || result.error === 'RETRIABLE') this.#retryDecline(item)
    }
    this.#scheduleSend()
  }

  #retryDecline(item: QueuedProposal): void {
    this.#options.timers.after(DECLINE_RETRY_MS, () => {
      // Once the leader epoch has changed, there is no leadership left to decline.
      if (this.#isClosed || item.replica.leaderEpoch !== item.request.leaderEpoch) return
      this.#enqueue(item.replica, null, item.request)
    })
  }
}

const RETRIABLE: AlterPartitionResult = { error: 'RETRIABLE' }

function groupByTopic(proposals: readonly QueuedProposal[]): RequestOf<'AlterPartition'>['topics'] {
  const topics = new Map<Uuid, { topicName: string; topicId: Uuid; partitions: PartitionRequest[] }>()
  for (const { replica, request } of proposals) {
    const { topic: topicName, topicId } = replica
    const topic = getOrInsert(topics, topicId, () => ({ topicName, topicId, partitions: [] }))
    topic.partitions.push(request)
  }
  return [...topics.values()]
}

function resultsByPartition(
  response: ResponseInputOf<'AlterPartition'> | null,
): Map<string, AlterPartitionResult> {
  const results = new Map<string, AlterPartitionResult>()
  for (const { topicId, partitions } of response?.topics ?? []) {
    for (const partition of partitions) {
      results.set(partitionKey(topicId!, partition.partitionIndex!), toAlterPartitionResult(partition))
    }
  }
  return results
}

function toAlterPartitionResult(partition: PartitionResponse): AlterPartitionResult {
  const { errorCode = ErrorCode.NONE } = partition
  if (errorCode !== ErrorCode.NONE) return { error: toAlterPartitionError(errorCode) }
  return {
    error: 'NONE',
    leaderEpoch: partition.leaderEpoch!,
    partitionEpoch: partition.partitionEpoch!,
    isr: partition.isr ?? [],
    leaderRecoveryState: partition.leaderRecoveryState ?? 0,
  }
}

function toAlterPartitionError(code: number): AlterPartitionError {
  switch (code) {
    case ErrorCode.INELIGIBLE_REPLICA:
      return 'INELIGIBLE_REPLICA'
    case ErrorCode.INVALID_UPDATE_VERSION:
      return 'INVALID_UPDATE_VERSION'
    case ErrorCode.FENCED_LEADER_EPOCH:
      return 'FENCED_LEADER_EPOCH'
    case ErrorCode.NEW_LEADER_ELECTED:
      return 'NEW_LEADER_ELECTED'
    case ErrorCode.UNKNOWN_TOPIC_ID:
    case ErrorCode.UNKNOWN_TOPIC_OR_PARTITION:
      return 'UNKNOWN_TOPIC_OR_PARTITION'
    default:
      return 'RETRIABLE'
  }
}

function partitionKey(topicId: Uuid, partition: number): string {
  return `${topicId}-${partition}`
}
