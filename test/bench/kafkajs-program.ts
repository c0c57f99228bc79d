/**
 * The program that kafkajs.ts measures: one load with one library, with kafkajs's defaults. It prints one line of JSON.
 *
 * Values and keys are text, and the partitioner spreads the keys. Each `send` is awaited before the next is made.
 * Consumers look at every value. The warm-up begins after `connect`, or when the consumer has joined its group.
 */
import type * as KafkaJS from 'kafkajs'

export interface Job {
  /** The name of a package. For single sends also `Producer`, which is our own API, or `bare socket`. */
  readonly library: string
  readonly bootstrap: string
  readonly topic: string
  /** The run ends early after this many messages, and the warm-up after a third of them. */
  readonly records: number
  /** How long the warm-up takes, and then the measurement. Null: only `records` limits them. */
  readonly phaseMs: number | null
  readonly bytes: number
  /** The messages in each `send`, or the consumer's handler. */
  readonly work: number | 'eachMessage' | 'eachBatch'
}

export interface Outcome {
  /** Messages per second, after the warm-up. */
  readonly rate: number
  readonly rateWithWarmUp: number
  readonly cpuMicrosPerMessage: number
}

interface Reading {
  readonly atMs: number
  readonly cpuMicros: number
  readonly done: number
}

const job = JSON.parse(process.argv[2]!) as Job
const text = Buffer.alloc(job.bytes, 'x').toString()

/** Taken at the start, after the warm-up and at the end. */
const readings: Reading[] = []
let done = 0
let phaseEndsAt = Infinity
let timer: NodeJS.Timeout | undefined

/** Ends the process after the last phase. Closing is not measured, and kafkajs would wait 5 s for its last fetch. */
function nextPhase(): void {
  const { user, system } = process.cpuUsage()
  readings.push({ atMs: performance.now(), cpuMicros: user + system, done })
  clearTimeout(timer)
  if (job.phaseMs !== null) timer = setTimeout(nextPhase, job.phaseMs)
  phaseEndsAt = readings.length === 1 ? job.records / 3 : job.records
  if (readings.length < 3) return
  const [start, warm, end] = readings as [Reading, Reading, Reading]
  if (end.done === warm.done) throw new Error('no message was done in the time: raise --scale')
  const rateSince = (from: Reading): number => ((end.done - from.done) * 1000) / (end.atMs - from.atMs)
  const cpuMicrosPerMessage = (end.cpuMicros - warm.cpuMicros) / (end.done - warm.done)
  const outcome: Outcome = { rate: rateSince(warm), rateWithWarmUp: rateSince(start), cpuMicrosPerMessage }
  console.log(JSON.stringify(outcome))
  process.exit(0)
}

function count(messages: number): void {
  done += messages
  if (done >= phaseEndsAt) nextPhase()
}

async function newKafka({ library, bootstrap }: Job): Promise<KafkaJS.Kafka> {
  const { Kafka, logLevel } = (await import(library)) as typeof KafkaJS
  return new Kafka({ brokers: [bootstrap], logLevel: logLevel.NOTHING })
}

async function produceOwn({ bootstrap, topic }: Job): Promise<void> {
  const { Producer } = await import('@millrace/producer-client')
  const producer = new Producer({ bootstrap })
  await producer.connect()
  nextPhase()
  for (let order = 0; ; count(1)) await producer.send(topic, { key: `order-${order++}`, value: text })
}

async function produceBare({ bootstrap, topic }: Job): Promise<void> {
  const { replaySend } = await import('./bare-sender.ts')
  replaySend(bootstrap, topic, text, () => count(1))
  nextPhase()
}

async function produce({ topic }: Job, batchSize: number): Promise<void> {
  const producer = (await newKafka(job)).producer()
  await producer.connect()
  nextPhase()
  for (let order = 0; ; count(batchSize)) {
    const messages: KafkaJS.Message[] = []
    while (messages.length < batchSize) messages.push({ key: `order-${order++}`, value: text })
    await producer.send({ topic, messages })
  }
}

async function consume({ topic, bytes, work }: Job): Promise<void> {
  const consumer = (await newKafka(job)).consumer({ groupId: `bench-${process.pid}` })
  const { promise: failure, reject } = Promise.withResolvers<void>()
  const look = ({ value }: KafkaJS.KafkaMessage): void => {
    if (value?.length === bytes) count(1)
    else reject(new Error(`a value has ${value?.length} bytes, not ${bytes}`))
  }
  consumer.on(consumer.events.GROUP_JOIN, () => {
    if (readings.length === 0) nextPhase()
    else reject(new Error('the consumer had to join again'))
  })
  consumer.on(consumer.events.CRASH, ({ payload }) => reject(payload.error))
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run(
    work === 'eachMessage'
      ? { eachMessage: async ({ message }) => look(message) }
      : { eachBatch: async ({ batch }) => batch.messages.forEach(look) },
  )
  await failure
}

if (job.library === 'Producer') await produceOwn(job)
else if (job.library === 'bare socket') await produceBare(job)
else await (typeof job.work === 'number' ? produce(job, job.work) : consume(job))
