/**
 * What clients have sent to share groups, and what they were told. All times are the simulator's own. A request took effect
 * between its `sentMs` and its `receivedMs`, which is Infinity while the outcome is unknown.
 */
import { getOrInsert } from '@millrace/base'
import { AcknowledgeType } from '@millrace/protocol'
import type { Incarnation } from '@millrace/sim'

interface Span {
  readonly sentMs: number
  receivedMs: number
}

/** One share session, from the request that opens it. */
export interface Session {
  readonly group: string
  readonly memberId: string
  /** The broker's machine. */
  readonly broker: string
  /** The client's process. */
  readonly process: Incarnation
  readonly openedMs: number
  /** The session certainly existed until then, because a request that was sent at that time succeeded. */
  aliveMs: number
  /** The epoch of the last successful request. */
  epoch: number
}

/** A ShareFetch that may acquire records of a partition. */
export interface Fetch extends Span {
  readonly session: Session
}

export interface Delivery {
  readonly fetch: Fetch
  readonly offset: number
  readonly deliveryCount: number
  /** Null if the response has no record at this offset. */
  readonly value: string | null
  readonly lockMs: number
}

/** All that one request acknowledges in one partition. */
export interface Acknowledgement extends Span {
  readonly session: Session
  /** `AcknowledgeType` by offset. */
  readonly types: ReadonlyMap<number, number>
  /** The partition's error code; null without a response for it. */
  errorCode: number | null
}

/** A change of the start offset by an operator. A rejected one is removed from the history. */
export interface Reset extends Span {
  /** −1 if the offsets are deleted. */
  readonly startOffset: number
}

export interface Description extends Span {
  readonly startOffset: number
}

export class SharePartitionHistory {
  readonly group: string
  readonly topic: string
  readonly partition: number
  readonly fetches: Fetch[] = []
  /** In the order of their arrival. */
  readonly deliveries: Delivery[] = []
  /** In the order in which they were sent. */
  readonly acknowledgements: Acknowledgement[] = []
  /** When a session forgot the partition, which may release its records. */
  readonly forgettings: { readonly session: Session; readonly sentMs: number }[] = []
  readonly resets = new Set<Reset>()
  /** In the order of their arrival. */
  readonly descriptions: Description[] = []
  /** When a leader loaded the state. It then has no locks. Clients can't see this. */
  readonly loads: { readonly broker: string; readonly atMs: number }[] = []
  /** The most offsets in one delivered batch. */
  batchOffsetsMax = 1

  constructor(group: string, topic: string, partition: number) {
    this.group = group
    this.topic = topic
    this.partition = partition
  }

  get name(): string {
    return `${this.group} on ${this.topic}-${this.partition}`
  }

  /** Each fetch whose response was lost may have been one more delivery. */
  mayHaveFailedRecord(deliveryLimit: number): boolean {
    const lost = this.fetches.filter(({ receivedMs }) => receivedMs === Infinity).length
    return (
      lost >= deliveryLimit ||
      this.deliveries.some(({ deliveryCount }) => deliveryCount + lost >= deliveryLimit) ||
      this.acknowledgements.some(({ types }) =>
        types.values().some((type) => type === AcknowledgeType.REJECT),
      )
    )
  }
}

export class ShareHistory {
  readonly sessions: Session[] = []
  readonly #partitions = new Map<string, SharePartitionHistory>()
  readonly #deletedBefore = new Map<string, number>()

  get partitions(): SharePartitionHistory[] {
    return [...this.#partitions.values()]
  }

  get counts(): Record<string, number> {
    const sum = (count: (history: SharePartitionHistory) => number): number =>
      this.partitions.reduce((total, history) => total + count(history), 0)
    return {
      'share sessions': this.sessions.length,
      deliveries: sum(({ deliveries }) => deliveries.length),
      redeliveries: sum(({ deliveries }) => deliveries.filter((each) => each.deliveryCount > 1).length),
      'confirmed acknowledgements': sum(
        ({ acknowledgements }) => acknowledgements.filter(({ errorCode }) => errorCode === 0).length,
      ),
      'offset resets': sum(({ resets }) => resets.size),
      'share-partition loads': sum(({ loads }) => loads.length),
    }
  }

  of(group: string, topic: string, partition: number): SharePartitionHistory {
    const key = `${group}/${topic}/${partition}`
    return getOrInsert(this.#partitions, key, () => new SharePartitionHistory(group, topic, partition))
  }

  /** Somebody has asked to delete the records below this offset. */
  deletedBefore(topic: string, partition: number): number {
    return this.#deletedBefore.get(`${topic}/${partition}`) ?? 0
  }

  onDeleteRecords(topic: string, partition: number, before: number): void {
    this.#deletedBefore.set(`${topic}/${partition}`, Math.max(before, this.deletedBefore(topic, partition)))
  }
}
