/**
 * Upper bounds on how long writes stall when a partition's leader fails, for each kind of failure. Messages take a
 * fraction of a millisecond here and syncs a few, so the stall is the time that the protocol itself waits.
 */
import { assert } from '@millrace/base'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { RawClient } from './raw-client.ts'
import { CHANGE_MS, leaderOf, partitionOf, requireAllInSync } from './replicated-topic.ts'
import { ScriptedClient } from './scripted-client.ts'
import { cutOff, reconnect, restart, type ScriptedScenario, separate } from './scripted-cluster.ts'
import { SteadyWriter } from './steady-writer.ts'

const ROUNDS = 3
/** Keeps sync stalls short, so that they are not mistaken for a failover. */
const SHAPE = { controllers: 3, brokers: 3, syncStallMs: 5 } as const
const SETTLE_MS = 500
/** Longer than a session, and longer than a client takes to notice the fault. */
const FAULT_MS = 5000

const rolling: ScriptedScenario = {
  id: 'rolling-restart',
  title: 'writes stand still for less than 50 ms when brokers are restarted in turn',
  shape: SHAPE,
  script(cluster) {
    const writer = startWriting(cluster)
    for (let round = 0; round < ROUNDS; round += 1) {
      for (const broker of cluster.brokers) {
        restart(cluster, broker)
        cluster.world.runUntil(() => broker.hasCaughtUp, CHANGE_MS, 'the probe')
        assert(partitionOf(cluster).isr.length === 3, `the probe of broker ${broker.id} passed out of sync`)
        requirePreferredLeader(cluster, 1500)
        writer.waitForNext()
        requireStall(writer, 50, `broker ${broker.id} was restarted`)
      }
    }
    requireNoErrors(writer)
  },
}

const killed: ScriptedScenario = {
  id: 'leader-killed',
  title: 'writes stand still for less than 150 ms when the process that leads is killed',
  shape: SHAPE,
  script(cluster) {
    faultsOfLeaders(cluster, 150, {
      begin: (leader) => leader.kill(),
      end: (leader) => leader.start(),
    })
  },
}

const paused: ScriptedScenario = {
  id: 'leader-paused',
  title: 'writes stand still for a session and little more when the process that leads stands still',
  shape: SHAPE,
  script(cluster) {
    faultsOfLeaders(cluster, 2500, {
      begin: (leader) => leader.machine.pause(),
      end: (leader) => leader.machine.resume(),
    })
  },
}

const cutFromCluster: ScriptedScenario = {
  id: 'leader-cut-from-cluster',
  title: 'writes stand still for a session and little more when only clients reach the leader',
  shape: SHAPE,
  script(cluster) {
    faultsOfLeaders(cluster, 2500, {
      begin: (leader) => cutOff(cluster, leader, true),
      end: (leader) => reconnect(cluster, leader),
    })
  },
}

const cutFromControllers: ScriptedScenario = {
  id: 'leader-cut-from-controllers',
  title: 'writes stand still for less than 750 ms when the leader is replaced and does not hear of it',
  shape: SHAPE,
  script(cluster) {
    const { network } = cluster.world
    faultsOfLeaders(cluster, 750, {
      begin({ plan }) {
        for (const controller of cluster.controllers) {
          network.cut(plan.name, controller.plan.name)
          network.cut(controller.plan.name, plan.name)
        }
      },
      end: (leader) => reconnect(cluster, leader),
    })
  },
}

const noControllers: ScriptedScenario = {
  id: 'no-controllers',
  title: 'leaders that have their followers lead on while there is no controller at all',
  shape: SHAPE,
  script(cluster) {
    const writer = startWriting(cluster)
    for (const controller of cluster.controllers) controller.kill()
    cluster.world.runFor(2 * FAULT_MS)
    writer.waitForNext()
    requireStall(writer, 50, 'there was no controller')
    for (const controller of cluster.controllers) controller.start()
    requireAllInSync(cluster)
    requireNoErrors(writer)
  },
}

const allKilled: ScriptedScenario = {
  id: 'all-killed',
  title: 'writes stand still for less than 750 ms when all nodes crash at once and are started again',
  shape: SHAPE,
  script(cluster) {
    const writer = startWriting(cluster)
    for (let round = 0; round < ROUNDS; round += 1) {
      for (const node of cluster.nodes) node.kill()
      for (const node of cluster.nodes) node.start()
      writer.waitForNext()
      requireStall(writer, 750, 'all nodes crashed')
      requireAllInSync(cluster)
      writer.waitForNext()
      requireStall(writer, 50, 'all were in sync again')
    }
    requireNoErrors(writer)
  },
}

const staleBroker: ScriptedScenario = {
  id: 'metadata-of-replaced-leader',
  title: 'a client keeps the new leader when the replaced one answers its next question',
  shape: { controllers: 1, brokers: 2 },
  script(cluster) {
    new ScriptedClient(cluster).createTopic('data', 1, 2)
    const former = leaderOf(cluster)!
    const next = cluster.brokers.find((broker) => broker !== former)!
    cutOff(cluster, former, true)
    cluster.world.runFor(FAULT_MS)
    const asker = new RawClient(cluster, 'asker')
    for (const unreachable of [former, next]) {
      cluster.world.network.healAll()
      cutOff(cluster, former, true)
      separate(cluster, 'asker', [unreachable.plan.name])
      const leader = asker.perform(async ({ cluster: client }) => {
        await client.retrying('refresh', client.scope(), () => client.refresh(['data']))
        return client.metadata.partition('data', 0)?.leader
      })
      assert(
        leader === next.id,
        `without broker ${unreachable.id}, the client takes ${leader} for the leader`,
      )
    }
  },
}

interface Fault {
  begin(leader: ClusterNode): void
  end(leader: ClusterNode): void
}

/** Repeats the fault, each time at another point between two heartbeats. */
function faultsOfLeaders(cluster: SimCluster, stallMsMax: number, { begin, end }: Fault): void {
  const writer = startWriting(cluster)
  for (let round = 0; round < ROUNDS; round += 1) {
    const leader = leaderOf(cluster)!
    cluster.world.runFor(100 + 37 * round)
    begin(leader)
    cluster.world.runFor(FAULT_MS)
    writer.waitForNext()
    requireStall(writer, stallMsMax, `of the fault of broker ${leader.id}`)
    end(leader)
    requireAllInSync(cluster)
    requirePreferredLeader(cluster, CHANGE_MS)
    writer.waitForNext()
    requireStall(writer, 50, `broker ${leader.id} came back`)
  }
  requireNoErrors(writer)
}

function requirePreferredLeader(cluster: SimCluster, limitMs: number): void {
  const isBack = (): boolean => partitionOf(cluster).leader === partitionOf(cluster).replicas[0]
  cluster.world.runUntil(isBack, limitMs, 'the return of the leadership')
  cluster.world.runFor(SETTLE_MS)
}

function startWriting(cluster: SimCluster): SteadyWriter {
  new ScriptedClient(cluster).createTopic('data', 1, 3, { 'min.insync.replicas': '2' })
  const writer = new SteadyWriter(cluster, 'data')
  writer.waitForNext()
  cluster.world.runFor(SETTLE_MS)
  writer.takeLongestSilenceMs()
  return writer
}

function requireStall(writer: SteadyWriter, stallMsMax: number, because: string): void {
  const stallMs = writer.takeLongestSilenceMs()
  assert(stallMs <= stallMsMax, `writes stood still for ${stallMs.toFixed(0)} ms because ${because}`)
}

function requireNoErrors({ errors }: SteadyWriter): void {
  assert(errors.length === 0, `the application was told: ${errors[0]}`)
}

export const failoverScenarios: readonly ScriptedScenario[] = [
  rolling,
  killed,
  paused,
  cutFromCluster,
  cutFromControllers,
  noControllers,
  allKilled,
  staleBroker,
]
