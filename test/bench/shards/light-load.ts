/** The part `light`: clusters at rest, and with a few records per second and one reader. */
import { setTimeout as delay } from 'node:timers/promises'
import { BareCluster } from '../bare-node/bare-cluster.ts'
import { coreMeter, memoryMb, newTopic, type Target } from '../cluster-target.ts'
import type { PacedLoad, PacedResult } from '../paced-load.ts'
import { Samples } from '../samples.ts'
import { warmUp } from '../warm-up.ts'
import type { LoadClient } from './clients.ts'
import {
  addRound,
  type Figures,
  measurePaced,
  PARTITIONS,
  type Plan,
  shardCountOf,
  startTargets,
  waitingMeter,
  warmUpSecondsOf,
} from './plan.ts'

const RATES = [50, 300]
/** Above the measured rates, so that code is compiled sooner, but still a light load. */
const WARM_UP_RATE = 600
const LEAD_SECONDS = 0.5
/** After a load, the nodes still flush their logs and collect garbage. */
const SETTLE_MS = 3000
const TOPIC = 'light'

interface System extends Pick<Target, 'pids'> {
  paced(client: LoadClient, load: PacedLoad): Promise<PacedResult>
}

export async function lightLoad(plan: Plan): Promise<Samples> {
  await using running = new AsyncDisposableStack()
  const systems = await startSystems(running, plan.systems)
  const measure = (system: System, client: LoadClient, rate: number, seconds: number): Promise<Figures> =>
    measurePaced(system, { partitions: PARTITIONS, rate, leadSeconds: LEAD_SECONDS, seconds }, (load) =>
      system.paced(client, load),
    )
  for (const [name, system] of systems) {
    const warmUpRound = async () => {
      let cores = 0
      for (const client of plan.clients.values())
        cores += (await measure(system, client, WARM_UP_RATE, plan.seconds / 2))['cores']!
      return { cores: cores / plan.clients.size }
    }
    await warmUp(name, ['cores'], warmUpRound, warmUpSecondsOf(name, plan))
  }
  const samples = new Samples()
  for (let round = 0; round < plan.rounds; round++) {
    for (const rate of RATES.toReversed())
      for (const [index, [clientName, client]] of [...plan.clients].entries())
        for (const [name, system] of systems) {
          // The bare servers have their own client, so once in each round is enough.
          if (name === 'bare-node' && index > 0) continue
          const waitingCores = waitingMeter(systems.values(), system)
          const figures = await measure(system, client, rate, plan.seconds)
          const row = `${rate} records/s, ${name === 'bare-node' ? '' : `${clientName}, `}${name}`
          addRound(samples, row, {
            ...figures,
            shards: shardCountOf(system),
            'waiting cores': waitingCores(),
          })
        }
    await measureRest(systems, plan.seconds, samples)
  }
  return samples
}

/** One topic serves all rounds, because the first write to a partition costs more than a light load does. */
async function startSystems(
  running: AsyncDisposableStack,
  names: readonly string[],
): Promise<Map<string, System>> {
  const systems = new Map<string, System>()
  const clusters = names.filter((name) => name !== 'bare-node')
  for (const [name, target] of await startTargets(running, clusters)) {
    running.use(await newTopic(target, TOPIC, PARTITIONS))
    const topic = { target, name: TOPIC }
    systems.set(name, { pids: target.pids, paced: (client, load) => client.paced(topic, load, PARTITIONS) })
  }
  if (names.includes('bare-node')) {
    const bare = running.use(await BareCluster.start())
    systems.set('bare-node', { pids: bare.pids, paced: (_, load) => bare.paced(load) })
  }
  return systems
}

/** All systems rest at the same time, without clients. */
async function measureRest(
  systems: ReadonlyMap<string, System>,
  seconds: number,
  samples: Samples,
): Promise<void> {
  await delay(SETTLE_MS)
  const meters = [...systems].map(([name, system]) => ({ name, system, cores: coreMeter(system) }))
  await delay(2000 * seconds)
  for (const { name, system, cores } of meters)
    addRound(samples, `at rest, ${name}`, {
      cores: cores(),
      'memory MB': memoryMb(system),
      shards: shardCountOf(system),
    })
}
