/**
 * The bundled command line, as users install it, for benchmarks. The build for tests has hundreds of modules, and
 * loading them would distort the measurements.
 */
import { execFileSync, type ExecFileSyncOptions, spawnSync } from 'node:child_process'
import { existsSync, readFileSync, renameSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { root } from './broker-process.ts'
import { refuseArguments } from './script-arguments.ts'

const mains = new Map<string, string>()

/**
 * Compiles and bundles, once, which takes seconds.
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
  installedMain(commit)
  return commit === undefined ? root : cloneOf(commit)
}

function install(checkout: string): string {
  const options = { cwd: checkout, stdio: 'inherit' } as const
  execFileSync(process.execPath, [join(checkout, 'node_modules/typescript/bin/tsc'), '-b'], options)
  // Build in a separate folder, then move the result to a fixed path: Node caches compiled code by path.
  const stage = join(checkout, `.cache/installed-${process.pid}`)
  const installed = join(checkout, '.cache/installed')
  // Older commits don't know the flag, which only saves time.
  const flags = checkout === root ? ['--program'] : []
  execFileSync(join(checkout, 'scripts/stage'), [stage, ...flags], options)
  symlinkSync(join(checkout, 'packages/cli/node_modules'), join(stage, 'packages/cli/node_modules'))
  rmSync(installed, { recursive: true, force: true })
  renameSync(stage, installed)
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

function cloneOf(commit: string): string {
  const hash = hashOf(commit)
  const clone = join(root, '.cache/baseline', hash)
  if (existsSync(join(clone, 'node_modules'))) return clone
  rmSync(clone, { recursive: true, force: true })
  execFileSync('git', ['clone', '--quiet', '--shared', '--no-checkout', root, clone], { stdio: 'inherit' })
  const options: ExecFileSyncOptions = { cwd: clone, stdio: ['ignore', 'ignore', 'inherit'] }
  execFileSync('git', ['checkout', '--quiet', hash], options)
  const { packageManager } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
    packageManager: string
  }
  execFileSync('npx', ['-y', packageManager, 'install', '--frozen-lockfile'], options)
  return clone
}
