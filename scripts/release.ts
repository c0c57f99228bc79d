/**
 * Builds the packages of the tagged commit, and publishes them to an npm registry. After a failure, run it again with the
 * same options: it skips what the registry already has.
 *
 *   pnpm release --dry-run              checks, builds, and prints what it would publish
 *   pnpm release                        publishes to npm's configured registry
 *   pnpm release --registry URL         publishes to this registry, whatever npm's configuration says
 *   pnpm release --repository URL       the source repository's web address, for the manifests; GitHub Actions supplies it
 *   pnpm release --trusted-publishing   authenticates as the GitHub Actions job, by OIDC
 *   pnpm release --provenance           with npm's provenance statements, which only a CI service can sign
 */
import { spawnSync } from 'node:child_process'
import { globSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { VERSION } from '../packages/base/src/version.ts'
import { refuseArguments, scriptArguments } from '../test/rig/script-arguments.ts'
import { checkoutProblems, readCheckout } from './release/checkout.ts'
import { configuredRegistry, NpmRegistry } from './release/npm-registry.ts'
import { publishTarballs } from './release/publish-tarballs.ts'
import { ReleaseError } from './release/release-error.ts'
import { readTarball, type Tarball } from './release/tarball.ts'

const { values } = scriptArguments(import.meta.filename, {
  options: {
    'dry-run': { type: 'boolean', default: false },
    registry: { type: 'string' },
    repository: { type: 'string' },
    'trusted-publishing': { type: 'boolean', default: false },
    provenance: { type: 'boolean', default: false },
  },
})
const root = join(import.meta.dirname, '..')
const isDryRun = values['dry-run']
const { GITHUB_SERVER_URL, GITHUB_REPOSITORY } = process.env
const repository =
  values.repository ??
  (GITHUB_SERVER_URL && GITHUB_REPOSITORY ? `${GITHUB_SERVER_URL}/${GITHUB_REPOSITORY}` : undefined)

for (const [option, url] of Object.entries({ registry: values.registry, repository }))
  if (url !== undefined && !(URL.canParse(url) && /^https?:\/\/[^/@]+(\/|$)/.test(url)))
    refuseArguments(import.meta.filename, `--${option} takes an http or https URL without credentials`)
if (values.provenance && repository === undefined)
  refuseArguments(import.meta.filename, '--provenance needs --repository')

function build(): Tarball[] {
  // The compiler leaves the output of deleted sources behind, and git does not report changes to its output. Without
  // its state in .cache/tsc, it compiles every package again.
  for (const output of globSync(['packages/*/dist', '.cache/tsc'], { cwd: root }))
    rmSync(join(root, output), { recursive: true })
  const pack = ['scripts/pack.ts', '.cache/release', '--for-registry']
  if (repository !== undefined) pack.push('--repository', repository)
  const { status, stdout } = spawnSync(process.execPath, pack, {
    cwd: root,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  if (status !== 0) throw new ReleaseError('The build failed. Nothing was published.')
  return stdout.trimEnd().split('\n').map(readTarball)
}

function release(): void {
  const registry = new NpmRegistry(values.registry ?? configuredRegistry(), {
    provenance: values.provenance,
    trustedPublishing: values['trusted-publishing'],
  })
  console.log(`${isDryRun ? 'Dry run of release' : 'Release'} ${VERSION} to ${registry.url}`)
  console.log(`Repository in the manifests: ${repository ?? 'none'}`)
  const problems = [...checkoutProblems(VERSION, readCheckout(root)), ...registry.authenticationProblems()]
  for (const problem of problems) console.error(`Problem: ${problem}`)
  // A dry run continues, so that it shows the plan before the commit is tagged.
  if (problems.length === 0 || isDryRun)
    publishTarballs(build(), registry, { version: VERSION, isDryRun, report: console.log })
  if (problems.length > 0)
    throw new ReleaseError('The problems above prevent the release. Nothing was published.')
}

try {
  release()
} catch (error) {
  // The message of an expected failure says what to do, and a stack trace would only hide it.
  if (!(error instanceof ReleaseError)) throw error
  console.error(error.message)
  process.exitCode = 1
}
