/** Reads a compiled package's entry points and dependencies for the bundler. */
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join, resolve, sep } from 'node:path'

interface Entry {
  readonly default: string
}

export interface Manifest {
  readonly name: string
  readonly version: string
  readonly private?: boolean
  readonly engines: { readonly node: string }
  readonly exports: Readonly<Record<string, Entry>>
  /** In the form `{ default }`, or `{ import: { default }, require: { default } }` for packages that stand alone. */
  readonly publishConfig: {
    readonly exports: Readonly<Record<string, string | Entry | { readonly import: Entry }>>
  }
  readonly dependencies?: Readonly<Record<string, string>>
  readonly devDependencies?: Readonly<Record<string, string>>
  readonly peerDependencies?: Readonly<Record<string, string>>
  readonly optionalDependencies?: Readonly<Record<string, string>>
}

/** Dependencies that the published packages contain instead. msgpackr would bring an install script, which pnpm rejects. */
export const BUNDLED_LIBRARIES: readonly string[] = ['msgpackr', 'croner']

/** On Windows, paths and the bundler's module ids have backslashes. */
export function withSlashes(path: string): string {
  return path.replaceAll(sep, '/')
}

export function manifestOf(folder: string): Manifest {
  return JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Manifest
}

/** @returns folders of those of our packages that this one is made of, all the way down */
export function librariesOf(folder: string): string[] {
  const found = new Set<string>()
  const visit = (of: string): void => {
    const { dependencies, devDependencies } = manifestOf(of)
    // The command line lists its bundled packages as dev dependencies. In other packages, those are test tools.
    for (const name of Object.keys({ ...dependencies, ...(of === folder ? devDependencies : {}) })) {
      const library = resolve(folder, '..', name.replace('@millrace/', ''))
      if (!name.startsWith('@millrace/') || found.has(library)) continue
      found.add(library)
      visit(library)
    }
  }
  visit(folder)
  return [...found]
}

/** Compiled entries of a package by the specifier that imports them: `@millrace/base/node` → …/dist/node/index.js. */
export function exportsOf(folder: string): Map<string, string> {
  const { name, publishConfig } = manifestOf(folder)
  const files = Object.entries(publishConfig.exports).flatMap(([path, entry]) => {
    if (typeof entry === 'string') return []
    const file = 'import' in entry ? entry.import.default : entry.default
    return [[name + path.slice(1), join(folder, file)] as const]
  })
  return new Map(files)
}

/** Like `exportsOf`, with the entries that only our own packages may import. */
export function workspaceExportsOf(folder: string): Map<string, string> {
  const { name, exports } = manifestOf(folder)
  return new Map(
    Object.entries(exports).map(([path, entry]) => [name + path.slice(1), join(folder, entry.default)]),
  )
}

/** Modules that other threads start with, by the path that they have in the bundle, without its ending. */
export function threadEntriesOf(folder: string): Record<string, string> {
  const files = globSync('dist/**/*.{job,worker}.js', { cwd: folder })
  return Object.fromEntries(files.map((file) => [basename(file, '.js'), join(folder, file)]))
}

/** Applications install `millrace`; in the workspace the root has that name, for installing from git. */
export function publishedName({ name }: Manifest): string {
  return name === '@millrace/cli' ? 'millrace' : name
}

/**
 * Makes the manifest of a package that has our other packages in it: they are no dependencies any more, and their optional
 * ones are its own.
 * @param needsOptional false for a package that has none of their code for checksums and compression
 */
export function withoutBundled(
  folder: string,
  libraryFolders: readonly string[],
  needsOptional = true,
): void {
  const manifest = manifestOf(folder)
  const libraries = new Map(libraryFolders.map((library) => [manifestOf(library).name, manifestOf(library)]))
  const optional: Record<string, string> = {}
  const visited = new Set<string>()
  const visit = ({ dependencies = {}, optionalDependencies }: Manifest): void => {
    Object.assign(optional, optionalDependencies)
    for (const name of Object.keys(dependencies)) {
      const library = libraries.get(name)
      if (library === undefined || visited.has(name)) continue
      visited.add(name)
      visit(library)
    }
  }
  visit(manifest)
  const dependencies = Object.entries(manifest.dependencies ?? {}).filter(([name]) => !libraries.has(name))
  const published = {
    ...manifest,
    name: publishedName(manifest),
    dependencies: Object.fromEntries(dependencies),
    devDependencies: undefined,
    optionalDependencies: needsOptional ? optional : undefined,
  }
  writeFileSync(join(folder, 'package.json'), JSON.stringify(published, null, 2))
}

/** Code that was copied into a bundle brings its imports along. This adds them to the package's dependencies. */
export function declareImports(folder: string, files: ReadonlyMap<string, string>): void {
  const manifest = manifestOf(folder)
  const imports = [...files.values()].join('\n').matchAll(/^import (?:.* from )?"((?:@[^/"]+\/)?[^/"]+)/gm)
  const names = new Set(Array.from(imports, ([, name]) => name))
  const brought = librariesOf(folder)
    .flatMap((library) => Object.entries(manifestOf(library).dependencies ?? {}))
    .filter(([name]) => names.has(name) && manifest.peerDependencies?.[name] === undefined)
  const dependencies = { ...Object.fromEntries(brought), ...manifest.dependencies }
  for (const name of BUNDLED_LIBRARIES) delete dependencies[name]
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ ...manifest, dependencies }, null, 2))
}
