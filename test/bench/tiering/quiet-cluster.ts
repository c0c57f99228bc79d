/** A cluster reduced to its requests to the bucket: the real backup checks, verification and cleanup, without brokers. */
import { assert, type Offset, type Uuid } from '@millrace/base'
import { MetadataDelta, MetadataImage } from '@millrace/metadata'
import { type MetadataRecord, metadataRecord, type RemoteStore } from '@millrace/protocol'
import { Catalog } from '../../../packages/tiering/src/catalog.ts'
import {
  type Checkpoint,
  readCheckpoint,
  writeCheckpoint,
} from '../../../packages/backup/src/store/checkpoint.ts'
import { checkpointName, topicsPrefix } from '../../../packages/tiering/src/keys.ts'
import { SeenObjects } from '../../../packages/backup/src/take/seen-objects.ts'
import { Sweeper } from '../../../packages/backup/src/collect/sweep.ts'
import { VerificationPass } from '../../../packages/backup/src/verify/verification-pass.ts'
import {
  MIB,
  type PlannedLog,
  type Shard,
  STORE_ID,
  TOPIC_ID,
} from '../../../packages/tiering/test/planned-log.ts'

export const BACKUP_INTERVAL_MS = 5 * 60_000
export const DAY_MS = 24 * 3_600_000

/** These are the brokers' defaults. */
const RETENTION = {
  hourly: 24,
  daily: 7,
  weekly: 0,
  deleteDelayMs: 3_600_000,
  intervalMs: BACKUP_INTERVAL_MS,
}
const VERIFICATION = { recheckMs: DAY_MS, rereadMs: 30 * DAY_MS }
export const CLEANUP_INTERVAL_MS = RETENTION.deleteDelayMs / 2

export class QuietCluster {
  readonly #shard: Shard
  readonly #seen: SeenObjects
  readonly #sweeper: Sweeper
  #image = MetadataImage.empty('')
  #verified: Checkpoint | null = null
  #remoteStore = {
    ...{ revision: 1, storeId: STORE_ID, allowsTiering: true, backedUpSinceMs: 0, checkpointNumber: 0 },
    ...{ ancestors: [], takenOver: [], pendingStoreIds: [], backupKey: '', verifiedKey: '', problem: null },
    ...{ verification: null, partial: null },
  } as unknown as RemoteStore

  constructor(shard: Shard, partitions: number) {
    this.#shard = shard
    this.#seen = new SeenObjects(shard.bucket)
    this.#sweeper = new Sweeper({
      catalog: new Catalog(shard.bucket, 8 * MIB),
      env: shard,
      latestImage: async () => this.#image,
      awaitListings: async () => {},
    })
    const state = { replicas: [1], isr: [1], removingReplicas: [], addingReplicas: [], directories: [] }
    const led = { ...state, topicId: TOPIC_ID, leader: 1, leaderEpoch: 0, partitionEpoch: 0 }
    this.#apply([
      metadataRecord('TopicRecord', { name: 'orders', topicId: TOPIC_ID }),
      ...Array.from({ length: partitions }, (_, partitionId) =>
        metadataRecord('PartitionRecord', { ...led, partitionId } as never),
      ),
    ])
  }

  /** Makes the requests of a `BackupRound`, after the given partitions have uploaded. */
  async backUp(changed: readonly PlannedLog[]): Promise<Checkpoint> {
    const { bucket, nowMs: atMs } = this.#shard
    const { backupKey, checkpointNumber } = this.#remoteStore
    await bucket.folders(topicsPrefix(STORE_ID))
    if (backupKey !== '') await bucket.get(backupKey, { position: 0, length: 1 })
    await this.#seen.forgetVanished(STORE_ID)
    const number = checkpointNumber + 1
    this.#apply(
      changed.map(({ index, head }) =>
        metadataRecord('RemoteLogRecord', { topicId: TOPIC_ID, partitionId: index, head }),
      ),
      { checkpointNumber: number },
    )
    for (const [index, { head }] of this.#image.topics.byId(TOPIC_ID)!.partitions.entries())
      if (head !== undefined)
        assert((await this.#seen.findLoss(`${index}`, head)) === null, 'an object is lost')
    const cutId = 'cccccccccccccccccccccA' as Uuid
    const name = checkpointName({ storeId: STORE_ID, number, atMs, writtenAtMs: atMs, cutId, isBackup: true })
    const backup = { name, image: this.#image, goneTopics: [], retention: RETENTION }
    await writeCheckpoint(bucket, backup)
    this.#apply([], { backupKey: name.key })
    return backup
  }

  async verify({ name }: Checkpoint): Promise<void> {
    const store = this.#shard.bucket
    const backup = await readCheckpoint(store, name)
    const progress = { partitions: 0, offset: 0 as Offset, lost: [], loss: '' }
    const admit = async (): Promise<void> => {}
    const pass = new VerificationPass({
      ...VERIFICATION,
      store,
      backup,
      base: this.#verified,
      progress,
      admit,
    })
    await pass.run()
    assert(pass.progress.loss === '', pass.progress.loss)
    await store.get(name.key, { position: 0, length: 1 })
    this.#verified = backup
    this.#apply([], { verifiedKey: name.key })
  }

  async cleanUp(): Promise<void> {
    const { problems } = await this.#sweeper.sweep(RETENTION)
    assert(problems.length === 0, problems.join())
  }

  #apply(records: readonly MetadataRecord[], changes: Partial<RemoteStore> = {}): void {
    this.#remoteStore = { ...this.#remoteStore, ...changes }
    const all = [...records, metadataRecord('RemoteStoreRecord', { store: this.#remoteStore })]
    this.#image = new MetadataDelta(this.#image).replayAll(all).apply(this.#image.position)
  }
}
