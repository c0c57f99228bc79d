import { expect, test } from 'vitest'
import { Admin } from '../../../client/src/index.ts'
import { startCluster } from '../../../testkit/src/index.ts'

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
