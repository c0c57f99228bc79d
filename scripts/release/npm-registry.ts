/**
 * One npm registry, reached through the npm command, which owns credentials, proxies, one-time passwords, OIDC and provenance.
 *
 * Invariant: every command names this registry, so npm's configuration can't send a package elsewhere.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import semver from 'semver'
import { SCOPE } from './plan.ts'
import { ReleaseError } from './release-error.ts'
import type { Tarball } from './tarball.ts'

/** The fields that we read of `npm view --json`. */
interface Published {
  readonly dist: { readonly integrity?: string }
  readonly 'dist-tags': Readonly<Record<string, string>>
}

interface NpmFailure {
  readonly code?: string
  readonly summary: string
}

interface Options {
  readonly provenance: boolean
  /** Nobody is logged in: `npm publish` exchanges the GitHub Actions job's OIDC token for a token of each package. */
  readonly trustedPublishing: boolean
}

const TRUSTED_PUBLISHING_NPM_MIN = '11.5.1'

export function configuredRegistry(): string {
  return execFileSync('npm', ['config', 'get', 'registry'], { encoding: 'utf8' }).trim()
}

export class NpmRegistry {
  readonly url: string
  readonly #flags: readonly string[]
  readonly #options: Options

  constructor(url: string, options: Options) {
    // npm finds the token of a registry with a path only if the URL ends in a slash.
    this.url = url.replace(/\/?$/, '/')
    // A scope's registry in an npmrc takes precedence over --registry.
    this.#flags = [`--registry=${this.url}`, `--${SCOPE}:registry=${this.url}`]
    this.#options = options
  }

  /** @returns a sentence for each reason why npm can't authenticate */
  authenticationProblems(): string[] {
    if (this.#options.trustedPublishing) return trustedPublishingProblems()
    const { failure } = this.#query('whoami')
    if (failure === undefined) return []
    const isRejected = ['ENEEDAUTH', 'E401', 'E403'].includes(failure.code ?? '')
    const remedy = isRejected ? `\n  Run: npm login --registry ${this.url}` : ''
    return [`Authentication at ${this.url} failed: ${failure.summary}${remedy}`]
  }

  /** @param spec a name, or name@version. @returns undefined if the registry does not have it */
  view(spec: string): Published | undefined {
    const { value, failure } = this.#query('view', spec)
    if (failure !== undefined && failure.code !== 'E404')
      throw new ReleaseError(`Looking up ${spec} at ${this.url} failed: ${failure.summary}`)
    if (value === undefined) return undefined
    // Output that we don't understand must not pass for a package without dist-tags: `latest` could move back.
    const { dist, 'dist-tags': distTags } = value as Partial<Published>
    if (dist === undefined || distTags === undefined)
      throw new ReleaseError(`The output of \`npm view ${spec} --json\` has no dist or no dist-tags.`)
    return { dist, 'dist-tags': distTags }
  }

  /** npm has the terminal, to ask for a one-time password and to explain a failure. @returns whether it succeeded */
  publish({ path }: Tarball, distTag: string): boolean {
    const options = [`--tag=${distTag}`, '--access=public', `--provenance=${this.#options.provenance}`]
    // With `dry-run` in its configuration, npm would report success and publish nothing.
    const args = ['publish', path, ...options, '--dry-run=false', '--loglevel=warn', ...this.#flags]
    return spawnSync('npm', args, { stdio: 'inherit' }).status === 0
  }

  #query(...args: string[]): { readonly value?: unknown; readonly failure?: NpmFailure } {
    const { status, stdout, stderr, error } = spawnSync('npm', [...args, '--json', ...this.#flags], {
      encoding: 'utf8',
    })
    if (error !== undefined) throw error
    // npm prints a single result alone or in an array, and nothing for a package that has no `latest` tag.
    const [value]: unknown[] = stdout.trim() === '' ? [] : [JSON.parse(stdout)].flat()
    if (status === 0) return { value }
    return { failure: (value as { error?: NpmFailure } | undefined)?.error ?? { summary: stderr.trim() } }
  }
}

/** `npm whoami` does not use OIDC. Whether a package trusts the job shows only when it is published. */
function trustedPublishingProblems(): string[] {
  const problems: string[] = []
  if (process.env['ACTIONS_ID_TOKEN_REQUEST_URL'] === undefined)
    problems.push('Trusted publishing needs a GitHub Actions job with the permission id-token: write.')
  const version = execFileSync('npm', ['--version'], { encoding: 'utf8' }).trim()
  if (semver.lt(version, TRUSTED_PUBLISHING_NPM_MIN))
    problems.push(`Trusted publishing needs npm ${TRUSTED_PUBLISHING_NPM_MIN} or newer; this is ${version}.`)
  return problems
}
