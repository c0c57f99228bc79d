/**
 * Publishes the tarballs that a registry lacks.
 *
 * Invariant: nothing is published until every tarball has been compared with the registry. A published version can't be
 * replaced, so a release must never mix two builds.
 */
import type { NpmRegistry } from './npm-registry.ts'
import { distTagOf, inDependencyOrder, MAIN_PACKAGE } from './plan.ts'
import { ReleaseError } from './release-error.ts'
import type { Tarball } from './tarball.ts'

interface Options {
  readonly version: string
  readonly isDryRun: boolean
  readonly report: (line: string) => void
}

const specOf = ({ name, version }: Tarball): string => `${name}@${version}`

export function publishTarballs(
  tarballs: readonly Tarball[],
  registry: NpmRegistry,
  { version, isDryRun, report }: Options,
): void {
  const ordered = inDependencyOrder(tarballs)
  report(`Comparing ${ordered.length} packages with the registry`)
  const missing = missingOf(ordered, registry)
  // A higher release that failed halfway has moved the first package's dist-tag, but not that of the main package.
  const witnesses = [ordered[0]!.name, MAIN_PACKAGE].map((name) => registry.view(name)?.['dist-tags'] ?? {})
  const distTag = distTagOf(version, ...witnesses)

  for (const tarball of ordered) {
    const action = isDryRun ? 'would publish' : 'to publish'
    report(`  ${(missing.includes(tarball) ? action : 'already published').padEnd(19)}${specOf(tarball)}`)
  }
  const counts = `${missing.length} of ${ordered.length} packages with the dist-tag ${distTag}`
  if (isDryRun) return report(`Would publish ${counts}. Nothing was published.`)

  for (const [done, tarball] of missing.entries())
    if (!registry.publish(tarball, distTag))
      throw new ReleaseError(
        `Publishing ${specOf(tarball)} failed, after ${done} of ${missing.length} packages. ` +
          'Fix the cause, and run the same command again to publish the rest.',
      )
  report(`Published ${counts}. The registry has all of ${version}.`)
}

/** @throws if the registry has one of the versions with other content */
function missingOf(tarballs: readonly Tarball[], registry: NpmRegistry): Tarball[] {
  const missing: Tarball[] = []
  const different: string[] = []
  for (const tarball of tarballs) {
    const published = registry.view(specOf(tarball))
    if (published === undefined) missing.push(tarball)
    else if (published.dist.integrity !== tarball.integrity) different.push(specOf(tarball))
  }
  if (different.length === 0) return missing
  throw new ReleaseError(
    `The registry already has these versions, with other content:\n  ${different.join('\n  ')}\n` +
      'Nothing was published. To finish that release, use its commit and its --repository. Otherwise, release a new version.',
  )
}
