/**
 * The state that both roles of a replica share: the log, the configuration, and the effects of the current step.
 *
 * Must not know: what a leader or a follower does.
 */
import { minIsrOf, type NodeId, type Offset } from '@millrace/base'
import type { ReplicationEffect } from './effect.ts'
import type { PartitionState } from './partition-state.ts'
import { ReplicaLog } from './replica-log.ts'
import type { BrokerLiveness, ReplicaOptions, ReplicationConfig } from './replica-options.ts'

const NO_EFFECTS: readonly ReplicationEffect[] = []

export class Replica {
  readonly id: NodeId
  readonly brokerEpoch: number
  readonly brokers: BrokerLiveness
  readonly log: ReplicaLog
  readonly resumesEpochs: boolean
  config: ReplicationConfig
  /** Time of the current event, from any monotonic clock. */
  nowMs = 0
  #nextFetchId: number
  #lastRequestId: number
  #effects: ReplicationEffect[] | null = null

  constructor(options: ReplicaOptions) {
    this.id = options.id
    this.brokerEpoch = options.brokerEpoch
    this.brokers = options.brokers
    this.config = options.config
    this.log = new ReplicaLog(options.log, this.flushesBeforeAck)
    this.resumesEpochs = options.resumesEpochs
    this.#nextFetchId = options.firstFetchId
    this.#lastRequestId = options.firstFetchId
  }

  get flushesBeforeAck(): boolean {
    return this.config.flushPolicy === 'commit'
  }

  /** The offset that this replica can acknowledge: its flushed end under `commit`, otherwise its written end. */
  get acknowledgedEndOffset(): Offset {
    return this.flushesBeforeAck ? this.log.flushedEndOffset : this.log.logEndOffset
  }

  /** The offset up to which possibly committed records must be fetched again; null if none are missing. */
  get owedEndOffset(): Offset | null {
    const { owedEndOffset } = this.log
    return this.acknowledgedEndOffset < owedEndOffset ? owedEndOffset : null
  }

  nextFetchId(): number {
    this.#nextFetchId += 1
    return this.#nextFetchId
  }

  /**
   * The next id for an ISR proposal. Ids never repeat, even in a new core, so a later leader can't mistake an old
   * response for the response to its own proposal.
   */
  nextRequestId(): number {
    this.#lastRequestId += 1
    return this.#lastRequestId
  }

  emit(effect: ReplicationEffect): void {
    if (this.#effects === null) this.#effects = [effect]
    else this.#effects.push(effect)
  }

  requestFlush(): void {
    this.emit({ kind: 'flush', generation: this.log.generation })
  }

  raiseHighWatermark(offset: Offset): boolean {
    if (!this.log.advanceHighWatermark(offset)) return false
    this.emit({ kind: 'high-watermark', offset })
    return true
  }

  takeEffects(): readonly ReplicationEffect[] {
    const effects = this.#effects ?? NO_EFFECTS
    this.#effects = null
    return effects
  }
}

/**
 * The smallest ISR that may commit. A controller of 0.6.0 also counts the replicas that are being added when it makes replicas
 * eligible, so they count here while there are any. Otherwise this leader would commit records that an eligible replica lacks.
 */
export function effectiveMinIsr({ minInsyncReplicas }: ReplicationConfig, partition: PartitionState): number {
  const hasEligible = (partition.eligibleLeaderReplicas?.length ?? 0) > 0
  return minIsrOf(minInsyncReplicas, hasEligible ? { replicas: partition.replicas } : partition)
}
