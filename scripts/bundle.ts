/**
 * Bundles compiled packages, for publishing and for the Docker image. Without that, most of a node's start time goes to
 * loading four hundred small modules in its main thread and three hundred in each shard.
 *
 *   node scripts/bundle.ts FOLDER              FOLDER holds copies of the packages, each with its dist
 *   node scripts/bundle.ts FOLDER --program    only the command line
 *
 * `millrace` becomes one program with all our code in it, in chunks that load when they are needed, and a library
 * beside it. The clients, the serdes for schemas, the testkit and the transport for NestJS stand alone as well: one module
 * for `import`, one for `require`, and one file of types.
 * Each of these packages installs from one tarball. The other packages become one module for each entry, and
 * depend on each other.
 *
 * Modules that other threads start with (`*.job.js`, `*.worker.js`) are entries in the bundle's top folder, where all
 * chunks are: see `siblingModuleUrl` of base. The folder `page`, which is served to browsers, is there too.
 */
import { copyFileSync, globSync, realpathSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { bundle, nodeCheck, replaceModules } from './bundling/code.ts'
import { bundlePage } from './bundling/page.ts'
import {
  declareImports,
  exportsOf,
  librariesOf,
  threadEntriesOf,
  withoutBundled,
  withSlashes,
  workspaceExportsOf,
} from './bundling/packages.ts'
import { isNamedIn, OTHER_APIS } from './bundling/producer-apis.ts'
import { withRequiredBuiltins } from './bundling/required-builtins.ts'
import { START_CHUNK, startChunks } from './bundling/start-chunks.ts'

const CLIENTS = ['client', 'producer-client', 'consumer-client']
/** Libraries of the command line that applications also install alone. */
const ALONE = [...CLIENTS, 'schemas', 'postgres', 'webhook']

const [packages, only] = process.argv.slice(2)
if (packages === undefined) throw new Error('usage: node scripts/bundle.ts FOLDER [--program]')

/** Without symbolic links: the bundler resolves them in imports, and would take two paths of one file for two modules. */
const folderOf = (name: string): string => realpathSync.native(join(packages, name))
const isClient = (folder: string): boolean => !['cli', 'testkit'].includes(basename(folder))
/** What nodes and their clients run. The others are for tests, and start once. */
const libraries = librariesOf(folderOf('cli'))
const ours = new Map(
  [...libraries, ...librariesOf(folderOf('testkit'))].flatMap((folder) => [...workspaceExportsOf(folder)]),
)
/** Entries that their package does not publish. A package that imports one gets a copy. */
const unpublished = new Map(
  libraries.flatMap((folder) =>
    [...workspaceExportsOf(folder)].filter(([name]) => !exportsOf(folder).has(name)),
  ),
)

const producer = join(folderOf('producer-client'), 'dist/index.js')
const withoutApis = await bundle({ input: { producer }, ours, hasApi: () => false })
const isProducerApi = isNamedIn([...withoutApis.values()].join('\n'))
const apisOf = (folder: string): typeof isProducerApi | undefined =>
  basename(folder) === 'producer-client' ? isProducerApi : undefined

/** Written at the end, because each bundle is made from single modules, of which it takes only those that it needs. */
const writes: (() => void)[] = []

/** For `require`: one file, in which everything is loaded by `require`, as test runners want it. */
async function commonJs(folder: string): Promise<Map<string, string>> {
  return await bundle({
    input: { index: join(folder, 'dist/index.js') },
    ours,
    isClient: isClient(folder),
    hasApi: apisOf(folder),
    output: {
      format: 'cjs',
      entryFileNames: '[name].cjs',
      codeSplitting: false,
      dynamicImportInCjs: false,
      exports: 'named',
      banner: nodeCheck(folder),
    },
  })
}

async function bundleProgram(folder: string): Promise<void> {
  const threads = libraries.map((library) => threadEntriesOf(library))
  const check = nodeCheck(folder)
  const files = await bundle({
    input: {
      main: join(folder, 'dist/main.js'),
      index: join(folder, 'dist/index.js'),
      // As an entry, the producer gets chunks with only its own modules. An application's bundler drops the other chunks.
      producer,
      [OTHER_APIS]: OTHER_APIS,
      ...Object.assign({}, ...threads),
    },
    ours,
    hasApi: isProducerApi,
    output: { banner: ({ name, isEntry }) => (isEntry && name === 'index' ? check : '') },
    regroup: startChunks,
  })
  for (const [name, code] of files)
    if (name.startsWith(START_CHUNK)) files.set(name, withRequiredBuiltins(code, check))
  const pages = await Promise.all(libraries.map(bundlePage))
  writes.push(() => replaceModules(folder, new Map([files, ...pages].flatMap((some) => [...some]))))
}

/** One module, with our other packages in it. */
async function bundleAlone(folder: string): Promise<void> {
  const input = { index: join(folder, 'dist/index.js') }
  const files = await bundle({
    input,
    ours,
    isClient: isClient(folder),
    hasApi: apisOf(folder),
    output: { banner: nodeCheck(folder) },
  })
  writes.push(() => {
    replaceModules(folder, files)
    declareImports(folder, files)
  })
}

async function bundlePart(folder: string): Promise<void> {
  const prefix = join(folder, 'dist/')
  const entries = [...exportsOf(folder).values()].map((file) => [
    withSlashes(file.slice(prefix.length, -'.js'.length)),
    file,
  ])
  const files = await bundle({
    input: { ...Object.fromEntries(entries), ...threadEntriesOf(folder) },
    ours: unpublished,
  })
  const page = await bundlePage(folder)
  writes.push(() => {
    replaceModules(folder, new Map([...files, ...page]))
    declareImports(folder, files)
  })
}

/** What a package needs beside its modules for `import` to be installed and used alone. */
async function completeAlone(folder: string): Promise<void> {
  const { replaceTypes, rollUpTypes } = await import('./bundling/types.ts')
  const required = await commonJs(folder)
  const types = await rollUpTypes(join(folder, 'dist/index.js'), ours, { isClient: isClient(folder) })
  writes.push(() => {
    for (const [name, text] of required) writeFileSync(join(folder, 'dist', name), text)
    replaceTypes(folder, types)
    withoutBundled(folder, [...libraries, ...librariesOf(folder)], basename(folder) !== 'feed')
  })
}

await bundleProgram(folderOf('cli'))
if (only !== '--program') {
  const alone = ALONE.map(folderOf)
  for (const folder of libraries) await (alone.includes(folder) ? bundleAlone(folder) : bundlePart(folder))
  const others = ['testkit', 'nestjs', 'feed'].map(folderOf)
  for (const folder of others) await bundleAlone(folder)
  const { bundleKafkajs } = await import('./bundling/kafkajs.ts')
  writes.push(await bundleKafkajs(folderOf('kafkajs')))
  for (const folder of [folderOf('cli'), ...others, ...alone]) await completeAlone(folder)
}
for (const write of writes) write()

/** Native code is found beside the modules that ask for it: see `bundled-addon.ts` of base. Only brokers send files. */
const native = join(import.meta.dirname, '../packages/base/native')
for (const name of only === '--program'
  ? ['cli']
  : ['cli', 'base', 'postgres', 'testkit', 'kafkajs', 'nestjs', ...CLIENTS])
  for (const file of globSync(name === 'cli' || name === 'base' ? '*.node' : 'crc32c-*.node', {
    cwd: native,
  }))
    copyFileSync(join(native, file), join(folderOf(name), 'dist', file))
