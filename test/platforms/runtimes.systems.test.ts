/** The published packages under Bun, Deno, and the oldest and the newest Node. Every program must exit by itself. */
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { root } from '../rig/broker-process.ts'
import { install, pack, run } from '../rig/installed-packages.ts'
import { type Platform, runOn } from './platforms.ts'

const work = mkdtempSync(join(tmpdir(), 'millrace-runtimes-'))
const cwd = join(work, 'tarballs')
/** `deno test` checks types, and ours refer to Node's. */
const TOOLS = ['esbuild@0.28.2', '@types/node@24.10.1']
const FORMATS = ['avro', 'json', 'protobuf']
const SERVER_CHECKS = ['produce', 'restart', 'largeFetches', 'registry', 'http']
const PERMISSIONS = ['--allow-net', '--allow-read', '--allow-write', '--allow-env', '--allow-sys']

async function installWithPrograms(directory: string, packages: readonly string[]): Promise<void> {
  await install(directory, 'npm', [...packages, '--prefer-offline'])
  cpSync(join(import.meta.dirname, 'runtime-programs'), directory, { recursive: true })
}

async function linesOf(platform: Platform, args: readonly string[], directory = cwd): Promise<string[]> {
  return (await runOn(platform, args, { cwd: directory })).stdout.trim().split('\n')
}

beforeAll(async () => {
  const tarballs = pack()
  const ours = ['millrace', '@millrace/testkit', '@millrace/schemas', '@millrace/kafkajs']
  await installWithPrograms(cwd, [...ours.map((name) => `file:${tarballs.get(name)}`), ...TOOLS])
})
afterAll(() => rmSync(work, { recursive: true }))

describe.each([
  ['bun', ['--no-install'], ['test', '--timeout=200000']],
  ['deno', ['run', '-A'], ['test', ...PERMISSIONS]],
  ['oldest-node', [], ['--test']],
  ['newest-node', [], ['--test']],
] as const)('%s', (platform, flags, testRunner) => {
  it('runs the clients over TLS with SCRAM', async () => {
    const checks = ['codecs', 'rejections', 'transactions', 'stateOnDisk', 'heartbeatThread', 'kafkajs']
    expect(await linesOf(platform, [...flags, 'clients.mjs'])).toEqual(checks)
  })

  it('runs all schema formats', async () => {
    expect(await linesOf(platform, [...flags, 'schemas.mjs'])).toEqual(FORMATS)
  })

  it('runs a server with worker threads', async () => {
    expect(await linesOf(platform, [...flags, 'server.mjs'])).toEqual(SERVER_CHECKS)
  })

  it('runs startCluster in its own test runner', async () => {
    expect((await linesOf(platform, [...testRunner, './cluster.spec.mjs'])).join()).toContain('survived')
  })

  it('runs the command line, whose servers stop cleanly', async () => {
    const main = [...flags, 'node_modules/millrace/dist/main.js']
    expect(await linesOf(platform, [...flags, 'command-line.mjs', ...main])).toEqual(['broker', 'dev'])
  })
})

describe('simulate', () => {
  it('replays a seed identically on every version of Node', async () => {
    const expected = await linesOf('linux', ['simulation.mjs'])
    expect(expected).toEqual([expect.stringMatching(/^tea \d+$/)])
    for (const platform of ['oldest-node', 'newest-node'] as const)
      expect(await linesOf(platform, ['simulation.mjs']), platform).toEqual(expected)
  })

  it.each([
    ['bun', '--no-install'],
    ['deno', '-A'],
  ] as const)('says under %s that it needs Node', async (platform, flag) => {
    await expect(linesOf(platform, [flag, 'simulation.mjs'])).rejects.toThrow(
      /simulate needs Node.*this is (Bun|Deno) \d/,
    )
  })
})

it.each(PERMISSIONS)('under Deno, a server that lacks %s names it', async (missing) => {
  const others = PERMISSIONS.filter((flag) => flag !== missing)
  await expect(linesOf('deno', ['run', ...others, 'server.mjs'])).rejects.toMatchObject({
    code: 1,
    stderr: expect.stringContaining(missing),
  })
})

it('an ES module bundle by esbuild runs all schema formats, without node_modules', async () => {
  const flags = ['--bundle', '--minify', '--platform=node', '--format=esm', `--outfile=${work}/bundle.mjs`]
  await run(join(cwd, 'node_modules/.bin/esbuild'), ['schemas.mjs', ...flags], { cwd })
  expect(await linesOf('linux', ['bundle.mjs'], work)).toEqual(FORMATS)
})

describe('an install from git of the last commit', () => {
  const directory = join(work, 'git')
  beforeAll(() => installWithPrograms(directory, [`git+${pathToFileURL(root).href}`, '--allow-git=root']))

  it.each([
    ['oldest-node', []],
    ['bun', ['--no-install']],
    ['deno', ['-A']],
  ] as const)('compiles itself and runs a server on %s', async (platform, flags) => {
    rmSync(join(directory, 'node_modules/millrace/scripts/from-git/compiled-es2024'), {
      recursive: true,
      force: true,
    })
    expect(await linesOf(platform, [...flags, 'server.mjs'], directory)).toEqual(SERVER_CHECKS)
  })
})
