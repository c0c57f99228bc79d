/**
 * Turns the TypeScript blocks of the manual into modules that a compiler can check.
 *
 * Most blocks are fragments. A name that a block does not declare comes from the first of these that has it: an earlier block
 * of its page, a package (unless the block has imports of its own), and application.ts.
 */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ESTree } from 'rolldown/utils'
import { codeBlocksOf } from '../../docs/.tools/markdown.ts'
import { parsed } from '../../scripts/bundling/members.ts'

export interface Sample {
  readonly page: string
  /** The module's file name. Its lines have the numbers that they have on the page. */
  readonly file: string
  readonly code: string
}

/** By package, the names that it exports. */
export type Exports = ReadonlyMap<string, readonly string[]>

const PAGES = [
  'README.md',
  '{docker,packages/*}/README.md',
  'docs/*.md',
  'docs/{start,build,operate,reference,internals}/**/*.md',
]
/** Its files make up one application, which test/ecosystem/nestjs.test.ts compiles against the tarballs in order to run it. */
const NESTJS_GUIDE = 'docs/build/nestjs.md'

export function samplesOf(checkout: string, exports: Exports, given: readonly string[]): Sample[] {
  return globSync(PAGES, { cwd: checkout })
    .filter((page) => page !== NESTJS_GUIDE)
    .toSorted()
    .flatMap((page) => samplesOn(page, readFileSync(join(checkout, page), 'utf8'), exports, given))
}

function samplesOn(page: string, text: string, exports: Exports, given: readonly string[]): Sample[] {
  const packages = packagesFor(page, exports)
  const ofApplication = given.map((name) => [name, './application.js'] as const)
  const earlier = new Map<string, string>()
  return codeBlocksOf(text)
    .filter(({ language }) => language === 'ts' || language === 'typescript')
    .map(({ line, code }) => {
      const stem = `${page.replaceAll('/', '_')}-${line}`
      const file = `${stem}.ts`
      const { program, module } = parsed(file, `${code}\nexport {}`)
      const declared = new Set(program.body.flatMap(namesDeclaredBy))
      const origins = new Map([
        ...ofApplication,
        ...(module.staticImports.length > 0 ? [] : packages),
        ...earlier,
      ])
      const imports = [...new Set(code.match(/\w+/g))]
        .filter((name) => origins.has(name) && !declared.has(name))
        .map((name) => `import { ${name} } from '${origins.get(name)}'`)
      // The examples of the API reference are docstrings, and each stands alone.
      if (!page.startsWith('docs/reference/api/'))
        for (const name of declared) earlier.set(name, `./${stem}.js`)
      const unexported = program.body
        .filter(({ type }) => type !== 'ExportNamedDeclaration')
        .flatMap(namesDeclaredBy)
      const ending = [...imports, `export { ${unexported.join(', ')} }`]
      return { page, file, code: `${'\n'.repeat(line - 1)}${code};${ending.join('\n')}\n` }
    })
}

/** @returns each exported name's package. Where several have it, that of the page wins, and then `millrace` */
function packagesFor(page: string, exports: Exports): Map<string, string> {
  const own = `@millrace/${/^(?:packages|docs\/reference\/api)\/([\w-]+)/.exec(page)?.[1]}`
  const isReadme = page.startsWith('packages/')
  const names = ['@millrace/testkit', '@millrace/schemas', '@millrace/feed', 'millrace']
  if (isReadme || /^@millrace\/(testkit|postgres|webhook|nestjs)$/.test(own)) names.push(own)
  return new Map(names.flatMap((from) => (exports.get(from) ?? []).map((name) => [name, from] as const)))
}

function namesDeclaredBy(node: ESTree.Node | null): string[] {
  switch (node?.type) {
    case 'Identifier':
      return [node.name]
    case 'ImportDeclaration':
      return node.specifiers.map(({ local }) => local.name)
    case 'ExportNamedDeclaration':
      return namesDeclaredBy(node.declaration)
    case 'VariableDeclaration':
      return node.declarations.flatMap(({ id }) => namesDeclaredBy(id))
    case 'ObjectPattern':
      return node.properties.flatMap((each) => namesDeclaredBy(each.type === 'Property' ? each.value : each))
    case 'ArrayPattern':
      return node.elements.flatMap(namesDeclaredBy)
    case 'AssignmentPattern':
      return namesDeclaredBy(node.left)
    case 'RestElement':
      return namesDeclaredBy(node.argument)
    case 'FunctionDeclaration':
    case 'ClassDeclaration':
    case 'TSInterfaceDeclaration':
    case 'TSTypeAliasDeclaration':
      return namesDeclaredBy(node.id)
    default:
      return []
  }
}
