/** Finds a module of ours as JavaScript; compiles the sources when that has not been done. */
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

/**
 * @param {string} source such as `packages/cli/src/main.ts`
 * @returns {string} path of the compiled module
 */
export function compiled(source) {
  const [major, minor] = process.versions.node.split('.').map(Number)
  if (major === 22 ? minor < 15 : major < 24) {
    const error = new Error(
      `millrace needs Node 22.15 or a newer 22, or 24.0 or newer; this is ${process.versions.node}`,
    )
    error.stack = error.message
    throw error
  }
  const canStrip = 'stripTypeScriptTypes' in process.getBuiltinModule('node:module')
  const runsSources = canStrip && (major > 24 || (major === 24 && minor >= 11))
  // Each kind of output has its own directory, because several runtimes may use one installation.
  const directory = runsSources ? 'compiled' : 'compiled-es2024'
  const module = new URL(`./${directory}/${source.replace(/\.ts$/, '.js')}`, import.meta.url)
  // In a process of its own, because Node warns in this one that stripping types is new.
  if (!existsSync(module))
    execFileSync(
      process.execPath,
      ['--no-warnings', fileURLToPath(new URL('compile.js', import.meta.url)), directory],
      {
        stdio: ['ignore', 'ignore', 'inherit'],
      },
    )
  return fileURLToPath(module)
}
