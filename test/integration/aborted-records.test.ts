/** Every client's `read_committed` gives exactly the committed records, wherever it starts and however much it fetches. */
import { Consumer as PlatformaticConsumer } from '@platformatic/kafka'
import kafkajs from 'kafkajs'
import { afterAll, expect, test, vi } from 'vitest'
import { Admin } from '../../packages/client/src/index.ts'
import { Consumer } from '../../packages/consumer-client/src/index.ts'
import { Producer } from '../../packages/producer-client/src/index.ts'
import { startEmbeddedServer } from '../../packages/server/src/index.ts'
import { WAIT_MS } from '../rig/time-limits.ts'
import { findKcat, runTool } from '../rig/tool.ts'

const SEED = Number(process.env['ABORTED_SEED'] ?? 1)
const TOPIC = 'mixed'
const PARTITIONS = [0, 1, 2, 3, 4, 5]
const PRODUCERS = 4
const STEPS = 300
/** The value of each partition's last record. */
const END = 'end'

interface Reading {
  readonly group: string
  /** By partition. The group has committed them. */
  readonly starts: readonly number[]
  readonly maxBytes: number
  /** @returns whether all partitions are read */
  take(partition: number, value: unknown): boolean
}

let state = SEED
function below(limit: number): number {
  state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
  return Math.floor((state / 2 ** 32) * limit)
}

const server = await startEmbeddedServer({ settings: { 'group.initial.rebalance.delay.ms': '0' } })
const { bootstrap } = server
const admin = new Admin({ bootstrap })
afterAll(async () => {
  await admin.close()
  await server.close()
})
await admin.createTopics([{ name: TOPIC, partitions: PARTITIONS.length }])

/** The records that readers must get, by partition. */
const visible = PARTITIONS.map((): { offset: number; value: string }[] => [])

async function send(sender: Pick<Producer, 'send'>, kind: string, partition: number): Promise<void> {
  const values = Array.from({ length: 1 + below(3) }, () => `${kind} ${below(1e9)}`)
  const sent = (kind === END ? [END] : values).map(async (value) => {
    const { offset } = await sender.send(TOPIC, { partition, value })
    if (kind !== 'aborted') visible[partition]!.push({ offset, value })
  })
  await Promise.all(sent)
}

async function begin(producer: Producer) {
  const kind = below(2) === 0 ? 'aborted' : 'committed'
  const [begun, ended] = [Promise.withResolvers<Pick<Producer, 'send'>>(), Promise.withResolvers<void>()]
  const refusal = new Error('abort')
  const done = producer.transaction(async (tx) => {
    begun.resolve(tx)
    await ended.promise
    if (kind === 'aborted') throw refusal
  })
  done.catch(begun.reject)
  const tx = await begun.promise
  return {
    send: (partition: number) => send(tx, kind, partition),
    async end(): Promise<void> {
      ended.resolve()
      await done.catch((error: unknown) => expect(error).toBe(refusal))
    },
  }
}

async function writeInterleaved(): Promise<void> {
  await using plain = new Producer({ bootstrap })
  const producers = Array.from(
    { length: PRODUCERS },
    (_, index) => new Producer({ bootstrap, transactionalId: `writer-${index}` }),
  )
  const open = await Promise.all(producers.map(begin))
  for (let step = 0; step < STEPS; step++) {
    const [index, action, partition] = [below(PRODUCERS), below(10), below(PARTITIONS.length)]
    if (action === 0) await send(plain, 'plain', partition)
    else if (action > 2) await open[index]!.send(partition)
    else {
      await open[index]!.end()
      open[index] = await begin(producers[index]!)
    }
  }
  for (const transaction of open) await transaction.end()
  for (const producer of producers) await producer.close()
  for (const partition of PARTITIONS) await send(plain, END, partition)
  // kcat stops at the last stable offset, so the last markers must be there.
  const places = PARTITIONS.map((partition) => ({ topic: TOPIC, partition }))
  await vi.waitFor(async () => expect(await admin.findOpenTransactions(places)).toEqual([]), WAIT_MS)
}

async function readWithKafkajs({ group: groupId, maxBytes, take }: Reading): Promise<void> {
  const kafka = new kafkajs.Kafka({ brokers: [bootstrap], logLevel: 0, connectionTimeout: 30_000 })
  const consumer = kafka.consumer({ groupId, maxBytesPerPartition: maxBytes, maxWaitTimeInMs: 50 })
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  consumer.on('consumer.crash', ({ payload }) => reject(payload.error))
  await consumer.subscribe({ topic: TOPIC })
  await consumer.run({
    eachMessage: async ({ partition, message }) => void (take(partition, message.value) && resolve()),
  })
  try {
    await promise
  } finally {
    await consumer.disconnect()
  }
}

async function readWithPlatformatic({ group: groupId, maxBytes, take }: Reading): Promise<void> {
  const consumer = new PlatformaticConsumer({ groupId, clientId: 'reader', bootstrapBrokers: [bootstrap] })
  const options = { mode: 'committed', isolationLevel: 1, autocommit: false, maxWaitTime: 50 } as const
  try {
    for await (const { partition, value } of await consumer.consume({
      topics: [TOPIC],
      maxBytes,
      ...options,
    }))
      if (take(partition, value)) break
  } finally {
    await consumer.close(true)
  }
}

async function readWithOurs({ group, maxBytes, take }: Reading): Promise<void> {
  await using consumer = new Consumer({ bootstrap, group, partitionMaxBytes: maxBytes })
  for await (const { partition, value } of consumer.subscribe(TOPIC))
    if (take(partition, Buffer.from(value))) break
}

const kcat = findKcat()

async function readWithKcat({ starts, maxBytes, take }: Reading): Promise<void> {
  const settings = [`max.partition.fetch.bytes=${maxBytes}`, 'fetch.wait.max.ms=10'].flatMap((each) => [
    '-X',
    each,
  ])
  const reads = PARTITIONS.map(async (partition) => {
    const place = ['-t', TOPIC, '-p', `${partition}`, '-o', `${starts[partition]}`]
    const { code, stdout, stderr } = await runTool(kcat!, ['-Ceq', '-b', bootstrap, ...place, ...settings])
    expect(code, stderr).toBe(0)
    for (const value of stdout.toString().trimEnd().split('\n')) take(partition, value)
  })
  await Promise.all(reads)
}

await writeInterleaved()

const readers = {
  kafkajs: readWithKafkajs,
  platformatic: readWithPlatformatic,
  millrace: readWithOurs,
  ...(kcat !== null && { kcat: readWithKcat }),
}
const cases = Object.entries(readers).flatMap(([client, read]) =>
  [1, 400, 1_000_000].map((maxBytes) => ({ client, read, maxBytes })),
)

test.for(cases)(
  `$client gets only committed records in fetches of $maxBytes bytes (ABORTED_SEED=${SEED})`,
  async ({ client, read, maxBytes }) => {
    const group = `${client}-${maxBytes}`
    const starts = visible.map((records, partition) => (partition === 0 ? 0 : below(records.at(-1)!.offset)))
    await admin.alterGroupOffsets(
      group,
      starts.map((offset, partition) => ({ topic: TOPIC, partition, offset })),
    )
    const got = PARTITIONS.map((): string[] => [])
    const take = (partition: number, value: unknown): boolean => {
      got[partition]!.push(String(value))
      return got.every((values) => values.at(-1) === END)
    }
    await read({ group, starts, maxBytes, take })
    expect(got).toEqual(
      visible.map((records, partition) =>
        records.filter(({ offset }) => offset >= starts[partition]!).map(({ value }) => value),
      ),
    )
  },
)
