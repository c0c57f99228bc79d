/**
 * The cluster's feature level (KIP-584): the newest record formats that every node can read, and that may therefore be
 * written. The active controller raises the level when the last node is upgraded, unless a node's `feature.level.hold`
 * holds it back. UpdateFeatures raises it then. The level never falls.
 *
 * To store something that the previous release can't read, such as a new record type, raise `FEATURE_LEVEL_MAX` (once in a
 * release), and check `featureLevel(image)` before writing it. Nothing needs a check up to `FEATURE_LEVEL_MIN`.
 */
import type { MetadataRecord } from '@millrace/protocol'
import type { BrokerFeature } from './image/brokers-image.ts'
import type { MetadataImage } from './image/metadata-image.ts'

export const FEATURE_NAME = 'millrace.version'
/** The level of a new cluster. An active controller that finds a lower one stored raises it to this, whatever other nodes report. */
export const FEATURE_LEVEL_MIN = 5
/** The highest level that this software can read. */
export const FEATURE_LEVEL_MAX = 5

/** The value of `feature.level.hold` that sets no limit. */
export const NO_HOLD = -1
/** A broker registers its `feature.level.hold` as this pseudo-feature, so that the limit applies even while it is down. */
const HOLD_FEATURE_NAME = 'millrace.version.hold'

/** The features that a broker of this release lists in its registration. @param hold its `feature.level.hold` */
export function registeredFeatures(hold: number): BrokerFeature[] {
  // No minimum, so that this broker can join while a controller of 0.6.0 still holds a lower level.
  const readable = { name: FEATURE_NAME, minSupportedVersion: 0, maxSupportedVersion: FEATURE_LEVEL_MAX }
  if (hold === NO_HOLD) return [readable]
  return [readable, { name: HOLD_FEATURE_NAME, minSupportedVersion: 0, maxSupportedVersion: hold }]
}

export function featureLevel({ features }: Pick<MetadataImage, 'features'>): number {
  return features.get(FEATURE_NAME) ?? 0
}

/** The highest level that a broker with this registration can read. */
export function maxSupportedLevel(features: readonly BrokerFeature[]): number {
  return features.find(({ name }) => name === FEATURE_NAME)?.maxSupportedVersion ?? 0
}

/** The highest level to which the cluster may rise automatically, according to this broker's registration. */
export function autoUpgradeLimit(features: readonly BrokerFeature[]): number {
  return features.find(({ name }) => name === HOLD_FEATURE_NAME)?.maxSupportedVersion ?? Infinity
}

/** Builds the error message for a feature that needs a higher level. @param what the feature's name, as a plural noun */
export function formatLevelRequired(what: string, level: number): string {
  return `${what} need ${FEATURE_NAME} ${level}. Upgrade every node of the cluster, then run \`millrace feature upgrade\`.`
}

/** If the record sets a feature level that this software can't read, returns the error message. Otherwise null. */
export function checkLevelSupported(record: MetadataRecord): string | null {
  const isLevel = record.type === 'FeatureLevelRecord' && record.name === FEATURE_NAME
  return isLevel && record.featureLevel > FEATURE_LEVEL_MAX
    ? formatNodeTooOld(FEATURE_LEVEL_MAX, record.featureLevel)
    : null
}

export function formatNodeTooOld(readable: number, level: number): string {
  return `the node is too old for this cluster: it reads ${FEATURE_NAME} up to ${readable}, and the cluster is at ${level}. Upgrade the node`
}
