/** Keeps a serde from registering a version under which records would be misread, or which would move keys. */
import { shellWord } from '@millrace/base'
import { coveredVersions } from '@millrace/registry'
import type { SubjectSchema } from './subject-options.ts'
import { flattenImports } from './flatten-imports.ts'
import type { RegistryApi, SchemaVersion } from './registry-api.ts'
import { nullIfNotFound, RegistryError } from './registry-error.ts'
import { SCHEMA_FORMATS } from './schema-formats.ts'
import {
  type EarlierVersion,
  fetchCompatibilityRules,
  fetchEarlierVersion,
  reviewSchema,
} from './schema-review.ts'
import { type PlannedSchema, storedSchemaOf } from './subject-planner.ts'

/**
 * Only values that are certain to be wrong stop the registration, because the application's own records may be unaffected by the rest.
 * @returns the warnings
 * @throws Error if values would be misread, or if a key would get another schema id; RegistryError
 */
export async function reviewAutoRegistration(
  api: RegistryApi,
  { subject, field, schema, normalize, allowMisreads }: SubjectSchema,
  { planned, latest }: { readonly planned: PlannedSchema; readonly latest: SchemaVersion | null },
  signal: AbortSignal,
): Promise<string[]> {
  if (allowMisreads === true && (field === 'value' || latest === null)) return []
  const warnings: string[] = []
  const earlier: EarlierVersion[] = []
  let compatibility = 'BACKWARD'
  if (latest !== null) {
    if (schema.imports.length === 0 && latest.schema === schema.text) return []
    const stored = storedSchemaOf(planned)
    if (stored !== null && (await nullIfNotFound(api.lookUp(subject, stored, { normalize, signal }))))
      return []
    if (field === 'key')
      throw new Error(
        `${subject} has another schema, so this one was not registered. Its id would change the bytes of every key, and move keys to other partitions. ` +
          `Undo the change, keep the bytes with the serde's option useSchemaId: ${latest.id}, or write to a new topic. ` +
          `If the earlier keys don't matter, first run: millrace schema delete ${shellWord(subject)}`,
      )
    // Some registries show their config only to administrators. Registries default to BACKWARD.
    compatibility =
      (await unlessRefused(fetchCompatibilityRules(api, subject, { signal })))?.compatibility ?? compatibility
    const versions = compatibility.endsWith('_TRANSITIVE')
      ? await api.versions(subject, { signal })
      : [latest.version]
    for (const version of coveredVersions(compatibility, versions)) {
      const found = await unlessRefused(fetchEarlierVersion(api, subject, version, { signal }))
      if (found === null)
        warnings.push(
          `Version ${version} or one of its references can't be read, so its values were not checked.`,
        )
      else if (found.type === schema.type) earlier.push(found)
    }
  }
  const findings = reviewSchema(SCHEMA_FORMATS[schema.type], flattenImports(schema), compatibility, earlier)
  const wrong = findings.filter(({ severity }) => severity === 'wrong').map(({ message }) => message)
  if (wrong.length > 0)
    throw new Error(
      `records of ${subject} would be misread, so the schema was not registered. ${wrong.join(' ')} If no record is affected, set the serde's option allowMisreads`,
    )
  return [...warnings, ...findings.map(({ message }) => message)].map(
    (text) => `records of ${subject} may be misread. ${text}`,
  )
}

/** Returns null if the registry lacks or forbids what was asked for. Waiting for that would stall the sends. */
async function unlessRefused<Result>(call: Promise<Result>): Promise<Result | null> {
  try {
    return await call
  } catch (error) {
    if (error instanceof RegistryError && [400, 401, 403, 404, 405, 422, 501].includes(error.status))
      return null
    throw error
  }
}
