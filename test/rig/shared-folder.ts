/**
 * Builds and downloads that test files share while they run side by side.
 *
 * Invariant: a folder that is up to date is never written, because another test may be running what is in it.
 */
import { createHash } from 'node:crypto'
import { existsSync, globSync, mkdirSync, readFileSync, readlinkSync } from 'node:fs'
import { rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { TEST_MS } from './time-limits.ts'

const RETRY_MS = 100
/** Everything that bundles and tarballs are made from. */
const INPUTS = [
  'packages/*/{src,native}/**',
  'packages/*/{package.json,tsconfig.json,README.md}',
  'scripts/{bundle,stage,pack}{,.ts}',
  'scripts/bundling/**',
  '{LICENSE,package.json,pnpm-lock.yaml,pnpm-workspace.yaml,tsconfig.base.json}',
]

/** Runs `work` while no other process works on `path`. Blocks the thread until then. */
export function exclusively<T>(path: string, work: () => T): T {
  const lock = `${path}.lock`
  mkdirSync(dirname(lock), { recursive: true })
  const deadlineMs = performance.now() + TEST_MS
  while (!tryLock(lock)) {
    if (performance.now() > deadlineMs)
      throw new Error(`process ${ownerOf(lock)} still holds ${lock}; if it is no test, delete that file`)
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_MS)
  }
  try {
    return work()
  } finally {
    rmSync(lock)
  }
}

/** Lets `build` make the folder anew, unless it was already made from the sources that `checkout` has now. */
export function buildOnce(folder: string, checkout: string, build: () => void): void {
  exclusively(folder, () => {
    const stamp = `${folder}.sources`
    const hash = sourceHash(checkout)
    if (existsSync(folder) && existsSync(stamp) && readFileSync(stamp, 'utf8') === hash) return
    for (const path of [stamp, folder]) rmSync(path, { recursive: true, force: true })
    build()
    writeFileSync(stamp, hash)
  })
}

export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return true
  } catch {
    // There is no such process any more, which is the answer.
    return false
  }
}

/** A lock is a symbolic link to its owner's pid, because that is created in one step with its content. */
function tryLock(lock: string): boolean {
  try {
    symlinkSync(String(process.pid), lock)
    return true
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
  }
  // Several processes may find the abandoned lock. Only the first may remove it: the next would remove a new one.
  if (isAbandoned(lock)) exclusively(lock, () => isAbandoned(lock) && rmSync(lock))
  return false
}

function isAbandoned(lock: string): boolean {
  const owner = ownerOf(lock)
  // An owner may release its lock and end between the two looks.
  return owner !== null && !isAlive(owner) && ownerOf(lock) === owner
}

function ownerOf(lock: string): number | null {
  try {
    return Number(readlinkSync(lock))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
    return null
  }
}

function sourceHash(checkout: string): string {
  const hash = createHash('sha256')
  for (const file of globSync(INPUTS, { cwd: checkout }).sort()) {
    const path = join(checkout, file)
    const stats = statSync(path)
    if (stats.isFile()) hash.update(`${file} ${stats.size}\n`).update(readFileSync(path))
  }
  return hash.digest('hex')
}
