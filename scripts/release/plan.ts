/** Decides the order and the dist-tag of a release. It reads neither files nor the registry. */
import semver from 'semver'
import { ReleaseError } from './release-error.ts'
import type { Tarball } from './tarball.ts'

export const MAIN_PACKAGE = 'millrace'
export const SCOPE = '@millrace'

/**
 * Every package follows its dependencies, so that all that is published can be installed, even after a failure. The main
 * package is last: once the registry has it, the release is complete.
 */
export function inDependencyOrder<T extends Pick<Tarball, 'name' | 'dependencies'>>(
  packages: readonly T[],
): T[] {
  const byName = new Map(packages.map((each) => [each.name, each]))
  const ordered = new Set<T>()
  const visit = (name: string, dependents: readonly string[]): void => {
    const found = byName.get(name)
    if (found === undefined) {
      if (name !== MAIN_PACKAGE && !name.startsWith(`${SCOPE}/`)) return
      throw new ReleaseError(`${dependents.at(-1)} depends on ${name}, which is not part of the release.`)
    }
    if (dependents.includes(name))
      throw new ReleaseError(`The dependencies have a cycle: ${[...dependents, name].join(' → ')}.`)
    if (ordered.has(found)) return
    for (const dependency of found.dependencies) visit(dependency, [...dependents, name])
    ordered.add(found)
  }
  const names = [...byName.keys()].toSorted((a, b) => Number(a === MAIN_PACKAGE) - Number(b === MAIN_PACKAGE))
  for (const name of names) visit(name, [])
  return [...ordered]
}

/**
 * A pre-release gets `next`, and any other version `latest`. Neither tag moves back, so a fix for an older minor version
 * gets a tag of its own, such as `latest-0.5`.
 *
 * @param current for some packages, the version that each dist-tag has in the registry
 */
export function distTagOf(version: string, ...current: Readonly<Record<string, string>>[]): string {
  const tag = semver.prerelease(version) === null ? 'latest' : 'next'
  if (current.every((tags) => semver.gte(version, tags[tag] ?? version))) return tag
  return `${tag}-${semver.major(version)}.${semver.minor(version)}`
}
