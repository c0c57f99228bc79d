import { Cluster, listOffsets } from '@millrace/client'
import { advertisedVersions, apiOf } from '@millrace/protocol'
import { expect, it } from 'vitest'
import { FakeCluster } from '../fake/fake-cluster.ts'

it('a broker that takes the greatest timestamp for a time (before version 7) is not asked for it', async () => {
  const fake = await FakeCluster.start()
  fake.createTopic('flights', 1)
  const { key } = apiOf('ListOffsets')
  fake.intercept('ApiVersions', () => ({
    apiKeys: advertisedVersions('broker').map((range) =>
      range.apiKey === key ? { ...range, maxVersion: 6 } : range,
    ),
  }))
  const cluster = new Cluster({ bootstrap: fake.bootstrap, env: fake.env, allowAutoTopicCreation: false })
  const place = { topic: 'flights', partition: 0 }
  const asked = listOffsets(cluster, [{ ...place, at: 'maxTimestamp' }], cluster.scope())
  await expect(fake.until(asked)).rejects.toThrow(/too old.*Apache Kafka 3\.0/)
  expect(fake.requests('ListOffsets')).toEqual([])
  const end = listOffsets(cluster, [{ ...place, at: 'latest' }], cluster.scope())
  expect(await fake.until(end)).toMatchObject([{ offset: 0 }])
  cluster.close()
})
