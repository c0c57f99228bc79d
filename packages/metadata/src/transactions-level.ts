/** Transactions begin only when every node can read their records and markers. */
import { featureLevel } from './feature-level.ts'
import type { MetadataImage } from './image/metadata-image.ts'

export const TRANSACTIONS_LEVEL = 2

export function hasTransactions(image: Pick<MetadataImage, 'features'>): boolean {
  return featureLevel(image) >= TRANSACTIONS_LEVEL
}
