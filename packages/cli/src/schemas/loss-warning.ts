/** Warns when a command would remove the records of the schema registry's topic. */
import type { Output } from '../terminal/output.ts'

const SCHEMAS_TOPIC = '_schemas'
const POLICY = 'cleanup.policy'
const LOSS_WARNING = `${SCHEMAS_TOPIC} holds all schemas. Once its records are gone, the records of other topics can no longer be decoded.`

export function maybeWarnOfDeletion(topics: readonly string[], output: Output): void {
  if (topics.includes(SCHEMAS_TOPIC)) output.warn(LOSS_WARNING)
}

/** Warns if a change to `cleanup.policy` may expose `_schemas` to retention and DeleteRecords. */
export function maybeWarnOfCleanupPolicy(
  topic: string,
  { set, remove }: { readonly set: ReadonlyMap<string, string>; readonly remove: readonly string[] },
  output: Output,
): void {
  if (topic === SCHEMAS_TOPIC && (set.get(POLICY)?.includes('delete') === true || remove.includes(POLICY)))
    output.warn(`${LOSS_WARNING} Keep ${POLICY}=compact, or retention deletes them.`)
}
