/** Writes the public API of `millrace` as two files, for installs from git. */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { exportsOf, librariesOf } from './packages.ts'
import { rollUpTypes } from './types.ts'

/** @param root a compiled checkout @returns text by file name */
export async function publicApi(root: string): Promise<Map<string, string>> {
  const cli = join(root, 'packages/cli')
  const ours = new Map(librariesOf(cli).flatMap((folder) => [...exportsOf(folder)]))
  const types = await rollUpTypes(join(cli, 'dist/index.js'), ours, { comments: false })
  const names = Object.keys(
    (await import(pathToFileURL(join(cli, 'dist/index.js')).href)) as object,
  ).toSorted()
  return new Map([
    ['index.d.ts', types],
    [
      'index.js',
      `/** Written by \`node scripts/public-api.ts\`. */
import { createRequire } from 'node:module'
import { compiled } from './compiled.js'

const millrace = createRequire(import.meta.url)(compiled('packages/cli/src/index.ts'))
export const {
${names.map((name) => `  ${name},\n`).join('')}} = millrace
`,
    ],
  ])
}

/**
 * What an application sees of such types: exported declarations, without comments and without what they are made of inside.
 * @returns text by name
 */
export function exportedDeclarations(types: string): Map<string, string> {
  const code = types.replaceAll(/[ \t]*\/\*\*[\s\S]*?\*\/[ \t]*\n/g, '')
  const listed = [...code.matchAll(/^export (?:type )?\{([^}]*)\}/gm)].flatMap(([, names]) =>
    names!.split(','),
  )
  const exported = new Set(listed.map((name) => name.trim()))
  const statements = code.split(/^(?=[a-z])/m).flatMap((statement) => {
    const [, exports, name = ''] =
      /^(export )?(?:declare )?(?:abstract )?(?:class|const|function|interface|type) (\w+)/.exec(statement) ??
      []
    return exports !== undefined || exported.has(name) ? [[name, statement.trim()] as const] : []
  })
  // Overloads have one name.
  return new Map(
    [...Map.groupBy(statements, ([name]) => name)].map(([name, all]) => [
      name,
      all.map(([, text]) => text).join('\n'),
    ]),
  )
}
