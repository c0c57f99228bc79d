/** Programs that Debian lacks, from conda-forge. Each is installed once, into .cache. */
import { execFileSync } from 'node:child_process'
import { existsSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { exclusively } from './shared-folder.ts'
import { onPath } from './tool.ts'

/**
 * The program on PATH, or else that of the package.
 * @param file the program's name in the package, if that name may mean another program on PATH
 * @throws if neither can be had
 */
export function condaProgram(program: string, packageName: string, version: string, file = program): string {
  const own = onPath(program)
  if (own !== null) return own
  const cache = join(import.meta.dirname, `../../.cache/${program}-${version}`)
  exclusively(cache, () => {
    if (existsSync(cache)) return
    if (onPath('micromamba') === null) throw new Error(`this test needs ${program} or micromamba on PATH`)
    const unfinished = `${cache}.new`
    rmSync(unfinished, { recursive: true, force: true })
    const source = ['--override-channels', '--channel', 'conda-forge', `${packageName}=${version}`]
    execFileSync('micromamba', ['create', '--yes', '--quiet', '--prefix', unfinished, ...source])
    renameSync(unfinished, cache)
  })
  return join(cache, 'bin', file)
}
