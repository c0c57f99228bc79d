/**
 * A whole cluster in this process, for tests and for trying things out: controllers and brokers as they run in
 * production, with ports and data folders of their own, on one thread.
 *
 * Owns: the nodes, and their folder unless the caller supplied it. Invariant: a node keeps its address and its data
 * over restarts.
 */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import {
  bootstrapOf,
  formatEndpoint,
  listenersAtPlace,
  type ListeningRole,
  type Logger,
  type Net,
  nodeSettings,
  planRoles,
  randomUuid,
} from '@millrace/base'
import { nodeEnv, silentLog } from '@millrace/base/node'
import { claimPort } from '@millrace/net'
import type { ProcessRole } from './config/node-roles.ts'
import { loadSettings, TEST_SETTINGS } from './embedded-server.ts'
import type { RunningNode } from './node/node.ts'
import { startConfigured } from './server.ts'

export interface ClusterOptions {
  /** Number of controllers; 3 by default. Their ids are 101, 102, … */
  readonly controllers?: number
  /** Number of brokers; 3 by default. Their ids are 1, 2, … */
  readonly brokers?: number
  /** Parent of the nodes' data folders; it is kept after closing. Default: a temporary folder. */
  readonly data?: string
  /** Settings for every node, with the keys of docs/config.md. */
  readonly settings?: Readonly<Record<string, string | number | boolean>>
  /** Silent when left out. */
  readonly log?: Logger
}

export interface ClusterNode {
  readonly id: number
  readonly role: ProcessRole
  /** `host:port`, the same over restarts. */
  readonly listen: string
  /** Data folder. */
  readonly data: string
  /** Null while the node is stopped. */
  readonly server: RunningNode | null
}

export interface RunningCluster extends AsyncDisposable {
  /** Addresses of all brokers, comma-separated. */
  readonly bootstrap: string
  /** Controllers first. */
  readonly nodes: readonly ClusterNode[]
  /** Stops a node as SIGTERM does; harmless when it does not run. */
  stop(id: number): Promise<void>
  /** Starts a node on its data, after stopping it if it runs. */
  restart(id: number): Promise<void>
  close(): Promise<void>
}

const HOST = '127.0.0.1'
/** File in the cluster's folder that stores the cluster id and the addresses. */
const CLUSTER_FILE = 'cluster.json'

/**
 * Starts a cluster; resolves when every broker serves.
 *
 * For tests, prefer `startCluster` of `@millrace/testkit`: it can also kill nodes, cut them off and wait for records.
 * Its options and defaults differ.
 *
 * @example
 * ```ts
 * await using cluster = await startCluster({ brokers: 3 })
 * const admin = new Admin({ bootstrap: cluster.bootstrap })
 * ```
 * @throws StartupError
 */
export async function startCluster(options: ClusterOptions = {}): Promise<RunningCluster> {
  const { controllers = 3, brokers = 3, data, settings = {}, log = silentLog } = options
  const folder = data === undefined ? mkdtempSync(join(tmpdir(), 'millrace-cluster-')) : resolve(data)
  const roles = planRoles({ brokers, controllers })
  const ids = roles.map(({ id }) => id)
  const { clusterId, addresses } = await remembered(folder, ids)
  const plan = roles.map((entry) => ({ ...entry, listen: addresses[entry.id]! }))
  const http = settings['http.listeners']
  const taken = new Set(Object.values(addresses).map((address) => Number(address.split(':').at(-1))))
  const nodes = plan.map((entry) => {
    const { id, role } = entry
    const place = ids.toSorted((a, b) => a - b).indexOf(id)
    const nodeData = join(folder, `${role}-${id}`)
    return new Node(entry, nodeData, log, {
      ...TEST_SETTINGS,
      ...settings,
      ...(typeof http === 'string' && { 'http.listeners': listenersAtPlace(http, place, taken) }),
      // Always set the role. In a cluster without controllers, a broker then refuses to start instead of running
      // standalone.
      'process.roles': role,
      ...nodeSettings(plan, id, settings),
      'cluster.id': clusterId,
      'log.dirs': nodeData,
    })
  })
  const cluster = new Cluster(nodes, data === undefined ? folder : null)
  try {
    await Promise.all(nodes.map((node) => node.start()))
    return cluster
  } catch (error) {
    await cluster.close().catch((failure: unknown) => {
      log.error({ error: failure }, 'a cluster that did not start could not be closed cleanly')
    })
    throw error
  }
}

class Node implements ClusterNode {
  readonly id: number
  readonly role: ProcessRole
  readonly listen: string
  readonly data: string
  readonly #log: Logger
  readonly #settings: NonNullable<ClusterOptions['settings']>
  #abort = new AbortController()
  #starting: Promise<RunningNode> | null = null
  #server: RunningNode | null = null

  constructor(
    { id, role, listen }: ListeningRole,
    data: string,
    log: Logger,
    settings: NonNullable<ClusterOptions['settings']>,
  ) {
    this.id = id
    this.role = role
    this.listen = listen
    this.data = data
    this.#log = log.child({ node: id })
    this.#settings = settings
  }

  get server(): RunningNode | null {
    return this.#server
  }

  /** Starts the node only once, even if called twice. */
  async start(): Promise<void> {
    this.#starting ??= this.#begin()
    this.#server = await this.#starting
  }

  /** Also aborts a start in progress. If it throws, the node has stopped but could not leave its folder clean. */
  async stop(): Promise<void> {
    const starting = this.#starting
    this.#abort.abort(new Error(`node ${this.id} was stopped while it was starting`))
    try {
      // A failed start is reported to the caller of `start`.
      await starting?.then(
        (server) => server.close(),
        () => {},
      )
    } finally {
      // A concurrent `restart` may have started the node again.
      if (this.#starting === starting) {
        this.#starting = null
        this.#server = null
      }
    }
  }

  async #begin(): Promise<RunningNode> {
    this.#abort = new AbortController()
    const { signal } = this.#abort
    return await startConfigured(await loadSettings({ settings: this.#settings }), this.#log, { signal })
  }
}

class Cluster implements RunningCluster {
  readonly nodes: readonly Node[]
  /** Temporary folder, removed when the cluster closes. */
  readonly #temporary: string | null
  #closing: Promise<void> | null = null

  constructor(nodes: readonly Node[], temporary: string | null) {
    this.nodes = nodes
    this.#temporary = temporary
  }

  get bootstrap(): string {
    return bootstrapOf(this.nodes)
  }

  stop(id: number): Promise<void> {
    return this.#node(id).stop()
  }

  async restart(id: number): Promise<void> {
    const node = this.#node(id)
    await node.stop()
    if (this.#closing !== null) throw new Error('the cluster is closed')
    await node.start()
  }

  close(): Promise<void> {
    return (this.#closing ??= this.#close())
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /**
   * Stops brokers first, because they need a controller to hand over their leaderships.
   * @throws the first error of a node that did not stop cleanly, once all have stopped
   */
  async #close(): Promise<void> {
    const outcomes: PromiseSettledResult<void>[] = []
    for (const role of ['broker', 'controller'] as const) {
      const nodes = this.nodes.filter((node) => node.role === role)
      outcomes.push(...(await Promise.allSettled(nodes.map((node) => node.stop()))))
    }
    if (this.#temporary !== null) rmSync(this.#temporary, { recursive: true, force: true })
    const failure = outcomes.find((outcome) => outcome.status === 'rejected')
    if (failure !== undefined) throw failure.reason
  }

  #node(id: number): Node {
    const found = this.nodes.find((node) => node.id === id)
    if (found === undefined) throw new Error(`there is no node ${id} in this cluster`)
    return found
  }
}

interface Remembered {
  readonly clusterId: string
  /** `host:port` by node id. */
  readonly addresses: Readonly<Record<string, string>>
}

/**
 * Reuses the cluster id and addresses stored in this folder, because the quorum remembers its voters' addresses.
 * Missing ones are chosen and stored for the next start.
 */
async function remembered(folder: string, ids: readonly number[]): Promise<Remembered> {
  const { net, entropy } = nodeEnv()
  const file = join(folder, CLUSTER_FILE)
  const known = existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as Remembered) : null
  const missing = ids.filter((id) => known?.addresses[id] === undefined)
  const ports = await freePorts(net, missing.length)
  const added = missing.map((id, i) => [id, formatEndpoint({ host: HOST, port: ports[i]! })])
  const cluster = {
    clusterId: known?.clusterId ?? randomUuid(entropy),
    addresses: { ...known?.addresses, ...Object.fromEntries(added) } as Remembered['addresses'],
  }
  mkdirSync(folder, { recursive: true })
  writeFileSync(file, `${JSON.stringify(cluster, null, 2)}\n`)
  return cluster
}

/** Holds all ports until the last is chosen, so that they differ. */
async function freePorts(net: Net, count: number): Promise<number[]> {
  const claims = await Promise.all(
    Array.from({ length: count }, () => claimPort(net, { host: HOST, port: 0 })),
  )
  for (const claim of claims) claim.release()
  return claims.map(({ port }) => port)
}
