/** A chain of runs whose ACLs allow neither the late topic, nor a look at the writer's group. */
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { expect, it } from 'vitest'
import { startCluster } from '../../packages/testkit/src/index.ts'
import { WAIT_MS } from '../rig/time-limits.ts'

const HOUR_MS = 3_600_000

it('an aggregate closes its windows and reports late records, and names the ACLs that it lacks', async () => {
  await using cluster = await startCluster({ secure: true })
  const stores = ['store.meter._windows', 'store.meter._checkpoint']
  const [writer, reader] = await Promise.all([
    cluster.addUser('cleaner', {
      consume: ['raw'],
      produce: ['raw', 'clean'],
      groups: ['cleaner'],
      transactionalIds: ['cleaner-*'],
    }),
    cluster.addUser('meter', {
      consume: ['clean', ...stores],
      produce: ['sums', ...stores],
      groups: ['meter'],
      transactionalIds: ['meter-*'],
      acls: [{ resourceType: 'topic', resourceName: 'store.meter._late', operation: 'create' }],
    }),
  ])
  await Promise.all(['raw', 'clean', 'sums'].map((name) => cluster.createTopic(name)))
  const warnings = []
  const log = { debug() {}, info() {}, error() {}, warn: (_, text) => warnings.push(text) }
  await using producer = new Producer(writer)
  await using cleaner = new Consumer({ ...writer, group: 'cleaner' })
  await using meter = new Consumer({ ...reader, group: 'meter', log })
  const start = Date.now() - 9 * HOUR_MS
  await producer.sendMany(
    'raw',
    [0, 0, 1, 0].map((hour) => ({ key: 'a', value: 'x', timestamp: start + hour * HOUR_MS })),
  )
  cleaner.transform('raw', ({ raw }, output) => output.send('clean', raw))
  meter.aggregate('clean', {
    window: { sizeMs: 1000 },
    initial: () => 0,
    add: (count) => count + 1,
    to: 'sums',
  })
  const sums = await cluster.waitForRecords('sums', 2, { timeoutMs: WAIT_MS })
  expect(sums.map(({ value }) => JSON.parse(value).value)).toEqual([2, 1])
  for (const text of [
    'only logs the offsets of late records',
    'of clean-0 is late',
    'allow this client to describe its group',
  ])
    expect(warnings).toContainEqual(expect.stringContaining(text))
})
