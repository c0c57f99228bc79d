/** Every client gets the same answers from the bucket as from disk, and both are what was written. */
import { randomBytes } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Offset } from '@millrace/base'
import { Admin, type IsolationLevel } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { RecordBatchView } from '@millrace/record'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { kafkaClassPath } from '../../ecosystem/java-program.ts'
import { SHORT_RUN_JVM } from '../../rig/java.ts'
import { RawConnection, type RawWire } from '../../rig/raw-connection.ts'
import type { S3Server } from '../../rig/s3-server.ts'
import { At, listOffset } from '../../rig/tiered-partition.ts'
import { findKcat, runTool } from '../../rig/tool.ts'
import { BucketCluster, TIERED, WAIT } from './bucket-cluster.ts'

const TOPIC = 'history'
const WIRES = ['native', 'kafka'] as const
const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const
/** Stands in the headers of the records that must leave the disk. */
const OLD = 'an-old-record'
const FETCH_VERSION = 12

interface Written {
  readonly offset: number
  readonly timestamp: number
  readonly line: string
  readonly isAborted: boolean
}

interface Questions {
  readonly reads: readonly { readonly isolationLevel: IsolationLevel; readonly from: number }[]
  readonly times: readonly number[]
}

/** @returns a line for each record that it has read, and then one for each time's offset */
type Client = (bootstrap: string, questions: Questions, lastOffset: number) => Promise<string[]>

type Text = string | Buffer | null

function lineOf(offset: number, timestamp: number, key: Text, value: Text, headers: object): string {
  const pairs = Object.entries(headers).map(([name, text]) => `${name}=${text}`)
  return `${offset} ${timestamp} ${key ?? 'NULL'} ${value ?? 'NULL'} ${pairs.join()}`
}

/**
 * Two transactions at a time overlap each other and several objects, with plain batches of each codec between them. The
 * last records fill a segment, and stay on disk.
 */
async function writeHistory(bootstrap: string): Promise<{ written: Written[]; oldEndOffset: number }> {
  const written: Written[] = []
  // They lie ahead of the markers' timestamps, so that no look-up finds a marker.
  const firstMs = Date.now() + 1_800_000
  let count = 0
  const send = async (
    sender: Pick<Producer, 'send'>,
    records: number,
    age: string,
    isAborted = false,
  ): Promise<void> => {
    const sent = Array.from({ length: records }, async () => {
      const n = count++
      // Timestamps rise only on the whole. The greatest one belongs to an old record.
      const timestamp = firstMs + (n === 700 ? 100_000 : 10 * n - (n % 7) * 25)
      const key = n % 5 === 0 ? null : `key-${n}`
      const value = n % 11 === 0 ? null : randomBytes(500).toString('hex')
      const headers = { age, n: String(n) }
      const { offset } = await sender.send(TOPIC, { key, value, headers, timestamp })
      written.push({ offset, timestamp, isAborted, line: lineOf(offset, timestamp, key, value, headers) })
    })
    await Promise.all(sent)
  }
  await using stack = new AsyncDisposableStack()
  const plain = CODECS.map((compression) => stack.use(new Producer({ bootstrap, compression })))
  await using outer = new Producer({ bootstrap, transactionalId: 'outer' })
  await using inner = new Producer({ bootstrap, transactionalId: 'inner', compression: 'lz4' })
  const refusal = new Error('abort')
  const transact = (producer: Producer, isAborted: boolean, between: () => Promise<void>): Promise<void> =>
    producer
      .transaction(async (tx) => {
        await send(tx, 20, OLD, isAborted)
        await between()
        await send(tx, 20, OLD, isAborted)
        if (isAborted) throw refusal
      })
      .catch((error: unknown) => expect(error).toBe(refusal))
  for (const abortsOuter of [true, false])
    for (const abortsInner of [true, false])
      await transact(outer, abortsOuter, () =>
        transact(inner, abortsInner, async () => {
          for (const producer of plain) await send(producer, 40, OLD)
        }),
      )
  const oldEndOffset = Math.max(...written.map(({ offset }) => offset)) + 1
  await send(plain[0]!, 1300, 'new')
  return { written: written.sort((a, b) => a.offset - b.offset), oldEndOffset }
}

function ours(wire: RawWire): Client {
  return async (bootstrap, { reads, times }, lastOffset) => {
    const lines: string[] = []
    for (const { isolationLevel, from } of reads) {
      await using consumer = new Consumer({ bootstrap, wire, isolationLevel, partitionMaxBytes: 50_000 })
      for await (const { offset, timestamp, key, value, headers } of consumer.read(TOPIC, {
        from: { offset: from },
      })) {
        const texts = headers.map((header) => [header.key, Buffer.from(header.value!)])
        lines.push(lineOf(offset, timestamp, key, value, Object.fromEntries(texts)))
        if (offset === lastOffset) break
      }
    }
    await using admin = new Admin({ bootstrap, wire })
    for (const timestamp of times) {
      const [found] = await admin.listOffsets([{ topic: TOPIC, partition: 0, at: { timestamp } }])
      lines.push(String(found!.offset))
    }
    return lines
  }
}

async function linesOf(program: string, args: readonly string[]): Promise<string[]> {
  const { code, stdout, stderr } = await runTool(program, args)
  expect(code, stderr).toBe(0)
  return stdout.toString().trimEnd().split('\n')
}

function kcat(program: string): Client {
  return async (bootstrap, { reads, times }) => {
    const lines: string[] = []
    const format = ['-f', '%o %T %k %s %h\n', '-X', 'check.crcs=true', '-X', 'fetch.wait.max.ms=20']
    for (const { isolationLevel, from } of reads) {
      const place = ['-t', TOPIC, '-p', '0', '-o', String(from), '-X', `isolation.level=${isolationLevel}`]
      lines.push(...(await linesOf(program, ['-CeqZ', '-b', bootstrap, ...place, ...format])))
    }
    for (const time of times) {
      const [answer] = await linesOf(program, ['-Q', '-b', bootstrap, '-t', `${TOPIC}:0:${time}`])
      lines.push(answer!.split(' ').at(-1)!)
    }
    return lines
  }
}

function java(classPath: string): Client {
  const program = [
    ...SHORT_RUN_JVM,
    '-cp',
    classPath,
    join(import.meta.dirname, '../../ecosystem/PartitionDump.java'),
  ]
  return (bootstrap, { reads, times }) =>
    linesOf('java', [
      ...program,
      bootstrap,
      TOPIC,
      ...reads.map(({ isolationLevel, from }) => `${isolationLevel}:${from}`),
      ...times.map((time) => `time:${time}`),
    ])
}

async function fetchAll(port: number, wire: RawWire, endOffset: number): Promise<Buffer> {
  using connection = await RawConnection.open(port, wire)
  const chunks: Buffer[] = []
  for (let offset = 0; offset < endOffset;) {
    const partitions = [{ partition: 0, fetchOffset: offset as Offset, partitionMaxBytes: 2 ** 20 }]
    const request = { maxWaitMs: 5000, minBytes: 1, topics: [{ topic: TOPIC, partitions }] }
    const { responses } = await connection.request('Fetch', FETCH_VERSION, request)
    const { errorCode, records } = responses[0]!.partitions[0]!
    expect(errorCode).toBe(0)
    const bytes = Buffer.from(records as Uint8Array)
    chunks.push(bytes)
    for (let position = 0; position < bytes.length;) {
      const batch = new RecordBatchView(bytes).at(bytes, position)
      offset = batch.lastOffset + 1
      position = batch.end
    }
  }
  return Buffer.concat(chunks)
}

function segmentsIn(folder: string): Buffer {
  const paths = readdirSync(folder, { recursive: true, encoding: 'utf8' })
  const segments = paths.filter((path) => path.includes(TOPIC) && path.endsWith('.log')).sort()
  return Buffer.concat(segments.map((path) => readFileSync(join(folder, path))))
}

export function sameRecords(server: () => S3Server): void {
  const [kcatPath, classPath] = [findKcat(), kafkaClassPath(['kafka-clients'])]
  const clients = Object.entries({
    'our client on the native wire': ours('native'),
    "our client on Kafka's wire": ours('kafka'),
    ...(kcatPath !== null && { kcat: kcat(kcatPath) }),
    ...(classPath !== null && { Java: java(classPath) }),
  })

  describe('a tiered topic', () => {
    let rig: BucketCluster
    let written: Written[]
    let oldEndOffset: number
    let stored: Buffer
    const lastOffset = (): number => written.at(-1)!.offset

    beforeAll(async () => {
      rig = await BucketCluster.start(server(), { settings: { 'remote.storage.object.bytes': 128 * 1024 } })
      await using admin = rig.cluster.admin()
      await admin.createTopics([{ name: TOPIC, partitions: 1, configs: TIERED }])
      ;({ written, oldEndOffset } = await writeHistory(rig.cluster.bootstrap))
      await rig.succeeds('backup now')
      stored = segmentsIn(rig.cluster.node(1).data)
    })
    afterAll(() => rig[Symbol.asyncDispose]())

    function givesWhatWasWritten(): void {
      it.for(clients)('%s gets the records, and their offsets by time', async ([, client]) => {
        // The last read begins within two aborted transactions, in a later object than their first records.
        const reads = [
          { isolationLevel: 'read_uncommitted', from: 0 },
          { isolationLevel: 'read_committed', from: 0 },
          { isolationLevel: 'read_committed', from: 230 },
        ] as const
        const times = [0, 95, 333, 690, 700].map((index) => written[index]!.timestamp)
        const expected = [
          ...reads.flatMap(({ isolationLevel, from }) =>
            written
              .filter(
                ({ offset, isAborted }) =>
                  offset >= from && !(isAborted && isolationLevel === 'read_committed'),
              )
              .map(({ line }) => line),
          ),
          ...times.map((time) => String(written.find(({ timestamp }) => timestamp >= time)!.offset)),
        ]
        const lines = await client(rig.cluster.bootstrap, { reads, times }, lastOffset())
        // A whole diff would have megabytes.
        const wrong = expected.findIndex((line, index) => lines[index] !== line)
        expect(lines[wrong], `line ${wrong}`).toBe(expected[wrong])
        expect(lines.length).toBe(expected.length)
      })

      it.for(WIRES)('fetches on the %s wire get the bytes of the segments', async (wire) => {
        const fetched = await fetchAll(rig.cluster.node(1).port, wire, lastOffset() + 1)
        expect(fetched.length).toBe(stored.length)
        expect(fetched.equals(stored)).toBe(true)
      })

      it.for(WIRES)('ListOffsets on the %s wire knows the special offsets', async (wire) => {
        const { port, data } = rig.cluster.node(1)
        const answers = Object.entries(At).map(async ([name, at]) => [
          name,
          await listOffset(port, TOPIC, at, wire),
        ])
        const { offset, timestamp } = written.reduce((a, b) => (b.timestamp > a.timestamp ? b : a))
        expect(offset).toBeLessThan(oldEndOffset)
        expect(Object.fromEntries(await Promise.all(answers))).toMatchObject({
          start: { offset: 0 },
          end: { offset: lastOffset() + 1 },
          maxTimestamp: { offset, timestamp },
          localStart: { offset: new RecordBatchView(segmentsIn(data)).baseOffset },
          lastTiered: { offset: lastOffset() },
          firstPendingUpload: { offset: lastOffset() + 1 },
        })
      })
    }

    describe('with all records on disk', () => {
      beforeAll(async () => {
        expect(await rig.offset(TOPIC, 'localStart')).toBe(0)
        expect(stored.includes(OLD)).toBe(true)
      })
      givesWhatWasWritten()
    })

    describe('with its old records only in the bucket', () => {
      beforeAll(async () => {
        await using admin = rig.cluster.admin()
        await admin.alterConfigs([{ type: 'topic', name: TOPIC, set: { 'local.retention.bytes': '1' } }])
        await vi.waitUntil(async () => (await rig.offset(TOPIC, 'localStart')) >= oldEndOffset, WAIT)
        await vi.waitFor(() => expect(segmentsIn(rig.cluster.node(1).data).includes(OLD)).toBe(false), WAIT)
      })
      givesWhatWasWritten()
    })
  })
}
