/** Lets a serde write with a registered schema that is not its own, so that a record's bytes always match the id that they carry. */
import { messageOf, parseExactJson } from '@millrace/base'
import { ConfigError } from '@millrace/client'
import type { SchemaSource } from '@millrace/registry'
import { formatIncompatibility } from '@millrace/schema-formats'
import { buildSchemaGraph, clipText } from '@millrace/schema-formats/json'
import { avroConverter } from './avro/avro-converter.ts'
import type { SubjectSchema } from './subject-options.ts'
import { flattenImports } from './flatten-imports.ts'
import { encodeIdPrefix, PREFIX_BYTES } from './framing.ts'
import { JsonValidator } from './json/json-validator.ts'
import type { PayloadConverter } from './payload-codec.ts'
import { protobufConverter } from './protobuf/protobuf-converter.ts'
import type { RegistryApi } from './registry-api.ts'
import { nullIfNotFound, RegistryError } from './registry-error.ts'
import { requireNoWriterRules } from './rule-set.ts'
import { fingerprintOf } from './schema-fingerprint.ts'
import { SCHEMA_FORMATS } from './schema-formats.ts'

/** The schema that records are written with. */
export interface WriteTarget {
  readonly id: number
  /** Returns the whole key or value for this schema, or throws. Absent if this is the serde's own schema. */
  readonly convert?: (encoded: Buffer) => Uint8Array
}

/** Fetches the schema that `useSchemaId` or `useLatestVersion` selects. */
export async function fetchWriteTarget(
  api: RegistryApi,
  wanted: SubjectSchema,
  signal: AbortSignal,
): Promise<WriteTarget> {
  const { subject, schema, useSchemaId } = wanted
  const stored = await nullIfNotFound(
    useSchemaId === undefined
      ? api.version(subject, 'latest', { signal })
      : api.schema(useSchemaId, { signal }).then((found) => ({ ...found, id: useSchemaId })),
  )
  if (stored === null)
    throw useSchemaId === undefined
      ? new RegistryError(
          `useLatestVersion is set, but the subject ${subject} has no version. Register one with: millrace schema register FILE`,
          404,
          40_401,
        )
      : new RegistryError(`useSchemaId is set, but the registry has no schema ${useSchemaId}`, 404, 40_403)
  const { id, schemaType, ruleSet } = stored
  if (
    wanted.field === 'key' &&
    useSchemaId === undefined &&
    (await api.versions(subject, { signal })).length > 1
  )
    throw new ConfigError(
      `${subject} has several versions, and useLatestVersion would move the keys that have an earlier one to other partitions. Set useSchemaId to the id that the topic's keys have. The latest is ${id}`,
    )
  requireNoWriterRules(id, ruleSet)
  const name = useSchemaId === undefined ? `schema ${id}, the latest version of ${subject}` : `schema ${id}`
  const source = await api.fetchSource(stored, { signal })
  try {
    if (schemaType !== schema.type)
      throw new Error(`it is ${schemaType}, and the serde writes ${schema.type}`)
    // A zero id marks a record that is not converted yet.
    if (id === 0) throw new Error('the id 0 is not supported')
    const convert = converterFor(wanted, source)
    if (convert === null) return { id }
    const prefix = encodeIdPrefix(id)
    return {
      id,
      convert(encoded) {
        try {
          return convert(encoded, PREFIX_BYTES, prefix)
        } catch (error) {
          throw new TypeError(`it does not fit ${name}: ${messageOf(error)}`, { cause: error })
        }
      },
    }
  } catch (error) {
    throw new ConfigError(`the serde can't write with ${name}: ${messageOf(error)}`)
  }
}

function converterFor(wanted: SubjectSchema, target: SchemaSource): PayloadConverter | null {
  const { schema, recordName, latestCompatibilityStrict } = wanted
  const [format, local] = [SCHEMA_FORMATS[schema.type], flattenImports(schema)]
  const fingerprint = fingerprintOf(format, local)
  if (fingerprint !== null && fingerprint === fingerprintOf(format, target)) return null
  // The lenient policy is enough, because each JSON value is validated.
  const change = { older: local, newer: target, direction: 'BACKWARD', policy: 'LENIENT' } as const
  const [problem] = latestCompatibilityStrict === false ? [] : format.compare(change)
  if (problem !== undefined)
    throw new Error(
      `it is not backward compatible with the serde's schema. ${formatIncompatibility({ ...problem, remedy: "update the serde's schema, or set latestCompatibilityStrict: false to check each record instead" })}`,
    )
  if (schema.type === 'AVRO') return avroConverter(local, target)
  return schema.type === 'PROTOBUF' ? protobufConverter(local, target, recordName!) : jsonConverter(target)
}

/** JSON stays as it is, if the target accepts it. */
function jsonConverter(target: SchemaSource): PayloadConverter {
  const root = buildSchemaGraph(target)
  const validator = new JsonValidator(root)
  return (bytes, start, prefix) => {
    const issue = validator.findIssue(root, parseExactJson(bytes.toString('utf8', start)))
    if (issue !== null)
      throw new TypeError(`${clipText(issue.path.join('.')) || 'the value'}: ${issue.message}`)
    return Buffer.concat([prefix, bytes.subarray(start)])
  }
}
