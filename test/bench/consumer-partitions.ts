/**
 * The consumer's CPU time for each record, at N and 10 N partitions. Both topics hold the same number of records, in batches of
 * the same size, on one broker in another process. Each kind of consumer reads the whole topic once without a fault, and once
 * while the broker restarts. The time runs from the first record to the last. Exit code 1: a record was missed, or costs over 1.5 times
 * as much with 10 N partitions.
 *
 *   node --conditions=source test/bench/consumer-partitions.ts [--partitions 1000] [--records 4000000] [--batch 50] [--kinds read,loop,run]
 */
import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { BrokerProcess } from '../rig/broker-process.ts'
import { scriptArguments } from '../rig/script-arguments.ts'
import { check, checkGrowth } from './verdict.ts'

const { values: flags } = scriptArguments(import.meta.filename, {
  options: {
    partitions: { type: 'string', default: '1000' },
    records: { type: 'string', default: '4000000' },
    batch: { type: 'string', default: '50' },
    kinds: { type: 'string', default: 'read,loop,run' },
  },
})

const FACTOR = 10
const PARTITIONS_PER_TOPIC = 1000
const TIMEOUT_MS = 600_000
const VALUE = Buffer.alloc(100, 'x')
const records = Number(flags.records)
const batch = Number(flags.batch)

/** Calls `onRecord` for each record, until `signal` aborts. */
type Kind = (
  consumer: Consumer,
  topics: string[],
  onRecord: (message: unknown) => void,
  signal: AbortSignal,
) => Promise<void>

const KINDS: Record<string, Kind> = {
  read: async (consumer, topics, onRecord, signal) => {
    for await (const message of consumer.read(topics, { from: 'earliest' })) {
      onRecord(message)
      if (signal.aborted) break
    }
  },
  loop: async (consumer, topics, onRecord, signal) => {
    for await (const message of consumer.subscribe(topics, { signal })) onRecord(message)
  },
  run: (consumer, topics, onRecord, signal) => consumer.run(topics, onRecord, { signal }).done,
}

await using broker = await BrokerProcess.start({ startTimeoutMs: TIMEOUT_MS })
const { bootstrap } = broker
let groups = 0

async function createAndFill(partitions: number): Promise<string[]> {
  await using admin = new Admin({ bootstrap })
  await using producer = new Producer({ bootstrap, deliveryTimeoutMs: TIMEOUT_MS })
  const size = Math.min(partitions, PARTITIONS_PER_TOPIC)
  const topics = Array.from({ length: partitions / size }, (_, index) => `of-${partitions}-${index}`)
  const messages = Array.from({ length: size * batch }, (_, at) => ({ value: VALUE, partition: at % size }))
  for (const name of topics) {
    await admin.createTopics([{ name, partitions: size }], { timeoutMs: TIMEOUT_MS })
    for (let sent = 0; sent < records / topics.length; sent += messages.length)
      await producer.sendMany(name, messages)
  }
  return topics
}

/** @returns microseconds of CPU time for each record */
async function measure(kind: Kind, topics: string[], restarts: boolean): Promise<number> {
  let usage = process.cpuUsage()
  const consumer = new Consumer({ bootstrap, group: `group-${groups++}`, sessionTimeoutMs: TIMEOUT_MS })
  const stopping = new AbortController()
  let restarting: Promise<unknown> | undefined
  let count = 0
  const onRecord = (): void => {
    if (++count === 1) usage = process.cpuUsage()
    if (count === records) {
      usage = process.cpuUsage(usage)
      stopping.abort()
    }
    if (restarts && count === records / 2) restarting = broker.kill().then(() => broker.startAgain())
  }
  await kind(consumer, topics, onRecord, stopping.signal)
  await restarting
  await consumer.close()
  check(count === records, `${count} records instead of ${records}`)
  return (usage.user + usage.system) / records
}

const partitions = Number(flags.partitions)
if (records % (FACTOR * partitions * batch) !== 0)
  throw new Error('--records must be a multiple of 10 × --partitions × --batch')
const [few, many] = [await createAndFill(partitions), await createAndFill(FACTOR * partitions)]
console.log(
  `${records} records of ${VALUE.length} B in batches of ${batch}, one replica; µs of CPU for each record`,
)
console.log(['', partitions, FACTOR * partitions, 'ratio'].map((cell) => String(cell).padStart(16)).join(''))
for (const name of flags.kinds.split(',')) {
  const kind = KINDS[name]!
  // The first pass lets V8 optimize the code.
  await measure(kind, few, false)
  for (const restarts of [false, true]) {
    const costs = [await measure(kind, few, restarts), await measure(kind, many, restarts)] as const
    const label = restarts ? `${name}, restart` : name
    const cells = [label, ...[...costs, costs[1] / costs[0]].map((figure) => figure.toFixed(2))]
    console.log(cells.map((cell) => cell.padStart(16)).join(''))
    checkGrowth(`${label}: the CPU time for each record`, costs[1] / costs[0], 1)
  }
}
