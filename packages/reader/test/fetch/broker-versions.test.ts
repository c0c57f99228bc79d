/** What older brokers lack, and what those leave out that have more to do than they may. */
import { ZERO_UUID } from '@millrace/base'
import { advertisedVersions, apiOf } from '@millrace/protocol'
import type { ApiName, ResponseInputOf } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { answerRequest } from '../../../client/test/fake/fake-broker.ts'
import type { FakeCluster } from '../../../client/test/fake/fake-cluster.ts'
import { all, fill, numbers, readerRig, take } from '../reader-rig.ts'

/** Kafka's wire, and no API newer than this. */
function serveUpTo(cluster: FakeCluster, versions: Partial<Record<ApiName, number>>): void {
  const limits = new Map(Object.entries(versions).map(([name, max]) => [apiOf(name as ApiName).key, max]))
  const apiKeys = advertisedVersions('broker').map((range) => ({
    ...range,
    maxVersion: limits.get(range.apiKey) ?? range.maxVersion,
  }))
  cluster.intercept('ApiVersions', () => ({ apiKeys }))
}

/** Answers Metadata as a broker that gives topics no ids while `lacksIds` says so. */
function hideTopicIds(cluster: FakeCluster, lacksIds: () => boolean): void {
  cluster.intercept('Metadata', async (body, brokerId, context) => {
    const request = { api: 'Metadata', body } as never
    const answer = (await answerRequest(cluster, brokerId, request, context)) as ResponseInputOf<'Metadata'>
    if (!lacksIds()) return answer
    return { ...answer, topics: answer.topics.map((topic) => ({ ...topic, topicId: ZERO_UUID })) }
  })
}

describe('a broker', () => {
  it('that knows nothing of the last epoch (Fetch before 12) is read beyond its first answer', async () => {
    const { cluster, consumer } = await readerRig({ partitionMaxBytes: 1000 })
    serveUpTo(cluster, { Fetch: 11 })
    fill(cluster, 500)
    const reader = consumer.read('flights', { from: 'earliest', until: 'end' })
    expect(await cluster.until(all(reader))).toEqual(numbers(0, 500))
    expect(cluster.requests('Fetch').length).toBeGreaterThan(3)
  })

  it('that has no topic ids is asked by name, though it takes ids; when it gets them, its topics are the same', async () => {
    const { cluster, consumer } = await readerRig({ metadataMaxAgeMs: 1000 })
    serveUpTo(cluster, {})
    let lacksIds = true
    hideTopicIds(cluster, () => lacksIds)
    const versions = new Set<number>()
    cluster.intercept('Fetch', (_, __, { requester }) => {
      versions.add(requester.apiVersion)
      return undefined
    })
    fill(cluster, 20)
    const messages = consumer.read('flights', { from: 'earliest' }).messages()
    expect(await cluster.until(take(messages, 20))).toEqual(numbers(0, 20))
    expect([...versions]).toEqual([12])
    lacksIds = false
    await cluster.advance(5000)
    cluster.partition('flights').append(cluster.partition('flights').batches[0]!.bytes)
    expect(await cluster.until(take(messages, 10))).toEqual(numbers(0, 10))
    await cluster.advance(5000)
    expect(Math.max(...versions)).toBeGreaterThan(12)
    await consumer.close()
  })

  it('that answers without partitions, because of a quota, is asked again when the time has passed', async () => {
    const { cluster, consumer } = await readerRig()
    fill(cluster, 30)
    const atMs: number[] = []
    cluster.intercept('Fetch', () => {
      atMs.push(cluster.env.clock.monoMs())
      return atMs.length <= 2 ? { throttleTimeMs: 700, responses: [] } : undefined
    })
    const reader = consumer.read('flights', { from: 'earliest', until: 'end' })
    expect(await cluster.until(all(reader))).toEqual(numbers(0, 30))
    expect(atMs[1]! - atMs[0]!).toBeGreaterThanOrEqual(700)
    expect(atMs[2]! - atMs[1]!).toBeGreaterThanOrEqual(700)
  })
})
