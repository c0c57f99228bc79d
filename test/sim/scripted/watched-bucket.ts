/** A scripted cluster with a bucket, under the checks of `--tiering`. */
import { assert, type Env, type Offset, type Uuid } from '@millrace/base'
import { BackupAction, type RemoteHead, type ResponseOf } from '@millrace/protocol'
import type { World } from '@millrace/sim'
import { setTrueTime } from '../cluster/cluster-target.ts'
import { PORTS } from '../cluster/node-plan.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { BucketConfig } from '../tiering/bucket-settings.ts'
import { BucketWatch, type StoredBackup } from '../tiering/bucket-watch.ts'
import { Ledger } from '../tiering/ledger.ts'
import { LogWatch, type Replica } from '../tiering/log-watch.ts'
import { Operator, type OperatorOptions } from '../tiering/operator.ts'
import { RawClient } from './raw-client.ts'
import { CHANGE_MS } from './replicated-topic.ts'
import { ScriptedClient } from './scripted-client.ts'

/** After the first backup, only a request makes another. */
export const BUCKET: BucketConfig = {
  isBackedUp: true,
  backupIntervalMs: 3_600_000,
  objectBytes: 1024,
  uploadIntervalMs: 100,
  deleteDelayMs: 1000,
  taskIntervalMs: 50,
}

/** Records leave the disks as soon as they are uploaded. */
export const TIERED_AT_ONCE = { 'remote.storage.enable': 'true', 'local.retention.ms': '1' }

type Fetched = ResponseOf<'Fetch'>['responses'][number]['partitions'][number]

/** Its methods mean partition 0 of a topic. */
export class WatchedBucket implements Disposable {
  readonly world: World
  readonly ledger: Ledger
  readonly client: ScriptedClient
  readonly raw: RawClient
  readonly #operatorOptions: OperatorOptions
  readonly #watch: LogWatch

  /** Call it before the first topic is created. */
  constructor(cluster: SimCluster, config = BUCKET) {
    const { world } = cluster
    const ledger = new Ledger({ cluster, parent: null, drift: 0, count: () => {} })
    const bucket = new BucketWatch(world, config)
    const topics = { replicationFactor: 1, localRetentionMs: 1 }
    bucket.follow(ledger, false)
    this.world = world
    this.ledger = ledger
    this.#operatorOptions = { ledger, bucket, topics, nextNumber: () => 0 }
    this.#watch = new LogWatch(ledger)
    this.client = new ScriptedClient(cluster)
    this.raw = new RawClient(cluster, 'raw')
    setTrueTime(world, world.node('client'))
  }

  head(topic: string): RemoteHead | undefined {
    return this.ledger.image!.partition(topic, 0)!.head
  }

  get newestBackup(): StoredBackup {
    return this.#operatorOptions.bucket.backupsOf(this.ledger).at(-1)!
  }

  /** Waits for a leader. */
  leader(topic: string): Replica {
    const log = this.ledger.log({ topic, partition: 0 })!
    this.world.runUntil(() => this.#watch.leaderOf(log) !== undefined, CHANGE_MS, 'a leader')
    return this.#watch.leaderOf(log)!
  }

  /** Matches the keys of the topic's objects. */
  keysOf(topic: string): RegExp {
    return new RegExp(`/${this.ledger.image!.topics.byName(topic)!.id}/`)
  }

  awaitUpload(topic: string): void {
    const { endOffset } = this.ledger.log({ topic, partition: 0 })!
    this.world.runUntil(() => (this.head(topic)?.endOffset ?? 0) >= endOffset, CHANGE_MS, 'the upload')
  }

  /** Waits until the leader's disk has none of the records. */
  awaitTiering(topic: string): void {
    const { log } = this.leader(topic).partition
    this.world.runUntil(() => log.logStartOffset === log.logEndOffset, CHANGE_MS, 'the local retention')
  }

  /** @returns a function that waits for the backup */
  backUpSoon(broker = this.ledger.cluster.brokers[0]!): () => void {
    const backUp = (env: Env): Promise<string | null> =>
      new Operator(env, this.#operatorOptions).backUp(false, broker)
    const wait = this.world.startTask(this.world.node('raw'), backUp)
    return () => {
      const problem = wait(CHANGE_MS)
      assert(problem === null, `the backup failed: ${problem}`)
    }
  }

  /** Asks for the deletion of the backups up to this number. @returns a function that waits for the response */
  deleteBackupsSoon(upToNumber: number): () => ResponseOf<'Backup'> {
    const { storeId } = this.ledger.image!.remoteStore!
    const endpoint = { host: this.ledger.cluster.brokers[0]!.plan.name, port: PORTS.broker }
    const request = { action: BackupAction.delete, backupId: `${storeId}/${upToNumber}` }
    this.#operatorOptions.bucket.giveUp(storeId, upToNumber)
    return this.raw.begin(({ cluster }) =>
      cluster.request(endpoint, 'Backup', request, { timeoutMs: CHANGE_MS }),
    )
  }

  /** Sends one request to the first topic's leader. */
  fetch(offsets: readonly (readonly [topic: string, offset: number])[], maxWaitMs: number): Fetched[] {
    const endpoint = { host: this.leader(offsets[0]![0]).node.plan.name, port: PORTS.broker }
    const topics = offsets.map(([topic, offset]) => ({
      topic,
      topicId: this.ledger.log({ topic, partition: 0 })!.identity.topicId as Uuid,
      partitions: [{ partition: 0, fetchOffset: offset as Offset, partitionMaxBytes: 2 ** 16 }],
    }))
    const request = { maxWaitMs, minBytes: 1, topics }
    const { responses } = this.raw.perform(({ cluster }) => cluster.request(endpoint, 'Fetch', request))
    return responses.map(({ partitions }) => partitions[0]!)
  }

  [Symbol.dispose](): void {
    this.#watch[Symbol.dispose]()
  }
}
