/**
 * The bundled command line, as users install it, for tests and benchmarks. The compiler's output has hundreds of modules,
 * and a node that loads them takes more than twice the CPU time to start.
 */
import { execFileSync, type ExecFileSyncOptions, spawnSync } from 'node:child_process'
import { existsSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { refuseArguments } from './script-arguments.ts'
import { buildOnce, exclusively } from './shared-folder.ts'

const root = join(import.meta.dirname, '../..')
const CLONES = join(root, '.cache/baseline')
/** By checkout. compile-first.ts names this checkout's bundle, so that no test file has to hash the sources again. */
const mains = new Map<string, string | undefined>([[root, process.env['INSTALLED_MAIN']]])

/**
 * Compiles and bundles if the sources have changed, which takes seconds.
 * @param commit default: what is in this checkout; of another one a clone is made and kept in `.cache`, which takes a minute
 * @returns path of the script for Node
 */
export function installedMain(commit?: string): string {
  const checkout = commit === undefined ? root : cloneOf(commit)
  const main = mains.get(checkout) ?? install(checkout)
  mains.set(checkout, main)
  return main
}

/** @returns the folder of this checkout, or of another commit's clone, with its packages compiled */
export function compiledCheckout(commit?: string): string {
  const checkout = commit === undefined ? root : cloneOf(commit)
  compile(checkout)
  return checkout
}

function compile(checkout: string): void {
  const tsc = join(checkout, 'node_modules/typescript/bin/tsc')
  // The types of another commit were checked in its time.
  const flags = checkout === root ? [] : ['--noCheck']
  execFileSync(process.execPath, [tsc, '-b', ...flags], { cwd: checkout, stdio: 'inherit' })
}

function install(checkout: string): string {
  // A fixed path, because Node caches compiled code by path.
  const installed = join(checkout, '.cache/installed')
  buildOnce(installed, checkout, () => {
    compile(checkout)
    execFileSync(join(checkout, 'scripts/stage'), [installed, '--program'], {
      cwd: checkout,
      stdio: 'inherit',
    })
    symlinkSync(join(checkout, 'packages/cli/node_modules'), join(installed, 'packages/cli/node_modules'))
  })
  return join(installed, 'packages/cli/dist/main.js')
}

/** Ends the script where this clone lacks the commit. */
export function hashOf(commit: string): string {
  const args = ['rev-parse', '--verify', '--quiet', `${commit}^{commit}`]
  const { status, stdout } = spawnSync('git', args, { cwd: root, encoding: 'utf8' })
  if (status === 0) return stdout.trim()
  return refuseArguments(
    process.argv[1]!,
    `there is no commit ${commit} here; a shallow clone needs git fetch --unshallow`,
  )
}

/** @returns the folder of a commit's clone, with its dependencies installed */
export function cloneOf(commit: string): string {
  const hash = hashOf(commit)
  const clone = join(CLONES, hash)
  exclusively(clone, () => existsSync(join(clone, 'node_modules')) || makeClone(hash, clone))
  return clone
}

function makeClone(hash: string, clone: string): void {
  rmSync(clone, { recursive: true, force: true })
  execFileSync('git', ['clone', '--quiet', '--shared', '--no-checkout', root, clone], { stdio: 'inherit' })
  const options: ExecFileSyncOptions = { cwd: clone, stdio: ['ignore', 'ignore', 'inherit'] }
  execFileSync('git', ['checkout', '--quiet', hash], options)
  const { packageManager } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
    packageManager: string
  }
  execFileSync('npx', ['-y', packageManager, 'install', '--frozen-lockfile'], options)
}
