/**
 * Handles schema registration, which adds a version to a subject.
 *
 * Invariants: a new schema gets an id above all earlier ids, even lost ones. A known schema keeps its id. An import overwrites nothing.
 */
import { requireReadable, authorize } from './access.ts'
import { findIncompatibilities } from './compatibility.ts'
import { respond, type DecisionSteps, type DecisionContext } from './decision.ts'
import { INT32_MAX, isPositiveInt } from './json-value.ts'
import {
  type PostedSchema,
  parsePostedSchema,
  findIdenticalSchema,
  findMatchingVersion,
  requireValidDefaults,
} from './posted-schema.ts'
import { toVersionResponse, formatSchemaText } from './reading.ts'
import { RegistryError } from './registry-error.ts'
import type { RegistryImage, StoredSchema, StoredVersion } from './registry-image.ts'
import type { RegistryRecord, SchemaContent } from './registry-record.ts'
import { type Request, requireValidSubject } from './request.ts'
import { invalidSchemaError } from './schema-source.ts'
import { effectiveMode, requireWritable } from './settings.ts'

const GUID_PATTERN = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/

/** If the subject already has the schema, registration is only a lookup, and succeeds in any mode. */
export function* handleRegister(request: Request, context: DecisionContext): DecisionSteps {
  const { image } = context
  const { subject } = request
  requireValidSubject(subject)
  const posted = yield* parsePostedSchema(request, context)
  const [id, version] = [readOptionalInt(request, 'id'), readOptionalInt(request, 'version')]
  const candidates = image
    .versions(subject)
    .filter((each) => each.schema.id === (id ?? each.schema.id) && each.version === (version ?? each.version))
  const known = yield* findMatchingVersion(image, posted, candidates)
  if (known !== undefined) {
    requireReadable(context, subject, known)
    return respond(yield* registrationResponse(known, request, context))
  }
  authorize(context, 'Write', subject)
  requireWritable(image, subject)
  if ((effectiveMode(image, subject) === 'IMPORT') !== (id !== undefined))
    throw notPermittedError(
      id === undefined
        ? `Subject ${subject} is in import mode, which needs an id`
        : `Subject ${subject} is not in import mode`,
    )
  const next = (image.versions(subject, true).at(-1)?.version ?? 0) + 1
  if (id === undefined && (version ?? next) !== next) throw invalidSchemaError(`the next version is ${next}`)
  const schema =
    id === undefined
      ? yield* prepareNextSchema(context, subject, posted)
      : yield* importSchema(request, context, posted, id)
  const added = { subject, version: version ?? next, schema, isDeleted: false }
  if (Math.max(schema.id, added.version) > INT32_MAX)
    throw notPermittedError('All ids or versions up to 2^31-1 are used.')
  const taken = image.version(subject, added.version, true)?.schema.id ?? schema.id
  if (taken !== schema.id)
    throw notPermittedError(`Version ${added.version} of ${subject} already has the schema with id ${taken}.`)
  const records = [versionRecord(added)]
  if (id === undefined && schema.id > image.lastId && context.idsSkipped !== image.idsSkipped)
    records.unshift({ type: 'LAST_ID', id: schema.id - 1, skipped: context.idsSkipped })
  return respond(yield* registrationResponse(added, request, context), records)
}

export function versionRecord({
  subject,
  version,
  schema: stored,
  isDeleted: deleted,
}: StoredVersion): RegistryRecord {
  const { id, guid, schemaType, references, metadata, ruleSet, schema } = stored
  return {
    type: 'SCHEMA',
    subject,
    version,
    value: { id, guid, schemaType, references, metadata, ruleSet, schema, deleted },
  }
}

/**
 * Clients replace their copy of the schema with the one in the response. So the schema is included only if it has metadata or
 * rules, which it may have inherited from the previous version.
 */
function* registrationResponse(
  stored: StoredVersion,
  request: Request,
  context: DecisionContext,
): DecisionSteps<object> {
  const { id, guid, metadata, ruleSet } = stored.schema
  if (metadata === undefined && ruleSet === undefined) return { id, version: stored.version, guid }
  return toVersionResponse(stored, yield* formatSchemaText(stored.schema, request, context))
}

/** Checks compatibility. A schema without metadata or rules inherits those of the subject's latest version. */
function* prepareNextSchema(
  context: DecisionContext,
  subject: string,
  posted: PostedSchema,
): DecisionSteps<StoredSchema> {
  const { image } = context
  yield* requireValidDefaults(context, posted)
  const versions = image.versions(subject)
  const problems = yield* findIncompatibilities(image, subject, posted, versions)
  if (problems.length > 0) {
    const rejection = `Schema being registered is incompatible with an earlier schema for subject "${subject}"`
    throw new RegistryError('INCOMPATIBLE', `${rejection}, details: ${problems.join(' ')}`)
  }
  const latest = versions.at(-1)?.schema
  const { metadata = latest?.metadata, ruleSet = latest?.ruleSet } = posted.content
  const content = { ...posted.content, metadata, ruleSet }
  return findIdenticalSchema(image, content) ?? newSchema(image, content, lastUsedId(context) + 1)
}

/**
 * The highest id that may have been given out. It exceeds the log's last id if the cluster has lost the end of the log, as in a
 * restore. At most half of the remaining ids are skipped, so that a registry with imported ids near 2^31 keeps working.
 */
function lastUsedId({ image, idsSkipped }: DecisionContext): number {
  const pending = Math.max(0, idsSkipped - image.idsSkipped)
  return image.lastId + Math.min(pending, Math.floor((INT32_MAX - image.lastId) / 2))
}

/** An import may give one schema several ids, because the source registry may have treated their texts as different. */
function* importSchema(
  request: Request,
  context: DecisionContext,
  posted: PostedSchema,
  id: number,
): DecisionSteps<StoredSchema> {
  const { image } = context
  // Schema ids are global, so choosing one needs a cluster ACL. Otherwise a caller could take an id that existing records in
  // another team's topic refer to.
  authorize(context, 'AlterConfigs', null)
  const present = image.byId(id)
  if (present === undefined) {
    const { guid } = request.body
    return newSchema(
      image,
      posted.content,
      id,
      typeof guid === 'string' && GUID_PATTERN.test(guid) ? guid : undefined,
    )
  }
  if ((yield* findMatchingVersion(image, posted, [...present.versions])) !== undefined) return present
  throw notPermittedError(`Overwrite new schema with id ${id} is not permitted.`)
}

function newSchema(
  image: RegistryImage,
  content: SchemaContent,
  id: number,
  guid: string = image.guidOf(content),
): StoredSchema {
  const other = image.byGuid(guid).find(({ schema }) => schema !== content.schema)
  if (other !== undefined)
    throw notPermittedError(`The GUID ${guid} belongs to the schema with id ${other.id}.`)
  return { ...content, id, guid, versions: new Set() }
}

/** Clients send 0 or −1 for "none". */
function readOptionalInt({ body }: Request, field: string): number | undefined {
  const value = body[field] ?? 0
  if (value === 0 || value === -1) return undefined
  if (isPositiveInt(value)) return value
  throw new RegistryError('UNPROCESSABLE', `The ${field} must be a whole number from 1 to 2^31-1.`)
}

function notPermittedError(message: string): RegistryError {
  return new RegistryError('NOT_PERMITTED', message)
}
