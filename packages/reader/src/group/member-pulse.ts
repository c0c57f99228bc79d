/** Heartbeats that don't depend on the application's event loop: another thread sends them while this one is busy. */
import type { Endpoint, Pulse } from '@millrace/base'
import type { Cluster } from '@millrace/client'
import type { MemberIdentity } from '@millrace/member'
import { encodeKafkaRequest } from '@millrace/protocol'
import type { CoordinatorLink } from './coordinator-link.ts'
import type { ResolvedGroupOptions } from './group-options.ts'

/** Version 0 works with every broker since Kafka 0.9. Version 3 is the first with an instance id for static members. */
const HEARTBEAT_VERSION = { dynamic: 0, static: 3 }

export class MemberPulse {
  readonly #cluster: Cluster
  readonly #link: CoordinatorLink
  readonly #options: ResolvedGroupOptions
  readonly #pulse: Pulse | null
  #endpoint: Endpoint | null = null
  #memberId = ''
  #generationId = -1

  constructor(cluster: Cluster, link: CoordinatorLink, options: ResolvedGroupOptions) {
    this.#cluster = cluster
    this.#link = link
    this.#options = options
    this.#pulse = cluster.env.pulse?.() ?? null
  }

  /** Call it when this thread has sent a heartbeat or has joined. Passes a new identity on to the heartbeat thread. */
  onAlive({ memberId, generationId, groupInstanceId }: MemberIdentity): void {
    if (this.#pulse === null) return
    this.#pulse.beat()
    const { endpoint } = this.#link
    const isKnown =
      endpoint === this.#endpoint && memberId === this.#memberId && generationId === this.#generationId
    if (isKnown || endpoint === null) return
    this.#endpoint = endpoint
    this.#memberId = memberId
    this.#generationId = generationId
    const { group: groupId, heartbeatIntervalMs, maxPollIntervalMs } = this.#options
    const { clientId } = this.#cluster.options
    const version = groupInstanceId === null ? HEARTBEAT_VERSION.dynamic : HEARTBEAT_VERSION.static
    const body = { groupId, generationId, memberId, groupInstanceId }
    const frame = Buffer.concat(
      encodeKafkaRequest('Heartbeat', version, { correlationId: 1, clientId }, body),
    )
    // Send as often as the main thread does. Once the member's main connection closes, a coordinator waits little more
    // than one interval for the next heartbeat.
    const intervalMs = heartbeatIntervalMs
    this.#pulse.begin({ endpoint, frame, intervalMs, lastsMs: maxPollIntervalMs })
  }

  /** Stops the other thread's heartbeats until the next `onAlive`. */
  end(): void {
    this.#endpoint = null
    this.#pulse?.end()
  }
}
