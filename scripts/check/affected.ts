/**
 * Which steps and tests of the first two tiers a change can reach. When in doubt, the answer is more.
 *
 * The repository is cut into parts: each test file, each package's product, the rest of each package's `test` folder,
 * each folder of `test`, and `scripts`. A change reaches its own part, and every part that imports a reached one.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path/posix'
import { mutantsOf } from '../../test/sim/mutants/catalogue.ts'
import { projectOf } from './projects.ts'

/** The test paths of each step that has to run; an empty list stands for all of its tests. */
export type Affected = ReadonlyMap<string, readonly string[]>

/** The parts that each part imports. */
export type Imports = ReadonlyMap<string, ReadonlySet<string>>

const ALWAYS = ['types', 'lint', 'format', 'tidy']
/** These choose their own files, or run the product in other processes, so imports don't tell which packages they use. */
const WHOLE_PRODUCT = [
  'volume',
  'windows-disk',
  'macos-disk',
  'simulation',
  'integration',
  'browser',
  'compose',
  'chaos',
  'hunt',
]
const PAGE = /\.(md|svg|png)$/
/** Most packages' tests import these. The rest of the rig would tie them to the whole product. */
const OWN_PART = /^test\/rig\/(volume|time-limits|machine-features|as-platform|tsc)\.ts$/
/** These read every page. */
const MANUAL_TESTS = ['test/integration/manual-site.test.ts', 'test/integration/manual-types.test.ts']

export function affectedBy(changed: readonly string[], imports: Imports): Affected {
  const code = changed.filter((path) => !PAGE.test(path) && !/\.test-d\.ts$|^test\/tidy\//.test(path))
  const parts = code.map(partOf)
  const reached = withImporters(parts, imports)
  const whole = [...ALWAYS]
  if (parts.some((part) => !isTest(part) && !part.startsWith('packages/')))
    whole.push('unit', ...WHOLE_PRODUCT)
  if ([...reached].some((part) => !isTest(part) && !part.endsWith('/test'))) whole.push(...WHOLE_PRODUCT)
  const tests = [...reached].filter((part) => isTest(part) && !part.endsWith('.systems.test.ts'))
  const steps = new Map([
    ...Map.groupBy(tests, stepOf),
    ...whole.map((step): [string, string[]] => [step, []]),
  ])
  // All planted bugs take too long, so only those of the changed files run.
  const patched = code.filter((path) => mutantsOf([path]).length > 0)
  return patched.length === 0 ? steps : steps.set('mutants', patched)
}

/** Files that differ from a commit, and new ones. @throws where there is no such commit */
export function changedSince(root: string, commit: string): string[] {
  return [
    ...git(root, 'diff', '--name-only', '--no-renames', '-z', '--end-of-options', commit, '--'),
    ...git(root, 'ls-files', '--others', '--exclude-standard', '-z'),
  ]
}

/** Adds the tests that name a changed page, themselves or in a module that they import: they may run its examples. */
export function withPageTests(root: string, changed: readonly string[]): string[] {
  const pages = changed.filter((path) => PAGE.test(path)).map((path) => `${basename(path)}'`)
  if (pages.length === 0) return [...changed]
  const sources = [...sourcesOf(root)].filter(([path]) => /(^|\/)test\//.test(path))
  const naming = sources.filter(([, text]) => pages.some((page) => text.includes(page))).map(([path]) => path)
  const imports = new Map(sources.map(([path, text]) => [path, new Set(pathsIn(path, text))]))
  return [...changed, ...MANUAL_TESTS, ...[...withImporters(naming, imports)].filter(isTest)]
}

export function importsOf(root: string): Imports {
  const imports = new Map<string, Set<string>>()
  for (const [path, text] of sourcesOf(root)) {
    const used = imports.get(partOf(path)) ?? new Set()
    for (const other of pathsIn(path, text)) used.add(partOf(other))
    // A test may read fixtures, or start its package, without an import.
    const [home] = /^packages\/[^/]+/.exec(path) ?? []
    if (home !== undefined && isTest(path)) used.add(home).add(`${home}/test`)
    imports.set(partOf(path), used)
  }
  return imports
}

/** The packages that a module imports, and the relative paths in its strings. */
function pathsIn(path: string, text: string): string[] {
  const packages = text.matchAll(/(?:from |import ?\(?)'(?:@millrace\/([\w-]+)|millrace')/g)
  const files = text.matchAll(/['`](\.\.?\/[\w./-]+)/g)
  return [
    // The command line's package is published as `millrace`.
    ...packages.map(([, name = 'cli']) => `packages/${name}`),
    ...files.map(([, relative]) => join(dirname(path), relative!)),
  ]
}

function partOf(path: string): string {
  if (isTest(path) || OWN_PART.test(path)) return path
  return /^(packages\/[\w-]+(\/test)?|test\/[\w-]+|scripts)(?=\/|$)/.exec(path)?.[0] ?? '.'
}

function isTest(path: string): boolean {
  return path.endsWith('.test.ts') && projectOf(path) !== undefined
}

function stepOf(test: string): string {
  const project = projectOf(test)!
  return project === 'isolated' ? 'unit' : project
}

function withImporters(parts: readonly string[], imports: Imports): Set<string> {
  const found = new Set(parts)
  for (const used of found) for (const [user, names] of imports) if (names.has(used)) found.add(user)
  return found
}

function sourcesOf(root: string): Map<string, string> {
  const folders = ['packages/*.ts', 'test/*.ts', 'scripts/*.ts']
  const paths = git(root, 'ls-files', '--cached', '--others', '--exclude-standard', '-z', ...folders)
  const present = paths.filter((path) => existsSync(join(root, path)))
  return new Map(present.map((path) => [path, readFileSync(join(root, path), 'utf8')]))
}

function git(root: string, ...args: string[]): string[] {
  const output = execFileSync('git', args, { cwd: root, encoding: 'utf8', stdio: 'pipe' })
  return output.split('\0').filter((path) => path !== '')
}
