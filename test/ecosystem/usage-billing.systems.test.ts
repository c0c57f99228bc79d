/** Pipelines and chains of runs on Apache Kafka, which knows nothing of the watermarks that they commit. */
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Admin } from '@millrace/client'
import { Consumer, json, string, topic } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { beforeAll, expect, it } from 'vitest'
import { WorkerProcess } from '../integration/flight-windows/worker-process.ts'
import { billWithCrashes } from '../integration/usage-billing/crashes.ts'
import { KafkaCluster } from '../rig/kafka-cluster.ts'
import { PATIENT_CLIENT } from '../rig/patient-settings.ts'
import { QUICK_COORDINATORS } from '../rig/quick-coordinators.ts'

let bootstrap: string

beforeAll(async () => {
  const kafka = await KafkaCluster.start({
    name: 'kafka-usage-billing',
    nodes: 1,
    settings: QUICK_COORDINATORS,
  })
  bootstrap = `127.0.0.1:${kafka.port(1)}`
  return () => kafka[Symbol.asyncDispose]()
})

it('the invoices equal a SQL query over the same events, although workers are killed', () =>
  billWithCrashes(bootstrap))

it('an aggregate waits for a transform whose outage outlasts the idle timeout', async () => {
  const client = { bootstrap, ...PATIENT_CLIENT }
  await using admin = new Admin(client)
  await using producer = new Producer(client)
  await using reader = new Consumer(client)
  await using chained = new Consumer({ ...client, group: 'chained' })
  await using direct = new Consumer({ ...client, group: 'direct' })
  await using transform = new WorkerProcess(
    'copy',
    bootstrap,
    tmpdir(),
    undefined,
    join(import.meta.dirname, 'copy-worker.ts'),
  )
  await admin.createTopics(['raw', 'copied', 'chained', 'direct'].map((name) => ({ name, partitions: 3 })))
  const read = (name) =>
    Array.fromAsync(
      reader.read(topic(name, { key: string(), value: json() }), { from: 'earliest', until: 'end' }),
      ({ key, value }) => [key, value],
    )
  const count = { window: { sizeMs: 1000 }, initial: () => 0, add: (sum) => sum + 1 }
  const start = Math.floor(Date.now() / 1000) * 1000
  const keys = Array.from({ length: 10 }, (_, index) => `customer-${index}`)
  const records = keys.map((key) => ({ key, value: '1', timestamp: start }))

  await producer.sendMany('raw', records)
  transform.start()
  await expect.poll(() => read('copied')).toHaveLength(keys.length)
  await transform.end('SIGKILL')
  await producer.sendMany('raw', records)
  chained.aggregate('copied', { ...count, to: 'chained' })
  await expect.poll(() => admin.listGroupOffsets('chained')).not.toEqual([])

  // This run starts later, and only the idle timeout can close its window. So its results show that the outage is long enough.
  direct.aggregate('raw', { ...count, to: 'direct', idleMs: 15_000 })
  await expect.poll(() => read('direct'), { interval: 500 }).toHaveLength(keys.length)
  expect(await read('chained')).toEqual([])

  transform.start()
  await expect.poll(() => read('chained'), { interval: 500 }).toHaveLength(keys.length)
  expect(new Map(await read('chained'))).toEqual(
    new Map(keys.map((key) => [key, { start, end: start + 1000, value: 2 }])),
  )
})
