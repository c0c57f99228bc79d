/**
 * Brokers of this checkout and of a release replicate from each other. `RELEASES=COMMIT,COMMIT` chooses other releases than
 * the last one.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { leaderEpoch, nodeId, offset, type Uuid } from '@millrace/base'
import { nodeEnv } from '@millrace/base/node'
import { Producer } from '@millrace/producer-client'
import { expect, it } from 'vitest'
import { nodeDialler } from '../../packages/net/src/index.ts'
import { Cluster, type ClusterNode } from '../rig/cluster.ts'
import { installedMain } from '../rig/installed-main.ts'
import { PATIENT } from '../rig/patient-settings.ts'

const RELEASES = (process.env['RELEASES'] ?? '729e1df')
  .split(',')
  .map((commit) => [commit, installedMain(commit)])
const RECORDS = 300

function segmentOn({ data }: ClusterNode, partition: number): Buffer {
  return readFileSync(join(data, `mixed-${partition}`, `${'0'.repeat(20)}.log`))
}

/** Fetches as broker 2 would if it had written one more record than it has flushed. */
async function fetchAhead(leader: ClusterNode, topicId: Uuid, currentLeaderEpoch: number) {
  const endpoint = { host: '127.0.0.1', port: leader.port }
  const connection = await nodeDialler(nodeEnv())(endpoint, {
    clientId: 'broker-2',
    connectTimeoutMs: 60_000,
  })
  const asked = {
    partition: 0,
    currentLeaderEpoch: leaderEpoch(currentLeaderEpoch),
    lastFetchedEpoch: leaderEpoch(currentLeaderEpoch),
    fetchOffset: offset(RECORDS),
    writtenEndOffset: offset(RECORDS + 1),
    logStartOffset: offset(0),
    partitionMaxBytes: 1 << 20,
    fetchId: 1,
  }
  const replicaState = { replicaId: nodeId(2), replicaEpoch: 2 ** 40 }
  const request = { replicaState, maxWaitMs: 30_000, minBytes: 1, topics: [{ topicId, partitions: [asked] }] }
  try {
    const { responses } = await connection.request('Fetch', request, { timeoutMs: 60_000 })
    return responses[0]!.partitions[0]!
  } finally {
    connection.close()
  }
}

it.each(RELEASES)('brokers of %s and new ones lead and follow each other', async (_, main) => {
  const settings = { ...PATIENT, 'replica.lag.time.max.ms': 120_000 }
  await using cluster = await Cluster.start({
    main,
    controllers: 1,
    brokers: 2,
    settings,
  })
  const [old, updated] = [cluster.node(1), cluster.node(2)]
  expect(await updated.stop(), updated.output).toBe(0)
  updated.main = installedMain()
  await cluster.startAll()
  await using admin = cluster.admin()
  const assignments = [
    [1, 2],
    [2, 1],
  ]
  await admin.createTopics([{ name: 'mixed', assignments, configs: { 'min.insync.replicas': '2' } }])

  await using producer = new Producer({ bootstrap: cluster.bootstrap, lingerMs: 0 })
  const sends: Promise<unknown>[] = []
  for (let i = 0; i < 2 * RECORDS; i += 1) {
    sends.push(producer.send('mixed', { value: String(i).padEnd(10_000, '.'), partition: i % 2 }))
    // Records keep coming while earlier ones are flushed.
    await sends.at(-20)
  }
  await Promise.all(sends)
  for (const partition of [0, 1]) {
    expect(segmentOn(old, partition).length).toBeGreaterThan(RECORDS * 10_000)
    expect(segmentOn(old, partition).equals(segmentOn(updated, partition))).toBe(true)
  }
  const { topicId, partitions } = (await admin.describeTopics(['mixed']))[0]!
  expect(partitions.map(({ leader, isr }) => [leader, isr.length])).toEqual([
    [1, 2],
    [2, 2],
  ])

  // A new follower sends no such fetch to an old leader. If it did, that leader would still count only what is flushed.
  updated.pause()
  await using hasty = new Producer({ bootstrap: `127.0.0.1:${old.port}`, acks: 1 })
  await hasty.send('mixed', { value: 'not flushed by the follower', partition: 0 })
  const answer = await fetchAhead(old, topicId, partitions[0]!.leaderEpoch)
  expect(answer).toMatchObject({ errorCode: 0, highWatermark: RECORDS, takesFlushReports: false })
  expect(Buffer.from(answer.records!).toString()).toContain('not flushed by the follower')
})
