/** Schema registry lookups that several `schema` commands share. */
import { mapConcurrent } from '@millrace/base'
import { nullIfNotFound, type RegistryApi } from '@millrace/schemas/tools'

export { nullIfNotFound }

const READ_CONCURRENCY = 8

export function readConcurrently<Item, Result>(
  items: readonly Item[],
  read: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  return mapConcurrent(items, READ_CONCURRENCY, read)
}

/** Resolves a topic name to its `<name>-value` subject, unless a subject called `name` exists. */
export async function resolveSubject(api: RegistryApi, name: string): Promise<string> {
  for (const subject of /-(?:key|value)$/.test(name) ? [] : [name, `${name}-value`])
    if ((await nullIfNotFound(api.versions(subject, { deleted: true }))) !== null) return subject
  return name
}

/** Returns the subject's effective compatibility level and policy, or the global ones if `subject` is null. */
export async function fetchCompatibilityRules(
  api: RegistryApi,
  subject: string | null,
): Promise<{ compatibility: string; policy: 'STRICT' | 'LENIENT' }> {
  // Fall back to the global config explicitly, because older registries ignore `defaultToGlobal`.
  const config =
    (await nullIfNotFound(api.config(subject, { defaultToGlobal: true, showPolicy: true }))) ??
    (await api.config(null))
  const usual = api.isOverHttp ? 'STRICT' : 'LENIENT'
  return {
    compatibility: config.compatibilityLevel ?? 'BACKWARD',
    policy: (config.compatibilityPolicy ?? usual) === 'LENIENT' ? 'LENIENT' : 'STRICT',
  }
}
