/**
 * The cluster of docker/compose.yaml, under a name and on ports of its own, with its containers killed and started at will,
 * and its links cut. Goes away with its volumes when it is disposed of.
 */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { Admin } from '@millrace/client'
import { root } from './broker-process.ts'
import { ContainerLinks } from './container-links.ts'
import { freePort, subnetOf } from './free-port.ts'
import type { DockerEngine } from './docker.ts'
import { PATIENT_CLIENT } from './patient-settings.ts'
import { WAIT_MS } from './time-limits.ts'

const FILE = join(root, 'docker/compose.yaml')
const CHAOS_FILE = join(root, 'docker/compose.chaos.yaml')
const BACKUP_FILE = join(root, 'docker/compose.backup.yaml')
const SECURE_FILE = join(root, 'docker/compose.secure.yaml')
/** Attempts to pause one container. */
const PAUSE_ATTEMPTS = 5
const CONTROLLERS = [101, 102, 103].map((id) => `controller-${id}`)
const BROKERS = [1, 2, 3].map((id) => `broker-${id}`)
/**
 * A helper container of compose.chaos.yaml. It is not a node, but has access to the brokers' disks and the clock
 * settings.
 */
const KEEPER = 'keeper'
/** Fills the disk $0 with large blocks, then fills the rest with smaller ones. */
const FILL = `for size in 1M 4k; do
  dd if=/dev/zero of=$0/ballast bs=$size oflag=append conv=notrunc 2>&1 | grep -q 'No space left' || exit 1
done`
/** Writes $1 to the fault file $0, in one step: the node reads it at any time. */
const SET_FAULT = 'echo "$1" > "/faults/$0.new" && mv "/faults/$0.new" "/faults/$0"'
const CORRUPT = "require('/chaos/file-damage.mts').corruptSegment(process.argv[1], Number(process.argv[2]))"

export type ContainerState = 'running' | 'paused' | 'down'

interface Attachment {
  readonly network: string
  readonly address: string
}

export class ComposeCluster implements AsyncDisposable {
  readonly #engine: DockerEngine
  readonly #variables: Readonly<Record<string, string>>
  readonly #containers = new Map<string, string>()
  readonly #attachments = new Map<string, Attachment>()
  readonly #links = new ContainerLinks()
  /** One address for each broker, from this machine. */
  readonly bootstraps: readonly string[]
  /** Without it, all goes away when this process is gone. */
  readonly #disinherit: () => void

  private constructor(engine: DockerEngine, variables: Readonly<Record<string, string>>, ports: number[]) {
    this.#engine = engine
    this.#variables = variables
    this.#disinherit = engine.removeProjectOnExit(variables)
    this.bootstraps = ports.map((port) => `127.0.0.1:${port}`)
  }

  /**
   * Starts all containers; resolves when they are healthy.
   *
   * @param isChaotic with disks of brokers that can be filled, and clocks that can be set
   * @param shards of each broker, if `isChaotic`
   */
  static up(
    engine: DockerEngine,
    image: string,
    isChaotic = false,
    shards: number | null = null,
  ): Promise<ComposeCluster> {
    return ComposeCluster.#up(engine, image, isChaotic, { CHAOS_SHARDS: String(shards ?? -1) })
  }

  /** The same for compose.secure.yaml. It can run beside the open cluster. @param clientFolder stands for docker/secrets */
  static upSecured(engine: DockerEngine, image: string, clientFolder: string): Promise<ComposeCluster> {
    return ComposeCluster.#up(engine, image, false, {
      COMPOSE_FILE: SECURE_FILE,
      CLIENT_FOLDER: clientFolder,
    })
  }

  /** The same with compose.backup.yaml. The bucket's volume must exist, and outlasts the cluster. */
  static upWithBucket(
    engine: DockerEngine,
    image: string,
    bucket: { readonly S3_IMAGE: string; readonly BUCKET_VOLUME: string },
  ): Promise<ComposeCluster> {
    return ComposeCluster.#up(engine, image, false, {
      ...bucket,
      COMPOSE_FILE: [FILE, BACKUP_FILE].join(delimiter),
    })
  }

  static async #up(
    engine: DockerEngine,
    image: string,
    isChaotic: boolean,
    overrides: Readonly<Record<string, string>>,
  ): Promise<ComposeCluster> {
    const ports = await Promise.all(BROKERS.map(() => freePort()))
    const variables = {
      COMPOSE_FILE: [FILE, ...(isChaotic ? [CHAOS_FILE] : [])].join(delimiter),
      COMPOSE_PROJECT_NAME: `millrace-test-${process.pid}-${ports[0]}`,
      MILLRACE_IMAGE: image,
      // Networks of one machine must not overlap.
      CLUSTER_NET: subnetOf(ports[0]!),
      ...Object.fromEntries(ports.map((port, i) => [`BROKER_${i + 1}_PORT`, String(port)])),
      DASHBOARD_PORT: String(await freePort()),
      ...overrides,
    }
    const cluster = new ComposeCluster(engine, variables, ports)
    try {
      await cluster.#compose('up', '--detach', '--no-build')
      if (isChaotic) await cluster.#find(KEEPER)
      for (const service of cluster.services) {
        await cluster.#find(service)
        // Look up all addresses now, because a killed container has none.
        await cluster.#attachment(service)
      }
      await cluster.healthy()
      return cluster
    } catch (error) {
      await cluster[Symbol.asyncDispose]()
      throw error
    }
  }

  /** `host:port` of a broker's schema registry, from this machine. */
  async registryOf(service: string): Promise<string> {
    return (await this.#compose('port', service, '8081')).trim()
  }

  /** compose.secure.yaml publishes nothing there. */
  get dashboardUrl(): string {
    return `http://127.0.0.1:${this.#variables['DASHBOARD_PORT']}`
  }

  /** Names of all nodes' services, controllers first. */
  get services(): readonly string[] {
    return [...CONTROLLERS, ...BROKERS]
  }

  get bootstrap(): string {
    return this.bootstraps.join(',')
  }

  /** @returns the service that is the active controller */
  async activeController(): Promise<string> {
    await using admin = new Admin({ ...PATIENT_CLIENT, bootstrap: this.bootstrap })
    return `controller-${(await admin.describeQuorum()).leaderId}`
  }

  /** All that a service has printed. */
  outputOf(service: string): Promise<string> {
    return this.#compose('logs', '--no-color', '--no-log-prefix', service)
  }

  /** Runs a command in a container. @returns its output */
  exec(service: string, ...command: readonly string[]): Promise<string> {
    return this.#engine.docker('exec', this.#container(service), ...command)
  }

  /** With SIGKILL. Its name and address are gone afterwards, its volume stays. */
  async kill(service: string): Promise<void> {
    await this.#engine.docker('kill', this.#container(service))
  }

  /** With SIGTERM. */
  async stop(service: string): Promise<void> {
    await this.#engine.docker('stop', '--time', '30', this.#container(service))
  }

  /** Retries, because runc may give up and thaw the container: on a busy machine, or while a health check starts. */
  async pause(service: string): Promise<void> {
    for (let attempt = 1; ; attempt += 1) {
      try {
        await this.#engine.docker('pause', this.#container(service))
        return
      } catch (error) {
        if (attempt === PAUSE_ATTEMPTS || !String(error).includes('unable to freeze')) throw error
      }
    }
  }

  async unpause(service: string): Promise<void> {
    await this.#engine.docker('unpause', this.#container(service))
  }

  /** Takes a container off the cluster's network, or back to its address there. */
  async disconnect(service: string): Promise<void> {
    const { network } = await this.#attachment(service)
    await this.#engine.docker('network', 'disconnect', network, this.#container(service))
  }

  async connect(service: string): Promise<void> {
    const { network, address } = await this.#attachment(service)
    const container = this.#container(service)
    await this.#engine.docker('network', 'connect', '--ip', address, '--alias', service, network, container)
  }

  async start(service: string): Promise<void> {
    await this.#engine.docker('start', this.#container(service))
  }

  /** Fills a broker's disk to the last block. Only for a cluster that was started for chaos runs. */
  async fillDisk(service: string): Promise<void> {
    await this.#inKeeper('bash', '-c', FILL, `/disks/${service}`)
  }

  async freeDisk(service: string): Promise<void> {
    await this.#inKeeper('rm', '--force', `/disks/${service}/ballast`)
  }

  /** @param skewMs how far its wall clock is ahead of this machine's, a moment later; survives restarts */
  async setClock(service: string, skewMs: number): Promise<void> {
    await this.#inKeeper('bash', '-c', SET_FAULT, `${service}.clock`, String(skewMs))
  }

  /** @param delayMs added to each sync; `Infinity` hangs them until the next call */
  async delaySyncs(service: string, delayMs: number): Promise<void> {
    await this.#inKeeper('bash', '-c', SET_FAULT, `${service}.syncs`, String(delayMs))
  }

  /** @returns false if the node has no records */
  async corruptSegment(service: string): Promise<boolean> {
    const nodeId = service.split('-')[1]!
    return (await this.exec(KEEPER, 'node', '-p', CORRUPT, `/disks/${service}`, nodeId)).includes('true')
  }

  /** Wipes the disk of a stopped container. The next `start` finds it empty. */
  async wipe(service: string): Promise<void> {
    if (this.#containers.has(KEEPER)) {
      await this.#inKeeper('find', `/disks/${service}`, '-mindepth', '1', '-delete')
      return
    }
    await this.#compose('rm', '--force', service)
    await this.#engine.docker('volume', 'rm', `${this.#variables['COMPOSE_PROJECT_NAME']}_${service}`)
    await this.#compose('up', '--no-start', '--no-build', service)
    await this.#find(service)
  }

  /** Why packets can't be dropped between containers here; null: they can. */
  async whyNoCuts(): Promise<string | null> {
    if (process.getuid?.() !== 0) return 'only root can reach the network of a container'
    for (const program of ['nsenter', 'iptables', 'tc'])
      if (spawnSync('sh', ['-c', `command -v ${program}`]).status !== 0) return `${program} is missing`
    const [service] = this.services
    const isHere = existsSync(`/proc/${await this.#pid(service!)}/ns/net`)
    return isHere ? null : 'the containers run on another machine'
  }

  /** Drops every packet that `from` sends to any of these. Clients on this machine still reach all of them. */
  async cut(from: string, ...to: readonly string[]): Promise<void> {
    await this.#links.cut(await this.#pid(from), await this.#addresses(to))
  }

  /** Nothing passes between it and any other node. */
  async isolate(service: string): Promise<void> {
    const others = this.services.filter((other) => other !== service)
    await this.#links.isolate(await this.#pid(service), await this.#addresses(others))
  }

  /** All that it sends, to clients on this machine as well. */
  async slow(service: string): Promise<void> {
    await this.#links.slow(await this.#pid(service))
  }

  heal(): Promise<void> {
    return this.#links.heal()
  }

  async isRunning(service: string): Promise<boolean> {
    return (await this.states()).get(service) === 'running'
  }

  async states(): Promise<ReadonlyMap<string, ContainerState>> {
    const output = await this.#inspect('{{.State.Status}}')
    const stateOf = (status: string): ContainerState =>
      status === 'running' || status === 'paused' ? status : 'down'
    return new Map(this.services.map((service, at) => [service, stateOf(output[at]!)]))
  }

  /** How often each container ended by itself and was started again by the engine. */
  async restarts(): Promise<ReadonlyMap<string, number>> {
    const output = await this.#inspect('{{.RestartCount}}')
    return new Map(this.services.map((service, at) => [service, Number(output[at])]))
  }

  /** Waits until every container says so. */
  async healthy(timeoutMs = WAIT_MS): Promise<void> {
    const format = '{{.Name}} {{.State.Status}} {{.State.Health.Status}}'
    const deadline = performance.now() + timeoutMs
    for (;;) {
      const states = await this.#inspect(format)
      if (states.every((state) => state.endsWith(' running healthy'))) return
      if (performance.now() > deadline) {
        const logs = await this.#compose('logs', '--no-color', '--tail', '20')
        throw new Error(`not healthy after ${timeoutMs} ms:\n${states.join('\n')}\n${logs}`)
      }
      await delay(500)
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#engine.removeProject(this.#variables)
    this.#disinherit()
  }

  /** @returns one line for each of `services` */
  async #inspect(format: string): Promise<string[]> {
    const containers = this.services.map((service) => this.#container(service))
    return (await this.#engine.docker('inspect', '--format', format, ...containers)).trim().split('\n')
  }

  async #find(service: string): Promise<void> {
    // Ask the engine directly, because compose takes a second of CPU to start.
    const labels = { project: this.#variables['COMPOSE_PROJECT_NAME'], service }
    const filters = Object.entries(labels).map(
      ([name, value]) => `--filter=label=com.docker.compose.${name}=${value}`,
    )
    const id = await this.#engine.docker('ps', '--all', '--quiet', '--no-trunc', ...filters)
    this.#containers.set(service, id.trim())
  }

  async #inKeeper(...command: readonly string[]): Promise<void> {
    await this.exec(KEEPER, ...command)
  }

  /** The host's pid of the container's first process. */
  async #pid(service: string): Promise<number> {
    const pid = await this.#engine.docker('inspect', '--format', '{{.State.Pid}}', this.#container(service))
    return Number(pid)
  }

  #addresses(services: readonly string[]): Promise<string[]> {
    return Promise.all(services.map(async (service) => (await this.#attachment(service)).address))
  }

  /** The address is cached, because a container that is off the network has none. */
  async #attachment(service: string): Promise<Attachment> {
    const known = this.#attachments.get(service)
    if (known !== undefined) return known
    const format = '{{range $name, $net := .NetworkSettings.Networks}}{{$name}} {{$net.IPAddress}}{{end}}'
    const found = await this.#engine.docker('inspect', '--format', format, this.#container(service))
    const [network = '', address = ''] = found.trim().split(' ')
    const attachment = { network, address }
    this.#attachments.set(service, attachment)
    return attachment
  }

  #container(service: string): string {
    const id = this.#containers.get(service)
    if (id === undefined) throw new Error(`there is no container of ${service}`)
    return id
  }

  #compose(...args: string[]): Promise<string> {
    return this.#engine.compose(this.#variables, ...args)
  }
}
