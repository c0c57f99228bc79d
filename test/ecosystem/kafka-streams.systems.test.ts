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
  // A slow broker must not be fenced. A killed one is noticed at once, because its port refuses.
  'broker.session.timeout.ms': 30_000,
  'offsets.topic.num.partitions': 1,
  'transaction.state.log.num.partitions': 1,
}
const WORDS = 'counter-words-repartition'

/** Sends the application's input, and works out the counts that must come of it. */
class Input {
  readonly expected = new Map<string, number>()
  readonly #producer: Producer
  readonly #startMs = Date.now() - 10 * MINUTE_MS
  #sent = 0

  constructor(producer: Producer) {
    this.#producer = producer
  }

  async send(count: number, line?: string): Promise<void> {
    const sends: Promise<unknown>[] = []
    for (const end = this.#sent + count; this.#sent < end; this.#sent += 1) {
      const index = this.#sent
      const [key, shop, timestamp] = [`order${index}`, `shop${index % 10}`, this.#startMs + index * 200]
      const words = line?.split(' ') ?? [7, 11, 13].map((modulus) => `w${index % modulus}`)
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

const classPath = kafkaClassPath(['kafka-streams'])

/** A cluster with the application's topics. All of it goes away when the test ends. */
async function setUp(jars: string, guarantee: 'at_least_once' | 'exactly_once_v2') {
  const running = new AsyncDisposableStack()
  onTestFinished(() => running.disposeAsync())
  const folder = mkdtempSync(join(tmpdir(), 'millrace-streams-'))
  running.defer(() => rmSync(folder, { recursive: true, force: true }))
  const cluster = running.use(await Cluster.start({ controllers: 1, settings: SETTINGS }))
  const { bootstrap } = cluster
  const admin = running.use(cluster.admin())
  await admin.createTopics(['lines', 'payments', 'counts'].map((name) => ({ name, partitions: 2 })))
  const input = new Input(running.use(new Producer({ bootstrap })))
  const consumer = running.use(new Consumer({ bootstrap }))
  const source = join(import.meta.dirname, 'Counts.java')
  const start = (state: string, ...more: readonly string[]): JavaProgram =>
    new JavaProgram(jars, folder, [source, bootstrap, join(folder, state), guarantee, ...more])
  const countsAreExact = async (): Promise<void> => {
    const records = await Array.fromAsync(consumer.read('counts', { from: 'earliest', until: 'end' }))
    const counts = new Map(records.map(({ key, value }) => [String(key), Number(String(value))]))
    expect(counts).toEqual(input.expected)
  }
  const killLeaderOf = async (topic: string): Promise<void> => {
    const [described] = await admin.describeTopics([topic])
    await input.send(200)
    await cluster.node(described!.partitions[0]!.leader).kill()
    await input.send(200)
  }
  return { bootstrap, admin, input, start, countsAreExact, killLeaderOf }
}

it('Kafka Streams counts exactly after losing its local state and a broker', async ({ skip }) => {
  if (classPath === null) return skip('Java or Maven is not installed')
  const { admin, input, start, countsAreExact, killLeaderOf } = await setUp(classPath, 'at_least_once')
  const first = start('first')
  await input.send(400)
  await first.until(countsAreExact)
  await first.until(async () => {
    const [logStart] = await admin.listOffsets([{ topic: WORDS, partition: 0, at: 'earliest' }])
    expect(logStart!.offset, 'Streams purges its repartition topics').toBeGreaterThan(0)
  })
  await first.stop()

  // The second run starts with an empty folder, so its counts are right only if it restores the changelogs.
  const second = start('second')
  await input.send(200)
  await second.until(countsAreExact)

  await killLeaderOf(WORDS)
  await second.until(countsAreExact)
  await second.stop()
  await countsAreExact()
})

it('with exactly_once_v2, it counts exactly after it and its coordinator are killed', async ({ skip }) => {
  if (classPath === null) return skip('Java or Maven is not installed')
  const { bootstrap, input, start, countsAreExact, killLeaderOf } = await setUp(classPath, 'exactly_once_v2')
  const first = start('state', 'hang')
  await input.send(200)
  await first.until(countsAreExact)

  // Without transactions, the next run would count this word twice.
  await input.send(100)
  await input.send(1, 'hang')
  await using uncommitted = new Consumer({ bootstrap, isolationLevel: 'read_uncommitted' })
  await first.until(async () => {
    const records = await Array.fromAsync(uncommitted.read(WORDS, { from: 'earliest', until: 'end' }))
    expect(records.map(({ key }) => String(key))).toContain('hang')
  })
  await first.kill()
  const second = start('state')
  await second.until(countsAreExact)

  await killLeaderOf('__transaction_state')
  await second.until(countsAreExact)
  await second.stop()
  await countsAreExact()
})
