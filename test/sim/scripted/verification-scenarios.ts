/** The bucket loses objects that backups name, or keeps failing. */
import { assert } from '@millrace/base'
import type { RemoteStore } from '@millrace/protocol'
import { chooseBackup, verifyBackup } from '@millrace/backup'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { BucketReader } from '../tiering/bucket-reader.ts'
import { FAILOVER_MS, LOCAL_MS, SHAPE, TIERED_LATER, Topic } from './bucket-topic.ts'
import { CHANGE_MS, partitionOf } from './replicated-topic.ts'
import { restart, type ScriptedScenario } from './scripted-cluster.ts'
import { BUCKET } from './watched-bucket.ts'

const INTERVAL_MS = 2000

function shapeOf(settings: Record<string, string | number> = {}, brokers = 1): ScriptedScenario['shape'] {
  const ownSettings = new Map(
    [1, 2].map((id) => [id, { 'remote.backup.verify.enable': 'true', ...settings }]),
  )
  return { ...SHAPE, brokers, tiering: { ...BUCKET, backupIntervalMs: INTERVAL_MS }, ownSettings }
}

function storeOf({ nodes }: SimCluster): RemoteStore {
  return nodes.find(({ id }) => id === 101)!.quorum!.image.remoteStore!
}

/** Waits until a backup that begins after this call has passed verification. */
function awaitVerified(cluster: SimCluster, limitMs = CHANGE_MS): void {
  const { checkpointNumber } = storeOf(cluster)
  const isNew = (): boolean =>
    Number(/\/(\d+)-/.exec(storeOf(cluster).verifiedKey)?.[1]) > checkpointNumber + 1
  cluster.world.runUntil(isNew, limitMs, 'a verified backup')
}

function requireIntactBackup({ world }: SimCluster): void {
  const store = new BucketReader(world.bucket).store()
  const verify = async (): Promise<string[]> =>
    (await verifyBackup(store, await chooseBackup(store, null))).topics.flatMap(({ problems }) => problems)
  const problems = world.startTask(world.node('raw'), verify)(CHANGE_MS)
  assert(problems.length === 0, `the newest backup is hollow: ${problems.join()}`)
}

const lostKinds = ['data', 'manifest'].flatMap((kind) =>
  ['requested', 'scheduled'].map((how): ScriptedScenario => ({
    id: `backup-${how}-lacks-${kind}`,
    title: `a ${how} backup uploads an idle partition again whose ${kind} object has vanished`,
    shape: shapeOf({ 'remote.backup.verify.enable': 'false' }),
    script(cluster) {
      const { world } = cluster
      const topic = new Topic(cluster, {})
      const [key] = ['first', 'second'].map((value) => topic.upload(value))
      world.runFor(3 * INTERVAL_MS)
      world.bucket.remove(kind === 'data' ? key! : partitionOf(cluster).head!.manifestKey)
      const { backupKey } = storeOf(cluster)
      if (how === 'requested') assert(topic.backUp() === '', 'the backup fails')
      else world.runUntil(() => storeOf(cluster).backupKey !== backupKey, CHANGE_MS, 'the next backup')
      requireIntactBackup(cluster)
    },
  })),
)

const lostTieredObject: ScriptedScenario = {
  id: 'backup-lost-tiered-object',
  title: 'a lost tiered object makes the backups partial until it is put back',
  shape: shapeOf(),
  script(cluster) {
    const { world } = cluster
    const topic = new Topic(cluster, TIERED_LATER)
    const key = topic.upload('only in the bucket')
    topic.upload('second')
    world.runFor(2 * LOCAL_MS)
    const bytes = world.bucket.contentOf(key)!
    world.bucket.remove(key)
    assert(topic.backUp().includes(key), 'the backup does not name the object')
    const { backupKey, checkpointNumber } = storeOf(cluster)
    world.runFor(5 * INTERVAL_MS)
    const later = storeOf(cluster)
    assert(
      later.backupKey === backupKey && later.checkpointNumber > checkpointNumber,
      'backups succeed, or stop',
    )
    world.bucket.store(key, bytes)
    assert(topic.backUp() === '', 'the backup still fails')
  },
}

const corruptObject: ScriptedScenario = {
  id: 'backup-verifies-and-repairs',
  title:
    'verification finds a new and an old corrupt object, has them replaced, and reads the others only once',
  shape: shapeOf({
    'remote.backup.verify.recheck.interval.ms': 20_000,
    'remote.backup.verify.reread.interval.ms': 40_000,
  }),
  script(cluster) {
    const { world } = cluster
    const topic = new Topic(cluster, {})
    topic.damage(topic.upload('corrupt from the start'))
    awaitVerified(cluster, 15_000)
    requireIntactBackup(cluster)
    const key = topic.upload('corrupt later')
    awaitVerified(cluster)
    let reads = 0
    world.bucket.readListeners.push(
      (read, position) => void (reads += Number(read === key && position === 0)),
    )
    world.runFor(35_000)
    assert(reads <= 1, `a verified object was read ${reads} times in one cycle`)
    topic.damage(key)
    world.runUntil(() => storeOf(cluster).verification!.lost.length > 0, 45_000, 'the discovery')
    awaitVerified(cluster)
    requireIntactBackup(cluster)
  },
}

const slowVerification: ScriptedScenario = {
  id: 'backup-verification-resumes',
  title: 'a pass that outlasts its broker and the retention of its backup continues where it was',
  shape: shapeOf({ 'remote.backup.verify.max.bytes.per.second': 200 }),
  script(cluster) {
    const { world, brokers } = cluster
    const topic = new Topic(cluster, {})
    awaitVerified(cluster)
    const reads = new Map<string, number>()
    world.bucket.readListeners.push((key, position) => {
      if (key.endsWith('.data') && position === 0) reads.set(key, (reads.get(key) ?? 0) + 1)
    })
    const keys = Array.from({ length: 12 }, () => topic.upload('x'.repeat(900)))
    world.runUntil(() => reads.has(keys[8]!), 60_000, 'the ninth object')
    const { verifiedKey, verification } = storeOf(cluster)
    for (const key of [verifiedKey, verification!.checkingKey])
      assert(world.bucket.contentOf(key) !== undefined, `${key} has expired`)
    restart(cluster, brokers[0]!)
    awaitVerified(cluster, 60_000)
    assert(
      keys.every((key) => reads.has(key)),
      'an object was never read',
    )
    const again = keys.filter((key) => reads.get(key)! > 1).length
    assert(again <= 3, `${again} objects were read again`)
  },
}

const unreadableObjects = ['one object', 'all objects'].map((what): ScriptedScenario => ({
  id: `backup-unreadable-${what.replace(' ', '-')}`,
  title: `if the bucket refuses to serve ${what}, backups and verification recover after a full backup`,
  shape: shapeOf({
    'remote.backup.verify.recheck.interval.ms': 100,
    'remote.backup.verify.reread.interval.ms': 100,
  }),
  script(cluster) {
    const { world } = cluster
    const topic = new Topic(cluster, {})
    const key = topic.upload('encrypted with a key that is gone')
    awaitVerified(cluster)
    const { backupKey } = storeOf(cluster)
    if (what === 'all objects')
      world.runUntil(() => storeOf(cluster).backupKey !== backupKey, CHANGE_MS, 'a backup')
    const keys = new RegExp(what === 'all objects' ? world.bucket.keys().join('|') : key)
    world.bucket.injectFault({ kind: 'refusing', operation: 'get', keys })
    const isReported = (): boolean =>
      storeOf(cluster).taskProblems.some(({ task }) => task === 'verification')
    world.runUntil(isReported, 90_000, 'the problem')
    const { checkingKey } = storeOf(cluster).verification!
    world.runFor(60_000)
    assert(storeOf(cluster).verification!.checkingKey === checkingKey, 'the pass restarts in vain')
    const problem = topic.backUpInFull()
    assert(problem === '', `the full backup fails: ${problem}`)
    awaitVerified(cluster, 90_000)
    world.runUntil(
      () => !isReported() && storeOf(cluster).problem === null,
      CHANGE_MS,
      'the end of the problem',
    )
  },
}))

const corruptBackups: ScriptedScenario = {
  id: 'backup-all-corrupt',
  title: 'a bucket that corrupts every backup is reported',
  shape: shapeOf(),
  script(cluster) {
    const { world } = cluster
    const topic = new Topic(cluster, {})
    topic.upload('first')
    const isReported = (): boolean =>
      storeOf(cluster).taskProblems.some(({ task }) => task === 'verification')
    const heal = world.bucket.injectFault({ kind: 'flip', operation: 'get', keys: /\.backup$/ })
    world.runUntil(isReported, 5 * INTERVAL_MS, 'the problem')
    for (let checks = 0; checks < 20; checks++) {
      world.runFor(INTERVAL_MS / 4)
      assert(isReported(), 'the problem comes and goes')
    }
    heal()
    awaitVerified(cluster)
    assert(!isReported(), 'the problem stays')
  },
}

const failingRequests: ScriptedScenario = {
  id: 'backup-task-problems',
  title: 'lasting failures are published, and end with their cause or their broker',
  shape: shapeOf({}, 2),
  script(cluster) {
    const { world, brokers } = cluster
    const topic = new Topic(cluster, {})
    const tasks = (): string =>
      storeOf(cluster)
        .taskProblems.map(({ task }) => task)
        .join()
    topic.addReplica()
    topic.lead(2)
    awaitVerified(cluster)
    const heal = world.bucket.injectFault({ kind: 'refusing', operation: 'put', node: 'n2' })
    topic.client.produce('data', ['not uploaded'])
    world.runUntil(() => tasks() === 'broker 2 shard 0', 60_000, "the broker's problem")
    heal()
    world.runUntil(() => tasks() === '', CHANGE_MS, 'its end')
    world.bucket.injectFault({ kind: 'failing', operation: 'get', node: 'n1' })
    topic.upload('not verified')
    assert(topic.backUp(false, 1000) !== '', 'a backup succeeds that its broker could not check')
    world.runUntil(() => tasks().includes('broker 1 shard 0'), 90_000, 'the failing reads')
    brokers[0]!.kill()
    world.runUntil(() => tasks() === '', FAILOVER_MS + CHANGE_MS, 'the change of the maintenance broker')
  },
}

export const verificationScenarios: readonly ScriptedScenario[] = [
  ...lostKinds,
  lostTieredObject,
  corruptObject,
  slowVerification,
  ...unreadableObjects,
  corruptBackups,
  failingRequests,
]
