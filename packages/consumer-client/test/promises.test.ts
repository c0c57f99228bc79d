/** One case or more of each promise in docs/build/consuming.md, in virtual time. The simulator's rude applications try them at random. */
import { json, string, topic } from '@millrace/client'
import type { GroupReader, Message } from '@millrace/consumer-client'
import { decodeConsumerSubscription, ErrorCode } from '@millrace/protocol'
import { RecordBatchBuilder } from '@millrace/record'
import { describe, expect, it } from 'vitest'
import { GroupRig } from '../../reader/test/group/group-rig.ts'
import { batchOf, fill, numbers, readerRig, take } from '../../reader/test/reader-rig.ts'

type Raw = Buffer | null
const first = { topic: 'flights', partition: 0 }

function logger() {
  const warnings: string[] = []
  const quiet = () => undefined
  return {
    warnings,
    log: {
      debug: quiet,
      info: quiet,
      error: quiet,
      warn: (_: object, text: string) => void warnings.push(text),
    },
  }
}

/** A member with ten records in each partition. */
async function started(partitions = 1, options = {}) {
  const rig = await GroupRig.start(partitions)
  for (let partition = 0; partition < partitions; partition++) fill(rig.cluster, 10, partition)
  const { log, warnings } = logger()
  return { rig, cluster: rig.cluster, consumer: rig.consumer({ log, ...options }), warnings }
}

/** The values that a loop has got so far, and its error. */
function reading(reader: AsyncIterable<Message<Raw, Raw>>): string[] {
  const values: string[] = []
  void (async () => {
    for await (const { value } of reader) values.push(String(value))
  })().catch((error: { code: string }) => values.push(error.code))
  return values
}

function record(key: string, value: string | null): Buffer {
  const builder = new RecordBatchBuilder({ maxBytes: 1e6 })
  builder.tryAppend(0, key, value)
  return Buffer.from(builder.build({ compression: 0 }))
}

describe('C1: nothing is skipped in silence', () => {
  it('in a topic that was created again', async () => {
    const { cluster, consumer, warnings } = await started()
    const values = reading(consumer.subscribe('flights'))
    await cluster.advance(6000)
    cluster.createTopic('flights')
    fill(cluster, 30)
    await cluster.advance(10_000)
    expect(values).toEqual([...numbers(0, 10), ...numbers(0, 30)])
    expect(warnings).toEqual([expect.stringContaining('created again')])
  })

  it("by a commit that would pass another loop's message", async () => {
    const { rig, cluster, consumer } = await started()
    const reader = consumer.subscribe('flights', { commit: 'manual' })
    const [slow, quick] = [reader.messages(), reader.messages()]
    await cluster.until(take(slow, 2))
    await cluster.until(reader.commit((await cluster.until(quick.next())).value))
    expect(rig.committed()).toBe(1)
    await cluster.until(take(slow, 1))
    await cluster.advance(6000)
    expect(rig.committed()).toBe(3)
  })

  describe.each(['read', 'assign', 'subscribe'])('by a loop over %s that was left', (way) => {
    async function leave(unfinished) {
      const { cluster, consumer } = await started()
      const topics = way === 'assign' ? [{ ...first, from: 'earliest' }] : 'flights'
      const reader = consumer[way](topics, { ...(way === 'read' && { from: 'earliest' }), unfinished })
      const left = reader.messages()
      await cluster.until(take(left, 4))
      await left.return!()
      return { cluster, reader, next: () => cluster.until(take(reader.messages(), 1)) }
    }

    it.each([
      ['done', '4'],
      ['again', '3'],
    ])('under unfinished: %s', async (unfinished, value) => {
      expect(await (await leave(unfinished)).next()).toEqual([value])
    })

    it('by default', async () => {
      const { cluster, reader, next } = await leave(undefined)
      for (let call = 0; call < 2; call++)
        await expect(next()).rejects.toThrow(/offset 3 of flights-0.*unfinished: 'again'/)
      if (way !== 'subscribe')
        for (const get of [() => reader.positions, () => reader.position(0)]) expect(get).toThrow('offset 3')
      await cluster.until(reader.close())
      expect(await next()).toEqual([])
    })
  })

  it.each(['read', 'subscribe'])('in the unread rest of a batch that %s gave', async (way) => {
    const { cluster, consumer } = await started()
    const reader = consumer[way]('flights', { from: 'earliest', unfinished: 'done' })
    const batches = reader.batches()
    for (const { offset } of (await cluster.until(batches.next())).value) if (offset === 3) break
    await batches.return!()
    expect(reader.position(first)).toBe(4)
    expect(await cluster.until(take(reader.messages(), 6))).toEqual(numbers(4, 10))
  })

  it.each([
    ['done', 4],
    ['again', 3],
  ] as const)('in a batch whose inner loop was left, under %s', async (unfinished, next) => {
    const { cluster, consumer } = await started()
    const batches = consumer.subscribe('flights', { unfinished }).batches()
    for (const { offset } of (await cluster.until(batches.next())).value) if (offset === 3) break
    expect((await cluster.until(batches.next(), 1000)).value).toMatchObject({
      firstOffset: next,
      endOffset: 10,
    })
  })

  it("in a new partition that goes to a new member with from: 'latest'", async () => {
    const { rig, cluster, consumer } = await started()
    reading(consumer.subscribe('flights', { from: 'latest' }))
    await cluster.advance(1000)
    const { partitions } = cluster.topics.get('flights')!
    partitions.push(cluster.createTopic('spare').partitions[0]!)
    fill(cluster, 3, 1)
    const values = reading(rig.consumer().subscribe('flights', { from: 'latest' }))
    await cluster.advance(10_000)
    expect(values).toEqual(numbers(0, 3))
  })

  it("in a partition that had nothing to commit, with from: 'latest' and commits by hand", async () => {
    const { rig, cluster, consumer } = await started(2)
    const reader = consumer.subscribe('flights', { from: 'latest', commit: 'manual' })
    const next = reader.messages().next()
    await cluster.advance(1000)
    fill(cluster, 1)
    await cluster.until(reader.commit((await cluster.until(next)).value))
    await cluster.until(consumer.close())
    expect([rig.committed(0), rig.committed(1)]).toEqual([11, 10])
  })

  it("before the first commit by hand, with from: 'latest'", async () => {
    const { cluster, consumer, warnings } = await started(2)
    reading(consumer.subscribe('flights', { from: 'latest', commit: 'manual' }))
    await cluster.advance(1000)
    expect(warnings).toEqual([expect.stringContaining('a restart skips')])
  })

  it('in a log that was cut back below the committed offset and has grown again (KIP-320)', async () => {
    const { rig, cluster, consumer } = await started()
    fill(cluster, 10)
    reading(consumer.subscribe('flights'))
    await cluster.advance(1000)
    await cluster.until(consumer.close())
    cluster.partition('flights').truncateTo(10)
    cluster.moveLeader('flights', 0, 1)
    cluster.partition('flights').append(batchOf(numbers(100, 115)))
    expect(await cluster.until(take(rig.consumer().subscribe('flights').messages(), 1))).toEqual(['100'])
  })
})

describe.each(['range', 'cooperative-sticky'] as const)('C2, C3: a handover with %s', (assignor) => {
  it('stores a commit of the message in hand, and repeats nothing', async () => {
    const { rig, cluster, consumer } = await started(2, { assignors: [assignor] })
    const seen: string[] = []
    const work = async (reader: GroupReader<Raw, Raw>) => {
      for await (const message of reader) {
        await new Promise<void>((resolve) => cluster.env.timers.after(1500, resolve))
        await reader.commit(message)
        seen.push(`${message.partition}:${message.offset}`)
      }
    }
    const loops = [work(consumer.subscribe('flights', { commit: 'manual' }))]
    await cluster.advance(2000)
    const other = rig.consumer({ assignors: [assignor] })
    loops.push(work(other.subscribe('flights', { commit: 'manual' })))
    await cluster.advance(7000)
    await cluster.until(consumer.close())
    await cluster.advance(40_000)
    await cluster.until(Promise.all([other.close(), ...loops]))
    expect([seen.length, new Set(seen).size]).toEqual([20, 20])
  })
})

it('C3: a commit after the close resolves only for what is stored', async () => {
  const { cluster, consumer } = await started()
  const reader = consumer.subscribe('flights', { commit: 'manual' })
  const messages = reader.messages()
  const { value: stored } = await cluster.until(messages.next())
  await cluster.until(reader.commit(stored))
  const { value: open } = await cluster.until(messages.next())
  await cluster.until(reader.close())
  await reader.commit(stored)
  await expect(reader.commit(open)).rejects.toMatchObject({ code: 'PARTITION_LOST' })
  await expect(reader.commit()).rejects.toMatchObject({ code: 'PARTITION_LOST' })
})

it('C3: commit() stores what the member has, although the message in hand is of a partition that it has lost', async () => {
  const { rig, cluster, consumer } = await started()
  cluster.createTopic('trips')
  const reader = consumer.subscribe(['flights', 'trips'], { commit: 'manual' })
  const messages = reader.messages()
  await cluster.until(take(messages, 10))
  cluster.partition('trips').append(batchOf(['old']))
  await cluster.until(take(messages, 1))
  cluster.createTopic('trips')
  await cluster.advance(10_000)
  await expect(cluster.until(reader.commit())).rejects.toMatchObject({ code: 'PARTITION_LOST' })
  await cluster.advance(100)
  expect(rig.committed()).toBe(10)
})

it.each(['commit', 'close'] as const)('C3: %s stores where a seek has gone', async (call) => {
  const { rig, cluster, consumer } = await started()
  const reader = consumer.subscribe('flights')
  await cluster.until(reader.connect())
  reader.seek(first, 'latest')
  await cluster.until(reader[call]())
  expect(rig.committed()).toBe(10)
})

it('C6: a member that is cut off closes well within the 30 s that Kubernetes gives it', async () => {
  const { rig, cluster, consumer } = await started()
  reading(consumer.subscribe('flights'))
  await cluster.advance(500)
  for (const api of ['Heartbeat', 'OffsetCommit', 'LeaveGroup'] as const) rig.intercept(api, () => 'ignore')
  fill(cluster, 5)
  await cluster.advance(500)
  await cluster.until(consumer.close(), 15_000)
})

it('C4: a member without answers stops, aborts its signal and calls onLost', async () => {
  const { rig, cluster, consumer } = await started(1, { sessionTimeoutMs: 6000 })
  const lost: unknown[] = []
  const reader = consumer.subscribe('flights', { onLost: (partitions) => void lost.push(...partitions) })
  const messages = reader.messages()
  const { value: message } = await cluster.until(messages.next())
  for (const api of ['Heartbeat', 'JoinGroup', 'OffsetCommit'] as const) rig.intercept(api, () => 'ignore')
  await cluster.advance(6100)
  expect([message.signal.aborted, lost, reader.status().joined]).toEqual([true, [first], false])
  await expect(cluster.until(messages.next(), 1000)).rejects.toThrow('not settled')
})

it('C5: partitions and topics that match get an owner within 10 s, and start at their beginning', async () => {
  const { cluster, consumer } = await started()
  const values = reading(consumer.subscribe(/^fl/g, { from: 'latest' }))
  await cluster.advance(2000)
  for (const name of ['floods', 'trips']) cluster.createTopic(name).partitions[0]!.append(batchOf([name]))
  await cluster.advance(10_000)
  expect(values).toEqual(['floods'])
})

describe('C6: every call settles', () => {
  it.each(['onAssigned', 'onRevoked'])('inside %s', async (callback) => {
    const { rig, cluster, consumer } = await started()
    const reader: GroupReader<Raw, Raw> = consumer.subscribe('flights', {
      [callback]: () =>
        reader
          .connect()
          .then(() => reader.commit())
          .then(() => consumer.close()),
    })
    reading(reader)
    await cluster.advance(1000)
    await cluster.until(consumer.close(), 2000)
    expect(rig.members).toEqual([])
  })

  it('for a partition that the member does not have, and a pause waits for it', async () => {
    const { cluster, consumer } = await started()
    const reader = consumer.subscribe('flights')
    reader.pause([first])
    reader.seek(first, { offset: 7 })
    expect([reader.position(first), reader.lag(first)]).toEqual([null, null])
    const values = reading(reader)
    await cluster.advance(1000)
    expect(values).toEqual([])
    reader.resume([first])
    await cluster.advance(1000)
    expect(values).toEqual(['7', '8', '9'])
    await cluster.until(reader.close())
    reader.resume([first])
    reader.seek(first, 'latest')
  })
})

describe('C7, C8, C9: an outage of minutes', () => {
  it.each(['read', 'subscribe'])('is outlasted by %s, told once, and gives no lag', async (way) => {
    const { cluster, consumer, warnings } = await started()
    const reader =
      way === 'read' ? consumer.read('flights', { from: 'earliest' }) : consumer.subscribe('flights')
    const values = reading(reader)
    await cluster.advance(6000)
    await cluster.killBroker(1)
    await cluster.advance(20_000)
    expect(reader.status()).toMatchObject({
      lag: null,
      waiting: expect.arrayContaining([expect.objectContaining({ for: 'broker' })]),
    })
    await cluster.advance(160_000)
    expect(warnings.filter((text) => text.startsWith('the consumer is waiting'))).toHaveLength(1)
    await cluster.startBroker(1)
    cluster.partition('flights').append(batchOf(['back']))
    await cluster.advance(10_000)
    expect(values).toEqual([...numbers(0, 10), 'back'])
    expect(reader.status()).toMatchObject({ lag: 0, waiting: [] })
  })

  it('is an error for a program that has set apiTimeoutMs', async () => {
    const { cluster, consumer } = await started(1, { apiTimeoutMs: 60_000 })
    const values = reading(consumer.subscribe('flights'))
    await cluster.advance(1000)
    await cluster.killBroker(1)
    await cluster.advance(65_000)
    expect(values.at(-1)).toBe('TIMEOUT')
  })
})

it('C7: a deleted topic stops no other', async () => {
  const { cluster, consumer } = await started()
  cluster.createTopic('trips')
  const reader = consumer.read(['flights', 'trips'], { from: 'latest' })
  const values = reading(reader)
  await cluster.advance(1000)
  cluster.topics.delete('trips')
  await cluster.advance(90_000)
  cluster.partition('flights').append(batchOf(['on']))
  await cluster.advance(1000)
  expect(values).toEqual(['on'])
  expect(reader.status().waiting).toMatchObject([{ for: 'topic', topic: 'trips' }])
})

it("a slow handler's backlog in one partition keeps another waiting for seconds only", async () => {
  const { cluster, consumer } = await readerRig(
    { prefetchBytes: 65_536, partitionMaxBytes: 16_384 },
    { partitions: 2 },
  )
  fill(cluster, 20_000)
  const seen: [number[], number[]] = [[], []]
  void (async () => {
    for await (const { partition, offset } of consumer.read('flights', { from: 'earliest' })) {
      seen[partition]!.push(offset)
      await new Promise<void>((resolve) => cluster.env.timers.after(50, resolve))
    }
  })()
  await cluster.advance(5000)
  fill(cluster, 10, 1)
  await cluster.advance(4000)
  expect(seen[1].map(String)).toEqual(numbers(0, 10))
  expect(seen[0].map(String)).toEqual(numbers(0, seen[0].length))
  expect(seen[0].length).toBeGreaterThan(150)
})

it('C8: a forbidden topic is an error', async () => {
  const { cluster, consumer } = await started()
  const topics = [{ name: 'flights', errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED, partitions: [] }]
  cluster.intercept('Metadata', () => ({ brokers: cluster.brokers, topics }) as never)
  const values = reading(consumer.subscribe('flights'))
  await cluster.advance(1000)
  expect(values).toEqual(['TOPIC_AUTHORIZATION_FAILED'])
})

it('C9: the lag is fresh during a pause', async () => {
  const { cluster, consumer } = await started()
  const reader = consumer.subscribe('flights')
  reading(reader)
  await cluster.advance(1000)
  reader.pause()
  await cluster.advance(1000)
  fill(cluster, 30)
  await cluster.advance(60_000)
  expect(reader.lag()).toBe(30)
})

describe('a table', () => {
  const prices = topic('flights', { key: string(), value: json<number>() })

  it("makes an undecodable value its key's error, until a later record clears it", async () => {
    const { cluster, consumer } = await readerRig()
    for (const value of ['1', '2,50'])
      cluster.partition('flights').append(record(`key ${value.length}`, value))
    const table = consumer.table(prices)
    await cluster.until(table.caughtUp)
    expect([[...table], table.errors.length]).toEqual([[['key 1', 1]], 1])
    expect(() => table.get('key 4')).toThrow('offset 1')
    cluster.partition('flights').append(record('key 4', '2.5'))
    await cluster.advance(1000)
    expect([table.get('key 4'), table.errors]).toEqual([2.5, []])
  })

  it('empties when its topic is created again', async () => {
    const { cluster, consumer } = await readerRig()
    cluster.partition('flights').append(record('old', '1'))
    const table = consumer.table(prices)
    await cluster.until(table.caughtUp)
    const changes = table.changes()
    cluster.createTopic('flights').partitions[0]!.append(record('new', '2'))
    await cluster.advance(10_000)
    expect([...table]).toEqual([['new', 2]])
    expect((await changes.next()).value).toEqual({ key: 'old', value: undefined })
  })
})

describe('what people reach for', () => {
  it('the bytes of a message, and JSON that never throws', async () => {
    const { cluster, consumer } = await readerRig()
    cluster.partition('flights').append(record('12345678', '{'))
    const counted = topic('flights', {
      key: { encode: String, decode: (bytes: Raw) => BigInt(String(bytes)) },
      value: json(),
    })
    const { value: message } = await cluster.until(
      consumer.read(counted, { from: 'earliest' }).messages().next(),
    )
    expect(message.raw).toEqual({ key: Buffer.from('12345678'), value: Buffer.from('{') })
    expect(JSON.parse(JSON.stringify(message))).toMatchObject({
      key: '12345678',
      value: { base64: 'ew==' },
    })
  })

  it('autoCommit: false, and the rack in the join', async () => {
    const { rig, cluster, consumer } = await started(1, { autoCommit: false, rack: 'west' })
    reading(consumer.subscribe('flights'))
    await cluster.advance(10_000)
    await cluster.until(consumer.close())
    expect(rig.committed()).toBeNull()
    expect(decodeConsumerSubscription(cluster.requests('JoinGroup')[0]!.protocols[0]!.metadata).rackId).toBe(
      'west',
    )
  })
})
