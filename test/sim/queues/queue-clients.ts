/**
 * The clients of a run with queues, each on its own machine: writers, raw members, workers, an operator, and a monitor of start
 * offsets that also repeats old state writes. All but the operator wait until the topics and group configs exist.
 */
import type { Env, Rng } from '@millrace/base'
import { Admin, Cluster, MillraceError, type NewTopic, type TopicPartition } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import type { SimNode } from '@millrace/sim'
import { IMPATIENT, pause, unlessFailed } from '../../rig/transactions/transactor.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { shuffled } from '../fault/shuffled.ts'
import { pick } from '../rude/plan.ts'
import { EAGER_COMPACTION } from '../transactions/topics.ts'
import { GROUPS_TOPIC } from '../workload/group-history.ts'
import { leastInSync, MINIMUM_KEY } from '../workload/operation.ts'
import {
  COMPACTED,
  type GroupPlan,
  JOBS,
  PLAIN,
  type QueueLoad,
  SESSION_MS,
  SHARED_TOPICS,
  TRIMMED,
  WORKERS_GROUP,
} from './queue-plan.ts'
import type { ShareTap } from './share-tap.ts'
import { ShareMember } from './share-member.ts'
import { describeOffsets, repeatWrite, resetOffset } from './share-offsets.ts'

const PARTITIONS = new Map([
  [PLAIN, 2],
  [COMPACTED, 1],
  [TRIMMED, 1],
  [JOBS, 2],
  [GROUPS_TOPIC, 2],
])
const TOPIC_CONFIGS = new Map<string, Readonly<Record<string, string>>>([
  [PLAIN, { 'segment.ms': '4000' }],
  [COMPACTED, { ...EAGER_COMPACTION, 'cleanup.policy': 'compact' }],
  [TRIMMED, { 'segment.ms': '500', 'file.delete.delay.ms': '100' }],
])
const LOOK_MS = 200
const MONITOR_MS_MAX = 600
const OPERATOR_MS_MAX = 3000
/** A writer waits this long for each record, on average. */
const RECORD_MS = 20
const JOB_MS_MAX = 400

export function partitionsOf(topics: readonly string[]): TopicPartition[] {
  return topics.flatMap((topic) =>
    Array.from({ length: PARTITIONS.get(topic)! }, (_, partition) => ({ topic, partition })),
  )
}

export class QueueClients {
  readonly operator: SimNode
  readonly monitor: SimNode
  readonly writers: SimNode[] = []
  readonly members: SimNode[] = []
  /** Set when the faults end. Members that start from then on accept every record. */
  isCalm = false
  isSetUp = false
  readonly #cluster: SimCluster
  readonly #load: QueueLoad
  /** The groups that the operator is about to reset. */
  readonly #emptied = new Set<string>()
  #lastValue = 0

  /** Starts them all. */
  constructor(cluster: SimCluster, load: QueueLoad, writes: ShareTap['writes']) {
    this.#cluster = cluster
    this.#load = load
    this.operator = cluster.world.addNode('operator')
    this.operator.start((env) => this.#operate(env))
    this.monitor = this.add('monitor', (env) => this.#monitor(env, writes))
    if (load.workers > 0) this.writers.push(this.add('job-writer', (env) => this.#writeJobs(env)))
    if (load.groups.length === 0) return
    this.writers.push(this.add('writer', (env) => this.#write(env)))
    if (load.hasTransactions) this.writers.push(this.add('transactor', (env) => this.#transact(env)))
    for (const group of load.groups)
      for (let i = 1; i <= group.members; i++) this.members.push(this.#addMember(group, `${group.name}-${i}`))
  }

  /** The topics of each share group. */
  get subscriptions(): Map<string, readonly string[]> {
    const { groups, workers } = this.#load
    const subscriptions = new Map(groups.map(({ name }) => [name, SHARED_TOPICS]))
    return workers === 0 ? subscriptions : subscriptions.set(WORKERS_GROUP, [JOBS])
  }

  /** @param main gets a name that is new with each start */
  add(name: string, main: (env: Env, process: string) => Promise<void>): SimNode {
    const machine = this.#cluster.world.addNode(name)
    machine.start(async (env) => {
      while (!this.isSetUp) await pause(env, LOOK_MS)
      await main(env, `${name}.${machine.startCount}`)
    })
    return machine
  }

  get #topics(): string[] {
    return [...new Set([...this.subscriptions.values()].flat())]
  }

  #addMember(group: GroupPlan, name: string): SimNode {
    const { bootstrap } = this.#cluster
    const mustLeave = (): boolean => !this.isCalm && this.#emptied.has(group.name)
    return this.add(name, (env, memberId) =>
      new ShareMember({ env, bootstrap, group, memberId, isOrderly: this.isCalm, mustLeave }).run(),
    )
  }

  async #writeJobs(env: Env): Promise<never> {
    const producer = new Producer({ env, bootstrap: this.#cluster.bootstrap })
    const rng = env.rng.fork('fate')
    for (;;) {
      const records = Array.from({ length: 1 + rng.below(4) }, () => ({ value: String(++this.#lastValue) }))
      await unlessFailed(producer.sendMany(JOBS, records))
      await pause(env, rng.below(JOB_MS_MAX))
    }
  }

  async #write(env: Env): Promise<never> {
    const rng = env.rng.fork('fate')
    const compression = pick(rng, ['none', 'none', 'lz4'] as const)
    const producer = new Producer({ env, bootstrap: this.#cluster.bootstrap, compression })
    for (;;) {
      const { topic, partition } = pick(rng, partitionsOf(SHARED_TOPICS))
      // Compaction removes whole batches of the first kind, and single records of the second.
      const sharedKeyOneIn = pick(rng, [1, 3])
      const records = Array.from({ length: 1 + rng.below(this.#load.burstMax) }, () => {
        const value = String(++this.#lastValue)
        return { partition, value, key: rng.below(sharedKeyOneIn) === 0 ? `key${rng.below(3)}` : value }
      })
      await unlessFailed(producer.sendMany(topic, records))
      await pause(env, rng.below(2 * RECORD_MS * records.length))
    }
  }

  async #transact(env: Env): Promise<never> {
    const { bootstrap } = this.#cluster
    const rng = env.rng.fork('fate')
    for (;;) {
      const options = { transactionalId: 'transactor', transactionTimeoutMs: 3000 }
      await using producer = new Producer({ ...IMPATIENT, ...options, env, bootstrap })
      do {
        const committing = producer.transaction(async (tx) => {
          for (let left = 1 + rng.below(3); left > 0; left--) {
            const { topic, partition } = pick(rng, partitionsOf([PLAIN, TRIMMED]))
            await tx.send(topic, { partition, value: String(++this.#lastValue) })
          }
          await pause(env, rng.below(300))
          if (rng.below(3) === 0) throw new MillraceError('FLAKY', 'the application aborts')
        })
        await unlessFailed(committing)
        await pause(env, rng.below(500))
      } while (rng.below(5) !== 0)
    }
  }

  async #monitor(env: Env, writes: ShareTap['writes']): Promise<never> {
    const cluster = this.#newCluster(env)
    for (;;) {
      if (!this.isCalm && writes.length > 0 && env.rng.below(3) === 0)
        await unlessFailed(repeatWrite(cluster, pick(env.rng, writes)))
      for (const group of this.subscriptions.keys()) await unlessFailed(describeOffsets(cluster, group))
      await pause(env, env.rng.below(MONITOR_MS_MAX))
    }
  }

  async #operate(env: Env): Promise<never> {
    const admin = new Admin({ ...IMPATIENT, env, bootstrap: this.#cluster.bootstrap })
    const cluster = this.#newCluster(env)
    const rng = env.rng.fork('fate')
    await this.#setUp(env, admin)
    const compaction = { type: 'topic', name: GROUPS_TOPIC, set: EAGER_COMPACTION } as const
    for (let isCompacted = !this.#load.compactsCoordinators; ;) {
      await pause(env, rng.below(OPERATOR_MS_MAX))
      isCompacted ||= (await unlessFailed(admin.alterConfigs([compaction]))) !== null
      if (this.#load.movesPartitions) await unlessFailed(this.#move(admin, rng))
      if (this.#load.groups.length > 0) await unlessFailed(this.#deleteRecords(admin, rng))
      for (const group of this.#load.groups)
        if (group.hasResets && rng.below(3) === 0) await unlessFailed(this.#reset(admin, cluster, group, rng))
    }
  }

  async #setUp(env: Env, admin: Admin): Promise<void> {
    const { brokers, nodes, checks } = this.#cluster
    const replicationFactor = Math.min(3, brokers.length)
    const topics = this.#topics.map((name): NewTopic => {
      const configs = { ...TOPIC_CONFIGS.get(name), [MINIMUM_KEY]: String(leastInSync(replicationFactor)) }
      return { name, partitions: PARTITIONS.get(name)!, replicationFactor, configs }
    })
    while (topics.some(({ name }) => checks.facts.named(name).length === 0))
      if ((await unlessFailed(admin.createTopics(topics, { ifNotExists: true }))) === null)
        await pause(env, LOOK_MS)
    for (const { name, offsetReset, isolationLevel } of this.#load.groups) {
      const set = { 'share.auto.offset.reset': offsetReset, 'share.isolation.level': isolationLevel }
      while ((await unlessFailed(admin.alterConfigs([{ type: 'group', name, set }]))) === null)
        await pause(env, LOOK_MS)
    }
    // A broker that lacks the configs would rightly use the defaults.
    const endOffsets = (): number[] => brokers.map(({ quorum }) => quorum?.current().endOffset ?? 0)
    const endOffset = Math.max(...nodes.map(({ quorum }) => quorum?.current().endOffset ?? 0))
    while (Math.min(...endOffsets()) < endOffset) await pause(env, LOOK_MS)
    this.isSetUp = true
  }

  async #move(admin: Admin, rng: Rng): Promise<unknown> {
    if (rng.below(2) === 0) return await admin.electLeaders('preferred', null)
    const ids = this.#cluster.brokers.map(({ id }) => id)
    const place = pick(rng, partitionsOf([...this.#topics, GROUPS_TOPIC]))
    return await admin.alterPartitionReassignments([{ ...place, replicas: shuffled(ids, rng).slice(0, 3) }])
  }

  async #deleteRecords(admin: Admin, rng: Rng): Promise<void> {
    const place = { topic: TRIMMED, partition: 0 }
    const [end] = await admin.listOffsets([{ ...place, at: 'latest' }], {
      isolationLevel: 'read_uncommitted',
    })
    await admin.deleteRecords([{ ...place, before: Math.max(0, end!.offset - rng.below(20)) }])
  }

  async #reset(admin: Admin, cluster: Cluster, { name, offsetReset }: GroupPlan, rng: Rng): Promise<void> {
    const place = pick(rng, partitionsOf(SHARED_TOPICS))
    const [end] = await admin.listOffsets([{ ...place, at: 'latest' }])
    const deletes = offsetReset === 'earliest' && rng.below(4) === 0
    const startOffset = deletes ? null : Math.max(0, end!.offset - rng.below(40))
    this.#emptied.add(name)
    for (let waitedMs = 0; waitedMs < 2 * SESSION_MS; waitedMs += LOOK_MS) {
      await pause(cluster.env, LOOK_MS)
      if ((await unlessFailed(resetOffset(cluster, name, place, startOffset))) !== false) break
    }
    this.#emptied.delete(name)
  }

  #newCluster(env: Env): Cluster {
    return new Cluster({
      ...IMPATIENT,
      env,
      bootstrap: this.#cluster.bootstrap,
      allowAutoTopicCreation: false,
    })
  }
}
