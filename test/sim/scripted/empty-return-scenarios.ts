/** A replica has deleted all its records, and returns after an unclean leader has given their offsets to others. */
import { assert } from '@millrace/base'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { FAILOVER_MS, KEPT_ON_DISK } from './bucket-topic.ts'
import { RawProducer } from './raw-producer.ts'
import { CHANGE_MS, leaderOf, partitionOf, requireAllInSync } from './replicated-topic.ts'
import { requireRead, ScriptedClient } from './scripted-client.ts'
import { type ScriptedScenario, separate } from './scripted-cluster.ts'
import { BUCKET, TIERED_AT_ONCE } from './watched-bucket.ts'

interface Absence {
  readonly id: string
  /** The sizes of the unclean leader's batches. The old leader's log ends at 3. */
  readonly batches: readonly number[]
  /** The unclean leader deletes its records, too. */
  readonly isDeleted?: true
  /** The old leader's replica is removed, which ends the recovery, and is added again. */
  readonly isAddedAgain?: true
  /** The topic gets these configs after the election. */
  readonly tiering?: Readonly<Record<string, string>>
}

const ABSENCES: readonly Absence[] = [
  { id: 'empty-above-start', batches: [3] },
  { id: 'empty-at-start', batches: [3], isDeleted: true },
  { id: 'empty-inside-batch', batches: [2, 2] },
  { id: 'empty-added-again', batches: [3], isAddedAgain: true },
  { id: 'empty-added-past-end', batches: [1], isAddedAgain: true },
  { id: 'bucket-empty-above-start', batches: [3], tiering: KEPT_ON_DISK },
  { id: 'bucket-empty-at-start', batches: [3], tiering: TIERED_AT_ONCE },
  { id: 'bucket-empty-inside-batch', batches: [2, 2], tiering: KEPT_ON_DISK },
  { id: 'bucket-empty-added-past-end', batches: [1], isAddedAgain: true, tiering: TIERED_AT_ONCE },
]

const REPLACED = { values: ['a', 'b', 'c'], producerId: 7, producerEpoch: 0, baseSequence: 0 }

/** The unclean leader's part. @returns the values that must be read afterwards, by offset */
function replace(cluster: SimCluster, client: ScriptedClient, absence: Absence): Map<number, string> {
  const kept = new Map<number, string>()
  const producer = new RawProducer(cluster, 'other')
  for (const length of absence.batches) {
    const values = Array.from({ length }, (_, index) => `new ${kept.size + index}`)
    const offset = producer.append('data', { ...REPLACED, values, producerId: 8, baseSequence: kept.size })
    assert(offset === kept.size, 'the unclean leader replaces nothing')
    values.forEach((value, index) => kept.set(offset + index, value))
  }
  if (absence.isDeleted === true) {
    client.deleteBefore('data', kept.size)
    kept.clear()
  }
  if (absence.tiering !== undefined)
    client.alterConfigs([{ type: 'topic', name: 'data', set: absence.tiering }])
  if (absence.isAddedAgain === true) {
    const { replicas, isr } = partitionOf(cluster)
    client.reassignSoon('data', isr)()
    cluster.world.runUntil(() => partitionOf(cluster).leaderRecoveryState === 0, CHANGE_MS, 'the recovery')
    client.reassignSoon('data', replicas)()
  }
  return kept
}

function returnEmpty(cluster: SimCluster, absence: Absence): void {
  const { world, brokers } = cluster
  const client = new ScriptedClient(cluster)
  client.createTopic('data', 1, 2, { 'min.insync.replicas': '1' })
  requireAllInSync(cluster)
  const old = leaderOf(cluster)!
  const next = brokers.find((node) => node !== old)!
  next.stop(() => {})
  world.runFor(FAILOVER_MS)
  new RawProducer(cluster, 'first').append('data', REPLACED)
  client.deleteBefore('data', REPLACED.values.length)
  old.stop(() => {})
  world.runFor(FAILOVER_MS)
  next.start()
  world.runFor(FAILOVER_MS)
  client.electUncleanly('data')
  world.runFor(1000)
  const kept = replace(cluster, client, absence)
  world.runFor(FAILOVER_MS)
  // Its first fetch comes when it may already join the ISR.
  separate(cluster, old.plan.name, [next.plan.name])
  old.start()
  world.runFor(5000)
  world.network.healAll()
  requireAllInSync(cluster)
  client.reassignSoon('data', [old.id])()
  world.runUntil(() => leaderOf(cluster) === old, CHANGE_MS, 'the move')
  world.runFor(1000)
  requireRead(client, kept)
  assert(new RawProducer(cluster, 'again').append('data', REPLACED) > 0, 'a lost batch counts as stored')
}

export const emptyReturnScenarios: readonly ScriptedScenario[] = ABSENCES.map((absence) => ({
  id: absence.id,
  title: 'a replica that was empty at an unclean election gets the records and producers of its new leader',
  shape: {
    controllers: 1,
    brokers: 2,
    retentionCheckMs: 100,
    // With backups, the deletion would be in the head, and the unclean leader would begin after it.
    ...(absence.tiering !== undefined && { tiering: { ...BUCKET, isBackedUp: false } }),
  },
  script: (cluster) => returnEmpty(cluster, absence),
}))
