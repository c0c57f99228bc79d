/** Restores of the topic `data` into the running cluster, with races and crashes. */
import { assert, type Env, ZERO_UUID } from '@millrace/base'
import { Admin, MillraceError } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import {
  BackupAction,
  ErrorCode,
  formatCommitMetadata,
  type RequestInputOf,
  type ResponseOf,
  RestoreTopicStep,
} from '@millrace/protocol'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import { PORTS } from '../cluster/node-plan.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { RawClient } from './raw-client.ts'
import { CHANGE_MS, keep, leaderOf, partitionOf, requireAllInSync } from './replicated-topic.ts'
import { requireRead, ScriptedClient } from './scripted-client.ts'
import { restart, type ScriptedScenario } from './scripted-cluster.ts'
import { BUCKET, TIERED_AT_ONCE } from './watched-bucket.ts'

type Report = ResponseOf<'RestoreTopic'>
type Phase = 'fenced' | 'created'

const SHAPE = {
  controllers: 1,
  brokers: 2,
  tiering: { ...BUCKET, uploadIntervalMs: 3_600_000, deleteDelayMs: 3_600_000 },
  retentionCheckMs: 100,
} as const
const ONE_IN_SYNC = { 'min.insync.replicas': '1' }

class Rig {
  readonly kept = new Map<number, string>()
  readonly client: ScriptedClient
  readonly raw: RawClient
  readonly #cluster: SimCluster

  constructor(cluster: SimCluster, configs: Record<string, string> = {}) {
    this.#cluster = cluster
    this.client = new ScriptedClient(cluster)
    this.raw = new RawClient(cluster, 'raw')
    this.create(configs)
  }

  /** The state of the restore that the metadata lists. */
  get phase(): Phase | 'none' {
    const [restore] = this.#cluster.active!.quorum!.image.remoteStore!.topicRestores
    return restore === undefined ? 'none' : restore.fencedId === ZERO_UUID ? 'created' : 'fenced'
  }

  create(configs: Record<string, string> = {}): void {
    this.client.createTopic('data', 1, 2, { ...ONE_IN_SYNC, ...configs })
    this.#cluster.world.runFor(1000)
  }

  backUp(): string {
    const request = { action: BackupAction.create, timeoutMs: 20_000 }
    const response = this.raw.perform(({ cluster }) =>
      cluster.request(endpointOf(this.#cluster.brokers[0]!), 'Backup', request),
    )
    assert(response.errorCode === ErrorCode.NONE, `the backup failed: ${response.errorMessage}`)
    return response.backupId!
  }

  /** @returns a function that waits for the response; null if the connection was lost */
  restoreSoon(
    fields: Partial<RequestInputOf<'RestoreTopic'>>,
    broker = this.#cluster.brokers[0]!,
  ): () => Report | null {
    const request = { step: RestoreTopicStep.execute, topic: 'data', ...fields }
    return this.raw.begin(({ cluster }) =>
      cluster
        .request(endpointOf(broker), 'RestoreTopic', request, { timeoutMs: 30_000 })
        .catch((error: unknown) => {
          if (!(error instanceof MillraceError)) throw error
          return null
        }),
    )
  }

  /** Retries like the command. */
  restore(fields: Partial<RequestInputOf<'RestoreTopic'>>): Report {
    for (let tries = 1; ; tries++) {
      const report = this.restoreSoon(fields)()
      if (report?.errorCode === ErrorCode.NONE) return report
      assert(
        tries < 20 && report?.errorCode !== ErrorCode.INVALID_REQUEST,
        `the restore failed: ${report?.errorMessage}`,
      )
      this.#cluster.world.runFor(500)
    }
  }

  /** Writes one value after the other. @returns a function that stops it, and returns the values */
  keepWriting(prefix: string): () => string[] {
    const { world, bootstrap } = this.#cluster
    const values: string[] = []
    let isStopped = false
    const wait = world.startTask(world.node('client'), async (env: Env) => {
      await using producer = new Producer({ env, bootstrap })
      for (let number = 0; !isStopped; number++) {
        await producer.send('data', { key: `${prefix}${number}`, value: `${prefix}${number}`, partition: 0 })
        values.push(`${prefix}${number}`)
      }
    })
    return () => {
      isStopped = true
      wait(CHANGE_MS)
      return values
    }
  }
}

function endpointOf({ plan }: ClusterNode) {
  return { host: plan.name, port: PORTS.broker }
}

function requireSame(found: unknown, expected: unknown, what: string): void {
  const [one, other] = [JSON.stringify(found), JSON.stringify(expected)]
  assert(one === other, `${what} is ${one.slice(0, 400)} instead of ${other.slice(0, 400)}`)
}

function deletedTopic(cluster: SimCluster, forgetsEnd: boolean): void {
  const rig = new Rig(cluster)
  const { client, kept } = rig
  keep(kept, client, ['a', 'b', 'c'])
  client.commit('group', 'data', 2)
  const backupId = rig.backUp()
  const lostOffset = client.produce('data', ['lost', 'lost too']).at(-1)!
  client.deleteTopic('data')
  cluster.world.runFor(1000)
  if (forgetsEnd) for (const broker of cluster.brokers) restart(cluster, broker)
  const { partitions } = rig.restore({ backupId })
  requireSame(partitions[0]!.lostOffsets, forgetsEnd ? -1 : 2, 'the loss')
  requireSame(client.committed('group'), 2, "the group's offset")
  // The producer of the restored records goes on, and its new batches must not pass for their duplicates.
  keep(kept, client, ['d', 'e', 'f'])
  assert([...kept.keys()][3]! > lostOffset, 'the offset of a lost record was reused')
  requireAllInSync(cluster)
  requireSame(rig.restore({ backupId }).method, 'none', 'a repeated restore')
  requireSame([...client.read('data')], [...kept], 'the topic')
}

const deleted: ScriptedScenario = {
  id: 'topic-restore-deleted',
  title: 'a deleted topic comes back with its offsets and its group, and reuses no offset',
  shape: SHAPE,
  script: (cluster) => deletedTopic(cluster, false),
}

const deletedBeforeRestart: ScriptedScenario = {
  id: 'topic-restore-after-restart',
  title: 'a restored topic reuses no offset although no broker remembers where it ended',
  shape: SHAPE,
  script: (cluster) => deletedTopic(cluster, true),
}

function recreatedTopic(cluster: SimCluster, crashPhase: Phase | null): void {
  const { world } = cluster
  const rig = new Rig(cluster)
  const { client, kept } = rig
  keep(kept, client, ['a', 'b', 'c'])
  client.commit('behind', 'data', 1)
  const backupId = rig.backUp()
  client.deleteTopic('data')
  rig.create()
  client.commit('behind', 'data', client.produce('data', ['new'])[0]! + 1)
  const stopWriting = rig.keepWriting('w')
  if (crashPhase !== null) {
    const broker = cluster.brokers.find((one) => one !== leaderOf(cluster))!
    const awaitResponse = rig.restoreSoon({ backupId }, broker)
    world.runUntil(() => rig.phase === crashPhase, CHANGE_MS, 'the phase')
    broker.kill()
    awaitResponse()
    broker.start()
    if (crashPhase === 'created') {
      requireSame(client.committed('behind'), 1, "the group's offset before it is stored")
      // This stands for a Kafka consumer that commits its position in the replaced topic.
      client.commit('behind', 'data', 3)
    }
    world.runUntil(() => rig.phase === 'none', CHANGE_MS, 'the end of the restore')
    requireAllInSync(cluster)
  }
  rig.restore({ backupId })
  world.runFor(500)
  const written = stopWriting()
  requireRead(client, kept)
  requireSame([...client.read('data').values()], ['a', 'b', 'c', 'new', ...written], 'the topic')
  requireSame(client.committed('behind'), 1, "the group's offset")
}

const recreated: ScriptedScenario = {
  id: 'topic-restore-recreated',
  title: 'every write to a recreated topic is stored once behind the restored records',
  shape: SHAPE,
  script: (cluster) => recreatedTopic(cluster, null),
}

const abandonedFence: ScriptedScenario = {
  id: 'topic-restore-crash',
  title: 'writes go on after a broker has crashed during a restore, and a second restore succeeds',
  shape: SHAPE,
  script: (cluster) => recreatedTopic(cluster, 'fenced'),
}

const abandonedOffsets: ScriptedScenario = {
  id: 'topic-restore-late-crash',
  title: 'groups get their offsets although a broker has crashed right after it created the restored topic',
  shape: SHAPE,
  script: (cluster) => recreatedTopic(cluster, 'created'),
}

const shareGroups: ScriptedScenario = {
  id: 'topic-restore-share-groups',
  title: 'share groups continue where they were in the backup, or in the topic that is replaced',
  shape: SHAPE,
  script: (cluster) => {
    const { world, bootstrap } = cluster
    const rig = new Rig(cluster)
    const withAdmin = <T>(use: (admin: Admin) => Promise<T>): T =>
      world.perform(
        world.node('client'),
        async (env: Env) => {
          await using admin = new Admin({ env, bootstrap })
          return await use(admin)
        },
        CHANGE_MS,
      )
    const startAt = (group: string, offset: number): unknown =>
      withAdmin((admin) =>
        admin.alterGroupOffsets(group, [{ topic: 'data', partition: 0, offset }], { type: 'share' }),
      )
    rig.client.produce('data', ['a', 'b', 'c'])
    startAt('behind', 1)
    startAt('deleted', 2)
    const backupId = rig.backUp()
    withAdmin((admin) => admin.deleteGroups(['deleted']))
    rig.client.deleteTopic('data')
    rig.create()
    rig.client.produce('data', ['read', 'unread'])
    startAt('later', 1)
    rig.restore({ backupId })
    const records = rig.client.read('data')
    const next = ['behind', 'deleted', 'later'].map((group) =>
      records.get(withAdmin((admin) => admin.listGroupOffsets(group, { type: 'share' }))[0]!.offset),
    )
    requireSame(next, ['b', 'c', 'unread'], "the groups' next records")
  },
}

const wrongRetention: ScriptedScenario = {
  id: 'topic-restore-retention',
  title: 'the records of a wrong retention come back from several backups, on every replica',
  shape: SHAPE,
  script(cluster) {
    const rig = new Rig(cluster)
    const { client, kept } = rig
    keep(kept, client, ['a', 'b'])
    const backupId = rig.backUp()
    keep(kept, client, ['c', 'd'])
    rig.backUp()
    client.produce('data', ['lost'])
    client.alterConfigs([{ type: 'topic', name: 'data', set: { 'retention.ms': '5000' } }])
    cluster.world.runFor(7000)
    requireSame(client.beginning('data'), 5, 'the start')
    keep(kept, client, ['e'])
    requireSame(rig.restore({ backupId }).partitions[0]!.lostOffsets, 1, 'the loss')
    keep(kept, client, ['f'])
    cluster.world.runFor(10_000)
    requireSame([...client.read('data')], [...kept], 'the topic')
    const { leader } = partitionOf(cluster)
    restart(cluster, leaderOf(cluster)!)
    assert(partitionOf(cluster).leader !== leader, 'the follower has taken over')
    requireSame([...client.read('data')], [...kept], 'the topic')
  },
}

const table: ScriptedScenario = {
  id: 'topic-restore-table',
  title: 'a table gets its old values back, except for the keys that are written during the restore',
  shape: SHAPE,
  script(cluster) {
    const rig = new Rig(cluster, { 'cleanup.policy': 'compact' })
    const { client } = rig
    for (const key of ['same', 'changed', 'deleted', 'raced']) client.produceKeyed('data', key, `${key}=old`)
    const backupId = rig.backUp()
    for (const key of ['changed', 'raced', 'added']) client.produceKeyed('data', key, `${key}=bad`)
    client.produceKeyed('data', 'deleted', null)
    const { undoBackupId } = rig.restore({ backupId, step: RestoreTopicStep.prepare })
    const racedOffset = client.produceKeyed('data', 'raced', 'raced=new')
    const [{ restoredKeys, deletedKeys }] = rig.restore({ backupId, undoBackupId }).partitions as [
      Report['partitions'][number],
    ]
    requireSame({ restoredKeys, deletedKeys }, { restoredKeys: 2, deletedKeys: 1 }, 'the count')
    rig.restore({ backupId, undoBackupId })
    requireSame(client.end('data'), racedOffset + 4, 'the end after a repeated restore')
    const appended = [...client.read('data')].filter(
      ([offset]) => offset > racedOffset && offset < racedOffset + 3,
    )
    requireSame(
      appended.map(([, value]) => value),
      ['changed=old', 'deleted=old'],
      'what was appended',
    )
  },
}

const tableRetention: ScriptedScenario = {
  id: 'topic-restore-table-retention',
  title: 'a table gets back the keys that a wrong retention has deleted, and keeps its newer values',
  shape: SHAPE,
  script(cluster) {
    const rig = new Rig(cluster, { 'cleanup.policy': 'compact' })
    const { client } = rig
    for (const key of ['lost', 'changed', 'deleted']) client.produceKeyed('data', key, `${key}=old`)
    const backupId = rig.backUp()
    client.produceKeyed('data', 'deleted', null)
    rig.backUp()
    client.alterConfigs([
      { type: 'topic', name: 'data', set: { 'cleanup.policy': 'delete', 'retention.ms': '5000' } },
    ])
    cluster.world.runFor(7000)
    client.produceKeyed('data', 'changed', 'changed=new')
    requireSame(rig.restore({ backupId }).newerWrites, 'keep', 'the choice')
    cluster.world.runFor(7000)
    requireSame([...client.read('data').values()], ['changed=new', 'lost=old'], 'the table')
  },
}

const groups: ScriptedScenario = {
  id: 'topic-restore-groups',
  title: "Millrace's groups resume at the backup's position, and stateful ones at their last",
  shape: SHAPE,
  script(cluster) {
    const { world, bootstrap } = cluster
    const rig = new Rig(cluster)
    const { client } = rig
    const readAs = (group: string, count: number): string[] =>
      world.perform(
        world.node('client'),
        async (env: Env) => {
          await using consumer = new Consumer({ env, bootstrap, group })
          const values: string[] = []
          const { promise, resolve } = Promise.withResolvers<void>()
          await using run = consumer.run(
            'data',
            ({ value }) => {
              if (values.push(String(Buffer.from(value!))) >= count) resolve()
            },
            { from: 'earliest' },
          )
          await Promise.race([promise, run.done])
          return values
        },
        CHANGE_MS,
      )
    const commitState = (offset: number): void =>
      void client.commit('stateful', 'data', offset, formatCommitMetadata({ checkpoint: offset }))
    client.produce('data', ['a', 'b'])
    readAs('plain', 2)
    commitState(1)
    client.produce('data', ['c', 'd'])
    const backupId = rig.backUp()
    commitState(3)
    client.deleteTopic('data')
    rig.restore({ backupId })
    requireSame(readAs('plain', 2), ['c', 'd'], 'what the group reads')
    requireSame(client.committed('stateful'), 3, "the stateful group's offset")
  },
}

const EXPIRING_TABLE = { 'cleanup.policy': 'compact,delete' }

const tableTombstones: ScriptedScenario = {
  id: 'topic-restore-table-tombstones',
  title: 'a table does not get back a key whose later tombstone has been compacted away',
  shape: SHAPE,
  script(cluster) {
    const rig = new Rig(cluster, {
      ...EXPIRING_TABLE,
      'delete.retention.ms': '100',
      'max.compaction.lag.ms': '100',
    })
    const { client } = rig
    for (const key of ['lost', 'deleted']) client.produceKeyed('data', key, `${key}=old`)
    const backupId = rig.backUp()
    client.deleteBefore('data', 2)
    client.produceKeyed('data', 'deleted', null)
    client.produceKeyed('data', 'added', 'added=new')
    rig.backUp()
    cluster.world.runFor(90_000)
    requireSame([...client.read('data').keys()], [3], 'the compacted log')
    const { warnings } = rig.restore({ backupId, step: RestoreTopicStep.plan })
    assert(warnings.join().includes('--newer keep'), 'the plan does not offer to keep the newer writes')
    const [{ lostOffsets, endOffset }] = rig.restore({ backupId, newerWrites: 'keep' }).partitions as [
      Report['partitions'][number],
    ]
    requireSame({ lostOffsets, endOffset }, { lostOffsets: 0, endOffset: 2 }, 'the report')
    requireSame([...client.read('data').values()], ['added=new', 'lost=old'], 'the table')
  },
}

const tableExpiry: ScriptedScenario = {
  id: 'topic-restore-table-expiry',
  title: 'a table keeps an unchanged key that retention is yet to delete',
  shape: SHAPE,
  script(cluster) {
    const rig = new Rig(cluster, { ...EXPIRING_TABLE, 'retention.ms': '20000' })
    const { client } = rig
    client.produceKeyed('data', 'same', 'same=old')
    cluster.world.runFor(15_000)
    client.produceKeyed('data', 'changed', 'changed=old')
    const backupId = rig.backUp()
    client.produceKeyed('data', 'changed', 'changed=bad')
    cluster.world.runFor(6000)
    rig.restore({ backupId })
    requireSame(
      [...client.read('data').values()],
      ['same=old', 'changed=old', 'changed=bad', 'changed=old'],
      'the table',
    )
  },
}

const oldRecords: ScriptedScenario = {
  id: 'topic-restore-old-records',
  title: 'restored records of a tiered topic stay for one retention, although their objects are older',
  shape: SHAPE,
  script(cluster) {
    const rig = new Rig(cluster, { ...TIERED_AT_ONCE, 'retention.ms': '8000' })
    const { client } = rig
    client.produce('data', ['a', 'b'])
    const backupId = rig.backUp()
    client.deleteTopic('data')
    cluster.world.runFor(9000)
    rig.restore({ backupId })
    cluster.world.runFor(4000)
    requireSame([...client.read('data').values()], ['a', 'b'], 'the topic')
    cluster.world.runFor(6000)
    requireSame(client.beginning('data'), client.end('data'), 'the start')
  },
}

const wrongBackup: ScriptedScenario = {
  id: 'topic-restore-wrong-backup',
  title: 'a restore says so if its backup has a shorter retention, or records that it cannot put back',
  shape: SHAPE,
  script(cluster) {
    const rig = new Rig(cluster, { 'retention.ms': '3600000' })
    const { client } = rig
    client.produce('data', ['a'])
    const backupId = rig.backUp()
    client.produce('data', ['b'])
    const laterId = rig.backUp()
    client.deleteTopic('data')
    rig.restore({ backupId })
    requireAllInSync(cluster)
    const refused = rig.restoreSoon({ backupId: laterId })()!
    assert(refused.errorMessage?.includes('--as') === true, `the later backup gives '${refused.method}'`)
    client.alterConfigs([{ type: 'topic', name: 'data', set: { 'retention.ms': '-1' } }])
    const { warnings } = rig.restore({ backupId, step: RestoreTopicStep.plan })
    assert(warnings.join().includes('retains less'), 'the plan does not warn of the shorter retention')
  },
}

const transactions: ScriptedScenario = {
  id: 'topic-restore-transactions',
  title: 'a tiered topic and its replacement keep their transactions atomic, while more of them run',
  shape: SHAPE,
  script(cluster) {
    const { world, bootstrap } = cluster
    const rig = new Rig(cluster, TIERED_AT_ONCE)
    const committed: string[] = []
    let isStopped = false
    let number = 0
    const transact = (): (() => void) => {
      isStopped = false
      const wait = world.startTask(world.node('client'), async (env: Env) => {
        await using producer = new Producer({ env, bootstrap, transactionalId: 'writer' })
        while (!isStopped) {
          const value = String(number++)
          const aborting = new Error('abort')
          await producer
            .transaction(async (tx) => {
              await tx.send('data', { value })
              await tx.send('data', { value: `${value}+` })
              if (number % 3 === 0) throw aborting
            })
            .then(
              () => committed.push(value, `${value}+`),
              (error: unknown) => assert(error === aborting, String(error)),
            )
        }
      })
      return () => {
        isStopped = true
        wait(CHANGE_MS)
      }
    }
    let stop = transact()
    world.runUntil(() => committed.length >= 10, CHANGE_MS, 'the first transactions')
    stop()
    const backupId = rig.backUp()
    rig.client.deleteTopic('data')
    rig.create()
    stop = transact()
    world.runUntil(() => committed.length >= 20, CHANGE_MS, 'more transactions')
    rig.restore({ backupId })
    const count = committed.length
    world.runUntil(() => committed.length >= count + 10, CHANGE_MS, 'the last transactions')
    stop()
    rig.backUp()
    world.runFor(1000)
    const read = world.perform(
      world.node('client'),
      async (env: Env) => {
        await using consumer = new Consumer({ env, bootstrap })
        return await Array.fromAsync(consumer.read('data', { from: 'earliest', until: 'end' }), ({ value }) =>
          String(Buffer.from(value!)),
        )
      },
      CHANGE_MS,
    )
    requireSame(read, committed, 'what is committed')
  },
}

export const topicRestoreScenarios = [
  tableRetention,
  groups,
  tableTombstones,
  tableExpiry,
  oldRecords,
  wrongBackup,
  transactions,
  deleted,
  deletedBeforeRestart,
  recreated,
  abandonedFence,
  abandonedOffsets,
  shareGroups,
  wrongRetention,
  table,
]
