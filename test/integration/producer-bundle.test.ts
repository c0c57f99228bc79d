/** What an application pays for a producer: the contents of its bundle, and the files that its import loads. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { apiNames } from '@millrace/protocol'
import { startCluster } from '@millrace/testkit'
import { pack, run } from '../rig/installed-packages.ts'
import {
  bundleProgram,
  installProducers,
  minimalProducer,
  PRODUCER_PACKAGES,
} from '../rig/producer-bundle.ts'

const BUNDLE_BYTES_MAX = 360_000
const IMPORT_BYTES_MAX = 2_400_000
/** Scheduling creates a topic and reads its limits, and a transaction may ask how it ended. */
const PRODUCER_APIS =
  `AddOffsetsToTxn AddPartitionsToTxn ApiVersions CreateTopics DescribeConfigs DescribeTransactions EndTxn
  FindCoordinator InitProducerId ListOffsets Metadata Produce ReserveScheduleBytes SaslAuthenticate SaslHandshake SchemaRegistry
  TxnOffsetCommit`.split(/\s+/)
/** For each part, a text that survives minification. */
const MARKERS = {
  consumer: 'cooperative-sticky',
  'heartbeat thread': 'parentPort',
  admin: 'describeCluster',
  scheduler: 'ScheduledMessages',
  server: 'log.flush.interval.ms',
}

const tarballs = pack()
const folder = mkdtempSync(join(tmpdir(), 'millrace-producer-'))
const partsIn = (code: string): string[] =>
  Object.entries(MARKERS).flatMap(([part, marker]) => (code.includes(marker) ? [part] : []))
const apisIn = (code: string): string[] =>
  Array.from(code.matchAll(/key:[\de]+,name:"(\w+)",servedBy/g), ([, api]) => api!).toSorted()
const node = async (...args: string[]): Promise<string> =>
  (await run(process.execPath, args, { cwd: folder })).stdout

beforeAll(() => installProducers(folder, tarballs))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

it('a bundle of everything has each marker', async () => {
  const { code } = await bundleProgram(folder, "export * from 'millrace'")
  expect(partsIn(code)).toEqual(Object.keys(MARKERS))
})

describe.each(PRODUCER_PACKAGES)('the bundle of a producer from %s', (name) => {
  it('has only the code and the APIs of a producer', async () => {
    const { code } = await bundleProgram(folder, minimalProducer(name))
    expect(partsIn(code)).toEqual([])
    expect(apisIn(code)).toEqual(PRODUCER_APIS)
    expect(Buffer.byteLength(code)).toBeLessThanOrEqual(BUNDLE_BYTES_MAX)
  })

  it.each(['esm', 'cjs'] as const)('sends, schedules and commits on both wires, as %s', async (format) => {
    const program = `import { Producer } from '${name}'
      async function produce(wire) {
        const producer = new Producer({ bootstrap: process.argv[2], transactionalId: wire, wire })
        await producer.send('flights', { value: 'SFO' })
        const { dueAt } = await producer.schedule('flights', { value: 'BOS' }, { cron: '0 0 9 1 1 * 2090', id: wire })
        await producer.transaction((tx) => tx.send('flights', { value: 'JFK' }))
        await producer.close()
        console.log(new Date(dueAt).toISOString())
      }
      produce('native').then(() => produce('kafka'))`
    const { file } = await bundleProgram(folder, program, format)
    await using cluster = await startCluster()
    expect(await node(file, cluster.bootstrap)).toBe('2090-01-01T09:00:00.000Z\n'.repeat(2))
  })
})

it('each export of millrace, bundled alone, declares every API that it names', async () => {
  const names = await node(
    '--input-type=module',
    '-e',
    "console.log(...Object.keys(await import('millrace')))",
  )
  for (const name of names.trim().split(' ')) {
    const { code } = await bundleProgram(folder, `export { ${name} } from 'millrace'`)
    const declared = apisIn(code)
    expect(
      apiNames.filter((api) => code.includes(`"${api}"`) && !declared.includes(api)),
      name,
    ).toEqual([])
  }
})

it('a bundle with only the admin client has the APIs that a producer lacks', async () => {
  const program = `import { Admin } from 'millrace'
    const admin = new Admin({ bootstrap: process.argv[2] })
    console.log(await admin.listGroups())
    await admin.close()`
  const { file } = await bundleProgram(folder, program)
  await using cluster = await startCluster()
  expect(await node(file, cluster.bootstrap)).toBe('[]\n')
})

it('importing millrace loads neither a server nor another package', async () => {
  const program = `import { registerHooks } from 'node:module'
    import { fileURLToPath } from 'node:url'
    registerHooks({ load: (url, context, next) => (url.startsWith('file:') && console.log(fileURLToPath(url)), next(url, context)) })
    await import('millrace')`
  const files = (await node('--input-type=module', '-e', program)).trim().split('\n')
  expect(files.filter((file) => !file.includes('/node_modules/millrace/dist/'))).toEqual([])
  const code = files.map((file) => readFileSync(file, 'utf8')).join('')
  expect(partsIn(code)).not.toContain('server')
  expect(code.length).toBeLessThanOrEqual(IMPORT_BYTES_MAX)
})
