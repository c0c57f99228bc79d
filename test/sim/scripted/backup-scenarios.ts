/** Races with the cut of a backup. The checks of `--tiering` judge each backup. */
import { assert } from '@millrace/base'
import { Operator } from '../tiering/operator.ts'
import { EAGER_COMPACTION, TIERED } from '../tiering/topics.ts'
import { consume, transact, write } from '../tiering/writers.ts'
import { CHANGE_MS } from './replicated-topic.ts'
import type { ScriptedScenario } from './scripted-cluster.ts'
import { BUCKET, TIERED_AT_ONCE, WatchedBucket } from './watched-bucket.ts'

const SHAPE = { controllers: 1, brokers: 1, tiering: BUCKET, retentionCheckMs: 100, cleanerMs: 100 } as const
const COMPACTED = { ...EAGER_COMPACTION, 'cleanup.policy': 'compact' }
const SLOW_LINK = { latencyMs: 40, jitterMs: 1 }

const slowCut: ScriptedScenario = {
  id: 'bucket-slow-cut',
  title: 'a cut that reaches the brokers at different times splits no transaction, and leaves no group ahead',
  shape: { ...SHAPE, brokers: 3, tiering: { ...BUCKET, backupIntervalMs: 100, uploadIntervalMs: 60_000 } },
  script(cluster) {
    using rig = new WatchedBucket(cluster)
    const { world, ledger, operatorOptions } = rig
    const { nextNumber } = operatorOptions
    const writing = { ledger, pauseMsMax: 60, nextNumber, onAcknowledged: () => {} }
    world.perform(world.node('raw'), (env) => new Operator(env, operatorOptions).createTopics(), CHANGE_MS)
    // The first broker makes the backups.
    world.network.setDelay('n1', 'n3', SLOW_LINK)
    for (const id of ['one', 'two']) rig.start(id, (env) => transact(env, id, writing))
    rig.start('writer', (env) => write(env, writing))
    rig.start('member', (env) => consume(env, 'readers', ledger))
    world.runUntil(() => operatorOptions.bucket.backupsOf(ledger).length >= 8, CHANGE_MS, 'the backups')
    const positions = ledger.positions(({ endOffset }) => endOffset)
    assert(
      positions.some(({ group, topic }) => group === 'readers' && topic === TIERED),
      'the group is idle',
    )
    assert(ledger.commitsMs.size > 0, 'no transaction is committed')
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
    world.bucket.fail({ kind: 'failing' })
    client.produceKeyed('data', 'key', null)
    for (let i = 0; i < 6; i += 1) {
      world.runFor(500)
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
    const heal = world.bucket.fail({ kind: 'failing', keys: /\.data$/ })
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
    world.bucket.fail({ kind: 'slow', delayMs: 2000, keys: rig.keysOf('slow') })
    client.produce('slow', ['holds the backup up'])
    const awaitBackup = rig.backUpSoon()
    world.runFor(100)
    client.createTopic('data', 1, 1, TIERED_AT_ONCE)
    client.produce('data', ['new'])
    rig.awaitUpload('data')
    assert((rig.head('slow')?.endOffset ?? 0) === 0, 'the backup has ended too early')
    awaitBackup()
    world.runFor(3 * BUCKET.deleteDelayMs)
  },
}

export const backupScenarios: readonly ScriptedScenario[] = [
  slowCut,
  lateTombstone,
  compactionAtCut,
  topicAfterCut,
]
