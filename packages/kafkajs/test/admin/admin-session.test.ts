import { expect, test } from 'vitest'
import { holdRequests } from '../../../producer-client/test/producer-rig.ts'
import { createAdmin } from '../../src/admin/admin.ts'
import { fakeContext } from '../fake-context.ts'

test('disconnect waits for a slow call, and then leaves nothing open', async () => {
  const { cluster, context } = await fakeContext()
  const admin = createAdmin(context, {})
  const events = []
  for (const name of ['CONNECT', 'DISCONNECT'])
    admin.on(admin.events[name], () => events.push([name, cluster.connectionsOf(1)]))
  await cluster.until(admin.connect())
  const release = holdRequests(cluster, 'DescribeCluster')
  const ends = Promise.all([admin.describeCluster(), admin.disconnect()])
  await cluster.advance(100)
  expect(events).toEqual([['CONNECT', 1]])
  release()
  expect(await cluster.until(ends, 10)).toMatchObject([{ clusterId: 'fake' }, undefined])
  expect([cluster.connectionsOf(1), cluster.world.pendingTimers]).toEqual([0, 0])
})

test.each(['disconnect', 'describeCluster'])(
  '%s works after the simulated process that used the admin has died',
  async (name) => {
    const { cluster, context, diesAfter } = await fakeContext()
    const admin = createAdmin(context, {})
    await diesAfter(admin.connect)
    await cluster.until(admin[name]())
    expect(cluster.connectionsOf(1)).toBe(name === 'disconnect' ? 1 : 2)
  },
)
