/** The feature level rises to the highest that every voter and every registered broker can read. */
import type { NodeId } from '@millrace/base'
import {
  FEATURE_LEVEL_MAX,
  FEATURE_NAME,
  featureLevel,
  type MetadataImage,
  readableLevel,
} from '@millrace/metadata'
import { metadataRecord } from '@millrace/protocol'
import type { Decision } from './decision.ts'

export interface LevelRise {
  /** The cluster's level after the decision. */
  readonly level: number
  /** Nodes that keep the level below this controller's maximum. */
  readonly waitsFor: readonly NodeId[]
}

/**
 * A fenced broker holds the level back too, because it may return with its old software. It stops counting once it is
 * unregistered.
 * @param voters the level that each voter can read; 0 if it has not reported one
 */
export function raiseFeatureLevel(
  image: MetadataImage,
  voters: ReadonlyMap<NodeId, number>,
): Decision<LevelRise> {
  const readable = new Map(voters)
  for (const { id, features } of image.brokers.values())
    readable.set(id, Math.min(readableLevel(features), readable.get(id) ?? Infinity))
  const waitsFor = [...readable].flatMap(([id, level]) => (level < FEATURE_LEVEL_MAX ? [id] : []))
  const level = Math.min(FEATURE_LEVEL_MAX, ...readable.values())
  const present = featureLevel(image)
  if (level <= present) return { records: [], response: { level: present, waitsFor } }
  const record = metadataRecord('FeatureLevelRecord', { name: FEATURE_NAME, featureLevel: level })
  return { records: [record], response: { level, waitsFor } }
}
