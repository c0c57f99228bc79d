/**
 * A cluster in the test's process: real brokers and controllers, each on a machine of its own that can be killed and cut off.
 *
 * Owns: the nodes, their ports and their directory. Invariants: a node keeps its port and its data over restarts; after `close`
 * nothing of it is left.
 */
import { randomBytes } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { flag, formatBootstrapServers, getOrInsert, type OptionTable } from '@millrace/base'
import { nodeEnv, silentLog } from '@millrace/base/node'
import { nodeClientEnv } from '@millrace/base/node/client'
import { REMOVE_TREE } from '@millrace/base/node/platform'
import { checkOptions, type TopicRef } from '@millrace/client'
import { claimPort } from '@millrace/net'
import { type DevSecrets, prepareDevSecrets } from '@millrace/server/dev-secrets'
import type { ClusterHelpers } from './cluster-helpers.ts'
import { CLUSTER_OPTIONS, type ClusterOptions } from './cluster-options.ts'
import {
  type AdvanceOptions,
  ClusterView,
  type NewTestTopic,
  type ReadTopic,
  type ReadyOptions,
  type WaitTiming,
  type WaitOptions,
} from './cluster-view.ts'
import { nodeIdsWithRole, buildNodeConfigs, planNodeRoles } from './node-configs.ts'
import { FetchTracker } from './fetch-tracker.ts'
import { RunTracker } from './run-tracker.ts'
import { TestNode } from './test-node.ts'
import type { TestRecord } from './test-record.ts'
import { aclsOf, type UserOptions, type UserRights } from './test-user.ts'

/** Options of the testkit's `startCluster`. */
export interface StartOptions extends ClusterOptions {
  /** Whether the cluster uses TLS, authentication and ACLs. Default false. */
  readonly secure?: boolean | undefined
}

const START_OPTIONS = { ...CLUSTER_OPTIONS, secure: flag() } satisfies OptionTable<StartOptions>

export interface TestCluster extends ClusterHelpers, AsyncDisposable {
  /** The schema registry's URL on broker 1; HTTPS in a secured cluster. Reading it throws without the option `schemaRegistry`. */
  readonly schemaRegistryUrl: string
  /**
   * Each broker's registry URL; empty without `schemaRegistry`. A URL is unreachable while its broker is killed or cut off, and
   * stays the same across restarts.
   */
  readonly schemaRegistryUrls: readonly string[]
  /** Kills a node as `kill -9` does. Its data directory is kept. */
  kill(node: number): Promise<void>
  /** Starts a node again with the same port and data. A running node is stopped cleanly first. */
  restart(node: number): Promise<void>
  /** Blocks all traffic to and from this node, including that of clients. Neither side is notified. */
  cutOff(node: number): void
  /** Reconnects a node after `cutOff`. Bytes that were sent in the meantime arrive now. */
  heal(node: number): void
  /** Kills all nodes and removes their data. */
  close(): Promise<void>
}

export interface SecureTestCluster extends TestCluster {
  /** Client options of the super user `admin`. */
  readonly admin: UserOptions
  /** The path of the CA certificate, for clients that need a file. */
  readonly caFile: string
  /**
   * Creates a user with exactly these rights, or replaces an existing user's rights and keeps its password.
   * @returns the user's client options
   */
  addUser(name: string, rights?: UserRights): Promise<UserOptions>
}

const PASSWORD_BYTES = 16
const HOST = '127.0.0.1'
/**
 * A wait times out before the 5 s default timeout of test runners. That way the test fails with an error that says what it was
 * waiting for, which the runner's error would not.
 */
const WAIT_TIMING: WaitTiming = { timeoutMs: 4000, lookMs: 5 }

/**
 * Starts a cluster in this process; resolves when every broker serves.
 *
 * @example
 * ```ts
 * await using cluster = await startCluster({ brokers: 3 })
 * const kafka = new Kafka({ brokers: cluster.bootstrap.split(',') })
 * ```
 * @throws StartupError for a configuration that can't work
 */
export function startCluster<Secure extends boolean | undefined = false>(
  options?: StartOptions & { readonly secure?: Secure },
): Promise<[Secure] extends [true] ? SecureTestCluster : TestCluster>
export async function startCluster(options: StartOptions = {}): Promise<TestCluster> {
  checkOptions('startCluster', START_OPTIONS, options)
  const roles = planNodeRoles(options)
  const { secure = false } = options
  const { net } = nodeEnv()
  const claims = await Promise.all(roles.map(() => claimPort(net, { host: HOST, port: 0 })))
  const registries = new Map<number, URL>()
  for (const id of options.schemaRegistry === true ? nodeIdsWithRole(roles, 'broker') : []) {
    const claim = await claimPort(net, { host: HOST, port: 0 })
    claims.push(claim)
    registries.set(id, new URL(`${secure ? 'https' : 'http'}://${HOST}:${claim.port}`))
  }
  const dir = await mkdtemp(join(tmpdir(), 'millrace-test-'))
  const plan = roles.map((role, i) => ({ ...role, listen: `${HOST}:${claims[i]!.port}` }))
  const release = async (): Promise<void> => {
    for (const claim of claims) claim.release()
    await rm(dir, REMOVE_TREE)
  }
  const secrets = secure
    ? await prepareDevSecrets(join(dir, 'secrets')).catch(async (error: unknown) => {
        await release()
        throw error
      })
    : null
  const settings = { ...options.config, ...options.settings }
  const nodes = buildNodeConfigs(plan, secrets?.settings(settings) ?? settings, dir).map(
    (config) => new TestNode(config, options.log ?? silentLog, registries.get(config.id) ?? null),
  )
  const cluster = secrets === null ? new Cluster(nodes, release) : new SecureCluster(nodes, release, secrets)
  try {
    await Promise.all(nodes.map((node) => node.start()))
    return cluster
  } catch (error) {
    await cluster.close()
    throw error
  }
}

class Cluster implements TestCluster {
  readonly bootstrap: string
  readonly brokers: readonly number[]
  readonly controllers: readonly number[]
  readonly schemaRegistryUrls: readonly string[]
  readonly #nodes: readonly TestNode[]
  /** Frees the directory and the ports. Until `close`, no other process can take the port of a node that is down. */
  readonly #release: () => Promise<void>
  readonly #fetchTracker: FetchTracker
  readonly #runTracker = new RunTracker()
  protected readonly view: ClusterView
  #closing: Promise<void> | null = null

  constructor(
    nodes: readonly TestNode[],
    release: () => Promise<void>,
    credentials: Partial<UserOptions> = {},
  ) {
    const plan = nodes.map(({ config }) => config)
    this.bootstrap = formatBootstrapServers(plan)
    this.brokers = nodeIdsWithRole(plan, 'broker')
    this.controllers = nodeIdsWithRole(plan, 'controller')
    this.schemaRegistryUrls = nodes.flatMap(({ registryUrl }) => registryUrl?.origin ?? [])
    this.#nodes = nodes
    this.#release = release
    this.#fetchTracker = new FetchTracker(this.bootstrap)
    this.view = new ClusterView(
      { ...credentials, bootstrap: this.bootstrap, env: nodeClientEnv() },
      this.#fetchTracker,
      this.#runTracker,
      WAIT_TIMING,
    )
  }

  get schemaRegistryUrl(): string {
    const [url] = this.schemaRegistryUrls
    if (url === undefined) throw new Error('schemaRegistryUrl needs startCluster({ schemaRegistry: true })')
    return url
  }

  createTopic(topic: TopicRef, options?: NewTestTopic): Promise<void> {
    return this.view.createTopic(topic, options)
  }

  records<Key, Value>(topic: string | ReadTopic<Key, Value>): Promise<TestRecord<Key, Value>[]> {
    return this.view.records(topic)
  }

  waitForRecords<Key, Value>(
    topic: string | ReadTopic<Key, Value>,
    count: number,
    options: WaitOptions = {},
  ): Promise<TestRecord<Key, Value>[]> {
    return this.view.waitForRecords(topic, count, options)
  }

  consumerReady(group: string, options: ReadyOptions = {}): Promise<void> {
    return this.view.consumerReady(group, options)
  }

  advanceEventTime(options: AdvanceOptions = {}): Promise<void> {
    return this.view.advanceEventTime(options)
  }

  async kill(node: number): Promise<void> {
    await this.#requireNode(node).kill()
  }

  async restart(node: number): Promise<void> {
    const found = this.#requireNode(node)
    if (this.#closing !== null) throw new Error('the cluster is closed')
    await found.restart()
  }

  cutOff(node: number): void {
    this.#requireNode(node).cutOff()
  }

  heal(node: number): void {
    this.#requireNode(node).heal()
  }

  close(): Promise<void> {
    return (this.#closing ??= this.#close())
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #close(): Promise<void> {
    this.#fetchTracker.close()
    this.#runTracker.close()
    await Promise.all([this.view.close(), ...this.#nodes.map((node) => node.kill())])
    await this.#release()
  }

  #requireNode(id: number): TestNode {
    const found = this.#nodes.find(({ config }) => config.id === id)
    if (found !== undefined) return found
    const ids = this.#nodes.map(({ config }) => config.id).join(', ')
    throw new RangeError(`there is no node ${id}; there are: ${ids}`)
  }
}

class SecureCluster extends Cluster implements SecureTestCluster {
  readonly admin: UserOptions
  readonly caFile: string
  readonly #reservedUsernames: readonly string[]
  readonly #passwords = new Map<string, string>()

  constructor(nodes: readonly TestNode[], release: () => Promise<void>, secrets: DevSecrets) {
    const tls = { ca: secrets.ca }
    // The helpers use the nodes' credentials, so they keep working if a test changes `admin`.
    super(nodes, release, { tls, sasl: secrets.node })
    this.admin = { bootstrap: this.bootstrap, tls, sasl: secrets.admin }
    this.caFile = secrets.caFile
    this.#reservedUsernames = [secrets.admin.username, secrets.node.username]
  }

  async addUser(username: string, rights: UserRights = {}): Promise<UserOptions> {
    if (this.#reservedUsernames.includes(username))
      throw new RangeError(
        `the user ${username} is the testkit's own, and may do everything: choose another name`,
      )
    const password = getOrInsert(this.#passwords, username, () => randomBytes(PASSWORD_BYTES).toString('hex'))
    await this.view.setUser(username, password, aclsOf(username, rights))
    return { ...this.admin, sasl: { ...this.admin.sasl, username, password } }
  }
}
