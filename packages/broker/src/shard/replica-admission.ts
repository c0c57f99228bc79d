/**
 * Limits how many replicas a shard opens. The controller assigns a broker only as many replicas as fit in its memory. But the
 * broker may restart with less memory or fewer shards, and opening all replicas would then crash the shard at every start.
 *
 * Must not know: how a replica is opened.
 * Invariant: the replicas of internal topics and `_schemas` are always opened at once, regardless of the limit.
 */
import type { Logger } from '@millrace/base'
import { isInternalTopic, type MetadataImage, SCHEMAS_TOPIC } from '@millrace/metadata'
import type { Deadlines } from '@millrace/partition'
import { openReplicasMax, replicasMax } from '../heap-shares.ts'
import type { LogIdentity } from './log-opener.ts'

interface ReplicaAdmissionOptions {
  readonly heapBytes: number
  readonly logger: Logger
  readonly deadlines: Pick<Deadlines, 'after'>
  readonly image: () => MetadataImage
}

const OPENINGS_PER_TURN = 25
const LOGGED_TOPICS_MAX = 20

export class ReplicaAdmission {
  readonly #options: ReplicaAdmissionOptions
  readonly #admitted = new Set<string>()
  readonly #waiting = new Map<string, { readonly topic: string; readonly open: () => void }>()
  readonly #limits = new WeakMap<MetadataImage['topics'], number>()
  #isScheduled = false

  constructor(options: ReplicaAdmissionOptions) {
    this.#options = options
  }

  /** @returns whether the replica may be opened now. If so, it counts against the limit until `release` is called */
  tryAdmit(identity: LogIdentity): boolean {
    if (isAlwaysAdmitted(identity)) return true
    const key = keyOf(identity)
    if (this.#waiting.size === 0 && this.#hasRoom) this.#admitted.add(key)
    return this.#admitted.has(key)
  }

  /** Admits the replica and calls `open` once there is room. */
  enqueue(identity: LogIdentity, open: () => void): void {
    if (isAlwaysAdmitted(identity)) return open()
    this.#waiting.set(keyOf(identity), { topic: identity.topic, open })
    this.#scheduleOpening()
  }

  /** Stops counting a replica that was deleted or moved, which may let a waiting replica open. */
  release(identity: LogIdentity): void {
    const key = keyOf(identity)
    const wasHere = this.#admitted.delete(key) || this.#waiting.delete(key)
    if (wasHere && this.#waiting.size > 0) this.#scheduleOpening()
  }

  get #hasRoom(): boolean {
    const { heapBytes, image } = this.#options
    if (this.#admitted.size < replicasMax(heapBytes)) return true
    const { topics } = image()
    if (!this.#limits.has(topics)) {
      const count = [...topics.values()].reduce((sum, { partitions }) => sum + partitions.length, 0)
      this.#limits.set(topics, openReplicasMax(heapBytes, count))
    }
    return this.#admitted.size < this.#limits.get(topics)!
  }

  #scheduleOpening(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    this.#options.deadlines.after(0, () => {
      this.#isScheduled = false
      this.#openWaitingReplicas()
    })
  }

  #openWaitingReplicas(): void {
    let opened = 0
    for (const [key, { open }] of this.#waiting) {
      if (!this.#hasRoom) return this.#logOfflineReplicas()
      if (opened++ === OPENINGS_PER_TURN) return this.#scheduleOpening()
      this.#waiting.delete(key)
      this.#admitted.add(key)
      open()
    }
  }

  #logOfflineReplicas(): void {
    const topics = [...new Set([...this.#waiting.values()].map(({ topic }) => topic))].slice(
      0,
      LOGGED_TOPICS_MAX,
    )
    this.#options.logger.error(
      { open: this.#admitted.size, offline: this.#waiting.size, topics },
      "replicas stay offline, because the shard's heap has no room for them: raise shard.heap.max.bytes or shards, or delete or reassign partitions",
    )
  }
}

function isAlwaysAdmitted({ topic }: LogIdentity): boolean {
  return isInternalTopic(topic) || topic === SCHEMAS_TOPIC
}

function keyOf({ topicId, partition }: LogIdentity): string {
  return `${topicId} ${partition}`
}
