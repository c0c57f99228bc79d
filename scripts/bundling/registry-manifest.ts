/** What a package's manifest needs in a registry, but not in a tarball that is installed from a file. */
import semver from 'semver'
import type { Manifest } from './packages.ts'

interface Origin {
  /** The release's version. */
  readonly release: string
  /** The package's directory, from the repository's root. */
  readonly directory: string
  /** The repository's web address. A registry accepts provenance only from the repository that the manifest names. */
  readonly repository: string | undefined
}

export function registryManifest(manifest: Manifest, { release, directory, repository }: Origin): object {
  const version =
    manifest.name === '@millrace/kafkajs' ? kafkajsVersion(manifest.version, release) : manifest.version
  if (repository === undefined) return { ...manifest, version }
  const url = `git+${repository.replace(/(\.git)?\/?$/, '')}.git`
  return { ...manifest, version, repository: { type: 'git', url, directory } }
}

/**
 * The replacement for kafkajs must satisfy peer dependencies such as `^2.2.4`, but a registry accepts each version only
 * once. So the patch number holds our release, with three digits for each part: 0.6.1 becomes 2.2.6001.
 */
function kafkajsVersion(replaced: string, release: string): string {
  const { major, minor, patch, prerelease } = new semver.SemVer(release)
  const suffix = prerelease.length === 0 ? '' : `-${prerelease.join('.')}`
  return `${semver.major(replaced)}.${semver.minor(replaced)}.${major * 1e6 + minor * 1e3 + patch}${suffix}`
}
