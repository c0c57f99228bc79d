/** A bucket that loses objects, or only seems to. The checks of `--tiering` would take each loss for a violation. */
import { assert } from '@millrace/base'
import { BackupAction } from '@millrace/protocol'
import { PORTS } from '../cluster/node-plan.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { RawClient } from './raw-client.ts'
import { RawProducer } from './raw-producer.ts'
import { CHANGE_MS, keep, leaderOf, partitionOf, requireAllInSync } from './replicated-topic.ts'
import { requireRead, ScriptedClient } from './scripted-client.ts'
import { restart, type ScriptedScenario } from './scripted-cluster.ts'
import { BUCKET, TIERED_AT_ONCE } from './watched-bucket.ts'

const SHAPE = { controllers: 1, brokers: 1, tiering: BUCKET, retentionCheckMs: 100 } as const
const LOCAL_MS = 10_000
const TIERED_LATER = { ...TIERED_AT_ONCE, 'local.retention.ms': String(LOCAL_MS) }

/** The topic `data`, and what was acknowledged in it. */
class Topic {
  readonly kept = new Map<number, string>()
  readonly client: ScriptedClient
  readonly #raw: RawClient
  readonly #cluster: SimCluster

  constructor(cluster: SimCluster, configs: Record<string, string>) {
    this.#cluster = cluster
    this.client = new ScriptedClient(cluster)
    this.#raw = new RawClient(cluster, 'raw')
    this.client.createTopic('data', 1, 1, configs)
    cluster.world.runFor(1000)
  }

  get objects(): string[] {
    return this.#cluster.world.bucket.keys().filter((key) => key.endsWith('.data'))
  }

  /** @returns the key of the value's object */
  upload(value: string): string {
    keep(this.kept, this.client, [value])
    const endOffset = Math.max(...this.kept.keys()) + 1
    const isUploaded = (): boolean => partitionOf(this.#cluster).head?.endOffset === endOffset
    this.#cluster.world.runUntil(isUploaded, CHANGE_MS, 'the upload')
    return this.objects.at(-1)!
  }

  /** Leaves one replica, on the broker that is not the preferred leader. */
  move(): void {
    const cluster = this.#cluster
    const other = cluster.brokers.find(({ id }) => id !== partitionOf(cluster).replicas[0])!
    this.client.reassignSoon('data', [other.id])()
    cluster.world.runUntil(() => leaderOf(cluster) === other, CHANGE_MS, 'the move')
    cluster.world.runFor(1000)
  }

  /** Adds the other broker as a follower. */
  addReplica(): void {
    const cluster = this.#cluster
    const ids = new Set([leaderOf(cluster)!, ...cluster.brokers].map(({ id }) => id))
    this.client.reassignSoon('data', [...ids])()
    requireAllInSync(cluster)
    cluster.world.runFor(1000)
  }

  lead(leader: number): void {
    this.client.reassignSoon('data', [...new Set([leader, ...partitionOf(this.#cluster).replicas])])()
    this.#raw.perform(({ admin }) => admin.electLeaders('preferred', null))
    this.#cluster.world.runUntil(
      () => partitionOf(this.#cluster).leader === leader,
      CHANGE_MS,
      'the election',
    )
  }

  /** Those of all replicas. */
  get faults(): string {
    const { replicas } = this.#raw.perform(({ admin }) => admin.describeReplicas(['data']))
    return replicas.map(({ remote }) => remote?.fault ?? '').join('')
  }

  describe(): { readonly isOnDisk: boolean; readonly fault: string; readonly localStartOffset: number } {
    const { sizeBytes, remote } = this.#raw.perform(({ admin }) => admin.describeReplicas(['data']))
      .replicas[0]!
    return { isOnDisk: sizeBytes > 0, fault: remote?.fault ?? '', localStartOffset: remote!.localStartOffset }
  }

  /** @returns why the backup has failed; empty if it hasn't */
  backUpInFull(timeoutMs = 20_000): string {
    const endpoint = { host: this.#cluster.brokers[0]!.plan.name, port: PORTS.broker }
    const request = { action: BackupAction.create, timeoutMs, isFull: true }
    return this.#raw.perform(({ cluster }) => cluster.request(endpoint, 'Backup', request)).errorMessage ?? ''
  }
}

const emptied: ScriptedScenario = {
  id: 'bucket-emptied',
  title:
    'records are uploaded again before they leave the disk, if the bucket was emptied under a running broker',
  shape: SHAPE,
  script(cluster) {
    const { world } = cluster
    const topic = new Topic(cluster, TIERED_LATER)
    topic.upload('first')
    world.runFor(1000)
    for (const key of world.bucket.keys()) world.bucket.remove(key)
    topic.upload('second')
    world.runFor(2 * LOCAL_MS)
    assert(!topic.describe().isOnDisk, 'the records stay on disk')
    requireRead(topic.client, topic.kept)
  },
}

const lastCopy: ScriptedScenario = {
  id: 'bucket-last-copy',
  title: 'a record whose object is lost stays on disk, also in an outage, and the status names the object',
  shape: SHAPE,
  script(cluster) {
    const { world } = cluster
    const topic = new Topic(cluster, TIERED_LATER)
    topic.upload('only in the bucket')
    world.runFor(2 * LOCAL_MS)
    const key = topic.upload('last copy')
    world.bucket.fail({ kind: 'failing', operation: 'put' })
    const content = world.bucket.contentOf(key)!
    world.bucket.remove(key)
    world.runFor(2 * LOCAL_MS)
    assert(topic.describe().fault.includes(key), 'the status does not name the object')
    const heal = world.bucket.fail({ kind: 'failing' })
    world.runFor(1000)
    heal()
    requireRead(topic.client, topic.kept)
    world.bucket.store(key, content)
    world.bucket.heal()
    world.runFor(3 * LOCAL_MS)
    const { isOnDisk, fault } = topic.describe()
    assert(!isOnDisk && fault === '', 'the object is back, and the retention still waits')
    topic.upload('before an outage')
    world.bucket.fail({ kind: 'failing' })
    world.runFor(2 * LOCAL_MS)
    assert(topic.describe().isOnDisk, 'records leave the disk during an outage')
  },
}

const mendedTail: ScriptedScenario = {
  id: 'bucket-mended-tail',
  title: 'a missing or shortened object is uploaded again, although earlier records have left the disk',
  shape: SHAPE,
  script(cluster) {
    const { world } = cluster
    const topic = new Topic(cluster, TIERED_LATER)
    const harms = [
      (): void => {},
      (key: string): void => world.bucket.remove(key),
      (key: string): void => world.bucket.store(key, world.bucket.contentOf(key)!.subarray(0, 100)),
    ]
    for (const [round, harm] of harms.entries()) {
      // The second round's objects reach into a page that also lists those of the first.
      const values = Array.from({ length: round < 2 ? 140 : 3 }, (_, i) =>
        `${round} ${i}`.padEnd(BUCKET.objectBytes),
      )
      harm(values.map((value) => topic.upload(value))[1]!)
      world.runFor(3 * LOCAL_MS)
      const { isOnDisk, fault } = topic.describe()
      assert(!isOnDisk && fault === '', `the records stay on disk: ${fault}`)
    }
    requireRead(topic.client, topic.kept)
  },
}

const emptiedLate: ScriptedScenario = {
  id: 'bucket-emptied-late',
  title: 'if tiered records are gone, a full backup fails at once, and its advice keeps the records on disk',
  shape: SHAPE,
  script(cluster) {
    const { world } = cluster
    const topic = new Topic(cluster, TIERED_LATER)
    topic.upload('gone')
    world.runFor(2 * LOCAL_MS)
    topic.kept.clear()
    topic.upload('on disk')
    for (const key of world.bucket.keys()) world.bucket.remove(key)
    for (const isRestarted of [false, true]) {
      if (isRestarted) restart(cluster, leaderOf(cluster)!)
      keep(topic.kept, topic.client, [`restarted: ${isRestarted}`])
      const problem = topic.backUpInFull()
      assert(
        problem.includes('LOCAL START') && !problem.includes('not finished'),
        `the backup says: ${problem}`,
      )
    }
    topic.client.deleteBefore('data', topic.describe().localStartOffset)
    assert(topic.backUpInFull() === '', 'the advice does not help')
    world.runFor(2 * LOCAL_MS)
    requireRead(topic.client, topic.kept)
  },
}

const lostPage: ScriptedScenario = {
  id: 'bucket-lost-page',
  title: 'the loss of an old page keeps no newer record on disk, and the status names the page',
  shape: SHAPE,
  script(cluster) {
    const { world } = cluster
    const topic = new Topic(cluster, { ...TIERED_AT_ONCE, 'retention.bytes': String(2 ** 30) })
    const page = (): string | undefined => world.bucket.keys().find((key) => key.endsWith('.page'))
    while (page() === undefined) topic.upload('x'.repeat(BUCKET.objectBytes))
    topic.upload('after the page')
    world.runFor(LOCAL_MS)
    const key = page()!
    world.bucket.remove(key)
    restart(cluster, leaderOf(cluster)!)
    topic.upload('new')
    world.runFor(1000)
    const { isOnDisk, fault } = topic.describe()
    assert(!isOnDisk, `the record stays on disk: ${fault}`)
    assert(fault.includes(key), 'the status does not name the page')
  },
}

const partialCopy: ScriptedScenario = {
  id: 'bucket-partial-copy',
  title: 'a full backup fails if any tiered object is missing, and not if only the listing lacks it',
  shape: SHAPE,
  script(cluster) {
    const { world } = cluster
    const topic = new Topic(cluster, TIERED_AT_ONCE)
    const [, key] = ['first', 'second', 'third'].map((value) => topic.upload(value))
    world.runFor(1000)
    const heal = world.bucket.fail({ kind: 'stale-list', delayMs: CHANGE_MS })
    assert(topic.backUpInFull() === '', 'the backup believes a stale listing')
    heal()
    world.bucket.remove(key!)
    assert(topic.backUpInFull().includes(key!), 'the backup does not name the missing object')
  },
}

const lostDraft: ScriptedScenario = {
  id: 'bucket-lost-draft',
  title: 'a full backup does not count on objects that it wrote before the bucket was replaced',
  shape: SHAPE,
  script(cluster) {
    const { world } = cluster
    const topic = new Topic(cluster, {})
    const before = topic.upload('first')
    const heal = world.bucket.fail({ kind: 'failing', operation: 'put', keys: /\.manifest$/ })
    assert(topic.backUpInFull(1000) !== '', 'the backup needs no manifest')
    assert(topic.objects.at(-1) !== before, 'no draft was begun')
    for (const key of world.bucket.keys()) world.bucket.remove(key)
    heal()
    assert(topic.backUpInFull() === '', 'the second backup fails')
    assert(topic.objects.length > 0, 'the backup has no records')
  },
}

const briefOutage: ScriptedScenario = {
  id: 'bucket-brief-outage',
  title: 'a topic that accepts a loss gives its producers up after a long outage, and not after a brief one',
  shape: { ...SHAPE, brokers: 2 },
  script(cluster) {
    const { world } = cluster
    const topic = new Topic(cluster, { ...TIERED_AT_ONCE, 'unclean.leader.election.enable': 'true' })
    const batch = { values: ['once'], producerId: 7, producerEpoch: 0, baseSequence: 0 }
    const offset = new RawProducer(cluster, 'first').append('data', batch)
    topic.upload('last')
    world.runFor(1000)
    const first = leaderOf(cluster)!
    const second = cluster.brokers.find((node) => node !== first)!
    const heal = world.bucket.fail({ kind: 'failing' })
    topic.client.reassignSoon('data', [second.id])()
    world.runFor(10_000)
    heal()
    world.runUntil(() => leaderOf(cluster) === second, CHANGE_MS, 'the move')
    world.runFor(1000)
    assert(new RawProducer(cluster, 'again').append('data', batch) === offset, 'the retry is stored again')
    world.bucket.fail({ kind: 'failing' })
    topic.client.reassignSoon('data', [first.id])()
    world.runUntil(() => leaderOf(cluster) === first, 6 * CHANGE_MS, 'the move without the bucket')
  },
}

/** @param lost the index of the lost object, among the three that are still on disk */
function moveWithLostObject(cluster: SimCluster, hasOlder: boolean, lost: number): void {
  const { world } = cluster
  const topic = new Topic(cluster, TIERED_LATER)
  const batch = { values: ['once'], producerId: 7, producerEpoch: 0, baseSequence: 0 }
  const offset = new RawProducer(cluster, 'first').append('data', batch)
  world.runFor(1000)
  const onDisk = hasOlder ? [] : topic.objects
  if (hasOlder) {
    topic.upload('only in the bucket')
    world.runFor(2 * LOCAL_MS)
  }
  while (onDisk.length < 3) onDisk.push(topic.upload(`on disk ${onDisk.length}`))
  world.bucket.remove(onDisk[lost]!)
  // In a new epoch, the leader can't vouch for a log that ends at its start.
  restart(cluster, leaderOf(cluster)!)
  topic.move()
  requireRead(topic.client, topic.kept)
  assert(new RawProducer(cluster, 'again').append('data', batch) === offset, 'the retry is stored again')
  world.runFor(3 * LOCAL_MS)
  assert(!topic.describe().isOnDisk, 'the new leader does not mend the loss')
  requireRead(topic.client, topic.kept)
}

const moves = [false, true].flatMap((hasOlder) =>
  [0, 1, 2].map((lost): ScriptedScenario => ({
    id: `bucket-move-${hasOlder ? 'tail' : 'all'}-${lost}`,
    title: `a new replica copies the records of lost object ${lost} from a leader that has ${hasOlder ? 'the tail' : 'all records'}`,
    shape: { ...SHAPE, brokers: 2 },
    script: (cluster) => moveWithLostObject(cluster, hasOlder, lost),
  })),
)

const hiddenLoss: ScriptedScenario = {
  id: 'bucket-hidden-loss',
  title: 'a failed request for one object does not hide that another is missing',
  shape: SHAPE,
  script(cluster) {
    const { world } = cluster
    const topic = new Topic(cluster, TIERED_LATER)
    topic.upload('only in the bucket')
    world.runFor(2 * LOCAL_MS)
    const [lost, failing] = ['lost', 'failing'].map((value) => topic.upload(value))
    world.bucket.remove(lost!)
    const heal = world.bucket.fail({ kind: 'failing', keys: new RegExp(failing!) })
    world.runFor(2 * LOCAL_MS)
    heal()
    requireRead(topic.client, topic.kept)
  },
}

const salvagedMove: ScriptedScenario = {
  id: 'bucket-salvaged-move',
  title: 'a new replica that goes on without the bucket copies all that its leader has on disk',
  shape: { ...SHAPE, brokers: 2 },
  script(cluster) {
    const { world } = cluster
    const topic = new Topic(cluster, { ...TIERED_LATER, 'unclean.leader.election.enable': 'true' })
    const gone = topic.upload('gone')
    world.runFor(2 * LOCAL_MS)
    topic.kept.clear()
    const [lost] = ['last copy', 'sound'].map((value) => topic.upload(value))
    for (const key of [gone, lost!]) world.bucket.remove(key)
    topic.move()
    topic.client.deleteBefore('data', 1)
    requireRead(topic.client, topic.kept)
  },
}

const newLeader: ScriptedScenario = {
  id: 'bucket-new-leader',
  title: 'a follower keeps the last copy that its new leader never had, and uploads it when it leads',
  shape: { ...SHAPE, brokers: 2 },
  script(cluster) {
    const { world } = cluster
    const topic = new Topic(cluster, TIERED_LATER)
    const [, key] = ['first', 'second', 'third'].map((value) => topic.upload(value))
    topic.addReplica()
    const [old, added] = partitionOf(cluster).replicas
    world.bucket.remove(key!)
    topic.lead(added!)
    topic.upload('fourth')
    world.runFor(2 * LOCAL_MS)
    assert(topic.faults.includes(key!), 'the status does not name the object')
    topic.lead(old!)
    world.runFor(2 * LOCAL_MS)
    assert(topic.faults === '', 'the fault stays')
    topic.move()
    requireRead(topic.client, topic.kept)
  },
}

const knownLoss: ScriptedScenario = {
  id: 'bucket-known-loss',
  title:
    'a loss that a new replica has met is shown, and mended long before its records are to leave the disk',
  shape: { ...SHAPE, brokers: 2 },
  script(cluster) {
    const { world } = cluster
    const topic = new Topic(cluster, { 'remote.storage.enable': 'true' })
    const [, key] = ['first', 'second', 'third'].map((value) => topic.upload(value))
    world.bucket.remove(key!)
    topic.addReplica()
    assert(topic.faults.includes(key!), 'the status does not name the object')
    topic.move()
    world.runFor(LOCAL_MS)
    topic.move()
    assert(topic.faults === '', 'the fault stays')
    requireRead(topic.client, topic.kept)
  },
}

export const bucketLossScenarios: readonly ScriptedScenario[] = [
  emptied,
  lastCopy,
  mendedTail,
  emptiedLate,
  lostPage,
  partialCopy,
  lostDraft,
  briefOutage,
  ...moves,
  hiddenLoss,
  salvagedMove,
  newLeader,
  knownLoss,
]
