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
