import { spawnSync } from 'node:child_process'
import { join } from 'node:path'

const TSC = join(import.meta.dirname, '../../node_modules/typescript/bin/tsc')

/** Runs the repository's compiler, without the shim that needs a shell on Windows. */
export function tsc(args: readonly string[], cwd: string): { status: number | null; stdout: string } {
  const { status, stdout } = spawnSync(process.execPath, [TSC, ...args], { cwd, encoding: 'utf8' })
  return { status, stdout }
}
