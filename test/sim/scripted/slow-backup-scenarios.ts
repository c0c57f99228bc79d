/** Records are deleted while a backup has yet to upload them. The checks of `--tiering` judge each head and each backup. */
import { assert } from '@millrace/base'
import { CHANGE_MS } from './replicated-topic.ts'
import type { ScriptedScenario } from './scripted-cluster.ts'
import { BUCKET, TIERED_AT_ONCE, WatchedBucket } from './watched-bucket.ts'

const SHAPE = { controllers: 1, brokers: 1, tiering: BUCKET, retentionCheckMs: 100 }
/** Each takes an object of its own. */
const VALUES = ['a', 'b', 'c'].map((letter) => letter.repeat(BUCKET.objectBytes))

/** Adds records to `data` while its uploads fail, and runs until a backup has cut them. */
function cutNewRecords(rig: WatchedBucket): { heal(): void; awaitBackup(): void } {
  const { world, client } = rig
  client.produce('data', ['uploaded'])
  rig.backUpSoon()()
  const heal = world.bucket.injectFault({ kind: 'failing', operation: 'put', keys: rig.keysOf('data') })
  for (const value of VALUES) client.produce('data', [value])
  const log = rig.ledger.log({ topic: 'data', partition: 0 })!
  log.deletableEnd = log.endOffset
  const awaitBackup = rig.backUpSoon()
  world.runUntil(() => rig.leader('data').partition.remote!.pausesCompaction, CHANGE_MS, 'the cut')
  return { heal, awaitBackup }
}

function backedUpRange({ newestBackup }: WatchedBucket): string {
  const { startOffset, endOffset } = newestBackup.image.partition('data', 0)!.head!
  return `${startOffset}..${endOffset}`
}

function awaitFreeDisk(rig: WatchedBucket): void {
  const isFree = (): boolean => rig.leader('data').partition.log.sizeBytes === 0
  rig.world.runUntil(isFree, CHANGE_MS, 'the deletion from the disk')
}

function keepsRecords(
  id: string,
  what: string,
  configs: Record<string, string>,
  remove: (rig: WatchedBucket) => void,
): ScriptedScenario {
  return {
    id: `bucket-slow-backup-${id}`,
    title: `a slow backup gets the records that ${what} removes meanwhile, and then they leave the disk`,
    shape: SHAPE,
    script(cluster) {
      using rig = new WatchedBucket(cluster)
      rig.client.createTopic('data', 1, 1, configs)
      const { heal, awaitBackup } = cutNewRecords(rig)
      remove(rig)
      rig.world.runFor(1000)
      const reasons = rig
        .leader('data')
        .partition.retention.holds()
        .map(({ reason }) => reason)
      assert(reasons.join() === 'backup', `the records are held by [${reasons.join()}]`)
      heal()
      awaitBackup()
      assert(backedUpRange(rig) === '0..4', `the backup has ${backedUpRange(rig)}`)
      awaitFreeDisk(rig)
      rig.backUpSoon()()
      assert(backedUpRange(rig) === '4..4', `the next backup has ${backedUpRange(rig)}`)
    },
  }
}

function deleteAll({ world, client }: WatchedBucket): void {
  const startMs = world.nowMs
  client.deleteBefore('data', 4)
  assert(world.nowMs - startMs < 1000, 'the deletion waits for the backup')
  assert(client.beginning('data') === 4 && client.read('data').size === 0, 'deleted records are served')
}

function expireAll({ client }: WatchedBucket): void {
  client.alterConfigs([{ type: 'topic', name: 'data', set: { 'retention.ms': '1' } }])
}

const lostLeader: ScriptedScenario = {
  id: 'bucket-slow-backup-loses-leader',
  title: 'records that were kept for a backup stay deleted under a new leader, and in the next backup',
  shape: { ...SHAPE, brokers: 2 },
  script(cluster) {
    using rig = new WatchedBucket(cluster)
    const { world, client, raw } = rig
    const [requester, leader] = cluster.brokers
    raw.perform(({ admin }) =>
      admin.createTopics([{ name: 'data', assignments: [[leader!.id, requester!.id]] }]),
    )
    const { heal } = cutNewRecords(rig)
    deleteAll(rig)
    leader!.powerCut('all')
    world.runFor(5000)
    assert(client.beginning('data') === 4, 'the new leader serves deleted records')
    heal()
    rig.backUpSoon()()
    assert(backedUpRange(rig) === '4..4', `the backup has ${backedUpRange(rig)}`)
    awaitFreeDisk(rig)
  },
}

const fullDisk: ScriptedScenario = {
  id: 'bucket-slow-backup-frees-full-disk',
  title: 'a backup keeps no deleted records on a full disk, and begins again',
  shape: { ...SHAPE, reserveBytes: 256 * 1024 },
  script(cluster) {
    using rig = new WatchedBucket(cluster)
    const { world, client } = rig
    client.createTopic('data')
    client.createTopic('filler')
    const { heal, awaitBackup } = cutNewRecords(rig)
    deleteAll(rig)
    const { disk } = cluster.brokers[0]!.machine
    disk.setCapacity(disk.usedBytes())
    client.produceSoon('filler', VALUES)
    const hasDeleted = (): boolean => rig.leader('data').partition.log.logStartOffset === 4
    world.runUntil(hasDeleted, 10_000, 'the deletion from the full disk')
    disk.setCapacity(null)
    heal()
    awaitBackup()
    assert(backedUpRange(rig) === '4..4', `the backup has ${backedUpRange(rig)}`)
  },
}

export const slowBackupScenarios: readonly ScriptedScenario[] = [
  keepsRecords('deleted', 'DeleteRecords', {}, deleteAll),
  keepsRecords('expired', 'retention', {}, expireAll),
  keepsRecords('tiered', 'DeleteRecords in a tiered topic', TIERED_AT_ONCE, deleteAll),
  lostLeader,
  fullDisk,
]
