/** Lets a leader recognize a batch that it has stored before (KIP-98). */
export interface BatchSequence {
  readonly producerId: number
  readonly producerEpoch: number
  /** Sequence number of the batch's first record. */
  readonly baseSequence: number
}
