/**
 * Strips the types off all sources, into the directory that the argument names, with the same folders as `packages`.
 * Imports of our packages become relative ones, because no package manager has linked them. The output appears
 * atomically, so several processes can compile at the same time.
 */
import {
  copyFileSync,
  existsSync,
  globSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join, relative, sep } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'

const RETRY_MS = 100
const RETRIES_MAX = 600

const root = fileURLToPath(new URL('../..', import.meta.url))
const directory = process.argv[2]
const target = join(import.meta.dirname, directory)
const unfinished = `${target}-${process.pid}`

/** Source by the specifier that imports it. */
const entries = new Map(
  globSync('packages/*/package.json', { cwd: root }).flatMap((path) => {
    const { name, exports = {} } = JSON.parse(readFileSync(join(root, path), 'utf8'))
    return Object.entries(exports)
      .filter(([, entry]) => entry.source !== undefined)
      .map(([subpath, { source }]) => [name + subpath.slice(1), join(dirname(path), source)])
  }),
)
entries.set('msgpackr/index-no-eval', '../msgpackr.js')

/** @param {string} path @param {string} specifier */
function compiledSpecifier(path, specifier) {
  const entry = entries.get(specifier)
  const target =
    entry === undefined
      ? specifier
      : `./${relative(join(unfinished, dirname(path)), join(unfinished, entry)).replaceAll(sep, '/')}`
  return target.startsWith('.') ? target.replace(/\.ts$/, '.js') : target
}

/** Windows can't rename a directory while a file in it is open, and virus scanners open every new file. */
async function publish() {
  for (let retries = 0; !existsSync(target); retries++) {
    try {
      renameSync(unfinished, target)
    } catch (error) {
      if (!['EPERM', 'EACCES', 'EBUSY'].includes(error.code) || retries === RETRIES_MAX) throw error
      await delay(RETRY_MS)
    }
  }
}

/** @returns {Promise<(path: string, source: string) => string>} */
async function compiler() {
  const { stripTypeScriptTypes } = process.getBuiltinModule('node:module')
  if (directory === 'compiled') return (_path, source) => stripTypeScriptTypes(source)
  // Node 22 can't parse `using`, and Bun has no `stripTypeScriptTypes`.
  const [{ build }, { transformSync }] = await Promise.all([import('rolldown'), import('rolldown/utils')])
  const helper = '@oxc-project/runtime/helpers/usingCtx'
  entries.set(helper, 'using.js')
  await build({ input: helper, output: { file: join(unfinished, 'using.js') } })
  const options = { target: 'es2024', tsconfig: false, typescript: { onlyRemoveTypeImports: true } }
  return (path, source) => {
    const { code, errors } = transformSync(path, source, options)
    if (errors.length > 0) throw errors[0]
    return code.replace(helper, compiledSpecifier(path, helper))
  }
}

try {
  const compile = await compiler()
  for (const path of globSync('packages/*/src/**/*.ts', { cwd: root })) {
    const source = readFileSync(join(root, path), 'utf8')
    const file = join(unfinished, path.replace(/\.ts$/, '.js'))
    mkdirSync(dirname(file), { recursive: true })
    const imports = /\b(from|import)(\s*\(?\s*)'([^'\n]+)'/g
    writeFileSync(
      file,
      compile(
        path,
        source.replace(
          imports,
          (_, word, space, name) => `${word}${space}'${compiledSpecifier(path, name)}'`,
        ),
      ),
    )
  }
  for (const path of globSync('packages/*/{package.json,native/*.node}', { cwd: root })) {
    mkdirSync(dirname(join(unfinished, path)), { recursive: true })
    copyFileSync(join(root, path), join(unfinished, path))
  }
  await publish()
} catch (error) {
  // Another process was faster.
  if (!existsSync(target)) {
    console.error(`millrace can't compile itself in ${root}: ${error.message}`)
    console.error('It was installed from git. Run it once as a user who may write there.')
    process.exitCode = 1
  }
} finally {
  rmSync(unfinished, { recursive: true, force: true, maxRetries: 10 })
}
