import { probeFetchLimits } from '../invariant/fetch-limit-probe.ts'
import { probeFetches } from '../invariant/fetch-probe.ts'
import { probeWriteOrder } from '../invariant/write-order-probe.ts'
import { requireServing, type ScriptedScenario } from './scripted-cluster.ts'
import { sendfileScenarios } from './sendfile-scenarios.ts'

const SEVEN_SHARDS = { controllers: 1, shards: [7] } as const
const SLOW_EVENT_MS = 40

const wakeUps: ScriptedScenario = {
  id: 'shards-wake-fetches',
  title: "a fetch on any shard gets each of another shard's records at once",
  shape: { ...SEVEN_SHARDS, brokers: 2, sendfileBytes: 1 },
  script: (cluster) =>
    probeFetches(cluster, {
      replicas: cluster.brokers,
      isDone: (records) => records === 100,
      // While a fetch waits for a slow shard's read, the other shards' changes overtake it.
      beforeWrite(rng) {
        for (const thread of cluster.brokers[0]!.machine.threads)
          thread.setEventMs(rng.below(3) === 0 ? 10 : 0)
      },
    }),
}

const deaths: ScriptedScenario = {
  id: 'shards-die-under-fetches',
  title: "a waiting fetch outlasts the death of its partitions' shards",
  shape: SEVEN_SHARDS,
  script(cluster) {
    const { machine } = cluster.brokers[0]!
    probeFetches(cluster, {
      replicas: cluster.brokers,
      isDone: (records) => records === 80,
      beforeWrite(rng) {
        if (rng.below(5) === 0) machine.threads[rng.below(machine.threads.length)]?.terminate()
      },
    })
  },
}

const deathDuringStart: ScriptedScenario = {
  id: 'shards-die-during-start',
  title: "a broker does not go on without a shard that has died at any step of the broker's start",
  shape: SEVEN_SHARDS,
  script(cluster) {
    const { world } = cluster
    const broker = cluster.brokers[0]!
    for (let delayMs = 0, hadStarted = false; !hadStarted; delayMs += SLOW_EVENT_MS) {
      broker.kill()
      broker.start()
      world.runUntil(() => broker.machine.threads.length === 7, 10_000, 'the launch of the shards')
      const [, slow, dying] = broker.machine.threads
      slow!.setEventMs(SLOW_EVENT_MS)
      world.runFor(delayMs)
      hadStarted = broker.running !== null
      broker.killThread(dying!)
      world.runFor(2 * SLOW_EVENT_MS)
      slow!.setEventMs(0)
      requireServing(cluster)
      world.runUntil(
        () => broker.machine.threads.length === 7,
        10_000,
        `seven shards after a death at ${delayMs} ms`,
      )
    }
  },
}

const firewall: ScriptedScenario = {
  id: 'shards-behind-firewall',
  title: "replication goes on, and writes keep their order, when a firewall blocks the shards' ports",
  shape: { controllers: 1, brokers: 2, shards: [4], hasFirewall: true },
  script: probeWriteOrder,
}

const deathsBehindFirewall: ScriptedScenario = {
  id: 'shards-die-behind-firewall',
  title: 'followers whose fetches are forwarded outlast the deaths of both shards',
  shape: { ...SEVEN_SHARDS, brokers: 2, hasFirewall: true },
  script: (cluster) => deaths.script(cluster),
}

const fetchLimits = [
  { id: 'one', shards: 1, sendfileBytes: 20_000 },
  { id: 'seven', shards: 7, sendfileBytes: 20_000 },
].map(({ id, shards, sendfileBytes }): ScriptedScenario => ({
  id: `shards-fetch-limit-${id}`,
  title: `a fetch gets the batches that fit its limits, in the order of its partitions (${id})`,
  shape: { controllers: 1, shards: [shards], sendfileBytes },
  script: (cluster) => probeFetchLimits(cluster, (sessions) => sessions >= 25),
}))

export const shardScenarios: readonly ScriptedScenario[] = [
  wakeUps,
  deaths,
  deathDuringStart,
  firewall,
  deathsBehindFirewall,
  ...fetchLimits,
  ...sendfileScenarios.map((scenario) => ({
    ...scenario,
    id: `shards-${scenario.id}`,
    shape: { ...scenario.shape, ...SEVEN_SHARDS },
  })),
]
