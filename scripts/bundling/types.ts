/**
 * Rolls a package's public types up into one declaration file, including the types from our other packages.
 */
import { globSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { rolldown } from 'rolldown'
import { dts } from 'rolldown-plugin-dts'
import { ourPackages } from './code.ts'
import { withoutInterNodeApis } from './inter-node-apis.ts'
import { membersOf, without } from './members.ts'

/** Applications can't reach a member with this tag, and it would pull internal types into the published ones. */
const UNPUBLISHED = '@unpublished'

export function withoutUnpublished(code: string, file: string): string {
  const tagged = membersOf(file, code).filter(({ docstring }) => docstring.includes(UNPUBLISHED))
  const rest = without(code, tagged)
  if (rest.includes(UNPUBLISHED)) throw new Error(`${file} has ${UNPUBLISHED} outside a member's docstring`)
  return rest
}

/** @param ours compiled entries of our packages by specifier */
export async function rollUpTypes(
  entry: string,
  ours: ReadonlyMap<string, string>,
  { comments = true, isClient = false } = {},
): Promise<string> {
  const declarations = (file: string): string => file.replace(/\.js$/, '.d.ts')
  const transform = { order: 'pre' as const, filter: { code: UNPUBLISHED }, handler: withoutUnpublished }
  const build = await rolldown({
    input: { index: declarations(entry) },
    // Nothing is left to be generated: any generator does.
    plugins: [
      ourPackages(new Map(Array.from(ours, ([specifier, file]) => [specifier, declarations(file)]))),
      { name: 'without-unpublished', transform },
      isClient && withoutInterNodeApis,
      dts({ dtsOnly: true, generator: 'oxc', tsconfig: false }),
    ],
    // It says which plugin takes most of the time; there is one.
    checks: { bundlerTimings: false },
    external: /^node:/,
  })
  const { output } = await build.generate({ format: 'esm', comments })
  await build.close()
  const file = output.find(({ fileName }) => fileName === 'index.d.ts')
  if (file?.type !== 'chunk') throw new Error(`no declarations came of ${entry}`)
  return file.code
}

export function replaceTypes(folder: string, types: string): void {
  const dist = join(folder, 'dist')
  for (const file of globSync('**/*.d.{ts,ts.map}', { cwd: dist })) rmSync(join(dist, file))
  writeFileSync(join(dist, 'index.d.cts'), types)
  // Both module formats have the same types, and one copy is a tenth of a client's package. But @bufbuild/protobuf has
  // separate types for each format, and an application's generated messages fit only those of its own.
  const needsCopy = /^import .*"@bufbuild\//m.test(types)
  writeFileSync(join(dist, 'index.d.ts'), needsCopy ? types : "export * from './index.cjs'\n")
}
