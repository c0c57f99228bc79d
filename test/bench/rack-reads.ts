/**
 * Reads from followers on three brokers in three racks: the share of bytes that a consumer gets from its own rack, and the time
 * from `send` to the consumer, with acks=all. Every partition is led from another rack in the latency figures. All links are
 * loopback, so this shows the brokers' cost, and no distance.
 *
 *   node --conditions=source test/bench/rack-reads.ts [--records 900] [--rounds 3]
 */
import { setTimeout as delay } from 'node:timers/promises'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { BYTES_OUT, startRackCluster } from '../rig/rack-cluster.ts'
import { scriptArguments } from '../rig/script-arguments.ts'
import { Samples } from './samples.ts'

const BROKERS = [1, 2, 3]
const VALUE = Buffer.alloc(1000)
const WARM_UP_RECORDS = 90
/** A broker may answer a scrape with counters of this age. */
const METRICS_AGE_MS = 1500

const { values: flags } = scriptArguments(import.meta.filename, {
  options: { records: { type: 'string', default: '900' }, rounds: { type: 'string', default: '3' } },
})

await using racks = await startRackCluster()
const { bootstrap } = racks.cluster
await using admin = racks.cluster.admin()
await using producer = new Producer({ bootstrap })

/** The consumer counts as being in broker 1's rack, which leads partition 0. */
async function measure(topic: string, rack: string | undefined): Promise<Record<string, number>> {
  const assignments = BROKERS.map((leader) => [leader, ...BROKERS.filter((id) => id !== leader)])
  await admin.createTopics([{ name: topic, assignments }])
  await using consumer = new Consumer({ bootstrap, rack })
  const messages = consumer.read(topic, { from: 'earliest' })[Symbol.asyncIterator]()
  const tookMs: number[] = []
  for (let i = 0; i < WARM_UP_RECORDS + Number(flags.records); i++) {
    const partition = i % BROKERS.length
    const sentAtMs = performance.now()
    const [readAtMs] = await Promise.all([
      messages.next().then(() => performance.now()),
      producer.send(topic, { value: VALUE, partition }),
    ])
    if (i >= WARM_UP_RECORDS && partition > 0) tookMs.push(readAtMs - sentAtMs)
    await delay(2)
  }
  await delay(METRICS_AGE_MS)
  const bytes = await Promise.all(BROKERS.map((id) => racks.counter(id, BYTES_OUT, topic)))
  tookMs.sort((a, b) => a - b)
  return {
    '% from its own rack': (100 * bytes[0]!) / bytes.reduce((sum, each) => sum + each),
    'p50 ms': tookMs[tookMs.length >> 1]!,
    'p99 ms': tookMs[Math.floor(tookMs.length * 0.99)]!,
  }
}

const samples = new Samples()
for (let round = 0; round < Number(flags.rounds); round++) {
  samples.add('without a rack', await measure(`far-${round}`, undefined))
  samples.add('with a rack', await measure(`near-${round}`, 'rack-1'))
}
samples.print('one record of 1,000 bytes at a time, RF 3, acks=all, default flush policy')
