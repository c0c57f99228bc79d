/** A service moves from kafkajs to `@millrace/kafkajs` and back, one instance at a time, while messages keep arriving. */
import { setTimeout as delay } from 'node:timers/promises'
import * as ours from '@millrace/kafkajs'
import kafkajs, { type Consumer } from 'kafkajs'
import { expect, it, onTestFinished } from 'vitest'
import { BrokerProcess } from '../rig/broker-process.ts'
import { WAIT_MS } from '../rig/time-limits.ts'

const LIBRARIES = { kafkajs, ours: ours as unknown as typeof kafkajs }
const [topic, groupId] = ['orders', 'billing']
const PARTITIONS = [0, 1, 2, 3, 4, 5]
const INSTANCES = 3
const PATIENCE = { timeout: WAIT_MS, interval: 20 }

type Kind = keyof typeof LIBRARIES

interface Instance {
  readonly kind: Kind
  readonly consumer: Consumer
  /** As of its latest join. */
  partitions: readonly number[]
  isLeader: boolean
  handledSinceJoin: number
}

function clientOf(kind: Kind, bootstrap: string) {
  const { Kafka, logLevel } = LIBRARIES[kind]
  const patient = {
    connectionTimeout: 30_000,
    retry: { retries: 20, initialRetryTime: 50, maxRetryTime: 500 },
  }
  return new Kafka({ brokers: [bootstrap], logLevel: logLevel.NOTHING, ...patient })
}

class Service {
  /** For each partition and offset: the kind of instance that handled the message last. */
  readonly handled = PARTITIONS.map((): Kind[] => [])
  /** By the kind of instance that had handled the message before. */
  readonly repeats = { kafkajs: 0, ours: 0 }
  readonly problems: string[] = []
  /** The kinds that have led the group while it had members of both. */
  readonly mixedLeaders = new Set<Kind>()
  readonly #bootstrap: string
  /** The oldest is first. */
  readonly #instances: Instance[] = []

  constructor(bootstrap: string) {
    this.#bootstrap = bootstrap
  }

  /** Without `fromBeginning`, so an instance that can't use the other kind's commits skips messages. */
  async add(kind: Kind): Promise<void> {
    const config = { groupId, heartbeatInterval: 200, maxWaitTimeInMs: 100, retry: { retries: 20 } }
    const consumer = clientOf(kind, this.#bootstrap).consumer(config)
    const instance: Instance = { kind, consumer, partitions: [], isLeader: false, handledSinceJoin: 0 }
    this.#instances.push(instance)
    consumer.on(consumer.events.GROUP_JOIN, ({ payload: { isLeader, memberAssignment } }) => {
      Object.assign(instance, { isLeader, partitions: memberAssignment[topic] ?? [], handledSinceJoin: 0 })
    })
    consumer.on(consumer.events.CRASH, ({ payload }) => {
      if (kind === 'ours') this.problems.push(`crash: ${payload.error.stack}`)
    })
    await consumer.connect()
    await consumer.subscribe({ topic })
    await consumer.run({
      eachMessage: async ({ partition, message }) => {
        // The work takes a moment, so that rebalances arrive in the middle of batches.
        await delay(1)
        this.#onHandled(kind, partition, Number(message.offset), String(message.value))
        instance.handledSinceJoin++
      },
    })
  }

  async removeOldest(): Promise<void> {
    await this.#instances.shift()!.consumer.disconnect()
  }

  /** Waits until each partition has one owner, and each instance has done some work since it joined. */
  async settled(): Promise<void> {
    const instances = this.#instances
    const state = () => ({
      partitions: instances.flatMap(({ partitions }) => partitions).toSorted((a, b) => a - b),
      idle: instances.filter(({ handledSinceJoin }) => handledSinceJoin < 20).map(({ kind }) => kind),
      leaders: instances.filter(({ isLeader }) => isLeader).length,
    })
    await expect.poll(state, PATIENCE).toEqual({ partitions: PARTITIONS, idle: [], leaders: 1 })
    const isMixed = new Set(instances.map(({ kind }) => kind)).size > 1
    for (const { kind, isLeader } of instances) if (isMixed && isLeader) this.mixedLeaders.add(kind)
  }

  async stop(): Promise<void> {
    await Promise.all(this.#instances.splice(0).map(({ consumer }) => consumer.disconnect()))
  }

  #onHandled(kind: Kind, partition: number, offset: number, value: string): void {
    const handled = this.handled[partition]!
    if (offset > handled.length)
      this.problems.push(`${kind} skipped from ${handled.length} to ${offset} in partition ${partition}`)
    if (value !== `${partition}:${offset}`)
      this.problems.push(`${kind} got ${value} at ${partition}:${offset}`)
    const earlier = handled[offset]
    if (earlier !== undefined) this.repeats[earlier]++
    handled[offset] = kind
  }
}

/** Sends up to 1,200 messages a second. @returns a function that ends it, and gives the count for each partition */
async function startLoad(bootstrap: string): Promise<() => Promise<number>> {
  const producer = clientOf('ours', bootstrap).producer({ idempotent: true })
  await producer.connect()
  const stop = new AbortController()
  const sending = (async () => {
    let count = 0
    for (; !stop.signal.aborted; count += 5) {
      const messages = PARTITIONS.flatMap((partition) =>
        Array.from({ length: 5 }, (_, index) => ({ partition, value: `${partition}:${count + index}` })),
      )
      await Promise.all([producer.send({ topic, messages }), delay(25)])
    }
    return count
  })()
  return async () => {
    stop.abort()
    await producer.disconnect()
    return await sending
  }
}

it('a group that is rolled to our package and back under load skips nothing', async () => {
  const config = { shards: 1, 'group.initial.rebalance.delay.ms': 0, 'offsets.topic.num.partitions': 1 }
  const broker = await BrokerProcess.start({ flush: 'os', config })
  // These run in reverse order, so the broker stops last.
  onTestFinished(() => broker[Symbol.asyncDispose]())
  const admin = clientOf('ours', broker.bootstrap).admin()
  onTestFinished(() => admin.disconnect())
  await admin.connect()
  await admin.createTopics({ topics: [{ topic, numPartitions: PARTITIONS.length }] })
  await admin.resetOffsets({ groupId, topic, earliest: true })
  const service = new Service(broker.bootstrap)
  onTestFinished(() => service.stop())
  const stopLoad = await startLoad(broker.bootstrap)
  onTestFinished(async () => void (await stopLoad()))

  await Promise.all(Array.from({ length: INSTANCES }, () => service.add('kafkajs')))
  await service.settled()
  // On the way there a new instance starts before an old one stops. On the way back the old one stops first.
  const there = [() => service.add('ours'), () => service.removeOldest()]
  const back = [() => service.removeOldest(), () => service.add('kafkajs')]
  for (const step of [there, back].flatMap((steps) =>
    Array.from({ length: INSTANCES }, () => steps).flat(),
  )) {
    await step()
    await service.settled()
    expect(service.problems).toEqual([])
  }

  const count = await stopLoad()
  const committed = async () =>
    (await admin.fetchOffsets({ groupId, topics: [topic] }))[0]!.partitions.map(({ offset }) =>
      Number(offset),
    )
  await expect.poll(committed, PATIENCE).toEqual(PARTITIONS.map(() => count))
  expect(service.problems).toEqual([])
  expect(service.handled.map(({ length }) => length)).toEqual(PARTITIONS.map(() => count))
  expect(service.mixedLeaders).toEqual(new Set(['kafkajs', 'ours']))
  const { repeats } = service
  console.log(
    `${count * PARTITIONS.length} messages, none skipped; repeats after kafkajs: ${repeats.kafkajs}, after ours: ${repeats.ours}`,
  )
})
