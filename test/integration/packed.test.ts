/** What npm would publish, used as an application uses it: one command in an empty folder. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  existsSync,
  globSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { Consumer } from '@millrace/consumer-client'
import { Producer, string, topic } from '@millrace/producer-client'
import { startCluster } from '@millrace/testkit'
import { typeProgram } from '../kafkajs/type-program.ts'
import { root } from '../rig/broker-process.ts'
import { freePort } from '../rig/free-port.ts'
import { compile, install, LIKE_NPM, npmEnv, pack, run } from '../rig/installed-packages.ts'
import { FORMATS, registerEachFormat } from '../rig/registry-call.ts'
import type { Findings } from './lint-tarballs.ts'

const CLIENTS = ['@millrace/consumer-client', '@millrace/producer-client']

let work: string
const tarballs = pack()
/** An application with both clients and `millrace`. */
let application: string

beforeAll(async () => {
  work = mkdtempSync(join(tmpdir(), 'millrace-packed-'))
  application = await installed('app', [...CLIENTS, 'millrace'])
})

afterAll(() => rmSync(work, { recursive: true, force: true }))

/** @returns the folder of an application with these packages */
async function installed(name: string, packages: readonly string[], ...flags: string[]): Promise<string> {
  const folder = join(work, name)
  await install(folder, 'npm', [...packages.map((each) => `file:${tarballs.get(each)}`), ...flags])
  return folder
}

function bytesBelow(folder: string): number {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .reduce((sum, entry) => sum + statSync(join(entry.parentPath, entry.name)).size, 0)
}

it('an application compiles against the packages and runs against a broker started by npx', async () => {
  await compile(application, 'app.ts')

  const port = await freePort()
  const args = ['millrace', 'broker', '--listen', `127.0.0.1:${port}`, '--data', join(application, 'data')]
  const broker = spawn('npx', ['--no-install', ...args], {
    cwd: application,
    env: npmEnv,
    stdio: ['ignore', 'pipe', 'ignore'],
    detached: true,
  })
  let output = ''
  broker.stdout.on('data', (text: Buffer) => (output += text.toString()))
  try {
    await expect.poll(() => output).toContain('broker is ready')
    const { stdout } = await run(process.execPath, ['app.js', `127.0.0.1:${port}`], { cwd: application })
    expect(stdout).toMatch(/SFO BOS 13 \d 0/)
  } finally {
    const closed = once(broker, 'close')
    // npx puts a process between itself and the broker; the group has them all
    process.kill(-broker.pid!, 'SIGTERM')
    await closed
  }
})

it('a broker of the packages has its shards and its jobs on threads of their own, and keeps what it compiled', async () => {
  const folder = join(work, 'threads')
  const port = await freePort()
  const flights = topic('flights', { key: string(), value: string() })
  const bootstrap = `127.0.0.1:${port}`
  const compiled = join(folder, 'compiled')
  const registry = `127.0.0.1:${await freePort()}`
  // Every compressed batch is validated by the codec pool.
  const settings = [
    'shards=2',
    `schema.registry.listeners=${registry}`,
    'codec.threads=1',
    'codec.inline.max.bytes=0',
    'num.recovery.threads.per.data.dir=1',
  ]
  const start = async (): Promise<ChildProcess> => {
    const args = ['broker', '--listen', bootstrap, '--data', join(folder, 'data'), '--output', 'json']
    for (const setting of settings) args.push('--set', setting)
    const broker = spawn(
      process.execPath,
      [join(application, 'node_modules/millrace/dist/main.js'), ...args],
      {
        stdio: ['ignore', 'pipe', 'inherit'],
        env: { ...process.env, NODE_COMPILE_CACHE: compiled },
      },
    )
    let output = ''
    broker.stdout!.on('data', (text: Buffer) => (output += text.toString()))
    await expect.poll(() => output).toMatch(/"shards":2,.*broker is ready/)
    return broker
  }
  const kill = async (broker: ChildProcess): Promise<void> => {
    const exit = once(broker, 'exit')
    broker.kill('SIGKILL')
    await exit
  }

  const first = await start()
  try {
    await using producer = new Producer({ bootstrap, compression: 'gzip' })
    await producer.send(flights, { key: 'SFO', value: 'BOS' })
    expect(await registerEachFormat(`http://${registry}`)).toEqual(FORMATS)
    await expect.poll(() => existsSync(compiled) && bytesBelow(compiled)).toBeGreaterThan(0)
  } finally {
    await kill(first)
  }
  // The maintenance pool looks through the log that the crash left: without it the partition would not open.
  const second = await start()
  try {
    await using consumer = new Consumer({ bootstrap })
    const values: string[] = []
    for await (const { value } of consumer.read(flights, { from: 'earliest', until: 'end' }))
      values.push(value!)
    expect(values).toEqual(['BOS'])
  } finally {
    await kill(second)
  }
})

it('the clients are small without their optional packages, and one module each', async () => {
  const folder = await installed('clients', CLIENTS, '--omit=optional')
  expect(bytesBelow(join(folder, 'node_modules')) / 1e6).toBeLessThanOrEqual(6.5)
  expect(globSync('node_modules/*', { cwd: folder })).toEqual(['node_modules/@millrace'])
  // Importing a client costs what its modules cost to find and compile: one file each.
  for (const client of CLIENTS) {
    const dist = join(folder, 'node_modules', client, 'dist')
    expect(readdirSync(dist).toSorted()).toEqual([
      'crc32c-linux-arm64.node',
      'crc32c-linux-x64.node',
      'index.cjs',
      'index.d.cts',
      'index.d.ts',
      'index.js',
    ])
    // The consumer contains the producer, which writes its retries and dead letters, and stream processing.
    expect(bytesBelow(dist) / 1e6).toBeLessThanOrEqual(client.includes('consumer') ? 4.7 : 2)
  }
})

it('the packages share their error classes, and classes have their own names', async () => {
  const packages = [...CLIENTS, 'millrace']
  const program = `
    import { createRequire } from 'node:module'
    import { inspect } from 'node:util'
    const names = ${JSON.stringify(packages)}
    const all = [...(await Promise.all(names.map((name) => import(name)))), ...names.map(createRequire(process.cwd() + '/'))]
    const misnamed = all.flatMap(Object.entries).filter(([name, value]) => /^class\\b/.test(typeof value === 'function' ? value : '') && value.name !== name)
    console.log(JSON.stringify({
      classes: new Set(all.map(({ ConfigError }) => ConfigError)).size,
      misnamed: misnamed.map(([, { name }]) => name),
      printed: inspect(new all[0].ConfigError('wrong')).split('\\n')[0],
    }))`
  const { stdout } = await run(process.execPath, ['--input-type=module', '-e', program], { cwd: application })
  expect(JSON.parse(stdout)).toEqual({ classes: 1, misnamed: [], printed: 'ConfigError: wrong' })
})

/** The text of a tarball's files that match the pattern. */
async function textOf(name: string, pattern: string): Promise<string> {
  const args = ['-xzOf', tarballs.get(name)!, '--wildcards', pattern]
  return (await run('tar', args, { maxBuffer: 64 << 20 })).stdout
}

describe('the contents of the tarballs', () => {
  const WITH_SERVERS = ['millrace', '@millrace/testkit', '@millrace/protocol']
  const WITHOUT_SERVERS = [
    ...CLIENTS,
    '@millrace/client',
    '@millrace/kafkajs',
    '@millrace/nestjs',
    '@millrace/postgres',
  ]

  it.each([...WITH_SERVERS, ...WITHOUT_SERVERS])(
    '%s has the inter-node APIs only if servers use it',
    async (name) => {
      const text = await textOf(name, '*.*[jt]s')
      const interNode = [
        'Vote',
        'FetchSnapshot',
        'BrokerRegistration',
        'AlterPartition',
        'Envelope',
        'RemoteLogRecord',
      ]
      expect(text.includes('"Produce"')).toBe(true)
      expect(interNode.filter((api) => text.includes(`"${api}"`))).toEqual(
        WITH_SERVERS.includes(name) ? interNode : [],
      )
    },
  )

  it.each([
    ...[...WITH_SERVERS, ...WITHOUT_SERVERS].map((name) => [name, 'msgpackr']),
    ['millrace', 'preact'],
    ['@millrace/dashboard', 'preact'],
  ])('%s has the licence of %s, which it bundles', async (name, library) => {
    const licence = readFileSync(join(root, 'node_modules', library, 'LICENSE'), 'utf8')
    expect((await textOf(name, '*js')).includes(licence)).toBe(true)
    expect(await textOf(name, 'package/package.json')).not.toContain('msgpackr')
  })
})

describe('schemas', () => {
  let folder: string
  const output = async (...args: string[]): Promise<string> =>
    (await run(process.execPath, args, { cwd: folder })).stdout

  beforeAll(async () => {
    folder = join(work, 'schemas')
    const ours = [...CLIENTS, 'millrace', '@millrace/schemas', '@millrace/testkit']
    await install(folder, 'pnpm', [
      ...ours.map((each) => `file:${tarballs.get(each)}`),
      'zod@4.6.7',
      ...LIKE_NPM,
    ])
  })

  it('a simulation replays from the first run on', async () => {
    expect(await output('schemas-simulated.js')).toMatch(/^(ada 7n \d+\n)\1$/)
  })

  it('the serdes fit the typed topics of the other packages, and the command line decodes their records', async () => {
    await compile(folder, 'schemas.ts')
    await using cluster = await startCluster()
    expect(await output('schemas.js', cluster.bootstrap)).toBe('true\neast 9007199254740993n\n7n\n')
    const consume = ['consume', 'orders', '--exit-at-end', '--decode', '--bootstrap', cluster.bootstrap]
    expect(await output('node_modules/millrace/dist/main.js', ...consume)).toContain('9007199254740992')
  })

  it.each(['millrace', '@millrace/testkit'])(
    '%s alone runs the registry, and loads its libraries at first use',
    async (name) => {
      const cwd = name === 'millrace' ? application : await installed('testkit', [name], '--omit=optional')
      for (const way of ['import', 'require']) {
        const { stdout } = await run(process.execPath, ['schema-libraries.cjs', way, name], { cwd })
        expect(stdout, way).toBe('idle:\nused: @bufbuild ajv protobufjs\n')
      }
    },
  )
})

it("a feed works with each package's consumer and topics, imported and required", async () => {
  const folder = join(work, 'feed')
  const ours = ['millrace', '@millrace/consumer-client', '@millrace/feed']
  await install(folder, 'pnpm', [...ours.map((each) => `file:${tarballs.get(each)}`), ...LIKE_NPM])
  await compile(folder, 'feed.ts')
  await using cluster = await startCluster()
  const { stdout } = await run(process.execPath, ['feed.js', cluster.bootstrap], { cwd: folder })
  expect(stdout).toBe('[7] 410\n'.repeat(3))
  // It has no client of its own, and so no native codecs.
  expect(await textOf('@millrace/feed', 'package/package.json')).not.toContain('optionalDependencies')
  expect(bytesBelow(join(folder, 'node_modules/@millrace/feed/dist')) / 1e6).toBeLessThanOrEqual(0.3)
})

describe('@millrace/kafkajs, installed alone as kafkajs', () => {
  let folder: string

  beforeAll(async () => {
    folder = join(work, 'kafkajs')
    await install(folder, 'npm', [`kafkajs@file:${tarballs.get('@millrace/kafkajs')}`, '--omit=optional'])
  })

  it('runs a program that imports and requires it, and lets the process exit', async () => {
    await using cluster = await startCluster()
    const env = { ...process.env, KAFKAJS_LOG_LEVEL: 'nothing' }
    const { stdout } = await run(process.execPath, ['kafkajs.js', cluster.bootstrap], { cwd: folder, env })
    expect(JSON.parse(stdout)).toEqual({
      value: 'tea',
      classes: 1,
      // Peer ranges and OpenTelemetry's instrumentation look at it.
      version: expect.stringMatching(/^2\.2\.\d+$/),
      deep: ['LEVELS', 'DefaultPartitioner', 'MemberAssignment'],
    })
    expect(readdirSync(join(folder, 'node_modules')).filter((name) => !name.startsWith('.'))).toEqual([
      'kafkajs',
    ])
  })

  it.each([
    ['types.mts', 'kafkajs'],
    ['types.cts', 'kafkajs/types'],
  ])("has every name of kafkajs's types, with an equivalent type: %s imports %s", async (file, specifier) => {
    writeFileSync(join(folder, file), typeProgram(specifier))
    await compile(folder, file)
  })
})

describe('each package', () => {
  const ALONE = new Set([
    'cli',
    'client',
    'consumer-client',
    'feed',
    'kafkajs',
    'nestjs',
    'postgres',
    'producer-client',
    'schemas',
    'testkit',
    'webhook',
  ])

  /** The examples are published nowhere. */
  const published = globSync('*/package.json', { cwd: join(root, 'packages') })
    .map((file) => dirname(file))
    .filter((name) => name !== 'examples')

  let findings: Record<string, Findings>
  beforeAll(async () => {
    const program = join(import.meta.dirname, 'lint-tarballs.ts')
    const { stdout } = await run(process.execPath, [program, ...tarballs.values()], { maxBuffer: 64 << 20 })
    findings = JSON.parse(stdout) as typeof findings
  })

  it.each(published)('%s is clean to publint and attw', (name) => {
    const { publint, attw } = findings[tarballs.get(name === 'cli' ? 'millrace' : `@millrace/${name}`)!]!
    expect(publint).toEqual([])
    // Only the packages that install alone promise to work with `require`.
    const unpromised = ALONE.has(name) ? [] : ['node10', 'node16-cjs']
    expect(attw.filter(({ resolutionKind = '' }) => !unpromised.includes(resolutionKind))).toEqual([])
  })
})
