/**
 * Copies the compiled packages into FOLDER/packages, and bundles them there as they are published.
 *
 *   node scripts/stage.ts FOLDER
 *   node scripts/stage.ts FOLDER --program    only the command line, which takes less time
 */
import { spawnSync } from 'node:child_process'
import { copyFileSync, globSync, mkdirSync, readdirSync, realpathSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { refuseArguments, scriptArguments } from '../test/rig/script-arguments.ts'
import { manifestOf } from './bundling/packages.ts'

const { values, positionals } = scriptArguments(import.meta.filename, {
  options: { program: { type: 'boolean', default: false } },
  allowPositionals: true,
})
if (positionals.length !== 1) refuseArguments(import.meta.filename, 'give one FOLDER')

const root = join(import.meta.dirname, '..')
const sources = join(root, 'packages')
const copies = join(positionals[0]!, 'packages')
/** Source maps refer to sources that are not published. */
const UNUSED = values.program ? /\.(map|tsbuildinfo|d\.ts)$/ : /\.(map|tsbuildinfo)$/

function copyCompiled(from: string, to: string): void {
  mkdirSync(to, { recursive: true })
  for (const entry of readdirSync(from, { withFileTypes: true })) {
    const copy = entry.isDirectory() ? copyCompiled : copyFileSync
    if (!UNUSED.test(entry.name)) copy(join(from, entry.name), join(to, entry.name))
  }
}

mkdirSync(copies, { recursive: true })
if (realpathSync.native(copies) === realpathSync.native(sources))
  refuseArguments(
    import.meta.filename,
    'FOLDER must not be the repository, because FOLDER/packages is replaced',
  )
rmSync(copies, { recursive: true })
for (const name of globSync('*/package.json', { cwd: sources }).map(dirname)) {
  const [from, to] = [join(sources, name), join(copies, name)]
  if (manifestOf(from).private === true) continue
  copyCompiled(join(from, 'dist'), join(to, 'dist'))
  for (const file of ['package.json', 'README.md']) copyFileSync(join(from, file), join(to, file))
  copyFileSync(join(root, 'LICENSE'), join(to, 'LICENSE'))
}

const bundle = [join(root, 'scripts/bundle.ts'), copies, ...(values.program ? ['--program'] : [])]
process.exitCode = spawnSync(process.execPath, bundle, { stdio: 'inherit' }).status ?? 1
