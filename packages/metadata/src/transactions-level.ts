/** Transactions begin only when every node can read their records and markers. */
import { featureLevel } from './feature-level.ts'
import type { MetadataImage } from './image/metadata-image.ts'

export const TRANSACTIONS_LEVEL = 2

/** Kafka's feature by which clients choose their transaction protocol. At 2, each transaction has its own epoch (KIP-890). */
export const TRANSACTION_FEATURE = 'transaction.version'

/** `transaction.version` is not stored: it follows from the cluster's feature level. */
export function transactionVersion(level: number): number {
  return level >= TRANSACTIONS_LEVEL ? 2 : 0
}

export function hasTransactions(image: Pick<MetadataImage, 'features'>): boolean {
  return featureLevel(image) >= TRANSACTIONS_LEVEL
}
