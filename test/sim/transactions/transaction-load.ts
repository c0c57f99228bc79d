/** Draws the runs of `--transactions`: the usual clusters and faults, with transactional clients instead of the others. */
import { type Rng, seededRng } from '@millrace/base'
import { scenarioOf } from '../run/draw-scenario.ts'
import type { Scenario } from '../run/scenario.ts'
import { swarmConfig } from '../run/swarm-config.ts'

export interface TransactionLoad {
  /** How many clients use our producer, each with a transactional id of its own. */
  readonly producers: number
  /** One more client uses the first producer's id. */
  readonly hasRival: boolean
  /** The generations of the raw clients. */
  readonly raw: readonly ('old' | 'new')[]
  /** The number of members that run a transform. */
  readonly transformers: number
  readonly timeoutMs: number
  /** The longest pause between two transactions of a client. */
  readonly pauseMsMax: number
  /** Whether the coordinators' topics are compacted all the time. */
  readonly compactsCoordinators: boolean
  /** Whether an operator moves partitions, elects leaders and deletes records. */
  readonly hasOperator: boolean
  /** One in so many markers and coordinator records brings a fault on the broker that writes it; 0: none. */
  readonly ambushOneIn: number
  /** Mean time between two faults that hit clients; 0: none. */
  readonly clientFaultsEveryMs: number
}

/** Most runs have no faults until then, or many would end before their first transaction. */
const WARM_UP_MS = 3000
const BROKERS = [1, 2, 3, 3, 3, 3, 4]

export function drawTransactionScenario(seed: number): Scenario {
  const config = swarmConfig(seed)
  const rng = seededRng(seed).fork('transactions')
  const load = drawLoad(rng)
  const scenario = scenarioOf(seed, {
    ...config,
    controllers: config.controllers === 5 ? 3 : config.controllers,
    brokers: BROKERS[rng.fork('brokers').below(BROKERS.length)]!,
    cleanerMs: 300 + rng.fork('cleaner').below(2000),
    retentionCheckMs: 500 + rng.fork('retention').below(3000),
    chaosMs: 8000 + rng.fork('chaos').below(12_000),
    load: { admins: 1, producers: 0, operations: 0, topicNames: 1, dataTopics: 0, voterChanges: false },
    transactions:
      config.protocols === undefined ? load : { ...load, transformers: Math.max(2, load.transformers) },
  })
  const faultsFromMs = rng.fork('early-faults').below(5) === 0 ? 0 : WARM_UP_MS
  return { ...scenario, faults: scenario.faults.filter(({ atMs }) => atMs >= faultsFromMs) }
}

function drawLoad(rng: Rng): TransactionLoad {
  const below = (label: string, limit: number): number => rng.fork(label).below(limit)
  const raw = (['old', 'new'] as const).filter((generation) => below(generation, 3) !== 0)
  const producers = Math.max(below('producers', 3), raw.length === 0 ? 1 : 0)
  return {
    producers,
    hasRival: producers > 0 && below('rival', 2) === 0,
    raw,
    transformers: below('transform', 2) * (1 + below('transformers', 3)),
    timeoutMs: 1000 + below('timeout', 5000),
    pauseMsMax: [40, 150, 500][below('pause', 3)]!,
    compactsCoordinators: below('compaction', 3) !== 0,
    hasOperator: below('operator', 2) === 0,
    ambushOneIn: [0, 30, 100][below('ambush', 3)]!,
    clientFaultsEveryMs: [0, 500, 1500, 4000][below('client-faults', 4)]!,
  }
}
