/**
 * A replica whose log could not be opened: clients are told so, and so is the controller when it is elected. The broker runs,
 * so that nobody else would lead. It tells only while somebody else could: whoever has refused is not trusted to have every
 * record any more, and nobody would lead once the log is open.
 *
 * Must not know: why, and what becomes of the log.
 */
import { NO_LEADER_EPOCH } from '@millrace/base'
import type { LeaderEpoch } from '@millrace/base'
import type { PartitionImage } from '@millrace/metadata'
import { ErrorCode } from '@millrace/protocol'
import type { ProposingReplica, ReplicaDependencies } from '@millrace/partition'
import type { Unavailable } from '../view/topic-table.ts'
import type { LogIdentity } from './log-opener.ts'

export class UnopenedReplica implements Unavailable, ProposingReplica {
  readonly errorCode = ErrorCode.KAFKA_STORAGE_ERROR
  readonly topic: string
  readonly topicId: LogIdentity['topicId']
  readonly index: number
  /** The last try to open it after all. */
  opening: Promise<void> = Promise.resolve()
  readonly #dependencies: Pick<ReplicaDependencies, 'nodeId' | 'brokers' | 'proposals'>
  #leaderEpoch: LeaderEpoch

  constructor(
    { topic, topicId, partition }: LogIdentity,
    image: PartitionImage,
    dependencies: Pick<ReplicaDependencies, 'nodeId' | 'brokers' | 'proposals'>,
  ) {
    this.topic = topic
    this.topicId = topicId
    this.index = partition
    this.#dependencies = dependencies
    this.#leaderEpoch = image.leaderEpoch
    this.update(image)
  }

  get leaderEpoch(): LeaderEpoch {
    return this.#leaderEpoch
  }

  /** The metadata has another state of the partition, or of the brokers. */
  update({ leader, leaderEpoch, isr, eligibleLeaderReplicas }: PartitionImage): void {
    const { nodeId, brokers, proposals } = this.#dependencies
    this.#leaderEpoch = leaderEpoch
    const hasSuccessor = [...isr, ...eligibleLeaderReplicas].some(
      (id) => id !== nodeId && brokers.eligibleEpoch(id) !== null,
    )
    if (leader === nodeId && hasSuccessor) proposals.refuseLeadership(this, leaderEpoch, 'log-failed')
  }

  /** Another has its place: a refusal that could not be told is no news any more. */
  onReplaced(): void {
    this.#leaderEpoch = NO_LEADER_EPOCH
  }

  onAlterPartitionAnswer(): void {
    // It proposes nothing.
  }
}
