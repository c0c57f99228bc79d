/** The feature fields of an answer to ApiVersions (KIP-584), which `kafka-features describe` prints. */
import type { ResponseInputOf } from '@millrace/protocol'
import { FEATURE_LEVEL_MAX, FEATURE_NAME, featureLevel } from './feature-level.ts'
import type { MetadataImage } from './image/metadata-image.ts'
import { hasTransactions } from './transactions-level.ts'

type Features = Pick<
  ResponseInputOf<'ApiVersions'>,
  'supportedFeatures' | 'finalizedFeaturesEpoch' | 'finalizedFeatures'
>

/** Kafka's feature by which clients choose their transaction protocol. At 2, each transaction has its own epoch (KIP-890). */
const TRANSACTION_FEATURE = 'transaction.version'
const TRANSACTION_VERSION = 2

/** `transaction.version` is not stored: it follows from the cluster's feature level. */
export function describeFeatures(image: MetadataImage): Features {
  const levels = [
    { name: FEATURE_NAME, max: FEATURE_LEVEL_MAX, level: featureLevel(image) },
    {
      name: TRANSACTION_FEATURE,
      max: TRANSACTION_VERSION,
      level: hasTransactions(image) ? TRANSACTION_VERSION : 0,
    },
  ]
  return {
    // Java clients before 3.9 throw if `minVersion` is 0.
    supportedFeatures: levels.map(({ name, max }) => ({ name, minVersion: 1, maxVersion: max })),
    finalizedFeaturesEpoch: image.position.lastOffset,
    finalizedFeatures: levels
      .filter(({ level }) => level > 0)
      .map(({ name, level }) => ({ name, minVersionLevel: level, maxVersionLevel: level })),
  }
}
