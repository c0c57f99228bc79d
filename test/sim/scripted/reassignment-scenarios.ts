/** Reassignments that go on while a broker of their target is down. */
import { assert } from '@millrace/base'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { CHANGE_MS, keep, leaderOf, partitionOf, requireAllInSync } from './replicated-topic.ts'
import { requireRead, ScriptedClient } from './scripted-client.ts'
import type { ScriptedScenario } from './scripted-cluster.ts'

const targetDown: ScriptedScenario = {
  id: 'reassigned-while-one-is-down',
  title: 'a reassignment keeps every copy that is up to date until its whole target is in sync',
  shape: { controllers: 1, brokers: 3 },
  script(cluster) {
    const { world } = cluster
    const client = new ScriptedClient(cluster)
    client.createTopic('data', 1, 2)
    const kept = new Map<number, string>()
    keep(kept, client, ['0', '1'])
    const leader = leaderOf(cluster)!
    const absent = cluster.brokers.find((broker) => broker !== leader && isInSync(cluster, broker))!
    const newcomer = cluster.brokers.find((broker) => broker !== leader && broker !== absent)!
    absent.kill()
    world.runUntil(() => partitionOf(cluster).isr.length === 1, CHANGE_MS, 'one in sync')
    keep(kept, client, ['2 while one is down'])
    client.reassignSoon('data', [newcomer.id, absent.id])()
    world.runUntil(() => isInSync(cluster, newcomer), CHANGE_MS, 'the newcomer in sync')
    assert(hasReplica(cluster, leader), 'the old copy went, and one is left')
    newcomer.kill()
    requireRead(client, kept)
    newcomer.start()
    absent.start()
    world.runUntil(() => !hasReplica(cluster, leader), CHANGE_MS, 'the move to end')
    requireAllInSync(cluster)
    requireRead(client, kept)
  },
}

function isInSync(cluster: SimCluster, { id }: ClusterNode): boolean {
  return partitionOf(cluster).isr.some((member) => member === id)
}

function hasReplica(cluster: SimCluster, { id }: ClusterNode): boolean {
  return partitionOf(cluster).replicas.some((replica) => replica === id)
}

export const reassignmentScenarios: readonly ScriptedScenario[] = [targetDown]
