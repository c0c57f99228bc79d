/** A git repository for tests that clone Millrace, or install it from git. */
import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { root } from './broker-process.ts'

/** Creates a repository with one commit: this checkout's files, including uncommitted changes. @returns `repository` */
export function commitWorkingTree(repository: string): string {
  const git = (...args: string[]): string =>
    execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@localhost', ...args], {
      cwd: repository,
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'ignore'],
    })
  mkdirSync(repository)
  git('init', '--quiet')
  // The repository is short-lived, and never crosses a network.
  git('config', 'core.compression', '0')
  const files = git(
    '-C',
    root,
    'ls-files',
    '-z',
    '--cached',
    '--others',
    '--exclude-standard',
    '--deduplicate',
  )
  for (const file of files.split('\0').filter((name) => name !== ''))
    cpSync(join(root, file), join(repository, file), { recursive: true })
  git('add', '--all')
  git('commit', '--quiet', '--message', 'all')
  // Otherwise git would pack the objects anew for each clone, and package managers clone several times.
  git('repack', '--quiet', '-a', '-d', '--window=0')
  return repository
}
