// @module-tag volume
/** Voters that have all lost records repair each other without a leader. */
import { DiskError, NO_LEADER_EPOCH, NO_OFFSET, nodeId } from '@millrace/base'
import { expect, test } from 'vitest'
import { sample, stride } from '../../../test/rig/volume.ts'
import { iterateBatches } from '../src/log/log-tail.ts'
import { backUp, restore } from './disk-backup.ts'
import { type NodeOptions, QuorumCluster } from './quorum-cluster.ts'
import { uuid } from './rig.ts'
import { stoppingDisk } from './stopping-disk.ts'

const DIRECTORY = '/data/__cluster_metadata-0'
const SEGMENT = `${DIRECTORY}/00000000000000000000.log`
const MAJORITY = [1, 2]
const TOPICS = 6

/** Two epochs, and all voters down. Voter 2 has the options. */
async function grown(options: NodeOptions = {}) {
  const cluster = new QuorumCluster([1, 2, 3])
  for (const epoch of [1, 2]) {
    for (const id of [1, 2, 3]) await cluster.start(id, id === 2 && epoch === 1 ? options : {})
    await cluster.addTopics(TOPICS / 2)
    for (const id of [1, 2, 3]) await cluster.kill(id, 'process')
  }
  const backups = MAJORITY.map((id) => [cluster.disk(id), backUp(cluster.disk(id))] as const)
  const reset = () => {
    for (const [disk, backup] of backups) restore(disk, backup)
  }
  return { cluster, reset }
}

function corruptTopic(cluster: QuorumCluster, id: number, topic: number): void {
  const disk = cluster.disk(id)
  const name = `topic-${topic}`
  const path = disk.files().find((each) => each.endsWith('.log') && disk.contentOf(each).includes(name))!
  disk.flipBit(path, disk.contentOf(path).indexOf(name), 0)
}

async function topicsAfterStart(cluster: QuorumCluster): Promise<number | undefined> {
  await cluster.startAll(MAJORITY)
  for (let seconds = 0; seconds < 20 && cluster.active === undefined; seconds++)
    await cluster.world.advance(1000)
  const count = cluster.active?.topics.length
  for (const id of MAJORITY) await cluster.kill(id)
  return count
}

test('any two different batches are repaired, and the same batch elects nobody', async () => {
  const { cluster, reset } = await grown()
  const segment = cluster.disk(1).contentOf(SEGMENT)
  const positions = [...iterateBatches(segment)].map(
    ({ bytes }) => bytes.byteOffset - segment.byteOffset + 30,
  )
  for (const first of sample(positions, 2)) {
    for (const second of sample(positions.slice(positions.indexOf(first)), 3)) {
      reset()
      cluster.disk(1).flipBit(SEGMENT, first, 0)
      cluster.disk(2).flipBit(SEGMENT, second, 0)
      expect(await topicsAfterStart(cluster), `${first} ${second}`).toBe(
        first === second ? undefined : TOPICS,
      )
    }
  }
})

test('a voter serves the batches behind its own corruption', async () => {
  const { cluster } = await grown()
  corruptTopic(cluster, 1, 4)
  corruptTopic(cluster, 2, 2)
  corruptTopic(cluster, 2, 5)
  const wanted = [...iterateBatches(cluster.disk(1).contentOf(SEGMENT))].find(({ bytes }) =>
    bytes.includes('topic-3'),
  )!
  await cluster.start(2)
  const response = await cluster.ask(2, {
    kind: 'fetch',
    replica: { id: nodeId(1), directoryId: uuid(1) },
    epoch: NO_LEADER_EPOCH,
    fetchOffset: wanted.baseOffset,
    lastFetchedEpoch: wanted.partitionLeaderEpoch,
    appliedOffset: NO_OFFSET,
    maxWaitMs: 0,
    maxBytes: 1,
  })
  expect(response).toMatchObject({ records: { data: wanted.bytes } })
  await cluster.kill(2)
  expect(await topicsAfterStart(cluster)).toBe(TOPICS)
})

test('the snapshot of a peer replaces the lost batches', async () => {
  const { cluster } = await grown({ config: { snapshotBytes: 1 } })
  corruptTopic(cluster, 1, 0)
  corruptTopic(cluster, 2, 4)
  await cluster.startAll(MAJORITY)
  await cluster.until(() => cluster.node(1).topics.length > 0)
  expect(cluster.active).toBeUndefined()
  expect((await cluster.electedLeader()).topics).toHaveLength(TOPICS)
})

test('committed batches of a peer replace a corrupt snapshot', async () => {
  const { cluster } = await grown({ config: { snapshotBytes: 1 } })
  const disk = cluster.disk(2)
  for (const path of disk.files().filter((each) => each.endsWith('.checkpoint'))) disk.flipBit(path, 70, 0)
  corruptTopic(cluster, 1, 4)
  cluster.disk(1).deleteAtRest(`${DIRECTORY}/leader-epoch-checkpoint`)
  await cluster.startAll(MAJORITY)
  await cluster.until(() => cluster.node(2).quorum.corruptionCounts.repaired === 1)
  expect(cluster.active).toBeUndefined()
  expect((await cluster.electedLeader()).topics).toHaveLength(TOPICS)
})

test('a power cut during a repair keeps the only copies behind the corruption', async () => {
  const { cluster, reset } = await grown()
  const disk = cluster.disk(1)
  let stop = 0
  for (let isRepaired = false; !isRepaired; stop += 3 * stride(7)) {
    reset()
    corruptTopic(cluster, 1, 0)
    cluster.disk(2).replaceAtRest(SEGMENT, (bytes) => bytes.subarray(0, bytes.indexOf('topic-1')))
    await cluster.start(2)
    disk.stopAfter(stop)
    const mode = stop % 2 === 0 ? 'subset' : 'random'
    try {
      const { quorum, process } = await cluster.start(1, { throughDisk: stoppingDisk })
      await cluster.world.advance(4000)
      isRepaired = quorum.corruptionCounts.repaired === 1 && process.halts.length === 0
      await cluster.kill(1, mode)
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      disk.crash({ mode })
    }
    await cluster.kill(2)
    expect(await topicsAfterStart(cluster), `step ${stop}`).toBe(TOPICS)
  }
  expect(stop).toBeGreaterThan(30)
})
