/** Finds out whether a registry would accept schemas and their imports, and whether records would keep their values. It writes nothing. */
import { hash } from 'node:crypto'
import { escapeControls } from '@millrace/base'
import { coveredVersions, directionsOf } from '@millrace/registry'
import { loadFormat, formatIncompatibility, type SchemaFormat } from '@millrace/schema-formats'
import {
  type EarlierVersion,
  fetchCompatibilityRules,
  fetchEarlierVersion,
  nullIfNotFound,
  reviewSchema,
  type PlannedSchema,
  type RegistryApi,
  flattenImports,
  storedSchemaOf,
  SubjectPlanner,
} from '@millrace/schemas/tools'
import { CliError } from '../program/cli-error.ts'
import type { Output } from '../terminal/output.ts'
import type { ProposedSchema } from './proposals.ts'

export interface SchemaCheckResult {
  readonly subject: string
  /** The file on the command line that has or imports this schema. */
  readonly file: string
  readonly status: 'new' | 'unchanged' | 'compatible' | 'incompatible' | 'moves-keys'
  /** The matching version if the schema is unchanged, otherwise the subject's latest version; null for a new subject. */
  readonly version: number | null
  /** The compatibility level that was checked; null if there was no check. */
  readonly compatibility: string | null
  readonly reasons: readonly string[]
  /** The ways in which values may be misread. They don't fail the check. */
  readonly warnings: readonly string[]
}

const OVERRIDE_HINT = 'If no record is affected, add --allow-misreads.'
const KEY_REASONS = [
  "A schema's id is part of each key's bytes, so keys would move to other partitions, and tables would keep outdated values.",
  "Undo the change, or use a new topic. If the earlier keys don't matter, add --force.",
]

/** In the results, each imported schema comes before the schemas that import it. */
export async function checkSchemas(
  api: RegistryApi,
  proposals: readonly ProposedSchema[],
): Promise<SchemaCheckResult[]> {
  const verdicts = new Map<string, SchemaCheckResult>()
  const visited = new Set<PlannedSchema>()
  const additions = new Map<string, ProposedSchema[]>()
  const checkAndRecord = async (
    proposal: ProposedSchema,
    planned: PlannedSchema,
  ): Promise<SchemaCheckResult> => {
    const earlier = additions.get(proposal.subject) ?? []
    const verdict = await checkSchema(api, proposal, planned, earlier)
    if (verdict.status === 'new' || verdict.status === 'compatible')
      additions.set(proposal.subject, [...earlier, proposal])
    return verdict
  }
  const visit = async (root: ProposedSchema, planned: PlannedSchema): Promise<void> => {
    if (visited.has(planned)) return
    visited.add(planned)
    for (const each of planned.imports) await visit(root, each.planned)
    const { subject, schema } = planned
    const key = `${subject}\n${hash('sha256', JSON.stringify(flattenImports(schema)))}`
    const isFixed = root.isFixed && subject === root.subject
    if (!verdicts.has(key))
      verdicts.set(key, await checkAndRecord({ ...root, subject, schema, isFixed }, planned))
  }
  const planner = new SubjectPlanner(api, loadFormat)
  for (const proposal of proposals)
    await visit(proposal, await planner.plan(proposal.subject, proposal.schema, proposal.normalize))
  return [...verdicts.values()]
}

/** @param earlier the schemas that the same command would register under this subject before this one */
async function checkSchema(
  api: RegistryApi,
  proposal: ProposedSchema,
  planned: PlannedSchema,
  earlier: readonly ProposedSchema[],
): Promise<SchemaCheckResult> {
  const { subject, file, schema, normalize } = proposal
  const fresh: SchemaCheckResult = {
    subject,
    file,
    status: 'new',
    version: null,
    compatibility: null,
    reasons: [],
    warnings: [],
  }
  // Look the schema up before listing the subject's versions. If the schema is an import that is already registered, the lookup
  // finds it without any permission on its subject, whereas listing would need one.
  const stored = storedSchemaOf(planned)
  const same =
    planned.registered ?? (stored && (await nullIfNotFound(api.lookUp(subject, stored, { normalize }))))
  const [format, newer] = [await loadFormat(schema.type), flattenImports(schema)]
  if (same !== null) {
    const warnings = reviewSchema(format, newer, 'NONE', []).map(({ message }) => message)
    return { ...fresh, status: 'unchanged', version: same.version, warnings }
  }
  const versions = (await nullIfNotFound(api.versions(subject))) ?? []
  format.canonical(newer, normalize)
  if (proposal.isFixed && versions.length + earlier.length > 0)
    return { ...fresh, status: 'moves-keys', version: versions.at(-1) ?? null, reasons: KEY_REASONS }
  const rules = versions.length + earlier.length > 0 ? await fetchCompatibilityRules(api, subject) : null
  const level = rules?.compatibility ?? 'NONE'
  const covered: EarlierVersion[] = []
  for (const version of coveredVersions(level, [...versions, ...earlier]))
    covered.push(
      typeof version === 'number'
        ? await fetchEarlierVersion(api, subject, version)
        : { name: version.file, type: version.schema.type, source: flattenImports(version.schema) },
    )
  const findings = reviewSchema(
    format,
    newer,
    level,
    covered.filter(({ type }) => type === schema.type),
  )
  const failing = findings.filter(
    ({ severity }) => severity !== 'doubtful' && proposal.allowMisreads !== true,
  )
  // The registry would answer an invalid default with an error, and without the other reasons.
  const { isCompatible, messages } =
    rules === null || stored === null || earlier.length > 0 || failing.length > 0
      ? compareLocally(format, proposal, covered, rules ?? { compatibility: level, policy: 'STRICT' })
      : await api.checkCompatibility(subject, stored, { normalize })
  const warnings = findings.filter((each) => !failing.includes(each)).map(({ message }) => message)
  const compared = {
    ...fresh,
    version: versions.at(-1) ?? null,
    compatibility: rules?.compatibility ?? null,
    warnings,
  }
  if (isCompatible && failing.length === 0)
    return versions.length === 0 ? { ...fresh, warnings } : { ...compared, status: 'compatible' }
  const isAvoidable = isCompatible && !failing.some(({ rule }) => rule === 'INVALID_DEFAULT')
  const reasons = [...messages, ...failing.map(({ message }) => message)]
  return { ...compared, status: 'incompatible', reasons: isAvoidable ? [...reasons, OVERRIDE_HINT] : reasons }
}

function compareLocally(
  format: SchemaFormat,
  { schema }: ProposedSchema,
  covered: readonly EarlierVersion[],
  { compatibility, policy }: Awaited<ReturnType<typeof fetchCompatibilityRules>>,
): Awaited<ReturnType<RegistryApi['checkCompatibility']>> {
  const newer = flattenImports(schema)
  for (const { name, type, source: older } of covered) {
    if (type !== schema.type)
      return { isCompatible: false, messages: [`This schema is ${schema.type}, and ${name} is ${type}.`] }
    const messages = directionsOf(compatibility)
      .flatMap((direction) => format.compare({ older, newer, direction, policy }))
      .map((each) => `${formatIncompatibility(each)} [${compatibility}, against ${name}]`)
    if (messages.length > 0) return { isCompatible: false, messages }
  }
  return { isCompatible: true, messages: [] }
}

export function formatCheckResult({ subject, status, version, compatibility }: SchemaCheckResult): string {
  const texts = {
    new: 'a new subject',
    unchanged: `unchanged, version ${version}`,
    compatible:
      compatibility === 'NONE'
        ? 'changed, and the level NONE allows any change'
        : `compatible with version ${version} (${compatibility})`,
    'moves-keys': "NOT allowed, because it changes a key's schema",
    incompatible: compatibility === null ? 'NOT valid' : `NOT compatible (${compatibility})`,
  }
  return escapeControls(`${subject}: ${texts[status]}`)
}

/** Prints the warnings. @throws CliError that lists every incompatibility */
export function requireCompatible(
  verdicts: readonly SchemaCheckResult[],
  output: Output,
  hint: string | null,
): void {
  for (const { subject, warnings } of verdicts)
    for (const text of warnings) output.warn(escapeControls(`${subject}: ${text}`))
  const lines = verdicts.flatMap(({ status, subject, file, compatibility, reasons }) => {
    if (status !== 'incompatible' && status !== 'moves-keys') return []
    const problem =
      status === 'moves-keys'
        ? 'would add a version to'
        : compatibility === null || compatibility === 'NONE'
          ? 'has a bad default for'
          : `would break ${compatibility} compatibility of`
    return [`${file} ${problem} ${subject}`, ...reasons.map((reason) => `  ${reason}`)]
  })
  if (lines.length > 0) throw new CliError('INCOMPATIBLE_SCHEMA', lines.join('\n'), hint)
}
