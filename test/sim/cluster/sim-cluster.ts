/** A cluster of real nodes in a simulated world. */
import { formatBootstrapServers } from '@millrace/base'
import type { LoadedConfig } from '@millrace/server'
import { EventKind, type World } from '@millrace/sim'
import { preloadRegistry } from '../../../packages/broker/src/index.ts'
import { holdersOf } from '../invariant/lost-records.ts'
import { type ClusterChecks, clusterChecks } from './cluster-checks.ts'
import { ClusterNode, METADATA_LOG } from './cluster-node.ts'
import { type ClusterShape, listeningRoles, loadPlan, type NodePlan, nodePlans } from './node-plan.ts'

export interface LoadedPlans {
  readonly plans: readonly NodePlan[]
  readonly bootstrap: string
  /** The result of `loadPlan` for each plan. */
  readonly loaded: readonly (readonly LoadedConfig[])[]
}

const SUPERVISE_MS = 500
const START_SPREAD_MS = 400

/** Loads the nodes' configurations. Call it before the simulation. */
export async function loadPlans(shape: ClusterShape): Promise<LoadedPlans> {
  if (shape.schemas !== undefined || shape.usesRegistry) await preloadRegistry()
  const plans = nodePlans(shape)
  return {
    plans,
    bootstrap: formatBootstrapServers(listeningRoles(shape)),
    loaded: await Promise.all(plans.map((plan) => loadPlan(plan))),
  }
}

export class SimCluster {
  readonly world: World
  readonly nodes: readonly ClusterNode[]
  readonly checks: ClusterChecks
  /** The addresses of all brokers. */
  readonly bootstrap: string
  /** When the last shard that has died is due to restart. */
  shardRestartAtMs = 0

  constructor(world: World, { plans, bootstrap, loaded }: LoadedPlans) {
    this.world = world
    this.checks = clusterChecks(
      world,
      plans,
      (id) => this.#mayForget(id),
      (place) =>
        holdersOf(this, place).some(
          (node) => node.mayHaveLost(place.topic) && node.acknowledgesUnflushed(place.topic),
        ),
    )
    this.bootstrap = bootstrap
    world.log.listeners.push(({ fields }) => {
      if ('restartInMs' in fields)
        this.shardRestartAtMs = Math.max(this.shardRestartAtMs, world.nowMs + Number(fields.restartInMs))
    })
    this.nodes = plans.map(
      (plan, index) =>
        new ClusterNode({
          world,
          machine: world.addNode(plan.name),
          plan,
          loaded: loaded[index]!,
          checks: this.checks,
        }),
    )
    for (const { name, hasFirewall = false } of plans) world.network.setFirewall(name, hasFirewall)
  }

  get controllers(): readonly ClusterNode[] {
    return this.nodes.filter(({ plan }) => plan.isController)
  }

  get brokers(): readonly ClusterNode[] {
    return this.nodes.filter(({ plan }) => plan.isBroker)
  }

  node(id: number): ClusterNode {
    const node = this.nodes.find((other) => other.id === id)
    if (node === undefined) throw new Error(`there is no node ${id}`)
    return node
  }

  nodeOn(machine: string): ClusterNode {
    const node = this.nodes.find(({ plan }) => plan.name === machine)
    if (node === undefined) throw new Error(`there is no node on ${machine}`)
    return node
  }

  /** The active controller; null while there is none. */
  get active(): ClusterNode | null {
    return this.nodes.find(({ quorum }) => quorum?.isActive === true) ?? null
  }

  /** Starts the nodes at slightly different times. */
  start(nodes = this.nodes): void {
    const rng = this.world.rng('start')
    for (const node of nodes) {
      this.world.scheduler.schedule(rng.below(START_SPREAD_MS), EventKind.task, null, () => node.start())
    }
    this.#superviseSoon()
  }

  /** The furthest that a jump has put any node's wall clock ahead; 0 if none has. */
  get clockAheadMsMax(): number {
    return Math.max(0, ...this.nodes.flatMap((node) => node.clockErrorsSince(0)))
  }

  #mayForget(id: number): boolean {
    const node = this.node(id)
    return node.hasFlippedBitsIn(METADATA_LOG) || (node.isDiskTouched && !node.plan.isController)
  }

  #superviseSoon(): void {
    this.world.scheduler.schedule(SUPERVISE_MS, EventKind.task, null, () => {
      for (const node of this.nodes) node.supervise()
      this.#superviseSoon()
    })
  }
}
