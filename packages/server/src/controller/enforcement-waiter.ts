/**
 * Waits until the nodes enforce a change of users or ACLs. A grant waits for the live brokers. A revocation waits for every
 * node that may serve a client: a broker that is paused or cut off is fenced, but keeps serving with what it has. A
 * controller stops serving by itself when its lease ends.
 *
 * Owns: what each broker has reported. Must not know: what was changed.
 * Invariant: a node that is not waited for has ended, is shutting down or has no lease. It serves nobody again before it has caught up.
 */
import { type Endpoint, type Env, NO_OFFSET, type NodeId, type Offset } from '@millrace/base'
import { IMAGE_LEASE_MS, type MetadataQuorum } from '@millrace/metadata-log'
import type { RequestOf } from '@millrace/protocol'
import { isProcessGone } from './process-gone.ts'

export interface EnforcementWaiterOptions {
  readonly env: Pick<Env, 'clock' | 'timers' | 'net'>
  readonly quorum: Pick<MetadataQuorum, 'image' | 'isActive' | 'voters' | 'whenApplied'>
  readonly sessionTimeoutMs: number
  readonly propagationTimeoutMs: number
  /** `controller.quorum.fetch.timeout.ms` */
  readonly fetchTimeoutMs: number
}

/** How often a wait looks at heartbeats and at fencing. A node that applies the change ends its wait at once. */
const POLL_MS = 100
/** A replaced leader steps down within this many fetch timeouts. Until then, it renews the leases of the followers that it has left. */
const STEP_DOWN_FACTOR = 3

export class EnforcementWaiter {
  readonly #options: EnforcementWaiterOptions
  readonly #enforcedOffsets = new Map<NodeId, Offset>()
  readonly #onlyLeaderFromMs: number

  /** Create one for each epoch. */
  constructor(options: EnforcementWaiterOptions) {
    this.#options = options
    this.#onlyLeaderFromMs = options.env.clock.monoMs() + STEP_DOWN_FACTOR * options.fetchTimeoutMs
  }

  onHeartbeat({ brokerId, enforcedOffset }: RequestOf<'BrokerHeartbeat'>): void {
    this.#enforcedOffsets.set(brokerId, enforcedOffset)
  }

  /**
   * Call once the change is committed.
   * @param revokedOffset what even the nodes that are not live brokers must have; `NO_OFFSET` for nothing
   * @returns the error message for the client; null if the change is enforced
   */
  async wait(revokedOffset: Offset): Promise<string | null> {
    const { quorum } = this.#options
    const { brokers, position } = quorum.image
    const all = new Set([...brokers.keys(), ...quorum.voters.voters.map(({ id }) => id)])
    const nodes = [...all].filter((id) => revokedOffset !== NO_OFFSET || this.#isLiveBroker(id))
    const results = await Promise.all(
      nodes.map((id) => this.#waitForNode(id, position.lastOffset, revokedOffset)),
    )
    const late = nodes.filter((_, at) => !results[at]!)
    if (late.length === 0) return null
    const text = `The change is stored, but node ${late.join(', ')} may not enforce it yet`
    if (!quorum.isActive || late.some((id) => this.#isLiveBroker(id)))
      return `${text}. Wait until it has caught up with the controller.`
    return `${text}, because it is out of contact with the controller. Reconnect it, or make sure that it has stopped. If it is gone for good, remove it: millrace broker decommission.`
  }

  async #waitForNode(id: NodeId, lastOffset: Offset, revokedOffset: Offset): Promise<boolean> {
    const { env, quorum, sessionTimeoutMs, propagationTimeoutMs } = this.#options
    const startMs = env.clock.monoMs()
    const leaseEndMs = Math.max(startMs, this.#onlyLeaderFromMs) + IMAGE_LEASE_MS + POLL_MS
    let isProbed = false
    while (quorum.isActive) {
      const offset = this.#isLiveBroker(id) ? lastOffset : revokedOffset
      if (await quorum.whenApplied(offset, [id], POLL_MS)) return true
      if ((this.#enforcedOffsets.get(id) ?? NO_OFFSET) >= offset) return true
      const isLive = this.#isLiveBroker(id)
      if (!isLive && !isProbed) {
        isProbed = true
        if (revokedOffset === NO_OFFSET || (await this.#hasEnded(id))) return true
      } else if (!quorum.image.brokers.has(id)) {
        if (env.clock.monoMs() >= leaseEndMs) return true
      } else if (
        env.clock.monoMs() - startMs >=
        Math.max(sessionTimeoutMs, isLive ? propagationTimeoutMs : 0)
      )
        break
    }
    return false
  }

  #isLiveBroker(id: NodeId): boolean {
    return this.#options.quorum.image.brokers.get(id)?.fenced === false
  }

  async #hasEnded(id: NodeId): Promise<boolean> {
    const { env, quorum } = this.#options
    const broker = quorum.image.brokers.get(id)
    if (broker?.inControlledShutdown === true) return true
    const voter = quorum.voters.voters.find((each) => each.id === id)
    const endpoints: Endpoint[] = [broker?.endpoints[0], voter?.endpoint].filter((each) => each !== undefined)
    return (await Promise.all(endpoints.map((each) => isProcessGone(env, each)))).every(Boolean)
  }
}
