/**
 * The truth about one cluster: the committed log of each partition, and what clients were told.
 *
 * Owns: the newest log of each partition's name. Must not know: the bucket, disks.
 */
import type { TopicPartition } from '@millrace/client'
import type { MetadataImage, TopicImage } from '@millrace/metadata'
import { decodeCoordinatorRecord } from '@millrace/protocol'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { WALL_START_MS } from '../cluster/cluster-target.ts'
import { TRANSACTIONS_TOPIC } from '../transactions/topics.ts'
import { tableOf } from './batch-list.ts'
import { CommittedLog } from './committed-log.ts'
import { OFFSETS_TOPIC } from './topics.ts'

export interface LedgerOptions {
  readonly cluster: SimCluster
  /** The cluster that this one is restored from. */
  readonly parent: Ledger | null
  /** The largest drift of a clock, as a fraction of the elapsed time. */
  readonly drift: number
  /** Counts a state that the run has reached. */
  readonly count: (what: string) => void
}

export interface GroupPosition extends TopicPartition {
  readonly group: string
  readonly offset: number
}

export class Ledger {
  readonly cluster: SimCluster
  readonly count: (what: string) => void
  /** When each transaction's commit was acknowledged, by the transaction's name. */
  readonly commitsMs = new Map<string, number>()
  /** The partition of `__transaction_state` that decides each transaction, by the transaction's name. */
  readonly coordinators = new Map<string, number>()
  /** Called with each newer image, when its partitions have their logs. */
  readonly onImage: ((image: MetadataImage) => void)[] = []
  readonly #options: LedgerOptions
  readonly #logs = new Map<string, CommittedLog>()
  #image: MetadataImage | null = null

  constructor(options: LedgerOptions) {
    this.#options = options
    this.cluster = options.cluster
    this.count = options.count
    this.cluster.world.scheduler.afterStep.push(() => this.follow())
  }

  /** The newest committed image; null before the first. */
  get image(): MetadataImage | null {
    return this.#image
  }

  get nowMs(): number {
    return this.cluster.world.nowMs
  }

  /** How far a broker's clock may be off. */
  get skewMs(): number {
    return 1 + this.#options.drift * this.nowMs
  }

  /** The logs of the topics that exist. */
  get logs(): CommittedLog[] {
    return this.#image === null ? [] : this.logsOf(this.#image)
  }

  logsOf(image: MetadataImage): CommittedLog[] {
    return [...this.#logs.values()].filter(({ identity: { topic, topicId } }) => {
      return image.topics.byName(topic)?.id === topicId
    })
  }

  log({ topic, partition }: TopicPartition): CommittedLog | undefined {
    return this.#logs.get(`${topic}-${partition}`)
  }

  /** Whether a running node still has a deleted topic of this name. If it is cut off, it may acknowledge writes to that. */
  hasLivePredecessor({ identity: { topic, topicId } }: CommittedLog): boolean {
    return this.cluster.nodes.some(
      ({ isUp, quorum }) => isUp && (quorum?.image.topics.byName(topic)?.id ?? topicId) !== topicId,
    )
  }

  /** Catches up with the cluster's metadata. A late request may create a deleted topic again, which gets new logs. */
  follow(): void {
    const image = this.cluster.checks.image.latest
    if (image === null || image === this.#image) return
    this.#image = image
    for (const topic of image.topics.values()) {
      if (topic.name === TRANSACTIONS_TOPIC) continue
      for (const partition of topic.partitions.keys())
        if (this.log({ topic: topic.name, partition })?.identity.topicId !== topic.id)
          this.#open(image, topic, partition)
    }
    for (const listener of this.onImage) listener(image)
  }

  /** @returns why the log may not begin there; null if it may */
  raiseStart(log: CommittedLog, startOffset: number): string | null {
    return log.raiseStart(startOffset, WALL_START_MS + this.nowMs + this.skewMs)
  }

  /** The groups' offsets. @param endOf where each partition of `__consumer_offsets` ends */
  positions(endOf: (log: CommittedLog) => number): GroupPosition[] {
    const logs = [...this.#logs.values()].filter(({ identity }) => identity.topic === OFFSETS_TOPIC)
    return logs
      .flatMap((log) => [...tableOf(log.records(0, endOf(log), true))])
      .flatMap(([key, value]) => {
        const record = decodeCoordinatorRecord(Buffer.from(key, 'latin1'), Buffer.from(value, 'latin1'))
        if (!('type' in record) || record.type !== 'OffsetCommit' || record.value === null) return []
        return [{ ...record.key, offset: record.value.offset }]
      })
  }

  violate(invariant: string, details: string): void {
    this.cluster.checks.violate(invariant, details)
  }

  #open(image: MetadataImage, { name, id, partitions }: TopicImage, partition: number): void {
    const configs = image.configs.forTopic(name)
    const limitOf = (key: string): number => Number(configs.get(key) ?? Infinity)
    const log = new CommittedLog({
      topic: name,
      topicId: id,
      partition,
      isCompacted: configs.get('cleanup.policy') === 'compact',
      retentionMs: limitOf('retention.ms'),
      retentionBytes: limitOf('retention.bytes'),
    })
    this.#logs.set(log.name, log)
    const parent = this.#options.parent?.log(log.identity)
    const { head } = partitions[partition]!
    if (parent?.identity.topicId === id && head !== undefined)
      log.inherit(parent, head.startOffset, Math.max(head.startOffset, head.endOffset), this.nowMs)
  }
}
