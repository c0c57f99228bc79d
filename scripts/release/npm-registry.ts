/**
 * One npm registry, reached through the npm command, which owns credentials, proxies, one-time passwords and provenance.
 *
 * Invariant: every command names this registry, so npm's configuration can't send a package elsewhere.
 */
import { execFileSync, spawnSync } from 'node:child_process'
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

export function configuredRegistry(): string {
  return execFileSync('npm', ['config', 'get', 'registry'], { encoding: 'utf8' }).trim()
}

export class NpmRegistry {
  readonly url: string
  readonly #flags: readonly string[]
  readonly #provenance: boolean

  constructor(url: string, { provenance }: { readonly provenance: boolean }) {
    // npm finds the token of a registry with a path only if the URL ends in a slash.
    this.url = url.replace(/\/?$/, '/')
    // A scope's registry in an npmrc takes precedence over --registry.
    this.#flags = [`--registry=${this.url}`, `--${SCOPE}:registry=${this.url}`]
    this.#provenance = provenance
  }

  /** @returns a sentence if the registry does not know who we are */
  authenticationProblems(): string[] {
    const { failure } = this.#query('whoami')
    if (failure === undefined) return []
    const isRejected = ['ENEEDAUTH', 'E401', 'E403'].includes(failure.code ?? '')
    const remedy = isRejected ? `\n  Run: npm login --registry ${this.url}` : ''
    return [`Authentication at ${this.url} failed: ${failure.summary}${remedy}`]
  }

  /** @param spec a name, or name@version. @returns undefined if the registry does not have it */
  view(spec: string): Published | undefined {
    const { value, failure } = this.#query('view', spec)
    if (failure === undefined || failure.code === 'E404') return value as Published | undefined
    throw new ReleaseError(`Looking up ${spec} at ${this.url} failed: ${failure.summary}`)
  }

  /** npm has the terminal, to ask for a one-time password and to explain a failure. @returns whether it succeeded */
  publish({ path }: Tarball, distTag: string): boolean {
    const options = [`--tag=${distTag}`, '--access=public', `--provenance=${this.#provenance}`]
    // With `dry-run` in its configuration, npm would report success and publish nothing.
    const args = ['publish', path, ...options, '--dry-run=false', '--loglevel=warn', ...this.#flags]
    return spawnSync('npm', args, { stdio: 'inherit' }).status === 0
  }

  #query(...args: string[]): { readonly value?: unknown; readonly failure?: NpmFailure } {
    const { status, stdout, stderr, error } = spawnSync('npm', [...args, '--json', ...this.#flags], {
      encoding: 'utf8',
    })
    if (error !== undefined) throw error
    // npm prints nothing for a package that has no `latest` tag.
    const value: unknown = stdout.trim() === '' ? undefined : JSON.parse(stdout)
    if (status === 0) return { value }
    return { failure: (value as { error?: NpmFailure } | undefined)?.error ?? { summary: stderr.trim() } }
  }
}
