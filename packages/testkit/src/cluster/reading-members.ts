/**
 * Tracks which clients have begun to read which partitions. Brokers know a partition's owner, but not whether that
 * member has found its start offset yet. A member that starts at the end would miss a record that is sent before then.
 *
 * Owns: its notes on the requests to one cluster in this process. Must not know: the members of a group.
 */
import { formatEndpoint, type TopicPartition } from '@millrace/client'
import { requestChannel, type ServedRequest } from '@millrace/net'

export interface ReadPartition extends TopicPartition {
  /** New clients name topics by their ids. */
  readonly topicId: string
}

export class ReadingMembers {
  readonly #addresses: ReadonlySet<string>
  #count = 0
  /** By group: the value of `#count` at its last SyncGroup request. */
  readonly #synced = new Map<string, number>()
  /** By client and partition: the value of `#count` at its last Fetch request. */
  readonly #fetched = new Map<string, number>()

  /** @param bootstrap the addresses of all brokers */
  constructor(bootstrap: string) {
    this.#addresses = new Set(bootstrap.split(','))
    requestChannel.subscribe(this.#onRequest)
  }

  /** Whether this client has fetched from the partition since the group's last rebalance. */
  hasBegun(group: string, clientId: string, { topic, topicId, partition }: ReadPartition): boolean {
    const syncedAt = this.#synced.get(group) ?? 0
    return [topic, topicId].some(
      (name) => (this.#fetched.get(keyOf(clientId, name, partition)) ?? -1) > syncedAt,
    )
  }

  close(): void {
    requestChannel.unsubscribe(this.#onRequest)
  }

  readonly #onRequest = (message: unknown): void => {
    const { request, requester } = message as ServedRequest
    if (!this.#addresses.has(formatEndpoint(requester.local))) return
    this.#count += 1
    if (request.api === 'SyncGroup') this.#synced.set(request.body.groupId, this.#count)
    if (request.api !== 'Fetch') return
    for (const { topic, topicId, partitions } of request.body.topics) {
      for (const { partition } of partitions)
        this.#fetched.set(keyOf(requester.clientId ?? '', topic || topicId, partition), this.#count)
    }
  }
}

function keyOf(clientId: string, topic: string, partition: number): string {
  return `${clientId} ${topic}-${partition}`
}
