/** Another broker takes over the partition and the group of a broker that is frozen or cut off. */
import { assert, type LeaderEpoch, type Offset, type TimestampMs } from '@millrace/base'
import type { Cluster } from '@millrace/client'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { RawClient } from './raw-client.ts'
import { ScriptedClient } from './scripted-client.ts'
import { requireActive, type ScriptedScenario, separate } from './scripted-cluster.ts'

type Route = NonNullable<ReturnType<Cluster['route']>>
/** What each API says of the end or the committed offset; null for a refusal, or an answer without it. */
type Ends = Readonly<Record<string, number | null>>

const GROUP = 'readers'
/** Longer than a leader holds a follower's fetch. */
const CLOG_MS = 600
const FREEZE_MS = 8000
/** The woken broker needs up to this long to store a change of the metadata, while its heartbeats are answered. */
const SLOW_DISK_MS = 20_000
const WATCH_MS = 3000
const ASK_PAUSE_MS = 50

async function askEnds(client: Cluster, route: Route): Promise<Ends> {
  const { topicId } = client.metadata.topic('data')!
  const fetch = async (fetchOffset: number): Promise<number | null> => {
    const partitions = [{ partition: 0, fetchOffset: fetchOffset as Offset, partitionMaxBytes: 1000 }]
    const request = { maxWaitMs: 0, minBytes: 0, topics: [{ topic: 'data', topicId, partitions }] }
    const [found] = (await client.request(route, 'Fetch', request)).responses[0]!.partitions
    return told(found!.errorCode, found!.highWatermark)
  }
  const [listed, epoch, group, withRecords, atEnd] = await Promise.all([
    client.request(route, 'ListOffsets', {
      topics: [{ name: 'data', partitions: [{ partitionIndex: 0, timestamp: -1 as TimestampMs }] }],
    }),
    client.request(route, 'OffsetForLeaderEpoch', {
      topics: [{ topic: 'data', partitions: [{ partition: 0, leaderEpoch: 0 as LeaderEpoch }] }],
    }),
    client.request(route, 'OffsetFetch', { groups: [{ groupId: GROUP, topics: null }] }),
    fetch(0),
    fetch(1),
  ])
  const end = listed.topics[0]!.partitions[0]!
  const epochEnd = epoch.topics[0]!.partitions[0]!
  const { errorCode, topics } = group.groups[0]!
  return {
    ListOffsets: told(end.errorCode, end.offset),
    OffsetForLeaderEpoch: told(epochEnd.errorCode, epochEnd.endOffset),
    OffsetFetch: told(errorCode, topics[0]?.partitions[0]?.committedOffset ?? -1),
    'a fetch with records': withRecords,
    'a fetch at the end': atEnd,
  }
}

function told(errorCode: number, offset: number): number | null {
  return errorCode === 0 && offset >= 0 ? offset : null
}

interface OldLeader {
  readonly node: ClusterNode
  readonly others: readonly ClusterNode[]
  readonly raw: RawClient
  /** Sends the requests to this broker, and returns a function that waits for the responses. */
  readonly ask: () => () => Ends
}

type Choice = (coordinatorId: number) => ClusterNode

/** Makes the chosen broker the leader of a partition with one record, which the group has committed. */
function prepare(cluster: SimCluster, choose: Choice, minimum = 1): OldLeader {
  const configs = { 'min.insync.replicas': String(minimum) }
  const { world } = cluster
  const client = new ScriptedClient(cluster)
  const raw = new RawClient(cluster, 'asker')
  client.committed(GROUP)
  const { coordinators } = raw.perform(({ cluster: asker }) =>
    asker.requestAny('FindCoordinator', { coordinatorKeys: [GROUP] }),
  )
  const node = choose(coordinators[0]!.nodeId)
  const others = cluster.brokers.filter((broker) => broker !== node).map(({ id }) => id)
  raw.perform(({ admin }) =>
    admin.createTopics([{ name: 'data', assignments: [[node.id, ...others]], configs }]),
  )
  client.produce('data', ['before'])
  client.commit(GROUP, 'data', 1)
  world.runFor(3000)
  const route = raw.perform(async ({ cluster: asker }) => {
    await asker.refresh(['data'])
    return asker.route('data', 0)!
  })
  const ask = (): (() => Ends) => raw.begin(({ cluster: asker }) => askEnds(asker, route))
  for (const [api, end] of Object.entries(ask()())) {
    const isElsewhere = api === 'OffsetFetch' && node.id !== coordinators[0]!.nodeId
    assert(end === 1 || isElsewhere, `before the fault, ${api} says ${end}`)
  }
  return { node, others: others.map((id) => cluster.node(id)), raw, ask }
}

/** Checks `[current-end]`: the broker never names the offset 1, which was the end before the fault. */
function requireNoOldEnd({ world, checks }: SimCluster, { node, ask }: OldLeader, asked = ask()): void {
  for (const endMs = world.nowMs + WATCH_MS; world.nowMs < endMs; asked = ask()) {
    const stale = Object.entries(asked()).flatMap(([api, end]) => (end === 1 ? api : []))
    if (stale.length > 0)
      checks.violate('current-end', `broker ${node.id} names its old end in ${stale.join(', ')}`)
    world.runFor(ASK_PAUSE_MS)
  }
}

/** @param hasWaitingFetches delays what the other brokers send just before the freeze, so that it waits in the sockets */
function freeze(cluster: SimCluster, choose: Choice, hasWaitingFetches = false): void {
  const { world } = cluster
  const clogMs = hasWaitingFetches ? CLOG_MS : 1
  // With this minimum, one live follower is enough to rule out a successor.
  const old = prepare(cluster, choose, hasWaitingFetches ? 2 : 1)
  const { node: frozen, others, ask } = old
  for (const { plan } of others) world.network.clog(plan.name, frozen.plan.name, clogMs)
  world.runFor(clogMs - 1)
  frozen.machine.pause()
  if (hasWaitingFetches) {
    world.runFor(ASK_PAUSE_MS)
    // Otherwise the broker would also find in its sockets that the followers have closed their connections.
    for (const { plan } of others) world.network.cut(plan.name, frozen.plan.name)
  }
  world.runFor(FREEZE_MS)
  // The first client would send to the frozen broker, which would append that record when it wakes.
  const later = new ScriptedClient(cluster, 'later')
  later.produce('data', ['after'])
  later.commit(GROUP, 'data', 2)
  const asked = ask()
  world.runFor(ASK_PAUSE_MS)
  frozen.machine.disk.setExtraLatency(SLOW_DISK_MS)
  frozen.machine.resume()
  requireNoOldEnd(cluster, old, asked)
}

/** The leader loses the controllers, and after `followersStayMs` also its followers. */
function isolate(cluster: SimCluster, followersStayMs: number | null): void {
  const old = prepare(cluster, (coordinatorId) => cluster.node(coordinatorId))
  const { name } = old.node.plan
  separate(cluster, name, namesOf(cluster.controllers))
  if (followersStayMs !== null) {
    cluster.world.runFor(followersStayMs)
    separate(cluster, name, namesOf(old.others))
  }
  const isReplaced = (): boolean => cluster.active!.quorum!.image.partition('data', 0)!.leader !== old.node.id
  cluster.world.runUntil(isReplaced, FREEZE_MS, 'the election')
  requireNoOldEnd(cluster, old)
}

function namesOf(nodes: readonly ClusterNode[]): string[] {
  return nodes.map(({ plan }) => plan.name)
}

const frozenBroker: ScriptedScenario = {
  id: 'frozen-leader',
  title: 'a leader and coordinator that wakes from a freeze names neither its old end nor an old commit',
  shape: { brokers: 3 },
  script: (cluster) => freeze(cluster, (coordinatorId) => cluster.node(coordinatorId)),
}

const frozenController: ScriptedScenario = {
  id: 'frozen-combined-node',
  title: 'a leader that wakes from a freeze does not trust the active controller that was frozen with it',
  shape: { brokers: 3, isCombined: true },
  script: (cluster) => freeze(cluster, () => requireActive(cluster, 1000)),
}

const waitingFetches: ScriptedScenario = {
  id: 'frozen-with-waiting-fetches',
  title: 'a leader that wakes from a freeze does not take the fetches in its sockets for live followers',
  shape: { brokers: 3, isCombined: true },
  script: (cluster) => freeze(cluster, () => requireActive(cluster, 1000), true),
}

const withoutControllers: ScriptedScenario = {
  id: 'fenced-leader',
  title: 'a leader that has lost only the controllers names no end once it has a successor',
  shape: { brokers: 3 },
  script: (cluster) => isolate(cluster, null),
}

const isolatedInSteps: ScriptedScenario = {
  id: 'fenced-leader-with-recent-fetches',
  title: 'a leader that loses its followers just before it is fenced does not trust their last fetches',
  shape: { brokers: 3 },
  script: (cluster) => isolate(cluster, 1500),
}

const missedElection: ScriptedScenario = {
  id: 'leader-misses-last-election',
  title: 'without controllers, fetches of other partitions do not confirm a leadership that has moved',
  shape: { brokers: 3 },
  script(cluster) {
    const old = prepare(cluster, (coordinatorId) => cluster.brokers.find(({ id }) => id !== coordinatorId)!)
    const replicas = old.others.map(({ id }) => id)
    const assignments = [[old.node.id, ...replicas]]
    old.raw.perform(({ admin }) => admin.createTopics([{ name: 'other', assignments }]))
    separate(cluster, old.node.plan.name, namesOf(cluster.controllers))
    const topics = [{ name: 'data', partitions: [{ partitionIndex: 0, replicas }] }]
    old.raw.perform(({ cluster: asker }) =>
      asker.request(asker.metadata.broker(replicas[0]!)!, 'AlterPartitionReassignments', {
        topics,
        timeoutMs: 300,
      }),
    )
    for (const controller of cluster.controllers) controller.kill()
    cluster.world.runFor(2000)
    requireNoOldEnd(cluster, old)
  },
}

export const freezeScenarios: readonly ScriptedScenario[] = [
  frozenBroker,
  frozenController,
  waitingFetches,
  withoutControllers,
  isolatedInSteps,
  missedElection,
]
