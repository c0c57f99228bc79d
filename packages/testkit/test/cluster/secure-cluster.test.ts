import { readFileSync } from 'node:fs'
import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { expect, test } from 'vitest'
import { WAIT_MS } from '../../../../test/rig/time-limits.ts'
import { volumeTest } from '../../../../test/rig/volume.ts'
import { Producer } from '../../../producer-client/src/index.ts'
import { simulate, startCluster } from '../../src/index.ts'

const WAIT = { timeoutMs: WAIT_MS }

test('a user of a secured cluster has the rights that the test gave it, and no others', async () => {
  await using cluster = await startCluster({ secure: true, config: { 'super.users': 'User:root' } })
  expect(readFileSync(cluster.caFile, 'utf8')).toBe(cluster.admin.tls.ca)
  await cluster.createTopic('shop.orders')
  await cluster.createTopic('cards')
  await using shop = new Producer(await cluster.addUser('shop', { produce: ['shop.*'] }))
  await shop.send('shop.orders', { value: 'tea' })
  await expect(shop.send('cards', { value: '1' })).rejects.toThrow('TOPIC_AUTHORIZATION_FAILED')

  const rights = { consume: ['shop.orders'], groups: ['billing'] }
  await using billing = new Consumer({
    ...(await cluster.addUser('billing', rights)),
    group: 'billing',
    offsetReset: 'earliest',
  })
  const options = { retry: { attempts: 1 }, onFailure: 'dead-letter' } as const
  const run = billing.run('shop.orders', () => Promise.reject(new Error('no tea')), options)
  expect(await cluster.waitForRecords('dlq.billing', 1, WAIT)).toMatchObject([{ value: 'tea' }])
  await run[Symbol.asyncDispose]()

  await cluster.addUser('shop')
  await expect(shop.send('shop.orders', { value: 'jam' })).rejects.toThrow('TOPIC_AUTHORIZATION_FAILED')
  for (const superUser of [cluster.admin, await cluster.addUser('root')]) {
    await using admin = new Admin(superUser)
    expect(await admin.describeAcls({ principal: 'User:billing' })).not.toEqual([])
  }
  await using stranger = new Admin({ bootstrap: cluster.bootstrap, tls: cluster.admin.tls })
  await expect(stranger.listTopics()).rejects.toThrow('this port requires authentication')
  await expect(cluster.addUser('cards', { groups: ['billing.3ds'] })).rejects.toThrow('retryDelaysMs')
  await cluster.addUser('mailer', { scheduler: ['mails'] })
  await cluster.addUser('mailer-eu', { scheduler: ['mails-eu'] })
  await cluster.addUser('billing', { ...rights, retryDelaysMs: [3000] })
  await cluster.addUser('cards', { groups: ['billing.3ds'] })
  await expect(cluster.addUser('admin')).rejects.toThrow("the testkit's own")
  await expect(cluster.addUser('ann', { read: ['cards'] } as never)).rejects.toThrow('it has produce,')
  await expect(cluster.addUser('ann', { produce: 'cards' } as never)).rejects.toThrow('must be an array')
})

volumeTest('the nodes of a secured cluster can be killed, cut off and restarted', async () => {
  await using cluster = await startCluster({ secure: true, brokers: 3 })
  await cluster.createTopic('orders', { partitions: 3 })
  await using producer = new Producer(await cluster.addUser('shop', { produce: ['orders'] }))
  const sendToAll = (): Promise<unknown> =>
    Promise.all([0, 1, 2].map((partition) => producer.send('orders', { partition, value: 'tea' })))
  await cluster.kill(2)
  await sendToAll()
  await cluster.restart(2)
  await cluster.restart(101)
  cluster.cutOff(3)
  const sending = sendToAll()
  cluster.heal(3)
  await sending
  expect(await cluster.waitForRecords('orders', 6, WAIT)).toHaveLength(6)
})

test('a simulation refuses to be secured, and names the alternative', async () => {
  await expect(simulate({ secure: true } as never, () => {})).rejects.toThrow(
    'startCluster({ secure: true })',
  )
})
