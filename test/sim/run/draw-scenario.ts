/** Draws a run's configuration, operations and faults from a seed. */
import { seededRng } from '@millrace/base'
import { nodePlans } from '../cluster/node-plan.ts'
import { DATA_LOSS_KINDS, type FaultEvent } from '../fault/fault-event.ts'
import { planFaults, planShardFaults } from '../fault/fault-plan.ts'
import { planGrayFaults } from '../fault/gray-fault.ts'
import { planRestores } from '../fault/snapshot-faults.ts'
import { schemaConfig } from '../schemas/schema-load.ts'
import { planWorkload, targetsOf } from '../workload/workload-plan.ts'
import { withRareLosses } from './rare-losses.ts'
import type { Scenario } from './scenario.ts'
import { type SwarmConfig, swarmConfig } from './swarm-config.ts'
import { maybeWithWrongClock } from './wrong-clock.ts'

const FAULTS_FROM_MS = 300
/** Most runs with schemas have no faults until then, or many would end before their first schema. */
const WARM_UP_MS = 3000

export function drawScenario(seed: number): Scenario {
  return maybeWithWrongClock(scenarioOf(seed, swarmConfig(seed)))
}

export function drawSchemaScenario(seed: number): Scenario {
  const scenario = scenarioOf(seed, schemaConfig(seed))
  const faultsFromMs = seededRng(seed).fork('early-faults').below(4) === 0 ? 0 : WARM_UP_MS
  return { ...scenario, faults: scenario.faults.filter(({ atMs }) => atMs >= faultsFromMs) }
}

/** Draws the operations and faults for this configuration. */
export function scenarioOf(seed: number, config: SwarmConfig): Scenario {
  const plans = nodePlans(config)
  const voters = plans.filter(({ isController }) => isController)
  // One broker keeps its data, so that clients always have a broker to talk to.
  const keeper = plans.find(({ isBroker }) => isBroker)?.name
  const rng = seededRng(seed).fork('scenario')
  const faults = planFaults({
    rng: rng.fork('faults'),
    nodes: plans.map(({ name }) => name),
    kinds: config.faults.kinds,
    startMs: FAULTS_FROM_MS,
    endMs: config.chaosMs,
    everyMs: config.faults.everyMs,
    dataLossNodesMax: losersMax(config),
  }).filter((fault) => !DATA_LOSS_KINDS.has(fault.kind) || !('node' in fault) || fault.node !== keeper)
  const shardFaults =
    config.shards === undefined || config.faults.kinds.length === 0
      ? []
      : planShardFaults(rng.fork('shard-faults'), plans, FAULTS_FROM_MS, config.chaosMs)
  const grayFaults =
    config.grayFault === undefined
      ? []
      : planGrayFaults(seededRng(seed).fork('gray-faults'), plans, config.chaosMs)
  return withRareLosses({
    seed,
    config,
    operations: planWorkload(
      rng.fork('workload'),
      targetsOf(
        config,
        voters.map(({ id }) => id),
      ),
    ),
    faults: [...faults, ...shardFaults, ...restoresOf(seed, config), ...grayFaults].toSorted(
      (a, b) => a.atMs - b.atMs,
    ),
  })
}

function restoresOf(seed: number, config: SwarmConfig): FaultEvent[] {
  // The checks of object storage allow no loss of acknowledged records.
  if (config.faults.kinds.length === 0 || config.tiering !== undefined) return []
  const brokers = nodePlans(config).filter(({ isBroker }) => isBroker)
  // The first broker keeps its data, and a restored voter could vote twice.
  const victims = brokers.slice(1).flatMap(({ name, isController }) => (isController ? [] : [name]))
  return planRestores(
    seededRng(seed).fork('restores'),
    victims,
    brokers.map(({ name }) => name),
    config.chaosMs,
  )
}

/** A minority of the controllers may lose data; none if the voter set can change. */
function losersMax({ controllers, load }: SwarmConfig): number {
  return load.voterChanges ? 0 : (controllers - 1) / 2
}
