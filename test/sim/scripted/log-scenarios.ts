/** Traps of logs that are created, rolled or truncated while something else happens to them. */
import { assert } from '@millrace/base'
import { DATA_FOLDER } from '../cluster/node-plan.ts'
import { CHANGE_MS, keep, leaderOf, partitionOf, requireAllInSync } from './replicated-topic.ts'
import { requireRead, ScriptedClient } from './scripted-client.ts'
import {
  cutOff,
  reconnect,
  requireServing,
  restart,
  type ScriptedScenario,
  separate,
} from './scripted-cluster.ts'

/** Long enough for a checkpoint. */
const CHECKPOINT_MS = 6000
/** Long enough for what was sent to be stored, and for an answer to be lost. */
const STORED_MS = 400
/** Short, so that the cleaner or a retention check runs while a truncation's checkpoint is being written. */
const LOOK_MS = 20
const SLOW_MS = 200
const ROUNDS = 4
const FLUSH_MS = 1000
/** A new replica has created its log by then. */
const BEGUN_MS = 12

const madeAgain: ScriptedScenario = {
  id: 'topic-made-again',
  title:
    'a topic that is made again under the name of one that was there at the start is led, empty, and read at once',
  shape: { controllers: 1 },
  script(cluster) {
    const client = new ScriptedClient(cluster)
    client.createTopic('data')
    client.produce('data', ['0', '1', '2'])
    cluster.world.runFor(CHECKPOINT_MS)
    restart(cluster, cluster.brokers[0]!)
    // The reader now knows the old topic, which has a higher leader epoch than the new one will.
    client.read('data')
    client.deleteTopic('data')
    client.createTopic('data')
    const [offset] = client.produce('data', ['again'])
    assert(offset === 0, `the first record of the new topic is at ${offset}`)
    requireRead(client, new Map([[0, 'again']]))
  },
}

const madeAgainAfterCut: ScriptedScenario = {
  id: 'topic-made-again-after-power-cut',
  title: 'a topic does not begin with what a power cut left of a deleted one of its name',
  shape: { controllers: 1, brokers: 2 },
  script(cluster) {
    const client = new ScriptedClient(cluster)
    const replace = (value: string): void => {
      client.createTopic('data', 1, 1, { 'flush.policy': 'os' })
      const [offset] = client.produce('data', [value])
      assert(offset === 0, `the first record of a new topic is at ${offset}`)
    }
    for (let round = 0; round < 4 * ROUNDS; round += 1) {
      replace('former')
      const former = leaderOf(cluster)!
      former.powerCut('subset')
      client.deleteTopic('data')
      replace('new')
      client.reassignSoon('data', [leaderOf(cluster)!.id, former.id])()
      former.start()
      requireAllInSync(cluster)
      client.reassignSoon('data', [former.id])()
      requireRead(client, new Map([[0, 'new']]))
      client.deleteTopic('data')
    }
  },
}

const madeAgainWhileBegun: ScriptedScenario = {
  id: 'topic-made-again-while-begun',
  title:
    'a recreated topic keeps its records, although a replica of the deleted topic was just restarting its log',
  shape: { controllers: 1, brokers: 2 },
  script(cluster) {
    const { world } = cluster
    // Try each moment at which a new replica learns its leader's log start.
    for (let waitMs = 0; waitMs < BEGUN_MS; waitMs += 1) {
      const client = new ScriptedClient(cluster, `client-${waitMs}`)
      client.createTopic('data')
      client.produce('data', ['0', '1'])
      client.produce('data', ['2'])
      client.deleteBefore('data', 2)
      const former = leaderOf(cluster)!
      const next = cluster.brokers.find((broker) => broker !== former)!
      client.reassignSoon('data', [next.id])
      world.runFor(waitMs)
      client.deleteTopic('data')
      client.createTopic('data', 1, 2)
      client.produce('data', ['new'])
      requireAllInSync(cluster)
      former.kill()
      world.runUntil(() => partitionOf(cluster).isr.length === 1, CHANGE_MS, 'a smaller ISR')
      next.stop(() => {})
      world.runUntil(() => !next.isUp, CHANGE_MS, 'the end')
      next.start()
      requireRead(client, new Map([[0, 'new']]))
      former.start()
      requireServing(cluster)
      client.deleteTopic('data')
    }
  },
}

const rolledInCut: ScriptedScenario = {
  id: 'rolled-while-cut',
  title: 'what is appended after a cut is there after a restart, although segment.ms was over meanwhile',
  shape: { controllers: 1, brokers: 2, cleanerMs: LOOK_MS },
  script(cluster) {
    const { world } = cluster
    const [client, other] = [new ScriptedClient(cluster), new ScriptedClient(cluster, 'other')]
    client.isKeyed = other.isKeyed = true
    // Only the cleaner rolls a segment without an append.
    client.createTopic('data', 1, 2, {
      'segment.ms': '1',
      'cleanup.policy': 'compact',
      'max.compaction.lag.ms': '1',
    })
    const kept = new Map<number, string>()
    for (let round = 0; round < ROUNDS; round += 1) {
      keep(kept, other, [`${round}.0`])
      // Its segment is full: the next record begins another.
      world.runFor(STORED_MS)
      const former = leaderOf(cluster)!
      const next = cluster.brokers.find((broker) => broker !== former)!
      separate(cluster, 'client', [next.plan.name])
      separate(cluster, 'other', [former.plan.name])
      cutOff(cluster, former, true)
      const answers = client.produceSoon('data', [`${round} cut`])
      world.runUntil(() => leaderOf(cluster) === next, CHANGE_MS, 'the other to lead')
      former.machine.disk.setExtraLatency(SLOW_MS)
      reconnect(cluster, former)
      requireAllInSync(cluster)
      former.machine.disk.setExtraLatency(0)
      world.network.healAll()
      answers().forEach((offset) => kept.set(offset, `${round} cut`))
      keep(kept, other, [`${round}.1`])
      const report = world.log.lines().find(({ level }) => level === 'error')
      assert(report === undefined, `the cut has left an error: ${report?.message}`)
      // Kill the other replica, so that it can't supply lost records.
      next.kill()
      // A preferred election may have made the former lead already, so wait for the ISR.
      world.runUntil(() => !partitionOf(cluster).isr.includes(next.id), CHANGE_MS, 'the former to lead alone')
      former.kill()
      former.start()
      requireRead(other, kept)
      next.start()
      requireAllInSync(cluster)
    }
  },
}

const noSnapshot: ScriptedScenario = {
  id: 'no-space-for-producers',
  title: 'a broker that had no space to write down its producers when it stopped knows them again (trap 45)',
  shape: { controllers: 1 },
  script(cluster) {
    const { world } = cluster
    const client = new ScriptedClient(cluster)
    const broker = cluster.brokers[0]!
    const { disk } = broker.machine
    client.createTopic('data')
    const kept = new Map<number, string>()
    keep(kept, client, ['before'])
    world.network.cut(broker.plan.name, 'client')
    const answers = client.produceSoon('data', ['sent again'])
    world.runFor(STORED_MS)
    world.network.reset(broker.plan.name, 'client')
    disk.injectFault({ operation: 'pwritev', path: /\.snapshot/, code: 'ENOSPC', times: Infinity })
    broker.stop(() => {})
    world.runUntil(() => !broker.isUp, CHANGE_MS, 'the end')
    disk.heal()
    broker.start()
    requireServing(cluster)
    world.network.healAll()
    answers().forEach((offset) => kept.set(offset, 'sent again'))
    requireRead(client, kept)
  },
}

const startsInBatch: ScriptedScenario = {
  id: 'log-starts-within-batch',
  title: 'a replica gets in sync with a log whose first records were deleted, but not their whole batch',
  shape: { controllers: 1, brokers: 2 },
  script(cluster) {
    const client = new ScriptedClient(cluster)
    client.createTopic('data', 1, 2)
    const leader = leaderOf(cluster)!
    const other = cluster.brokers.find((broker) => broker !== leader)!
    other.kill()
    cluster.world.runUntil(() => partitionOf(cluster).isr.length === 1, CHANGE_MS, 'a smaller ISR')
    client.produce('data', ['0', '1', '2', '3'])
    client.deleteBefore('data', 2)
    other.start()
    requireAllInSync(cluster)
    leader.kill()
    cluster.world.runUntil(() => leaderOf(cluster) === other, CHANGE_MS, 'the other to lead')
    requireRead(
      client,
      new Map([
        [2, '2'],
        [3, '3'],
      ]),
    )
    assert(client.beginning('data') === 2, 'deleted records are there again')
  },
}

const partedInBatch: ScriptedScenario = {
  id: 'parted-where-deleted',
  title:
    'a former leader is in sync again where records were deleted up to within a batch that it does not have',
  shape: { controllers: 1, brokers: 2 },
  script(cluster) {
    const { world } = cluster
    const [client, other] = [new ScriptedClient(cluster), new ScriptedClient(cluster, 'other')]
    client.createTopic('data', 1, 2)
    client.produce('data', ['0'])
    const former = leaderOf(cluster)!
    const next = cluster.brokers.find((broker) => broker !== former)!
    separate(cluster, 'client', [next.plan.name])
    separate(cluster, 'other', [former.plan.name])
    cutOff(cluster, former, true)
    const answers = client.produceSoon('data', ['cut'])
    world.runUntil(() => leaderOf(cluster) === next, CHANGE_MS, 'the other to lead')
    other.produce('data', ['1', '2', '3'])
    // Offset 2 is the former leader's log end.
    other.deleteBefore('data', 2)
    reconnect(cluster, former)
    requireAllInSync(cluster)
    world.network.healAll()
    const [offset] = answers()
    next.kill()
    world.runUntil(() => leaderOf(cluster) === former, CHANGE_MS, 'the former to lead')
    const kept = new Map([
      [2, '2'],
      [3, '3'],
    ])
    requireRead(other, kept.set(offset!, 'cut'))
  },
}

const flushedInTime: ScriptedScenario = {
  id: 'flushed-within-interval',
  title:
    'with flush.policy=interval a power cut takes what is younger than flush.ms only, however much is written',
  shape: { controllers: 1 },
  script(cluster) {
    const { world } = cluster
    const client = new ScriptedClient(cluster)
    client.createTopic('data', 1, 1, { 'flush.policy': 'interval', 'flush.ms': String(FLUSH_MS) })
    const kept = new Map<number, string>()
    keep(kept, client, ['old'])
    // Keep writing: if each record postponed the flush, it would never happen.
    const endMs = world.nowMs + 2 * FLUSH_MS
    while (world.nowMs < endMs) {
      client.produce('data', [`at ${world.nowMs}`])
      world.runFor(FLUSH_MS / 10)
    }
    const broker = cluster.brokers[0]!
    broker.powerCut('none')
    broker.start()
    requireServing(cluster)
    requireRead(client, kept)
  },
}

const firstFlush: ScriptedScenario = {
  id: 'power-cut-in-first-flush',
  title: 'no power cut keeps the leader epoch checkpoint of a new log, and loses its first segment',
  shape: { controllers: 1, syncMs: 30 },
  script(cluster) {
    const client = new ScriptedClient(cluster)
    const broker = cluster.brokers[0]!
    for (let round = 0; round < 40; round += 1) {
      const has = (name: string): boolean =>
        broker.machine.disk.files().includes(`${DATA_FOLDER}/new${round}-0/${name}`)
      client.createTopic(`new${round}`)
      const written = client.produceSoon(`new${round}`, ['first'])
      cluster.world.runUntil(() => has('leader-epoch-checkpoint'), CHANGE_MS, 'the checkpoint')
      broker.powerCut('subset')
      // Recovery takes the checkpoint as proof that the first segment was durable.
      assert(
        !has('leader-epoch-checkpoint') || has('00000000000000000000.log'),
        'only the checkpoint is left',
      )
      broker.start()
      requireServing(cluster)
      written()
    }
  },
}

export const logScenarios: readonly ScriptedScenario[] = [
  firstFlush,
  flushedInTime,
  startsInBatch,
  partedInBatch,
  madeAgain,
  madeAgainAfterCut,
  madeAgainWhileBegun,
  rolledInCut,
  noSnapshot,
]
