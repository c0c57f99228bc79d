/** Applications that get Millrace by the commands of docs/start/install.md, and the README's program in them. */
import { readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import workspace from '../../package.json' with { type: 'json' }
import { root } from '../rig/broker-process.ts'
import { commitWorkingTree } from '../rig/commit-working-tree.ts'
import { compile, createApplication, npmEnv, pack, run } from '../rig/installed-packages.ts'

export const SOURCES = ['a clone', 'git'] as const
type Source = (typeof SOURCES)[number]

export interface Installer {
  readonly name: string
  /** The command that stands for the page's `npm install`. */
  readonly add: string
  readonly env: NodeJS.ProcessEnv
}

export const PNPM: Installer = { name: 'pnpm', add: `npx -y ${workspace.packageManager} add`, env: npmEnv }

const read = (path: string): string => readFileSync(join(root, path), 'utf8')
export const README_PROGRAM = /^```ts\n(.*?)^```$/ms.exec(read('README.md'))![1]!

/** Checks the program's types, and runs its source. @returns what it prints */
export async function runProgram(cwd: string, program: string): Promise<string> {
  writeFileSync(join(cwd, 'program.mts'), program)
  await compile(cwd, 'program.mts')
  return (await run(process.execPath, ['program.mts'], { cwd })).stdout
}

export class InstallationPage {
  readonly #work: string
  readonly #applications = new Map<string, Promise<string>>()
  #repository: string | undefined

  /** @param work the directory in which it makes its own */
  constructor(work: string) {
    this.#work = work
  }

  /** @returns the section's commands that begin with `program`, for this checkout */
  commands(from: Source, program: 'npm' | 'npx'): string[] {
    const section = read('docs/start/install.md')
      .split(/^## /m)
      .find((text) => text.startsWith(`From ${from}\n`))!
    const [placeholder, path] =
      from === 'git'
        ? ['CLONE', (this.#repository ??= commitWorkingTree(join(this.#work, 'clone')))]
        : ['CLONE/.pack', dirname(pack().get('millrace')!)]
    return section
      .match(new RegExp(`^${program} [^#\n]+`, 'gm'))!
      .map((command) => command.trim().replace(placeholder, path))
  }

  /** Installs once for all tests. @returns the application's directory */
  application({ name, add, env }: Installer, from: Source): Promise<string> {
    const cwd = join(this.#work, `${name} from ${from}`)
    const create = async (): Promise<string> => {
      createApplication(cwd)
      for (const command of this.commands(from, 'npm'))
        await run('sh', ['-c', command.replace('npm install', `${add} --prefer-offline`)], { cwd, env })
      return cwd
    }
    if (!this.#applications.has(cwd)) this.#applications.set(cwd, create())
    return this.#applications.get(cwd)!
  }
}
