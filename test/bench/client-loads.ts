/**
 * The load of each Node Kafka client in node-clients.ts. A process loads only the client that it measures.
 *
 * Keys have 12 bytes. Producers that take batches get 2,000 (100 B) or 500 (1 KB) records a call, four calls under way;
 * our `send` is called for as many records at a time. Consumers touch every value.
 */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type * as ConsumerClient from '@millrace/consumer-client'
import type * as ProducerClient from '@millrace/producer-client'

export const PARTITIONS = 2
const key = 'key-00000001'

export interface Load {
  /** The checkout with the compiled clients of Millrace. */
  readonly checkout: string
  readonly bootstrap: string
  readonly topic: string
  readonly records: number
  readonly bytes: number
}

/** @param begin starts the clock: before connecting, or in a group at the first message (groups.ts measures joining) */
type Client = (load: Load, begin: () => void) => Promise<void>

/** Text in one piece, as it comes from a file or a socket: `repeat` makes a tree of pieces. */
const textOf = (bytes: number): string => Buffer.alloc(bytes, 'x').toString()
const newGroup = (): string => `bench-${process.pid}`

function ownPackage<Module>({ checkout }: Load, name: string): Promise<Module> {
  return import(pathToFileURL(join(checkout, 'packages', name, 'dist/index.js')).href) as Promise<Module>
}

async function ownProducer(load: Load): Promise<ProducerClient.Producer> {
  const { Producer } = await ownPackage<typeof ProducerClient>(load, 'producer-client')
  return new Producer({ bootstrap: load.bootstrap, acks: 1 })
}

async function ownConsumer(load: Load, group?: string): Promise<ConsumerClient.Consumer> {
  const { Consumer } = await ownPackage<typeof ConsumerClient>(load, 'consumer-client')
  return new Consumer({ bootstrap: load.bootstrap, group })
}

async function kafkajs({ bootstrap }: Load) {
  const { Kafka, logLevel } = await import('kafkajs')
  return new Kafka({ brokers: [bootstrap], logLevel: logLevel.NOTHING })
}

/** Sends batches of equal size to the partitions in turn, four under way. */
async function inBatches<Item>(
  { records, bytes }: Load,
  itemOf: (partition: number, value: string) => Item,
  send: (items: Item[]) => Promise<unknown>,
): Promise<void> {
  const value = textOf(bytes)
  const batchRecords = bytes < 1000 ? 2000 : 500
  let next = 0
  const worker = async (): Promise<void> => {
    while (next < records) {
      const partition = (next / batchRecords) % PARTITIONS
      next += batchRecords
      const items: Item[] = []
      while (items.length < batchRecords) items.push(itemOf(partition, value))
      await send(items)
    }
  }
  await Promise.all(Array.from({ length: 4 }, worker))
}

interface Received {
  readonly value: Buffer | null
}

/** @returns a function that checks a message and says whether it is the last */
function counter({ records, bytes }: Load, onFirst?: () => void): (message: Received) => boolean {
  let read = 0
  return ({ value }) => {
    if (read === 0) onFirst?.()
    if (value?.length !== bytes) throw new Error(`a value has ${value?.length} bytes, not ${bytes}`)
    return ++read === records
  }
}

export const CLIENTS: Readonly<Record<string, Client>> = {
  async 'produce millrace sendMany'(load, begin) {
    const producer = await ownProducer(load)
    const value = textOf(load.bytes)
    function* all() {
      for (let i = 0; i < load.records; i++) yield { key, value, partition: i % PARTITIONS }
    }
    begin()
    await producer.sendMany(load.topic, all())
  },
  async 'produce millrace send'(load, begin) {
    const producer = await ownProducer(load)
    begin()
    await inBatches(
      load,
      (partition, value) => producer.send(load.topic, { key, value, partition }),
      (results) => Promise.all(results),
    )
  },
  async 'produce kafkajs'(load, begin) {
    const producer = (await kafkajs(load)).producer()
    begin()
    await producer.connect()
    await inBatches(
      load,
      (partition, value) => ({ key, value, partition }),
      (messages) => producer.send({ topic: load.topic, acks: 1, messages }),
    )
  },
  async 'produce platformatic'(load, begin) {
    const { Producer, stringSerializers: serializers } = await import('@platformatic/kafka')
    const producer = new Producer({ clientId: 'bench', bootstrapBrokers: [load.bootstrap], serializers })
    begin()
    await inBatches(
      load,
      (partition, value) => ({ topic: load.topic, key, value, partition }),
      (messages) => producer.send({ acks: 1, messages }),
    )
  },
  async 'consume millrace batches'(load, begin) {
    const consumer = await ownConsumer(load)
    const isLast = counter(load)
    begin()
    for await (const batch of consumer.read(load.topic, { from: 'earliest' }).batches())
      for (const message of batch) if (isLast(message)) return
  },
  async 'consume millrace messages'(load, begin) {
    const consumer = await ownConsumer(load)
    const isLast = counter(load)
    begin()
    for await (const message of consumer.read(load.topic, { from: 'earliest' })) if (isLast(message)) return
  },
  async 'consume millrace group'(load, begin) {
    const consumer = await ownConsumer(load, newGroup())
    const isLast = counter(load, begin)
    for await (const message of consumer.subscribe(load.topic)) if (isLast(message)) return
  },
  async 'consume kafkajs group'(load, begin) {
    const consumer = (await kafkajs(load)).consumer({ groupId: newGroup() })
    await consumer.connect()
    await consumer.subscribe({ topic: load.topic, fromBeginning: true })
    const isLast = counter(load, begin)
    await new Promise<void>((resolve, reject) => {
      const eachMessage = ({ message }: { message: Received }): Promise<void> => {
        if (isLast(message)) resolve()
        return Promise.resolve()
      }
      consumer.run({ eachMessage }).catch(reject)
    })
  },
  async 'consume platformatic group'(load, begin) {
    const { Consumer } = await import('@platformatic/kafka')
    const consumer = new Consumer({
      clientId: 'bench',
      groupId: newGroup(),
      bootstrapBrokers: [load.bootstrap],
    })
    const stream = await consumer.consume({ topics: [load.topic], mode: 'earliest', autocommit: true })
    const isLast = counter(load, begin)
    for await (const message of stream) if (isLast(message)) return
  },
}
