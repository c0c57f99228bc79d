/** Brokers with seven shards, whose clients mostly connect to another shard than their partition's. */
import { probeFetches } from '../invariant/fetch-probe.ts'
import type { ScriptedScenario } from './scripted-cluster.ts'
import { sendfileScenarios } from './sendfile-scenarios.ts'

const SEVEN_SHARDS = { controllers: 1, shards: [7] } as const

const wakeUps: ScriptedScenario = {
  id: 'shards-wake-fetches',
  title: "a fetch on any shard gets each of another shard's records at once",
  shape: { ...SEVEN_SHARDS, brokers: 2, sendfileBytes: 1 },
  script: (cluster) => probeFetches(cluster, { replicas: cluster.brokers, records: 150 }),
}

const deaths: ScriptedScenario = {
  id: 'shards-die-under-fetches',
  title: "a waiting fetch outlasts the death of its partitions' shards",
  shape: SEVEN_SHARDS,
  script(cluster) {
    const { machine } = cluster.brokers[0]!
    probeFetches(cluster, {
      replicas: cluster.brokers,
      records: 80,
      beforeWrite(rng) {
        if (rng.below(5) === 0) machine.threads[rng.below(machine.threads.length)]?.terminate()
      },
    })
  },
}

export const shardScenarios: readonly ScriptedScenario[] = [
  wakeUps,
  deaths,
  ...sendfileScenarios.map((scenario) => ({
    ...scenario,
    id: `shards-${scenario.id}`,
    shape: { ...scenario.shape, ...SEVEN_SHARDS },
  })),
]
