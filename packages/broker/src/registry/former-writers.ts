/**
 * The brokers that led `_schemas` a moment ago. Such a broker answers reads from its own log until it hears of its
 * successor, or its `LeaderLease` ends. It would deny a schema that the successor has acknowledged meanwhile.
 *
 * A fenced broker has no lease, and a commit waits for a broker in the ISR. That leaves a broker that was reassigned or
 * is shutting down, and the successor waits for its lease.
 */
import { type Clock, NO_NODE, type NodeId } from '@millrace/base'
import { type MetadataImage, SCHEMAS_TOPIC } from '@millrace/metadata'

export class FormerWriters {
  readonly #clock: Clock
  readonly #sessionTimeoutMs: number
  readonly #leaseEndsMs = new Map<NodeId, number>()

  constructor(clock: Clock, sessionTimeoutMs: number) {
    this.#clock = clock
    this.#sessionTimeoutMs = sessionTimeoutMs
  }

  onImage(before: MetadataImage, after: MetadataImage): void {
    const leader = before.partition(SCHEMAS_TOPIC, 0)?.leader ?? NO_NODE
    const partition = after.partition(SCHEMAS_TOPIC, 0)
    if (partition === undefined) return this.#leaseEndsMs.clear()
    if (leader !== partition.leader)
      this.#leaseEndsMs.set(leader, this.#clock.monoMs() + this.#sessionTimeoutMs)
    for (const id of this.#leaseEndsMs.keys())
      if (after.brokers.get(id)?.fenced !== false) this.#leaseEndsMs.delete(id)
  }

  /** Whether a commit by these replicas could pass unseen by a broker that still acts as the leader. */
  mayMiss(isr: readonly NodeId[]): boolean {
    return [...this.#leaseEndsMs].some(([id, endMs]) => this.#clock.monoMs() < endMs && !isr.includes(id))
  }
}
