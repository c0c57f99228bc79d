/** The limits of docs/reference/shards.md: a client observes the same with one shard and with seven. */
import { offset, timestampMs } from '@millrace/base'
import { ErrorCode, type RequestInputOf } from '@millrace/protocol'
import { preloadInlineShard } from '@millrace/server'
import { beforeAll, describe, expect, it } from 'vitest'
import { sampledSuites } from '../../rig/volume.ts'
import { type ClientConnection, ConnectionError } from '../../../packages/net/src/index.ts'
import { batchOf } from '../../../packages/partition/test/support/batches.ts'
import { sleep } from '../rude/stage.ts'
import { runScripted } from '../scripted/scripted-cluster.ts'
import { type LayoutBroker, type LayoutOptions, runInLayout } from '../scripted/shard-layouts.ts'
import { SHARD_LAYOUTS, type ShardLayout } from '../scripted/shard-layouts.ts'
import { throttleScenarios } from '../scripted/throttle-scenarios.ts'
import { BUCKET, TIERED_AT_ONCE } from '../scripted/watched-bucket.ts'

interface LimitCase extends LayoutOptions {
  readonly limit: string
  readonly topicConfig?: Readonly<Record<string, string>>
  readonly expected: unknown
  /** The topic exists, and is empty. */
  observe(this: void, broker: LayoutBroker): Promise<unknown>
}

const TOPIC = 't'
const INDEXES = Array.from({ length: 14 }, (_, index) => index)
const BATCH = batchOf(['x'.repeat(10_000)])
const CALL = { timeoutMs: 120_000 }
const BY_NAME = { ...CALL, version: 12 }
const RATE = 2 * BATCH.length
const TIERED = { shape: { tiering: BUCKET, retentionCheckMs: 100 }, topicConfig: TIERED_AT_ONCE }
const TIERED_BATCHES = 10
const EARLIEST_LOCAL = timestampMs(-4)

function produce(connection: ClientConnection, indexes: readonly number[], records = BATCH) {
  const topicData = [{ name: TOPIC, partitionData: indexes.map((index) => ({ index, records })) }]
  return connection.request('Produce', { acks: -1, timeoutMs: CALL.timeoutMs, topicData }, BY_NAME)
}

/** Writes two batches to each partition. */
async function fill(broker: LayoutBroker): Promise<ClientConnection> {
  const connection = await broker.connect()
  await produce(connection, INDEXES)
  await produce(connection, INDEXES)
  return connection
}

function fetch(
  connection: ClientConnection,
  fields: Partial<RequestInputOf<'Fetch'>>,
  partitionMaxBytes = 1 << 20,
  indexes = INDEXES,
) {
  const partitions = indexes.map((partition) => ({ partition, fetchOffset: offset(0), partitionMaxBytes }))
  const request = { maxWaitMs: 0, minBytes: 1, topics: [{ topic: TOPIC, partitions }], ...fields }
  return connection.request('Fetch', request, BY_NAME)
}

interface WithRecords {
  readonly responses: readonly {
    readonly partitions: readonly { readonly partitionIndex: number; readonly records: Uint8Array | null }[]
  }[]
}

/** The partition of each batch in the response. */
function batchesIn({ responses }: WithRecords): number[] {
  return responses
    .flatMap(({ partitions }) => partitions)
    .flatMap(({ partitionIndex, records }) =>
      Array<number>((records?.length ?? 0) / BATCH.length).fill(partitionIndex),
    )
}

/** @returns how many attempts succeeded */
async function countSuccesses(attempts: number, attempt: (at: number) => Promise<boolean>): Promise<number> {
  let count = 0
  for (let at = 0; at < attempts; at++) count += Number(await attempt(at))
  return count
}

async function tryConnect(broker: LayoutBroker): Promise<ClientConnection | null> {
  try {
    const connection = await broker.connect()
    await connection.request('Metadata', { topics: [] }, CALL)
    return connection
  } catch (error) {
    if (!(error instanceof ConnectionError)) throw error
    return null
  }
}

/** @returns how many connections are accepted, and how many more after three have closed */
async function countConnections(broker: LayoutBroker): Promise<number[]> {
  const open: ClientConnection[] = []
  const attempt = async (): Promise<boolean> => {
    const connection = await tryConnect(broker)
    if (connection !== null) open.push(connection)
    return connection !== null
  }
  const accepted = await countSuccesses(50, attempt)
  for (const connection of open.slice(0, 3)) connection.close()
  await sleep(broker.env, 100)
  return [accepted, await countSuccesses(10, attempt)]
}

/** Lets the share group `g` begin at offset 0. @returns a function that sends one member's fetches */
async function shareGroup(broker: LayoutBroker) {
  const connection = await fill(broker)
  await connection.request('FindCoordinator', { coordinatorKeys: ['g'] }, CALL)
  const starts = INDEXES.map((partitionIndex) => ({ partitionIndex, startOffset: offset(0) }))
  const reset = { groupId: 'g', topics: [{ topicName: TOPIC, partitions: starts }] }
  while ((await connection.request('AlterShareGroupOffsets', reset, CALL)).errorCode !== ErrorCode.NONE)
    await sleep(broker.env, 100)
  const topicId = broker.cluster.active!.running!.quorum.image.topics.byName(TOPIC)!.id
  const topics = [{ topicId, partitions: INDEXES.map((partitionIndex) => ({ partitionIndex })) }]
  return (member: ClientConnection, fields: Partial<RequestInputOf<'ShareFetch'>>) => {
    const limits = { maxWaitMs: 0, minBytes: 1, maxBytes: 1 << 20, maxRecords: 100, batchSize: 100 }
    return member.request('ShareFetch', { groupId: 'g', memberId: 'm', topics, ...limits, ...fields }, CALL)
  }
}

/** @returns the most batches in one response, while a member acquires all records */
async function largestShareFetch(
  broker: LayoutBroker,
  limits: Partial<RequestInputOf<'ShareFetch'>>,
): Promise<number> {
  const shareFetch = await shareGroup(broker)
  const member = await broker.connect()
  const counts: number[] = []
  while (counts.reduce((sum, count) => sum + count, 0) < 2 * INDEXES.length)
    counts.push(batchesIn(await shareFetch(member, { ...limits, shareSessionEpoch: counts.length })).length)
  return Math.max(...counts)
}

/** Runs a task for each partition, each on a connection of its own. @returns the seconds until all have ended */
async function secondsUnderQuota(
  broker: LayoutBroker,
  quota: string,
  task: (connection: ClientConnection, index: number) => Promise<unknown>,
): Promise<number> {
  await broker.withAdmin((admin) =>
    admin.alterClientQuotas([{ entity: { clientId: 'limited' }, quotas: { [quota]: RATE } }]),
  )
  const startMs = broker.env.clock.monoMs()
  for (const index of INDEXES) await task(await broker.connect('limited'), index)
  return Math.round((broker.env.clock.monoMs() - startMs) / 1000 - 0.25)
}

async function untilTiered(
  { env }: LayoutBroker,
  connection: ClientConnection,
  partitionIndex: number,
  endOffset: number,
): Promise<void> {
  const request = { topics: [{ name: TOPIC, partitions: [{ partitionIndex, timestamp: EARLIEST_LOCAL }] }] }
  while (
    (await connection.request('ListOffsets', request, CALL)).topics[0]!.partitions[0]!.offset < endOffset
  )
    await sleep(env, 50)
}

/** Gives partition 1 an object for each batch. */
async function tierOnePartition(broker: LayoutBroker): Promise<ClientConnection> {
  const connection = await broker.connect()
  for (let count = 1; count <= TIERED_BATCHES; count++) {
    await produce(connection, [1])
    await untilTiered(broker, connection, 1, count)
  }
  return connection
}

/** @returns true, or else the ratio of the time to that which the tiered batches need at the rate */
async function takesAsLongAsRate(
  { env }: LayoutBroker,
  transfer: () => Promise<void>,
): Promise<true | number> {
  const startMs = env.clock.monoMs()
  await transfer()
  const ratio = (env.clock.monoMs() - startMs) / ((1000 * TIERED_BATCHES * BATCH.length) / RATE)
  return (ratio > 0.8 && ratio < 2) || ratio
}

const CASES: readonly LimitCase[] = [
  {
    limit: 'max_bytes of a Fetch',
    observe: async (broker) =>
      batchesIn(await fetch(await fill(broker), { maxBytes: 5 * BATCH.length + 100 })),
    expected: [0, 0, 1, 1, 2],
  },
  {
    limit: 'partition_max_bytes, which only the first batch may exceed',
    observe: async (broker) => batchesIn(await fetch(await fill(broker), {}, 100, INDEXES.toReversed())),
    expected: [13],
  },
  {
    limit: 'fetch.max.bytes',
    settings: { 'fetch.max.bytes': 3 * BATCH.length },
    observe: async (broker) => batchesIn(await fetch(await fill(broker), {})),
    expected: [0, 0, 1],
  },
  {
    limit: 'the turns of a repeated Fetch without a session',
    async observe(broker) {
      await fill(broker)
      const served: number[] = []
      while (served.length < 5)
        served.push(...batchesIn(await fetch(await broker.connect(), { maxBytes: 1 })))
      return served
    },
    expected: [0, 5, 10, 2, 7],
  },
  {
    limit: 'max_bytes of a ShareFetch',
    observe: (broker) => largestShareFetch(broker, { maxBytes: 3 * BATCH.length }),
    expected: 3,
  },
  {
    limit: 'max_records of a ShareFetch',
    observe: (broker) => largestShareFetch(broker, { maxRecords: 3 }),
    expected: 3,
  },
  {
    limit: 'fetch.max.bytes in a ShareFetch',
    settings: { 'fetch.max.bytes': 3 * BATCH.length },
    observe: (broker) => largestShareFetch(broker, {}),
    expected: 3,
  },
  {
    limit: 'max.connections',
    settings: { 'max.connections': 40 },
    observe: countConnections,
    expected: [40, 3],
  },
  {
    limit: 'max.connections.per.ip',
    settings: { 'max.connections.per.ip': 40 },
    observe: countConnections,
    expected: [40, 3],
  },
  {
    limit: 'max.incremental.fetch.session.cache.slots',
    settings: { 'max.incremental.fetch.session.cache.slots': 12 },
    async observe(broker) {
      const open = async (): Promise<boolean> =>
        (await fetch(await broker.connect(), { sessionEpoch: 0 })).sessionId !== 0
      const granted = await countSuccesses(20, open)
      await sleep(broker.env, 121_000)
      return [granted, await countSuccesses(20, open)]
    },
    expected: [12, 12],
  },
  {
    limit: 'group.share.max.share.sessions',
    settings: { 'group.share.max.share.sessions': 5 },
    async observe(broker) {
      const shareFetch = await shareGroup(broker)
      const members = await Promise.all(INDEXES.map(() => broker.connect()))
      const opened = members.map((member, at) =>
        shareFetch(member, { memberId: `m${at}`, shareSessionEpoch: 0 }),
      )
      return (await Promise.all(opened)).filter(({ errorCode }) => errorCode === ErrorCode.NONE).length
    },
    expected: 5,
  },
  {
    limit: 'group.share.partition.max.record.locks',
    settings: {
      'group.share.partition.max.record.locks': 1,
      'group.share.min.partition.max.record.locks': 1,
      // No lock may expire during the test.
      'group.share.record.lock.duration.ms': 600_000,
      'group.share.max.record.lock.duration.ms': 600_000,
    },
    async observe(broker) {
      const shareFetch = await shareGroup(broker)
      const member = await broker.connect()
      const acquired: number[] = []
      for (let shareSessionEpoch = 0; shareSessionEpoch < 40; shareSessionEpoch++) {
        acquired.push(...batchesIn(await shareFetch(member, { shareSessionEpoch })))
      }
      return acquired.toSorted((a, b) => a - b)
    },
    expected: INDEXES,
  },
  {
    limit: 'producer_byte_rate',
    settings: { 'quota.window.num': 2 },
    observe: (broker) =>
      secondsUnderQuota(broker, 'producer_byte_rate', (connection, index) => produce(connection, [index])),
    expected: 5,
  },
  {
    limit: 'consumer_byte_rate',
    settings: { 'quota.window.num': 2 },
    async observe(broker) {
      await fill(broker)
      return secondsUnderQuota(broker, 'consumer_byte_rate', async (connection, index) => {
        while (batchesIn(await fetch(connection, {}, 1 << 20, [index])).length === 0);
      })
    },
    expected: 12,
  },
  {
    limit: 'max_bytes of a Fetch from tiered storage',
    ...TIERED,
    async observe(broker) {
      const connection = await fill(broker)
      for (const index of INDEXES) await untilTiered(broker, connection, index, 2)
      const counts: number[] = []
      while (counts.length < 10) {
        counts.push(batchesIn(await fetch(connection, { maxBytes: 3 * BATCH.length })).length)
        await sleep(broker.env, 200)
      }
      return Math.max(...counts)
    },
    expected: 3,
  },
  {
    limit: 'remote.log.manager.copy.max.bytes.per.second, for a single partition',
    settings: { 'remote.log.manager.copy.max.bytes.per.second': RATE },
    ...TIERED,
    async observe(broker) {
      return takesAsLongAsRate(broker, async () => void (await tierOnePartition(broker)))
    },
    expected: true,
  },
  {
    limit: 'remote.log.manager.fetch.max.bytes.per.second, for a single partition',
    settings: { 'remote.log.manager.fetch.max.bytes.per.second': RATE },
    ...TIERED,
    async observe(broker) {
      const connection = await tierOnePartition(broker)
      return takesAsLongAsRate(broker, async () => {
        for (let at = 0; at < TIERED_BATCHES;) {
          const partitions = [{ partition: 1, fetchOffset: offset(at), partitionMaxBytes: 1 << 20 }]
          at += batchesIn(
            await fetch(connection, { maxWaitMs: 1000, topics: [{ topic: TOPIC, partitions }] }),
          ).length
        }
      })
    },
    expected: true,
  },
  {
    limit: 'message.max.bytes',
    settings: { 'message.max.bytes': BATCH.length - 1 },
    async observe(broker) {
      const connection = await broker.connect()
      const { responses } = await produce(connection, INDEXES)
      return responses[0]!.partitionResponses.map(({ errorCode }) => errorCode)
    },
    expected: INDEXES.map(() => ErrorCode.MESSAGE_TOO_LARGE),
  },
  {
    limit: 'the order of a response, with repeated topics and partitions',
    observe: observeOrders,
    expected: {
      Produce: 't:9,2,5,2 u:0 t: t:1,9',
      OffsetForLeaderEpoch: 't:9,2,5,2 u:0 t: t:1,9',
      WriteTxnMarkers: 't:9,2,5 u:0 t: t:1,9',
      ListOffsets: 't:9,2,5,1 u:0',
      DeleteRecords: 't:9,2,5,1 u:0',
      DescribeProducers: 't:9,2,5,1 u:0',
      DescribeLogDirs: `t:${INDEXES.join()}`,
    },
  },
]

async function observeOrders(broker: LayoutBroker): Promise<Record<string, string>> {
  const connection = await fill(broker)
  const named = [
    [TOPIC, [9, 2, 5, 2]],
    ['u', [0]],
    [TOPIC, []],
    [TOPIC, [1, 9]],
  ] as const
  const topicsOf = <P>(entry: (index: number) => P) =>
    named.map(([name, indexes]) => ({
      name,
      topic: name,
      partitions: indexes.map(entry),
      partitionIndexes: [...indexes],
    }))
  const text = (
    topics: readonly { name: string; partitions: readonly { partitionIndex: number }[] }[],
  ): string =>
    topics
      .map(({ name, partitions }) => `${name}:${partitions.map((one) => one.partitionIndex).join()}`)
      .join(' ')
  const topics = topicsOf((partitionIndex) => ({
    partitionIndex,
    partition: partitionIndex,
    timestamp: timestampMs(-1),
    offset: offset(0),
    leaderEpoch: 0,
  }))
  const topicData = topicsOf((index) => ({ index, records: BATCH })).map(({ name, partitions }) => ({
    name,
    partitionData: partitions,
  }))
  const produced = await connection.request('Produce', { acks: 1, ...CALL, topicData }, BY_NAME)
  const epochs = await connection.request('OffsetForLeaderEpoch', { topics }, CALL)
  const marker = {
    producerId: 7,
    producerEpoch: 0,
    transactionResult: false,
    coordinatorEpoch: 0,
    topics,
  }
  return {
    Produce: text(
      produced.responses.map(({ name, partitionResponses }) => ({
        name,
        partitions: partitionResponses.map(({ index }) => ({ partitionIndex: index })),
      })),
    ),
    OffsetForLeaderEpoch: text(
      epochs.topics.map(({ topic, partitions }) => ({
        name: topic,
        partitions: partitions.map(({ partition }) => ({ partitionIndex: partition })),
      })),
    ),
    WriteTxnMarkers: text(
      (await connection.request('WriteTxnMarkers', { markers: [marker] }, CALL)).markers[0]!.topics,
    ),
    ListOffsets: text((await connection.request('ListOffsets', { topics }, CALL)).topics),
    DeleteRecords: text((await connection.request('DeleteRecords', { ...CALL, topics }, CALL)).topics),
    DescribeProducers: text((await connection.request('DescribeProducers', { topics }, CALL)).topics),
    DescribeLogDirs: text(
      (await connection.request('DescribeLogDirs', { topics: null }, CALL)).results[0]!.topics,
    ),
  }
}

function observeIn(layout: ShardLayout, options: Omit<LimitCase, 'limit' | 'expected'>): Promise<unknown> {
  return runInLayout(layout, options, async (broker) => {
    const topic = {
      name: TOPIC,
      partitions: INDEXES.length,
      replicationFactor: 1,
      configs: options.topicConfig,
    }
    await broker.withAdmin((admin) => admin.createTopics([topic]))
    await sleep(broker.env, 100)
    return options.observe(broker)
  })
}

beforeAll(preloadInlineShard)

describe.each(CASES)('$limit', (limit) => {
  it.each(SHARD_LAYOUTS)('holds $when', async ({ id }) =>
    expect(await observeIn(id, limit)).toEqual(limit.expected),
  )
})

sampledSuites(
  0,
  throttleScenarios.filter(({ id }) => id.startsWith('throttled-move')),
)('$id', (scenario) => {
  it('holds with seven shards', () =>
    expect(runScripted({ ...scenario, shape: { ...scenario.shape, shards: [7] } })).resolves.toBeUndefined())
})

it("a dead shard's connections free their places before it has restarted", async () => {
  const settings = { 'max.connections': 40, 'shard.restart.backoff.ms': 5000 }
  const observe = async (broker: LayoutBroker): Promise<number[]> => {
    const connections = await Promise.all(Array.from({ length: 40 }, () => tryConnect(broker)))
    let lost = 0
    for (const connection of connections) connection!.onceClosed(() => lost++)
    broker.cluster.brokers[0]!.machine.threads[3]!.terminate()
    await sleep(broker.env, 1000)
    return [lost, await countSuccesses(20, async () => (await tryConnect(broker)) !== null)]
  }
  const [lost, accepted] = (await observeIn('seven-shards', { settings, observe })) as number[]
  expect(lost).toBeGreaterThan(0)
  expect(accepted).toBe(lost)
})
