/** Every way to get Millrace into an application: package managers, git, bundlers, Jest, an older Node. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Producer, string, topic } from '@millrace/producer-client'
import { startCluster } from '@millrace/testkit'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { accepts, BrokerProcess } from '../rig/broker-process.ts'
import { commitWorkingTree } from '../rig/commit-working-tree.ts'
import { freePort } from '../rig/free-port.ts'
import {
  compile,
  install,
  LIKE_NPM,
  type Manager,
  managers,
  npmEnv,
  pack,
  run,
} from '../rig/installed-packages.ts'
import { QUICK_COORDINATORS } from '../rig/quick-coordinators.ts'
import { TEST_MS, WAIT_MS } from '../rig/time-limits.ts'

/** Pinned versions of third-party tools, and the oldest Node that has zstd. */
const TOOLS = ['esbuild@0.28.2', 'webpack@5.114.1', 'jest@30.5.2']
const ZSTD_NODE = '22.15.0'
const ALL = 'none gzip snappy lz4 zstd OFFSET_OUT_OF_RANGE'

let work: string
const tarballs = pack()

const tarball = (name: string): string => `file:${tarballs.get(name)}`

beforeAll(() => {
  work = mkdtempSync(join(tmpdir(), 'millrace-install-'))
})

afterAll(() => rmSync(work, { recursive: true, force: true }))

/** A typed program that starts a cluster in itself, produces and consumes. */
async function runTyped(folder: string): Promise<string> {
  await compile(folder, 'embedded.ts')
  const { stdout } = await run(process.execPath, ['embedded.js'], { cwd: folder })
  return stdout
}

let repository: string | undefined
const gitUrl = (): string => `git+file://${(repository ??= commitWorkingTree(join(work, 'clone')))}`

const applications = new Map<string, Promise<string>>()

/** Installs `millrace` once for all tests. @returns the application's directory */
function application(manager: Manager, from: 'tarball' | 'git'): Promise<string> {
  const folder = join(work, `${from}-${manager}`)
  const create = async (): Promise<string> => {
    const what =
      from === 'git' ? [gitUrl()] : [tarball('millrace'), `kafkajs@${tarball('@millrace/kafkajs')}`]
    expect(await install(folder, manager, what)).toHaveProperty('millrace')
    return folder
  }
  if (!applications.has(folder)) applications.set(folder, create())
  return applications.get(folder)!
}

describe.each(managers)('one command of %s installs the tarballs', (manager) => {
  it('a typed program runs', async () => {
    expect(await runTyped(await application(manager, 'tarball'))).toBe('SFO BOS 13 0 CONFIG\n')
  })

  it('kafkajs keeps its node_modules directory', async () => {
    const cwd = await application(manager, 'tarball')
    const { stdout } = await run(process.execPath, ['-p', "require('kafkajs').Kafka.name"], { cwd })
    // The class of the hook files, which has the name of kafkajs's own.
    expect(stdout).toBe('Client\n')
  })
})

it.each(['tarball', 'git'] as const)('no dependency has an install script: %s', async (from) => {
  const lock = readFileSync(join(await application('npm', from), 'package-lock.json'), 'utf8')
  expect(lock).not.toContain('hasInstallScript')
})

describe('from git, without a build', () => {
  it.each(['npm', 'pnpm'] as const)(
    'a typed program and the schema registry run with %s',
    async (manager) => {
      const cwd = await application(manager, 'git')
      expect(await runTyped(cwd)).toBe('SFO BOS 13 0 CONFIG\n')
      const { stdout } = await run(process.execPath, ['schema-libraries.cjs', 'import', 'millrace'], { cwd })
      expect(stdout).toBe('idle:\nused: @bufbuild ajv protobufjs\n')
    },
  )

  it('npx starts a broker, which serves a client that has msgpackr', async () => {
    const port = await freePort()
    const args = ['-y', gitUrl(), 'broker', '--listen', `127.0.0.1:${port}`, '--data', join(work, 'npx-data')]
    const npx = spawn('npx', args, {
      cwd: work,
      env: npmEnv,
      stdio: ['ignore', 'ignore', 'inherit'],
      detached: true,
    })
    try {
      await expect.poll(() => accepts(port), { timeout: TEST_MS }).toBe(true)
      const bootstrap = `127.0.0.1:${port}`
      await using producer = new Producer({ bootstrap, wire: 'native', deliveryTimeoutMs: WAIT_MS })
      expect(await producer.send(topic('flights', { value: string() }), { value: 'BOS' })).toMatchObject({
        offset: 0,
      })
    } finally {
      const exit = once(npx, 'exit')
      // npx puts a process between itself and the broker; the group has them all.
      process.kill(-npx.pid!, 'SIGTERM')
      await exit
    }
  })
})

describe('with other tools', () => {
  let folder: string

  beforeAll(async () => {
    folder = join(work, 'tools')
    await install(folder, 'pnpm', [tarball('millrace'), ...TOOLS, ...LIKE_NPM])
  })

  /** In a folder without `node_modules`, as applications are deployed. */
  async function runBundle(file: string): Promise<string> {
    const { stdout } = await run(process.execPath, [join(work, 'bundles', file)])
    return stdout.trim()
  }

  it.each(['esm', 'cjs'])('a bundle by esbuild runs as %s, with all codecs', async (format) => {
    const file = `esbuild.${format === 'esm' ? 'mjs' : 'cjs'}`
    const flags = ['--bundle', '--platform=node', '--log-level=warning', `--format=${format}`]
    const output = `--outfile=${join(work, 'bundles', file)}`
    const esbuild = join(folder, 'node_modules/.bin/esbuild')
    const { stderr } = await run(esbuild, ['bundled.js', ...flags, output], { cwd: folder })
    expect(stderr).toBe('')
    expect(await runBundle(file)).toBe(ALL)
  })

  it('OpenTelemetry is installed only on request, and then traces, also in a bundle', async () => {
    expect(readdirSync(join(await application('npm', 'tarball'), 'node_modules'))).not.toContain(
      '@opentelemetry',
    )
    const cwd = join(work, 'traced')
    await install(cwd, 'pnpm', [
      tarball('millrace'),
      '@opentelemetry/api@1.9.1',
      '@opentelemetry/sdk-trace-node@2.12.2',
      ...LIKE_NPM,
    ])
    const bundle = join(work, 'bundles/traced.cjs')
    await run(
      join(folder, 'node_modules/.bin/esbuild'),
      ['traced.js', '--bundle', '--platform=node', `--outfile=${bundle}`],
      { cwd },
    )
    // pnpm's scripts set NODE_PATH, where the bundle would find this repository's packages.
    const env = { ...process.env, NODE_PATH: '' }
    const output = async (...args: string[]): Promise<string> =>
      (await run(process.execPath, args, { cwd, env })).stdout
    const oneTrace = /^send flights (\w{32})\nprocess flights \1\n$/
    expect(await output('traced.js')).toMatch(oneTrace)
    expect(await output(bundle, 'passed')).toMatch(oneTrace)
    expect(await output(bundle)).toContain('npm install @opentelemetry/api. In a bundle, import it')
  })

  it('the heartbeat thread keeps a busy member in its group: imported, required and bundled', async () => {
    const bundle = join(work, 'bundles/busy.cjs')
    const flags = ['--bundle', '--minify', '--platform=node', `--outfile=${bundle}`]
    await run(join(folder, 'node_modules/.bin/esbuild'), ['busy.js', ...flags], { cwd: folder })
    await using broker = await BrokerProcess.start({ config: QUICK_COORDINATORS })
    const outputs = [join(folder, 'busy.js'), join(folder, 'busy.cjs'), bundle].map(
      async (program, index) =>
        (await run(process.execPath, [program, broker.bootstrap, `busy-${index}`])).stdout,
    )
    expect(await Promise.all(outputs)).toEqual(['kept\n', 'kept\n', 'kept\n'])
  })

  it('a bundle by webpack runs, with all codecs', async () => {
    const output = { path: join(work, 'bundles'), filename: 'webpack.cjs', asyncChunks: false }
    const config = { mode: 'development', devtool: false, target: 'node', entry: './bundled.js', output }
    writeFileSync(
      join(folder, 'webpack.mjs'),
      `import webpack from 'webpack'
      webpack(${JSON.stringify(config)}, (error, stats) => {
        console.log(error ?? stats.toString({ all: false, errors: true, warnings: true }))
      })`,
    )
    const { stdout } = await run(process.execPath, ['webpack.mjs'], { cwd: folder })
    expect(stdout.trim()).toBe('')
    expect(readdirSync(output.path).filter((name) => name.includes('webpack'))).toEqual(['webpack.cjs'])
    expect(await runBundle('webpack.cjs')).toBe(ALL)
  })

  it("the serdes for schemas work in pnpm's strict layout, and in a bundle", async () => {
    const cwd = join(work, 'schemas')
    const ours = ['schemas', 'producer-client', 'consumer-client'].map((name) => tarball(`@millrace/${name}`))
    await install(cwd, 'pnpm', [...ours, '@bufbuild/protobuf@2.17.0'])
    const bundle = join(work, 'bundles/schemas.cjs')
    const flags = ['--bundle', '--minify', '--platform=node', `--outfile=${bundle}`]
    await run(join(folder, 'node_modules/.bin/esbuild'), ['schema-formats.cjs', ...flags], { cwd })
    await using cluster = await startCluster({ schemaRegistry: true })
    for (const args of [
      ['schema-formats.cjs', 'import'],
      [bundle, 'require'],
    ]) {
      const { stdout } = await run(
        process.execPath,
        [...args, cluster.bootstrap, cluster.schemaRegistryUrl],
        { cwd },
      )
      expect(JSON.parse(stdout)).toEqual(['avro', 'json', 'protobuf'])
    }
  })

  it.each([
    ['require', ''],
    ['import', '--experimental-vm-modules'],
  ])('Jest loads clients and servers by %s', async (way, flag) => {
    const jest = join(folder, 'node_modules/jest/bin/jest.js')
    const args = [...flag.split(' ').filter(Boolean), jest, '--ci', `--testTimeout=${WAIT_MS}`, way]
    const { stderr } = await run(process.execPath, args, { cwd: folder })
    expect(stderr).toMatch(/Tests: +1 passed, 1 total/)
  })
})

describe('on another Node', () => {
  it('zstd works from the version on that the clients promise', async () => {
    const folder = join(work, 'oldest')
    const node = `node-${process.platform}-${process.arch}`
    await install(folder, 'pnpm', [tarball('@millrace/producer-client'), `${node}@${ZSTD_NODE}`, ...LIKE_NPM])
    await using broker = await BrokerProcess.start({ config: QUICK_COORDINATORS })
    const oldest = join(folder, 'node_modules', node, 'bin/node')
    const { stdout } = await run(oldest, ['producer.cjs', broker.bootstrap], { cwd: folder })
    expect(stdout).toBe(`flights ${ZSTD_NODE}\n`)
  })

  it.each(['tarball', 'git'] as const)('one line says which is needed: %s', async (from) => {
    const folder = await application('npm', from)
    writeFileSync(
      join(folder, 'old.cjs'),
      "Object.defineProperty(process.versions, 'node', { value: '20.15.0' }); delete process.getBuiltinModule",
    )
    const old = ['--require', './old.cjs']
    const failure = (args: string[]): Promise<string> =>
      run(process.execPath, [...old, ...args], { cwd: folder }).then(
        () => 'it runs',
        ({ stderr }: { stderr: string }) => stderr,
      )
    const message = 'millrace needs Node 22.15 or a newer 22, or 24.0 or newer; this is 20.15.0'
    expect(await failure(['--input-type=module', '--eval', "import 'millrace'"])).toContain(message)
    expect(await failure(['--eval', "require('millrace')"])).toContain(message)
    expect(await failure(['node_modules/.bin/millrace', '--help'])).toContain(message)
  })
})
