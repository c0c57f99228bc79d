/** The installed packages on other operating systems, processors, runtimes and disks. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { commitWorkingTree } from '../rig/commit-working-tree.ts'
import { pack } from '../rig/installed-packages.ts'
import { PATIENT } from '../rig/patient-settings.ts'
import { Applications } from './applications.ts'
import { type Platform, runOn, startOn, VERSIONS } from './platforms.ts'

const CTRL_C = '\x03'
const RUNTIME_FLAGS: Partial<Record<Platform, string[]>> = {
  'oldest-node': ['--experimental-strip-types'],
  deno: ['run', '--allow-all'],
}

const tarballs = pack()
let work: string
let fromTarballs: Applications

beforeAll(() => {
  work = mkdtempSync(join(tmpdir(), 'millrace-platforms-'))
  fromTarballs = new Applications(work, [tarballs.get('millrace')!, tarballs.get('@millrace/testkit')!])
})

afterAll(() => rmSync(work, { recursive: true, force: true }))

async function linesOf(program: string, platform: Platform, applications = fromTarballs): Promise<string[]> {
  const cwd = await applications.installedFor(platform)
  const { stdout } = await runOn(platform, [...(RUNTIME_FLAGS[platform] ?? []), program], { cwd })
  return stdout.trimEnd().split('\n')
}

describe('the smoke test passes', () => {
  const onWine = `Node ${VERSIONS.node}, win32-x64, case-insensitive`

  it.each([
    ['oldest-node', `Node ${VERSIONS.oldestNode}, linux-x64, case-sensitive`],
    ['newest-node', `Node ${VERSIONS.newestNode}, linux-x64, case-sensitive`],
    ['bun', `Bun ${VERSIONS.bun}, linux-x64, case-sensitive`],
    ['deno', `Deno ${VERSIONS.deno}, linux-x64, case-sensitive`],
    ['case-insensitive', `Node ${process.versions.node}, linux-x64, case-insensitive`],
    ['musl', `Node ${VERSIONS.muslNode}, linux-x64, case-sensitive`],
    ['wine', onWine],
    ['arm64', `Node ${VERSIONS.node}, linux-arm64, case-sensitive`],
  ] as const)('on %s', async (platform, description) => {
    expect(await linesOf('smoke.ts', platform)).toContain(`passed: ${description}`)
  })

  it('installed from git, on wine', async () => {
    const url = `git+file://${commitWorkingTree(join(work, 'repository'))}`
    const fromGit = new Applications(join(work, 'from-git'), [url, '--allow-git=root'])
    expect(await linesOf('smoke.ts', 'wine', fromGit)).toContain(`passed: ${onWine}`)
  })
})

it('Ctrl-C stops every node of `millrace dev` cleanly on wine', async () => {
  const cwd = await fromTarballs.installedFor('wine')
  const args = [
    'node_modules/millrace/dist/main.js',
    'dev',
    '--controllers=1',
    '--brokers=2',
    '--data=cluster',
  ]
  for (const [key, value] of Object.entries(PATIENT)) args.push('--set', `${key}=${value}`)
  await using dev = startOn('wine', args, { cwd, terminal: true })
  await expect.poll(() => dev.output.stdout).toContain('Ctrl-C')
  dev.child.stdin.write(CTRL_C)
  expect((await dev.finished()).stdout).toContain('cleanly;')
  for (const broker of ['broker-1', 'broker-2'])
    expect(existsSync(join(cwd, 'cluster', broker, '.kafka_cleanshutdown')), broker).toBe(true)
})

describe('a seed gives the same trace as on x64 Linux', () => {
  let onLinux: string[]

  beforeAll(async () => {
    onLinux = await linesOf('seed-trace.ts', 'linux')
    expect(onLinux.length).toBeGreaterThan(30)
  })

  it.each(['wine', 'musl', 'arm64'] as const)('on %s', async (platform) => {
    expect(await linesOf('seed-trace.ts', platform)).toEqual(onLinux)
  })
})
