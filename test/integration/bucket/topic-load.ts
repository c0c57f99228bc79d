/** Applications that keep running while their topic is damaged and restored. */
import { setTimeout as delay } from 'node:timers/promises'
import { json, nullable, string, topic } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { Kafka, logLevel } from 'kafkajs'
import { expect, vi } from 'vitest'
import { WAIT } from './bucket-cluster.ts'

export interface Entry {
  readonly partition: number
  readonly offset: number
  readonly value: number
}

const numbers = (name: string) => topic(name, { key: nullable(string()), value: nullable(json<number>()) })

/** Writes the numbers from 0 on, in turn to two partitions or under one key, and keeps a ledger of the acknowledgements. */
export class Load implements AsyncDisposable {
  readonly acknowledged: Entry[] = []
  sentCount = 0
  readonly #running: Promise<void>
  #isStopped = false

  constructor(bootstrap: string, name: string, key: string | null = null) {
    this.#running = this.#run(bootstrap, name, key)
  }

  async more(count: number): Promise<void> {
    const wanted = this.acknowledged.length + count
    const reached = vi.waitFor(() => expect(this.acknowledged.length).toBeGreaterThanOrEqual(wanted), WAIT)
    await Promise.race([reached, this.#running])
  }

  /** The entries from before the offsets first went back. */
  inFirstTopic(): Entry[] {
    const isBack = (entry: Entry, at: number): boolean =>
      this.acknowledged
        .slice(0, at)
        .some(({ partition, offset }) => partition === entry.partition && offset >= entry.offset)
    return this.acknowledged.slice(0, this.acknowledged.findIndex(isBack))
  }

  stop(): Promise<void> {
    this.#isStopped = true
    return this.#running
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop()
  }

  async #run(bootstrap: string, name: string, key: string | null): Promise<void> {
    await using producer = new Producer({ bootstrap })
    while (!this.#isStopped) {
      const value = this.sentCount++
      const { partition, offset } = await producer.send(numbers(name), {
        key,
        value,
        ...(key === null && { partition: value % 2 }),
      })
      this.acknowledged.push({ partition, offset, value })
      await delay(5)
    }
  }
}

/** Two groups: one with our consumer, and one with kafkajs, which knows neither topic ids nor leader epochs. */
export class Readers implements AsyncDisposable {
  readonly #seen = { native: new Set<number>(), kafkajs: new Set<number>() }
  readonly #stack = new AsyncDisposableStack()

  static async start(bootstrap: string, name: string): Promise<Readers> {
    const readers = new Readers()
    const { native, kafkajs } = readers.#seen
    const consumer = readers.#stack.use(new Consumer({ bootstrap, group: `${name}-native` }))
    readers.#stack.use(
      consumer.run(numbers(name), ({ value }) => void native.add(value!), { from: 'earliest' }),
    )
    const kafka = new Kafka({
      brokers: bootstrap.split(','),
      logLevel: logLevel.NOTHING,
      retry: { maxRetryTime: 500 },
    })
    const other = kafka.consumer({ groupId: `${name}-kafkajs`, heartbeatInterval: 200, maxWaitTimeInMs: 100 })
    readers.#stack.defer(() => other.disconnect())
    await other.subscribe({ topic: name, fromBeginning: true })
    await other.run({ eachMessage: async ({ message }) => void kafkajs.add(Number(message.value)) })
    return readers
  }

  async awaitValues(values: readonly number[]): Promise<void> {
    const unseen = (seen: Set<number>): number[] => values.filter((value) => !seen.has(value))
    const { native, kafkajs } = this.#seen
    await vi.waitFor(
      () => expect({ native: unseen(native), kafkajs: unseen(kafkajs) }).toEqual({ native: [], kafkajs: [] }),
      WAIT,
    )
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync()
  }
}

export async function readAll(bootstrap: string, name: string): Promise<Entry[]> {
  await using consumer = new Consumer({ bootstrap })
  const messages = await Array.fromAsync(consumer.read(numbers(name), { from: 'earliest', until: 'end' }))
  return messages.map(({ partition, offset, value }) => ({ partition, offset, value: value! }))
}

export function readTable(bootstrap: string, name: string) {
  const consumer = new Consumer({ bootstrap })
  const table = consumer.table(topic(name, { key: string(), value: nullable(json<number>()) }))
  return {
    entries: () => Object.fromEntries(table),
    async write(entries: Record<string, number | null>): Promise<void> {
      await using producer = new Producer({ bootstrap })
      await producer.sendMany(
        numbers(name),
        Object.entries(entries).map(([key, value]) => ({ key, value })),
      )
    },
    [Symbol.asyncDispose]: () => consumer.close(),
  }
}
