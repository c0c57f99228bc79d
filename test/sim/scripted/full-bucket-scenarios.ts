/** What `backup delete` must free, and what it must keep. The checks of `--tiering` judge each deletion. */
import { assert } from '@millrace/base'
import { ErrorCode, type RemoteStore } from '@millrace/protocol'
import { parseCheckpointKey } from '../../../packages/tiering/src/index.ts'
import { CHANGE_MS } from './replicated-topic.ts'
import type { ScriptedScenario } from './scripted-cluster.ts'
import { BUCKET, TIERED_AT_ONCE, WatchedBucket } from './watched-bucket.ts'

const SCHEDULED = { ...BUCKET, backupIntervalMs: 5000 }
const LARGE = 'x'.repeat(30_000)

function storeOf({ ledger }: WatchedBucket): RemoteStore {
  return ledger.image!.remoteStore!
}

function hasObjects({ world }: WatchedBucket, keys: RegExp): boolean {
  return world.bucket.keys().some((key) => keys.test(key))
}

function deleteAll(rig: WatchedBucket): void {
  const { errorCode, errorMessage, warnings } = rig.deleteBackupsSoon(storeOf(rig).checkpointNumber)()
  assert(errorCode === ErrorCode.NONE, `the deletion failed: ${errorMessage}`)
  assert(warnings.length === 0, `the deletion has left something: ${warnings.join()}`)
}

const fullBucket: ScriptedScenario = {
  id: 'bucket-full',
  title:
    'a deletion frees a bucket that accepts no writes, even after a failed attempt, and keeps all tiered records',
  shape: { controllers: 1, brokers: 1, tiering: SCHEDULED, retentionCheckMs: 100 },
  script(cluster) {
    using rig = new WatchedBucket(cluster, SCHEDULED)
    const { world, client } = rig
    client.createTopic('tiered', 1, 1, TIERED_AT_ONCE)
    client.createTopic('junk')
    client.produce('junk', [LARGE])
    client.produce('tiered', ['in the backup'])
    rig.backUpSoon()()
    client.produce('tiered', ['in no backup'])
    rig.awaitTiering('tiered')
    const junk = rig.keysOf('junk')
    const fullBytes = world.bucket.sizeBytes
    world.bucket.capacityBytes = 0
    client.deleteTopic('junk')
    client.produce('tiered', [LARGE.slice(0, LARGE.length / 2)])
    world.runFor(4 * BUCKET.deleteDelayMs)
    assert(hasObjects(rig, junk), 'the bucket has freed itself')

    const heal = world.bucket.injectFault({ kind: 'failing', operation: 'delete', keys: junk })
    const { errorCode } = rig.deleteBackupsSoon(storeOf(rig).checkpointNumber)()
    assert(errorCode === ErrorCode.REQUEST_TIMED_OUT, 'an unfinished deletion is not reported')
    assert(storeOf(rig).backupKey === '', 'the metadata names a deleted backup')
    heal()
    deleteAll(rig)
    assert(!hasObjects(rig, junk), 'the deleted topic still fills the bucket')

    world.bucket.capacityBytes = fullBytes
    world.runUntil(() => storeOf(rig).backupKey !== '', CHANGE_MS, 'a complete backup')
    assert(client.read('tiered').size === 3, 'tiered records are lost')
  },
}

const overtakenBackup: ScriptedScenario = {
  id: 'bucket-deletion-overtakes-backup',
  title: 'a backup that is stored only after a deletion has removed its objects is neither recorded nor kept',
  shape: { controllers: 1, brokers: 1, tiering: BUCKET },
  script(cluster) {
    using rig = new WatchedBucket(cluster)
    const { world, client } = rig
    client.createTopic('data')
    client.createTopic('junk')
    client.produce('junk', ['record'])
    rig.backUpSoon()()
    const junk = rig.keysOf('junk')
    const number = storeOf(rig).checkpointNumber + 1
    const slow = new RegExp(`/backups/0*${number}-`)
    world.bucket.injectFault({ kind: 'slow', operation: 'put', keys: slow, delayMs: 80_000 })
    let hasArrived = false
    world.bucket.listeners.push(({ key }) => void (hasArrived ||= slow.test(key)))
    rig.backUpSoon()
    world.runUntil(() => storeOf(rig).checkpointNumber === number, CHANGE_MS, "the backup's number")
    // No later backup may hide the slow one.
    world.bucket.injectFault({
      kind: 'refusing',
      operation: 'put',
      keys: new RegExp(`/backups/(?!0*${number}-)`),
    })
    client.deleteTopic('junk')
    deleteAll(rig)
    assert(!hasObjects(rig, junk) && !hasArrived, 'the deletion has not overtaken the backup')
    const isRecorded = (): boolean => parseCheckpointKey(storeOf(rig).backupKey)?.number === number
    world.runUntil(
      () => isRecorded() || (hasArrived && !hasObjects(rig, slow)),
      CHANGE_MS,
      "the backup's end",
    )
    assert(!isRecorded(), 'the metadata names a backup that lacks objects')
  },
}

export const fullBucketScenarios: readonly ScriptedScenario[] = [fullBucket, overtakenBackup]
