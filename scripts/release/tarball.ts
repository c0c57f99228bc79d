/** What a release needs to know about a packed package. */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import type { Manifest } from '../bundling/packages.ts'

export interface Tarball {
  readonly path: string
  readonly name: string
  readonly version: string
  /** The names of all packages that are installed with it. */
  readonly dependencies: readonly string[]
  /** The file's hash, in the form of a registry's `dist.integrity`. */
  readonly integrity: string
}

export function readTarball(path: string): Tarball {
  const text = execFileSync('tar', ['-xzOf', path, 'package/package.json'], { encoding: 'utf8' })
  const { name, version, dependencies, optionalDependencies, peerDependencies } = JSON.parse(text) as Manifest
  return {
    path,
    name,
    version,
    dependencies: Object.keys({ ...dependencies, ...optionalDependencies, ...peerDependencies }),
    integrity: `sha512-${createHash('sha512').update(readFileSync(path)).digest('base64')}`,
  }
}
