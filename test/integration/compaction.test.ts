/** Compacted topics on a real broker: other people's clients and tools read them, and a compaction in trouble says why. */
import { randomBytes } from 'node:crypto'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Admin, string, topic } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { CompressionType, RecordBatchBuilder } from '@millrace/record'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { BrokerProcess } from '../rig/broker-process.ts'
import { groupClients, GroupMember, kafkaGo, kafkaTool, prepareKafkaTools } from '../rig/group-member.ts'
import { runMillrace } from '../rig/millrace-run.ts'
import { QUICK_COORDINATORS } from '../rig/quick-coordinators.ts'
import { RawConnection } from '../rig/raw-connection.ts'
import { SmallDisk } from '../rig/small-disk.ts'
import { WAIT_MS } from '../rig/time-limits.ts'
import { runTool } from '../rig/tool.ts'

type Batch = readonly (readonly [key: string | null, value: string | null])[]

const PATIENCE = { timeout: WAIT_MS, interval: 100 }
const CONFIG = {
  ...QUICK_COORDINATORS,
  'log.cleaner.backoff.ms': 50,
  'log.cleaner.dedupe.buffer.size': 2 ** 20,
}
const HOUR_MS = 3_600_000
const WRITTEN_AT = Date.now() - HOUR_MS

/** A topic that gets its records first, and is compacted afterwards. */
class States {
  readonly #broker: BrokerProcess
  readonly name: string

  private constructor(broker: BrokerProcess, name: string) {
    this.#broker = broker
    this.name = name
  }

  /** @param partitions the batches of each */
  static async create(
    broker: BrokerProcess,
    name: string,
    partitions: readonly (readonly Batch[])[],
  ): Promise<States> {
    await using admin = new Admin({ bootstrap: broker.bootstrap })
    await admin.createTopics([{ name, partitions: partitions.length }])
    using connection = await RawConnection.open(broker.port, 'kafka')
    for (let turn = 0; turn < partitions[0]!.length; turn++) {
      const compression = turn % 2 === 0 ? CompressionType.none : CompressionType.gzip
      const partitionData = partitions.map((batches, index) => ({
        index,
        records: bytesOf(batches[turn]!, compression),
      }))
      const { responses } = await connection.request('Produce', 9, {
        acks: -1,
        timeoutMs: 60_000,
        topicData: [{ name, partitionData }],
      })
      for (const { errorCode } of responses[0]!.partitionResponses) expect(errorCode).toBe(0)
    }
    return new States(broker, name)
  }

  async set(configs: Readonly<Record<string, string>>): Promise<void> {
    await using admin = new Admin({ bootstrap: this.#broker.bootstrap })
    await admin.alterConfigs([{ type: 'topic', name: this.name, set: configs }])
  }

  /** The lag ends the last segment, so that everything is compacted. */
  beginCompaction(): Promise<void> {
    return this.set({ 'cleanup.policy': 'compact', 'max.compaction.lag.ms': '1' })
  }

  async untilCompacted(): Promise<void> {
    await using admin = new Admin({ bootstrap: this.#broker.bootstrap })
    await vi.waitFor(async () => {
      const { replicas } = await admin.describeReplicas([this.name])
      const states = replicas.map(({ compaction }) => compaction?.fault ?? compaction?.dirtyBytes)
      expect(new Set(states)).toEqual(new Set([0]))
    }, PATIENCE)
  }

  async description(): Promise<string> {
    return (await runMillrace(['topic', 'describe', this.name, '--bootstrap', this.#broker.bootstrap])).output
  }

  async table(): Promise<Map<string, string>> {
    await using consumer = new Consumer({ bootstrap: this.#broker.bootstrap })
    const table = consumer.table(topic(this.name, { key: string(), value: string() }))
    await table.caughtUp
    return new Map(table)
  }

  get firstSegment(): string {
    return join(this.#broker.data, `${this.name}-0`, '00000000000000000000.log')
  }
}

function bytesOf(batch: Batch, compression: CompressionType): Buffer {
  const builder = new RecordBatchBuilder({ maxBytes: 2 ** 20 })
  for (const [key, value] of batch)
    if (!builder.tryAppend(WRITTEN_AT, key, value)) throw new Error('the batch is too large')
  return builder.build({ compression })
}

function keyed(keys: number, value: string | null): Batch {
  return Array.from({ length: keys }, (_, key) => [String(key), value])
}

prepareKafkaTools()
// This compiles the program.
kafkaGo.command('', '', '')

let broker: BrokerProcess
beforeAll(async () => {
  broker = await BrokerProcess.start({ config: CONFIG })
})
afterAll(() => broker[Symbol.asyncDispose]())

describe('a compacted topic, after a change of policy and a crash', () => {
  /** Keys, batch by batch. Whole batches go, and the first, middle and last records of others. */
  const KEYS = ['ab', 'acbda', 'a', 'b', 'xea', 'xb', 'ab']
  const TOMBSTONE = 12
  const KEPT = [3, 5, 10, TOMBSTONE, 14, 15]
  /** All partitions have the same keys, and each is read from another offset. */
  const starts = Array.from({ length: 16 }, (_, at) => ({ topic: 'states', partition: at, offset: at }))
  const valueAt = (partition: number, offset: number) =>
    offset === TOMBSTONE ? null : `${partition}@${offset}`
  const expected = starts
    .flatMap(({ partition, offset }) =>
      KEPT.filter((at) => at >= offset).map((at) => String(valueAt(partition, at))),
    )
    .sort()
  let states: States

  beforeAll(async () => {
    const partitions = starts.map(({ partition }) => {
      let offset = 0
      return KEYS.map((keys): Batch => keys.split('').map((key) => [key, valueAt(partition, offset++)]))
    })
    states = await States.create(broker, 'states', partitions)
    await states.beginCompaction()
    await states.untilCompacted()
    await states.set({ 'cleanup.policy': 'delete' })
    await broker.kill()
    await broker.startAgain()
  })

  it.for([...groupClients, kafkaGo])('is read from every offset by $name', async (client, { skip }) => {
    const command = client.command(broker.bootstrap, client.name, states.name)
    if (command === null) return skip(`${client.name} is not installed`)
    await using admin = new Admin({ bootstrap: broker.bootstrap })
    await admin.alterGroupOffsets(client.name, starts)
    await using member = new GroupMember(command)
    // Some print a tombstone as an empty line.
    await expect.poll(() => member.values.map((value) => value || 'null').sort(), PATIENCE).toEqual(expected)
  })

  it.each(['native', 'kafka'] as const)(
    'is read from every offset by our consumer, on the %s wire',
    async (wire) => {
      await using consumer = new Consumer({ bootstrap: broker.bootstrap, wire, partitionMaxBytes: 1 })
      const reader = consumer.assign(
        starts.map(({ offset, ...where }) => ({ ...where, from: { offset }, until: 'end' })),
      )
      const values: string[] = []
      for await (const { value, timestamp } of reader) {
        expect(timestamp).toBe(WRITTEN_AT)
        values.push(String(value))
      }
      expect(values.sort()).toEqual(expected)
    },
  )

  it('is read by log dump', async () => {
    const { code, output } = await runMillrace(['log', 'dump', states.firstSegment, '--records'])
    expect(code, output).toBe(0)
    expect(output.match(/0@\d+/g)).toEqual(KEPT.flatMap((offset) => valueAt(0, offset) ?? []))
  })

  it("is read by Kafka's DumpLogSegments", async ({ skip }) => {
    const command = kafkaTool('org.apache.kafka.tools.DumpLogSegments', [
      '--deep-iteration',
      '--files',
      states.firstSegment,
    ])
    if (command === null) return skip('Apache Kafka is not installed')
    const { code, stdout, stderr } = await runTool(command[0]!, command.slice(1))
    expect(code, stderr).toBe(0)
    expect(stdout.toString()).not.toContain('isvalid: false')
    expect(stdout.toString().match(/\| offset: \d+ CreateTime: \d+/g)).toEqual(
      KEPT.map((offset) => `| offset: ${offset} CreateTime: ${WRITTEN_AT}`),
    )
  })
})

it('a table catches up with a log that ends in a record without a key', async () => {
  const states = await States.create(broker, 'open-ended', [[[['a', '1']], [[null, 'no key']]]])
  await states.beginCompaction()
  await states.untilCompacted()
  expect(await states.table()).toEqual(new Map([['a', '1']]))
})

describe('a compaction in trouble', () => {
  it('takes several runs where its key map is too small, and says so', async () => {
    const states = await States.create(broker, 'many-keys', [[keyed(40_001, 'v'), keyed(40_000, null)]])
    await states.beginCompaction()
    await states.untilCompacted()
    await expect.poll(() => broker.output, PATIENCE).toMatch(/many-keys.*log\.cleaner\.dedupe\.buffer\.size/)
    await using consumer = new Consumer({ bootstrap: broker.bootstrap })
    const left = await Array.fromAsync(
      consumer.read(states.name, { from: 'earliest', until: 'end' }),
      ({ offset }) => offset,
    )
    expect([left[0], left.length]).toEqual([40_000, 40_001])
  })

  it('names a damaged segment, and leaves it as it is', async () => {
    const states = await States.create(broker, 'damaged', [[keyed(9, 'old'), keyed(9, 'new')]])
    const bytes = readFileSync(states.firstSegment)
    bytes[100]! ^= 1
    writeFileSync(states.firstSegment, bytes)
    await states.beginCompaction()
    await expect.poll(() => broker.output, PATIENCE).toMatch(/a segment is damaged.*could not be compacted/)
    expect(await states.description()).toMatch(/a segment is damaged: .*damaged-0/)
    expect(readFileSync(states.firstSegment)).toEqual(bytes)
  })

  it('says that the disk is full, gives back the space of its copy and loses nothing', async ({ skip }) => {
    const whyNot = SmallDisk.whyNot()
    if (whyNot !== null) return skip(whyNot)
    const data = mkdtempSync(join(tmpdir(), 'millrace-compaction-'))
    onTestFinished(() => rmSync(data, { recursive: true }))
    using mounts = new DisposableStack()
    mounts.use(SmallDisk.open(data, 16))
    await using cramped = await BrokerProcess.start({ data, config: CONFIG })
    // Over half of the disk, in values that gzip can't shrink much.
    const records = Array.from(
      { length: 20 },
      (_, key) => [String(key), randomBytes(400_000).toString('base64')] as const,
    )
    const states = await States.create(cramped, 'large', [records.map((record) => [record])])
    await states.beginCompaction()
    await expect.poll(() => cramped.output, PATIENCE).toMatch(/ENOSPC.*could not be compacted/)
    expect(await states.description()).toContain('the disk is full')
    expect(readdirSync(join(data, 'large-0')).filter((name) => name.endsWith('.cleaned'))).toEqual([])
    expect(await states.table()).toEqual(new Map(records))
  })
})
