/**
 * Writes what applications can import from `millrace`, as names and as types, to `scripts/from-git`. Installs from git
 * use these files, and their diff shows reviewers how the public API changed.
 *
 *   node scripts/public-api.ts
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { scriptArguments } from '../test/rig/script-arguments.ts'
import { publicApi } from './bundling/public-api.ts'

scriptArguments(import.meta.filename, {})
const root = join(import.meta.dirname, '..')
for (const [name, text] of await publicApi(root)) writeFileSync(join(root, 'scripts/from-git', name), text)
