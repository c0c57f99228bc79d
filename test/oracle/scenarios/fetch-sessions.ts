/** Incremental fetch sessions (KIP-227). Several scenarios come from public bug reports, which their names cite. */
import type { Uuid } from '@millrace/base'
import type { RawConnection } from '../../rig/raw-connection.ts'
import { WAIT_MS } from '../../rig/time-limits.ts'
import { batchOf, createTopic, errorName, produce, scenario, type World } from '../scenario.ts'

const BY_NAME = 12
const BY_ID = 17
const BATCH_BYTES = batchOf([{ value: 'x' }]).length

interface FetchOptions {
  readonly forget?: readonly number[]
  readonly version?: number
  readonly connection?: RawConnection
  readonly sessionEpoch?: number
  readonly topicId?: Uuid
  readonly maxBytes?: number
  readonly minBytes?: number
  readonly maxWaitMs?: number
  readonly isolationLevel?: number
  readonly currentLeaderEpoch?: number
  readonly lastFetchedEpoch?: number
}

/** A client of one topic with three partitions. */
class Session {
  readonly topic: string
  readonly #world: World
  readonly #topicId: Uuid
  readonly #version: number
  #id = 0
  #epoch = 0

  private constructor(world: World, topic: string, topicId: Uuid, version: number) {
    this.#world = world
    this.topic = topic
    this.#topicId = topicId
    this.#version = version
  }

  static async create(world: World, version = BY_ID): Promise<Session> {
    const topic = await createTopic(world, 'session', { partitions: 3 })
    const { topics } = await world.connection.request('Metadata', 12, { topics: [{ name: topic }] } as never)
    return new Session(world, topic, topics[0]!.topicId, version)
  }

  /** With a session for all partitions, at offset 0. */
  static async open(world: World, version = BY_ID): Promise<Session> {
    const session = await Session.create(world, version)
    await session.fetch({ 0: 0, 1: 0, 2: 0 })
    return session
  }

  produce(partition: number): Promise<unknown> {
    return produce(this.#world, this.topic, batchOf([{ value: 'x' }]), { partition })
  }

  /** @param offsets by partition @returns what became of the session, and each listed partition */
  async fetch(offsets: Readonly<Record<number, number>> = {}, options: FetchOptions = {}): Promise<string[]> {
    const { forget = [], version = this.#version, connection = this.#world.connection, ...rest } = options
    const { topicId = this.#topicId, currentLeaderEpoch = -1, lastFetchedEpoch = -1, ...fields } = rest
    const topic = { topic: this.topic, topicId }
    const partitions = Object.entries(offsets).map(([partition, fetchOffset]) => ({
      partition: Number(partition),
      fetchOffset,
      currentLeaderEpoch,
      lastFetchedEpoch,
      partitionMaxBytes: 1 << 20,
    }))
    const body = {
      maxWaitMs: 0,
      minBytes: 1,
      sessionId: this.#id,
      sessionEpoch: this.#epoch,
      topics: partitions.length === 0 ? [] : [{ ...topic, partitions }],
      forgottenTopicsData: forget.length === 0 ? [] : [{ ...topic, partitions: forget }],
      ...fields,
    }
    const { errorCode, sessionId, responses } = await connection.request('Fetch', version, body as never)
    const session = sessionId === 0 ? 'no session' : sessionId === this.#id ? 'same session' : 'new session'
    if (errorCode !== 0) return [errorName(errorCode), session]
    if (sessionId !== 0) [this.#id, this.#epoch] = [sessionId, body.sessionEpoch + 1]
    const listed = responses
      .flatMap(({ partitions: all }) => all)
      .map(({ partitionIndex, errorCode: code, highWatermark, logStartOffset, records, divergingEpoch }) => {
        if (code !== 0) return `${partitionIndex}: ${errorName(code)}`
        if (divergingEpoch.endOffset >= 0) return `${partitionIndex}: diverges at ${divergingEpoch.endOffset}`
        return `${partitionIndex}: ${logStartOffset} to ${highWatermark}, ${(records?.length ?? 0) / BATCH_BYTES} batches`
      })
    return [session, ...listed.toSorted()]
  }
}

function inBothVersions(name: string, run: (session: Session, world: World) => Promise<unknown>) {
  return scenario(name, async (world) => ({
    byName: await run(await Session.open(world, BY_NAME), world),
    byId: await run(await Session.open(world, BY_ID), world),
  }))
}

export const fetchSessions = [
  scenario('a full fetch opens one from version 7 on, unless its epoch is final', async (world) => [
    await (await Session.create(world, 6)).fetch({ 0: 0 }),
    await (await Session.create(world, 7)).fetch({ 0: 0, 1: 0 }),
    await (await Session.create(world)).fetch({ 0: 0 }, { sessionEpoch: -1 }),
  ]),
  inBothVersions('records come until the client moves past them', async (session) => {
    const idle = await session.fetch()
    await session.produce(1)
    return [
      idle,
      await session.fetch(),
      await session.fetch(),
      await session.fetch({ 1: 1 }),
      await session.fetch({ 1: 0 }),
    ]
  }),
  inBothVersions(
    'a forgotten partition is silent, and is listed when it returns (KAFKA-13079)',
    async (session) => {
      const forgotten = await session.fetch({}, { forget: [1, 2, 9] })
      await session.produce(1)
      return [forgotten, await session.fetch(), await session.fetch({ 1: 1, 2: 0 }), await session.fetch()]
    },
  ),
  scenario('a partition that one request adds and forgets is forgotten', async (world) => {
    const session = await Session.open(world)
    await session.produce(1)
    return [await session.fetch({ 1: 0 }, { forget: [1] }), await session.fetch()]
  }),
  scenario('it ends with its last partition', async (world) => {
    const session = await Session.open(world)
    return [await session.fetch({}, { forget: [0, 1, 2] }), await session.fetch()]
  }),
  scenario('a full fetch without partitions', async (world) => {
    const session = await Session.create(world)
    return [await session.fetch(), await session.fetch({ 0: 0 })]
  }),
  scenario('the final epoch closes it', async (world) => {
    const session = await Session.open(world)
    return [await session.fetch({}, { sessionEpoch: -1 }), await session.fetch()]
  }),
  scenario('epoch 0 replaces it', async (world) => {
    const session = await Session.open(world)
    await session.produce(1)
    return [await session.fetch({ 0: 0 }, { sessionEpoch: 0 }), await session.fetch()]
  }),
  scenario('a wrong epoch is rejected, and changes nothing (KAFKA-8052)', async (world) => {
    const session = await Session.open(world)
    const answers = [await session.fetch()]
    for (const sessionEpoch of [1, 3, -2])
      answers.push(await session.fetch({}, { sessionEpoch, forget: [0] }))
    await session.produce(0)
    return [...answers, await session.fetch()]
  }),
  scenario('names and ids of topics do not mix', async (world) => [
    await (await Session.open(world, BY_NAME)).fetch({}, { version: BY_ID }),
    await (await Session.open(world, BY_ID)).fetch({}, { version: BY_NAME }),
  ]),
  scenario('on another connection', async (world) => {
    const session = await Session.open(world)
    return await session.fetch({}, { connection: await world.open() })
  }),
  inBothVersions('an error is repeated, and the partition is listed once it is gone', async (session) => [
    await session.fetch({ 0: 5, 9: 0 }),
    await session.fetch({ 1: 0 }, { currentLeaderEpoch: 5 }),
    await session.fetch({ 0: 0, 1: 0 }, { forget: [9] }),
    await session.fetch(),
  ]),
  scenario('a diverging epoch is repeated', async (world) => {
    const session = await Session.open(world)
    await session.produce(0)
    const options = { lastFetchedEpoch: 0 }
    return [
      await session.fetch({ 0: 5 }, options),
      await session.fetch(),
      await session.fetch({ 0: 1 }, options),
    ]
  }),
  scenario('an unknown topic id stays until it is forgotten (KAFKA-13111)', async (world) => {
    const session = await Session.open(world)
    const topicId = 'AAAAAAAAAAAAAAAAAAAAZw' as Uuid
    return [
      await session.fetch({ 0: 0 }, { topicId }),
      await session.fetch(),
      await session.fetch({}, { topicId, forget: [0] }),
    ]
  }),
  inBothVersions('its topic is deleted', async (session, world) => {
    await world.connection.request('DeleteTopics', 5, {
      topicNames: [session.topic],
      timeoutMs: WAIT_MS,
    } as never)
    const isGone = (answer: string[]): boolean =>
      answer.filter((line) => line.includes('UNKNOWN')).length === 3
    // Kafka removes the logs asynchronously, and the metadata after them.
    while (!isGone(await session.fetch())) continue
    const metadata = { topics: [{ name: session.topic }], allowAutoTopicCreation: false }
    while ((await world.connection.request('Metadata', 12, metadata as never)).topics[0]!.errorCode === 0)
      continue
    return await session.fetch()
  }),
  scenario('a new log start offset is listed once', async (world) => {
    const session = await Session.open(world)
    await session.produce(2)
    await session.fetch({ 2: 1 })
    const topics = [{ name: session.topic, partitions: [{ partitionIndex: 2, offset: 1 }] }]
    await world.connection.request('DeleteRecords', 2, { topics, timeoutMs: WAIT_MS } as never)
    return [await session.fetch(), await session.fetch()]
  }),
  scenario(
    'an open transaction changes only the high watermark of a read-committed client',
    async (world) => {
      const session = await Session.create(world)
      const options = { isolationLevel: 1 }
      await session.fetch({ 0: 0, 1: 0 }, options)
      const transactionalId = session.topic
      const { connection } = world
      await connection.request('FindCoordinator', 3, { key: transactionalId, keyType: 1 } as never)
      const init = { transactionalId, transactionTimeoutMs: 60_000 }
      let producer = await connection.request('InitProducerId', 3, init as never)
      while (producer.errorCode !== 0) producer = await connection.request('InitProducerId', 3, init as never)
      const { producerId, producerEpoch } = producer
      const records = batchOf([{ value: 'x' }], {
        producerId,
        producerEpoch,
        baseSequence: 0,
        isTransactional: true,
      })
      const topicData = [{ name: session.topic, partitionData: [{ index: 0, records }] }]
      await connection.request('Produce', 12, { transactionalId, acks: -1, timeoutMs: WAIT_MS, topicData })
      return [await session.fetch({}, options), await session.fetch({}, options)]
    },
  ),
  scenario('a long poll wakes for a partition that its request does not name', async (world) => {
    const session = await Session.create(world)
    const connection = await world.open()
    await session.fetch({ 0: 0, 1: 0 }, { connection })
    const waiting = session.fetch({}, { connection, maxWaitMs: 2 * WAIT_MS })
    await session.produce(1)
    return await waiting
  }),
  scenario('full responses starve no partition, although all keep growing (KAFKA-12330)', async (world) => {
    const session = await Session.open(world)
    const served = new Set<string>()
    for (let round = 0; round < 20 && served.size < 3; round++) {
      for (const partition of [0, 1, 2]) await session.produce(partition)
      for (const line of await session.fetch({}, { maxBytes: BATCH_BYTES }))
        if (line.endsWith(' 1 batches')) served.add(line[0]!)
    }
    return [...served].toSorted()
  }),
]
