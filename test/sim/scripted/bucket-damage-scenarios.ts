/** The bucket loses or changes an object while a disk has its last copy, and that disk is about to drop it. */
import { assert } from '@millrace/base'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import { DATA_FOLDER } from '../cluster/node-plan.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { FAILOVER_MS, KEPT_ON_DISK, LOCAL_MS, SHAPE, TIERED_LATER, Topic } from './bucket-topic.ts'
import { RawProducer } from './raw-producer.ts'
import { CHANGE_MS, keep, leaderOf, partitionOf, requireAllInSync } from './replicated-topic.ts'
import { requireRead } from './scripted-client.ts'
import { restart, type ScriptedScenario } from './scripted-cluster.ts'

const TWO_BROKERS = { ...SHAPE, brokers: 2 }

const HARMS: Record<string, (topic: Topic, key: string, cluster: SimCluster) => void> = {
  records: (topic, key) => topic.damage(key),
  index: (topic, key, { world }) => topic.damage(key, world.bucket.contentOf(key)!.indexOf('blocks')),
  producers: (topic, key) => topic.damage(key, -1),
  manifest: (topic, _, cluster) => topic.damage(partitionOf(cluster).head!.manifestKey),
}

const changedBytes = Object.entries(HARMS).map(([part, harm]): ScriptedScenario => ({
  id: `bucket-changed-${part}`,
  title: `records are uploaded again before they leave the disk, if the bucket has changed a bit of their ${part}`,
  shape: SHAPE,
  script(cluster) {
    const { world } = cluster
    const topic = new Topic(cluster, TIERED_LATER)
    topic.upload('only in the bucket')
    world.runFor(2 * LOCAL_MS)
    const key = topic.upload('last copy')
    harm(topic, key, cluster)
    world.runFor(2 * LOCAL_MS)
    assert(topic.faults.includes('millrace backup now'), 'the status hides that a backup may need the object')
    topic.backUp()
    const { isOnDisk, fault } = topic.describe()
    assert(!isOnDisk && fault === '', `the records stay on disk: ${fault}`)
    assert(topic.objects.at(-1) !== key, 'the object is not replaced')
    restart(cluster, leaderOf(cluster)!)
    requireRead(topic.client, topic.kept)
  },
}))

/** @returns a list that gets the machine of each download of the object's first block */
function readersOf({ world }: SimCluster, key: string): string[] {
  const nodes: string[] = []
  world.bucket.readListeners.push((read, position, node) => {
    if (read === key && position === 0) nodes.push(node)
  })
  return nodes
}

const readOnce: ScriptedScenario = {
  id: 'bucket-read-back-once',
  title: 'only the leader reads records back, and none that have expired',
  shape: TWO_BROKERS,
  script(cluster) {
    const { world } = cluster
    const topic = new Topic(cluster, TIERED_LATER)
    topic.addReplica()
    const readers = readersOf(cluster, topic.upload('first'))
    world.runFor(2 * LOCAL_MS)
    assert(topic.sizeBytes === 0, 'the records stay on disk')
    assert(readers.join() === leaderOf(cluster)!.plan.name, `the readers are: ${readers.join()}`)
    const ofExpired = readersOf(cluster, topic.upload('second'))
    // Local retention goes by the timestamp, and expiry by the later arrival. Both must have passed at the same check.
    world.runFor(1000)
    const set = { 'retention.ms': '500', 'local.retention.ms': '500' }
    topic.client.alterConfigs([{ type: 'topic', name: 'data', set }])
    world.runFor(2 * LOCAL_MS)
    assert(topic.sizeBytes === 0 && ofExpired.length === 0, 'expired records are read back')
  },
}

function requireCalmFault(cluster: SimCluster, topic: Topic, sound: readonly string[], fault: string): void {
  const readers = sound.map((key) => readersOf(cluster, key))
  cluster.world.runFor(6 * LOCAL_MS)
  const { faults } = topic
  assert(faults.includes(fault), `the status says: ${faults}`)
  const counts = readers.map(({ length }) => length)
  assert(
    counts.every((count) => count === 1),
    `the sound objects were read ${counts.join(' and ')} times`,
  )
}

const lastingDamage: ScriptedScenario = {
  id: 'bucket-lasting-damage',
  title: 'while a damaged object stays, the sound ones around it are not read back again and again',
  shape: TWO_BROKERS,
  script(cluster) {
    const topic = new Topic(cluster, TIERED_LATER)
    const [, added, key] = addLateReplica(cluster, topic)
    topic.damage(key)
    topic.lead(added.id)
    requireCalmFault(cluster, topic, topic.objects.slice(0, 1), key)
  },
}

const failingReadBack: ScriptedScenario = {
  id: 'bucket-failing-read-back',
  title: 'a read back that fails shows in the status although uploads work, and keeps its progress',
  shape: SHAPE,
  script(cluster) {
    const topic = new Topic(cluster, TIERED_LATER)
    const [before, key, after] = ['before', 'failing', 'after'].map((value) => topic.upload(value))
    cluster.world.bucket.injectFault({ kind: 'failing', operation: 'get', keys: new RegExp(key!) })
    requireCalmFault(cluster, topic, [before!, after!], 'stay on disk')
  },
}

const waitAtGate: ScriptedScenario = {
  id: 'bucket-changed-for-late-follower',
  title:
    "a follower that is behind its leader's disk keeps the last copy of a changed object, and reads the others once",
  shape: TWO_BROKERS,
  script(cluster) {
    const { world, brokers } = cluster
    const topic = new Topic(cluster, { ...KEPT_ON_DISK, ...TIERED_LATER })
    topic.addReplica()
    const follower = brokers.find((node) => node !== leaderOf(cluster))!
    const [sound, key] = ['sound', 'last copy'].map((value) => topic.upload(value))
    follower.kill()
    world.runFor(FAILOVER_MS)
    topic.upload('missed')
    world.runFor(2 * LOCAL_MS)
    topic.damage(key!)
    topic.client.alterConfigs([{ type: 'topic', name: 'data', set: { 'local.retention.ms': '-2' } }])
    follower.start()
    requireCalmFault(cluster, topic, [sound!], 'last copy')
  },
}

const changedDraft: ScriptedScenario = {
  id: 'bucket-changed-draft',
  title:
    'records stay on disk while a full backup replaces their objects, so that the new ones are read back',
  shape: SHAPE,
  script(cluster) {
    const { world } = cluster
    const topic = new Topic(cluster, TIERED_LATER)
    const old = topic.upload('acknowledged')
    const heal = world.bucket.injectFault({ kind: 'failing', operation: 'put', keys: /\.manifest$/ })
    topic.backUpInFull(1000)
    topic.damage(topic.objects.find((key) => key !== old)!)
    world.runFor(2 * LOCAL_MS)
    heal()
    world.runFor(6 * LOCAL_MS)
    assert(topic.sizeBytes === 0, 'the records stay on disk')
    requireRead(topic.client, topic.kept)
  },
}

/** Gives the topic a follower, and a leader that can't read the bucket. @returns the key of a record on both disks */
function blindLeader(cluster: SimCluster, topic: Topic): string {
  topic.addReplica()
  const key = topic.upload('acknowledged')
  cluster.world.bucket.injectFault({ kind: 'failing', operation: 'get', node: leaderOf(cluster)!.plan.name })
  return key
}

const removedLeader: ScriptedScenario = {
  id: 'bucket-removed-leader',
  title:
    'a follower keeps its records until its leader has read them back, because that leader may be removed',
  shape: { ...TWO_BROKERS, retentionCheckMs: 1000 },
  script(cluster) {
    const topic = new Topic(cluster, { ...KEPT_ON_DISK, ...TIERED_LATER })
    topic.damage(blindLeader(cluster, topic))
    cluster.world.runFor(2 * LOCAL_MS)
    topic.move()
    cluster.world.runFor(LOCAL_MS)
    requireRead(topic.client, topic.kept)
  },
}

const patientFollower: ScriptedScenario = {
  id: 'bucket-patient-follower',
  title: "a follower reads its records back by itself if its leader doesn't for a long time",
  shape: { ...TWO_BROKERS, retentionCheckMs: 60_000 },
  script(cluster) {
    const topic = new Topic(cluster, { ...KEPT_ON_DISK, ...TIERED_LATER })
    const readers = readersOf(cluster, blindLeader(cluster, topic))
    const { sizeBytes } = topic
    cluster.world.runFor(18 * 60_000)
    assert(readers.length === 1 && topic.sizeBytes === sizeBytes / 2, 'the follower keeps its records')
  },
}

const flippedOnce: ScriptedScenario = {
  id: 'bucket-read-back-flipped',
  title: 'a bit that changes on its way causes no second upload',
  shape: SHAPE,
  script(cluster) {
    const { world } = cluster
    const topic = new Topic(cluster, TIERED_LATER)
    const key = topic.upload('sound')
    const readers = readersOf(cluster, key)
    const heal = world.bucket.injectFault({ kind: 'flip', keys: /\.data$/ })
    world.bucket.readListeners.push((read) => read === key && heal())
    world.runFor(2 * LOCAL_MS)
    assert(readers.length > 0 && topic.sizeBytes === 0, 'the records stay on disk')
    assert(topic.objects.at(-1) === key, 'the object is replaced')
  },
}

const changedBeforeMove: ScriptedScenario = {
  id: 'bucket-changed-before-move',
  title: 'a move that takes all old replicas away copies the records of a damaged object',
  shape: TWO_BROKERS,
  script(cluster) {
    const topic = new Topic(cluster, KEPT_ON_DISK)
    const [, key] = ['first', 'second', 'third'].map((value) => topic.upload(value))
    topic.damage(key!)
    topic.move()
    cluster.world.runFor(LOCAL_MS)
    topic.move()
    assert(topic.faults === '', 'the fault stays')
    requireRead(topic.client, topic.kept)
  },
}

/** Gives the topic a follower that begins at the head. @returns the leader, the follower, and an object that only the leader has on disk */
function addLateReplica(cluster: SimCluster, topic: Topic): readonly [ClusterNode, ClusterNode, string] {
  const [, key] = ['first', 'second', 'third'].map((value) => topic.upload(value))
  topic.addReplica()
  const old = leaderOf(cluster)!
  return [old, cluster.brokers.find((node) => node !== old)!, key!]
}

const changedForFollower: ScriptedScenario = {
  id: 'bucket-changed-for-follower',
  title: 'a follower reads the records back that its leader never had',
  shape: TWO_BROKERS,
  script(cluster) {
    const { world } = cluster
    const topic = new Topic(cluster, TIERED_LATER)
    const [old, added, key] = addLateReplica(cluster, topic)
    topic.damage(key)
    topic.lead(added.id)
    world.runFor(2 * LOCAL_MS)
    assert(topic.faults.includes(key), 'the status does not name the object')
    topic.lead(old.id)
    world.runFor(2 * LOCAL_MS)
    topic.backUp()
    world.runFor(2 * SHAPE.retentionCheckMs)
    assert(topic.faults === '' && topic.sizeBytes === 0, 'the fault stays')
    requireRead(topic.client, topic.kept)
  },
}

const movedLastCopy: ScriptedScenario = {
  id: 'bucket-moved-last-copy',
  title: 'a replica that is moved away keeps its folder if it knows of a lost object, and only then',
  shape: TWO_BROKERS,
  script(cluster) {
    const { world, brokers } = cluster
    const strays = (): number =>
      brokers
        .flatMap(({ machine }) => machine.disk.list(DATA_FOLDER))
        .filter(({ name }) => name.endsWith('-stray')).length
    const topic = new Topic(cluster, TIERED_LATER)
    const [old, added, key] = addLateReplica(cluster, topic)
    topic.damage(key)
    topic.lead(added.id)
    world.runFor(2 * LOCAL_MS)
    for (const node of [added, old]) {
      topic.client.reassignSoon('data', [node.id])()
      world.runFor(LOCAL_MS)
      assert(strays() === 1, `${strays()} folders are set aside`)
    }
  },
}

/** Elects the follower although it has missed a write. The old leader is down afterwards. */
function electBehind(
  { world }: SimCluster,
  topic: Topic,
  old: ClusterNode,
  next: ClusterNode,
  write: () => void,
): void {
  next.stop(() => {})
  world.runFor(FAILOVER_MS)
  write()
  old.kill()
  next.start()
  world.runFor(FAILOVER_MS)
  topic.client.electUncleanly('data')
  world.runFor(1000)
}

const uncleanFollower: ScriptedScenario = {
  id: 'bucket-unclean-follower',
  title: "after an unclean election, a follower keeps the last copy of records below its leader's start",
  shape: TWO_BROKERS,
  script(cluster) {
    const { world } = cluster
    const topic = new Topic(cluster, KEPT_ON_DISK)
    const [old, added, key] = addLateReplica(cluster, topic)
    electBehind(cluster, topic, old, added, () => {})
    keep(topic.kept, topic.client, ['after the election'])
    world.bucket.remove(key)
    old.start()
    requireAllInSync(cluster)
    topic.lead(old.id)
    assert(topic.backUpInFull() === '', 'no replica can mend the loss')
    topic.move()
    requireRead(topic.client, topic.kept)
  },
}

const uncleanLeader: ScriptedScenario = {
  id: 'bucket-unclean-leader',
  title: 'an unclean leader that must begin at the head keeps a last copy, until the topic accepts the loss',
  shape: TWO_BROKERS,
  script(cluster) {
    const { world } = cluster
    const topic = new Topic(cluster, KEPT_ON_DISK)
    topic.addReplica()
    const old = leaderOf(cluster)!
    const next = cluster.brokers.find((node) => node !== old)!
    const batch = { values: ['once'], producerId: 7, producerEpoch: 0, baseSequence: 0 }
    const offset = new RawProducer(cluster, 'first').append('data', batch)
    const key = topic.upload('last copy')
    electBehind(cluster, topic, old, next, () => {
      topic.upload('missed')
      world.bucket.remove(key)
    })
    const { faults } = topic
    assert(faults.includes(key) && faults.includes('last copy'), `the status says: ${faults}`)
    topic.client.alterConfigs([
      { type: 'topic', name: 'data', set: { 'unclean.leader.election.enable': 'true' } },
    ])
    world.runUntil(() => partitionOf(cluster).leader === next.id, CHANGE_MS, 'the election')
    world.runFor(FAILOVER_MS)
    assert(new RawProducer(cluster, 'again').append('data', batch) === offset, 'the retry is stored again')
  },
}

export const bucketDamageScenarios: readonly ScriptedScenario[] = [
  ...changedBytes,
  readOnce,
  lastingDamage,
  failingReadBack,
  waitAtGate,
  changedDraft,
  removedLeader,
  patientFollower,
  flippedOnce,
  changedBeforeMove,
  changedForFollower,
  movedLastCopy,
  uncleanFollower,
  uncleanLeader,
]
