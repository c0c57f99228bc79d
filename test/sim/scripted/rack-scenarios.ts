/** Consumers read from the follower in their rack (KIP-392). Broker 1 leads, and the consumers are in broker 2's rack. */
import { assert, type LeaderEpoch, type NodeId, type Offset, type Uuid } from '@millrace/base'
import { Producer } from '@millrace/producer-client'
import { ErrorCode, type ResponseOf } from '@millrace/protocol'
import { rackOf } from '../cluster/node-plan.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { FollowerReads } from '../invariant/follower-reads.ts'
import { RawClient } from './raw-client.ts'
import { CHANGE_MS, partitionOf, requireAllInSync } from './replicated-topic.ts'
import { ScriptedClient } from './scripted-client.ts'
import { reconnect, type ScriptedScenario, WITHOUT_DEMOTION, separate } from './scripted-cluster.ts'
import { OLD_FRANZ_GO, ThirdPartyClient } from './third-party-client.ts'

type Answer = ResponseOf<'Fetch'>['responses'][number]['partitions'][number]

interface Asked {
  readonly offset?: number
  readonly lastEpoch?: number
  readonly rackId?: string
  readonly isolationLevel?: number
  readonly by?: ThirdPartyClient
}

const RACK = rackOf(2, 3)
/** A sync takes a random part of this time. */
const HANG_MS = 3_600_000
const DAY_MS = 86_400_000

/** The topic `data` on three brokers, with the record `first`. */
class Stage {
  readonly cluster: SimCluster
  readonly client: ScriptedClient
  readonly reads: FollowerReads
  readonly #raw: RawClient
  readonly #topicId: Uuid

  constructor(cluster: SimCluster, reads: FollowerReads) {
    this.cluster = cluster
    this.reads = reads
    this.client = new ScriptedClient(cluster, 'client', { rack: RACK })
    this.#raw = new RawClient(cluster, 'asker')
    const configs = { 'min.insync.replicas': '1', 'unclean.leader.election.enable': 'true' }
    this.#raw.perform(({ admin }) =>
      admin.createTopics([{ name: 'data', assignments: [[1, 2, 3]], configs }]),
    )
    this.client.produce('data', ['first'])
    cluster.world.runFor(1000)
    this.#topicId = this.#raw.perform(async ({ cluster: asker }) => {
      await asker.refresh(['data'])
      return asker.metadata.topic('data')!.topicId
    })
  }

  fetch(
    id: number,
    { offset = 0, lastEpoch = -1, rackId = RACK, isolationLevel = 0, by }: Asked = {},
  ): Answer {
    const position = { fetchOffset: offset as Offset, lastFetchedEpoch: lastEpoch as LeaderEpoch }
    const partitions = [{ partition: 0, ...position, partitionMaxBytes: 10_000 }]
    const topics = [{ topic: 'data', topicId: this.#topicId, partitions }]
    const request = { maxWaitMs: 0, minBytes: 1, rackId, isolationLevel, topics }
    const { responses } =
      by?.ask(id, 'Fetch', request) ??
      this.#raw.perform(({ cluster: asker }) =>
        asker.request(asker.metadata.broker(id as NodeId)!, 'Fetch', request),
      )
    return responses[0]!.partitions[0]!
  }

  requireRefusal(asked: Asked = {}): void {
    const { errorCode } = this.fetch(2, asked)
    assert(
      errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER,
      `the follower answers ${JSON.stringify(asked)} with the code ${errorCode}`,
    )
  }

  requireNamed(id: number, asked: Asked = {}): void {
    const { preferredReadReplica: named, records } = this.fetch(1, asked)
    assert(named === id, `the leader names ${named}, not ${id}`)
    assert(records!.length > 0 === id < 0, 'the leader must either send records or name a follower')
  }

  requireLeaderOnly(): void {
    this.requireRefusal()
    this.requireNamed(-1)
  }
}

function scenario(
  id: string,
  title: string,
  play: (stage: Stage) => void,
  shape: ScriptedScenario['shape'] = {},
): ScriptedScenario {
  return {
    id,
    title,
    shape: { controllers: 1, brokers: 3, racks: 3, syncStallMs: 4, ...shape },
    script(cluster) {
      using reads = new FollowerReads(cluster)
      play(new Stage(cluster, reads))
    },
  }
}

function promptReads(stage: Stage): void {
  const { cluster, client, reads } = stage
  stage.requireNamed(2)
  for (const rackId of ['', 'elsewhere', rackOf(1, 3)]) {
    stage.requireNamed(-1, { rackId })
    stage.requireRefusal({ rackId })
  }
  const seen = client.follow('data')
  for (const value of ['a', 'b', 'c', 'd', 'e', 'f']) {
    cluster.world.runFor(130)
    client.produce('data', [value])
    cluster.world.runFor(3)
    assert(seen.at(-1) === value, `${value} is not read 3 ms after its acknowledgement`)
  }
  assert(reads.count >= seen.length, 'the follower did not serve every record')
}

function uncommitted(stage: Stage): void {
  const { cluster, client } = stage
  const seen = client.follow('data')
  cluster.world.runFor(200)
  cluster.node(3).machine.disk.setExtraLatency(HANG_MS)
  const acknowledged = client.produceSoon('data', ['second'])
  cluster.world.runFor(1000)
  assert(seen.length === 1, 'a record was read that an in-sync replica has not flushed')
  assert(stage.fetch(2, { offset: 1 }).highWatermark < 0, 'the follower names an end that may be outdated')
  acknowledged()
  cluster.world.runFor(10)
  assert(seen.join() === 'first,second', `read: ${seen.join()}`)
  assert(stage.fetch(2, { offset: 2 }).highWatermark === 2, 'the follower does not name its end')
}

function transactions(stage: Stage): void {
  const { world, bootstrap } = stage.cluster
  const machine = world.addNode('writer')
  machine.start(() => {})
  const seen = stage.client.follow('data')
  world.runFor(1)
  const ending = Promise.withResolvers<void>()
  const ended = world.startTask(machine, (env) =>
    Promise.allSettled([
      new Producer({ env, bootstrap, transactionalId: 'writer' }).transaction(async (open) => {
        await open.send('data', { value: 'aborted' })
        await ending.promise
      }),
    ]),
  )
  world.runFor(3000)
  stage.client.produce('data', ['behind'])
  world.runFor(1000)
  const { lastStableOffset, records } = stage.fetch(2, { offset: 1, isolationLevel: 1 })
  assert(lastStableOffset === 1 && records!.length === 0, 'the follower serves an open transaction')
  machine.run(() => ending.reject(new Error('abort')))
  ended(CHANGE_MS)
  world.runFor(100)
  assert(seen.join() === 'first,behind', `read: ${seen.join()}`)
}

function noReset(stage: Stage): void {
  stage.client.produce('data', ['second'])
  stage.client.deleteBefore('data', 1)
  for (const asked of [{ offset: 0 }, { offset: 3 }, { offset: 1, lastEpoch: 7 }]) {
    stage.requireRefusal(asked)
    assert(stage.fetch(1, asked).errorCode === ErrorCode.OFFSET_OUT_OF_RANGE, 'the leader does not decide')
  }
  stage.requireRefusal({ offset: 3, lastEpoch: 0 })
}

function lagging(stage: Stage): void {
  const { cluster, client } = stage
  const seen = client.follow('data')
  cluster.world.runFor(200)
  cluster.node(2).machine.disk.setExtraLatency(HANG_MS)
  client.produce('data', ['second'])
  cluster.world.runUntil(() => seen.length === 2, 700, 'the reader to leave the follower')
  stage.requireLeaderOnly()
  cluster.node(2).kill()
  cluster.node(2).machine.disk.setExtraLatency(0)
  cluster.node(2).start()
  requireAllInSync(cluster)
  cluster.world.runFor(3000)
  stage.requireNamed(2)
}

function fullDisk(stage: Stage): void {
  const { cluster, client } = stage
  const { disk } = cluster.node(2).machine
  const seen = client.follow('data')
  cluster.world.runFor(200)
  disk.setCapacity(disk.usedBytes())
  for (let count = 2; count < 10; count++) {
    client.produce('data', ['x'.repeat(100_000)])
    cluster.world.runUntil(() => seen.length === count, 1000, 'the reader to get the record')
    cluster.world.runFor(500)
  }
  stage.requireLeaderOnly()
  disk.setCapacity(null)
  requireAllInSync(cluster)
  cluster.world.runFor(3000)
  stage.requireNamed(2)
}

function clockJumps(stage: Stage): void {
  const { cluster, client } = stage
  const by = new ThirdPartyClient(cluster, 'reader', OLD_FRANZ_GO)
  const seen = client.follow('data')
  for (const [offset, jumpMs] of [DAY_MS, -2 * DAY_MS, DAY_MS].entries()) {
    cluster.node(1).machine.clock.jumpWall(jumpMs)
    cluster.node(2).machine.clock.jumpWall(-jumpMs)
    stage.requireNamed(2, { offset, by })
    client.produce('data', [String(offset)])
    cluster.world.runFor(2000)
    assert(stage.fetch(2, { offset }).records!.length > 0, 'the follower has stopped serving')
  }
  assert(seen.join() === 'first,0,1,2', `read: ${seen.join()}`)
  cluster.node(1).machine.clock.jumpWall(-DAY_MS)
  stage.requireNamed(-1, { offset: 2, by })
}

function cutOffFollower(stage: Stage): void {
  const { cluster } = stage
  for (const other of [cluster.node(1), ...cluster.controllers]) {
    separate(cluster, 'n2', [other.plan.name])
    cluster.world.runFor(3000)
    stage.requireLeaderOnly()
    reconnect(cluster, cluster.node(2))
    requireAllInSync(cluster)
    cluster.world.runFor(3000)
    stage.requireNamed(2)
  }
}

function unreachable({ cluster, client }: Stage): void {
  const seen = client.follow('data')
  cluster.world.runFor(200)
  separate(cluster, 'n2', ['client'])
  client.produce('data', ['second'])
  cluster.world.runUntil(() => seen.length === 2, 6000, 'the reader to leave the follower')
}

function returningReader(stage: Stage): void {
  const { cluster, client } = stage
  const by = new ThirdPartyClient(cluster, 'reader', {
    clientSoftwareName: 'other',
    clientSoftwareVersion: '1',
  })
  for (const offset of [0, 1, 2]) {
    stage.requireNamed(2, { offset, by })
    client.produce('data', ['more'])
    cluster.world.runFor(5000)
  }
  stage.requireNamed(-1, { offset: 2, by })
}

function stickyReader(stage: Stage): void {
  const { cluster, client } = stage
  const { leaderEpoch } = partitionOf(cluster)
  const killAndReturn = (id: number): number => {
    cluster.node(id).kill()
    client.produce('data', ['meanwhile'])
    cluster.world.runFor(1000)
    const newEpochs = partitionOf(cluster).leaderEpoch - leaderEpoch
    cluster.node(id).start()
    requireAllInSync(cluster)
    cluster.world.runFor(3000)
    return newEpochs
  }
  stage.requireNamed(2, { by: new ThirdPartyClient(cluster, 'reader', OLD_FRANZ_GO) })
  assert(killAndReturn(3) === 0, 'a follower without such a reader has ended the epoch')
  assert(killAndReturn(2) === 1, "the death of the reader's follower has not ended the epoch once")
  stage.requireNamed(2)
  assert(killAndReturn(2) === 1, 'the epoch has ended for a reader that needs no new one')
  assert(partitionOf(cluster).leader === 1, 'the leader has changed')
}

function uncleanTail(stage: Stage): void {
  const { cluster, client } = stage
  const { world } = cluster
  const follower = cluster.node(2)
  cluster.node(3).kill()
  client.produce('data', ['lost'])
  // The follower checkpoints a high watermark that covers the record.
  world.runFor(6000)
  follower.kill()
  cluster.node(1).kill()
  world.runFor(3000)
  cluster.node(3).start()
  world.runUntil(() => partitionOf(cluster).leader === 3, CHANGE_MS, 'the unclean election')
  new ScriptedClient(cluster, 'writer').produce('data', ['new'])
  world.network.setDelay('n3', 'n2', { latencyMs: 100, jitterMs: 0 })
  follower.start()
  world.runUntil(() => follower.running !== null, CHANGE_MS, 'the start')
  let served = ''
  for (const endMs = world.nowMs + CHANGE_MS; !served.includes('new'); world.runFor(20)) {
    assert(world.nowMs < endMs, 'the follower does not serve again')
    served = Buffer.from(stage.fetch(2).records!).toString('latin1')
    assert(!served.includes('lost'), 'the follower serves a record that the election has dropped')
  }
}

const leaderOnly = (stage: Stage): void => stage.requireLeaderOnly()
const LEADER_SELECTOR = { 'replica.selector.class': 'org.apache.kafka.common.replica.LeaderSelector' }

export const rackScenarios: readonly ScriptedScenario[] = [
  scenario('rack-reads', "only the follower's own rack reads from it, and without a delay", promptReads),
  scenario('rack-uncommitted', 'a follower neither serves uncommitted records nor denies them', uncommitted),
  scenario('rack-transactions', 'a follower hides open and aborted transactions', transactions),
  scenario('rack-no-reset', 'only the leader says that an offset is out of range', noReset),
  scenario('rack-lagging', 'readers leave a follower with a hanging disk', lagging, WITHOUT_DEMOTION),
  scenario('rack-full-disk', 'readers leave a follower with a full disk, and return', fullDisk),
  scenario('rack-clock-jumps', 'wall clocks do not affect the choice of a replica', clockJumps),
  scenario('rack-cut-off', 'a follower without its leader or a controller serves nobody', cutOffFollower),
  scenario('rack-unreachable', 'a reader soon leaves a follower that does not answer', unreachable),
  scenario(
    'rack-returning-reader',
    'the leader serves a returning reader only if it is stuck',
    returningReader,
  ),
  scenario(
    'rack-sticky-reader',
    'a new leader epoch recalls an old franz-go from a dead follower',
    stickyReader,
  ),
  scenario('rack-unclean', 'a follower does not serve what an unclean election has dropped', uncleanTail),
  scenario('rack-turned-off', 'a follower with the leader selector is not named', leaderOnly, {
    ownSettings: new Map([[2, LEADER_SELECTOR]]),
  }),
]
