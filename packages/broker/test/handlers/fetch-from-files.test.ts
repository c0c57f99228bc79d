/** Large answers, which are sent from the segments' files. */
import { once } from 'node:events'
import { renameSync, unlinkSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { setImmediate as turn } from 'node:timers/promises'
import { type FileRange, offset } from '@millrace/base'
import { decodeKafkaResponse, encodeKafkaRequest } from '@millrace/protocol'
import { checkBatch, RecordBatchView } from '@millrace/record'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { NodePageCache } from '../../../base/src/node/page-cache.ts'
import { InFlightRanges } from '../../../storage/src/segment/in-flight-ranges.ts'
import { TransactionVerifier } from '../../src/transactions/transaction-verifier.ts'
import { fetchFrom, produceTo, RunningBroker } from '../support/running-broker.ts'
import { batchOf, produceRequest, ShardFixture, TestConnection } from '../support/shard-fixture.ts'
import { TwoShards } from '../support/two-shards.ts'

const LARGE = 'x'.repeat(300_000)

afterEach(() => vi.restoreAllMocks())

/** Counts the ranges that are made and given back. No test here cuts a file, so any file system will do. */
function watchRanges() {
  vi.spyOn(NodePageCache.prototype, 'canSend').mockReturnValue(true)
  const lent = vi.spyOn(InFlightRanges.prototype, 'acquire')
  const givenBack = vi.spyOn(InFlightRanges.prototype, 'release')
  const ranges = (): FileRange[] => lent.mock.results.map(({ value }) => value as FileRange)
  const unreleased = () => ranges().filter((range) => !givenBack.mock.calls.some(([back]) => back === range))
  return { ranges, unreleased }
}

function plainConnection(clientSoftwareName = 'librdkafka'): TestConnection {
  const connection = Object.assign(new TestConnection(), { sendsFiles: true })
  const requester = connection.requester.bind(connection)
  return Object.assign(connection, {
    requester: (...args: [string, number]) => ({ ...requester(...args), clientSoftwareName }),
  })
}

function fetchOf(partitions: readonly number[], isolationLevel = 0) {
  const asked = partitions.map((partition) => ({
    partition,
    fetchOffset: offset(0),
    partitionMaxBytes: 1 << 25,
  }))
  return { maxWaitMs: 0, minBytes: 1, isolationLevel, topics: [{ topic: 't', partitions: asked }] }
}

function soundBatches(records: Buffer): number {
  let count = 0
  for (let at = 0; at < records.length; count++) {
    const { end } = new RecordBatchView(records, at)
    expect(checkBatch(records, at, end)).toBeNull()
    at = end
  }
  return count
}

async function brokerWith(partitions: number, batches: number) {
  const broker = await RunningBroker.start()
  onTestFinished(() => broker.discard())
  broker.metadata.createTopic('t', partitions)
  const client = await broker.connect()
  for (let index = 0; index < partitions * batches; index++) {
    const produce = async () => (await produceTo(client, 't', index % partitions, batchOf([LARGE]))).errorCode
    await expect.poll(produce).toBe(0)
  }
  return { broker, client }
}

/** Asks for all of partition 0, and reads nothing. */
async function slowReader({ endpoint }: RunningBroker) {
  const socket = connect(endpoint).pause()
  onTestFinished(() => void socket.destroy())
  await once(socket, 'connect')
  socket.write(
    Buffer.concat(encodeKafkaRequest('Fetch', 12, { correlationId: 1, clientId: 'slow' }, fetchOf([0]))),
  )
  const records = async (): Promise<Buffer> => {
    const chunks: Buffer[] = []
    let bytes = 0
    for await (const chunk of socket) {
      bytes += chunks[chunks.push(chunk) - 1]!.length
      if (bytes >= 4 + chunks[0]!.readInt32BE(0)) break
    }
    return decodeKafkaResponse('Fetch', 12, Buffer.concat(chunks).subarray(4)).body.responses[0].partitions[0]
      .records
  }
  return { socket, records }
}

describe.runIf(process.platform === 'linux')('over real sockets', () => {
  it.for(['kafka', 'native'] as const)('large answers arrive whole on the %s wire', async (wire) => {
    const { ranges, unreleased } = watchRanges()
    const { broker } = await brokerWith(3, 3)
    const client = await broker.connect(wire)
    const answers = await Promise.all([0, 1, 2].map((from) => fetchFrom(client, 't', [from, from, from])))
    const counts = answers.map((partitions) => partitions.map(({ records }) => soundBatches(records!)))
    expect(counts.flat()).toEqual([3, 3, 3, 2, 2, 2, 1, 1, 1])
    expect(ranges()).toHaveLength(9)
    await expect.poll(unreleased).toEqual([])
  })

  it('a slow reader holds up nobody, and gets its answer although the topic is deleted; another one leaves', async () => {
    const { ranges, unreleased } = watchRanges()
    const { broker, client } = await brokerWith(1, 60)
    const [staying, leaving] = [await slowReader(broker), await slowReader(broker)]
    await expect.poll(() => ranges().length).toBe(2)
    expect(soundBatches((await fetchFrom(client, 't', [0]))[0]!.records!)).toBe(3)
    leaving.socket.resetAndDestroy()
    await expect.poll(() => unreleased().length).toBe(1)
    const [waiting] = unreleased()
    broker.metadata.deleteTopic('t')
    await expect.poll(() => waiting!.isInFile).toBe(false)
    expect(soundBatches(await staying.records())).toBe(60)
  })
})

describe.runIf(process.platform === 'linux')('a large fetch', () => {
  it('is copied only for a connection that sends no files, on any shard', async () => {
    const { ranges, unreleased } = watchRanges()
    await using two = await TwoShards.open()
    for (const partition of [0, 1]) await two.first.produce('t', partition, batchOf([LARGE]))
    for (const partition of [0, 1]) await two.first.fetch('t', partition, 0)
    expect(ranges()).toHaveLength(0)
    const { responses } = await two.first.send('Fetch', fetchOf([0, 1]), {
      version: 12,
      connection: plainConnection(),
    })
    expect(responses[0]!.partitions.map(({ records }) => soundBatches(records!))).toEqual([1, 1])
    expect(ranges()).toHaveLength(2)
    await expect.poll(unreleased).toEqual([])
  })

  describe('from the file of another shard', () => {
    async function fetchWhile(change: (two: TwoShards, range: FileRange) => unknown) {
      const { ranges, unreleased } = watchRanges()
      await using two = await TwoShards.open()
      await two.second.produce('t', 1, batchOf([LARGE]))
      const { responses } = await two.first.send('Fetch', fetchOf([1]), {
        version: 12,
        connection: plainConnection(),
        beforeWrite: () => change(two, ranges()[0]!),
      })
      const { records } = responses[0]!.partitions[0]!
      expect([soundBatches(records!), records!.includes(LARGE)]).toEqual([1, true])
      await expect.poll(unreleased).toEqual([])
    }
    const pathOf = ({ disk, file }: FileRange): string => disk.pages!.addressOf(file).path

    it('has the old bytes if the owner changes the file before its recall has arrived', () =>
      fetchWhile((_, range) => {
        const path = pathOf(range)
        range.keep()
        writeFileSync(path, Buffer.alloc(range.length, 0xee))
      }))

    it('has the old bytes if compaction has put another file in its place', () =>
      fetchWhile((_, range) => {
        const path = pathOf(range)
        writeFileSync(`${path}.swap`, Buffer.alloc(range.length, 0xee))
        renameSync(`${path}.swap`, path)
      }))

    it('arrives if the file has lost its name', () => fetchWhile((_, range) => unlinkSync(pathOf(range))))

    it('arrives if the topic is deleted', () =>
      fetchWhile(async (two, range) => {
        two.broker.metadata.deleteTopic('t')
        await expect.poll(() => range.isInFile).toBe(false)
      }))

    it('arrives if the owner dies, and its successor changes the file', () =>
      fetchWhile((two, range) => {
        two.join()
        writeFileSync(pathOf(range), Buffer.alloc(range.length, 0xee))
      }))
  })

  it('reads nothing of cold pages until another thread has loaded them, while other requests go on', async () => {
    watchRanges()
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    await fixture.produce('t', 0, batchOf([LARGE]))
    vi.spyOn(NodePageCache.prototype, 'has').mockReturnValue(false)
    const load = vi.spyOn(NodePageCache.prototype, 'load').mockReturnValue()
    const { reads } = fixture.broker.faulty
    const fetched = fixture.fetch('t', 0, 0, { connection: plainConnection() })
    expect((await fixture.produce('t', 0, batchOf(['small']))).errorCode).toBe(0)
    await turn()
    expect([fixture.broker.faulty.reads, load.mock.calls.length]).toEqual([reads, 1])
    load.mock.calls[0]![3]()
    expect(soundBatches((await fetched).records!)).toBe(2)
  })

  it('hears of records in a partition that was created while it waited for cold pages', async () => {
    watchRanges()
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    await fixture.produce('t', 0, batchOf([LARGE]))
    const has = vi.spyOn(NodePageCache.prototype, 'has').mockReturnValue(false)
    const load = vi.spyOn(NodePageCache.prototype, 'load').mockReturnValue()
    const { topics, ...limits } = fetchOf([0])
    const body = { ...limits, topics: [...topics, { ...topics[0]!, topic: 'new' }] }
    const options = { version: 12, connection: plainConnection() }
    const first = fixture.send('Fetch', body, options)
    fixture.broker.metadata.createTopic('new', 1)
    await expect.poll(async () => (await fixture.fetch('new', 0, 0)).errorCode).toBe(0)
    has.mockReturnValue(true)
    load.mock.calls[0]![3]()
    await first
    await fixture.produce('new', 0, batchOf(['a']))
    expect((await fixture.send('Fetch', body, options)).responses[1]!.partitions[0]!.highWatermark).toBe(1)
  })

  it('lists aborted transactions, or is copied without them for a client that would not drop them', async () => {
    const { unreleased } = watchRanges()
    vi.spyOn(TransactionVerifier.prototype, 'verify').mockResolvedValue(0)
    await using fixture = await ShardFixture.open({ topics: { t: 1 } })
    const producer = { producerId: 7, producerEpoch: 0 }
    const batch = batchOf([LARGE], { ...producer, baseSequence: 0, isTransactional: true })
    await fixture.send('Produce', {
      ...produceRequest('t', 0, batch, { acks: -1 }),
      transactionalId: 'payer',
    })
    const topics = [{ name: 't', partitionIndexes: [0] }]
    await fixture.send('WriteTxnMarkers', {
      markers: [{ ...producer, transactionResult: false, coordinatorEpoch: 3, topics }],
    })
    const fetchAs = async (name: string) => {
      const { responses } = await fixture.send('Fetch', fetchOf([0], 1), {
        version: 12,
        connection: plainConnection(name),
      })
      const { records, abortedTransactions } = responses[0]!.partitions[0]!
      return [soundBatches(records!), abortedTransactions]
    }
    expect(await fetchAs('librdkafka')).toEqual([2, [{ producerId: 7, firstOffset: 0 }]])
    expect(await fetchAs('')).toEqual([1, []])
    expect(unreleased()).toEqual([])
  })
})
