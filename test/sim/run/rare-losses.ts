/**
 * Makes faults that may destroy acknowledged records rare, because the checks must exempt those records.
 *
 * One seed in six keeps all of its faults. The others keep those that their replication and flush policy must survive.
 */
import { type Rng, seededRng } from '@millrace/base'
import { nodePlans } from '../cluster/node-plan.ts'
import { DATA_LOSS_KINDS, type FaultEvent } from '../fault/fault-event.ts'
import { shuffled } from '../fault/shuffled.ts'
import { dataTopic } from '../workload/names.ts'
import { leastInSync } from '../workload/operation.ts'
import type { Scenario } from './scenario.ts'
import type { SwarmConfig } from './swarm-config.ts'

const LOSSY_ONE_IN = 6

export function withRareLosses(scenario: Scenario): Scenario {
  const { seed, config } = scenario
  const rng = seededRng(seed).fork('rare-losses')
  const hasRecords = config.load.producers > 0 || (config.transactions ?? config.queues ?? config.schemas)
  if (!hasRecords || rng.fork('lossy').below(LOSSY_ONE_IN) === 0) return scenario
  const { flushPolicy, restartFlushPolicy = flushPolicy, ...rest } = config
  const isFlushed = flushPolicy === 'commit' && restartFlushPolicy === 'commit'
  // Unflushed records survive kills, but no power cuts. So a seed keeps either its flush policy or its power cuts.
  if (config.load.flushPolicies === true || (!isFlushed && rng.fork('unflushed').below(2) === 0)) {
    return {
      ...scenario,
      config: { ...config, faults: { ...config.faults, hasNoPowerCuts: true } },
      faults: withLostDisks(scenario, 0, rng).flatMap(withoutPowerCut),
    }
  }
  return {
    ...scenario,
    config: isFlushed ? config : { ...rest, flushPolicy: 'commit' },
    faults: withLostDisks(scenario, smallestMinimum(scenario) - 1, rng),
  }
}

/** The smallest `min.insync.replicas` under which records can be acknowledged. */
function smallestMinimum({ config, operations }: Scenario): number {
  const dataTopics = Array.from({ length: config.load.dataTopics }, (_, i) => dataTopic(i))
  const minimums = operations.flatMap((operation) => {
    if (operation.kind === 'minimum') return operation.replicas
    const isData = operation.kind === 'create' && dataTopics.includes(operation.topic)
    return isData ? leastInSync(operation.replicas ?? 1) : []
  })
  return Math.min(leastInSync(Math.min(3, config.brokers)), ...minimums)
}

/** @returns the faults, of which only those on so many brokers may destroy data */
function withLostDisks({ config, faults }: Scenario, brokersMax: number, rng: Rng): FaultEvent[] {
  const victims = brokersOf(config).filter((name) => faults.some((fault) => loserOf(fault) === name))
  const spared: (string | null)[] = shuffled(victims, rng.fork('victims')).slice(brokersMax)
  return faults.filter((fault) => !spared.includes(loserOf(fault)))
}

function brokersOf(config: SwarmConfig): string[] {
  return nodePlans(config).flatMap(({ name, isBroker }) => (isBroker ? name : []))
}

/** @returns the machine whose data the fault may destroy; null if there is none */
function loserOf(fault: FaultEvent): string | null {
  const mayDestroy = fault.kind === 'restore-snapshot' || DATA_LOSS_KINDS.has(fault.kind)
  return mayDestroy && 'node' in fault ? fault.node : null
}

function withoutPowerCut(fault: FaultEvent): FaultEvent[] {
  if (fault.kind !== 'power-cut' && fault.kind !== 'power-cut-at-write' && fault.kind !== 'power-cut-all')
    return [fault]
  const { atMs, downMs } = fault
  return ('nodes' in fault ? fault.nodes : [fault.node]).map((node) => ({ atMs, kind: 'kill', node, downMs }))
}
