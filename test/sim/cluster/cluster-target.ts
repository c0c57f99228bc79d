/** Lets the nemesis act on a cluster through its `ClusterNode`s, so that they know what hit them. */
import { EventKind, type SimNode, type World } from '@millrace/sim'
import { DATA_LOSS_KINDS, type FaultEvent } from '../fault/fault-event.ts'
import type { FaultTarget } from '../fault/fault-target.ts'
import type { ClusterNode } from './cluster-node.ts'
import type { SimCluster } from './sim-cluster.ts'

/** 2026-01-01T00:00:00Z, when every simulation begins. */
export const WALL_START_MS = 1_767_225_600_000

export function clusterTarget(cluster: SimCluster): FaultTarget {
  const { world } = cluster
  const on = (machine: string): ClusterNode => cluster.nodeOn(machine)
  return {
    network: world.network,
    nodes: cluster.nodes.map(({ plan }) => plan.name),
    leader: () => cluster.active?.plan.name ?? null,
    isUp: (node) => on(node).isUp,
    start: (node) => on(node).start(),
    kill: (node) => on(node).kill(),
    stop: (node, onStopped) => on(node).stop(onStopped),
    snapshot: (node) => on(node).snapshot(),
    wipe: (node) => on(node).wipe(),
    powerCut: (node, mode) => on(node).powerCut(mode),
    powerCutAtWrite: (node, changes, mode, onCut) => on(node).powerCutAtWrite(changes, mode, onCut),
    pause: (node) => on(node).machine.pause(),
    resume: (node) => on(node).machine.resume(),
    setEventMs: (node, eventMs) => on(node).machine.setEventMs(eventMs),
    jumpWall: (node, deltaMs) => on(node).jumpWall(deltaMs),
    clock: (node) => on(node).machine.clock,
    disk: (node) => on(node).machine.disk,
    threads: (node) => on(node).machine.threads,
    killThread: (node, thread) => on(node).killThread(thread),
  }
}

/** Marks each node when a data-loss fault hits it. From then on it may halt, and the checks do not rely on it. */
export function markLosses(cluster: SimCluster, faults: readonly FaultEvent[]): void {
  for (const fault of faults) {
    if (!DATA_LOSS_KINDS.has(fault.kind) || !('node' in fault)) continue
    const node = cluster.nodeOn(fault.node)
    cluster.world.scheduler.schedule(fault.atMs, EventKind.fault, null, () => {
      node.isDiskTouched = true
    })
  }
}

/** Undoes the effects of faults that the nemesis does not undo. */
export function settleMachines(cluster: SimCluster, shortOneIn: number): void {
  for (const node of cluster.nodes) {
    const { machine } = node
    machine.disk.stopAfter(Infinity)
    machine.disk.setShortIo(shortOneIn)
    machine.clock.setRate(1)
    node.jumpWall(clockLagMs(cluster.world, machine))
  }
}

/** A machine that is added later needs this, because its wall clock begins at `WALL_START_MS` too. */
export function setTrueTime(world: World, machine: SimNode): void {
  machine.clock.jumpWall(clockLagMs(world, machine))
}

function clockLagMs({ nowMs }: World, { clock }: SimNode): number {
  return Math.round(WALL_START_MS + nowMs - clock.wallMs())
}
