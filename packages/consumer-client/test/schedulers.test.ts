/** The automatic scheduler on a cluster with ACLs. */
import { Admin } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import { expect, it } from 'vitest'
import { WAIT_MS } from '../../../test/rig/time-limits.ts'
import { startCluster } from '../../testkit/src/index.ts'
import { Consumer } from '../src/index.ts'

const CONFIG = { 'offsets.topic.num.partitions': 1, 'transaction.state.log.num.partitions': 1 }

function recordWarnings() {
  const warnings = []
  const log = { debug() {}, info() {}, warn: (_, text) => warnings.push(text), error() {}, child: () => log }
  return { warnings, log }
}

it('the presets suffice, and cause no denial; a worker without them leaves the scheduling to the others', async () => {
  const broker = recordWarnings()
  await using cluster = await startCluster({ secure: true, config: CONFIG, log: broker.log })
  await cluster.createTopic('orders')
  await using sender = new Producer(await cluster.addUser('sender', { produce: ['orders'] }))
  await expect(sender.schedule('orders', { value: 'tea' }, { delayMs: 0 })).rejects.toThrow(
    'millrace acl add USER --producer --schedule --topic orders',
  )
  broker.warnings.length = 0
  await using shop = new Producer(await cluster.addUser('shop', { schedule: ['orders'] }))
  await shop.schedule('orders', { value: 'tea' }, { delayMs: 0 })
  const startWorker = async (group, rights) => {
    const { warnings, log } = recordWarnings()
    const user = await cluster.addUser(group, { consume: ['orders'], groups: [group], ...rights })
    const consumer = new Consumer({ ...user, group, log })
    const seen = []
    consumer.run('orders', ({ value }) => seen.push(String(value)))
    return { warnings, seen, [Symbol.asyncDispose]: () => consumer.close() }
  }

  await using reader = await startWorker('reader', { consume: ['*'] })
  await using plain = await startWorker('plain', {})
  await expect.poll(() => reader.warnings).toEqual([expect.stringContaining('--scheduler --topic orders')])
  await using worker = await startWorker('worker', { scheduler: ['orders'] })
  await expect.poll(() => [reader.seen, plain.seen, worker.seen]).toEqual([['tea'], ['tea'], ['tea']])
  await expect.poll(() => cluster.records('millrace-schedule.orders')).toEqual([])
  expect([plain.warnings, worker.warnings]).toEqual([[], []])
  expect(broker.warnings.filter((text) => text.includes('permission'))).toEqual([])
})

it("a super user's scheduler passes on nothing from a user who may not write to the topic", async () => {
  await using cluster = await startCluster({ secure: true, config: CONFIG })
  await cluster.createTopic('cards')
  await using admin = new Admin(cluster.admin)
  const tooWide = { resourceType: 'topic', resourceName: 'mill', patternType: 'prefixed' } as const
  await admin.createAcls([{ principal: 'User:miller', operation: 'all', ...tooWide }])
  await using consumer = new Consumer(cluster.admin)
  await expect(consumer.runScheduler('cards').done).rejects.toMatchObject({
    code: 'SCHEDULE_EXPOSED',
    message: expect.stringContaining('User:miller may write to millrace-schedule.cards but not to cards'),
  })

  await admin.deleteAcls([{ principal: 'User:miller' }])
  await using producer = new Producer(cluster.admin)
  await producer.schedule('cards', { value: 'ace' }, { delayMs: 0 })
  consumer.runScheduler('cards')
  expect(await cluster.waitForRecords('cards', 1, { timeoutMs: WAIT_MS })).toMatchObject([{ value: 'ace' }])
})
