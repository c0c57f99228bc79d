/** The only controller and a follower of the group's coordinator are down, so no ISR can change and no offset can be committed. */
import { Consumer } from '@millrace/consumer-client'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { RawClient } from './raw-client.ts'
import { ScriptedClient } from './scripted-client.ts'
import { requireServing, type ScriptedScenario } from './scripted-cluster.ts'

const GROUP = 'readers'
/** Together, the rounds outlast a member's session and its commits' timeout. */
const ROUNDS = 15
const ROUND_MS = 6000

type Protocol = 'classic' | 'consumer'

/** Checks `[consumers-continue]`: a member gets each record of a partition that still takes writes, once. */
function consumeDuringOutage(cluster: SimCluster, groupProtocol: Protocol): void {
  const { world, checks, bootstrap } = cluster
  const client = new ScriptedClient(cluster)
  const raw = new RawClient(cluster, 'admin')
  client.committed(GROUP)
  // With the default of two replicas, the missing follower could commit alone, so the coordinator can't know that it still leads.
  if (cluster.brokers.length === 2)
    client.alterConfigs([{ type: 'topic', name: '__consumer_offsets', set: { 'min.insync.replicas': '2' } }])
  const { coordinators } = raw.perform(({ cluster: asker }) =>
    asker.requestAny('FindCoordinator', { coordinatorKeys: [GROUP] }),
  )
  const { nodeId } = coordinators[0]!
  const [follower, ...rest] = cluster.brokers.filter(({ id }) => id !== nodeId)
  const assignments = [[nodeId, ...rest.map(({ id }) => id)]]
  raw.perform(({ admin }) => admin.createTopics([{ name: 'data', assignments }]))
  let handled = 0
  world.addNode('member').start((env) => {
    const consumer = new Consumer({ env, bootstrap, group: GROUP, groupProtocol })
    consumer.run('data', () => void handled++, { from: 'earliest' })
  })
  const down = [cluster.controllers[0]!, follower!]
  for (let round = 1; round <= ROUNDS; round++) {
    // A new client needs the partition's leader from a broker's metadata.
    if (round === ROUNDS) requireLeaderNamed(cluster, raw)
    client.produce('data', [`${round}`])
    world.runFor(ROUND_MS)
    if (handled !== round) checks.violate('consumers-continue', `${handled} of ${round} records are handled`)
    if (round === 1) for (const node of down) node.kill()
  }
  for (const node of down) node.start()
  requireServing(cluster)
  world.runFor(2 * ROUND_MS)
  const committed = client.committed(GROUP)
  if (committed !== ROUNDS || handled !== ROUNDS)
    checks.violate('consumers-continue', `in the end, ${handled} are handled and ${committed} committed`)
}

function requireLeaderNamed({ brokers, checks }: SimCluster, raw: RawClient): void {
  for (const { id } of brokers.filter(({ isUp }) => isUp)) {
    const { topics } = raw.perform(({ cluster }) =>
      cluster.request(cluster.metadata.broker(id)!, 'Metadata', { topics: [{ name: 'data' }] }),
    )
    if (topics[0]!.partitions[0]!.leaderId < 0)
      checks.violate('consumers-continue', `broker ${id} names no leader`)
  }
}

function outage(id: string, brokers: number, protocol: Protocol): ScriptedScenario {
  return {
    id,
    title: `a member of the ${protocol} protocol continues while the controller and one of ${brokers} brokers are down`,
    shape: { controllers: 1, brokers },
    script: (cluster) => consumeDuringOutage(cluster, protocol),
  }
}

export const outageScenarios: readonly ScriptedScenario[] = [
  outage('outage-classic-group', 3, 'classic'),
  outage('outage-consumer-group', 3, 'consumer'),
  outage('outage-two-brokers', 2, 'classic'),
]
