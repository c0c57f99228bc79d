/** Traps of groups that use the consumer protocol (KIP-848). The invariants of `groups/` judge each scenario, too. */
import { assert, type Env } from '@millrace/base'
import { Producer } from '@millrace/producer-client'
import { ErrorCode, NATIVE_CLIENT_NAME } from '@millrace/protocol'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { GroupWatch } from '../groups/group-watch.ts'
import type { ProtocolPlan } from '../groups/protocol-plan.ts'
import { RawClassicMember } from '../groups/raw-classic-member.ts'
import { GROUP, RawMember, REVOKE_MS, TOPIC } from '../groups/raw-member.ts'
import { GroupHistory } from '../workload/group-history.ts'
import { SESSION_MS, SimMember } from '../workload/sim-member.ts'
import { RawClient } from './raw-client.ts'
import { ScriptedClient } from './scripted-client.ts'
import { restart, type ScriptedScenario, separate } from './scripted-cluster.ts'
import { OLD_FRANZ_GO } from './third-party-client.ts'

const PARTITIONS = 6
const SETTLED_MS = 30_000
/** Longer than two heartbeats, so that a member that gives up a partition too early is seen. */
const WORK_MS = 1500
const MESSAGES = 600
/** Each comparison with the log draws another result of compaction. */
const COMPACTIONS = 20
const ROLLING: ProtocolPlan = {
  seed: 1,
  mix: 'rolling',
  assignor: 'uniform',
  hasPatterns: false,
  heartbeatMs: 500,
}

function watched(
  id: string,
  title: string,
  play: (cluster: SimCluster, watch: GroupWatch) => void,
): ScriptedScenario {
  const script = (cluster: SimCluster): void => {
    using watch = new GroupWatch(cluster, ROLLING).start()
    const client = new ScriptedClient(cluster)
    client.createTopic(TOPIC, PARTITIONS)
    client.commit(GROUP, TOPIC, 0)
    play(cluster, watch)
    watch.checkStates()
  }
  return { id: `consumer-group-${id}`, title, shape: { controllers: 1, protocols: ROLLING }, script }
}

/** The first member had all partitions, and has just been told to give half of them to the second. */
function beginHandover(cluster: SimCluster, rebalanceTimeoutMs = REVOKE_MS) {
  const [first, second] = [new RawMember(cluster, 'first'), new RawMember(cluster, 'second')]
  first.rebalanceTimeoutMs = rebalanceTimeoutMs
  first.awaitPartitions(PARTITIONS)
  const { assigned: all, memberEpoch: oldEpoch } = first
  first.awaitPartitions(PARTITIONS / 2, () => second.heartbeat())
  return { first, second, all, oldEpoch }
}

const handover = watched(
  'handover',
  'a partition moves only after its owner has given it up, also across a restart, and then that owner commits no more',
  (cluster) => {
    const { first, second, all, oldEpoch } = beginHandover(cluster)
    for (let round = 0; round < 2; round += 1) {
      assert(first.heartbeat(all) === ErrorCode.NONE, 'the owner is refused')
      assert(second.heartbeat() === ErrorCode.NONE, 'the new member is refused')
      assert(second.partitions.length === 0, 'the new member has partitions that are still in use')
      restart(cluster, cluster.brokers[0]!)
      cluster.world.runFor(500)
    }
    second.awaitPartitions(PARTITIONS / 2, () => first.heartbeat())
    assert(first.commit(first.partitions[0]!, oldEpoch) === ErrorCode.NONE, 'a kept partition is refused')
    const late = first.commit(second.partitions[0]!, oldEpoch)
    assert(late === ErrorCode.STALE_MEMBER_EPOCH, `the former owner's commit got the code ${late}`)
  },
)

const lostAnswer = watched(
  'lost-answer',
  'a member that has missed its new epoch stays in the group',
  (cluster) => {
    const { first, oldEpoch } = beginHandover(cluster)
    first.heartbeat()
    assert(first.memberEpoch > oldEpoch, 'the member has no new epoch')
    first.memberEpoch = oldEpoch
    assert(first.heartbeat() === ErrorCode.NONE, 'the repeated heartbeat is refused')
  },
)

function keepRevokedPartitions(cluster: SimCluster, timeoutMs: number): void {
  const { first, second, all } = beginHandover(cluster, timeoutMs)
  const startMs = cluster.world.nowMs
  while (second.partitions.length === 0 && cluster.world.nowMs < startMs + timeoutMs) {
    cluster.world.runFor(200)
    first.heartbeat(all)
    second.heartbeat()
  }
  second.awaitPartitions(PARTITIONS, () => first.heartbeat(all))
  const tookMs = cluster.world.nowMs - startMs
  assert(tookMs >= timeoutMs && tookMs < timeoutMs + 1000, `the member was removed after ${tookMs} ms`)
}

const stubborn = watched(
  'stubborn-owner',
  'a member that keeps a revoked partition is removed after its rebalance timeout',
  (cluster) => keepRevokedPartitions(cluster, REVOKE_MS),
)

const silent = watched(
  'silent-owner',
  'a new coordinator removes a member that it never hears from',
  (cluster) => {
    new RawMember(cluster, 'first').awaitPartitions(PARTITIONS)
    restart(cluster, cluster.brokers[0]!)
    cluster.world.runFor(500)
    new RawMember(cluster, 'second').awaitPartitions(PARTITIONS)
  },
)

const grown = watched('grown-topic', 'new partitions get an owner', (cluster) => {
  const member = new RawMember(cluster, 'first')
  member.awaitPartitions(PARTITIONS)
  const totalPartitions = PARTITIONS + 1
  new RawClient(cluster, 'operator').perform(({ admin }) =>
    admin.createPartitions([{ name: TOPIC, totalPartitions }], { force: true }),
  )
  member.awaitPartitions(totalPartitions)
})

const reordered = watched(
  'reordered-records',
  "a member keeps its partitions if compaction leaves them before the member's own record",
  (cluster, watch) => {
    const member = new RawMember(cluster, 'first')
    member.awaitPartitions(PARTITIONS)
    member.rebalanceTimeoutMs += 1
    assert(member.heartbeat() === ErrorCode.NONE, 'the new timeout is refused')
    for (let i = 0; i < COMPACTIONS; i += 1) watch.checkStates()
  },
)

/** Each of the two members has half of the partitions. */
function beginMixed(cluster: SimCluster, software = OLD_FRANZ_GO) {
  const [modern, classic] = [new RawMember(cluster, 'modern'), new RawClassicMember(cluster, software)]
  modern.awaitPartitions(PARTITIONS)
  modern.awaitPartitions(PARTITIONS / 2, () => classic.join())
  modern.heartbeat()
  classic.owned = classic.join()!
  return { modern, classic }
}

const removedClassic = watched(
  'removed-classic-member',
  'a removed classic member that keeps its partitions gets back in, and is told to give them up',
  (cluster) => {
    const { modern, classic } = beginMixed(cluster)
    classic.remove()
    modern.awaitPartitions(PARTITIONS)
    const assigned = classic.join() ?? classic.join() ?? classic.join()
    assert(assigned !== null, 'the member is rejected with every id')
    assert(assigned.length === 0, "the member is assigned another member's partitions")
  },
)

const removedOwn = watched(
  'removed-own-member',
  "Millrace's classic member is told that it has lost its partitions",
  (cluster) => {
    const { classic } = beginMixed(cluster, { ...OLD_FRANZ_GO, clientSoftwareName: NATIVE_CLIENT_NAME })
    classic.remove()
    assert(classic.join() === null, 'the member is admitted with partitions that it has lost')
  },
)

const droppedTopic = watched(
  'dropped-topic',
  'a classic member that drops a topic during a handover is no longer assigned that topic',
  (cluster) => {
    const { classic } = beginMixed(cluster)
    new RawMember(cluster, 'third').heartbeat()
    classic.join()
    classic.topics = ['other']
    assert(classic.join()?.length === 0, 'the member is assigned the topic that it has dropped')
  },
)

/** Starts three of our own consumers, which always have a message in hand. */
function startBusyMembers(cluster: SimCluster, { claims }: GroupWatch, protocols: ProtocolPlan): SimMember[] {
  const { world, bootstrap, checks } = cluster
  const writer = world.addNode('writer')
  writer.start(() => {})
  const fill = async (env: Env): Promise<void> => {
    await using producer = new Producer({ env, bootstrap })
    await Promise.all(
      Array.from({ length: MESSAGES }, (_, i) =>
        producer.send(TOPIC, { value: `${i}`, partition: i % PARTITIONS }),
      ),
    )
  }
  world.perform(writer, fill, SETTLED_MS)
  const history = new GroupHistory({ violate: (...told) => checks.violate(...told), isKept: () => true })
  return ['a', 'b', 'c'].map((client) => {
    const member = new SimMember({
      machine: world.addNode(client),
      bootstrap,
      history,
      protocols,
      claims,
      canForget: () => false,
    })
    member.perform({
      kind: 'join',
      id: 0,
      atMs: 0,
      client,
      group: GROUP,
      topics: [TOPIC],
      assignor: 'cooperative-sticky',
      instanceId: null,
      commitEvery: 1,
      workMs: WORK_MS,
    })
    return member
  })
}

function awaitShares({ world }: SimCluster, watch: GroupWatch, members: readonly SimMember[]): void {
  const isSettled = (): boolean =>
    members.every(({ partitions }) => partitions.length === PARTITIONS / members.length) &&
    watch.unsettled(GROUP, members.length) === null
  world.runUntil(isSettled, SETTLED_MS, `equal shares for ${members.length} members`)
}

const rolling = watched(
  'changes-protocol',
  'a busy group changes its protocol one member at a time, and back',
  (cluster, watch) => {
    const members = startBusyMembers(cluster, watch, ROLLING)
    awaitShares(cluster, watch, members)
    for (const member of [...members, ...members]) {
      member.leave()
      cluster.world.runUntil(() => !member.machine.isAlive, SETTLED_MS, 'the end of a member')
      awaitShares(
        cluster,
        watch,
        members.filter((other) => other !== member),
      )
      member.start()
      awaitShares(cluster, watch, members)
    }
    const { upgrades, downgrades } = watch.counts
    assert(upgrades === 1 && downgrades === 1, `${upgrades} upgrades and ${downgrades} downgrades`)
  },
)

const cutOff = watched(
  'cut-off-member',
  'a member that is cut off stops reading after a session, and joins again later',
  (cluster, watch) => {
    const { world, brokers } = cluster
    const members = startBusyMembers(cluster, watch, { ...ROLLING, mix: 'consumer' })
    const lonely = members[0]!
    awaitShares(cluster, watch, members)
    separate(cluster, lonely.machine.name, [brokers[0]!.plan.name])
    world.runUntil(() => lonely.partitions.length === 0, SESSION_MS + 1000, 'the loss of its partitions')
    awaitShares(cluster, watch, members.slice(1))
    world.network.healAll()
    awaitShares(cluster, watch, members)
  },
)

export const consumerGroupScenarios: readonly ScriptedScenario[] = [
  handover,
  lostAnswer,
  stubborn,
  silent,
  grown,
  reordered,
  removedClassic,
  removedOwn,
  droppedTopic,
  rolling,
  cutOff,
]
