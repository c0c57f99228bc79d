/**
 * Waits until every live broker has applied a change, so that the client sees it on any broker.
 *
 * Owns: the pending waits for each broker.
 * Must not know: what was changed.
 * Invariant: a wait ends when its brokers have applied the change or are fenced, and at the latest at its timeout. The
 * change is committed by then, so a lagging broker will see it later.
 */
import { getOrInsert, type NodeId, type Offset } from '@millrace/base'
import type { BrokersImage } from '@millrace/metadata'
import type { MetadataQuorum } from '@millrace/metadata-log'

export class PropagationWaiter {
  readonly #quorum: Pick<MetadataQuorum, 'whenApplied'>
  readonly #self: NodeId
  readonly #waiters = new Map<NodeId, Set<() => void>>()

  constructor(quorum: Pick<MetadataQuorum, 'whenApplied'>, self: NodeId) {
    this.#quorum = quorum
    this.#self = self
  }

  /** Resolves when each live broker has applied the log up to `offset`, was released, or has timed out. */
  async whenApplied(offset: Offset, brokers: BrokersImage, timeoutMs: number): Promise<void> {
    // This process applies records as it commits them, so its own broker needs no wait.
    const live = [...brokers.values()].filter(({ id, fenced }) => !fenced && id !== this.#self)
    await Promise.all(live.map(({ id }) => this.#waitForBroker(offset, id, timeoutMs)))
  }

  /** Ends all waits for a broker, such as one that was fenced or hangs. */
  release(broker: NodeId): void {
    for (const end of [...(this.#waiters.get(broker) ?? [])]) end()
  }

  releaseAll(): void {
    for (const broker of [...this.#waiters.keys()]) this.release(broker)
  }

  #waitForBroker(offset: Offset, broker: NodeId, timeoutMs: number): Promise<void> {
    return new Promise((resolve, reject) => {
      const end = (): void => {
        const waiters = this.#waiters.get(broker)
        waiters?.delete(end)
        if (waiters?.size === 0) this.#waiters.delete(broker)
        resolve()
      }
      getOrInsert(this.#waiters, broker, () => new Set()).add(end)
      this.#quorum.whenApplied(offset, [broker], timeoutMs).then(end, reject)
    })
  }
}
