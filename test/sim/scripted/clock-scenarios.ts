/** One node's wall clock is wrong by a year, while records and offsets expire by time. */
import { assert } from '@millrace/base'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import { setTrueTime } from '../cluster/cluster-target.ts'
import type { ClusterShape } from '../cluster/node-plan.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { keep, leaderOf, requireAllInSync } from './replicated-topic.ts'
import { requireRead, ScriptedClient } from './scripted-client.ts'
import { requireActive, requireServing, restart, type ScriptedScenario } from './scripted-cluster.ts'

const DAY_MS = 86_400_000
const YEAR_MS = 365 * DAY_MS
const CHECK_MS = 200
const SETTLED_MS = 3000
const JUMP_DELAY_MS = 30_000
const EXPIRING = { 'retention.ms': String(7 * DAY_MS), 'message.timestamp.type': 'LogAppendTime' }

/** The topic `data` on all brokers, with one record. */
function expiringTopic(cluster: SimCluster): { client: ScriptedClient; kept: Map<number, string> } {
  const client = new ScriptedClient(cluster)
  const kept = new Map<number, string>()
  client.createTopic('data', 1, cluster.brokers.length, EXPIRING)
  keep(kept, client, ['first'])
  return { client, kept }
}

/** Lets a month pass on all clocks. */
function requireExpiry({ nodes, world }: SimCluster, client: ScriptedClient): void {
  for (const { machine } of nodes) machine.clock.jumpWall(30 * DAY_MS)
  world.runFor(SETTLED_MS)
  assert(client.beginning('data') === client.end('data'), 'records outlive their retention')
}

function wrongClock(name: string, shape: Partial<ClusterShape>): ScriptedScenario {
  return {
    id: `clock-wrong-${name}`,
    title:
      'a clock that is a year off, on a leader or the active controller, deletes nothing, even from the start on (trap 37)',
    shape: { ...shape, retentionCheckMs: CHECK_MS },
    script(cluster) {
      const { world } = cluster
      const { client } = expiringTopic(cluster)
      const tryClock = (node: ClusterNode, jumpMs: number, restarts: boolean): void => {
        // In an empty log, no earlier record keeps a wrongly dated one from expiring.
        requireExpiry(cluster, client)
        node.machine.clock.jumpWall(jumpMs)
        if (restarts) restart(cluster, node)
        requireAllInSync(cluster)
        const kept = new Map<number, string>()
        keep(kept, client, ['young'])
        world.runFor(SETTLED_MS)
        node.machine.clock.jumpWall(-jumpMs)
        world.runFor(SETTLED_MS)
        requireRead(client, kept)
      }
      for (const jumpMs of [-YEAR_MS, YEAR_MS]) {
        tryClock(requireActive(cluster, SETTLED_MS), jumpMs, false)
        tryClock(leaderOf(cluster)!, jumpMs, false)
        tryClock(leaderOf(cluster)!, jumpMs, true)
      }
    },
  }
}

const undecided: ScriptedScenario = {
  id: 'clock-undecided',
  title: 'a broker that starts a year ahead of its only peer expires no record and no offset (trap 37)',
  shape: {
    controllers: 1,
    retentionCheckMs: CHECK_MS,
    ownSettings: new Map([
      [1, { 'offsets.retention.minutes': '1', 'offsets.retention.check.interval.ms': '1000' }],
    ]),
  },
  script(cluster) {
    const { world, brokers, controllers } = cluster
    const { client, kept } = expiringTopic(cluster)
    client.commit('readers', 'data', 1)
    // The offset is too young only by the controller's clock.
    controllers[0]!.machine.clock.jumpWall(-DAY_MS)
    brokers[0]!.machine.clock.jumpWall(YEAR_MS)
    restart(cluster, brokers[0]!)
    world.runFor(70_000)
    requireRead(client, kept)
    assert(client.committed('readers') === 1, 'the offset has expired')
    for (const { machine } of cluster.nodes) setTrueTime(world, machine)
    requireExpiry(cluster, client)
    assert(client.committed('readers') === -1, 'the offset outlives its retention')
  },
}

const noController: ScriptedScenario = {
  id: 'clock-jumps-without-controller',
  title: "a leader's clock that jumps while no controller runs deletes nothing (trap 37)",
  shape: { controllers: 1, brokers: 3, retentionCheckMs: CHECK_MS },
  script(cluster) {
    const { client, kept } = expiringTopic(cluster)
    const leader = leaderOf(cluster)!
    cluster.controllers[0]!.kill()
    leader.machine.clock.jumpWall(YEAR_MS)
    cluster.world.runFor(70_000)
    cluster.controllers[0]!.start()
    requireServing(cluster)
    cluster.world.runFor(SETTLED_MS)
    requireRead(client, kept)
    requireExpiry(cluster, client)
  },
}

const singleNode: ScriptedScenario = {
  id: 'clock-of-single-node',
  title:
    'a single node ignores a short jump, even across restarts, and applies retention after a month off (trap 37)',
  shape: {
    controllers: 1,
    isCombined: true,
    retentionCheckMs: CHECK_MS,
    ownSettings: new Map([[1, { 'clock.jump.delay.ms': String(JUMP_DELAY_MS) }]]),
  },
  script(cluster) {
    const { world } = cluster
    const node = cluster.brokers[0]!
    const { client, kept } = expiringTopic(cluster)
    const runThrice = (eachMs: number): void => {
      for (let run = 0; run < 3; run++) {
        world.runFor(eachMs)
        restart(cluster, node)
      }
      world.runFor(SETTLED_MS)
    }
    node.machine.clock.jumpWall(YEAR_MS)
    runThrice(SETTLED_MS)
    node.machine.clock.jumpWall(-YEAR_MS)
    world.runFor(2 * JUMP_DELAY_MS)
    requireRead(client, kept)

    node.powerCut('all')
    node.machine.clock.jumpWall(30 * DAY_MS)
    node.start()
    requireServing(cluster)
    runThrice(0.4 * JUMP_DELAY_MS)
    assert(client.beginning('data') === 1, 'the record outlives its retention')
  },
}

export const clockScenarios: readonly ScriptedScenario[] = [
  wrongClock('of-two', { controllers: 1, brokers: 1 }),
  wrongClock('of-three', { controllers: 3, brokers: 3, isCombined: true }),
  wrongClock('of-four', { controllers: 1, brokers: 3 }),
  undecided,
  noController,
  singleNode,
]
