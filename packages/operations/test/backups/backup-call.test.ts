import { Cluster } from '@millrace/client'
import { expect, test } from 'vitest'
import { FakeCluster } from '../../../client/test/fake/fake-cluster.ts'
import { describeBackups } from '../../src/backups/backup-call.ts'

test('a broker that does not know the request is named as the cause', async () => {
  const fake = await FakeCluster.start()
  fake.intercept('ApiVersions', () => ({ apiKeys: [{ apiKey: 3, minVersion: 1, maxVersion: 12 }] }))
  const cluster = new Cluster({ bootstrap: fake.bootstrap, env: fake.env, allowAutoTopicCreation: false })
  await expect(fake.until(describeBackups(cluster))).rejects.toMatchObject({
    code: 'UNSUPPORTED_VERSION',
    message: expect.stringContaining('not Millrace'),
  })
  cluster.close()
})
