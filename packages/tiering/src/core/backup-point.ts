/**
 * The records that a backup has of one partition: from the log start offset when the backup began, to the log end offset at its cut.
 * It must begin before the groups' offsets are cut, because a group may delete what it has read right after it commits.
 */
import { assert, type LeaderEpoch, type Offset } from '@millrace/base'
import { type RemoteHead, trimRemoteHead } from '@millrace/protocol'
import type { ProducerEntry } from '@millrace/storage'
import type { LogView } from './partition-view.ts'

export class BackupPoint {
  readonly id: string
  readonly leaderEpoch: LeaderEpoch
  readonly startOffset: Offset
  /** Infinity until the cut. */
  endOffset = Infinity as Offset
  /** The remote log head that a restore starts from; null until the uploads have reached `endOffset`. */
  head: RemoteHead | null = null
  /** Set if the uploads will never reach this backup point. */
  isVoid = false
  #openTxnProducers: readonly ProducerEntry[] = []

  constructor(id: string, leaderEpoch: LeaderEpoch, startOffset: Offset) {
    this.id = id
    this.leaderEpoch = leaderEpoch
    this.startOffset = startOffset
  }

  /** Makes the log's present end the end of the backup. */
  cut(log: LogView): void {
    this.endOffset = log.logEndOffset
    const producers = log.oldestOpenTransaction === null ? [] : log.producers
    this.#openTxnProducers = producers.filter(({ currentTxnFirstOffset }) => currentTxnFirstOffset >= 0)
  }

  get isPending(): boolean {
    return this.head === null && !this.isVoid
  }

  /**
   * Records the remote log to restore from, and lists the transactions open at this point as aborted.
   * @param uploaded must end at this backup point, or be empty
   */
  complete(uploaded: RemoteHead): void {
    assert(
      uploaded.startOffset <= this.startOffset,
      'a backup lacks records that were deleted after it began',
    )
    const head = trimRemoteHead(uploaded, this.startOffset)
    const open = head.manifestKey === '' ? [] : this.#openTxnProducers
    const aborted = open.map(({ producerId, producerEpoch, currentTxnFirstOffset: firstOffset }, at) => ({
      producerId,
      producerEpoch,
      firstOffset,
      markerOffset: (head.endOffset + at) as Offset,
    }))
    this.head = { ...head, isRestored: true, aborted: [...head.aborted, ...aborted] }
  }
}
