/** The faults that a workload adds to those of the cluster: faults of its clients, and faults at critical moments. */
import type { Rng } from '@millrace/base'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { FaultConfig } from '../run/swarm-config.ts'
import { START_MS } from '../workload/names.ts'
import type { FaultEvent } from './fault-event.ts'
import { planFaults } from './fault-plan.ts'
import type { Nemesis } from './nemesis.ts'

const AMBUSH_MS_MAX = 5000

/** @param clients their machines. @param meanMs the mean time between two faults */
export function planClientFaults(
  { world, brokers }: SimCluster,
  clients: readonly string[],
  endMs: number,
  meanMs: number,
): FaultEvent[] {
  const everyone = [...clients, ...brokers.map(({ plan }) => plan.name)]
  const rng = world.rng('client-faults')
  const plan = { rng, startMs: START_MS, endMs, dataLossNodesMax: 0, everyMs: 2 * meanMs }
  return [
    ...planFaults({ ...plan, nodes: clients, kinds: ['kill', 'pause', 'isolate'] }),
    ...planFaults({ ...plan, nodes: everyone, kinds: ['slow-link', 'clog', 'reset', 'cut-one-way'] }),
  ]
}

/** Hits a broker now, because random faults rarely fall between a write and its commit. @returns when the fault ends */
export function ambush(
  nemesis: Nemesis,
  rng: Rng,
  node: string,
  atMs: number,
  { hasNoPowerCuts }: FaultConfig,
): number {
  const durationMs = rng.below(AMBUSH_MS_MAX)
  const choice = rng.below(4)
  if (choice === 0 || (choice === 1 && hasNoPowerCuts === true))
    nemesis.schedule([{ atMs, kind: 'kill', node, downMs: durationMs }])
  else if (choice === 1)
    nemesis.schedule([{ atMs, kind: 'power-cut', node, downMs: durationMs, mode: 'random' }])
  else nemesis.strike({ atMs, kind: 'isolate', node, durationMs })
  return atMs + durationMs
}
