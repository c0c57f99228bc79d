/** The feature fields of a response to ApiVersions (KIP-584), which `kafka-features describe` prints. */
import type { ResponseInputOf } from '@millrace/protocol'
import { FEATURE_LEVEL_MAX, FEATURE_NAME, featureLevel } from './feature-level.ts'
import type { MetadataImage } from './image/metadata-image.ts'
import { KAFKA_FEATURES } from './kafka-features.ts'

type Features = Pick<
  ResponseInputOf<'ApiVersions'>,
  'supportedFeatures' | 'finalizedFeaturesEpoch' | 'finalizedFeatures'
>

export function describeFeatures(image: MetadataImage): Features {
  const levels = [
    { name: FEATURE_NAME, max: FEATURE_LEVEL_MAX, level: featureLevel(image) },
    ...Array.from(KAFKA_FEATURES, ([name, version]) => ({ name, max: version, level: version })),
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
