/**
 * A TCP proxy in front of one node: every peer and client reaches the node through it, so a test can cut single links,
 * in one direction or both, or make them slow, without root. A cut holds bytes and closes nothing, as a network that
 * drops packets does; when the link heals they arrive.
 *
 * The caller is identified by the client id of its first request: nodes use `quorum-ID` and `broker-ID`, and anything
 * else is a client.
 *
 * Followers and our clients also dial a shard's own port, at the broker's advertised host. To cover those ports, the broker
 * advertises a second loopback address, on which the proxy listens with the same port numbers.
 */
import { once } from 'node:events'
import { connect, createServer, type Server, type Socket } from 'node:net'
import { Lane, type Slowness } from './lane.ts'
import { listeningPorts } from './listening-ports.ts'

/** A native connection begins with so many bytes, which may arrive before the first request. */
const PREAMBLE_BYTES = 4
const HOST = '127.0.0.1'
const SECOND_HOST = '127.0.0.2'
const SHARD_PORTS_INTERVAL_MS = 250
/** The search blocks the thread that carries all proxied traffic, and takes longer with every socket on the machine. */
const SHARD_PORTS_TIME_SHARE = 0.05

export type Direction = 'to-node' | 'from-node'

/** The other end of a link: a node's id, or any client. */
export type Peer = number | 'client'

interface Passage {
  readonly downstream: Socket
  readonly upstream: Socket
  readonly toNode: Lane
  readonly fromNode: Lane
  /** Null until the first request has said it. */
  peer: Peer | null
}

export class NodeProxy implements AsyncDisposable {
  readonly port: number
  readonly #targetPort: number
  readonly #passages = new Set<Passage>()
  readonly #cuts = new Set<string>()
  readonly #slow = new Map<Peer, Slowness>()
  readonly #coversShards: boolean
  /** By address. */
  readonly #servers = new Map<string, Server>()
  #shardPortsTimer: NodeJS.Timeout | undefined

  private constructor(port: number, targetPort: number, coversShards: boolean) {
    this.port = port
    this.#targetPort = targetPort
    this.#coversShards = coversShards
  }

  static async open(port: number, targetPort: number, coversShards = false): Promise<NodeProxy> {
    const proxy = new NodeProxy(port, targetPort, coversShards)
    await proxy.accept()
    return proxy
  }

  get advertisedAddress(): string {
    return `${this.#coversShards ? SECOND_HOST : HOST}:${this.port}`
  }

  /** The node is up: connections are accepted again. */
  async accept(): Promise<void> {
    await this.#listen(HOST, this.port, this.#targetPort)
    if (this.#coversShards) await this.#listen(SECOND_HOST, this.port, this.#targetPort)
  }

  /** Covers each further port on which this process listens, until `refuse`. A shard gets a new port at each start. */
  followShards(pid: number): void {
    if (!this.#coversShards) return
    clearInterval(this.#shardPortsTimer)
    let nextMs = 0
    this.#shardPortsTimer = setInterval(() => {
      const startMs = performance.now()
      if (startMs < nextMs) return
      for (const port of listeningPorts(pid))
        if (port !== this.#targetPort) void this.#listen(SECOND_HOST, port, port)
      nextMs = startMs + (performance.now() - startMs) / SHARD_PORTS_TIME_SHARE
    }, SHARD_PORTS_INTERVAL_MS).unref()
  }

  /** The node is down: connections are refused, as its own port refuses them. */
  async refuse(): Promise<void> {
    clearInterval(this.#shardPortsTimer)
    const closed = Promise.all([...this.#servers.values()].map((server) => once(server.close(), 'close')))
    this.#servers.clear()
    for (const { downstream, upstream } of this.#passages) {
      reset(downstream)
      upstream.destroy()
    }
    await closed
  }

  /** Holds what passes between the node and `peer` in this direction, now and on connections to come. */
  cut(peer: Peer, direction: Direction): void {
    this.#cuts.add(linkKey(peer, direction))
    this.#apply()
  }

  /** In both directions. */
  slow(peer: Peer, slowness: Slowness): void {
    this.#slow.set(peer, slowness)
    this.#apply()
  }

  heal(): void {
    this.#cuts.clear()
    this.#slow.clear()
    this.#apply()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.refuse()
  }

  async #listen(host: string, port: number, targetPort: number): Promise<void> {
    if (this.#servers.has(`${host}:${port}`)) return
    const server = createServer((socket) => this.#pass(socket, targetPort)).listen(port, host)
    this.#servers.set(`${host}:${port}`, server)
    await once(server, 'listening')
  }

  #pass(downstream: Socket, targetPort: number): void {
    const upstream = connect(targetPort, HOST)
    const [toNode, fromNode] = [new Lane(downstream, upstream), new Lane(upstream, downstream)]
    const passage: Passage = { downstream, upstream, toNode, fromNode, peer: null }
    this.#passages.add(passage)
    for (const socket of [downstream, upstream]) {
      socket.setNoDelay(true)
      // A reset of one side is shown to the other by its close.
      socket.on('error', () => this.#drop(passage))
      socket.on('close', () => this.#drop(passage))
    }
    this.#introduce(passage)
    upstream.on('data', (bytes: Buffer) => fromNode.pass(bytes))
  }

  /** Holds all bytes back until the caller is identified. */
  #introduce(passage: Passage): void {
    let introduction = Buffer.alloc(0)
    passage.downstream.on('data', (bytes: Buffer) => {
      if (passage.peer !== null) return passage.toNode.pass(bytes)
      introduction = Buffer.concat([introduction, bytes])
      if (introduction.length <= PREAMBLE_BYTES) return
      const id = /(?:quorum|broker)-(\d+)/.exec(introduction.toString('latin1'))
      passage.peer = id === null ? 'client' : Number(id[1])
      this.#applyTo(passage)
      passage.toNode.pass(introduction)
    })
  }

  #apply(): void {
    for (const passage of this.#passages) this.#applyTo(passage)
  }

  #applyTo({ peer, toNode, fromNode }: Passage): void {
    if (peer === null) return
    const slowness = this.#slow.get(peer) ?? null
    toNode.become(this.#cuts.has(linkKey(peer, 'to-node')), slowness)
    fromNode.become(this.#cuts.has(linkKey(peer, 'from-node')), slowness)
  }

  #drop(passage: Passage): void {
    if (!this.#passages.delete(passage)) return
    passage.toNode.close()
    passage.fromNode.close()
    passage.downstream.destroy()
    passage.upstream.destroy()
  }
}

/** A socket that is shutting down can't be reset: libuv refuses, and its handle would stay open for ever. */
function reset(socket: Socket): void {
  if (socket.writableEnded) socket.destroy()
  else socket.resetAndDestroy()
}

function linkKey(peer: Peer, direction: Direction): string {
  return `${peer} ${direction}`
}
