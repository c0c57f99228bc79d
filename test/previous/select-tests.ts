/**
 * Chooses the test files of a release that say something about today's packages: those of its examples, those that run the
 * programs of its manual, and those of its clients that use public exports.
 */
import { existsSync, globSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { basename, dirname, join, relative } from 'node:path'
import { pathToFileURL } from 'node:url'
import { codeBlocksOf } from '../../docs/.tools/markdown.ts'
import { parsed } from '../../scripts/bundling/members.ts'
import { librariesOf, manifestOf } from '../../scripts/bundling/packages.ts'
import { PublicExports } from './public-exports.ts'
import { isProduct, type Redirects } from './redirects.ts'

type Kind = 'examples' | 'manual' | 'clients'

export interface Selection {
  /** Paths are from the release's root. */
  readonly files: ReadonlyMap<string, Kind>
  /** The reason for each file that is left out. */
  readonly leftOut: ReadonlyMap<string, string>
  /** For today's tarballs. */
  readonly redirects: Redirects
  /** For the release's own tarballs. */
  readonly ownRedirects: Redirects
}

interface Import {
  readonly module: string
  readonly name: string
}

/** What a test file and its rig are made of. */
interface Reach {
  readonly texts: string[]
  /** The names that they import from the product's modules. */
  readonly imports: Import[]
}

/** The projects whose files need neither other people's servers, nor Docker, nor a browser. */
const SELF_CONTAINED = new Set(['unit', 'isolated', 'integration'])

/** Tests pass these to a client through an unpublished interface, so they must be as new as the client. */
const TODAYS_RIG: Readonly<Record<string, string>> = {
  nodeStateFiles: import.meta.resolve('../../packages/streams/src/sqlite/state-files.ts'),
}

export async function selectTests(checkout: string): Promise<Selection> {
  const exported = await PublicExports.of(checkout)
  const clients = clientFolders(exported)
  const { projectOf } = await import(pathToFileURL(join(checkout, 'scripts/check/projects.ts')).href)
  const files = new Map<string, Kind>()
  const leftOut = new Map<string, string>()
  const modules: Redirects['modules'] = {}
  const rig: Redirects['modules'] = {}
  const exclude = ['**/node_modules']
  for (const file of globSync('{packages/*/test,test}/**/*.test.ts', { cwd: checkout, exclude }).toSorted()) {
    const project = projectOf(file) as string | undefined
    if (project === undefined || project === 'tidy') continue
    const isOfClient = clients.some((folder) => join(checkout, file).startsWith(`${folder}/`))
    if (!isOfClient && !/^(test|packages\/examples)\//.test(file)) continue
    const { texts, imports } = reachOf(checkout, join(checkout, file))
    const kind = kindOf(checkout, file, texts) ?? (isOfClient ? 'clients' : undefined)
    if (kind === undefined) continue
    for (const { module } of imports) modules[module] ??= Object.fromEntries(await exported.in(module))
    const internal = imports.filter(({ module, name }) => modules[module]![name] === undefined)
    for (const { module, name } of internal)
      if (name in TODAYS_RIG) rig[module] = { ...modules[module], [name]: { from: TODAYS_RIG[name]!, name } }
    if (!SELF_CONTAINED.has(project)) leftOut.set(file, 'needs Docker or other servers')
    else if (kind !== 'clients') files.set(file, kind)
    else if (internal.length === imports.length) leftOut.set(file, 'uses no public export')
    else if (internal.some((each) => isSubject(each, file))) leftOut.set(file, 'tests an internal module')
    else if (internal.some((each) => isClassOf(each, clients)))
      leftOut.set(file, 'needs an internal class of a client')
    else files.set(file, kind)
  }
  const entries = Object.fromEntries(exported.entries)
  return {
    files,
    leftOut,
    redirects: { entries, modules: { ...modules, ...rig } },
    ownRedirects: { entries, modules },
  }
}

/** Tests mirror the sources, so a test's subject is the module of the same name. */
function isSubject({ module }: Import, test: string): boolean {
  return basename(module) === basename(test).replace(/\..*/, '.ts')
}

/** A test builds a client from such a class, or spies on it. Internal functions and constants only help to make its input. */
function isClassOf({ module, name }: Import, folders: readonly string[]): boolean {
  return /^[A-Z][a-z]/.test(name) && folders.some((folder) => module.startsWith(`${folder}/`))
}

/** The installable packages but for the command line, and the parts of the consumer that are built on the client. */
function clientFolders({ entries }: PublicExports): string[] {
  const folders = new Map(Array.from(entries, ([file, name]) => [name, dirname(dirname(file))]))
  const parts = librariesOf(folders.get('@millrace/consumer-client')!).filter(
    (folder) => manifestOf(folder).dependencies?.['@millrace/client'] !== undefined,
  )
  folders.delete('millrace')
  return [...folders.values(), ...parts]
}

function kindOf(checkout: string, file: string, texts: readonly string[]): Kind | undefined {
  if (file.startsWith('packages/examples/')) return 'examples'
  const pages = texts
    .filter((text) => text.includes('```'))
    .flatMap((text) => text.match(/\b(?:docs\/[\w/-]+|(?:docker\/)?README)\.md/g) ?? [])
    .map((page) => join(checkout, page))
  const hasProgram = (page: string): boolean =>
    existsSync(page) &&
    codeBlocksOf(readFileSync(page, 'utf8')).some(({ language }) => /^[jt]s$/.test(language))
  return pages.some(hasProgram) ? 'manual' : undefined
}

function reachOf(checkout: string, test: string): Reach {
  const reach: Reach = { texts: [], imports: [] }
  const files = new Set([test])
  // The loop also visits the files that it adds.
  for (const file of files) {
    const text = readFileSync(file, 'utf8')
    reach.texts.push(text)
    for (const { moduleRequest, entries } of parsed(file, text).module.staticImports) {
      const values = entries.filter(({ isType }) => !isType)
      if (values.length === 0 || !/^(\..*\.ts$|@millrace\/|millrace$)/.test(moduleRequest.value)) continue
      const module = createRequire(file).resolve(moduleRequest.value)
      if (!isProduct(relative(checkout, module))) files.add(module)
      else reach.imports.push(...values.map(({ importName }) => ({ module, name: importName.name ?? '*' })))
    }
  }
  return reach
}
