/** Writes the public API of `millrace` as two files, for installs from git. */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { ESTree } from 'rolldown/utils'
import { parsed, without } from './members.ts'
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
  const { program, comments } = parsed('index.d.ts', types)
  const listed = new Set(
    program.body.flatMap((node) =>
      node.type === 'ExportNamedDeclaration'
        ? node.specifiers.map(({ local }) => types.slice(local.start, local.end))
        : [],
    ),
  )
  const statements = program.body.flatMap((node) => {
    const isExport = node.type === 'ExportNamedDeclaration'
    const name = nameOf(isExport ? node.declaration : node)
    if (name === undefined || !(isExport || listed.has(name))) return []
    const inside = comments
      .filter(({ start }) => start > node.start && start < node.end)
      .map(({ start, end }) => ({ start: start - node.start, end: end - node.start }))
    const lines = without(types.slice(node.start, node.end), inside).split('\n')
    return [[name, lines.filter((line) => line.trim() !== '').join('\n')] as const]
  })
  // Overloads have one name.
  return new Map(
    [...Map.groupBy(statements, ([name]) => name)].map(([name, all]) => [
      name,
      all.map(([, text]) => text).join('\n'),
    ]),
  )
}

function nameOf(node: ESTree.Node | null): string | undefined {
  const named = node?.type === 'VariableDeclaration' ? node.declarations[0]! : node
  return named !== null && 'id' in named && named.id?.type === 'Identifier' ? named.id.name : undefined
}
