/**
 * UpdateFeatures (KIP-584): raises `millrace.version`, overriding any `feature.level.hold`. The level can't be lowered, and
 * Kafka's feature versions are fixed. As in Kafka 4, one invalid update fails the whole request.
 */
import {
  FEATURE_LEVEL_MAX,
  FEATURE_NAME,
  featureLevel,
  KAFKA_FEATURES,
  maxSupportedLevel,
} from '@millrace/metadata'
import { ErrorCode, metadataRecord, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import { type Decision, type DecisionContext, type Rejection, createRejection } from './decision.ts'
import { featureLevelsByNode, nodesBelowLevel } from './raise-feature-level.ts'

type Request = RequestOf<'UpdateFeatures'>
type Update = Request['featureUpdates'][number]

/** The valid `upgradeType` codes: 1 is an upgrade, 2 a safe downgrade, 3 an unsafe downgrade. */
const UPGRADE_TYPES: ReadonlySet<number> = new Set([1, 2, 3])
const NAME_LENGTH_MAX = 100

/** Errors: INVALID_UPDATE_VERSION, INVALID_REQUEST (a feature is named twice). */
export function handleUpdateFeatures(
  { featureUpdates, validateOnly }: Request,
  context: DecisionContext,
): Decision<ResponseInputOf<'UpdateFeatures'>> {
  const present = featureLevel(context.image)
  const level = featureUpdates.find(({ feature }) => feature === FEATURE_NAME)?.maxVersionLevel ?? present
  const rejection = validateRequest(featureUpdates, level, context)
  if (rejection !== null) return { records: [], response: rejection }
  const record = metadataRecord('FeatureLevelRecord', { name: FEATURE_NAME, featureLevel: level })
  return {
    records: validateOnly || level === present ? [] : [record],
    response: { results: featureUpdates.map(({ feature }) => ({ feature })) },
  }
}

function validateRequest(
  updates: readonly Update[],
  level: number,
  context: DecisionContext,
): Rejection | null {
  if (new Set(updates.map(({ feature }) => feature)).size < updates.length)
    return createRejection(ErrorCode.INVALID_REQUEST, 'A feature is named twice.')
  for (const update of updates) {
    const problem = validateUpdate(update, level, context)
    if (problem !== null) return createRejection(ErrorCode.INVALID_UPDATE_VERSION, problem)
  }
  return null
}

/** @param level the value of `millrace.version` after the request */
function validateUpdate(update: Update, level: number, context: DecisionContext): string | null {
  const { feature, maxVersionLevel, upgradeType } = update
  if (!UPGRADE_TYPES.has(upgradeType)) return `There is no upgrade type ${upgradeType}.`
  if (feature === FEATURE_NAME) return validateNewLevel(level, context)
  const version = KAFKA_FEATURES.get(feature)
  if (version === undefined)
    return `The feature ${feature.slice(0, NAME_LENGTH_MAX)} can't be changed here. Millrace has one level for all its formats: ${FEATURE_NAME}.`
  return maxVersionLevel === version ? null : `${feature} can't be changed. It is always ${version}.`
}

function validateNewLevel(level: number, { image, voterLevels }: DecisionContext): string | null {
  const present = featureLevel(image)
  if (level === present) return null
  if (level < present)
    return `${FEATURE_NAME} can't fall from ${present} to ${level}, because the cluster may have stored data of level ${present}. To roll back, restore a backup from before the upgrade.`
  if (level > FEATURE_LEVEL_MAX)
    return `The active controller reads ${FEATURE_NAME} only up to ${FEATURE_LEVEL_MAX}, not ${level}.`
  const lacking = nodesBelowLevel(
    featureLevelsByNode(image, voterLevels(), maxSupportedLevel),
    level,
  ).toSorted((a, b) => a - b)
  if (lacking.length === 0) return null
  return `These nodes have not reported that they read ${FEATURE_NAME} ${level}: ${lacking.join(', ')}. Upgrade and start them, or remove them from the cluster.`
}
