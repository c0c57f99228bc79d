/** The feature fields of an answer to ApiVersions (KIP-584), which `kafka-features describe` prints. */
import type { ResponseInputOf } from '@millrace/protocol'
import { FEATURE_LEVEL_MAX, FEATURE_NAME, featureLevel } from './feature-level.ts'
import type { MetadataImage } from './image/metadata-image.ts'

type Features = Pick<
  ResponseInputOf<'ApiVersions'>,
  'supportedFeatures' | 'finalizedFeaturesEpoch' | 'finalizedFeatures'
>

/**
 * Kafka's own features are left out on purpose, so that clients keep using the older transaction protocol (KIP-890).
 */
export function describeFeatures(image: MetadataImage): Features {
  const level = featureLevel(image)
  return {
    // Java clients before 3.9 throw if `minVersion` is 0.
    supportedFeatures: [{ name: FEATURE_NAME, minVersion: 1, maxVersion: FEATURE_LEVEL_MAX }],
    finalizedFeaturesEpoch: image.position.lastOffset,
    finalizedFeatures:
      level === 0 ? [] : [{ name: FEATURE_NAME, minVersionLevel: level, maxVersionLevel: level }],
  }
}
