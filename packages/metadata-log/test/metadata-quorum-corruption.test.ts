// @module-tag volume
/** Any file of one replica may be corrupt: nothing is lost, no operator is needed, and no vote is unsafe. */
import assert from 'node:assert/strict'
import { DiskError } from '@millrace/base'
import type { SimDisk } from '@millrace/sim'
import { describe, expect, test } from 'vitest'
import { stride } from '../../../test/rig/volume.ts'
import { iterateBatches } from '../src/log/log-tail.ts'
import { type Backup, backUp, restore } from './disk-backup.ts'
import { QuorumCluster, type QuorumNode } from './quorum-cluster.ts'
import { topicRecords } from './rig.ts'
import { stoppingDisk } from './stopping-disk.ts'

const DIRECTORY = '/data/__cluster_metadata-0'
const FIRST_SEGMENT = `${DIRECTORY}/00000000000000000000.log`
const config = { snapshotBytes: 1500, segmentBytes: 1024 }
const TOPICS = 12
const EPOCH_BYTE = 15

type Damage = (disk: SimDisk, path: string, older: Backup) => void
const flipAt =
  (byte: number): Damage =>
  (disk, path) =>
    disk.flipBit(path, byte % disk.contentOf(path).length, 0)
const flipMiddle: Damage = (disk, path) => disk.flipBit(path, disk.contentOf(path).length >> 1, 1)
const DAMAGES: Record<string, Damage> = {
  'a flipped bit': flipMiddle,
  'a flipped offset': flipAt(7),
  'a flipped length': flipAt(11),
  'a zeroed block': (disk, path) => disk.replaceAtRest(path, (bytes) => Buffer.alloc(bytes.length)),
  'a truncation': (disk, path) => disk.replaceAtRest(path, (bytes) => bytes.subarray(0, bytes.length >> 1)),
  'an older version': (disk, path, older) => {
    const kindOf = (name: string): string => name.replaceAll(/\d/g, '')
    const other = [...older].find(([name]) => kindOf(name) === kindOf(path))?.[1]
    disk.replaceAtRest(path, () => older.get(path) ?? other!)
  },
  'a deletion': (disk, path) => disk.deleteAtRest(path),
}

const scrub = (cluster: QuorumCluster, { quorum }: QuorumNode) =>
  cluster.settled(quorum.scrub(async () => {}))
const pathsOf = (backup: Backup): string[] =>
  [...backup].filter(([, bytes]) => bytes.length > 0).map(([path]) => path)

/** Two epochs, a snapshot, and a log behind it. Node `id` is stopped at the end. */
async function grown(voters: readonly number[], id: number) {
  const cluster = new QuorumCluster(voters)
  const ids = new Set([...voters, id])
  for (const each of ids) await cluster.start(each, { config })
  await cluster.addTopics(TOPICS / 2)
  const older = backUp(cluster.disk(id))
  await cluster.addTopics(TOPICS / 2 - 1)
  for (const each of ids) await cluster.stop(each)
  for (const each of ids) await cluster.start(each)
  await cluster.addTopics(1)
  await cluster.stop(id)
  await cluster.world.advance(3000)
  return { cluster, older, disk: cluster.disk(id), intact: backUp(cluster.disk(id)) }
}

async function caughtUp(cluster: QuorumCluster, id: number): Promise<QuorumNode> {
  const node = await cluster.start(id)
  const { quorum } = node
  await cluster.until(
    () => node.topics.length === TOPICS && quorum.corruptionCounts.found === quorum.corruptionCounts.repaired,
  )
  return node
}

async function requireClean(cluster: QuorumCluster, node: QuorumNode, where: string): Promise<void> {
  const { found } = node.quorum.corruptionCounts
  await scrub(cluster, node)
  assert.deepEqual(
    [node.quorum.corruptionCounts, node.process.halts],
    [{ found, repaired: found }, []],
    where,
  )
  await cluster.kill(node.id)
}

describe.each(Object.entries(DAMAGES))('%s in any file', (name, damage) => {
  /** In the first tier, each kind of damage gets its own share of the files. */
  const shareOf = (paths) =>
    paths.filter((_, index) => (index + Object.keys(DAMAGES).indexOf(name)) % stride(5) === 0)

  test.each([
    ['a voter', 3],
    ['an observer', 9],
  ])('of %s is repaired after a start', async (_role, id) => {
    const { cluster, disk, older, intact } = await grown([1, 2, 3], id)
    expect(pathsOf(intact).join()).toMatch(/\.checkpoint/)
    for (const path of shareOf(pathsOf(intact))) {
      restore(disk, intact)
      damage(disk, path, older)
      const node = await caughtUp(cluster, id)
      // A start does not read the part of a segment that the snapshot covers.
      if (path.endsWith('.log')) await scrub(cluster, node)
      await requireClean(cluster, node, path)
    }
  })

  test('of the only voter is repaired from memory by a scrub', async () => {
    const { cluster, disk, older, intact } = await grown([1], 1)
    for (const path of shareOf(pathsOf(intact).filter((file) => !file.endsWith('index')))) {
      restore(disk, intact)
      const node = await caughtUp(cluster, 1)
      const before = disk.contentOf(path)
      damage(disk, path, older)
      const count = Number(!disk.exists(path) || !disk.contentOf(path).equals(before))
      await scrub(cluster, node)
      // This file may still list epochs below the log's start, which are never used.
      if (!path.endsWith('leader-epoch-checkpoint'))
        expect(node.quorum.corruptionCounts, path).toEqual({ found: count, repaired: count })
      await requireClean(cluster, node, path)
      await requireClean(cluster, await caughtUp(cluster, 1), path)
    }
  })
})

test('a file that fails to be read is replaced, at a start and by a scrub', async () => {
  const { cluster, disk, intact } = await grown([1, 2, 3], 3)
  for (const path of pathsOf(intact)) {
    const fault = { operation: 'pread', code: 'EIO', path: new RegExp(`${path}$`), times: 2 } as const
    restore(disk, intact)
    disk.injectFault(fault)
    const node = await caughtUp(cluster, 3)
    disk.clearFaults()
    disk.injectFault(fault)
    await scrub(cluster, node)
    disk.clearFaults()
    await requireClean(cluster, node, path)
  }
})

test('a scrub that snapshots keep interrupting fails, so that it does not count as a pass', async () => {
  const cluster = new QuorumCluster([1])
  const { quorum } = await cluster.start(1, { config })
  await cluster.addTopics(TOPICS)
  let pause = Promise.withResolvers<void>()
  const outcome = quorum.scrub(() => pause.promise).catch(String)
  for (let attempt = 0; attempt < 3; attempt++) {
    await cluster.world.advance(100)
    await cluster.addTopics(2 * TOPICS)
    pause.resolve()
    pause = Promise.withResolvers()
  }
  expect(await cluster.settled(outcome)).toContain('keeps being interrupted')
})

test('the only voter corrects the leader epoch of any batch', async () => {
  const cluster = new QuorumCluster([1])
  for (const count of [TOPICS - 1, 0, 1, 0]) {
    await cluster.start(1)
    await cluster.addTopics(count)
    await cluster.stop(1)
  }
  const disk = cluster.disk(1)
  const intact = backUp(disk)
  const segment = intact.get(FIRST_SEGMENT)!
  for (const { bytes } of iterateBatches(segment)) {
    for (const bit of [0, 1, 6]) {
      restore(disk, intact)
      disk.flipBit(FIRST_SEGMENT, bytes.byteOffset - segment.byteOffset + EPOCH_BYTE, bit)
      expect((await caughtUp(cluster, 1)).quorum.corruptionCounts.found).toBe(1)
      assert(disk.contentOf(FIRST_SEGMENT).subarray(0, segment.length).equals(segment))
      await cluster.kill(1)
    }
  }
})

test.each([
  ['log', {}, flipMiddle],
  ['log', {}, flipAt(EPOCH_BYTE)],
  ['checkpoint', config, flipMiddle],
])('a leader repairs a corrupt .%s file that a replica asks for', async (suffix, settings, damage) => {
  const cluster = new QuorumCluster([1])
  const { disk, quorum } = await cluster.start(1, { config: settings })
  await cluster.addTopics(TOPICS)
  damage(
    disk,
    disk.files().find((path) => path.endsWith(`.${suffix}`))!,
    new Map(),
  )
  await requireClean(cluster, await caughtUp(cluster, 9), suffix)
  expect([quorum.corruptionCounts, quorum.leader.epoch]).toEqual([{ found: 1, repaired: 1 }, 1])
})

test('a repair keeps uncommitted records, and a truncation of a corrupt log keeps committed ones', async () => {
  const cluster = new QuorumCluster([1, 2, 3])
  await cluster.startAll()
  await cluster.addTopics(3)
  const { id, quorum, disk } = cluster.active!
  const others = [1, 2, 3].filter((other) => other !== id)
  for (const other of others) await cluster.kill(other, 'none', true)
  void quorum.append(topicRecords(50))
  await cluster.world.advance(1)
  flipMiddle(disk, FIRST_SEGMENT, new Map())
  await scrub(cluster, cluster.node(id))
  const segment = disk.files().find((path) => path.endsWith('.log'))!
  expect(disk.contentOf(segment).includes('topic-50')).toBe(true)
  await cluster.kill(id)
  await cluster.startAll(others)
  await cluster.addTopics(1)
  const returned = await cluster.open(id)
  flipMiddle(disk, segment, new Map())
  returned.quorum.start()
  await cluster.addTopics(1)
  expect([returned.topics, returned.quorum.corruptionCounts.repaired]).toEqual([[0, 1, 2, 3, 4], 1])
})

test('a voter that has lost records elects only a voter that has them, even after another restart', async () => {
  const cluster = new QuorumCluster([1, 2, 3])
  await cluster.startAll()
  await cluster.addTopics(1)
  await cluster.stop(3)
  await cluster.addTopics(TOPICS - 1)
  for (const id of [1, 2]) await cluster.kill(id, 'process')
  cluster.disk(2).flipBit(FIRST_SEGMENT, cluster.disk(2).contentOf(FIRST_SEGMENT).indexOf('topic-1'), 0)
  await cluster.start(2)
  await cluster.kill(2)
  await cluster.startAll([2, 3])
  await cluster.world.advance(20_000)
  expect([cluster.active, cluster.node(2).quorum.corruptionCounts]).toEqual([
    undefined,
    { found: 1, repaired: 0 },
  ])
  await cluster.kill(3)
  await cluster.start(1)
  await cluster.addTopics(1)
  await cluster.kill(1)
  await cluster.start(3)
  expect((await cluster.electedLeader()).topics).toHaveLength(TOPICS + 1)
})

test('a power cut at any step of a repair loses nothing, even on the only voter', async () => {
  const { cluster, disk, intact } = await grown([1], 1)
  let stop = 0
  for (let isRepaired = false; !isRepaired; stop += stride(7)) {
    restore(disk, intact)
    const node = await cluster.start(1, { throughDisk: stoppingDisk })
    await cluster.electedLeader()
    disk.deleteAtRest(`${DIRECTORY}/quorum-state`)
    disk.stopAfter(stop)
    await scrub(cluster, node).catch((error: unknown) => assert(error instanceof DiskError))
    isRepaired = node.quorum.corruptionCounts.repaired === 1
    await cluster.kill(1, stop % 2 === 0 ? 'subset' : 'random')
    await requireClean(cluster, await caughtUp(cluster, 1), `step ${stop}`)
  }
  expect(stop).toBeGreaterThan(30)
})
