/** Kafka Streams on three brokers, with repartition topics and changelogs. `Counts.java` is the application. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { expect, it, onTestFinished } from 'vitest'
import { Cluster } from '../rig/cluster.ts'
import { JavaProgram, kafkaClassPath } from './java-program.ts'

const MINUTE_MS = 60_000
const SETTINGS = {
  shards: 0,
  'default.replication.factor': 3,
  'min.insync.replicas': 2,
  'offsets.topic.num.partitions': 1,
}

/** Sends the application's input, and works out the counts that must come of it. */
class Input {
  readonly expected = new Map<string, number>()
  readonly #producer: Producer
  readonly #startMs = Date.now() - 10 * MINUTE_MS
  #sent = 0

  constructor(producer: Producer) {
    this.#producer = producer
  }

  async send(count: number): Promise<void> {
    const sends: Promise<unknown>[] = []
    for (const end = this.#sent + count; this.#sent < end; this.#sent += 1) {
      const index = this.#sent
      const [key, shop, timestamp] = [`order${index}`, `shop${index % 10}`, this.#startMs + index * 200]
      const words = [7, 11, 13].map((modulus) => `w${index % modulus}`)
      for (const word of words) {
        this.#count(`word:${word}`)
        this.#count(`window:${word}@${timestamp - (timestamp % MINUTE_MS)}`)
      }
      this.#count(`join:${shop}`)
      sends.push(
        this.#producer.send('lines', { key, value: words.join(' '), timestamp }),
        this.#producer.send('payments', { key, value: shop, timestamp: timestamp + 1000 }),
      )
    }
    await Promise.all(sends)
  }

  #count(key: string): void {
    this.expected.set(key, (this.expected.get(key) ?? 0) + 1)
  }
}

const classPath = kafkaClassPath('kafka-streams')

it('Kafka Streams counts exactly after losing its local state and a broker', async ({ skip }) => {
  if (classPath === null) return skip('Java or Maven is not installed')
  const folder = mkdtempSync(join(tmpdir(), 'millrace-streams-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const cluster = await Cluster.start({ controllers: 1, settings: SETTINGS })
  onTestFinished(() => cluster[Symbol.asyncDispose]())
  const { bootstrap } = cluster
  await using admin = cluster.admin()
  await admin.createTopics(['lines', 'payments', 'counts'].map((name) => ({ name, partitions: 2 })))
  await using producer = new Producer({ bootstrap })
  await using consumer = new Consumer({ bootstrap })
  const input = new Input(producer)
  const start = (state: string): JavaProgram =>
    new JavaProgram(classPath, folder, [
      join(import.meta.dirname, 'Counts.java'),
      bootstrap,
      join(folder, state),
    ])
  const countsAreExact = async (): Promise<void> => {
    const records = await Array.fromAsync(consumer.read('counts', { from: 'beginning', until: 'end' }))
    const counts = new Map(records.map(({ key, value }) => [String(key), Number(String(value))]))
    expect(counts).toEqual(input.expected)
  }

  const first = start('first')
  await input.send(400)
  await first.until(countsAreExact)
  await first.until(async () => {
    const words = { topic: 'counter-words-repartition', partition: 0 }
    const [logStart] = await admin.listOffsets([{ ...words, at: 'beginning' }])
    expect(logStart!.offset, 'Streams purges its repartition topics').toBeGreaterThan(0)
  })
  await first.stop()

  // The second run starts with an empty folder, so its counts are right only if it restores the changelogs.
  const second = start('second')
  await input.send(200)
  await second.until(countsAreExact)

  const [words] = await admin.describeTopics(['counter-words-repartition'])
  await input.send(200)
  await cluster.node(words!.partitions[0]!.leader).kill()
  await input.send(200)
  await second.until(countsAreExact)
  await second.stop()
  await countsAreExact()
})
