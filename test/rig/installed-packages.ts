/** Packages of this checkout as npm would publish them, installed as users install them. */
import { execFile, execFileSync } from 'node:child_process'
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { root } from './broker-process.ts'
import { buildOnce } from './shared-folder.ts'

export const run = promisify(execFile)
export const bin = (name: string): string => join(root, 'node_modules/.bin', name)

export const npmEnv = {
  ...process.env,
  // Package managers find the Node of this repository first: the system's may be older than what we need.
  PATH: `${join(process.execPath, '..')}:${process.env['PATH']}`,
  // No test reads the answers to these requests.
  npm_config_audit: 'false',
  npm_config_update_notifier: 'false',
  npm_config_fund: 'false',
}

const MANAGERS = {
  npm: ['npm', 'install'],
  pnpm: ['npx', '-y', 'pnpm@12.21.0', 'add'],
} as const

type Manager = keyof typeof MANAGERS

/**
 * Packs if the sources have changed. All tests share the tarballs, and only read them.
 * @param checkout default: this one
 * @returns path of each tarball by the name of its package
 */
export function pack(checkout: string = root): Map<string, string> {
  const folder = join(checkout, '.cache/tarballs')
  buildOnce(folder, checkout, () => {
    const work = mkdtempSync(join(tmpdir(), 'millrace-pack-'))
    try {
      // Through a symbolic link, which must make no difference.
      symlinkSync(checkout, join(work, 'checkout'))
      execFileSync(join(work, 'checkout/scripts/pack'), [folder], { stdio: 'pipe' })
    } finally {
      rmSync(work, { recursive: true })
    }
  })
  return new Map(readdirSync(folder).map((file) => [packageOf(file), join(folder, file)]))
}

/** millrace-base-0.1.0.tgz → @millrace/base */
function packageOf(tarball: string): string {
  const name = tarball.replace(/-\d+\.\d+\.\d+(-.+)?\.tgz$/, '')
  return name === 'millrace' ? name : name.replace('millrace-', '@millrace/')
}

/** With these flags, pnpm lays out `node_modules` as npm does, in a fraction of the CPU time. For tests that are not about npm. */
export const LIKE_NPM = ['--config.node-linker=hoisted', '--prefer-offline', '--ignore-scripts']

/** Adds packages to the project in `folder`, and installs its other dependencies. @param what tarballs or URLs, and flags */
export async function add(folder: string, manager: Manager, what: readonly string[]): Promise<void> {
  const [command, ...args] = MANAGERS[manager]
  await run(command, [...args, ...what], { cwd: folder, env: npmEnv })
}

/** Creates a project that has the sources of applications, and no dependencies. */
export function createApplication(folder: string): void {
  mkdirSync(folder, { recursive: true })
  cpSync(join(root, 'test/integration/packed-app'), folder, { recursive: true })
  writeFileSync(join(folder, 'package.json'), '{ "type": "module", "private": true }')
}

/**
 * Runs one command in a folder that has nothing but the sources of applications.
 * @param what tarballs or URLs, and flags
 * @returns what stands in the application's package.json afterwards
 */
export async function install(
  folder: string,
  manager: Manager,
  what: readonly string[],
): Promise<Readonly<Record<string, string>>> {
  createApplication(folder)
  await add(folder, manager, what)
  const manifest = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as {
    dependencies: Record<string, string>
  }
  return manifest.dependencies
}

/** Compiles an application as strictly as its author may, the packages' declarations included. */
export async function compile(folder: string, file: string): Promise<void> {
  const compilerOptions = {
    target: 'es2024',
    lib: ['es2024', 'esnext.disposable'],
    module: 'nodenext',
    strict: true,
    skipLibCheck: false,
    types: ['node'],
    typeRoots: [join(root, 'node_modules/@types')],
  }
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions, files: [file] }))
  await run(bin('tsc'), ['-p', '.'], { cwd: folder }).catch((error: { stdout: string }) => {
    throw new Error(error.stdout)
  })
}
