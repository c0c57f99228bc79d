/** Parses the schema in a request's body, and finds an equal stored schema. */
import { isAuthorized, canReadAnyVersion, requireReadable, authorize } from './access.ts'
import type { DecisionSteps, DecisionContext, FormatResult } from './decision.ts'
import { isObject, type JsonObject, sortedJson } from './json-value.ts'
import { RegistryError } from './registry-error.ts'
import type { RegistryImage, StoredSchema, StoredVersion } from './registry-image.ts'
import { isReference, SCHEMA_TYPES, type SchemaContent } from './registry-record.ts'
import { stripContextPrefix, type Request } from './request.ts'
import { SCHEMA_LIMITS, type SchemaReference } from './schema.ts'
import { invalidSchemaError, resolveSource } from './schema-source.ts'
import { effectiveConfig, effectiveMode } from './settings.ts'

export interface PostedSchema {
  /** The schema, with its canonical text. */
  readonly content: SchemaContent
  readonly normalize: boolean
}

const METADATA_OR_RULES_LENGTH_MAX = 65_536

/**
 * Caches the GUID of each stored schema's canonical text, or null if the schema doesn't parse. The GUID is cached because it is
 * smaller than the text. The stored text can't be used instead: another registry or release may have written it, so it may not be
 * canonical.
 */
const canonicalGuids = {
  plain: new WeakMap<StoredSchema, string | null>(),
  normalized: new WeakMap<StoredSchema, string | null>(),
  inlined: new WeakMap<StoredSchema, string | null>(),
}

export function* parsePostedSchema(request: Request, context: DecisionContext): DecisionSteps<PostedSchema> {
  const { image } = context
  const { subject } = request
  // Authorize first, so that an unauthorized caller can't make the parser run.
  if (
    !isAuthorized(context, 'Describe', subject) &&
    !canReadAnyVersion(context, image.versions(subject, true))
  )
    authorize(context, 'Describe', subject)
  const normalize = request.hasFlag('normalize') || effectiveConfig(image, subject)['normalize'] === true
  const references = resolveReferences(request, context)
  if (normalize) references.sort(byName)
  const given = parseContent(request.body, references)
  if (!normalize && findIdenticalSchema(image, given) !== undefined) return { content: given, normalize }
  const result = yield* printSchema(image, given, 'posted', canonicalFormOf(normalize))
  if ('invalid' in result) throw invalidSchemaError(result.invalid)
  return { content: { ...given, schema: checkSchemaLength(result.texts[0]!) }, normalize }
}

/** Rejects a new Avro schema that has an invalid default. A schema that any subject already has stays usable. */
export function* requireValidDefaults(
  { image, validatesDefaults }: DecisionContext,
  { content }: PostedSchema,
): DecisionSteps<void> {
  if (
    !validatesDefaults ||
    content.schemaType !== 'AVRO' ||
    findIdenticalSchema(image, content) !== undefined
  )
    return
  const { source, key } = resolveSource(image, content)
  const result = yield { key: `defaults ${key}`, task: { task: 'defaults', type: 'AVRO', source } }
  const problems = 'texts' in result ? result.texts.join(' ') : result.invalid
  if (problems !== '')
    throw invalidSchemaError(
      `${problems} To accept such defaults, set schema.providers.avro.validate.defaults=false on the brokers.`,
    )
}

/** The stored schema with exactly this content, in any subject. */
export function findIdenticalSchema(image: RegistryImage, content: SchemaContent): StoredSchema | undefined {
  const attributesKey = ({ schemaType, references, metadata, ruleSet }: SchemaContent): string =>
    sortedJson([schemaType, references, metadata, ruleSet])
  const wanted = attributesKey(content)
  return image.byText(content.schema).find((stored) => attributesKey(stored) === wanted)
}

/** Finds the newest version that equals the posted schema. Metadata and rules are compared only if they were posted. */
export function* findMatchingVersion(
  image: RegistryImage,
  { content, normalize }: PostedSchema,
  versions: readonly StoredVersion[],
): DecisionSteps<StoredVersion | undefined> {
  const attributesKey = ({ schemaType, references, metadata, ruleSet }: SchemaContent): string =>
    sortedJson([
      schemaType,
      references.toSorted(byName),
      content.metadata && metadata,
      content.ruleSet && ruleSet,
    ])
  const wanted = attributesKey(content)
  const exact = versions.findLast(
    ({ schema }) => schema.schema === content.schema && attributesKey(schema) === wanted,
  )
  if (exact !== undefined) return exact
  // Java's generated classes carry a schema with all its references inlined.
  const mayBeInlined = content.schemaType === 'AVRO' && content.references.length === 0 && !normalize
  const guidOf = (schema: string): string =>
    image.guidOf({ ...content, references: [], metadata: undefined, ruleSet: undefined, schema })
  const guid = guidOf(content.schema)
  for (const version of versions.toReversed()) {
    const { schema } = version
    const form = mayBeInlined && schema.references.length > 0 ? 'inlined' : canonicalFormOf(normalize)
    const known = canonicalGuids[form]
    if (known.has(schema) && known.get(schema) !== guid) continue
    if (attributesKey(form === 'inlined' ? { ...schema, references: [] } : schema) !== wanted) continue
    let result
    try {
      result = yield* printSchema(image, schema, schema.guid, form)
    } catch (error) {
      // Skip a stored version whose references are missing, as can happen after mirroring, rather than fail the request.
      if (error instanceof RegistryError) continue
      throw error
    }
    const text = 'texts' in result ? result.texts[0]! : null
    known.set(schema, text && guidOf(text))
    if (text === content.schema) return version
  }
  return undefined
}

/** Finds the newest version whose stored text equals the posted schema after normalization. */
export function* findNormalizedVersion(
  image: RegistryImage,
  { content }: PostedSchema,
  versions: readonly StoredVersion[],
): DecisionSteps<StoredVersion | undefined> {
  const result = yield* printSchema(image, content, 'posted', 'normalized')
  if ('invalid' in result) return undefined
  const normalized = { content: { ...content, schema: result.texts[0]! }, normalize: true }
  return yield* findMatchingVersion(
    image,
    normalized,
    versions.filter(({ schema }) => schema.schema === result.texts[0]),
  )
}

function* printSchema(
  image: RegistryImage,
  content: SchemaContent,
  name: string,
  form: keyof typeof canonicalGuids,
): DecisionSteps<FormatResult> {
  const { source, key } = resolveSource(image, content)
  const type = content.schemaType
  return yield {
    key: `${form} ${name} ${key}`,
    isRemembered: name !== 'posted',
    task:
      form === 'inlined'
        ? { task: form, type, source }
        : { task: 'canonical', type, source, normalize: form === 'normalized' },
  }
}

function canonicalFormOf(normalize: boolean): keyof typeof canonicalGuids {
  return normalize ? 'normalized' : 'plain'
}

function parseContent(body: JsonObject, references: readonly SchemaReference[]): SchemaContent {
  const { schema } = body
  const type = body['schemaType'] ?? ''
  const schemaType = type === '' ? 'AVRO' : SCHEMA_TYPES.find((each) => each === type)
  if (schemaType === undefined)
    throw invalidSchemaError(`schemaType must be one of ${SCHEMA_TYPES.join(', ')}`)
  if (typeof schema !== 'string')
    throw invalidSchemaError('the field "schema" must hold the schema as a string')
  return {
    schemaType,
    references,
    metadata: readOptionalObject(body, 'metadata'),
    ruleSet: readOptionalObject(body, 'ruleSet'),
    schema: checkSchemaLength(schema),
  }
}

function resolveReferences(request: Request, context: DecisionContext): SchemaReference[] {
  const given = request.body['references'] ?? []
  if (!Array.isArray(given) || !given.every(isReference))
    throw invalidSchemaError('references must be a list, and each needs a name, a subject and a version')
  if (given.length > SCHEMA_LIMITS.importsMax)
    throw invalidSchemaError(`it has more than ${SCHEMA_LIMITS.importsMax} references`)
  const withDeleted = request.hasFlag('deleted') || effectiveMode(context.image, request.subject) === 'IMPORT'
  // Cache the lookups, because finding the latest version sorts the whole subject.
  const known = new Map<string, StoredVersion>()
  return given.map(({ name, subject: qualified, version }) => {
    const subject = stripContextPrefix(qualified)
    const versionKey = `${version} ${subject}`
    const found = known.get(versionKey) ?? context.image.version(subject, version, withDeleted)
    if (!known.has(versionKey)) requireReadable(context, subject, found)
    if (found === undefined)
      throw invalidSchemaError(`No schema reference found for subject "${subject}" and version ${version}`)
    known.set(versionKey, found)
    return { name, subject, version: found.version }
  })
}

function readOptionalObject(body: JsonObject, field: string): JsonObject | undefined {
  const value = body[field] ?? undefined
  if (
    value === undefined ||
    (isObject(value) && JSON.stringify(value).length <= METADATA_OR_RULES_LENGTH_MAX)
  )
    return value
  throw invalidSchemaError(`${field} must be an object of at most ${METADATA_OR_RULES_LENGTH_MAX} characters`)
}

/** The parsers enforce the exact byte limit. This check only keeps very long texts from reaching them. */
function checkSchemaLength(text: string): string {
  if (text.length <= SCHEMA_LIMITS.textBytesMax) return text
  throw new RegistryError(
    'TOO_LARGE',
    `The schema is too large: the limit is ${SCHEMA_LIMITS.textBytesMax} bytes. Move parts into references.`,
  )
}

function byName(a: SchemaReference, b: SchemaReference): number {
  return Number(a.name > b.name) - Number(a.name < b.name)
}
