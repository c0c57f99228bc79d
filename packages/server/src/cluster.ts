/**
 * A whole cluster in this process, for tests and for trying things out: controllers and brokers as they run in
 * production, with ports and data directories of their own, on one thread.
 *
 * Owns: the nodes, and their directory unless the caller supplied it. Invariant: a node keeps its address and its data
 * over restarts. Like embedded-server.ts, it imports the server's code only at the first start.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import {
  anyObject,
  anything,
  applyDefaults,
  flag,
  formatBootstrapServers,
  httpSettingsForNode,
  int,
  INT_MAX,
  type ListeningRole,
  type Logger,
  nodeSettings,
  type OptionTable,
  planRoles,
  text,
} from '@millrace/base'
import { silentLog } from '@millrace/base/node'
import { REMOVE_TREE } from '@millrace/base/node/platform'
import type { ClusterAddresses } from './cluster-addresses.ts'
import type { ProcessRole } from './config/node-roles.ts'
import { checkStartOptions, loadSettings, TEST_SETTINGS } from './embedded-server.ts'
import type { RunningNode } from './node/node.ts'
import { AddressInUseError } from './startup/startup-error.ts'

/** The size and settings of a cluster to start. */
export interface ClusterOptions {
  /** Number of controllers; 3 by default. Their ids are 101, 102, … */
  readonly controllers?: number
  /** Number of brokers; 3 by default. Their ids are 1, 2, … */
  readonly brokers?: number
  /** Parent of the nodes' data directories; it is kept after closing. Default: a temporary directory. */
  readonly data?: string
  /** Settings for every node, with the keys of docs/reference/config.md. */
  readonly settings?: Readonly<Record<string, string | number | boolean>>
  /** Each broker serves the schema registry over HTTP, on a free port that it keeps over restarts. Default false. */
  readonly schemaRegistry?: boolean
  /** Settings of single nodes, by id. They override `settings`. @unpublished */
  readonly settingsByNode?: ReadonlyMap<number, Readonly<Record<string, string>>>
  /** Receives the log lines. By default nothing is logged. */
  readonly log?: Logger
}

const CLUSTER_OPTIONS = {
  controllers: int(0, INT_MAX, 3),
  brokers: int(0, INT_MAX, 3),
  data: text(),
  settings: anyObject(),
  schemaRegistry: flag(),
  settingsByNode: anyObject(),
  log: anything(),
} satisfies OptionTable<ClusterOptions>

/** A broker or controller of a `RunningCluster`. */
export interface ClusterNode {
  readonly id: number
  readonly role: ProcessRole
  /** The node's address as `host:port`. It stays the same across restarts. */
  readonly listen: string
  /** The node's data directory. */
  readonly data: string
  /** Null while the node is stopped. */
  readonly server: RunningNode | null
}

/** The cluster that `startCluster` runs in this process. */
export interface RunningCluster extends AsyncDisposable {
  /** Addresses of all brokers, comma-separated. */
  readonly bootstrap: string
  /** The schema registry's URL on broker 1. Reading it throws without the option `schemaRegistry`. */
  readonly schemaRegistryUrl: string
  /** All nodes, controllers first. */
  readonly nodes: readonly ClusterNode[]
  /** Stops a node gracefully, as SIGTERM does. Does nothing if it is not running. */
  stop(id: number): Promise<void>
  /** Restarts a node with its data, or starts it if it is stopped. */
  restart(id: number): Promise<void>
  /** Stops all nodes. */
  close(): Promise<void>
}

/** Startup is retried with new ports, because another program can take a reserved port (on Linux, only by an explicit bind). */
const PORT_ATTEMPTS_MAX = 5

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
  checkStartOptions('startCluster', CLUSTER_OPTIONS, options)
  const { brokers, controllers } = applyDefaults(CLUSTER_OPTIONS, options)
  const { data, log = silentLog } = options
  const roles = planRoles({ brokers, controllers })
  const ids = roles.map(({ id }) => id)
  const withRegistry = roles.flatMap(({ id, role }) =>
    options.schemaRegistry === true && role === 'broker' ? [id] : [],
  )
  const persistentDir = data === undefined ? null : resolve(data)
  const { claimAddresses } = await import('./cluster-addresses.ts')
  const chosenNow = new Set<number>()
  let conflictingIds: readonly number[] = []
  for (let attempt = 1; ; attempt++) {
    const dir = persistentDir ?? mkdtempSync(join(tmpdir(), 'millrace-cluster-'))
    const claimed = await claimAddresses(dir, ids, conflictingIds, withRegistry)
    const plan = roles.map((entry) => ({ ...entry, listen: claimed.addresses[entry.id]! }))
    const nodes = createNodes(plan, dir, claimed, options)
    const cluster = new Cluster(nodes, () => {
      claimed.release()
      if (persistentDir === null) rmSync(dir, REMOVE_TREE)
    })
    try {
      await Promise.all(nodes.map((node) => node.start()))
      return cluster
    } catch (error) {
      await cluster.close().catch((failure: unknown) => {
        log.error({ error: failure }, 'a cluster that did not start could not be closed cleanly')
      })
      for (const id of claimed.newIds) chosenNow.add(id)
      // Choose new ports only for the nodes whose port was in use. The other nodes keep their ports, because the quorum may
      // already have stored the controllers' addresses.
      conflictingIds = [...chosenNow].filter((id) => isAddressInUseError(claimed.addresses[id]!, error))
      const isRegistryTaken = [...claimed.registries.values()].some((address) =>
        isAddressInUseError(address, error),
      )
      if ((conflictingIds.length === 0 && !isRegistryTaken) || attempt === PORT_ATTEMPTS_MAX) throw error
    }
  }
}

function isAddressInUseError(address: string, error: unknown): boolean {
  return error instanceof AddressInUseError && error.address === address
}

function createNodes(
  plan: readonly ListeningRole[],
  dir: string,
  { clusterId, ports, registries }: ClusterAddresses,
  { settings = {}, settingsByNode, log = silentLog }: ClusterOptions,
): Node[] {
  const ids = plan.map(({ id }) => id)
  const taken = new Set(ports)
  return plan.map((entry) => {
    const { id, role } = entry
    const position = ids.toSorted((a, b) => a - b).indexOf(id)
    const nodeData = join(dir, `${role}-${id}`)
    return new Node(entry, nodeData, log, {
      ...TEST_SETTINGS,
      ...(registries.has(id) && { 'schema.registry.listeners': registries.get(id)! }),
      ...settings,
      ...httpSettingsForNode(settings, position, taken),
      ...settingsByNode?.get(id),
      // Always set the role. In a cluster without controllers, a broker then refuses to start instead of running
      // standalone.
      'process.roles': role,
      ...nodeSettings(plan, id, settings),
      'cluster.id': clusterId,
      'log.dirs': nodeData,
    })
  })
}

class Node implements ClusterNode {
  readonly id: number
  readonly role: ProcessRole
  readonly listen: string
  readonly data: string
  /** The URL from the last start. It is kept while the node is stopped. */
  schemaRegistryUrl: string | null = null
  readonly #logger: Logger
  readonly #settings: NonNullable<ClusterOptions['settings']>
  #abort = new AbortController()
  #starting: Promise<RunningNode> | null = null
  #server: RunningNode | null = null

  constructor(
    { id, role, listen }: ListeningRole,
    data: string,
    logger: Logger,
    settings: NonNullable<ClusterOptions['settings']>,
  ) {
    this.id = id
    this.role = role
    this.listen = listen
    this.data = data
    this.#logger = logger.child({ node: id })
    this.#settings = settings
  }

  get server(): RunningNode | null {
    return this.#server
  }

  /** Starts the node only once, even if called twice. */
  async start(): Promise<void> {
    this.#starting ??= this.#startServer()
    this.#server = await this.#starting
    this.schemaRegistryUrl = this.#server.schemaRegistryUrl
  }

  /** Also aborts a start in progress. If it throws, the node has stopped but could not leave its directory clean. */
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

  async #startServer(): Promise<RunningNode> {
    this.#abort = new AbortController()
    const { signal } = this.#abort
    const { startConfiguredNode } = await import('./server.ts')
    return await startConfiguredNode(await loadSettings({ settings: this.#settings }), this.#logger, {
      signal,
    })
  }
}

class Cluster implements RunningCluster {
  readonly nodes: readonly Node[]
  /** Frees the ports, and the directory if it is temporary. */
  readonly #release: () => void
  #closing: Promise<void> | null = null

  constructor(nodes: readonly Node[], release: () => void) {
    this.nodes = nodes
    this.#release = release
  }

  get bootstrap(): string {
    return formatBootstrapServers(this.nodes)
  }

  get schemaRegistryUrl(): string {
    const url = this.nodes.find(({ role }) => role === 'broker')?.schemaRegistryUrl ?? null
    if (url === null) throw new Error('schemaRegistryUrl needs startCluster({ schemaRegistry: true })')
    return url
  }

  stop(id: number): Promise<void> {
    return this.#requireNode(id).stop()
  }

  async restart(id: number): Promise<void> {
    const node = this.#requireNode(id)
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
    this.#release()
    const failure = outcomes.find((outcome) => outcome.status === 'rejected')
    if (failure !== undefined) throw failure.reason
  }

  #requireNode(id: number): Node {
    const found = this.nodes.find((node) => node.id === id)
    if (found === undefined) throw new Error(`there is no node ${id} in this cluster`)
    return found
  }
}
