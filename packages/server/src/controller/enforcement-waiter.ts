/**
 * Waits until the nodes enforce a change of users or ACLs. A grant waits for the live brokers. A revocation waits for every
 * node that may serve a client: a broker that is paused or cut off is fenced, but keeps serving with what it has.
 *
 * Owns: the offset of the last revocation, and what each broker has reported. Must not know: what was changed.
 * Invariant: a node that is not waited for has ended or is shutting down. It serves nobody again before it has caught up.
 */
import { type Endpoint, type Env, NO_OFFSET, type NodeId, type Offset } from '@millrace/base'
import type { MetadataQuorum } from '@millrace/metadata-log'
import type { RequestOf } from '@millrace/protocol'
import { isProcessGone } from './process-gone.ts'

interface EnforcementWaiterOptions {
  readonly env: Pick<Env, 'clock' | 'timers' | 'net'>
  readonly quorum: Pick<MetadataQuorum, 'image' | 'isActive' | 'voters' | 'whenApplied'>
  readonly sessionTimeoutMs: number
  readonly propagationTimeoutMs: number
}

/** How often a wait looks at heartbeats and at fencing. A node that applies the change ends its wait at once. */
const POLL_MS = 100
/** Tools such as `cluster apply` compare first, and send no request for a change that is stored. */
const NO_PROOF =
  'A repeated command may find nothing to change, and then succeeds without waiting for the node.'

export class EnforcementWaiter {
  /** No revocation has a higher offset. */
  revokedOffset = NO_OFFSET
  readonly #options: EnforcementWaiterOptions
  readonly #enforcedOffsets = new Map<NodeId, Offset>()

  constructor(options: EnforcementWaiterOptions) {
    this.#options = options
  }

  onHeartbeat({ brokerId, enforcedOffset }: RequestOf<'BrokerHeartbeat'>): void {
    this.#enforcedOffsets.set(brokerId, enforcedOffset)
  }

  /** Call once the change is committed. @returns the error message for the client; null if the change is enforced */
  async wait(isRevocation: boolean): Promise<string | null> {
    const { quorum } = this.#options
    const { brokers, position } = quorum.image
    const all = new Set([...brokers.keys(), ...quorum.voters.voters.map(({ id }) => id)])
    const nodes = [...all].filter((id) => isRevocation || this.#isLiveBroker(id))
    // A request that repeats a revocation, or matches nothing, need not wait for a node that had it before it left.
    const offset = isRevocation ? Math.min(this.revokedOffset, position.lastOffset) : position.lastOffset
    const results = await Promise.all(
      nodes.map((id) => this.#waitForNode(id, offset as Offset, isRevocation)),
    )
    const late = nodes.filter((_, at) => !results[at]!)
    if (late.length === 0) return null
    const text = `The change is stored, but node ${late.join(', ')} may not enforce it yet`
    if (!quorum.isActive || late.some((id) => this.#isLiveBroker(id)))
      return `${text}. Wait until it has caught up with the controller. ${NO_PROOF}`
    return `${text}, because it is out of contact with the controller. Reconnect it, or make sure that it has stopped. If it is gone for good, remove it: millrace broker decommission, or millrace quorum remove-voter. ${NO_PROOF}`
  }

  async #waitForNode(id: NodeId, offset: Offset, isRevocation: boolean): Promise<boolean> {
    const { env, quorum, sessionTimeoutMs, propagationTimeoutMs } = this.#options
    const startMs = env.clock.monoMs()
    let isProbed = false
    while (quorum.isActive) {
      if (await quorum.whenApplied(offset, [id], POLL_MS)) return true
      if ((this.#enforcedOffsets.get(id) ?? NO_OFFSET) >= offset) return true
      const isLive = this.#isLiveBroker(id)
      if (!isLive && !isProbed) {
        isProbed = true
        if (!isRevocation || (await this.#hasEnded(id))) return true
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
