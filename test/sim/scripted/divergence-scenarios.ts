/** A replica returns with records that may differ from its leader's, and the leader has dropped its own. */
import { assert, type Env } from '@millrace/base'
import { Producer } from '@millrace/producer-client'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { FAILOVER_MS } from './bucket-topic.ts'
import { RawProducer } from './raw-producer.ts'
import { CHANGE_MS, keep, leaderOf, partitionOf, requireAllInSync } from './replicated-topic.ts'
import { requireRead, ScriptedClient } from './scripted-client.ts'
import { type ScriptedScenario, separate } from './scripted-cluster.ts'
import { BUCKET, TIERED_AT_ONCE } from './watched-bucket.ts'

const SHAPE = { controllers: 1, brokers: 3, retentionCheckMs: 100 } as const
const TRANSACTION_MS = 5000

/** The old leader has a transaction's second record at the offset where the new one writes its marker. */
function missMarker(cluster: SimCluster, isTiered: boolean): void {
  const { world, bootstrap, brokers } = cluster
  const client = new ScriptedClient(cluster)
  client.createTopic('data', 1, 3, { ...(isTiered && TIERED_AT_ONCE), 'min.insync.replicas': '1' })
  requireAllInSync(cluster)
  const old = leaderOf(cluster)!
  const others = brokers.filter((node) => node !== old).map(({ plan }) => plan.name)
  let isOpen = false
  const machine = world.addNode('producer')
  machine.start(async (env: Env) => {
    const producer = new Producer({
      env,
      bootstrap,
      transactionalId: 'id',
      transactionTimeoutMs: TRANSACTION_MS,
    })
    await producer.transaction(async (tx) => {
      await tx.send('data', { value: 'replicated' })
      separate(cluster, old.plan.name, others)
      isOpen = true
      await tx.send('data', { value: 'not replicated' })
    })
  })
  world.runUntil(() => isOpen, CHANGE_MS, 'the first record')
  world.runFor(100)
  machine.kill()
  old.kill()
  world.network.healAll()
  world.runFor(6 * TRANSACTION_MS)
  if (!isTiered) client.deleteBefore('data', 2)
  old.start()
  requireAllInSync(cluster)
  const kept = new Map<number, string>()
  keep(kept, client, ['later'])
  client.reassignSoon('data', [old.id])()
  world.runUntil(() => leaderOf(cluster) === old, CHANGE_MS, 'the move')
  keep(kept, client, ['last'])
  requireRead(client, kept)
}

/** The old leader has the same records as the new one had, but no checkpoint that says they are committed. */
function retryDeleted(cluster: SimCluster, isTiered: boolean): void {
  const { world } = cluster
  const client = new ScriptedClient(cluster)
  client.createTopic('data', 1, 3, { ...(isTiered && TIERED_AT_ONCE), 'min.insync.replicas': '1' })
  requireAllInSync(cluster)
  const old = leaderOf(cluster)!
  const batch = { values: ['once'], producerId: 7, producerEpoch: 0, baseSequence: 0 }
  const offset = new RawProducer(cluster, 'first').append('data', batch)
  old.kill()
  world.runFor(10_000)
  client.deleteBefore('data', offset + 1)
  old.start()
  requireAllInSync(cluster)
  client.reassignSoon('data', [old.id])()
  world.runUntil(() => leaderOf(cluster) === old, CHANGE_MS, 'the move')
  world.runFor(1000)
  assert(new RawProducer(cluster, 'again').append('data', batch) === offset, 'the retry is stored again')
}

/** The old leader has committed a batch at the offset where an unclean leader writes another. */
function replaceDeleted(cluster: SimCluster, isTiered: boolean): void {
  const { world, brokers } = cluster
  const client = new ScriptedClient(cluster)
  const configs = { 'min.insync.replicas': '1', 'remote.storage.enable': String(isTiered) }
  client.createTopic('data', 1, 2, configs)
  requireAllInSync(cluster)
  const old = leaderOf(cluster)!
  const next = brokers.find((node) => node !== old)!
  next.stop(() => {})
  world.runFor(FAILOVER_MS)
  const heal = world.bucket.injectFault({ kind: 'failing', node: old.plan.name })
  const batch = { values: ['replaced'], producerId: 7, producerEpoch: 0, baseSequence: 0 }
  const offset = new RawProducer(cluster, 'first').append('data', batch)
  old.stop(() => {})
  world.runFor(FAILOVER_MS)
  next.start()
  world.runFor(FAILOVER_MS)
  client.electUncleanly('data')
  client.produce('data', ['in its place'])
  if (isTiered) client.alterConfigs([{ type: 'topic', name: 'data', set: TIERED_AT_ONCE }])
  else client.deleteBefore('data', offset + 1)
  world.runFor(FAILOVER_MS)
  // Its first fetch comes when it may already join the ISR.
  separate(cluster, old.plan.name, [next.plan.name])
  old.start()
  world.runFor(5000)
  world.network.healAll()
  world.runFor(FAILOVER_MS)
  assert(
    !isTiered || partitionOf(cluster).isr.length === 1,
    'the replica is in sync before it has the right producers',
  )
  heal()
  requireAllInSync(cluster)
  client.reassignSoon('data', [old.id])()
  world.runUntil(() => leaderOf(cluster) === old, CHANGE_MS, 'the move')
  world.runFor(1000)
  assert(new RawProducer(cluster, 'again').append('data', batch) > offset, 'a lost batch counts as stored')
}

export const divergenceScenarios: readonly ScriptedScenario[] = [
  {
    id: 'replaced-below-start',
    title: 'a replica forgets a batch that an unclean leader has replaced, and then deleted',
    shape: { ...SHAPE, brokers: 2 },
    script: (cluster) => replaceDeleted(cluster, false),
  },
  {
    id: 'bucket-replaced-below-start',
    title: 'a replica forgets a batch that an unclean leader has replaced, and then tiered',
    shape: { ...SHAPE, brokers: 2, tiering: BUCKET },
    script: (cluster) => replaceDeleted(cluster, true),
  },
  {
    id: 'retry-below-start',
    title: 'a replica keeps its producers if it was away until its records were deleted, and has missed none',
    shape: SHAPE,
    script: (cluster) => retryDeleted(cluster, false),
  },
  {
    id: 'bucket-retry-below-start',
    title: 'a replica keeps its producers if it was away until its records were deleted from the bucket too',
    shape: { ...SHAPE, tiering: BUCKET },
    script: (cluster) => retryDeleted(cluster, true),
  },
  {
    id: 'marker-below-start',
    title: 'a transaction does not stay open on a replica that was away until its marker was deleted',
    shape: SHAPE,
    script: (cluster) => missMarker(cluster, false),
  },
  {
    id: 'bucket-marker-below-start',
    title: 'a transaction does not stay open on a replica that was away until its marker had left the disks',
    shape: { ...SHAPE, tiering: BUCKET },
    script: (cluster) => missMarker(cluster, true),
  },
]
