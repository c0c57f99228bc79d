/** Counts the offsets that a job writes without input, in virtual time, on the compiled packages of any checkout. */
import { pathToFileURL } from 'node:url'

const [checkout, job, ...numbers] = process.argv.slice(2)
const [partitions, minutes] = numbers.map(Number)
const load = (name) => import(pathToFileURL(`${checkout}/packages/${name}/dist/index.js`).href)
const { Admin } = await load('client')
const { Consumer, stream, string, topic } = await load('consumer-client')
const { Producer } = await load('producer-client')
const { simulate } = await load('testkit')

const MINUTE_MS = 60_000
const visits = topic('visits', { key: string(), value: string() })
const count = { window: { sizeMs: 10_000 }, initial: () => 0, add: (sum) => sum + 1 }
const by = ({ value }) => value

async function endOffsets(admin) {
  const sums = { 'own topics': 0, __consumer_offsets: 0, __transaction_state: 0 }
  const names = (await admin.listTopics()).map(({ name }) => name)
  const queries = (await admin.describeTopics(names)).flatMap(({ name, partitions: all }) =>
    all.map((_, partition) => ({ topic: name, partition, at: 'latest' })),
  )
  for (const end of await admin.listOffsets(queries))
    sums[end.topic in sums ? end.topic : 'own topics'] += end.offset
  return sums
}

const config = { 'offsets.topic.num.partitions': 1, 'transaction.state.log.num.partitions': 1 }
await simulate({ seed: 1, brokers: 1, config }, async (sim) => {
  const { bootstrap } = sim
  for (const name of ['visits', 'counts']) await sim.createTopic(name, { partitions })
  const records = Array.from({ length: 100 }, (_, index) => ({
    key: `user-${index}`,
    value: `page-${index}`,
  }))
  await new Producer({ bootstrap }).sendMany(visits, records)
  const consumer = new Consumer({ bootstrap, group: 'idle' })
  const run =
    job === 'pipeline'
      ? consumer.pipeline(stream(visits).keyBy('page', by).aggregate('count', count).to('counts'))
      : consumer.aggregate(visits, { ...count, by, to: 'counts' })
  await sim.waitForRecords('counts', records.length, { timeoutMs: 2 * MINUTE_MS })
  await sim.sleep(MINUTE_MS / 2)

  const admin = new Admin({ bootstrap })
  const before = await endOffsets(admin)
  await Promise.race([run.done, sim.sleep(minutes * MINUTE_MS)])
  const rates = Object.entries(await endOffsets(admin)).map(([name, sum]) => [
    name,
    (sum - before[name]) / minutes,
  ])
  console.log(JSON.stringify(Object.fromEntries(rates)))
})
