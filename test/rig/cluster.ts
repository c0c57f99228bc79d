/**
 * A cluster of real processes on loopback, each node with its own folder and port, started as a user would start it:
 * killed, stopped, paused, wiped and cut off at will. Optionally every node sits behind a proxy, so that single links can be
 * cut or slow, brokers have a small disk, and nodes a clock that can be set. Everything it started is stopped by pid when it
 * is disposed of.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { Admin } from '@millrace/client'
import { accepts, root } from './broker-process.ts'
import { freePort } from './free-port.ts'
import { installedMain } from './installed-main.ts'
import type { Slowness } from './lane.ts'
import { bequeath } from './last-will.ts'
import { type Direction, NodeProxy, type Peer } from './node-proxy.ts'
import { PATIENT_CLIENT } from './patient-settings.ts'
import { FORCED_SHARDS } from './shard-settings.ts'
import { SmallDisk } from './small-disk.ts'
import { WAIT_MS } from './time-limits.ts'

const SKEWED_CLOCK = join(root, 'test/rig/skewed-clock.ts')
const DELAYED_SYNCS = join(root, 'test/rig/delayed-syncs.ts')

export interface ClusterOptions {
  readonly controllers?: number
  readonly brokers?: number
  /** Whether the brokers are also the controllers. There are no other nodes then, and the quorum has no proxies. */
  readonly combined?: boolean
  /** Script of the command line that nodes run. Default: this checkout's bundle */
  readonly main?: string
  /** Whether links can be cut. */
  readonly proxied?: boolean
  /** Whether the proxies also cover the shards' own ports. Needs Linux. */
  readonly proxiesShards?: boolean
  /** Size of each broker's disk, which can be filled then. Needs root. Default: folders of this machine's disk */
  readonly brokerDiskMegabytes?: number
  /** Whether the wall clocks of nodes can be set. */
  readonly settableClocks?: boolean
  /** Whether the syncs of nodes can be slowed or hung. */
  readonly delayableSyncs?: boolean
  /** Whether Ctrl-C reaches only the program that started them. */
  readonly ownProcessGroups?: boolean
  /** Gives the modules that every thread of a node imports first. */
  readonly preloads?: (id: number) => readonly string[]
  /** Gives a node's `--listen`, from its address. A broker needs a listener without security there. Default: that address */
  readonly listeners?: (role: Role, address: string) => Promise<string>
  /** For every node: key and value. */
  readonly settings?: Readonly<Record<string, string | number | boolean>>
  /** Settings that only some nodes have, by node id. */
  readonly ownSettings?: ReadonlyMap<number, ClusterOptions['settings']>
}

type Role = 'controller' | 'broker'

interface NodeParts {
  readonly id: number
  readonly role: Role
  readonly data: string
  readonly port: number
  /** Script of the command line. Default: this checkout's bundle */
  readonly main?: string | undefined
  /** Arguments for the script. */
  readonly args: readonly string[]
  readonly proxy: NodeProxy | null
  readonly disk: SmallDisk | null
  /** Says how far its clock is ahead; null: its clock is the machine's. */
  readonly skewFile: string | null
  /** Says how long its syncs are delayed; null if they can't be. */
  readonly syncDelayFile: string | null
  readonly ownProcessGroups: boolean
  readonly preloads?: readonly string[]
}

export class ClusterNode {
  readonly id: number
  readonly role: Role
  readonly data: string
  /** Where the process listens. */
  readonly port: number
  /** Where others reach it: the proxy's port, if there is one. */
  readonly publicPort: number
  readonly proxy: NodeProxy | null
  /** Script of the command line for the next start. */
  main: string
  /** More arguments for the next start. */
  moreArgs: readonly string[] = []
  readonly #args: readonly string[]
  readonly #disk: SmallDisk | null
  readonly #skewFile: string | null
  readonly #syncDelayFile: string | null
  readonly #hasOwnGroup: boolean
  readonly #preloads: readonly string[]
  #child: ChildProcess | null = null
  #isPaused = false
  #output = ''
  /** Where the latest process's part of `#output` begins. */
  #outputStart = 0

  constructor(parts: NodeParts) {
    const { id, role, data, port, main = installedMain(), args } = parts
    const { proxy, disk, skewFile, ownProcessGroups } = parts
    this.id = id
    this.role = role
    this.data = data
    this.port = port
    this.proxy = proxy
    this.publicPort = proxy?.port ?? port
    this.main = main
    this.#args = args
    this.#disk = disk
    this.#skewFile = skewFile
    this.#syncDelayFile = parts.syncDelayFile
    this.#hasOwnGroup = ownProcessGroups
    this.#preloads = parts.preloads ?? []
  }

  get alive(): boolean {
    return this.#child !== null && this.#child.exitCode === null && this.#child.signalCode === null
  }

  get isPaused(): boolean {
    return this.alive && this.#isPaused
  }

  /** The exit code or signal if the process ended unexpectedly; otherwise null. */
  get endedByItself(): number | string | null {
    if (this.#child === null || this.alive) return null
    return this.#child.exitCode ?? this.#child.signalCode
  }

  get pid(): number {
    return this.#running().pid!
  }

  get output(): string {
    return this.#output
  }

  /** Removes the complete lines from `output`, so that a long run does not collect them. Call it after `ready`. */
  takeOutput(): string {
    const lines = this.#output.slice(0, this.#output.lastIndexOf('\n') + 1)
    this.#output = this.#output.slice(lines.length)
    this.#outputStart = 0
    return lines
  }

  /** Spawns the process; it listens a little later. */
  async spawn(): Promise<void> {
    await this.proxy?.accept()
    const child = spawn(process.execPath, [this.main, ...this.#args, ...this.moreArgs], {
      stdio: ['ignore', 'pipe', 'pipe'],
      detached: this.#hasOwnGroup,
      env: { ...process.env, ...this.#environment() },
    })
    this.#child = child
    this.proxy?.followShards(child.pid!)
    this.#isPaused = false
    this.#outputStart = this.#output.length
    // A signal that ends the parent may not reach the node.
    child.once('exit', bequeath(['sh', '-c', `kill -KILL ${child.pid}`], process.env))
    child.stdout!.on('data', (text: Buffer) => (this.#output += text.toString()))
    child.stderr!.on('data', (text: Buffer) => (this.#output += text.toString()))
  }

  /** Waits until the process accepts connections. */
  async listening(timeoutMs = WAIT_MS): Promise<void> {
    const deadline = performance.now() + timeoutMs
    while (!(await accepts(this.port))) {
      if (!this.alive) throw new Error(`node ${this.id} ended:\n${this.#output}`)
      if (performance.now() > deadline) throw new Error(`node ${this.id} does not listen:\n${this.#output}`)
      await delay(25)
    }
  }

  /** Waits until the process has printed this. */
  prints(text: string, timeoutMs = WAIT_MS): Promise<void> {
    return this.#printsFrom(0, text, timeoutMs)
  }

  /** Waits until the latest process has finished its start. A broker listens earlier, while it is still fenced. */
  ready(timeoutMs = WAIT_MS): Promise<void> {
    return this.#printsFrom(this.#outputStart, `${this.role} is ready`, timeoutMs)
  }

  async #printsFrom(position: number, text: string, timeoutMs: number): Promise<void> {
    const deadline = performance.now() + timeoutMs
    while (!this.#output.includes(text, position)) {
      if (!this.alive) throw new Error(`node ${this.id} ended before it said "${text}":\n${this.#output}`)
      if (performance.now() > deadline)
        throw new Error(`node ${this.id} never said "${text}":\n${this.#output}`)
      await delay(25)
    }
  }

  async kill(): Promise<void> {
    await this.#end('SIGKILL')
  }

  /** Cleanly. @returns the exit code */
  async stop(): Promise<number | null> {
    const child = this.#running()
    await this.#end('SIGTERM')
    return child.exitCode
  }

  /** Simulates a process that gets no CPU time for a long while. Its sockets stay open. */
  pause(): void {
    process.kill(this.pid, 'SIGSTOP')
    this.#isPaused = true
  }

  resume(): void {
    process.kill(this.pid, 'SIGCONT')
    this.#isPaused = false
  }

  /** The disk is lost. The process must not run. */
  wipe(): void {
    if (this.alive) throw new Error(`node ${this.id} is still running`)
    rmSync(this.data, { recursive: true, force: true })
  }

  fillDisk(): void {
    this.#smallDisk().fill()
  }

  freeDisk(): void {
    this.#smallDisk().free()
  }

  /** @param skewMs how far its wall clock is ahead of this machine's, at most a moment later; survives restarts */
  setClock(skewMs: number): void {
    if (this.#skewFile === null) throw new Error(`the clock of node ${this.id} can't be set`)
    writeAtomically(this.#skewFile, skewMs)
  }

  /** @param delayMs added to each sync; `Infinity` hangs them until the next call; survives restarts */
  delaySyncs(delayMs: number): void {
    if (this.#syncDelayFile === null) throw new Error(`the syncs of node ${this.id} can't be delayed`)
    writeAtomically(this.#syncDelayFile, delayMs)
  }

  [Symbol.dispose](): void {
    this.#disk?.[Symbol.dispose]()
  }

  #smallDisk(): SmallDisk {
    if (this.#disk === null) throw new Error(`node ${this.id} has no small disk`)
    return this.#disk
  }

  #environment(): NodeJS.ProcessEnv {
    const env: NodeJS.ProcessEnv = {}
    const scripts = [...this.#preloads]
    for (const [variable, file, script] of [
      ['CLOCK_SKEW_FILE', this.#skewFile, SKEWED_CLOCK],
      ['SYNC_DELAY_FILE', this.#syncDelayFile, DELAYED_SYNCS],
    ] as const) {
      if (file === null) continue
      env[variable] = file
      scripts.push(script)
    }
    for (const script of scripts)
      env['NODE_OPTIONS'] = `${env['NODE_OPTIONS'] ?? process.env['NODE_OPTIONS'] ?? ''} --import=${script}`
    return env
  }

  async #end(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    const child = this.#running()
    if (child.exitCode === null && child.signalCode === null) {
      const exit = once(child, 'exit')
      child.kill(signal)
      await exit
    }
    this.#child = null
    await this.proxy?.refuse()
  }

  #running(): ChildProcess {
    if (this.#child === null) throw new Error(`node ${this.id} is not running`)
    return this.#child
  }
}

export class Cluster implements AsyncDisposable {
  readonly nodes: readonly ClusterNode[]
  /** The voter list that every node gets: `ID@HOST:PORT,…`. */
  readonly voters: string
  readonly #folder: string
  readonly #removed: () => void
  /** A program that is told to end at once does not leave them behind. */
  readonly #onExit = (): void => {
    for (const node of this.nodes) if (node.alive) process.kill(node.pid, 'SIGKILL')
  }

  private constructor(nodes: readonly ClusterNode[], voters: string, folder: string, removed: () => void) {
    this.nodes = nodes
    this.voters = voters
    this.#folder = folder
    this.#removed = removed
    process.on('exit', this.#onExit)
  }

  /** Starts all nodes; resolves when every broker is known to every other. */
  static async start(options: ClusterOptions = {}): Promise<Cluster> {
    const { controllers = 3, brokers = 3, combined = false, settings = {}, main } = options
    const { brokerDiskMegabytes = null, settableClocks = false, ownProcessGroups = false } = options
    const folder = mkdtempSync(join(tmpdir(), 'millrace-cluster-'))
    // This cleanup is registered first, so it runs last, after the nodes and disks are gone.
    const removed = bequeath(['rm', '-rf', folder], process.env)
    const planned = await Promise.all([
      ...Array.from({ length: combined ? 0 : controllers }, (_, i) => plan(101 + i, 'controller', options)),
      ...Array.from({ length: brokers }, (_, i) => plan(1 + i, 'broker', options)),
    ])
    const voters = planned
      .filter(({ voterPort }) => voterPort !== null)
      .map(({ id, voterPort }) => `${id}@127.0.0.1:${voterPort}`)
      .join(',')
    const nodes = planned.map(({ id, role, port, listen, proxy }) => {
      const home = join(folder, `node-${id}`)
      const isSmall = brokerDiskMegabytes !== null && role === 'broker'
      const disk = isSmall ? SmallDisk.open(home, brokerDiskMegabytes) : null
      const data = disk === null ? home : join(home, 'data')
      const advertised = proxy?.advertisedAddress ?? null
      const own = { ...settings, ...options.ownSettings?.get(id), ...FORCED_SHARDS }
      const args = nodeArguments(role, { id, listen, data, voters, combined, settings: own, advertised })
      const skewFile = settableClocks ? join(folder, `clock-skew-${id}`) : null
      const syncDelayFile = options.delayableSyncs === true ? join(folder, `sync-delay-${id}`) : null
      const preloads = options.preloads?.(id) ?? []
      const started = { main, args, proxy, disk, skewFile, syncDelayFile, ownProcessGroups, preloads }
      const node = new ClusterNode({ id, role, data, port, ...started })
      if (settableClocks) node.setClock(0)
      return node
    })
    const cluster = new Cluster(nodes, voters, folder, removed)
    try {
      await cluster.startAll()
      return cluster
    } catch (error) {
      await cluster[Symbol.asyncDispose]()
      throw error
    }
  }

  get controllers(): readonly ClusterNode[] {
    return this.nodes.filter(({ role }) => role === 'controller')
  }

  get brokers(): readonly ClusterNode[] {
    return this.nodes.filter(({ role }) => role === 'broker')
  }

  get bootstrap(): string {
    return this.brokers.map(({ publicPort }) => `127.0.0.1:${publicPort}`).join(',')
  }

  node(id: number): ClusterNode {
    const found = this.nodes.find((node) => node.id === id)
    if (found === undefined) throw new Error(`there is no node ${id}`)
    return found
  }

  admin(): Admin {
    return new Admin({ bootstrap: this.bootstrap, ...PATIENT_CLIENT })
  }

  /** Spawns every node that does not run, and waits until all brokers serve and see each other. */
  async startAll(): Promise<void> {
    await Promise.all(this.nodes.filter(({ alive }) => !alive).map((node) => node.spawn()))
    for (const broker of this.brokers) await broker.ready()
    await this.allBrokersKnown()
  }

  async allBrokersKnown(timeoutMs = WAIT_MS): Promise<void> {
    const deadline = performance.now() + timeoutMs
    for (const broker of this.brokers) {
      await broker.listening(timeoutMs)
      await using admin = new Admin({
        bootstrap: `127.0.0.1:${broker.publicPort}`,
        noBrokerTimeoutMs: timeoutMs,
      })
      for (;;) {
        const { brokers } = await admin.describeCluster()
        if (brokers.length === this.brokers.length) break
        if (performance.now() > deadline)
          throw new Error(`broker ${broker.id} sees ${brokers.length} brokers`)
        await delay(20)
      }
    }
  }

  /** @throws TimeoutError while there is none */
  async activeController(admin: Admin): Promise<ClusterNode> {
    const { leaderId } = await admin.describeQuorum()
    return this.node(leaderId)
  }

  /** Cuts what `from` sends to `to`, and leaves the other direction alone. */
  cut(from: ClusterNode, to: ClusterNode): void {
    // Either node may have opened the connection, so the bytes can pass through either proxy.
    cutAt(to, from.id, 'to-node')
    cutAt(from, to.id, 'from-node')
  }

  isolate(node: ClusterNode, from: readonly ClusterNode[] = this.nodes): void {
    for (const other of from) {
      if (other === node) continue
      this.cut(node, other)
      this.cut(other, node)
    }
  }

  /** Its links to all other nodes, in both directions; those to clients stay as they are. */
  slow(node: ClusterNode, slowness: Slowness): void {
    for (const other of this.nodes) {
      if (other === node) continue
      node.proxy?.slow(other.id, slowness)
      other.proxy?.slow(node.id, slowness)
    }
  }

  /** No link is cut or slow any more. */
  heal(): void {
    for (const { proxy } of this.nodes) proxy?.heal()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const node of this.nodes) {
      if (node.alive) await node.kill()
      await node.proxy?.[Symbol.asyncDispose]()
      node[Symbol.dispose]()
    }
    process.off('exit', this.#onExit)
    rmSync(this.#folder, { recursive: true, force: true })
    this.#removed()
  }
}

interface PlannedNode {
  readonly id: number
  readonly role: Role
  readonly port: number
  /** Where others reach its controller; null if it has none. */
  readonly voterPort: number | null
  readonly listen: string
  readonly proxy: NodeProxy | null
}

async function plan(
  id: number,
  role: Role,
  { proxied = false, proxiesShards = false, combined = false, listeners }: ClusterOptions,
): Promise<PlannedNode> {
  const port = await freePort()
  const proxy = proxied
    ? await NodeProxy.open(await freePort(), port, proxiesShards && role === 'broker')
    : null
  const address = `127.0.0.1:${port}`
  const voterPort = role === 'controller' ? (proxy?.port ?? port) : combined ? await freePort() : null
  const own = (await listeners?.(role, address)) ?? (combined ? `PLAINTEXT://${address}` : address)
  const listen = combined ? `${own},CONTROLLER://127.0.0.1:${voterPort}` : own
  return { id, role, port, voterPort, listen, proxy }
}

function nodeArguments(
  role: Role,
  node: {
    readonly id: number
    readonly listen: string
    readonly data: string
    readonly voters: string
    readonly combined: boolean
    readonly advertised: string | null
    readonly settings: Readonly<Record<string, string | number | boolean>>
  },
): string[] {
  const { id, listen, data, voters, advertised, settings } = node
  const args = [role, '--node-id', String(id), '--listen', listen, '--data', data]
  if (node.combined)
    args.push('--set', `controller.quorum.voters=${voters}`, '--set', 'process.roles=broker,controller')
  else args.push('--controllers', voters)
  args.push('--output', 'json')
  if (advertised !== null) args.push('--set', `advertised.listeners=${advertised}`)
  for (const [key, value] of Object.entries(settings)) args.push('--set', `${key}=${value}`)
  return args
}

/** The node may read the file at any time. */
function writeAtomically(path: string, value: number): void {
  writeFileSync(`${path}.new`, String(value))
  renameSync(`${path}.new`, path)
}

function cutAt(node: ClusterNode, peer: Peer, direction: Direction): void {
  if (node.proxy === null) throw new Error('links can be cut only in a proxied cluster')
  node.proxy.cut(peer, direction)
}
