/** Finds every option table (packages/base/src/option-table.ts) in the packages' sources, whether its module exports it or not. */
import { globSync, readFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { AnyOptionTable } from '../../packages/base/src/index.ts'
import { ADMIN_OPTIONS } from '../../packages/client/src/admin/admin-options.ts'
import { root } from './sources.ts'

export interface SourceTable {
  /** The package and the constant, as in `feed FEED_OPTIONS`. */
  readonly name: string
  /** The type that the table satisfies. */
  readonly type: string
  readonly table: AnyOptionTable
}

/** A constant at the top level, up to its `satisfies`. Only its last line may begin at the margin. */
const TABLE = /^(?:export )?const (\w+) =(?:[^\n]|\n[ }])*?\bsatisfies OptionTable<((?:[^\n]|\n )*)/gm

async function tablesOf(path: string): Promise<SourceTable[]> {
  const source = readFileSync(join(root, path), 'utf8')
  const found = [...source.matchAll(TABLE)]
  if (found.length === 0) return []
  const url = `${pathToFileURL(join(root, path)).href}?tables`
  const withExport = `${source}\nexport const tables = [${found.map(([, name]) => name).join(', ')}]`
  const hooks = registerHooks({
    load: (given, context, next) => ({
      ...next(given, context),
      ...(given === url && { source: withExport }),
    }),
  })
  const { tables } = await import(url).finally(() => hooks.deregister())
  const [, packageName] = path.split(/[/\\]/)
  return found.map(([, name, type], index) => ({
    name: `${packageName} ${name}`,
    type: type!,
    table: tables[index],
  }))
}

export const SOURCE_TABLES: SourceTable[] = []
for (const path of globSync('packages/*/src/**/*.ts', { cwd: root }).toSorted())
  SOURCE_TABLES.push(...(await tablesOf(path)))
for (const [method, table] of Object.entries(ADMIN_OPTIONS))
  SOURCE_TABLES.push({ name: `client ${method}`, type: '', table })
