import { expect, test } from 'vitest'
import { Admin } from '../../../client/src/index.ts'
import { simulate, startCluster } from '../../../testkit/src/index.ts'

test('on a secured cluster, the status of all nodes needs Describe, and a start needs Alter', async () => {
  await using cluster = await startCluster({ secure: true, brokers: 1, controllers: 1 })
  await using admin = new Admin(cluster.admin)
  await using viewer = new Admin(await cluster.addUser('viewer', {}))
  const denied = { code: 'CLUSTER_AUTHORIZATION_FAILED' }
  await expect(viewer.describeScrub()).rejects.toMatchObject(denied)
  await admin.createAcls([
    {
      principal: 'User:viewer',
      resourceType: 'cluster',
      resourceName: 'kafka-cluster',
      operation: 'describe',
    },
  ])
  const both = { nodes: [{ nodeId: 1 }, { nodeId: 101 }], unreachable: [] }
  await expect.poll(() => viewer.describeScrub()).toMatchObject(both)
  await expect(viewer.startScrub({ nodeId: 101 })).rejects.toMatchObject(denied)
  expect(await admin.startScrub()).toMatchObject(both)
})

test('with the default settings, every node completes a pass soon after its first minute', () =>
  simulate({ seed: 1, brokers: 1, controllers: 1 }, async (cluster) => {
    await cluster.createTopic('orders')
    await using admin = new Admin({ bootstrap: cluster.bootstrap })
    await new Promise((resolve) => setTimeout(resolve, 70_000))
    const done = { hasCompletedPass: true, skipped: [], metadata: { found: 0 }, partitions: { found: 0 } }
    expect((await admin.describeScrub()).nodes).toMatchObject([done, done])
  }))
