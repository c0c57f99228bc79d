/** What garbage collection must keep. The checks of `--tiering` judge each deletion. */
import { assert, type ObjectStore } from '@millrace/base'
import { parseCheckpointKey } from '../../../packages/tiering/src/index.ts'
import { pinBackup } from '../../../packages/backup/src/store/pins.ts'
import { readCheckpoint } from '../../../packages/backup/src/store/checkpoint.ts'
import { BucketReader } from '../tiering/bucket-reader.ts'
import { CHANGE_MS } from './replicated-topic.ts'
import type { ScriptedScenario } from './scripted-cluster.ts'
import { BUCKET, WatchedBucket } from './watched-bucket.ts'

const HOURLY = { ...BUCKET, hourlyBackups: 2 }
const SWEEPS_MS = 4 * BUCKET.deleteDelayMs

/** Writes a record, and makes a backup. @returns the keys of the backup and of its manifest */
function backUpRecord(rig: WatchedBucket): [backupKey: string, manifestKey: string] {
  rig.client.produce('data', ['record'])
  rig.backUpSoon()()
  return [rig.ledger.image!.remoteStore!.backupKey, rig.head('data')!.manifestKey]
}

const hourlyBackup: ScriptedScenario = {
  id: 'bucket-hourly-backup',
  title: 'the first backup of an hour outlasts later ones, and an upload outlasts several sweeps',
  shape: { controllers: 1, brokers: 1, tiering: HOURLY },
  script(cluster) {
    using rig = new WatchedBucket(cluster, HOURLY)
    const { world, client } = rig
    // The first backup waits for a record, so that it has a manifest of its own.
    const heal = world.bucket.injectFault({ kind: 'failing', keys: /\/topics\/$/ })
    client.createTopic('data')
    client.produce('data', ['first'])
    heal()
    world.runUntil(() => rig.ledger.image!.remoteStore!.backupKey !== '', CHANGE_MS, 'the first backup')
    const [[second]] = [backUpRecord(rig), backUpRecord(rig), backUpRecord(rig)]
    world.runUntil(() => world.bucket.contentOf(second) === undefined, CHANGE_MS, 'an expiry')
    const healUpload = world.bucket.injectFault({ kind: 'hanging', operation: 'put', keys: /\.manifest$/ })
    client.produce('data', ['x'.repeat(2 * BUCKET.objectBytes)])
    world.runFor(SWEEPS_MS)
    healUpload()
    const uploads = world.bucket.keys().filter((key) => key.endsWith('.data'))
    assert(uploads.length > rig.head('data')!.number, 'the object of an unfinished upload is missing')
  },
}

const latePin: ScriptedScenario = {
  id: 'bucket-late-pin',
  title: 'a pin keeps its backup, although the listings show it only after the backup was deleted',
  shape: { controllers: 1, brokers: 1, tiering: BUCKET },
  script(cluster) {
    using rig = new WatchedBucket(cluster)
    const { world, client } = rig
    client.createTopic('data')
    backUpRecord(rig)
    const [backupKey, manifestKey] = backUpRecord(rig)
    const name = parseCheckpointKey(backupKey)!
    const puts = new Map<string, Buffer>()
    const store: ObjectStore = {
      ...new BucketReader(world.bucket).store(),
      put: (key, chunks) => Promise.resolve(void puts.set(key, Buffer.concat(chunks))),
    }
    const pin = { ownerId: name.storeId, reason: 'user', atMs: name.writtenAtMs } as const
    world.startTask(world.node('raw'), async ({ entropy }) =>
      pinBackup(store, await readCheckpoint(store, name), pin, entropy),
    )(CHANGE_MS)
    backUpRecord(rig)
    const isThere = (key: string): boolean => world.bucket.contentOf(key) !== undefined
    world.runUntil(() => !isThere(backupKey), CHANGE_MS, 'the expiry')
    world.runFor(BUCKET.deleteDelayMs / 3)
    for (const [key, content] of puts) world.bucket.store(key, content)
    world.runUntil(() => isThere(backupKey), CHANGE_MS, 'the return of the pinned backup')
    world.bucket.listeners.push(({ key }) => assert(key !== backupKey, 'a pinned backup is deleted'))
    world.runFor(SWEEPS_MS)
    assert(isThere(manifestKey), "a pinned backup's manifest is deleted")
  },
}

export const cleanupScenarios: readonly ScriptedScenario[] = [hourlyBackup, latePin]
