/** Reserves a broker's ports, has the shards listen on them, and tells each shard the other shards' ports. */
import { NetError } from '@millrace/base'
import type { Endpoint, Env } from '@millrace/base'
import { claimPort, SECURITY_PROTOCOLS } from '@millrace/net'
import type { ClaimedPort } from '@millrace/net'
import type { BrokerConfig, ListenerConfig } from '../config.ts'
import type { RegisteredListener } from '../lifecycle/broker-lifecycle.ts'
import { throwIfShardDied, type ShardSlot } from './shard-slot.ts'

/** Error codes of platforms that can't share a port among listeners. */
const NO_REUSE_PORT_CODES: ReadonlySet<string> = new Set(['ENOTSUP', 'EINVAL'])

export class BrokerPorts {
  readonly #net: Env['net']
  readonly #config: BrokerConfig
  readonly #slots: readonly ShardSlot[]
  #endpoint: Endpoint
  /** One port per entry of `clientListeners`. */
  #clientPorts: readonly number[] = []
  /** Ports that are held until the shards listen on them. */
  #claims: ClaimedPort[] = []
  /** Whether all shards listen on the broker's port. */
  #sharesPort = false
  /** Pending while a shard binds the broker's port as the first, which fails if another shard binds it meanwhile. */
  #firstListen: Promise<unknown> | null = null

  constructor(net: Env['net'], config: BrokerConfig, slots: readonly ShardSlot[]) {
    this.#net = net
    this.#config = config
    this.#slots = slots
    this.#endpoint = config.listener
  }

  /** The address of the first listener, which other nodes use. */
  get endpoint(): Endpoint {
    return this.#endpoint
  }

  /** Holds the ports until `releaseClaims`. @returns the listeners to register. @throws NetError */
  async claim(): Promise<RegisteredListener[]> {
    const { listener, clientListeners } = this.#config
    for (const each of [listener, ...clientListeners]) this.#claims.push(await claimPort(this.#net, each))
    const [port, ...clientPorts] = this.#claims.map((claim) => claim.port) as [number, ...number[]]
    this.#endpoint = { host: listener.host, port }
    this.#clientPorts = clientPorts
    return [
      toAdvertisedListener(listener, port),
      ...clientListeners.map((other, at) => toAdvertisedListener(other, clientPorts[at]!)),
    ]
  }

  releaseClaims(): void {
    for (const claim of this.#claims.splice(0)) claim.release()
  }

  async listen(): Promise<void> {
    const [first, ...others] = this.#slots as [ShardSlot, ...ShardSlot[]]
    const isSingleShard = this.#config.shards <= 1
    this.#sharesPort = !isSingleShard
    try {
      await this.listenOnShard(first)
    } catch (error) {
      if (isSingleShard || !(error instanceof NetError) || !NO_REUSE_PORT_CODES.has(error.code)) throw error
      this.#sharesPort = false
      await this.listenOnShard(first)
    }
    await Promise.all(others.map((slot) => this.listenOnShard(slot)))
    await this.announce()
  }

  async listenOnShard(slot: ShardSlot): Promise<void> {
    while (this.#firstListen !== null) await this.#firstListen
    const isFirst = this.#slots.every(({ isServing }) => !isServing)
    const listening = this.#listen(slot, isFirst)
    if (isFirst) this.#firstListen = Promise.allSettled([listening]).then(() => (this.#firstListen = null))
    await listening
  }

  async #listen(slot: ShardSlot, isFirst: boolean): Promise<void> {
    const { host, port } = this.#endpoint
    const brokerPort = slot.index === 0 || this.#sharesPort ? port : null
    const clientPorts = this.#clientPorts
    const ownPort = this.#config.shards > 1
    const reusePort = this.#sharesPort
    // The shard's first connection may ask for Metadata, which names the ports.
    void this.#announceTo([slot])
    const ports = await throwIfShardDied(
      slot.callQueued((shard) => shard.listen({ brokerPort, clientPorts, ownPort, reusePort, isFirst })),
    )
    slot.ownPort = ports.ownPort ?? 0
    slot.isServing = true
    if (ports.brokerPort !== null) this.#endpoint = { host, port: ports.brokerPort }
  }

  announce(): Promise<void> {
    return this.#announceTo(this.#slots)
  }

  async #announceTo(recipients: readonly ShardSlot[]): Promise<void> {
    const shardPorts = this.#slots.length > 1 ? this.#slots.map(({ ownPort }) => ownPort) : []
    const ports = { brokerPort: this.#endpoint.port, clientPorts: this.#clientPorts, shardPorts }
    await Promise.all(recipients.map((slot) => slot.callQueued((shard) => shard.announce(ports))))
  }
}

function toAdvertisedListener(listener: ListenerConfig, port: number): RegisteredListener {
  return {
    name: listener.name,
    host: listener.advertisedHost ?? listener.reachableHost,
    port: listener.advertisedPort ?? port,
    securityProtocol: SECURITY_PROTOCOLS.indexOf(listener.security?.protocol ?? 'PLAINTEXT'),
  }
}
