import { expect, onTestFinished, test, vi } from 'vitest'
import { damageFile } from '../../../../../test/rig/file-damage.ts'
import { PATIENT_WITH_BROKERS } from '../../../../../test/rig/patient-settings.ts'
import { stallGroup } from '../../../../../test/rig/stalled-group.ts'
import { watermarkMetadata } from '../../../../../test/rig/committed-watermark.ts'
import { WAIT_MS } from '../../../../../test/rig/time-limits.ts'
import { volumeTest } from '../../../../../test/rig/volume.ts'
import { openTransaction, transactionalTopic, whenStableAt } from '../../../../cli/test/transaction-rig.ts'
import { Admin } from '../../../../client/src/index.ts'
import { Consumer } from '../../../../consumer-client/src/index.ts'
import { Producer } from '../../../../producer-client/src/index.ts'
import { startCluster } from '../../../src/cluster.ts'
import { startEmbeddedServer } from '../../../src/index.ts'
import {
  backupMetrics,
  metricSections,
  remoteMetrics,
  securityMetrics,
  transactionMetrics,
} from '../../../src/http/metrics/metric-table.ts'
import { queueMetrics } from '../../../src/http/metrics/queue-metric-table.ts'
import { shareMetrics } from '../../../src/http/metrics/share-metric-table.ts'
import { hasProcessStatistics } from '../../../../../test/rig/machine-features.ts'

/** Samples by name and labels. */
async function scrape(address: string | null | undefined): Promise<Map<string, number>> {
  const response = await fetch(`http://${address}/metrics`)
  expect(response.headers.get('content-type')).toContain('text/plain; version=0.0.4')
  const lines = (await response.text()).trimEnd().split('\n')
  const samples = lines.filter((line) => !line.startsWith('#'))
  for (const sample of samples) expect(sample).toMatch(/^[a-z0-9_]+(\{([a-z]+="[^"]*",?)+\})? \S+$/)
  return new Map(
    samples.map((line) => [line.slice(0, line.lastIndexOf(' ')), Number(line.slice(line.lastIndexOf(' ')))]),
  )
}

function sum(nodes: readonly Map<string, number>[], name: string): number {
  return nodes.reduce((total, samples) => total + (samples.get(name) ?? 0), 0)
}

volumeTest('the scrubber finds corruption on every shard by itself, and the metrics count it', async () => {
  const settings = { 'http.listeners': '127.0.0.1:0', shards: '2', 'log.scrub.interval.ms': '100' }
  await using cluster = await startCluster({
    controllers: 1,
    brokers: 1,
    settings: { ...PATIENT_WITH_BROKERS, ...settings },
  })
  const { bootstrap, nodes } = cluster
  const [controller, broker] = nodes
  await using admin = new Admin({ bootstrap })
  await using producer = new Producer({ bootstrap })
  await admin.createTopics([{ name: 'flights', partitions: 2 }])
  for (const partition of [0, 1]) await producer.send('flights', { partition, value: Buffer.alloc(100) })
  for (const directory of [
    `${broker.data}/flights-0`,
    `${broker.data}/flights-1`,
    `${controller.data}/__cluster_metadata-0`,
  ])
    damageFile(`${directory}/${'0'.repeat(20)}.log`, { kind: 'flipped-bit', position: 70, bit: 0 })
  const samplesOf = async ({ server }) => Object.fromEntries(await scrape(server.httpListener))
  await expect
    .poll(() => samplesOf(broker))
    .toMatchObject({
      'millrace_corruptions_found_total{log="partitions"}': 2,
      'millrace_corruptions_unrepaired{log="partitions"}': 2,
      millrace_corruptions_lost: 2,
      millrace_scrub_skipped_logs: 0,
    })
  await expect
    .poll(() => samplesOf(controller))
    .toMatchObject({
      'millrace_corruptions_repaired_total{log="metadata"}': 1,
      'millrace_corruptions_unrepaired{log="metadata"}': 0,
    })
})

test('a cluster tells who wrote and read how much, how far groups are behind, and which replicas are missing', async () => {
  await using cluster = await startCluster({
    controllers: 1,
    brokers: 2,
    // Only a shard with its own thread has a heap to tell of.
    settings: { ...PATIENT_WITH_BROKERS, 'http.listeners': '127.0.0.1:0', shards: '1' },
  })
  const { bootstrap, nodes } = cluster
  const [controller, ...brokers] = nodes
  const scrapeAll = () => Promise.all(brokers.map(({ server }) => scrape(server?.httpListener)))
  await using admin = new Admin({ bootstrap })
  // One replica each: the coordinator of the group has to ask for the ends of the others.
  await admin.createTopics([
    { name: 'flights', partitions: 4, replicationFactor: 1 },
    { name: 'safe', partitions: 2, replicationFactor: 2 },
  ])
  await using producer = new Producer({ bootstrap })
  for (let i = 0; i < 40; i++) void producer.send('flights', { partition: i % 4, value: Buffer.alloc(100) })
  await producer.flush()
  await admin.alterGroupOffsets(
    'billing',
    [0, 1, 2, 3].map((partition) => ({ topic: 'flights', partition, offset: 3 })),
  )
  let all: Map<string, number>[] = []
  // A scrape leaves out the partitions of a leader that takes more than half a second to answer.
  const lag = async (): Promise<number> =>
    sum((all = await scrapeAll()), 'kafka_consumergroup_lag{consumergroup="billing",topic="flights"}')
  await expect.poll(lag).toBe(28)
  expect(sum(all, 'kafka_server_brokertopicmetrics_messagesin_total{topic="flights"}')).toBe(40)
  expect(sum(all, 'kafka_server_brokertopicmetrics_messagesin_total')).toBe(40)
  expect(sum(all, 'kafka_server_replicamanager_underreplicatedpartitions')).toBe(0)
  expect(sum(all, 'kafka_network_requestmetrics_totaltimems_count{request="Produce"}')).toBeGreaterThan(0)
  expect(sum(all, 'kafka_log_log_logendoffset{topic="flights",partition="3"}')).toBe(10)

  await using consumer = new Consumer({ bootstrap })
  const messages = consumer.read('flights', { from: 'earliest' })[Symbol.asyncIterator]()
  for (let read = 0; read < 40; read++) await messages.next()
  await messages.return?.()
  const bytesOut = 'kafka_server_brokertopicmetrics_bytesout_total{topic="flights"}'
  expect(sum(await scrapeAll(), bytesOut)).toBeGreaterThan(4000)

  // Deleted records are no lag, whether the coordinator has the partition or asks for it.
  await admin.deleteRecords(
    [10, 8, 8, 2].map((before, partition) => ({ topic: 'flights', partition, before })),
  )
  await expect.poll(lag).toBe(11)

  // kafkajs resets a group by committing -1 or -2, which is no position in the log.
  await admin.alterGroupOffsets('billing', [{ topic: 'flights', partition: 3, offset: -1 }], {
    allowNegative: true,
  })
  await expect.poll(lag).toBe(4)

  const decided = await scrape(controller!.server?.httpListener)
  expect(decided.get('kafka_controller_kafkacontroller_activecontrollercount')).toBe(1)
  expect(decided.get('kafka_controller_kafkacontroller_globalpartitioncount')).toBeGreaterThanOrEqual(6)
  const declared = metricSections.flatMap(({ metrics }) => Object.values(metrics)).map(({ name }) => name)
  const told = [...all, decided].flatMap((samples) =>
    [...samples.keys()].map((key) => key.replace(/\{.*/, '')),
  )
  const { stableLag, holderAge, openAge } = transactionMetrics
  expect(declared.filter((name) => !told.includes(name))).toEqual([
    ...Object.values(securityMetrics).map(({ name }) => name),
    'millrace_retention_held_bytes',
    ...[remoteMetrics, backupMetrics].flatMap((section) => Object.values(section)).map(({ name }) => name),
    'millrace_consumergroup_state',
    'millrace_consumergroup_rebalance_seconds',
    'millrace_consumergroup_past_end_partitions',
    'millrace_consumergroup_braked_partitions',
    'millrace_consumergroup_store_keys',
    'millrace_consumergroup_store_bytes',
    'millrace_consumergroup_event_timestamp_seconds',
    'millrace_consumergroup_watermark_timestamp_seconds',
    'millrace_consumergroup_late_records_total',
    'millrace_consumergroup_restoring_partitions',
    'millrace_consumergroup_restore_ratio',
    ...Object.values(queueMetrics).map(({ name }) => name),
    shareMetrics.deadLetters.name,
    shareMetrics.deadLetterRequests.name,
    shareMetrics.deadLetterFailures.name,
    stableLag.name,
    holderAge.name,
    openAge.name,
    ...(hasProcessStatistics ? [] : ['process_open_fds']),
  ])

  await cluster.stop(2)
  await vi.waitFor(async () => {
    const left = await scrape(brokers[0]!.server?.httpListener)
    expect(left.get('kafka_server_replicamanager_underreplicatedpartitions')).toBeGreaterThanOrEqual(2)
    expect(left.get('kafka_server_replicamanager_isrshrinks_total')).toBeGreaterThan(0)
    expect(left.get('millrace_replicamanager_elections_total')).toBeGreaterThan(0)
  }, WAIT_MS)
})

test('a broker shows the brake of a run, but not one that a dead member has left behind', async () => {
  await using server = await startEmbeddedServer({
    settings: { 'http.listeners': '127.0.0.1:0', 'group.initial.rebalance.delay.ms': '0' },
  })
  const { bootstrap, httpListener } = server
  await using producer = new Producer({ bootstrap })
  await using admin = new Admin({ bootstrap })
  await producer.sendMany(
    'orders',
    [{ value: '1' }, { value: '2' }].map((each) => ({ ...each, partition: 0 })),
  )
  await admin.alterGroupOffsets('dead', [{ topic: 'orders', partition: 0, offset: 0 }], {
    metadata: ';brake:breaker',
  })
  await using consumer = new Consumer({ bootstrap, group: 'billing', commitIntervalMs: 50 })
  const run = consumer.run('orders', () => {}, { rateLimit: { max: 1, perMs: 3_600_000 } })
  const braked = async () =>
    [...(await scrape(httpListener)).keys()].filter((name) => name.includes('braked'))
  await expect
    .poll(braked)
    .toEqual([
      'millrace_consumergroup_braked_partitions{consumergroup="billing",topic="orders",reason="rate-limit"}',
    ])
  await run.close()
  expect(await braked()).toEqual([])
})

test('a broker adds up the figures of a run with state, and shows a restore only while it has members', async () => {
  await using server = await startEmbeddedServer({ settings: { 'http.listeners': '127.0.0.1:0' } })
  const { bootstrap, httpListener } = server
  await using admin = new Admin({ bootstrap })
  await admin.createTopics([{ name: 'orders', partitions: 3 }, { name: 'other' }])
  const notes = [';figures:9000,1,70,sums=2/20', ';figures:5500,2,25,sums=3/30', ';figures:,0,']
  for (const [partition, metadata] of notes.entries())
    await admin.alterGroupOffsets('sums', [{ topic: 'orders', partition, offset: 0 }], { metadata })
  const figures = async () =>
    [...(await scrape(httpListener))]
      .filter(([name]) => /consumergroup_(store|event|late|restor)/.test(name))
      .map((sample) => sample.join(' ').replace(/millrace_consumergroup_|consumergroup=/g, ''))
  expect(await figures()).toEqual([
    'store_keys{"sums",store="sums"} 5',
    'store_bytes{"sums",store="sums"} 50',
    'event_timestamp_seconds{"sums"} 5.5',
    'late_records_total{"sums"} 3',
    'restoring_partitions{"sums"} 0',
    'restore_ratio{"sums"} 1',
  ])
  await using consumer = new Consumer({ bootstrap, group: 'sums' })
  await consumer.subscribe('other').connect()
  expect((await figures()).slice(4)).toEqual(['restoring_partitions{"sums"} 2', 'restore_ratio{"sums"} 0.25'])
})

test('a broker names the writer that a running group waits for, in the topics that the group still reads', async () => {
  await using server = await startEmbeddedServer({
    settings: { 'http.listeners': '127.0.0.1:0', 'group.initial.rebalance.delay.ms': '0' },
  })
  const { bootstrap, httpListener } = server
  await using admin = new Admin({ bootstrap })
  for (const [topic, inputMs] of Object.entries({ orders: 5500, former: 1 })) {
    await admin.createTopics([{ name: topic, partitions: 1 }])
    const metadata = watermarkMetadata({ inputMs, reason: 'writer', writers: ['en\nrich'] })
    await admin.alterGroupOffsets('sums', [{ topic, partition: 0, offset: 0 }], { metadata })
  }
  const watermarks = async () =>
    [...(await scrape(httpListener))].filter(([name]) => name.includes('consumergroup_watermark'))
  expect(await watermarks()).toEqual([])
  await using consumer = new Consumer({ bootstrap, group: 'sums' })
  await consumer.subscribe('orders').connect()
  expect(await watermarks()).toEqual([
    ['millrace_consumergroup_watermark_timestamp_seconds{consumergroup="sums",writer="en\\nrich"}', 5.5],
  ])
})

test('a broker names the transaction that holds readers up, and counts no markers as lag', async () => {
  await using server = await startEmbeddedServer({ settings: { 'http.listeners': '127.0.0.1:0' } })
  const { bootstrap, httpListener } = server
  await using admin = new Admin({ bootstrap })
  await transactionalTopic(bootstrap, 'paid')
  for (const [group, offset] of [
    ['new', 0],
    ['done', 7],
  ] as const)
    await admin.alterGroupOffsets(group, [{ topic: 'paid', partition: 0, offset }])
  const lags = async () => {
    const samples = await scrape(httpListener)
    return ['new', 'done'].map((group) =>
      samples.get(`kafka_consumergroup_lag{consumergroup="${group}",topic="paid"}`),
    )
  }
  await expect.poll(lags).toEqual([3, 0])

  const commit = await openTransaction(bootstrap, 'worker', 'paid')
  const { producerId } = (await admin.describeTransactions(['worker']))[0]!
  const now = Date.now
  const later = vi.spyOn(Date, 'now').mockImplementation(() => now() + 20_000)
  onTestFinished(() => later.mockRestore())
  const open = await scrape(httpListener)
  later.mockRestore()
  const place = 'topic="paid",partition="0"'
  expect(open.get(`kafka_cluster_partition_laststableoffsetlag{${place}}`)).toBe(1)
  expect(
    open.get(`millrace_partition_open_transaction_seconds{${place},producer="${producerId}"}`),
  ).toBeGreaterThanOrEqual(20)
  expect(
    open.get(`millrace_transaction_open_seconds{transactionalid="worker",producer="${producerId}"}`),
  ).toBeGreaterThanOrEqual(20)
  expect(open.get('kafka_server_replicamanager_partitionswithlatetransactionscount')).toBe(0)

  await commit()
  await whenStableAt(admin, 'paid', 12)
  expect(
    [...(await scrape(httpListener)).keys()].filter((name) => /stableoffset|open_transaction/.test(name)),
  ).toEqual([])
})

test('a broker shows the members and states of groups of both types, and a rebalance that waits', async () => {
  await using server = await startEmbeddedServer({ settings: { 'http.listeners': '127.0.0.1:0' } })
  await using stack = new AsyncDisposableStack()
  stack.use(await stallGroup(server.bootstrap, 'new'))
  await using consumer = new Consumer({ bootstrap: server.bootstrap, group: 'old' })
  await consumer.subscribe('new').connect()
  const samples = await scrape(server.httpListener)
  expect(Object.fromEntries(samples)).toMatchObject({
    'kafka_consumergroup_members{consumergroup="new"}': 2,
    'kafka_consumergroup_members{consumergroup="old"}': 1,
    'millrace_consumergroup_state{consumergroup="new",type="consumer",state="Reconciling"}': 1,
    'millrace_consumergroup_state{consumergroup="old",type="classic",state="Stable"}': 1,
    'millrace_consumergroup_rebalance_seconds{consumergroup="old"}': 0,
  })
  expect(samples.get('millrace_consumergroup_rebalance_seconds{consumergroup="new"}')).toBeGreaterThan(0)
})

test('a group is past the end only above the high watermark, whatever a transaction holds back', async () => {
  await using server = await startEmbeddedServer({ settings: { 'http.listeners': '127.0.0.1:0' } })
  const { bootstrap, httpListener } = server
  await using admin = new Admin({ bootstrap })
  await transactionalTopic(bootstrap, 'paid')
  const commit = await openTransaction(bootstrap, 'worker', 'paid')
  const place = { topic: 'paid', partition: 0 }
  const [end] = await admin.listOffsets([{ ...place, at: 'latest' }], { isolationLevel: 'read_uncommitted' })
  await admin.alterGroupOffsets('eager', [end!])
  await admin.alterGroupOffsets('lost', [{ ...place, offset: end!.offset + 1 }])
  const pastEnd = async () => [...(await scrape(httpListener))].filter(([name]) => name.includes('past_end'))
  await expect
    .poll(pastEnd)
    .toEqual([['millrace_consumergroup_past_end_partitions{consumergroup="lost",topic="paid"}', 1]])
  await commit()
  await expect.poll(pastEnd).toEqual([])
})
