/**
 * Gives `@millrace/kafkajs` the shape of the package that it replaces: CommonJS, without an `exports` map. So `require` and
 * `import` get the same classes, instrumentation and mocks can patch them, and deep imports resolve as they did.
 */
import { globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { bundle, nodeCheck } from './code.ts'
import { librariesOf, manifestOf, withoutBundled, workspaceExportsOf } from './packages.ts'
import { rollUpTypes } from './types.ts'

/** Modules inside kafkajs that programs commonly import, and what each exports. */
const DEEP_MODULES = {
  'src/errors.js':
    "Object.fromEntries(Object.entries(kafkajs).filter(([name]) => name.startsWith('KafkaJS')))",
  'src/loggers/index.js': '{ LEVELS: kafkajs.logLevel }',
  'src/producer/partitioners/index.js': 'kafkajs.Partitioners',
  'src/consumer/assignerProtocol.js': 'kafkajs.AssignerProtocol',
}

/**
 * Tracers hook files of kafkajs by their paths, and take the package's name from the folder after the last `node_modules`.
 * pnpm names that folder after the real package, not after its alias, so the hook files get such a folder of their own.
 */
const HOOKS = 'node_modules/kafkajs'

/** Adds the hook files, and a main file that exports their `Kafka` with the rest of the bundle. */
function addHookFiles(files: Map<string, string>, version: string): void {
  const sources = join(import.meta.dirname, 'kafkajs-hooks')
  for (const file of globSync('**/*.cjs', { cwd: sources }))
    files.set(`dist/${HOOKS}/${file.replace(/cjs$/, 'js')}`, readFileSync(join(sources, file), 'utf8'))
  // Tracers read the version here. With a `main`, attw would take the folder for an entry point without types.
  const manifest = { name: '@millrace/kafkajs-hooks', version, private: true, type: 'commonjs' }
  files.set(`dist/${HOOKS}/package.json`, JSON.stringify(manifest, null, 2))
  const names = [...files.get('dist/bundle.js')!.matchAll(/^exports\.(\w+) = /gm)].map(([, name]) => name)
  if (!names.includes('Kafka')) throw new Error('the bundle of kafkajs does not assign its exports as it did')
  // `import` finds only names that are assigned one by one. `Kafka` does not come from the hooks' main file: a tracer that
  // replaces the export of every main file would wrap it twice.
  const valueOf = (name?: string): string =>
    name === 'Kafka' ? `require('./${HOOKS}/src/index.js')` : `bundle.${name}`
  const lines = [
    "const bundle = require('./bundle.js')",
    `require('./${HOOKS}/index.js')`,
    ...names.map((name) => `exports.${name} = ${valueOf(name)}`),
  ]
  files.set('dist/index.js', `${lines.join('\n')}\n`)
}

/** @returns what writes the result, once the other packages have been bundled too */
export async function bundleKafkajs(folder: string): Promise<() => void> {
  const libraries = librariesOf(folder)
  const ours = new Map(libraries.flatMap((library) => [...workspaceExportsOf(library)]))
  const entry = join(folder, 'dist/index.js')
  const files = await bundle({
    input: { bundle: entry },
    ours,
    isClient: true,
    output: {
      format: 'cjs',
      entryFileNames: 'dist/[name].js',
      codeSplitting: false,
      dynamicImportInCjs: false,
      exports: 'named',
      // With this mark, a compiled `import kafkajs from 'kafkajs'` would look for a default export.
      esModule: false,
      banner: nodeCheck(folder),
    },
  })
  addHookFiles(files, manifestOf(folder).version)
  files.set('types/index.d.ts', await rollUpTypes(entry, ours, { isClient: true }))
  for (const [path, value] of Object.entries(DEEP_MODULES)) {
    const main = `${'../'.repeat(path.split('/').length - 1)}dist/index.js`
    files.set(path, `const kafkajs = require('${main}')\nmodule.exports = ${value}\n`)
  }
  withoutBundled(folder, libraries)
  const shape = { type: 'commonjs', main: 'dist/index.js', types: 'types/index.d.ts', exports: undefined }
  const manifest = { ...manifestOf(folder), ...shape, files: ['dist', 'src', 'types', 'README.md'] }
  files.set('package.json', JSON.stringify(manifest, null, 2))
  return () => {
    rmSync(join(folder, 'dist'), { recursive: true })
    for (const [path, text] of files) {
      mkdirSync(dirname(join(folder, path)), { recursive: true })
      writeFileSync(join(folder, path), text)
    }
  }
}
