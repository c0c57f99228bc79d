/** The published clients on the oldest Node that they promise. Their sources are written for a newer one. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Admin } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import { startCluster } from '@millrace/testkit'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { BrokerProcess } from '../rig/broker-process.ts'
import { Authority } from '../rig/certificates.ts'
import { freePort } from '../rig/free-port.ts'
import { install, LIKE_NPM, pack, run } from '../rig/installed-packages.ts'
import { QUICK_COORDINATORS } from '../rig/quick-coordinators.ts'
import { WAIT_MS } from '../rig/time-limits.ts'

const OLDEST = '20.18.0'
const NODE = `node-${process.platform}-${process.arch}`
const CLIENTS = [
  'client',
  'producer-client',
  'consumer-client',
  'schemas',
  'postgres',
  'feed',
  'webhook',
  'nestjs',
].map((name) => `@millrace/${name}`)
/** Newer names that the bundles may use, because they first check that Node has them. */
const GUARDED = /^(node:zlib:zstd\w+|SuppressedError)$/
/** Arrays have most of the names of the iterator helpers, so only the call before one gives it away. */
const ITERATOR_HELPER = /\.(keys|values|entries)\(\)\s*\.(?!next\b|return\b)\w+\(/g

const cwd = mkdtempSync(join(tmpdir(), 'millrace-node-20-'))
const oldest = join(cwd, 'node_modules', NODE, 'bin/node')

const tarballs = pack()

beforeAll(async () => {
  await install(cwd, 'pnpm', [
    ...CLIENTS.map((name) => `file:${tarballs.get(name)}`),
    `kafkajs@file:${tarballs.get('@millrace/kafkajs')}`,
    `${NODE}@${OLDEST}`,
    '@bufbuild/protobuf@2.17.0',
    '--config.auto-install-peers=false',
    ...LIKE_NPM,
  ])
})
afterAll(() => rmSync(cwd, { recursive: true }))

async function printed(node: string, ...args: string[]) {
  const env = { ...process.env, KAFKAJS_NO_PARTITIONER_WARNING: '1' }
  return JSON.parse((await run(node, args, { cwd, env, timeout: WAIT_MS })).stdout)
}

/** @returns the built-in names in `code` that the Node of this test has, and the oldest lacks */
async function tooNew(code: string): Promise<string[]> {
  const matches = (pattern: RegExp) => new Set(code.match(pattern))
  // Asked for in this way, a module that Node lacks is undefined, and no error.
  const modules = matches(/(?<=(?<!getBuiltinModule\?\.\()["'])node:[\w/]+(?=["'])/g)
  const [now, then] = await Promise.all(
    [process.execPath, oldest].map((node) => printed(node, 'built-ins.cjs', ...modules)),
  )
  const globals = matches(/(?<![.\w#])[A-Z]\w+(?=[.(]\S)/g)
  const members = matches(/(?<![.\w#])\w+\.\w+\b(?!\?\.)/g)
  const calls = matches(/\.\w+(?=\()/g)
  // Our own methods may share a name with a new one. The compiler's `lib` keeps the built-in ones out of the sources.
  const ourMethods = matches(/(?<=^\s+(?:async |static |\*)*)\w+(?=\(.*\) \{$|: )/gm)
  const isUsed = (name: string): boolean => {
    if (name.startsWith('.')) return calls.has(name) && !ourMethods.has(name.slice(1))
    const [, module, member] = /^node:(.+):(\w+)$/.exec(name) ?? []
    if (member === undefined) return modules.has(name) || globals.has(name) || members.has(name)
    return members.has(`node_${module.replace('/', '_')}.${member}`) || isUsed(`.${member}`)
  }
  const known = new Set(then)
  const newer = [...new Set<string>(now)].filter((name) => !known.has(name) && !GUARDED.test(name))
  return [...newer.filter(isUsed), ...matches(ITERATOR_HELPER)]
}

describe('a bundle uses nothing that Node 20 lacks', () => {
  it.each([...CLIENTS, 'kafkajs'])('%s', async (name) => {
    const dist = join(cwd, 'node_modules', name, 'dist')
    const files = readdirSync(dist, { recursive: true }).filter((file) => /\.c?js$/.test(file))
    const paths = files.map((file) => join(dist, file))
    for (const path of paths) await run(oldest, ['--check', path])
    const code = paths.map((path) => readFileSync(path, 'utf8')).join('\n')
    expect(code).toContain(name === '@millrace/webhook' ? 'webhook-signature' : 'withResolvers')
    const advice = 'avoid these, or add them to scripts/bundling/node-20-stand-ins.ts'
    expect(await tooNew(code), advice).toEqual([])
  })

  it('the search finds each kind of newer name', async () => {
    const code = `Promise.try(f); a.union(b); new DisposableStack(); map.values().map(f); buffer.transfer?.(0)
      require("node:sqlite"); let node_fs = require("node:fs"); (0, node_fs.globSync)("*"); Promise.all([])`
    expect((await tooNew(code)).toSorted()).toEqual([
      '.union',
      '.values().map(',
      'DisposableStack',
      'Promise.try',
      'node:fs:globSync',
      'node:sqlite',
    ])
  })
})

it('everything but zstd and state on disk works, imported and required, and those say why not', async () => {
  const authority = await Authority.create()
  const { cert, key } = await authority.issue(['127.0.0.1'])
  const secured = `127.0.0.1:${await freePort()}`
  await using broker = await BrokerProcess.start({
    flush: 'os',
    listeners: (address) => `PLAINTEXT://${address},SASL_SSL://${secured}`,
    config: {
      ...QUICK_COORDINATORS,
      shards: 1,
      'group.min.session.timeout.ms': 1000,
      'ssl.keystore.key': key,
      'ssl.keystore.certificate.chain': cert,
      'sasl.enabled.mechanisms': 'SCRAM-SHA-512',
    },
  })
  const sasl = { mechanism: 'scram-sha-512', username: 'ada', password: 'analytical engine' } as const
  await using admin = new Admin({ bootstrap: broker.bootstrap })
  await admin.setScramUsers([{ name: sasl.username, password: sasl.password }])
  await admin.createTopics([{ name: 'zstd', partitions: 1 }])
  await vi.waitFor(async () => {
    await using producer = new Producer({
      bootstrap: secured,
      tls: { ca: authority.cert },
      sasl,
      compression: 'zstd',
    })
    await producer.send('zstd', { value: 'tea'.repeat(100) })
  }, WAIT_MS)

  const refusal = expect.stringContaining(`zstd needs Node 22.15 or newer; this is ${OLDEST}`)
  const expected = {
    node: OLDEST,
    codecs: ['none', 'gzip', 'snappy', 'lz4'],
    table: { tea: 'TEA', milk: 'MILK' },
    letters: ['not for sale'],
    state: { sums: [1, 2], onDisk: expect.stringMatching(/needs Node 22.15.*raise stateBytesMax/) },
    busy: 'kept',
    zstd: { send: refusal, read: refusal, run: refusal },
    kafkajs: { value: 'tea', sendZstd: refusal, readZstd: refusal },
    hasSameGlobals: true,
  }
  const seen = ['import', 'require'].map((way) =>
    printed(oldest, 'oldest-node.cjs', way, secured, authority.cert),
  )
  expect(await Promise.all(seen)).toEqual([expected, expected])
})

it.each(['import', 'require'])('the serdes for schemas work by %s', async (way) => {
  await using cluster = await startCluster({ schemaRegistry: true })
  const read = await printed(oldest, 'schema-formats.cjs', way, cluster.bootstrap, cluster.schemaRegistryUrl)
  expect(read).toEqual(['avro', 'json', 'protobuf'])
})

it.each([
  ['20.17.0', false],
  ['21.7.3', false],
  ['22.8.0', false],
  ['22.9.0', true],
  ['23.0.0', true],
])('on Node %s, a client loads: %s', async (version, loads) => {
  const program = `Object.defineProperty(process.versions, 'node', { value: '${version}' })
    try { require('@millrace/client'); console.log('null') } catch ({ message }) { console.log(JSON.stringify(message)) }`
  const refusal = `@millrace/client needs Node 20.18 or a newer 20, or 22.9 or newer; this is ${version}`
  expect(await printed(oldest, '--input-type=commonjs', '--eval', program)).toBe(loads ? null : refusal)
})
