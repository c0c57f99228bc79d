/** Workers of the last release and of this checkout share stateful groups, in a rolling deploy and in its rollback. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { Producer } from '@millrace/producer-client'
import { expect, it, onTestFinished } from 'vitest'
import { startCluster } from '../../packages/testkit/src/index.ts'
import { cloneOf, installedMain } from '../rig/installed-main.ts'
import { LAST_RELEASE } from '../rig/last-release.ts'
import { WAIT_MS } from '../rig/time-limits.ts'

const LIBRARY = 'packages/cli/dist/index.js'
// Bundling compiles the release under a lock, which other test files share.
installedMain(LAST_RELEASE.commit)
const [OLD, NEW] = [join(cloneOf(LAST_RELEASE.commit), LIBRARY), join(import.meta.dirname, '../..', LIBRARY)]
const CUSTOMERS = ['ada', 'bob', 'cy', 'dee']
const PHASE_ORDERS = 40
const ORDER_INTERVAL_MS = 500
const HOUR_MS = 3_600_000

it('results are exact, whichever release has buffered, repartitioned or aggregated a record', async () => {
  await using cluster = await startCluster()
  for (const name of ['orders', 'payments', 'prices', 'balances', 'visits', 'counts'])
    await cluster.createTopic(name, { partitions: 2 })
  await using producer = new Producer({ bootstrap: cluster.bootstrap })
  const startMs = (Math.floor(Date.now() / HOUR_MS) - 2) * HOUR_MS
  const orders = []
  const send = (topic, records) =>
    producer.sendMany(
      topic,
      records.map((record) => ({ ...record, value: JSON.stringify(record.value) })),
    )
  const read = async (topic, count) => {
    const records = await cluster.waitForRecords(topic, count, { timeoutMs: WAIT_MS })
    return records.map(({ key, value }) => [key, JSON.parse(value)])
  }
  const start = async (library) => {
    const worker = join(import.meta.dirname, 'handlers/rolling-pipeline-worker.ts')
    const args = [worker, cluster.bootstrap, library]
    const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] })
    onTestFinished(() => void child.kill('SIGKILL'))
    const closed = once(child, 'close')
    await Promise.race([once(child.stdout, 'data'), closed])
    return async () => {
      child.kill('SIGTERM')
      expect(await closed).toEqual([0, null])
    }
  }
  /** Resolves when the earlier phase is billed. This one's orders then wait in the join and the buffers, and its windows are open. */
  const addOrders = async () => {
    const earlierCount = orders.length
    const added = Array.from({ length: PHASE_ORDERS }, (_, index) => {
      const number = earlierCount + index
      const [customer, timestamp] = [CUSTOMERS[number % 4], startMs + number * ORDER_INTERVAL_MS]
      return {
        key: `order ${number}`,
        value: { customer },
        timestamp,
        price: earlierCount + 1,
        isPaid: number % 3 === 0,
      }
    })
    orders.push(...added)
    const { timestamp, price } = added[0]
    await send('prices', [
      ...CUSTOMERS.map((key) => ({ key, value: price, timestamp })),
      ...clockRecords(timestamp + 10_000),
    ])
    await send(
      'payments',
      added.filter(({ isPaid }) => isPaid).map(({ key, timestamp }) => ({ key, value: 1, timestamp })),
    )
    await send(
      'orders',
      added.flatMap(({ key, value, timestamp }) => [0, 1].map(() => ({ key, value, timestamp }))),
    )
    await read('balances', earlierCount)
  }

  const stopOld = await start(OLD)
  await addOrders()
  await addOrders()
  const stopNew = await start(NEW)
  await addOrders()
  await stopOld()
  await addOrders()
  const stopRolledBack = await start(OLD)
  await stopNew()
  await addOrders()
  await stopRolledBack()
  await start(NEW)
  await addOrders()
  for (const topic of ['prices', 'payments', 'orders']) await send(topic, clockRecords(startMs + HOUR_MS))

  const expectValues = async (topic, valuesOf, valueOf = (value) => value) => {
    const expected = CUSTOMERS.map((customer) =>
      valuesOf(orders.filter(({ value }) => value.customer === customer)),
    )
    const found = await read(topic, expected.flat().length)
    expect(
      CUSTOMERS.map((customer) =>
        found.filter(([key]) => key === customer).map(([, value]) => valueOf(value)),
      ),
    ).toEqual(expected)
  }
  await expectValues('balances', (own) => {
    let balance = 0
    return own.map(({ isPaid, price }) => (balance += isPaid ? 0 : price))
  })
  await expectValues(
    'visits',
    (own) => [own.length],
    ({ value }) => value,
  )
  // The aggregate counts the duplicates too.
  await expectValues(
    'counts',
    (own) =>
      [...Map.groupBy(own, ({ timestamp }) => Math.floor(timestamp / 25_000)).values()].map(
        ({ length }) => 2 * length,
      ),
    ({ value }) => value,
  )
})

/** Records that only advance the watermark of both partitions. */
function clockRecords(timestamp) {
  return CUSTOMERS.map((_, index) => ({ key: `clock ${index}`, value: { customer: 'clock' }, timestamp }))
}
