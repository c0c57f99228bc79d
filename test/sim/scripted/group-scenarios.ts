/** Traps of consumer groups. */
import { assert } from '@millrace/base'
import { attempt, ScriptedClient } from './scripted-client.ts'
import { requireServing, type ScriptedScenario } from './scripted-cluster.ts'

/** Long enough for a broker that came back to be in sync again. */
const SETTLED_MS = 10_000

const lonelyCommit: ScriptedScenario = {
  id: 'commit-outlives-coordinator',
  title: 'an acknowledged commit is there after the death of a coordinator that no other node could hear',
  shape: { controllers: 1, brokers: 3 },
  script(cluster) {
    const { world, brokers, controllers } = cluster
    const client = new ScriptedClient(cluster)
    client.createTopic('data', 1, 3)
    let acknowledged = client.commit('readers', 'data', 0)
    // Each broker takes its turn, so that one of them is the coordinator.
    for (const [turn, broker] of brokers.entries()) {
      world.runFor(SETTLED_MS)
      for (const other of [...brokers, ...controllers])
        if (other !== broker) world.network.cut(broker.plan.name, other.plan.name)
      acknowledged = attempt(() => client.commit('readers', 'data', turn + 1)) ?? acknowledged
      broker.kill()
      world.runFor(SETTLED_MS)
      world.network.healAll()
      broker.start()
      requireServing(cluster)
      const found = client.committed('readers')
      assert(found >= acknowledged, `the commit of ${acknowledged} was acknowledged, and ${found} is there`)
    }
  },
}

export const groupScenarios: readonly ScriptedScenario[] = [lonelyCommit]
