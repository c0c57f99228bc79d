/**
 * A cluster whose nodes are told only how to find each other, and in which weeks can pass.
 *
 * Owns: the nodes' settings, the machines of the clients, and the date. Must not know: the applications.
 */
import { formatBootstrapServers, nodeSettings, planRoles } from '@millrace/base'
import type { ClusterSize, TimerId, Timers } from '@millrace/base'
import { loadConfig, preloadInlineShard } from '@millrace/server'
import type { SimNode, World } from '@millrace/sim'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import { setTrueTime, WALL_START_MS } from '../cluster/cluster-target.ts'
import { type NodePlan, PORTS } from '../cluster/node-plan.ts'
import { type LoadedPlans, SimCluster } from '../cluster/sim-cluster.ts'

const ALLOWED_KEYS = new Set(['node.id', 'listeners', 'process.roles', 'controller.quorum.voters'])
/** The time for heartbeats to spread the new date, and for a retention check to end. */
const SPREAD_MS = 2000

/** The machines have loopback addresses, because any other would need `allow.insecure`. Call this before the simulation. */
export async function loadDefaultPlans(size: ClusterSize): Promise<LoadedPlans> {
  await preloadInlineShard()
  const addressOf = (id: number): string => `127.0.1.${id}`
  const roles = planRoles(size).map(({ id, role }) => ({
    id,
    role,
    listen: `${addressOf(id)}:${PORTS[role]}`,
  }))
  const plans = [...Map.groupBy(roles, ({ id }) => id)].map(([id, own]): NodePlan => ({
    id,
    name: addressOf(id),
    isController: own.some(({ role }) => role === 'controller'),
    isBroker: own.some(({ role }) => role === 'broker'),
    settings: nodeSettings(roles, id),
    flushPolicies: [],
    shards: [],
  }))
  const load = async ({ settings }: NodePlan) => {
    const flags = Object.entries(settings).map(([key, value]) => ({
      key,
      value: String(value),
      origin: 'plan',
    }))
    return [await loadConfig({ isSimulated: true, flags })]
  }
  return { plans, bootstrap: formatBootstrapServers(roles), loaded: await Promise.all(plans.map(load)) }
}

export class DefaultCluster extends SimCluster {
  /** The pending retention checks of each broker's latest process. */
  readonly #retentionTimers = new Map<ClusterNode, Map<TimerId, () => void>>()
  #skippedMs = 0

  constructor(world: World, plans: LoadedPlans) {
    super(world, plans)
    const intervalMs = plans.loaded[0]![0]!.values['log.retention.check.interval.ms']
    for (const node of this.brokers) node.wrapTimers = (timers) => this.#watchTimers(node, timers, intervalMs)
  }

  /** The true wall time. */
  get nowAt(): number {
    return WALL_START_MS + Math.floor(this.world.nowMs) + this.#skippedMs
  }

  /** Whether every node serves, and every replica is in sync. */
  get isHealthy(): boolean {
    const image = this.checks.image.latest
    if (image === null || this.active === null) return false
    return (
      this.nodes.every(({ running, hasCaughtUp }) => running !== null && hasCaughtUp) &&
      [...image.brokers.values()].every(({ fenced, isDiskFull }) => !fenced && !isDiskFull) &&
      [...image.topics.values()].every(({ partitions }) =>
        partitions.every(({ isr, replicas }) => isr.length === replicas.length),
      )
    )
  }

  /** The keys that running nodes were given, apart from those by which they find each other. */
  get optionsInUse(): string[] {
    const keys = this.nodes.flatMap(({ view }) => [...view!.staticEntries.keys()])
    return [...new Set(keys).difference(ALLOWED_KEYS)]
  }

  addMachine(name: string): SimNode {
    const machine = this.world.addNode(name)
    setTrueTime(this.world, machine)
    machine.clock.fastForward(this.#skippedMs)
    return machine
  }

  /** Moves the wall clocks of all machines, and lets retention see the new date. */
  fastForward(durationMs: number): void {
    this.#skippedMs += durationMs
    for (const { clock } of this.world.nodes) clock.fastForward(durationMs)
    this.world.runFor(SPREAD_MS)
    this.checkRetention()
  }

  /**
   * Restarts the nodes without their clock checkpoints, so that offsets expire by the new date. To wait two hours for settled time
   * would take minutes of CPU time.
   */
  settleTime(): void {
    for (const node of this.nodes) node.kill()
    for (const node of this.nodes) {
      const { disk } = node.machine
      for (const path of disk.files()) if (path.includes('/clock-checkpoint')) disk.deleteAtRest(path)
      node.start()
    }
  }

  /** Starts the brokers' next retention check now. To wait five minutes for each one would take most of a run's CPU time. */
  checkRetention(): void {
    for (const [{ machine }, pending] of this.#retentionTimers) {
      if (machine.state !== 'running') continue
      machine.run(({ timers }) => {
        for (const [timer, fire] of Array.from(pending)) {
          timers.cancel(timer)
          fire()
        }
      })
    }
    this.world.runFor(SPREAD_MS)
  }

  #watchTimers(node: ClusterNode, timers: Timers, intervalMs: number): Timers {
    const pending = new Map<TimerId, () => void>()
    this.#retentionTimers.set(node, pending)
    return {
      endOfTurn: (callback) => timers.endOfTurn(callback),
      after(delayMs, callback) {
        if (delayMs !== intervalMs) return timers.after(delayMs, callback)
        const fire = (): void => void (pending.delete(timer) && callback())
        const timer = timers.after(delayMs, fire)
        pending.set(timer, fire)
        return timer
      },
      cancel(timer) {
        pending.delete(timer)
        timers.cancel(timer)
      },
    }
  }
}
