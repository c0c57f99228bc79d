/** Traps of consumer groups. */
import { assert } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import { attempt, ScriptedClient } from './scripted-client.ts'
import { requireServing, type ScriptedScenario } from './scripted-cluster.ts'
import { ThirdPartyClient } from './third-party-client.ts'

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

const lateSync: ScriptedScenario = {
  id: 'late-sync',
  title: 'a SyncGroup that arrives a generation late gets no assignment (trap 53)',
  shape: { controllers: 1 },
  script(cluster) {
    const groupId = 'readers'
    // This creates the coordinator's topic.
    new ScriptedClient(cluster).committed(groupId)
    const client = new ThirdPartyClient(cluster, 'member', {
      clientSoftwareName: 'raw',
      clientSoftwareVersion: '1',
    })
    const join = (memberId: string) =>
      client.ask(1, 'JoinGroup', {
        groupId,
        memberId,
        sessionTimeoutMs: SETTLED_MS,
        rebalanceTimeoutMs: SETTLED_MS,
        protocolType: 'other',
        protocols: [{ name: 'any', metadata: Buffer.alloc(0) }],
      })
    const { memberId } = join('')
    const sync = (generationId: number): number =>
      client.ask(1, 'SyncGroup', {
        groupId,
        memberId,
        generationId,
        protocolType: 'other',
        protocolName: 'any',
        assignments: [],
      }).errorCode
    const [first] = [0, 1].map(() => {
      const { generationId } = join(memberId)
      assert(sync(generationId) === ErrorCode.NONE, `generation ${generationId} has no assignment`)
      return generationId
    })
    const errorCode = sync(first!)
    assert(errorCode === ErrorCode.ILLEGAL_GENERATION, `the late request got the code ${errorCode}`)
  },
}

export const groupScenarios: readonly ScriptedScenario[] = [lonelyCommit, lateSync]
