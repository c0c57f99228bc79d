/** Compiles the TypeScript of a manual against the declarations in a set of tarballs. */
import { execFileSync } from 'node:child_process'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { parsed } from '../../scripts/bundling/members.ts'
import { root } from '../rig/broker-process.ts'
import { tsc } from '../rig/tsc.ts'
import { type Sample, samplesOf } from './samples.ts'

export interface CompileError {
  /** As `PAGE:LINE`. */
  readonly place: string
  readonly message: string
}

const compilerOptions = {
  target: 'es2024',
  lib: ['es2024', 'esnext.disposable'],
  module: 'nodenext',
  types: ['node'],
  // packed.test.ts checks the declarations themselves.
  skipLibCheck: true,
  noEmit: true,
}

export function checkManual(
  checkout: string,
  tarballs: ReadonlyMap<string, string>,
): { samples: Sample[]; errors: CompileError[] } {
  // Inside the repository, so that the samples find its other libraries, such as zod.
  const folder = mkdtempSync(join(root, '.cache/manual-'))
  try {
    const exports = new Map(Array.from(tarballs, ([name, tarball]) => [name, unpack(folder, name, tarball)]))
    symlinkSync(join(root, 'packages/nestjs/node_modules/@nestjs'), join(folder, 'node_modules/@nestjs'))
    writeFileSync(join(folder, 'package.json'), '{ "type": "module" }')
    copyFileSync(join(import.meta.dirname, 'application.ts'), join(folder, 'application.ts'))
    const samples = samplesOf(checkout, exports, exportsOf(join(folder, 'application.ts')))
    for (const { file, code } of samples) writeFileSync(join(folder, file), code)
    return { samples, errors: [true, false].flatMap((strict) => compile(folder, samples, strict)) }
  } finally {
    rmSync(folder, { recursive: true })
  }
}

/** @returns the names that the package exports */
function unpack(folder: string, name: string, tarball: string): string[] {
  const installed = join(folder, 'node_modules', name)
  mkdirSync(installed, { recursive: true })
  execFileSync('tar', ['-xzf', tarball, '-C', installed, '--strip-components=1', '--exclude=*js'])
  const types = ['dist/index.d.cts', 'dist/index.d.ts'].map((file) => join(installed, file)).find(existsSync)
  return types === undefined ? [] : exportsOf(types)
}

function exportsOf(file: string): string[] {
  const { staticExports } = parsed(file, readFileSync(file, 'utf8')).module
  return staticExports.flatMap(({ entries }) => entries.flatMap(({ exportName }) => exportName.name ?? []))
}

function compile(folder: string, samples: readonly Sample[], strict: boolean): CompileError[] {
  const pages = new Map(samples.map(({ file, page }) => [file, page]))
  const files = [...pages.keys()]
  const options = { ...compilerOptions, strict, noUncheckedIndexedAccess: strict }
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions: options, files }))
  const { status, stdout } = tsc(['-p', '.', '--checkers', '1'], folder)
  const errors = Array.from(
    stdout.matchAll(/^(\S+)\((\d+),\d+\): error (.*(?:\n .*)*)/gm),
    ([, file, line, message]) => ({
      place: `${pages.get(file!) ?? file}:${line}`,
      message: strict ? message! : `without strict: ${message}`,
    }),
  )
  if (status !== 0 && errors.length === 0) throw new Error(`tsc has failed: ${stdout}`)
  return errors
}
