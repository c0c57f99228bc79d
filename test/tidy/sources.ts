/** What the tidy tests look at: the packages, their source files and their imports, read as text. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join, posix } from 'node:path'

export const root = join(import.meta.dirname, '../..')

export interface Package {
  readonly folder: string
  readonly name: string
  readonly manifest: {
    readonly dependencies?: Record<string, string>
    readonly optionalDependencies?: Record<string, string>
    readonly devDependencies?: Record<string, string>
  }
  readonly references: readonly string[]
}

export interface Source {
  /** Path from the repository's root. */
  readonly path: string
  readonly text: string
  readonly lines: readonly string[]
}

export interface Layers {
  readonly pure: readonly string[]
  readonly directories: Readonly<Record<string, readonly string[]>>
  readonly imports: Readonly<Record<string, readonly string[]>>
}

export const layers = readJson('layers.json') as Layers

export const packages: readonly Package[] = readdirSync(join(root, 'packages'))
  // After a pull, a removed package leaves its build output behind.
  .filter((folder) => existsSync(join(root, 'packages', folder, 'src')))
  .map((folder) => {
    const manifest = readJson(`packages/${folder}/package.json`) as Package['manifest'] & { name: string }
    const tsconfig = readJson(`packages/${folder}/tsconfig.json`) as { references?: { path: string }[] }
    // Parts of a package have the package's own references.
    const others = (tsconfig.references ?? []).filter(({ path }) => path.startsWith('../'))
    const references = others.map(({ path }) => path.replace('../', ''))
    return { folder, name: manifest.name, manifest, references }
  })

function readJson(path: string): unknown {
  return JSON.parse(readFileSync(join(root, path), 'utf8'))
}

/** The files below a folder with one of these endings, without build output. Paths have slashes on every platform. */
export function filesBelow(folder: string, ...endings: string[]): string[] {
  const skipped = new Set(['node_modules', 'dist', '.cache', '.git', '.pack', 'vectors'])
  const found: string[] = []
  for (const entry of readdirSync(join(root, folder), { withFileTypes: true })) {
    if (skipped.has(entry.name)) continue
    const path = posix.join(folder, entry.name)
    if (entry.isDirectory()) found.push(...filesBelow(path, ...endings))
    else if (endings.some((ending) => entry.name.endsWith(ending))) found.push(path)
  }
  return found
}

export function sourcesOf(folder: string): Source[] {
  return sourcesBelow(`packages/${folder}/src`)
}

export function sourcesBelow(folder: string): Source[] {
  return filesBelow(folder, '.ts').map((path) => {
    const text = readFileSync(join(root, path), 'utf8')
    return { path, text, lines: text.split('\n') }
  })
}

/** Module specifiers a source imports or re-exports, statically or dynamically. */
export function importsOf(source: Source): string[] {
  const specifier = /(?:\bfrom\s+|\bimport\s+|\bimport\(\s*)'([^']+)'/g
  return [...source.text.matchAll(specifier)].map((match) => match[1]!)
}

/** The text without comments and without the content of string literals, line structure kept. */
export function codeOf(source: Source): string {
  return source.text
    .replace(/\/\*[\s\S]*?\*\//g, (comment) => comment.replace(/[^\n]/g, ' '))
    .replace(/(^|[^:'"`])\/\/.*$/gm, '$1')
    .replace(/'(?:[^'\\\n]|\\.)*'/g, "''")
}
