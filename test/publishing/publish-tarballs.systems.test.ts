/** How a release treats what a registry already has. Tiny packages stand in for ours, which take a minute to build. */
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { NpmRegistry } from '../../scripts/release/npm-registry.ts'
import { publishTarballs } from '../../scripts/release/publish-tarballs.ts'
import { readTarball, type Tarball } from '../../scripts/release/tarball.ts'
import { NPM_11, NPM_12, pathWithNpm } from '../rig/npm-versions.ts'
import { guard, type GuardedRegistry } from './guarded-registry.ts'
import { LocalRegistry } from './local-registry.ts'

const work = mkdtempSync(join(tmpdir(), 'millrace-publish-'))
let local: LocalRegistry
let registry: NpmRegistry

beforeEach(async () => {
  local = await LocalRegistry.start(work)
  registry = new NpmRegistry(local.url, { provenance: false, trustedPublishing: false })
  configureNpm('owner')
})

afterEach(async () => {
  vi.unstubAllEnvs()
  await local[Symbol.asyncDispose]()
})

afterAll(() => rmSync(work, { recursive: true, force: true }))

function configureNpm(user, ...lines: string[]): void {
  for (const [name, value] of Object.entries(local.npmVariables(user, ...lines))) vi.stubEnv(name, value)
}

function tarball(name: string, version: string, description = 'the first build'): Tarball {
  const cwd = mkdtempSync(join(work, 'package-'))
  mkdirSync(join(cwd, 'package'))
  writeFileSync(join(cwd, 'package/package.json'), JSON.stringify({ name, version, description }))
  execFileSync('tar', ['czf', 'package.tgz', 'package/package.json'], { cwd })
  return readTarball(join(cwd, 'package.tgz'))
}

/** @returns the report's last line */
function publish(...tarballs: Tarball[]): string | undefined {
  const lines: string[] = []
  const report = (line: string): number => lines.push(line)
  publishTarballs(tarballs, registry, { version: tarballs[0].version, isDryRun: false, report })
  return lines.at(-1)
}

/** Without provenance, which only Sigstore's public servers can sign. */
function publishAsJob({ url, jobVariables }: GuardedRegistry): void {
  configureNpm('anonymous')
  for (const [name, value] of Object.entries(jobVariables)) vi.stubEnv(name, value)
  registry = new NpmRegistry(url, { provenance: false, trustedPublishing: true })
}

describe.each([NPM_11, NPM_12])('with npm %s', (npm) => {
  beforeEach(() => void vi.stubEnv('PATH', pathWithNpm(npm)))

  it('skips a version with the same content, and publishes nothing if one has other content', async () => {
    const published = tarball('@millrace/base', '1.0.0')
    expect(publish(published)).toContain('Published 1 of 1')
    expect(publish(published)).toContain('Published 0 of 1')

    const others = [
      tarball('@millrace/assignor', '1.0.0'),
      tarball('@millrace/base', '1.0.0', 'another build'),
    ]
    expect(() => publish(...others)).toThrow('with other content:\n  @millrace/base@1.0.0\n')
    expect(await local.packument('@millrace/assignor')).toBeUndefined()
  })

  it('stops at the first package that the registry rejects, and a second run publishes the rest', async () => {
    const tarballs = [tarball('millrace', '1.0.0'), tarball('@millrace/base', '1.0.0')]
    configureNpm('contributor')
    expect(() => publish(...tarballs)).toThrow('Publishing millrace@1.0.0 failed, after 1 of 2 packages')
    configureNpm('owner')
    expect(publish(...tarballs)).toContain('Published 1 of 2')
    expect(await local.packument('millrace')).toBeDefined()
  })

  it('neither a pre-release nor a fix for an older version moves `latest`', async () => {
    for (const version of ['1.1.0', '1.2.0-rc.1', '1.0.1']) publish(tarball('millrace', version))
    expect((await local.packument('millrace'))!['dist-tags']).toEqual({
      latest: '1.1.0',
      next: '1.2.0-rc.1',
      'latest-1.0': '1.0.1',
    })
  })

  it('a fix for an older version leaves `latest` with a release that failed halfway', async () => {
    publish(tarball('@millrace/base', '1.1.0'))
    publish(tarball('@millrace/base', '1.0.1'), tarball('millrace', '1.0.1'))
    expect((await local.packument('@millrace/base'))!['dist-tags']).toEqual({
      latest: '1.1.0',
      'latest-1.0': '1.0.1',
    })
  })

  it("npm's configuration neither redirects a package nor makes the release a dry run", async () => {
    await using other = await LocalRegistry.start(work)
    configureNpm('owner', `@millrace:registry=${other.url}`, 'dry-run=true')
    publish(tarball('@millrace/base', '1.0.0'))
    expect(await local.packument('@millrace/base')).toBeDefined()
    expect(await other.packument('@millrace/base')).toBeUndefined()
  })

  it('a token that the registry does not know is an authentication problem', () => {
    expect(registry.authenticationProblems()).toEqual([])
    configureNpm('anonymous', `${local.url.slice('http:'.length)}:_authToken=expired`)
    expect(registry.authenticationProblems()).toEqual([expect.stringContaining('npm login')])
  })

  it('an unreachable registry is not taken for an empty one', async () => {
    configureNpm('owner', 'fetch-retries=0')
    await local[Symbol.asyncDispose]()
    expect(() => publish(tarball('millrace', '1.0.0'))).toThrow('Looking up millrace@1.0.0')
  })

  it('a trusted publisher needs no token, and resumes once the last package trusts it too', async () => {
    const tarballs = [tarball('millrace', '1.0.0'), tarball('@millrace/base', '1.0.0')]
    await using partly = await guard(local, ['@millrace/base'])
    publishAsJob(partly)
    expect(registry.authenticationProblems()).toEqual([])
    expect(() => publish(...tarballs)).toThrow('Publishing millrace@1.0.0 failed, after 1 of 2 packages')

    await using fully = await guard(local, ['@millrace/base', 'millrace'])
    publishAsJob(fully)
    expect(publish(...tarballs)).toContain('Published 1 of 2')
    expect((await local.packument('millrace'))!['dist-tags']).toEqual({ latest: '1.0.0' })

    vi.stubEnv('ACTIONS_ID_TOKEN_REQUEST_URL', undefined)
    expect(registry.authenticationProblems()).toEqual([expect.stringContaining('id-token: write')])
  })
})
