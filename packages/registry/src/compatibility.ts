/** Chooses the versions and directions that a compatibility level checks. The schema formats do the comparison. */
import { authorize } from './access.ts'
import { respond, type DecisionSteps, type DecisionContext } from './decision.ts'
import {
  type PostedSchema,
  parsePostedSchema,
  findMatchingVersion,
  requireValidDefaults,
} from './posted-schema.ts'
import { RegistryError } from './registry-error.ts'
import type { RegistryImage, StoredVersion } from './registry-image.ts'
import type { Request } from './request.ts'
import type { Direction } from './schema.ts'
import { resolveSource } from './schema-source.ts'
import { effectiveConfig } from './settings.ts'

/** If the request names no version, the response says whether registering the schema would succeed. */
export function* handleCompatibility(request: Request, context: DecisionContext): DecisionSteps {
  const { image } = context
  const { subject } = request
  authorize(context, 'Describe', subject)
  const isNamed = request.pathParam('version') !== ''
  const versions = isNamed ? requestedVersion(request, image) : image.versions(subject)
  const posted = yield* parsePostedSchema(request, context)
  const isKnown = (yield* findMatchingVersion(image, posted, versions)) !== undefined
  if (!isKnown) yield* requireValidDefaults(context, posted)
  const messages = isKnown ? [] : yield* findIncompatibilities(image, subject, posted, versions)
  return respond({ is_compatible: messages.length === 0, ...(request.hasFlag('verbose') && { messages }) })
}

/** @returns one message for each conflict with the newest incompatible version */
export function* findIncompatibilities(
  image: RegistryImage,
  subject: string,
  { content, normalize }: PostedSchema,
  versions: readonly StoredVersion[],
): DecisionSteps<string[]> {
  const { compatibilityLevel: level, compatibilityPolicy } = effectiveConfig(image, subject)
  if (level === 'NONE') return []
  const policy = compatibilityPolicy === 'STRICT' ? 'STRICT' : 'LENIENT'
  const { schemaType: type } = content
  const newer = resolveSource(image, content)
  for (const { version, schema } of coveredVersions(level, versions)) {
    const against = `[${level}, against version ${version}]`
    if (schema.schemaType !== type)
      return [
        `The schema type changes from ${schema.schemaType} to ${type}. Use a new topic, or the level NONE. ${against}`,
      ]
    const older = resolveSource(image, schema).source
    const problems = new Set<string>()
    for (const direction of directionsOf(level)) {
      const key = `compare ${schema.guid} ${direction} ${policy} ${normalize} ${newer.key}`
      const result = yield {
        key,
        task: { task: 'compare', type, older, newer: newer.source, direction, policy },
      }
      const texts = 'texts' in result ? result.texts : [`The schemas can't be compared: ${result.invalid}.`]
      for (const text of texts) problems.add(`${text} ${against}`)
    }
    if (problems.size > 0) return [...problems]
  }
  return []
}

export function directionsOf(compatibility: string): Direction[] {
  return (['BACKWARD', 'FORWARD'] as const).filter(
    (each) => compatibility.startsWith(each) || compatibility.startsWith('FULL'),
  )
}

/** The versions that a compatibility level compares with, the newest first. */
export function coveredVersions<Version>(compatibility: string, versions: readonly Version[]): Version[] {
  if (compatibility === 'NONE') return []
  return compatibility.endsWith('_TRANSITIVE') ? versions.toReversed() : versions.slice(-1)
}

/** The version to compare with. Empty for `latest` in an empty subject, so that a first schema is compatible. */
function requestedVersion({ subject, version }: Request, image: RegistryImage): StoredVersion[] {
  const found = image.version(subject, version)
  if (found !== undefined) return [found]
  if (version === -1) return []
  throw new RegistryError('VERSION_NOT_FOUND', `Version ${version} not found.`)
}
