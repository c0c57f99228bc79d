/** layers.json says which packages may import which. Imports, manifests and compiler references must all obey it. */
import { posix } from 'node:path'
import { describe, expect, it } from 'vitest'
import { BUNDLED_LIBRARIES } from '../../scripts/bundling/packages.ts'
import { PAGE_LIBRARIES } from '../../scripts/bundling/page.ts'
import { codeOf, importsOf, layers, packages, sourcesBelow, sourcesOf } from './sources.ts'

/** `millrace` is what applications install: the command line's package with all others in it. */
const folderOf = new Map([
  ...packages.map(({ name, folder }) => [name, folder] as const),
  ['millrace', 'cli'] as const,
])

/** `@millrace/base/node` → base */
function packageNameOf(specifier: string): string {
  return specifier.split('/', specifier.startsWith('@') ? 2 : 1).join('/')
}

function packageOf(specifier: string): string | undefined {
  return folderOf.get(packageNameOf(specifier))
}

/** What the published command line has bundled in it, and so needs only for development. */
const bundledIn = new Set(['cli'])

function workspaceDependencies(dependencies: Record<string, string> | undefined): string[] {
  return Object.keys(dependencies ?? {}).flatMap((name) => folderOf.get(name) ?? [])
}

describe('layers.json', () => {
  it('names every package and no other', () => {
    expect(Object.keys(layers.imports).sort()).toEqual(packages.map(({ folder }) => folder).sort())
  })

  it('has no cycle, so that there is an order in which to read the packages', () => {
    const done = new Set<string>()
    const visit = (folder: string, path: readonly string[]): void => {
      expect(path, `cycle: ${[...path, folder].join(' → ')}`).not.toContain(folder)
      if (done.has(folder)) return
      for (const next of layers.imports[folder] ?? []) visit(next, [...path, folder])
      done.add(folder)
    }
    for (const { folder } of packages) visit(folder, [])
  })

  it('keeps controller and broker apart', () => {
    expect(layers.imports['controller']).not.toContain('broker')
    expect(layers.imports['broker']).not.toContain('controller')
  })
})

describe.each(packages)('package $folder', ({ folder, manifest, references }) => {
  const allowed = layers.imports[folder] ?? []

  it('imports only what layers.json allows', () => {
    for (const source of sourcesOf(folder)) {
      for (const specifier of importsOf(source)) {
        const target = packageOf(specifier)
        if (target !== undefined) expect(allowed, `${source.path} imports ${specifier}`).toContain(target)
        expect(specifier, `${source.path} reaches into another package`).not.toMatch(
          /^\.\.\/\.\.\/\.\.|\/src\//,
        )
      }
    }
  })

  it('declares exactly those workspace dependencies that it imports, to pnpm and to the compiler', () => {
    const imported = new Set(
      sourcesOf(folder)
        .flatMap(importsOf)
        .flatMap((specifier) => packageOf(specifier) ?? []),
    )
    const declared = bundledIn.has(folder) ? manifest.devDependencies : manifest.dependencies
    expect(workspaceDependencies(declared).sort(), 'package.json').toEqual([...imported].sort())
    expect([...references].sort(), 'tsconfig.json').toEqual([...imported].sort())
  })
})

describe.each(Object.entries(layers.directories))('the directories of %s', (folder, order) => {
  const entryOf = (path: string): string => path.split('/')[3]!

  it('are all listed', () => {
    expect(new Set(sourcesOf(folder).map(({ path }) => entryOf(path)))).toEqual(new Set(order))
  })

  it('import only those that are listed before them', () => {
    const upwards = sourcesOf(folder).flatMap((source) =>
      importsOf(source)
        .filter((specifier) => specifier.startsWith('.'))
        .map((specifier) => posix.join(source.path, '..', specifier))
        .filter((target) => order.indexOf(entryOf(target)) > order.indexOf(entryOf(source.path)))
        .map((target) => `${source.path} imports ${target}`),
    )
    expect(upwards).toEqual([])
  })
})

it("the dashboard's server and its page share only the folder `shared`", () => {
  for (const source of sourcesOf('dashboard')) {
    const side = /\/src\/(page|shared)\//.exec(source.path)?.[1]
    for (const specifier of importsOf(source)) {
      if (side === 'page' && PAGE_LIBRARIES.includes(specifier)) continue
      expect(PAGE_LIBRARIES, `${source.path} does not run in a browser`).not.toContain(specifier)
      const target = posix.join(source.path, '..', specifier)
      const where = `${source.path} imports ${specifier}`
      if (side === undefined) expect(target, where).not.toContain('/src/page/')
      else expect(target, where).toMatch(new RegExp(`/src/(${side}|shared)/`))
    }
  }
})

describe('the published command line', () => {
  const external = (specifier: string): boolean =>
    packageOf(specifier) === undefined && !/^(\.|node:)/.test(specifier)

  it('depends on what the packages that are bundled into it depend on, and on nothing else', () => {
    const parts = new Set(bundledIn)
    for (const part of parts) for (const next of layers.imports[part] ?? []) parts.add(next)
    const bundled = packages.filter(({ folder }) => parts.has(folder) && !bundledIn.has(folder))
    const command = packages.find(({ folder }) => folder === 'cli')!
    const third = (kind: 'dependencies' | 'optionalDependencies'): string[] =>
      bundled
        .flatMap(({ manifest }) => Object.keys(manifest[kind] ?? {}))
        .filter((name) => external(name) && ![...PAGE_LIBRARIES, ...BUNDLED_LIBRARIES].includes(name))
    const own = sourcesOf('cli').flatMap(importsOf).filter(external).map(packageNameOf)
    expect(Object.keys(command.manifest.dependencies!).sort()).toEqual(
      [...new Set([...third('dependencies'), ...own])].sort(),
    )
    expect(Object.keys(command.manifest.optionalDependencies!).sort()).toEqual(
      [...new Set(third('optionalDependencies'))].sort(),
    )
  })
})

describe.each(layers.pure)('pure code in %s', (entry) => {
  const [folder, ...below] = entry.split('/')
  const directory = posix.join('packages', folder!, 'src', ...below)
  const banned =
    /\b(async|await|Promise|Date|performance|setTimeout|setInterval|setImmediate|queueMicrotask|process|Buffer|crypto|WeakRef|FinalizationRegistry)\b|Math\.random/

  it('has no clock, randomness, timer, promise or process', () => {
    for (const source of sourcesBelow(directory)) {
      const lines = codeOf(source).split('\n')
      lines.forEach((line, index) => {
        expect(banned.exec(line)?.[0], `${source.path}:${index + 1}`).toBeUndefined()
      })
    }
  })

  it('imports neither Node, nor a third party, nor files outside its directory', () => {
    for (const source of sourcesBelow(directory)) {
      for (const specifier of importsOf(source)) {
        const own = specifier.startsWith('.')
          ? posix.join(source.path, '..', specifier).startsWith(`${directory}/`)
          : packageOf(specifier) !== undefined
        expect(own, `${source.path} imports ${specifier}`).toBe(true)
      }
    }
  })
})

describe('the outside world', () => {
  /** Packages that may name Node's own clock, timers and I/O: the processes around the one real Env, and applications. */
  const outside = new Set(['server', 'http', 'operations', 'dashboard', 'testkit', 'cli', 'examples'])
  // A webhook calls a real URL, whose server compares the signature's time with its own clock.
  outside.add('webhook')
  const modules = /^node:(fs|net|tls|dns|http|https|child_process|timers|worker_threads|os)(\/|$)/
  const globals =
    /\b(Date\.now|new Date\(\)|Math\.random|setTimeout|setInterval|setImmediate|process\.nextTick|performance\.now)\b/
  /** Threads are the broker's own business: it starts them, and nobody else may. */
  const exceptions = new Map([
    ['node:worker_threads', /^packages\/broker\/src\//],
    // A simulation never uses a registry's URL. The feed only names Node's types.
    ['node:http', /^packages\/(schemas\/src\/http-transport|feed\/src\/(feed|output))\.ts$/],
    // The SQLite state files are used only if the Env asks for them.
    ['node:fs', /^packages\/streams\/src\/sqlite\//],
    ['node:os', /^packages\/streams\/src\/sqlite\//],
    // kafkajs's config names Node's types.
    ['node:net', /^packages\/kafkajs\/src\/types\//],
    ['node:tls', /^packages\/kafkajs\/src\/types\//],
  ])

  it.each(packages.filter(({ folder }) => !outside.has(folder)))(
    'is reached by $folder only through Env',
    ({ folder }) => {
      for (const source of sourcesOf(folder)) {
        if (/^packages\/(base|credentials|tiering)\/src\/node\//.test(source.path)) continue
        for (const specifier of importsOf(source)) {
          if (exceptions.get(specifier)?.test(source.path) === true) continue
          expect(modules.test(specifier), `${source.path} imports ${specifier}`).toBe(false)
        }
        codeOf(source)
          .split('\n')
          .forEach((line, index) =>
            expect(globals.exec(line)?.[0], `${source.path}:${index + 1}`).toBeUndefined(),
          )
      }
    },
  )
})

it('servers open connections to each other only through a DialNode', () => {
  const importsConnect = /import \{[^}]*\bconnect\b[^}]*\} from '@millrace\/net'/
  const direct = packages
    .filter(({ folder }) => folder !== 'client')
    .flatMap(({ folder }) => sourcesOf(folder))
    .filter(({ text }) => importsConnect.test(text))
  expect(direct.map(({ path }) => path)).toEqual([])
})
