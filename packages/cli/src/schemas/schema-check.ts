/** Finds out whether a registry would accept schemas and their imports. It writes nothing. */
import { hash } from 'node:crypto'
import type { Direction, SchemaSource, SchemaType } from '@millrace/registry'
import { loadFormat, formatIncompatibility } from '@millrace/schema-formats'
import {
  type PlannedSchema,
  type RegistryApi,
  flattenImports,
  storedSchemaOf,
  SubjectPlanner,
} from '@millrace/schemas/tools'
import { CliError } from '../program/cli-error.ts'
import { escapeControls } from '../terminal/plain-text.ts'
import type { ProposedSchema } from './proposals.ts'
import { nullIfNotFound, fetchCompatibilityRules } from './registry-reads.ts'

export interface SchemaCheckResult {
  readonly subject: string
  /** The file on the command line that has or imports this schema. */
  readonly file: string
  readonly status: 'new' | 'unchanged' | 'compatible' | 'incompatible'
  /** The matching version if the schema is unchanged, otherwise the subject's latest version; null for a new subject. */
  readonly version: number | null
  /** The compatibility level that was checked; null if there was no check. */
  readonly compatibility: string | null
  readonly reasons: readonly string[]
}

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
    if (!verdicts.has(key)) verdicts.set(key, await checkAndRecord({ ...root, subject, schema }, planned))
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
  }
  // Look the schema up before listing the subject's versions. If the schema is an import that is already registered, the lookup
  // finds it without any permission on its subject, whereas listing would need one.
  const stored = storedSchemaOf(planned)
  const same =
    planned.registered ?? (stored && (await nullIfNotFound(api.lookUp(subject, stored, { normalize }))))
  if (same !== null) return { ...fresh, status: 'unchanged', version: same.version }
  const versions = (await nullIfNotFound(api.versions(subject))) ?? []
  if (versions.length === 0) {
    const format = await loadFormat(schema.type)
    format.canonical(flattenImports(schema), normalize)
    if (earlier.length === 0) return fresh
  }
  const rules = await fetchCompatibilityRules(api, subject)
  const { isCompatible, messages } =
    stored === null || earlier.length > 0
      ? await compareLocally(api, proposal, [...versions, ...earlier], rules)
      : await api.checkCompatibility(subject, stored, { normalize })
  if (isCompatible && versions.length === 0) return fresh
  const compared = { ...fresh, version: versions.at(-1) ?? null, compatibility: rules.compatibility }
  return isCompatible
    ? { ...compared, status: 'compatible' }
    : { ...compared, status: 'incompatible', reasons: messages }
}

async function compareLocally(
  api: RegistryApi,
  { subject, schema }: ProposedSchema,
  versions: readonly (number | ProposedSchema)[],
  { compatibility, policy }: Awaited<ReturnType<typeof fetchCompatibilityRules>>,
): ReturnType<RegistryApi['checkCompatibility']> {
  const [kind, transitive] = compatibility.split('_')
  const directions: Direction[] = kind === 'BACKWARD' || kind === 'FORWARD' ? [kind] : ['BACKWARD', 'FORWARD']
  const format = await loadFormat(schema.type)
  const newer = flattenImports(schema)
  const compared = transitive === undefined ? versions.slice(-1) : versions.toReversed()
  for (const version of kind === 'NONE' ? [] : compared) {
    const { name, type, older } = await loadEarlierVersion(api, subject, version)
    if (type !== schema.type)
      return { isCompatible: false, messages: [`This schema is ${schema.type}, and ${name} is ${type}.`] }
    const messages = directions
      .flatMap((direction) => format.compare({ older, newer, direction, policy }))
      .map((each) => `${formatIncompatibility(each)} [${compatibility}, against ${name}]`)
    if (messages.length > 0) return { isCompatible: false, messages }
  }
  return { isCompatible: true, messages: [] }
}

async function loadEarlierVersion(
  api: RegistryApi,
  subject: string,
  version: number | ProposedSchema,
): Promise<{ name: string; type: SchemaType; older: SchemaSource }> {
  if (typeof version !== 'number')
    return { name: version.file, type: version.schema.type, older: flattenImports(version.schema) }
  const stored = await api.version(subject, version)
  return { name: `version ${version}`, type: stored.schemaType, older: await api.fetchSource(stored) }
}

export function formatCheckResult({ subject, status, version, compatibility }: SchemaCheckResult): string {
  const texts = {
    new: 'a new subject',
    unchanged: `unchanged, version ${version}`,
    compatible:
      compatibility === 'NONE'
        ? 'changed, and the level NONE allows any change'
        : `compatible with version ${version} (${compatibility})`,
    incompatible: `NOT compatible (${compatibility})`,
  }
  return escapeControls(`${subject}: ${texts[status]}`)
}

/** @throws CliError that lists every incompatibility */
export function requireCompatible(verdicts: readonly SchemaCheckResult[], hint: string | null): void {
  const lines = verdicts.flatMap(({ status, subject, file, compatibility, reasons }) =>
    status === 'incompatible'
      ? [
          `${file} would break ${compatibility} compatibility of ${subject}`,
          ...reasons.map((reason) => `  ${reason}`),
        ]
      : [],
  )
  if (lines.length > 0) throw new CliError('INCOMPATIBLE_SCHEMA', lines.join('\n'), hint)
}
