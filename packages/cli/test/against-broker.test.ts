import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type RunningServer, startEmbeddedServer } from '@millrace/server'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { volumeTest } from '../../../test/rig/volume.ts'
import { callCli, type CliResult, jsonLines, runCli, wordsOf } from './run-cli.ts'
import { hasProcessStatistics } from '../../../test/rig/machine-features.ts'

let server: RunningServer
let folder: string

beforeAll(async () => {
  server = await startEmbeddedServer()
  folder = mkdtempSync(join(tmpdir(), 'millrace-cli-'))
  vi.stubEnv('MILLRACE_BOOTSTRAP', server.bootstrap)
})
afterAll(async () => {
  vi.unstubAllEnvs()
  await server.close()
  rmSync(folder, { recursive: true })
})

/** @param input for `produce`, by way of a file */
async function cli(args: string, input: string | null = null): Promise<CliResult> {
  const path = join(folder, 'input')
  if (input !== null) writeFileSync(path, input)
  return await callCli([...wordsOf(args), ...(input === null ? [] : ['--file', path])])
}

async function json(args: string): Promise<Record<string, unknown>> {
  const { stdout, stderr, code } = await cli(`${args} --output json`)
  expect(code, stderr).toBe(0)
  return JSON.parse(stdout) as Record<string, unknown>
}

describe('millrace topic', () => {
  test('creates, lists, describes, alters and deletes', async () => {
    expect(await cli('topic create orders --partitions 3 --config retention.ms=1000')).toMatchObject({
      code: 0,
      stdout: 'created topic orders with 3 partitions, 1 replica each\n',
    })
    expect((await cli('topic list')).stdout).toMatch(
      /^TOPIC +PARTITIONS +ID +REPLICATION +SIZE\norders +3 +\S{22} +1 +0 B\n$/,
    )
    await cli('topic alter orders --set retention.ms=2000 --partitions 4')
    expect(await json('topic describe orders')).toMatchObject({
      name: 'orders',
      partitions: [0, 1, 2, 3].map((partition) => ({
        partition,
        leader: 1,
        logStartOffset: 0,
        endOffset: 0,
      })),
      configs: [{ name: 'retention.ms', value: '2000', source: 'dynamic-topic' }],
    })
    expect(await cli('topic alter orders --unset retention.ms --unset segment.byte')).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/^error: topic orders has no configuration segment.byte\n/),
    })
    await cli('topic alter orders --unset retention.ms')
    expect(await json('topic describe orders')).toMatchObject({ configs: [] })
    await cli('topic create left')
    expect(await cli('topic delete missing left lost left')).toMatchObject({
      code: 1,
      stdout: 'deleted topic left\n',
      stderr: expect.stringContaining('2 of 3 failed'),
    })
    expect(await json('topic delete orders')).toEqual({ deleted: ['orders'] })
    expect(await json('topic list')).toEqual({ topics: [] })
  })

  test('becomes compacted with records in it, and says what becomes of them', async () => {
    await cli('topic create states')
    await cli('produce states', 'no key\n')
    expect(await json('topic describe states')).toMatchObject({ partitions: [{ compactions: [] }] })
    expect(await cli('topic alter states --set cleanup.policy=compact --force')).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('compaction removes the existing ones'),
    })
    const compaction = { broker: 1, compactedAt: null, fault: null }
    const described = await json('topic describe states')
    expect(described).toMatchObject({ partitions: [{ endOffset: 1, compactions: [compaction] }] })
    expect((await cli('topic describe states')).stdout).toMatch(/ DIRTY .*\n +0 +1 +\S+ B +100% +never\n/)
    expect(await cli('produce states', 'no key\n')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('a compacted topic takes no record without key'),
    })
    await cli('topic delete states')
  })

  test('is altered as a whole or not at all', async () => {
    await cli('topic create whole --partitions 3')
    expect(await cli('topic alter whole --set retention.ms=1000 --partitions 2')).toMatchObject({ code: 1 })
    expect(await json('topic describe whole')).toMatchObject({ configs: [] })
    expect(await cli('topic alter whole --set retention.ms=soon --partitions 4')).toMatchObject({ code: 1 })
    const { partitions } = await json('topic describe whole')
    expect(partitions).toHaveLength(3)
  })

  test('that exists or does not is an error with a way out', async () => {
    await cli('topic create once')
    expect(await cli('topic create once')).toMatchObject({
      code: 1,
      stdout: '',
      stderr: expect.stringMatching(
        /^error: .*TOPIC_ALREADY_EXISTS.*\nLook at it with .*--if-not-exists\.\n$/,
      ),
    })
    expect(await json('topic create once --if-not-exists')).toEqual({ name: 'once', created: false })
    expect(await cli('topic describe nowhere')).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/^error: .*UNKNOWN_TOPIC_OR_PARTITION.*\nList the topics .*\n$/),
    })
  })
})

describe('millrace broker decommission', () => {
  test('of a broker that is not there is an error, also when nothing would change', async () => {
    for (const option of ['', ' --dry-run'])
      expect(await cli(`broker decommission 9${option}`)).toMatchObject({
        code: 1,
        stderr: expect.stringMatching(/^error: .*9.*BROKER_ID_NOT_REGISTERED.*\nList the brokers/),
      })
  })
})

describe('millrace produce and consume', () => {
  test('carry keys, nulls and headers through, as text', async () => {
    await cli('topic create scores')
    const produced = await cli(
      'produce scores --key-separator : --null NULL --headers from=test',
      'ada:42\nbob:NULL\neve:1:2\n',
    )
    expect(produced.stdout).toMatch(/^produced 3 records, \d+ B, to scores \(1 partition\)/)
    expect((await cli('consume scores --exit-at-end')).stdout).toBe('42\nnull\n1:2\n')
    const { stdout, stderr } = await cli('consume scores --exit-at-end --format key-value --key-separator =')
    expect([stdout, stderr]).toEqual(['ada=42\nbob=null\neve=1:2\n', '3 records\n'])
    expect((await cli('consume scores --exit-at-end --format full')).stdout).toMatch(
      /^scores-0 @ 0 {2}20\d\d-\S+Z {2}key=ada {2}value=42 {2}headers from=test\n/,
    )
  })

  test('are inverse to each other as JSON, bytes that are not valid included', async () => {
    await cli('topic create copy-of-source --partitions 2')
    await cli('topic create source --partitions 2')
    const records = [
      {
        key: 'a',
        value: '{"n":1}',
        headers: [{ key: 'h', value: 'x' }],
        partition: 0,
        timestamp: 1_700_000_000_000,
      },
      {
        key: { base64: '/w==' },
        value: null,
        headers: [{ key: 'h', value: null }],
        partition: 1,
        timestamp: 1_700_000_000_001,
      },
    ]
    await cli('produce source --json', records.map((record) => JSON.stringify(record)).join('\n'))
    const dump = await cli('consume source --exit-at-end --output json')
    expect(jsonLines(dump.stdout).toSorted((a, b) => Number(a.partition) - Number(b.partition))).toEqual(
      records.map((record) => ({ topic: 'source', offset: 0, ...record })),
    )
    await cli('produce copy-of-source --json', dump.stdout)
    const copy = await cli('consume copy-of-source --exit-at-end --output json')
    const renamed = copy.stdout.replaceAll('copy-of-source', 'source')
    expect(renamed.split('\n').toSorted()).toEqual(dump.stdout.split('\n').toSorted())
  })

  test('keep the headers of a line beside those of every record', async () => {
    await cli('topic create tagged')
    await cli('produce tagged --json --headers from=test', '{"value":"x","headers":{"trace":"7"}}')
    const { stdout } = await cli('consume tagged --exit-at-end --format full')
    expect(stdout).toMatch(/ headers trace=7 from=test\n$/)
  })

  test('read a file, and stop where they are told to', async () => {
    await cli('topic create counting')
    const path = join(folder, 'lines.txt')
    writeFileSync(path, Array.from({ length: 5000 }, (_, index) => `${index}\n`).join(''))
    expect(await json(`produce counting --file ${path} --compression gzip`)).toMatchObject({
      records: 5000,
      partitions: [0],
    })
    expect((await cli('consume counting --from 4998 --exit-at-end')).stdout).toBe('4998\n4999\n')
    expect((await cli('consume counting --max 2')).stdout).toBe('0\n1\n')
    expect((await cli('consume counting --from -1h --max 1')).stdout).toBe('0\n')
    expect((await cli('consume counting --from 2999-01-01 --exit-at-end')).stdout).toBe('')
    const [first] = jsonLines((await cli('consume counting --max 1 --output json')).stdout)
    expect((await cli(`consume counting --from ${String(first!.timestamp)} --max 1`)).stdout).toBe('0\n')
    expect((await cli('consume counting --from earliest --max 1')).stdout).toBe('0\n')
    expect(await cli('consume counting --from 5001 --max 1')).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/counting-0 has no offset 5001.*\n.*--from earliest/),
    })
  })

  test('store nothing of a file with a wrong line, and say how much of a stream was stored before it', async () => {
    await cli('topic create broken')
    const input = '{"value":1}\n\n{"value"\n'
    expect(await cli('produce broken --json', input)).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/^error: .*input: line 3 is not JSON: .*; nothing was stored\n/),
    })
    expect((await cli('consume broken --exit-at-end')).stdout).toBe('')
    expect(await runCli(['produce', 'broken', '--json'], { input })).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/^error: line 3 is not JSON: .*1 record was stored/),
    })
    expect((await cli('consume broken --exit-at-end')).stdout).toBe('1\n')
  })

  test('carry bytes through a pipe that are no text, and say so', async () => {
    await cli('topic create raw')
    const input = Buffer.from('Zürich\n', 'latin1')
    expect(await runCli(['produce', 'raw'], { input })).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(/^line 1 is not UTF-8: .*; its bytes are stored as they are\n$/),
    })
    const { stdout } = await cli('consume raw --exit-at-end --output json')
    expect(JSON.parse(stdout)).toMatchObject({ value: { base64: input.subarray(0, -1).toString('base64') } })
  })
})

describe('millrace perf', () => {
  const figures = {
    elapsedMs: expect.any(Number),
    recordsPerSecond: expect.any(Number),
    brokerCpu: hasProcessStatistics ? { user: expect.any(Number), system: expect.any(Number) } : null,
  }

  volumeTest('measures producing, consuming and latency', async () => {
    const produced = await json(
      `perf produce bench --create-partitions 2 --records 20000 --size 50 --broker-pid ${process.pid}`,
    )
    expect(produced).toMatchObject({
      name: 'produce',
      records: 20_000,
      bytes: 1_000_000,
      latency: { count: 20 },
      ...figures,
    })
    const consumed = await json(`perf consume bench --broker-pid ${process.pid}`)
    expect(consumed).toMatchObject({
      name: 'consume',
      records: 20_000,
      bytes: 1_000_000,
      latency: null,
      ...figures,
    })
    const latency = await json('perf latency bench --rate 500 --duration 1')
    expect(latency).toMatchObject({ name: 'latency', records: 1000, latency: { count: 500 } })
  })

  test('takes records as large as the topic does, and says where that is decided', async () => {
    await cli('topic create large --partitions 1 --config max.message.bytes=3000000')
    expect(await json('perf produce large --size 2500000 --records 3')).toMatchObject({ bytes: 7_500_000 })
    expect(await cli('produce large', 'x'.repeat(2_500_000))).toMatchObject({ code: 0 })
    expect(await cli('produce large', 'x'.repeat(3_500_000))).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/at most 3000000 .*\n.*max\.message\.bytes/),
    })
  })

  test('says which line is larger than any record', async () => {
    expect(await cli('produce large', `a\n${'x'.repeat(34_000_000)}\n`)).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/line 2: a record of 34\.0 MB; .*\n.*one record per line/),
    })
  })

  test('prints a table for people', async () => {
    const { stdout } = await cli('perf produce bench --create-partitions 2 --records 1000')
    expect(stdout).toMatch(/RECORDS +SECONDS +RECORDS\/S +THROUGHPUT +P50 +P99 +P99\.9 +CLIENT CPU\n +1,000 /)
  })
})
