/** Ways to get Millrace into an application: a tarball, git, bundlers, Jest, an older Node. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startCluster } from '@millrace/testkit'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { BrokerProcess } from '../rig/broker-process.ts'
import { install, LIKE_NPM, pack, run } from '../rig/installed-packages.ts'
import { QUICK_COORDINATORS } from '../rig/quick-coordinators.ts'
import { WAIT_MS } from '../rig/time-limits.ts'
import { InstallationPage, PNPM, README_PROGRAM, runProgram, SOURCES } from './installation-page.ts'

/** Pinned versions of third-party tools, and the oldest Node that has zstd. */
const TOOLS = ['esbuild@0.28.2', 'webpack@5.114.1', 'jest@30.5.2']
const ZSTD_NODE = '22.15.0'
const ALL = 'none gzip snappy lz4 zstd OFFSET_OUT_OF_RANGE'

const tarballs = pack()
const work = mkdtempSync(join(tmpdir(), 'millrace-install-'))
const page = new InstallationPage(work)

const tarball = (name: string): string => `file:${tarballs.get(name)}`

afterAll(() => rmSync(work, { recursive: true, force: true }))

// install.systems.test.ts has the other package managers.
it.each(SOURCES)("the README's program compiles and runs after an install from %s", async (from) => {
  expect(await runProgram(await page.application(PNPM, from), README_PROGRAM)).toBe('ada 1200\n')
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
    expect(readdirSync(join(folder, 'node_modules'))).not.toContain('@opentelemetry')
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

  it.each(SOURCES)('one line says which is needed, after an install from %s', async (from) => {
    const folder = await page.application(PNPM, from)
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
    // pnpm puts a shell script into node_modules/.bin.
    const installed = join(folder, 'node_modules/millrace')
    const { bin } = JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8'))
    expect(await failure([join(installed, bin.millrace), '--help'])).toContain(message)
  })
})
