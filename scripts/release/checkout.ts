/** Decides whether a checkout is exactly the release that its version names. */
import { execFileSync } from 'node:child_process'
import { globSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import semver from 'semver'
import { manifestOf } from '../bundling/packages.ts'

export interface Checkout {
  /** The lines of `git status --porcelain`. */
  readonly changes: readonly string[]
  /** The tags of the current commit. */
  readonly tags: readonly string[]
  readonly changelog: string
  /** The version in each manifest that has the release's number, by its path. */
  readonly versions: Readonly<Record<string, string>>
}

export function readCheckout(root: string): Checkout {
  const git = (...args: string[]): string[] =>
    execFileSync('git', args, { cwd: root, encoding: 'utf8' }).split('\n').filter(Boolean)
  // The package kafkajs has the number of the library that it replaces.
  const manifests = globSync(['package.json', 'packages/!(kafkajs)/package.json'], { cwd: root })
  return {
    changes: git('status', '--porcelain', '--untracked-files=normal'),
    tags: git('tag', '--points-at', 'HEAD'),
    changelog: readFileSync(join(root, 'CHANGELOG.md'), 'utf8'),
    versions: Object.fromEntries(
      manifests.map((path) => [path, manifestOf(join(root, dirname(path))).version]),
    ),
  }
}

/** @returns a sentence for each reason not to release the checkout as `version` */
export function checkoutProblems(
  version: string,
  { changes, tags, changelog, versions }: Checkout,
): string[] {
  const problems: string[] = []
  // npm would drop a leading "v" and build metadata, and so publish another number.
  if (semver.valid(version) !== version)
    problems.push(`${version} is not a version such as 1.2.3 or 1.2.3-rc.1.`)
  if (changes.length > 0)
    problems.push(`The working tree has uncommitted changes:\n  ${changes.join('\n  ')}`)

  const newest = /^## (\S+)/m.exec(changelog)?.[1] ?? 'missing'
  if (newest !== version) problems.push(`The newest section of CHANGELOG.md is ${newest}, not ${version}.`)
  for (const [path, stated] of Object.entries(versions))
    if (stated !== version) problems.push(`The version in ${path} is ${stated}, not ${version}.`)

  if (!tags.includes(`v${version}`)) problems.push(`The current commit does not have the tag v${version}.`)
  for (const tag of tags)
    if (/^v\d/.test(tag) && tag !== `v${version}`)
      problems.push(`The current commit has the tag ${tag}, but its version is ${version}.`)
  return problems
}
