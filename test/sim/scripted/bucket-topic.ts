/** A topic in a bucket that loses objects. The checks of `--tiering` would take each loss for a violation. */
import { BackupAction } from '@millrace/protocol'
import { PORTS } from '../cluster/node-plan.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { RawClient } from './raw-client.ts'
import { CHANGE_MS, keep, leaderOf, partitionOf, requireAllInSync } from './replicated-topic.ts'
import { ScriptedClient } from './scripted-client.ts'
import { BUCKET, TIERED_AT_ONCE } from './watched-bucket.ts'

export const SHAPE = { controllers: 1, brokers: 1, tiering: BUCKET, retentionCheckMs: 100 } as const
export const LOCAL_MS = 10_000
export const TIERED_LATER = { ...TIERED_AT_ONCE, 'local.retention.ms': String(LOCAL_MS) }
export const KEPT_ON_DISK = { 'remote.storage.enable': 'true', 'min.insync.replicas': '1' }
export const FAILOVER_MS = 15_000

/** The topic `data`, and what was acknowledged in it. */
export class Topic {
  readonly kept = new Map<number, string>()
  readonly client: ScriptedClient
  readonly #raw: RawClient
  readonly #cluster: SimCluster

  constructor(cluster: SimCluster, configs: Record<string, string>) {
    this.#cluster = cluster
    this.client = new ScriptedClient(cluster)
    this.#raw = new RawClient(cluster, 'raw')
    this.client.createTopic('data', 1, 1, configs)
    cluster.world.runFor(1000)
  }

  get objects(): string[] {
    return this.#cluster.world.bucket.keys().filter((key) => key.endsWith('.data'))
  }

  /** @returns the key of the value's object */
  upload(value: string): string {
    keep(this.kept, this.client, [value])
    const endOffset = Math.max(...this.kept.keys()) + 1
    const isUploaded = (): boolean => partitionOf(this.#cluster).head?.endOffset === endOffset
    this.#cluster.world.runUntil(isUploaded, CHANGE_MS, 'the upload')
    return this.objects.at(-1)!
  }

  /** Changes one bit of a stored object. @param position counts from the end if it is negative */
  damage(key: string, position = 30): void {
    const { bucket } = this.#cluster.world
    const bytes = Buffer.from(bucket.contentOf(key)!)
    bytes[position < 0 ? bytes.length + position : position]! ^= 1
    bucket.store(key, bytes)
  }

  /** Leaves one replica, on the broker that is not the preferred leader. */
  move(): void {
    const cluster = this.#cluster
    const other = cluster.brokers.find(({ id }) => id !== partitionOf(cluster).replicas[0])!
    this.client.reassignSoon('data', [other.id])()
    cluster.world.runUntil(() => leaderOf(cluster) === other, CHANGE_MS, 'the move')
    cluster.world.runFor(1000)
  }

  /** Adds the other broker as a follower. */
  addReplica(): void {
    const cluster = this.#cluster
    const ids = new Set([leaderOf(cluster)!, ...cluster.brokers].map(({ id }) => id))
    this.client.reassignSoon('data', [...ids])()
    requireAllInSync(cluster)
    cluster.world.runFor(1000)
  }

  lead(leader: number): void {
    this.client.reassignSoon('data', [...new Set([leader, ...partitionOf(this.#cluster).replicas])])()
    this.#raw.perform(({ admin }) => admin.electLeaders('preferred', null))
    this.#cluster.world.runUntil(
      () => partitionOf(this.#cluster).leader === leader,
      CHANGE_MS,
      'the election',
    )
  }

  /** Those of all replicas. */
  get faults(): string {
    const { replicas } = this.#raw.perform(({ admin }) => admin.describeReplicas(['data']))
    return replicas.map(({ remote }) => remote?.fault ?? '').join('')
  }

  /** The bytes on all disks. */
  get sizeBytes(): number {
    const { replicas } = this.#raw.perform(({ admin }) => admin.describeReplicas(['data']))
    return replicas.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
  }

  describe(): { readonly isOnDisk: boolean; readonly fault: string; readonly localStartOffset: number } {
    const { sizeBytes, remote } = this.#raw.perform(({ admin }) => admin.describeReplicas(['data']))
      .replicas[0]!
    return { isOnDisk: sizeBytes > 0, fault: remote?.fault ?? '', localStartOffset: remote!.localStartOffset }
  }

  /** @returns why the backup has failed; empty if it hasn't */
  backUpInFull(timeoutMs = 20_000): string {
    return this.backUp(true, timeoutMs)
  }

  backUp(isFull = false, timeoutMs = 20_000): string {
    const endpoint = { host: this.#cluster.brokers[0]!.plan.name, port: PORTS.broker }
    const request = { action: BackupAction.create, timeoutMs, isFull }
    return this.#raw.perform(({ cluster }) => cluster.request(endpoint, 'Backup', request)).errorMessage ?? ''
  }
}
