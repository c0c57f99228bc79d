/**
 * Writes what is generated from the declarations: `src/api-list.ts` and `schema.lock.json`.
 *
 *     node --conditions=source packages/protocol/scripts/update-schemas.ts [--unreleased]
 *
 * Refuses edits that would break peers of an earlier release or the reading of their metadata logs. `--unreleased`
 * overrides that: use it only if no release has what was edited.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import type { SchemaLock } from '../test/schema-lock.ts'
import { API_LIST_FILE, apiListText } from './api-list.ts'

writeFileSync(API_LIST_FILE, apiListText())
// Imported only now, because it reads the list.
const { declaredSchemas, EMPTY_LOCK, incompatibilities, schemaLock } = await import('../test/schema-lock.ts')

const file = new URL('../schema.lock.json', import.meta.url)
const current = schemaLock(declaredSchemas)
// Older lock files have no sections for records.
const locked: SchemaLock = existsSync(file)
  ? { ...EMPTY_LOCK, ...(JSON.parse(readFileSync(file, 'utf8')) as Partial<SchemaLock>) }
  : EMPTY_LOCK
const faults = incompatibilities(locked, current)

if (faults.length > 0 && !process.argv.includes('--unreleased')) {
  for (const fault of faults) console.error(fault)
  console.error('schema.lock.json was not written.')
  process.exitCode = 1
} else {
  writeFileSync(file, `${JSON.stringify(current, null, 1)}\n`)
}
