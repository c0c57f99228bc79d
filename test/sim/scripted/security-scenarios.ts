/** A broker that no longer learns of changes to users and ACLs. */
import { assert } from '@millrace/base'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { FOUNDER, type SecurityLoad, VAULT } from '../security/accounts.ts'
import { SecurityRun } from '../security/security-run.ts'
import { cutOff, reconnect, requireServing, type ScriptedScenario } from './scripted-cluster.ts'

const LOAD: SecurityLoad = { changeEveryMs: 1000, firstUserMs: 0, earlyKills: 0 }
const AGE_MS_MAX = 20_000
const CALL_MS = 60_000
const WARNING = 'may have changed'

function secure(cluster: SimCluster, load: SecurityLoad): SecurityRun {
  const run = new SecurityRun(cluster, load)
  run.setUp([{ principal: 'User:nobody', operation: 'read', resourceType: 'topic', resourceName: VAULT }], [])
  return run
}

function deleteFounder({ world }: SimCluster, { machine, administrator, history }: SecurityRun): void {
  while (history.at(history.newest).users.has(FOUNDER))
    world.perform(machine, () => administrator.deleteUser(FOUNDER), CALL_MS)
}

/** @returns whether the last broker lets the first user read */
function servesFounder({ world }: SimCluster, { machine, probes }: SecurityRun): boolean {
  const probe = probes.at(-1)!
  const before = probe.counts.allowed
  world.perform(machine, () => probe.use(FOUNDER, 'read'), CALL_MS)
  return probe.counts.allowed > before
}

const loud: ScriptedScenario = {
  id: 'old-rights-are-loud',
  title: 'a broker that is cut off keeps serving, and keeps logging that its users and ACLs may be old',
  shape: { controllers: 1, brokers: 2, security: LOAD },
  script(cluster) {
    const { world, brokers } = cluster
    const run = secure(cluster, LOAD)
    const broker = brokers.at(-1)!
    const warned: string[] = []
    world.log.listeners.push(({ node, message }) => void (message.includes(WARNING) && warned.push(node)))
    world.runFor(AGE_MS_MAX)
    cutOff(cluster, broker, true)
    deleteFounder(cluster, run)
    world.runFor(80_000)
    assert(servesFounder(cluster, run), 'the broker has stopped serving')
    assert(
      warned.length >= 2 && warned.every((node) => node === broker.plan.name),
      `these nodes have warned: ${warned.join()}`,
    )
    reconnect(cluster, broker)
    run.check()
    assert(!servesFounder(cluster, run), 'the deleted user is still served')
  },
}

/** @param strike keeps the metadata from the broker. @returns a function that ends this */
function bounded(
  id: string,
  cause: string,
  strike: (cluster: SimCluster, broker: ClusterNode) => () => void,
): ScriptedScenario {
  const load = { ...LOAD, metadataAgeMsMax: AGE_MS_MAX }
  return {
    id,
    title: `a broker ${cause} serves a deleted user for at most security.metadata.max.age.ms, also after a restart`,
    shape: { controllers: 1, brokers: 2, security: load },
    script(cluster) {
      const { world, brokers } = cluster
      const run = secure(cluster, load)
      const broker = brokers.at(-1)!
      world.runFor(2 * AGE_MS_MAX)
      assert(
        brokers.every(({ machine }) => machine.halts.length === 0),
        'a healthy broker has stopped',
      )
      const heal = strike(cluster, broker)
      const endMs = world.nowMs + AGE_MS_MAX
      deleteFounder(cluster, run)
      assert(servesFounder(cluster, run), 'the broker has stopped too early')
      world.runFor(endMs + 1000 - world.nowMs)
      assert(
        broker.machine.halts.some((reason) => reason.includes(WARNING)),
        'the broker has not stopped',
      )
      for (let second = 0; second < 10; second++) {
        assert(!servesFounder(cluster, run), 'the deleted user is still served')
        world.runFor(1000)
      }
      heal()
      requireServing(cluster)
      run.check()
    },
  }
}

export const securityScenarios: readonly ScriptedScenario[] = [
  loud,
  bounded('old-rights-cut-off', 'that is cut off', (cluster, broker) => {
    cutOff(cluster, broker, true)
    return () => reconnect(cluster, broker)
  }),
  bounded('old-rights-disk-full', 'with a full disk', (_cluster, { machine: { disk } }) => {
    disk.setCapacity(disk.usedBytes())
    return () => disk.setCapacity(null)
  }),
]
