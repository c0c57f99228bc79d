/** Some partitions can't be backed up. The checks of `--tiering` judge each backup. */
import { assert, type Env } from '@millrace/base'
import { Producer } from '@millrace/producer-client'
import { BackupAction, ErrorCode, type ResponseOf, RestoreTopicStep } from '@millrace/protocol'
import { PORTS } from '../cluster/node-plan.ts'
import { transactionName } from '../tiering/batch-list.ts'
import { FAILOVER_MS } from './bucket-topic.ts'
import { RawClient } from './raw-client.ts'
import { CHANGE_MS } from './replicated-topic.ts'
import { ScriptedClient } from './scripted-client.ts'
import type { ScriptedScenario } from './scripted-cluster.ts'
import { BUCKET, WatchedBucket } from './watched-bucket.ts'

const WAIT_MS = 10_000
const INTERVAL_MS = 2000
const SETTINGS = {
  'offsets.topic.replication.factor': 1,
  'transaction.state.log.replication.factor': 1,
  'transaction.state.log.num.partitions': 1,
  'remote.backup.partition.wait.ms': WAIT_MS,
}

function shapeOf(backupIntervalMs: number): ScriptedScenario['shape'] {
  const ownSettings = new Map([1, 2, 101].map((id) => [id, SETTINGS]))
  return { controllers: 1, brokers: 2, tiering: { ...BUCKET, backupIntervalMs }, ownSettings }
}

/** Gives broker 1 the topic `near`, and broker 2 the topic `far`. */
function createTopics(rig: WatchedBucket): void {
  const topics = ['near', 'far'].map((name, i) => ({ name, assignments: [[i + 1]] }))
  rig.raw.perform(({ admin }) => admin.createTopics(topics))
  for (const { name } of topics) rig.client.produce(name, ['first'])
}

function backUp(
  { raw }: Pick<WatchedBucket, 'raw'>,
  checksStale = true,
  timeoutMs = 25_000,
  host = 'n1',
): ResponseOf<'Backup'> {
  const request = { action: BackupAction.create, timeoutMs, checksStale }
  return raw.perform(({ cluster }) => cluster.request({ host, port: PORTS.broker }, 'Backup', request))
}

function requireStale({ stale, errorMessage }: ResponseOf<'Backup'>, expected: string): void {
  const found = stale
    .map(({ topic, reason }) => `${topic}: ${reason}`)
    .toSorted()
    .join('; ')
  assert(errorMessage === null && found === expected, `the backup says: ${errorMessage ?? found}`)
}

/** Opens a transaction in both topics. @returns a function that begins its commit */
function openTransaction({ world, ledger }: WatchedBucket): () => void {
  const gate = Promise.withResolvers<void>()
  let isOpen = false
  const transact = async (env: Env): Promise<void> => {
    const producer = new Producer({ env, bootstrap: ledger.cluster.bootstrap, transactionalId: 'id' })
    await producer.transaction(async (tx) => {
      await Promise.all(['near', 'far'].map((topic) => tx.send(topic, { value: transactionName(1) })))
      isOpen = true
      await gate.promise
    })
  }
  const machine = world.addNode('transactor')
  machine.start(transact)
  world.runUntil(() => isOpen, CHANGE_MS, 'the open transaction')
  return () => machine.run(() => gate.resolve())
}

const deadBroker: ScriptedScenario = {
  id: 'backup-dead-broker',
  title:
    'while a broker with the only replica is down, the others are backed up on schedule, and never as a success',
  shape: shapeOf(INTERVAL_MS),
  script(cluster) {
    using rig = new WatchedBucket(cluster)
    const { world, ledger, client } = rig
    const store = () => ledger.image!.remoteStore!
    createTopics(rig)
    const complete = backUp(rig)
    cluster.node(2).kill()
    world.runUntil(() => store().partial !== null, FAILOVER_MS + 2 * WAIT_MS, 'a partial backup')
    const { backupKey, checkpointNumber } = store()
    client.produce('near', ['second'])
    world.runFor(5 * INTERVAL_MS)
    assert(store().checkpointNumber >= checkpointNumber + 4, 'each backup waits for the partition again')
    assert(store().problem?.includes('far-0') === true, 'the status has no problem')
    const partial = backUp(rig)
    requireStale(partial, 'far: it has no leader')
    const { atMs } = partial.stale[0]!
    assert(
      atMs >= complete.backupAtMs && atMs < partial.backupAtMs - WAIT_MS,
      'the time of its data is wrong',
    )
    assert(backUp(rig, false).errorCode === ErrorCode.INVALID_REQUEST, 'an old client sees a success')
    assert(
      store().backupKey === backupKey && world.bucket.contentOf(backupKey) !== undefined,
      'no complete one is kept',
    )
    assert(store().verifiedKey.endsWith('.backup'), 'a partial backup counts as verified')
    cluster.node(2).start()
    world.runUntil(() => store().partial === null && store().problem === null, CHANGE_MS, 'a complete backup')
  },
}

const briefOutage: ScriptedScenario = {
  id: 'backup-brief-outage',
  title: 'a backup waits for a broker that restarts, and is complete',
  shape: shapeOf(INTERVAL_MS),
  script(cluster) {
    using rig = new WatchedBucket(cluster)
    const { world } = rig
    createTopics(rig)
    world.bucket.listeners.push(({ key }) => assert(!key.endsWith('.partial'), 'a partial backup is made'))
    cluster.node(2).stop(() => {})
    world.runFor(WAIT_MS / 2)
    cluster.node(2).start()
    requireStale(backUp(rig), '')
  },
}

const stuckMarker: ScriptedScenario = {
  id: 'backup-stuck-marker',
  title:
    "a marker that a dead broker can't take stops no other partition, and its transaction is aborted there",
  shape: shapeOf(BUCKET.backupIntervalMs),
  script(cluster) {
    using rig = new WatchedBucket(cluster)
    const { world, ledger } = rig
    createTopics(rig)
    const commit = openTransaction(rig)
    const coordinator = ledger.image!.partition('__transaction_state', 0)!.leader
    const [victim, topic] = coordinator === 1 ? [cluster.node(2), 'far'] : [cluster.node(1), 'near']
    world.runFor(1000)
    victim.kill()
    commit()
    world.runFor(FAILOVER_MS)
    requireStale(backUp(rig, true, 25_000, `n${coordinator}`), `${topic}: it has no leader`)
  },
}

const cutTransaction: ScriptedScenario = {
  id: 'backup-stale-transaction',
  title: "a transaction that is open at the end of a stale partition's uploads is aborted by a restore",
  shape: shapeOf(BUCKET.backupIntervalMs),
  script(cluster) {
    using rig = new WatchedBucket(cluster)
    const { world, client } = rig
    createTopics(rig)
    const commit = openTransaction(rig)
    // The records after the transaction's first fill an object, so that its marker is in a later one.
    client.produce('far', ['x'.repeat(2 * BUCKET.objectBytes)])
    const { endOffset } = rig.head('far') ?? { endOffset: 0 }
    const keys = rig.keysOf('far')
    commit()
    world.runUntil(() => (rig.head('far')?.endOffset ?? 0) > Math.max(1, endOffset), CHANGE_MS, 'an upload')
    world.bucket.injectFault({ kind: 'failing', operation: 'put', keys })
    const { stale, topics } = backUp(rig)
    assert(stale.length === 1 && stale[0]!.topic === 'far', `${stale.length} partitions are stale`)
    assert(topics.find(({ name }) => name === 'far')!.abortedTransactions === 1, 'no transaction is cut')
  },
}

const deadCoordinator: ScriptedScenario = {
  id: 'backup-dead-coordinator',
  title: 'a transaction whose coordinator is down delays the other partitions only briefly',
  shape: shapeOf(BUCKET.backupIntervalMs),
  script(cluster) {
    using rig = new WatchedBucket(cluster)
    createTopics(rig)
    openTransaction(rig)
    const coordinator = rig.ledger.image!.partition('__transaction_state', 0)!.leader
    cluster.node(coordinator).kill()
    rig.world.runFor(FAILOVER_MS)
    const [far, near] =
      coordinator === 1 ? ['an open transaction', 'no leader'] : ['no leader', 'an open transaction']
    requireStale(
      backUp(rig, true, 28_000, `n${3 - coordinator}`),
      `__transaction_state: it has no leader; far: it has ${far}; near: it has ${near}`,
    )
  },
}

const fewReplicas: ScriptedScenario = {
  id: 'backup-few-replicas',
  title: "a partition whose records can't be committed stops no other partition",
  shape: shapeOf(BUCKET.backupIntervalMs),
  script(cluster) {
    using rig = new WatchedBucket(cluster)
    const { world, client, raw } = rig
    const configs = { 'min.insync.replicas': '2' }
    const topics = [
      { name: 'pair', assignments: [[1, 2]], configs },
      { name: 'single', assignments: [[1]] },
    ]
    raw.perform(({ admin }) => admin.createTopics(topics))
    for (const { name } of topics) client.produce(name, ['first'])
    cluster.node(2).kill()
    client.produceSoon('pair', ['not replicated'])
    world.runFor(FAILOVER_MS)
    requireStale(backUp(rig), 'pair: it has too few replicas in sync')
  },
}

const restoreBeside: ScriptedScenario = {
  id: 'backup-partial-topic-restore',
  title: "a partition without a leader doesn't stop the restore of another topic",
  shape: { ...shapeOf(BUCKET.backupIntervalMs), tiering: { ...BUCKET, deleteDelayMs: 3_600_000 } },
  script(cluster) {
    const client = new ScriptedClient(cluster)
    const raw = new RawClient(cluster, 'raw')
    const configs = { 'cleanup.policy': 'compact' }
    const topics = ['near', 'far'].map((name, i) => ({ name, assignments: [[i + 1]], configs }))
    raw.perform(({ admin }) => admin.createTopics(topics))
    client.produceKeyed('near', 'key', 'old')
    const { backupId } = backUp({ raw })
    client.produceKeyed('near', 'key', 'wrong')
    cluster.node(2).kill()
    cluster.world.runFor(FAILOVER_MS)
    const request = { step: RestoreTopicStep.execute, topic: 'near', backupId }
    const { errorMessage } = raw.perform(({ cluster: nodes }) =>
      nodes.request({ host: 'n1', port: PORTS.broker }, 'RestoreTopic', request),
    )
    assert(errorMessage === null, `the restore fails: ${errorMessage}`)
    assert([...client.read('near').values()].at(-1) === 'old', 'the old value is not back')
  },
}

export const partialBackupScenarios: readonly ScriptedScenario[] = [
  deadBroker,
  briefOutage,
  stuckMarker,
  cutTransaction,
  deadCoordinator,
  fewReplicas,
  restoreBeside,
]
