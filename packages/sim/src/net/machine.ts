/** One machine on the simulated network: its listeners, connections and power state. Its name is its address. */
import type { Endpoint, ListenHandlers, Rng } from '@millrace/base'
import type { Incarnation } from '../kernel/incarnation.ts'
import type { SimConn } from './sim-conn.ts'

export interface Listener {
  readonly owner: Incarnation
  readonly bound: Endpoint
  readonly handlers: ListenHandlers
  readonly reusePort: boolean
  /** If true, listening fails when the port is in use, even with `reusePort`. Later listeners may still share the port. */
  readonly isFirst: boolean
  readonly loopbackOnly: boolean
  closed: boolean
}

const LOOPBACK = new Set(['127.0.0.1', 'localhost', '::1'])
const WILDCARD_HOSTS = new Set(['0.0.0.0', '::', ''])

/** Linux's default range of ephemeral ports is 32768–60999. */
const EPHEMERAL_PORT_MIN = 32_768
const EPHEMERAL_PORTS = 28_232

export class Machine {
  readonly name: string
  readonly rng: Rng
  readonly conns = new Set<SimConn>()
  /** Whether a firewall drops other machines' attempts to connect to ephemeral ports. */
  hasFirewall = false
  readonly #listeners = new Map<number, Listener[]>()
  #isUp = true
  #nextPort = 0
  #powerUpListeners = new Set<() => void>()

  constructor(name: string, rng: Rng) {
    this.name = name
    this.rng = rng
  }

  get isUp(): boolean {
    return this.#isUp
  }

  losePower(): void {
    this.#isUp = false
    this.#listeners.clear()
    for (const conn of this.conns) conn.onPowerCut()
    this.conns.clear()
  }

  powerUp(): void {
    if (this.#isUp) return
    this.#isUp = true
    const waiting = this.#powerUpListeners
    this.#powerUpListeners = new Set()
    for (const callback of waiting) callback()
  }

  whenUp(callback: () => void): void {
    this.#powerUpListeners.add(callback)
  }

  /** Closes the listeners and connections of a dead process, as the kernel does. */
  onProcessDeath(owner: Incarnation): void {
    for (const [port, listeners] of this.#listeners) {
      const kept = listeners.filter((listener) => listener.owner !== owner)
      if (kept.length === 0) this.#listeners.delete(port)
      else this.#listeners.set(port, kept)
    }
    for (const conn of this.conns) {
      if (conn.owner === owner) conn.onProcessDeath()
    }
  }

  /** @returns the errno name if it can't listen, else null */
  listen(listener: Listener): string | null {
    const code = this.checkBind(listener)
    const { port } = listener.bound
    if (code === null) this.#listeners.set(port, [...(this.#listeners.get(port) ?? []), listener])
    return code
  }

  /** Checks whether `listen` would succeed, without listening. */
  checkBind({ bound, reusePort, isFirst }: Listener): string | null {
    const { host, port } = bound
    if (host !== this.name && !LOOPBACK.has(host) && !WILDCARD_HOSTS.has(host)) return 'EADDRNOTAVAIL'
    const others = this.#listeners.get(port) ?? []
    const mayJoin = reusePort && !isFirst && others.every((other) => other.reusePort)
    return others.length > 0 && !mayJoin ? 'EADDRINUSE' : null
  }

  unlisten(listener: Listener): void {
    listener.closed = true
    const { port } = listener.bound
    const kept = (this.#listeners.get(port) ?? []).filter((other) => other !== listener)
    if (kept.length === 0) this.#listeners.delete(port)
    else this.#listeners.set(port, kept)
  }

  blocks(port: number): boolean {
    return this.hasFirewall && port >= EPHEMERAL_PORT_MIN
  }

  /** The listener that accepts a connection to `port`; a random one if there are several. */
  listenerFor(port: number, isLocal: boolean): Listener | null {
    const listeners = this.#listeners.get(port)?.filter(({ loopbackOnly }) => isLocal || !loopbackOnly)
    if (listeners === undefined || listeners.length === 0) return null
    return listeners.length === 1 ? listeners[0]! : listeners[this.rng.below(listeners.length)]!
  }

  nextEphemeralPort(): number {
    let port: number
    do {
      port = EPHEMERAL_PORT_MIN + this.#nextPort
      this.#nextPort = (this.#nextPort + 1) % EPHEMERAL_PORTS
    } while (this.#listeners.has(port))
    return port
  }
}

/** Resolves `host` as seen from the machine `own`. A loopback or wildcard address means `own` itself. */
export function resolveHost(host: string, own: string): string {
  return LOOPBACK.has(host) || WILDCARD_HOSTS.has(host) ? own : host
}

export function isLoopback(host: string): boolean {
  return LOOPBACK.has(host)
}
