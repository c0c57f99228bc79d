/**
 * Three pods of the chart, each a broker and a controller; broker-N is the pod millrace-N. To stop or kill a node deletes its pod.
 * The next pod waits for `start`, and then has a new address. So a container that restarts in its pod has ended by itself.
 */
import { globSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { ChartRelease, imageValue, type Pod } from '../../test/rig/chart-release.ts'
import { ContainerLinks } from '../../test/rig/container-links.ts'
import type { ChaosTarget, NodeState } from './chaos-target.ts'
import type { FaultKind } from './fault.ts'

export const NOT_ON_KUBERNETES: ReadonlyMap<FaultKind, string> = new Map([
  ['full-disk', "the pods' volumes share this machine's disk; use --target local or compose"],
  ['clock', "the pods share this machine's clock; use --target local or compose"],
  ['clock-year', "the pods share this machine's clock; use --target local or compose"],
  ['hung-disk', "the pods' volumes share this machine's disk; use --target local or compose"],
  ['slow-disk', "the pods' volumes share this machine's disk; use --target local or compose"],
  ['corrupt', "files in the pods' volumes are left alone; use --target local or compose"],
  ['isolated-leader', 'each broker is also a controller; use --target local or compose'],
])

const NODES = ['broker-0', 'broker-1', 'broker-2']

/** This process must be in the cluster's network. @param image is in the cluster already */
export async function startKubernetes(image: string): Promise<ChaosTarget> {
  await using onFailure = new AsyncDisposableStack()
  const release = onFailure.use(await ChartRelease.open('chaos'))
  await release.upgrade({ image: imageValue(image), insecure: true })
  await release.holdNewPods()
  onFailure.move()
  return new KubernetesTarget(release)
}

class KubernetesTarget implements ChaosTarget {
  readonly bootstrap: string
  readonly clientPrefix = 'scripts/kubernetes exec'
  readonly nodes = NODES
  readonly missing = NOT_ON_KUBERNETES
  /** A replacement pod has no packet filter rules, and a new address. */
  readonly forgetsLinkFaults = { ofSender: true, ofReceiver: true }
  readonly wipeFreesDisk = true
  readonly #release: ChartRelease
  readonly #links = new ContainerLinks()
  /** Ids of containers. */
  readonly #paused = new Set<string>()
  /** By the pod's uid. Kubernetes forgets a pod's restarts when it is deleted. */
  readonly #crashes = new Map<string, string>()

  constructor(release: ChartRelease) {
    this.#release = release
    this.bootstrap = NODES.map((_, id) => `${release.hostOf(id)}:9092`).join(',')
  }

  async states(): Promise<ReadonlyMap<string, NodeState>> {
    const states = new Map<string, NodeState>(NODES.map((node) => [node, 'down']))
    for (const { id, running } of await this.#pods())
      if (running !== null)
        states.set(NODES[id]!, this.#paused.has(running.containerId) ? 'paused' : 'running')
    return states
  }

  async crashes(): Promise<readonly string[]> {
    await this.#pods()
    return [...this.#crashes.values()]
  }

  /** The node freezes first. Otherwise it would begin a clean shutdown, or the kubelet would restart it in its pod. */
  async kill(node: string): Promise<void> {
    const pid = await this.#pidOf(node)
    process.kill(pid, 'SIGSTOP')
    await this.#release.kubectl('delete', podName(node), '--force', '--wait=false')
    try {
      process.kill(pid, 'SIGKILL')
    } catch (error) {
      // The kubelet was faster.
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
    }
  }

  async stop(node: string): Promise<void> {
    await this.crashes()
    await this.#release.delete([podName(node)])
  }

  start(node: string): Promise<void> {
    return this.#release.admit(NODES.indexOf(node))
  }

  async pause(node: string): Promise<void> {
    const { containerId } = await this.#running(node)
    process.kill(brokerProcessOf(containerId), 'SIGSTOP')
    this.#paused.add(containerId)
  }

  async resume(node: string): Promise<void> {
    const { containerId } = await this.#running(node)
    process.kill(brokerProcessOf(containerId), 'SIGCONT')
    this.#paused.delete(containerId)
  }

  async cut(from: string, to: string): Promise<void> {
    await this.#links.cut(await this.#pidOf(from), [(await this.#running(to)).address])
  }

  async isolate(node: string, oneWay: boolean): Promise<void> {
    const others = (await this.#pods()).filter(({ id }) => NODES[id] !== node)
    const addresses = others.flatMap(({ running }) => running?.address ?? [])
    await this.#links[oneWay ? 'cut' : 'isolate'](await this.#pidOf(node), addresses)
  }

  async slow(node: string): Promise<void> {
    await this.#links.slow(await this.#pidOf(node))
  }

  heal(): Promise<void> {
    return this.#links.heal()
  }

  fillDisk(): Promise<void> {
    return refuse('full-disk')
  }

  freeDisk(): Promise<void> {
    return refuse('full-disk')
  }

  setClock(): Promise<void> {
    return refuse('clock')
  }

  delaySyncs(): Promise<void> {
    return refuse('slow-disk')
  }

  corruptSegment(): Promise<boolean> {
    return refuse('corrupt')
  }

  async wipe(node: string): Promise<void> {
    const volume = await this.#release.volumeOf(NODES.indexOf(node))
    for (const name of readdirSync(volume)) rmSync(join(volume, name), { recursive: true })
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#release[Symbol.asyncDispose]()
  }

  async #pods(): Promise<Pod[]> {
    const pods = await this.#release.pods()
    for (const { id, uid, restarts } of pods)
      if (restarts > 0)
        this.#crashes.set(uid, `${NODES[id]} ended by itself or failed its liveness probe, ${restarts} ×`)
    return pods
  }

  async #running(node: string): Promise<NonNullable<Pod['running']>> {
    const running = (await this.#pods()).find(({ id }) => NODES[id] === node)?.running ?? null
    if (running === null) throw new Error(`${node} is down`)
    return running
  }

  async #pidOf(node: string): Promise<number> {
    return brokerProcessOf((await this.#running(node)).containerId)
  }
}

function podName(node: string): string {
  return `pod/millrace-${NODES.indexOf(node)}`
}

function refuse(kind: FaultKind): Promise<never> {
  return Promise.reject(new Error(NOT_ON_KUBERNETES.get(kind)))
}

/** containerd knows only the pids of the cluster's namespace. The container's cgroup lists those of ours. */
function brokerProcessOf(containerId: string): number {
  const processes = globSync(`/sys/fs/cgroup/{,pids/}millrace-kubernetes-*/**/${containerId}/cgroup.procs`)
    .flatMap((path) => readFileSync(path, 'utf8').match(/\d+/g) ?? [])
    .map((pid) => ({ pid, status: readFileSync(`/proc/${pid}/status`, 'utf8') }))
  // The container's first process only limits the time of the broker's shutdown.
  const first = processes.find(({ status }) => /^NSpid:.*\t1$/m.test(status))
  const broker = processes.find(({ status }) => status.includes(`\nPPid:\t${first?.pid}\n`))
  if (broker === undefined) throw new Error(`the container ${containerId} has ended`)
  return Number(broker.pid)
}
