/** A broker wakes from a freeze, in which another has taken over its partition and its group. */
import { assert, type LeaderEpoch, type Offset, type TimestampMs } from '@millrace/base'
import type { Cluster } from '@millrace/client'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { RawClient } from './raw-client.ts'
import { ScriptedClient } from './scripted-client.ts'
import { requireActive, type ScriptedScenario } from './scripted-cluster.ts'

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

/**
 * Checks `[current-end]`: the broker never names the offset 1, which was the end when it froze.
 * @param clogMs delays what the other brokers send just before the freeze, so that it waits in the sockets
 */
function freeze(cluster: SimCluster, choose: (coordinatorId: number) => ClusterNode, clogMs = 1): void {
  const { world, checks } = cluster
  const client = new ScriptedClient(cluster)
  const raw = new RawClient(cluster, 'asker')
  client.committed(GROUP)
  const { coordinators } = raw.perform(({ cluster: asker }) =>
    asker.requestAny('FindCoordinator', { coordinatorKeys: [GROUP] }),
  )
  const frozen = choose(coordinators[0]!.nodeId)
  const others = cluster.brokers.filter((broker) => broker !== frozen).map(({ id }) => id)
  raw.perform(({ admin }) => admin.createTopics([{ name: 'data', assignments: [[frozen.id, ...others]] }]))
  client.produce('data', ['before'])
  client.commit(GROUP, 'data', 1)
  world.runFor(3000)
  const route = raw.perform(async ({ cluster: asker }) => {
    await asker.refresh(['data'])
    return asker.route('data', 0)!
  })
  const ask = (): (() => Ends) => raw.begin(({ cluster: asker }) => askEnds(asker, route))
  for (const [api, end] of Object.entries(ask()())) {
    const isElsewhere = api === 'OffsetFetch' && frozen.id !== coordinators[0]!.nodeId
    assert(end === 1 || isElsewhere, `before the freeze, ${api} says ${end}`)
  }

  for (const id of others) world.network.clog(cluster.node(id).plan.name, frozen.plan.name, clogMs)
  world.runFor(clogMs - 1)
  frozen.machine.pause()
  world.runFor(FREEZE_MS)
  // The first client would send to the frozen broker, which would append that record when it wakes.
  const later = new ScriptedClient(cluster, 'later')
  later.produce('data', ['after'])
  later.commit(GROUP, 'data', 2)
  let asked = ask()
  world.runFor(ASK_PAUSE_MS)
  frozen.machine.disk.setSlow(SLOW_DISK_MS)
  frozen.machine.resume()
  for (const endMs = world.nowMs + WATCH_MS; world.nowMs < endMs; asked = ask()) {
    const stale = Object.entries(asked()).flatMap(([api, end]) => (end === 1 ? api : []))
    if (stale.length > 0)
      checks.violate('current-end', `broker ${frozen.id} names its old end in ${stale.join(', ')}`)
    world.runFor(ASK_PAUSE_MS)
  }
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
  script: (cluster) => freeze(cluster, () => requireActive(cluster, 1000), CLOG_MS),
}

export const freezeScenarios: readonly ScriptedScenario[] = [frozenBroker, frozenController, waitingFetches]
