/**
 * The supervisor's source of committed metadata. The process implements it with its replica of the metadata log; tests
 * publish by hand.
 */
import type { MetadataImage, MetadataRecord } from '@millrace/metadata'

export interface MetadataUpdate {
  /** The image after these records; its position tells the offset of the last one. */
  readonly image: MetadataImage
  readonly records: readonly MetadataRecord[]
}

export interface MetadataPublisher {
  /** What is committed now. */
  current(): { readonly image: MetadataImage }
  /**
   * Reports every later commit, in order and exactly once.
   * @param listener may return a promise; the replica reports the update as applied only once that resolves
   * @returns a function that ends the subscription
   */
  subscribe(listener: (update: MetadataUpdate) => void | Promise<void>): () => void
}
