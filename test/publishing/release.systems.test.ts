/** `pnpm release` in a clone, from its first rejection to an application that installs the packages by name. In order. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, globSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { VERSION } from '../../packages/base/src/version.ts'
import workspace from '../../package.json' with { type: 'json' }
import { manifestOf, publishedName } from '../../scripts/bundling/packages.ts'
import { README_PROGRAM } from '../integration/installation-page.ts'
import { root } from '../rig/broker-process.ts'
import { commitWorkingTree } from '../rig/commit-working-tree.ts'
import { DEV_OFFSETS, freePort } from '../rig/free-port.ts'
import { npmEnv, run } from '../rig/installed-packages.ts'
import { NPM_12, pathWithNpm } from '../rig/npm-versions.ts'
import { TEST_MS } from '../rig/time-limits.ts'
import { guard, ONE_TIME_PASSWORD } from './guarded-registry.ts'
import { LocalRegistry } from './local-registry.ts'

const PNPM = ['-y', workspace.packageManager]
const NAMES = globSync('packages/*/', { cwd: root })
  .filter((directory) => existsSync(join(root, directory, 'package.json')))
  .map((directory) => manifestOf(join(root, directory)))
  .filter((manifest) => manifest.private !== true)
  .map(publishedName)
const REPOSITORY = 'https://git.example/acme/millrace'
const PATH_WITH_NPM_12 = pathWithNpm(NPM_12)
const work = mkdtempSync(join(tmpdir(), 'millrace-release-'))
const clone = join(work, 'clone')
const tag = (...flags: string[]) => run('git', ['tag', ...flags, `v${VERSION}`], { cwd: clone })
let registry: LocalRegistry

beforeAll(async () => {
  registry = await LocalRegistry.start(work)
  commitWorkingTree(clone)
  await tag()
  await run('npx', [...PNPM, 'install', '--frozen-lockfile'], { cwd: clone, env: npmEnv })
})

afterAll(async () => {
  await registry?.[Symbol.asyncDispose]()
  rmSync(work, { recursive: true, force: true })
})

/** @param npmrc more lines for the user's npmrc */
function releaseEnv(user, ...npmrc: string[]): NodeJS.ProcessEnv {
  // The machine's cache already has pnpm.
  const cache = { npm_config_cache: npmEnv['npm_config_cache'] }
  return { ...npmEnv, ...registry.npmVariables(user, ...npmrc), ...cache, PATH: PATH_WITH_NPM_12 }
}

/** Runs the command with the repository that GitHub Actions names. */
async function release(
  user,
  flags: string[] = [],
  variables = {},
): Promise<{ code: number; output: string }> {
  const github = { GITHUB_SERVER_URL: 'https://git.example', GITHUB_REPOSITORY: 'acme/millrace' }
  const env = { ...releaseEnv(user), ...github, ...variables }
  const args = [...PNPM, 'release', '--registry', registry.url, ...flags]
  // A failure's error has the exit code and the output.
  const { code = 0, stdout, stderr } = await run('npx', args, { cwd: clone, env }).catch((error) => error)
  return { code, output: stdout + stderr }
}

async function publishedNames(): Promise<string[]> {
  const packuments = await Promise.all(NAMES.map((name) => registry.packument(name)))
  return NAMES.filter((_, index) => packuments[index] !== undefined)
}

/** An empty directory, and an npm with an empty cache and no credentials. */
function newUser(): { cwd: string; env: NodeJS.ProcessEnv } {
  const PATH = npmEnv.PATH.split(':').filter((path) => !path.endsWith('node_modules/.bin'))
  const env = { ...npmEnv, ...registry.npmVariables('anonymous'), PATH: PATH.join(':') }
  return { cwd: mkdtempSync(join(work, 'user-')), env }
}

it('reports a dirty tree, a missing tag and missing authentication together, before it builds', async () => {
  writeFileSync(join(clone, 'notes.txt'), '')
  await tag('--delete')
  const { code, output } = await release('anonymous')
  await tag()
  rmSync(join(clone, 'notes.txt'))
  expect(output.match(/^Problem: .*/gm), output).toEqual([
    'Problem: The working tree has uncommitted changes:',
    `Problem: The current commit does not have the tag v${VERSION}.`,
    expect.stringContaining(`Authentication at ${registry.url} failed`),
  ])
  expect(code).toBe(1)
  expect(output).not.toContain('Compiling')
})

it('a dry run lists every package, and publishes none', async () => {
  const { code, output } = await release('owner', ['--dry-run'])
  expect(code, output).toBe(0)
  expect(output.match(/(?<=would publish +)\S+(?=@)/g)?.toSorted()).toEqual(NAMES.toSorted())
  expect(await publishedNames()).toEqual([])
})

it('a release in a terminal asks for the one-time password, and publishes every package', async () => {
  await using guarded = await guard(registry, [])
  const command = `npx ${PNPM.join(' ')} release --registry ${guarded.url} --repository ${REPOSITORY}`
  const env = releaseEnv('anonymous', guarded.login)
  const terminal = spawn('script', ['--quiet', '--return', '--command', command, '/dev/null'], {
    cwd: clone,
    env,
  })
  const closed = once(terminal, 'close')
  let output = ''
  terminal.stdout.on('data', (text: Buffer) => (output += text.toString()))
  await expect
    .poll(() => output.includes('OTP:') || terminal.exitCode !== null, { timeout: TEST_MS })
    .toBe(true)
  expect(terminal.exitCode, output).toBeNull()
  terminal.stdin.write(`${ONE_TIME_PASSWORD}\r`)
  const [code] = await closed
  expect(code, output).toBe(0)
  expect(output).toContain(`Published ${NAMES.length} of ${NAMES.length} packages`)
  expect(await publishedNames()).toEqual(NAMES)
})

it('every manifest names the repository, as provenance requires', async () => {
  for (const name of NAMES) {
    const directory = `packages/${name === 'millrace' ? 'cli' : name.split('/')[1]}`
    expect(Object.values((await registry.packument(name))!.versions), name).toMatchObject([
      { repository: { type: 'git', url: `git+${REPOSITORY}.git`, directory } },
    ])
  }
})

it('`npx millrace dev` starts a cluster that stores a record', async () => {
  const user = newUser()
  const port = await freePort(DEV_OFFSETS)
  const args = ['-y', 'millrace', 'dev', '--base-port', String(port), '--output', 'json']
  const dev = spawn('npx', args, { ...user, stdio: ['ignore', 'pipe', 'pipe'], detached: true })
  const closed = once(dev, 'close')
  let [stdout, stderr] = ['', '']
  dev.stdout.on('data', (text: Buffer) => (stdout += text.toString()))
  dev.stderr.on('data', (text: Buffer) => (stderr += text.toString()))
  try {
    await expect.poll(() => stdout.includes('\n') || dev.exitCode !== null).toBe(true)
    expect(dev.exitCode, stderr).toBeNull()
    const flags = `--bootstrap ${JSON.parse(stdout.split('\n')[0]).bootstrap}`
    const commands = [
      `npx millrace topic create greetings ${flags} >&2`,
      `echo hello | npx millrace produce greetings ${flags} >&2`,
      `npx millrace consume greetings --from earliest --exit-at-end ${flags}`,
    ]
    expect((await run('sh', ['-c', commands.join(' && ')], user)).stdout).toContain('hello')
  } finally {
    // npx puts a process between itself and the cluster; the group has them all.
    if (dev.exitCode === null) process.kill(-dev.pid!, 'SIGTERM')
    await closed
  }
})

it("the README's program runs after `npm install`, and the installed addons match a rebuild", async () => {
  const user = newUser()
  await run('npm', ['install', '--prefix', '.', 'millrace'], user)
  writeFileSync(join(user.cwd, 'readme.mts'), README_PROGRAM)
  expect((await run(process.execPath, ['readme.mts'], user)).stdout).toBe('ada 1200\n')

  const { stdout } = await run(join(root, 'scripts/native'), ['--check', join(user.cwd, 'node_modules')])
  expect(stdout).toMatch(/^identical .*\/millrace\/dist\/sendfile-linux-arm64\.node$/m)
})

it('all packages install together, and the one for kafkajs satisfies a peer dependency on kafkajs', async () => {
  const user = newUser()
  const library = join(work, 'library')
  mkdirSync(library)
  const manifest = { name: 'library', version: '1.0.0', peerDependencies: { kafkajs: '^2.2.4' } }
  writeFileSync(join(library, 'package.json'), JSON.stringify(manifest))
  const packages = ['kafkajs@npm:@millrace/kafkajs', library, ...NAMES]
  await run('npm', ['install', '--prefix', '.', '--install-links', '--strict-peer-deps', ...packages], user)
  // It fails if a dependency is missing, or has a version outside its range.
  await run('npm', ['ls', '--all', '--install-links'], user)
  const script = "`${require('kafkajs/package.json').name} ${typeof require('kafkajs').Kafka}`"
  expect((await run(process.execPath, ['--print', script], user)).stdout).toBe('@millrace/kafkajs function\n')
})

it('a workflow without a token then builds the same bytes despite stale compiler output, and publishes nothing', async () => {
  writeFileSync(join(clone, 'packages/base/dist/deleted.d.ts'), 'export {}')
  await using guarded = await guard(registry, [])
  const { code, output } = await release('anonymous', ['--trusted-publishing'], guarded.jobVariables)
  expect(code, output).toBe(0)
  expect(output).toContain(`Published 0 of ${NAMES.length} packages`)
})
