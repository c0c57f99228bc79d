/** Lets a leader recognize a batch that it has stored before (KIP-98). */
import type { ProducerEpoch, ProducerId } from '@millrace/base'
export interface BatchSequence {
  readonly producerId: ProducerId
  readonly producerEpoch: ProducerEpoch
  /** Sequence number of the batch's first record. */
  readonly baseSequence: number
  readonly isTransactional?: true
}
