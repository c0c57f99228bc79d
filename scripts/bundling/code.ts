/** Replaces the modules in a package's dist by bundles of them. */
import { createHash } from 'node:crypto'
import { globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire, findPackageJSON } from 'node:module'
import { dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { type InputOptions, type OutputChunk, type OutputOptions, type Plugin, rolldown } from 'rolldown'
import { avscInside } from './avsc-inside.ts'
import { withoutInterNodeApis } from './inter-node-apis.ts'
import { licencesOf } from './licences.ts'
import { manifestOf, publishedName } from './packages.ts'
import { onlyApis, OTHER_APIS, tableCompletions } from './producer-apis.ts'

export interface Bundle {
  readonly input: Readonly<Record<string, string>>
  /** Compiled entries of those of our packages that are bundled, by specifier; all other packages stay outside. */
  readonly ours: ReadonlyMap<string, string>
  /** The bundle has no server in it. */
  readonly isClient?: boolean
  /** Selects the APIs in the protocol's table: see producer-apis.ts. Default: all that the bundle's kind needs. */
  readonly hasApi?: ((api: string) => boolean) | undefined
  readonly output?: OutputOptions
  /** Gets the bundler's own chunks. @returns the name of a chunk for each module that should move */
  readonly regroup?: (chunks: readonly OutputChunk[]) => ReadonlyMap<string, string>
}

/** The comment that the bundler writes above each module names the folder in which it was built. */
const BUILD_PATH = /^\/\/ .*(?:packages|node_modules|bundling)[/\\]\S+\.(?:c?js|ts)(?:\?original)?\n/gm
/** It lets an application's bundler drop the exports that are not used, which it can't do in CommonJS. */
const PURE = '/* @__PURE__ */ '
/** A specifier that is neither one of Node's modules nor a path, such as `C:\x`. */
const PACKAGE = /^(?!node:)[@\w][\w-]/
const SCHEMA_LIBRARY = /^(@bufbuild\/protobuf|ajv|avsc|protobufjs)(\/|$)/
/** The prefix of a module that only requires a library. */
const WRAPPED = '\0required:'
const MSGPACKR = 'msgpackr/index-no-eval'
/** Its ES module, of which the bundler takes only the parts that we use. */
const CRONER = join(import.meta.dirname, '../../packages/producer-client/node_modules/croner/dist/croner.js')
const STAND_INS = join(import.meta.dirname, 'node-20-stand-ins.ts')
/** test/integration/node-20.test.ts fails if a client uses anything else that Node 20 lacks. */
const FOR_NODE_20: Record<string, [file: string, name: string]> = {
  'Promise.withResolvers': [STAND_INS, 'withResolvers'],
  'Map.groupBy': [STAND_INS, 'mapGroupBy'],
  'Object.groupBy': [STAND_INS, 'objectGroupBy'],
  'Array.fromAsync': [STAND_INS, 'fromAsync'],
}

/** @returns text by file name */
export async function bundle({
  input,
  ours,
  isClient,
  hasApi,
  output,
  regroup,
}: Bundle): Promise<Map<string, string>> {
  const isOneFile = output?.codeSplitting === false
  const options: InputOptions = {
    input,
    platform: 'node',
    external: /^node:/,
    // It would report at every pack that an inner package could have fewer chunks.
    checks: { ineffectiveChunkOptimization: false },
    ...(regroup !== undefined && { preserveEntrySignatures: 'allow-extension' }),
    // Node 20 runs the clients, and Node 18 must get as far as saying that it is too old.
    transform: { target: 'es2022', inject: FOR_NODE_20 },
    plugins: [
      msgpackrWhenNeeded,
      errorsOnce(ours),
      hasApi === undefined ? isClient === true && withoutInterNodeApis : onlyApis(hasApi, ours),
      isOneFile ? schemaLibrariesWhenNeeded : avscInside,
      ourPackages(new Map([...ours, ['croner', CRONER]])),
    ],
  }
  const build = await rolldown(options)
  const generate = async (more?: OutputOptions): Promise<OutputChunk[]> => {
    const { output: files } = await build.generate({
      format: 'esm',
      chunkFileNames: '[name]-[hash].js',
      comments: { legal: true, annotation: true, jsdoc: false },
      // A class that is renamed to avoid a clash would print as `SerdeError$1`.
      keepNames: true,
      ...output,
      ...more,
    })
    return files.filter((file) => file.type === 'chunk')
  }
  let chunks = await generate()
  if (regroup !== undefined) {
    const names = regroup(chunks)
    const groups = [{ debugName: 'regroup', name: (id: string) => names.get(id) }]
    chunks = await generate({ codeSplitting: { groups, includeDependenciesRecursively: false } })
  }
  await build.close()
  const trimmed = (code: string): string =>
    (output?.format === 'cjs' ? code.replaceAll(PURE, '') : code).replaceAll(BUILD_PATH, '')
  const completions = OTHER_APIS in input ? tableCompletions(chunks) : undefined
  const textOf = (chunk: OutputChunk): string =>
    (completions?.get(chunk.fileName) ?? '') + trimmed(chunk.code) + licencesOf(chunk)
  return new Map(chunks.map((chunk) => [chunk.fileName, inLatin1(textOf(chunk))]))
}

/**
 * Resolves our packages to these files, and leaves all other packages outside the bundle. Like every hook here, it has a
 * filter, because each call crosses threads, and there are tens of thousands of imports.
 */
export function ourPackages(files: ReadonlyMap<string, string>): Plugin {
  return {
    name: 'our-packages',
    resolveId: {
      order: 'pre',
      filter: { id: PACKAGE },
      handler(id) {
        const file = files.get(id)
        if (file === undefined) return { id, external: true }
        // A relative import of the same file finds its manifest too. Otherwise the output would depend on which comes first.
        return { id: file, packageJsonPath: findPackageJSON(pathToFileURL(file))!, moduleSideEffects: true }
      },
    },
  }
}

export function replaceModules(folder: string, files: ReadonlyMap<string, string>): void {
  const dist = join(folder, 'dist')
  for (const file of globSync('**/*.{js,cjs,js.map}', { cwd: dist })) rmSync(join(dist, file))
  for (const [name, text] of files) {
    mkdirSync(dirname(join(dist, name)), { recursive: true })
    writeFileSync(join(dist, name), text)
  }
}

/** A single character outside Latin-1 makes V8 store the whole module at two bytes per character. */
function inLatin1(code: string): string {
  return code.replaceAll(/[^\0-\xff]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

/**
 * The first statement of what applications import: one line instead of a failure somewhere inside. It must run on any
 * Node that can load modules at all. Cloudflare Workers are exempt, because their bundler makes up a version.
 */
export function nodeCheck(folder: string): string {
  const manifest = manifestOf(folder)
  const name = publishedName(manifest)
  const ranges = manifest.engines.node.split(' || ').map((range) => {
    const [, operator, major, minor] = /^(\^|>=)(\d+)\.(\d+)$/.exec(range) ?? []
    if (operator === undefined) throw new Error(`${name}: ${range} is neither ^MAJOR.MINOR nor >=MAJOR.MINOR`)
    const ofMajor = `(major === ${major} && minor >= ${minor})`
    return operator === '^'
      ? { test: ofMajor, text: `${major}.${minor} or a newer ${major}` }
      : { test: `${ofMajor} || major > ${major}`, text: `${major}.${minor} or newer` }
  })
  const message = JSON.stringify(
    `${name} needs Node ${ranges.map(({ text }) => text).join(', or ')}; this is `,
  )
  return `{
  const [major, minor] = process.versions.node.split('.').map(Number)
  if (!(${ranges.map(({ test }) => test).join(' || ')}) && Object(globalThis['navigator']).userAgent !== 'Cloudflare-Workers') {
    const error = new Error(${message} + process.versions.node)
    error.stack = error.message
    throw error
  }
}`
}

/** msgpackr stays a function that runs with the first native frame: an import would run it at once. */
const msgpackrWhenNeeded: Plugin = {
  name: 'msgpackr-when-needed',
  transform: {
    filter: { id: /\/protocol\/dist\/native\/msgpack\.js$/ },
    handler(code, id) {
      const [start, body, ...more] = code.split(`import msgpackr from '${MSGPACKR}';`)
      const [before, after, ...rest] = (body ?? '').split('= msgpackr;')
      if (after === undefined || more.length + rest.length > 0)
        throw new Error(`${id} does not use msgpackr as it did`)
      // `id` may be in a copy outside the repository, where no library is installed.
      const file = createRequire(new URL('../../packages/protocol/', import.meta.url)).resolve(MSGPACKR)
      return `${start}${before}= require(${JSON.stringify(file)});${after}`
    },
  },
}

/**
 * In a bundle of one file, the bundler moves every import of another package to the top, even from a module that is loaded
 * by `import()`. It leaves a `require` where it is.
 */
const schemaLibrariesWhenNeeded: Plugin = {
  name: 'schema-libraries-when-needed',
  resolveId: {
    order: 'pre',
    filter: { id: SCHEMA_LIBRARY },
    handler: (id, _importer, { kind }) => (kind === 'require-call' ? { id, external: true } : WRAPPED + id),
  },
  load: {
    filter: { id: new RegExp(`^${WRAPPED}`) },
    handler: (id) => `module.exports = require('${id.slice(WRAPPED.length)}')`,
  },
}

/**
 * Copies of the same clients share one set of error classes, so that an application that installs several of our packages
 * finds the same `BrokerError` in each. `instanceof` holds between different versions, too: see `isOfKind` of base.
 */
function errorsOnce(ours: ReadonlyMap<string, string>): Plugin {
  const client = ours.get('@millrace/client')
  if (client === undefined) return { name: 'errors-once' }
  const errors = client.replace(/index\.js$/, 'errors.js')
  const original = `${errors}?original`
  return {
    name: 'errors-once',
    resolveId: { filter: { id: /\?original$/ }, handler: (id) => id },
    load: {
      filter: { id: /\/client\/dist\/errors\.js/ },
      handler(id) {
        if (id !== errors && id !== original)
          throw new Error(`${id} is not ${errors}, so the error classes would not be shared`)
        const code = readFileSync(errors, 'utf8')
        if (id === original) return code
        const names = [...code.matchAll(/^export class (\w+)/gm)].map(([, name]) => name)
        const version = createHash('sha256').update(code).digest('hex').slice(0, 16)
        return `import * as original from ${JSON.stringify(original)}
const errors = (globalThis[Symbol.for('millrace.errors.${version}')] ??= { ...original })
export const { ${names.join(', ')} } = errors`
      },
    },
  }
}
