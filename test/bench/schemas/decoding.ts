/** All rivals read the same stored records, take turns in each round, and must arrive at the same sum of ids. */
import { existsSync, mkdirSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { Admin, Cluster, registrationOf, topic } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { SchemaRegistry } from '@millrace/schemas'
import kafkajs from 'kafkajs'
import { BrokerProcess, root } from '../../rig/broker-process.ts'
import { freePort } from '../../rig/free-port.ts'
import { npmEnv, run } from '../../rig/installed-packages.ts'
import { Samples, short } from '../samples.ts'
import { type Format, formatsOf } from './formats.ts'

const ADD_ON = { name: '@kafkajs/confluent-schema-registry', version: '4.1.0' }
const BATCH_RECORDS = 1000
const ALL = { from: 'earliest', until: 'end' } as const
const RIVALS = ['Millrace', 'kafkajs', 'bare'] as const

interface AddOn {
  decode(stored: Buffer): Promise<unknown>
}

/** Counts decoded orders. Its clock runs from the first to the last, so that connecting and joining don't count. */
class Tally {
  readonly #records: number
  #count = 0
  #sum = 0
  #startMs = 0
  #endMs = 0

  constructor(records: number) {
    this.#records = records
  }

  get isFull(): boolean {
    return this.#count === this.#records
  }

  get perMs(): number {
    if (this.#sum !== (this.#records * (this.#records + 1)) / 2) throw new Error('the decoded ids are wrong')
    return this.#records / (this.#endMs - this.#startMs)
  }

  add(order: unknown): void {
    if (this.#count++ === 0) this.#startMs = performance.now()
    this.#sum += (order as { id: number }).id
    if (this.isFull) this.#endMs = performance.now()
  }
}

type Rivals = Record<(typeof RIVALS)[number], (tally: Tally) => Promise<void> | void>

export async function measureDecoding(records: number, rounds: number): Promise<void> {
  const address = `127.0.0.1:${await freePort()}`
  const addOn = await addOnFor(`http://${address}`)
  const config = { 'schema.registry.listeners': address, 'group.initial.rebalance.delay.ms': 0 }
  await using broker = await BrokerProcess.start({ flush: 'os', config })
  const { bootstrap } = broker
  using stack = new DisposableStack()
  const cluster = stack.adopt(new Cluster({ bootstrap, allowAutoTopicCreation: false }), (each) =>
    each.close(),
  )
  for (const format of formatsOf(new SchemaRegistry())) {
    const batches = await fill(bootstrap, format, records)
    const loads = {
      consuming: consuming(bootstrap, format, addOn),
      'decoding alone': alone(cluster, format, addOn, batches),
    }
    const samples = new Samples()
    // Round 0 warms the compiler and the caches of schemas.
    for (let round = 0; round <= rounds; round += 1) {
      for (const [load, rivals] of Object.entries(loads)) {
        for (const rival of round % 2 === 1 ? RIVALS : RIVALS.toReversed()) {
          const tally = new Tally(records)
          const cpu = process.threadCpuUsage()
          await rivals[rival](tally)
          const { user, system } = process.threadCpuUsage(cpu)
          if (round > 0)
            samples.add(rival, { [load]: tally.perMs, [`(${load}, CPU µs each)`]: (user + system) / records })
        }
      }
    }
    const size = `${records} records of ${batches.at(-1)![0]!.length} bytes`
    samples.print(`${format.name}, ${size}, in 1000 records/s; bare: ${format.library}, with our consumer`)
    for (const load of Object.keys(loads)) {
      for (const rival of RIVALS.slice(1)) {
        const ratio = samples.median('Millrace', load) / samples.median(rival, load)
        console.log(`  ${load}: ${short(ratio)}× the rate of ${rival}`)
      }
    }
  }
}

async function addOnFor(host: string): Promise<AddOn> {
  const { name, version } = ADD_ON
  const folder = join(root, `.cache/kafkajs-registry-${version}`)
  if (!existsSync(join(folder, 'package-lock.json'))) {
    mkdirSync(folder, { recursive: true })
    await run('npm', ['install', '--prefix', folder, '--ignore-scripts', `${name}@${version}`], {
      env: npmEnv,
    })
  }
  const loaded = createRequire(join(folder, 'package.json'))(name) as {
    SchemaRegistry: new (options: object) => AddOn
  }
  return new loaded.SchemaRegistry({ host })
}

/** @returns the stored values, by batch */
async function fill(bootstrap: string, format: Format, records: number): Promise<Buffer[][]> {
  const { name, serde } = format
  await using admin = new Admin({ bootstrap })
  await using producer = new Producer({ bootstrap })
  await using consumer = new Consumer({ bootstrap })
  await admin.createTopics([{ name, partitions: 1 }])
  for (let sent = 0; sent < records; sent += BATCH_RECORDS) {
    const length = Math.min(BATCH_RECORDS, records - sent)
    const orders = Array.from({ length }, (_, index) => ({ value: format.order(sent + index + 1) as never }))
    await producer.sendMany(topic(name, { value: serde }), orders)
  }
  return await Array.fromAsync(consumer.read(name, ALL).batches(), (batch) =>
    Array.from(batch, ({ value }) => Buffer.from(value!)),
  )
}

function consuming(bootstrap: string, format: Format, addOn: AddOn): Rivals {
  const { name, serde } = format
  let groups = 0
  return {
    async Millrace(tally) {
      await using consumer = new Consumer({ bootstrap })
      for await (const batch of consumer.read(topic(name, { value: serde }), ALL).batches())
        for (const { value } of batch) tally.add(value)
    },
    async bare(tally) {
      await using consumer = new Consumer({ bootstrap })
      for await (const batch of consumer.read(name, ALL).batches())
        for (const { value } of batch) tally.add(format.bare(value!))
    },
    async kafkajs(tally) {
      const kafka = new kafkajs.Kafka({ brokers: [bootstrap], logLevel: kafkajs.logLevel.NOTHING })
      const consumer = kafka.consumer({ groupId: `${name}-${groups++}`, maxWaitTimeInMs: 50 })
      const done = Promise.withResolvers<void>()
      const decode = async ({ batch }: kafkajs.EachBatchPayload): Promise<void> => {
        for (const { value } of batch.messages) tally.add(await addOn.decode(value!))
        if (tally.isFull) done.resolve()
      }
      await consumer.connect()
      await consumer.subscribe({ topic: name, fromBeginning: true })
      await consumer.run({ autoCommit: false, eachBatch: (payload) => decode(payload).catch(done.reject) })
      try {
        await done.promise
      } finally {
        await consumer.disconnect()
      }
    },
  }
}

function alone(cluster: Cluster, format: Format, addOn: AddOn, batches: readonly Buffer[][]): Rivals {
  const wait = { signal: new AbortController().signal, onFailure: console.error }
  return {
    // These are the steps that our consumer takes for a batch.
    async Millrace(tally) {
      for (const batch of batches) {
        const reader = registrationOf(format.serde)!.readerAt({ cluster, topic: format.name, field: 'value' })
        for (const stored of batch) reader.note(stored, 0, stored.length, null)
        if (!reader.isReady) await reader.lookUp(wait)
        const serde = reader.serdeFor(null)
        for (const stored of batch) tally.add(serde.decode(stored))
      }
    },
    bare(tally) {
      for (const batch of batches) for (const stored of batch) tally.add(format.bare(stored))
    },
    async kafkajs(tally) {
      for (const batch of batches) for (const stored of batch) tally.add(await addOn.decode(stored))
    },
  }
}
