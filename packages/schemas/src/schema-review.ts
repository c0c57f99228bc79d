/**
 * Finds the values that would be misread after a new schema is registered. Registries don't look for these, so the serdes and the
 * command line do it themselves.
 */
import type { CallOptions } from '@millrace/client'
import { directionsOf, type SchemaSource, type SchemaType } from '@millrace/registry'
import { formatIncompatibility, InvalidSchemaError } from '@millrace/schema-formats'
import type { Misreading, SchemaFormat } from '@millrace/schema-formats'
import type { RegistryApi } from './registry-api.ts'
import { nullIfNotFound } from './registry-error.ts'

export interface EarlierVersion {
  /** What messages call it, such as `version 2`. */
  readonly name: string
  readonly type: SchemaType
  readonly source: SchemaSource
}

interface Finding {
  readonly severity: Misreading['severity']
  readonly rule?: string
  readonly message: string
}

const SEVERITIES = ['wrong', 'unsafe', 'doubtful'] as const
/** The limit for each severity. */
const FINDINGS_MAX = 20

/** Returns the subject's effective compatibility level and policy, or the global ones if `subject` is null. */
export async function fetchCompatibilityRules(
  api: RegistryApi,
  subject: string | null,
  options: CallOptions = {},
): Promise<{ compatibility: string; policy: 'STRICT' | 'LENIENT' }> {
  // Fall back to the global config explicitly, because older registries ignore `defaultToGlobal`.
  const config =
    (await nullIfNotFound(api.config(subject, { ...options, defaultToGlobal: true, showPolicy: true }))) ??
    (await api.config(null, options))
  const usual = api.isOverHttp ? 'STRICT' : 'LENIENT'
  return {
    compatibility: config.compatibilityLevel ?? 'BACKWARD',
    policy: (config.compatibilityPolicy ?? usual) === 'LENIENT' ? 'LENIENT' : 'STRICT',
  }
}

export async function fetchEarlierVersion(
  api: RegistryApi,
  subject: string,
  version: number,
  options: CallOptions = {},
): Promise<EarlierVersion> {
  const stored = await api.version(subject, version, options)
  return {
    name: `version ${version}`,
    type: stored.schemaType,
    source: await api.fetchSource(stored, options),
  }
}

/**
 * Checks a schema's defaults, and compares it with earlier versions of the same format. Each rule is reported once for a path.
 * @returns the findings, the most severe first
 */
export function reviewSchema(
  format: SchemaFormat,
  newer: SchemaSource,
  compatibility: string,
  earlier: readonly EarlierVersion[],
): Finding[] {
  const findings = new Map<string, Finding>()
  const collect = (find: () => Iterable<Misreading>, suffix: string): void => {
    try {
      for (const each of find()) {
        const [key, { severity }] = [`${each.rule} ${each.path}`, each]
        const known = findings.get(key)
        if (known === undefined || SEVERITIES.indexOf(severity) < SEVERITIES.indexOf(known.severity))
          findings.set(key, { severity, rule: each.rule, message: formatIncompatibility(each) + suffix })
      }
    } catch (error) {
      if (!(error instanceof InvalidSchemaError)) throw error
      findings.set(suffix, {
        severity: 'doubtful',
        message: `The values could not be checked: ${error.message}.${suffix}`,
      })
    }
  }
  for (const { name, source: older } of earlier)
    for (const direction of directionsOf(compatibility))
      collect(
        () => format.findMisreadings({ older, newer, direction }),
        ` [${compatibility}, against ${name}]`,
      )
  collect(() => format.checkDefaults(newer), '')
  return SEVERITIES.flatMap((severity) => {
    const all = [...findings.values()].filter((each) => each.severity === severity)
    const more = all.length - FINDINGS_MAX
    return more > 0
      ? [...all.slice(0, FINDINGS_MAX), { severity, message: `There are ${more} more like these.` }]
      : all
  })
}
