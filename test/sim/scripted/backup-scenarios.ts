/** Races with the cut of a backup. The checks of `--tiering` judge each backup. */
import { assert, type Env } from '@millrace/base'
import { Producer } from '@millrace/producer-client'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import { endsIn, startsIn } from '../tiering/backup-judge.ts'
import { transactionName } from '../tiering/batch-list.ts'
import { EAGER_COMPACTION } from '../tiering/topics.ts'
import { CHANGE_MS } from './replicated-topic.ts'
import { ScriptedClient } from './scripted-client.ts'
import type { ScriptedScenario } from './scripted-cluster.ts'
import { BUCKET, TIERED_AT_ONCE, WatchedBucket } from './watched-bucket.ts'

const SHAPE = { controllers: 1, brokers: 1, tiering: BUCKET, retentionCheckMs: 100, cleanerMs: 100 } as const
const COMPACTED = { ...EAGER_COMPACTION, 'cleanup.policy': 'compact' }
const TOPICS = ['left', 'right']
const TRANSACTIONAL_IDS = ['a', 'b', 'c', 'd']

/** Gives each of two brokers a topic. A cut then reaches one of them long before the other. */
function slowCuts({ world, raw }: WatchedBucket): void {
  const topics = TOPICS.map((name, i) => ({ name, assignments: [[i + 1]] }))
  raw.perform(({ admin }) => admin.createTopics(topics))
  world.runFor(1000)
  world.network.setDelay('n1', 'n2', { latencyMs: 100, jitterMs: 1 })
  world.network.setDelay('n2', 'n1', { latencyMs: 100, jitterMs: 1 })
}

/** The coordinators' writes don't cross the slow link. */
const TWO_BROKERS = {
  ...SHAPE,
  brokers: 2,
  ownSettings: new Map(
    [1, 2, 101].map((id) => [
      id,
      {
        'offsets.topic.replication.factor': 1,
        'transaction.state.log.replication.factor': 1,
      },
    ]),
  ),
}

/** Commits when this broker has made its own cut, and the other one has not. */
function commitDuringCut(rig: WatchedBucket, broker: ClusterNode): void {
  const { world } = rig
  const { bootstrap } = rig.ledger.cluster
  const gate = Promise.withResolvers<void>()
  let openCount = 0
  const transact = async (env: Env, transactionalId: string, number: number): Promise<void> => {
    await using producer = new Producer({ env, bootstrap, transactionalId })
    await producer.transaction(async (tx) => {
      await Promise.all(
        TOPICS.map((topic) => tx.send(topic, { value: transactionName(10 * broker.id + number) })),
      )
      openCount += 1
      await gate.promise
    })
  }
  const machine = world.node('client')
  const awaitCommits = world.startTask(machine, (env) =>
    Promise.all(TRANSACTIONAL_IDS.map((id, number) => transact(env, id, number))),
  )
  world.runUntil(() => openCount === TRANSACTIONAL_IDS.length, CHANGE_MS, 'the open transactions')
  const uploaders = TOPICS.map((topic) => rig.leader(topic).partition.remote!.uploader!)
  const awaitBackup = rig.backUpSoon(broker)
  world.runUntil(() => uploaders.some(({ pausesCompaction }) => pausesCompaction), CHANGE_MS, 'the first cut')
  machine.run(() => gate.resolve())
  awaitCommits(CHANGE_MS)
  awaitBackup()
}

const commitAtCut: ScriptedScenario = {
  id: 'bucket-commit-at-cut',
  title: 'a transaction that commits between the cuts of two brokers is aborted on both',
  shape: TWO_BROKERS,
  script(cluster) {
    using rig = new WatchedBucket(cluster)
    slowCuts(rig)
    for (const broker of cluster.brokers) commitDuringCut(rig, broker)
  },
}

const groupAtCut: ScriptedScenario = {
  id: 'bucket-group-at-cut',
  title: 'a group that keeps committing the newest offsets is within every log of a backup',
  shape: TWO_BROKERS,
  script(cluster) {
    using rig = new WatchedBucket(cluster)
    const { world, client } = rig
    const step = (): void => {
      for (const topic of TOPICS) client.commit('group', topic, client.produce(topic, ['value'])[0]! + 1)
      world.runFor(50)
    }
    slowCuts(rig)
    step()
    const awaitBackup = rig.backUpSoon()
    for (const endMs = world.nowMs + 2000; world.nowMs < endMs;) step()
    awaitBackup()
  },
}

const trimAtCut: ScriptedScenario = {
  id: 'bucket-trim-at-cut',
  title: 'a group that keeps deleting what it has committed finds its next record in a backup',
  shape: TWO_BROKERS,
  script(cluster) {
    using rig = new WatchedBucket(cluster)
    const { world, client, ledger } = rig
    const trimmer = new ScriptedClient(cluster, 'trimmer')
    const step = (): void => {
      for (const topic of TOPICS) {
        const before = client.commit('group', topic, client.produce(topic, ['value'])[0]! + 1)
        ledger.log({ topic, partition: 0 })!.deletableEnd = before
        trimmer.deleteBeforeSoon(topic, before)
      }
      world.runFor(50)
    }
    slowCuts(rig)
    step()
    const awaitBackup = rig.backUpSoon()
    for (const endMs = world.nowMs + 3000; world.nowMs < endMs;) step()
    awaitBackup()
    const { image } = rig.newestBackup
    const positions = [...ledger.positions(endsIn(image))]
    for (const topic of TOPICS) {
      const { offset } = positions.findLast((position) => position.topic === topic)!
      const startOffset = startsIn(image)(ledger.log({ topic, partition: 0 })!)
      assert(startOffset <= offset, `the backup lacks ${topic} from ${offset} to ${startOffset}`)
    }
  },
}

const lateTombstone: ScriptedScenario = {
  id: 'bucket-late-tombstone',
  title: 'a key that is deleted during an outage of the bucket is deleted in the next backup',
  shape: SHAPE,
  script(cluster) {
    using rig = new WatchedBucket(cluster)
    const { world, client } = rig
    client.createTopic('data', 1, 1, COMPACTED)
    client.produceKeyed('data', 'key', 'value')
    rig.backUpSoon()()
    world.bucket.injectFault({ kind: 'failing' })
    client.produceKeyed('data', 'key', null)
    // The cleaner takes seconds to see that all replicas have a tombstone.
    for (let i = 0; i < 10; i += 1) {
      world.runFor(2500)
      client.produceKeyed('data', 'other', String(i))
    }
    world.bucket.heal()
    rig.backUpSoon()()
  },
}

const compactionAtCut: ScriptedScenario = {
  id: 'bucket-compaction-at-cut',
  title: 'a value below a cut is uploaded, although a record above the cut replaces it',
  shape: SHAPE,
  script(cluster) {
    using rig = new WatchedBucket(cluster)
    const { world, client } = rig
    client.createTopic('data', 1, 1, COMPACTED)
    client.produceKeyed('data', 'key', 'uploaded')
    rig.backUpSoon()()
    const heal = world.bucket.injectFault({ kind: 'failing', keys: /\.data$/ })
    client.produceKeyed('data', 'key', 'at the cut')
    client.produceKeyed('data', 'last', 'at the cut')
    const awaitBackup = rig.backUpSoon()
    for (let i = 0; i < 3; i += 1) {
      world.runFor(500)
      client.produceKeyed('data', 'key', `after the cut ${i}`)
    }
    heal()
    awaitBackup()
  },
}

const topicAfterCut: ScriptedScenario = {
  id: 'bucket-topic-after-cut',
  title: 'a backup does not take a topic for deleted that was created after its cut',
  shape: SHAPE,
  script(cluster) {
    using rig = new WatchedBucket(cluster)
    const { world, client } = rig
    client.createTopic('slow')
    rig.backUpSoon()()
    world.bucket.injectFault({ kind: 'slow', delayMs: 2000, keys: rig.keysOf('slow') })
    client.produce('slow', ['holds the backup up'])
    const awaitBackup = rig.backUpSoon()
    world.runFor(100)
    client.createTopic('data', 1, 1, TIERED_AT_ONCE)
    client.produce('data', ['new'])
    rig.awaitUpload('data')
    assert((rig.head('slow')?.endOffset ?? 0) === 0, 'the backup has ended too early')
    awaitBackup()
    // The sweep then meets an upload whose head the controller has not yet stored.
    cluster.controllers[0]!.machine.disk.setExtraLatency(400, 300)
    for (const endMs = world.nowMs + 4 * BUCKET.deleteDelayMs; world.nowMs < endMs; world.runFor(50))
      client.produce('data', ['more'])
    rig.awaitUpload('data')
  },
}

export const backupScenarios: readonly ScriptedScenario[] = [
  commitAtCut,
  groupAtCut,
  trimAtCut,
  lateTombstone,
  compactionAtCut,
  topicAfterCut,
]
