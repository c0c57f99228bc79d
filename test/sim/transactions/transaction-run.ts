/**
 * The transactional part of a run. Its clients work while faults strike, and have faults of their own. Once the
 * cluster is healthy, every transaction must end in time, the transform must catch up, and the history must be right.
 */
import type { Env, Rng } from '@millrace/base'
import { Admin, MillraceError, partitionName, type TopicPartition } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import type { SimNode } from '@millrace/sim'
import { transactionalIdOf } from '../../rig/transactions/transaction-book.ts'
import { pause } from '../../rig/transactions/transactor.ts'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { ambush, planClientFaults } from '../fault/client-faults.ts'
import { worldTarget } from '../fault/fault-target.ts'
import { Nemesis } from '../fault/nemesis.ts'
import { awaitRecovery, firstLossMs, isWhole, mustWork } from '../invariant/lost-records.ts'
import type { SwarmConfig } from '../run/swarm-config.ts'
import { GROUPS_TOPIC } from '../workload/group-history.ts'
import { ReplicaWatch } from './replica-watch.ts'
import {
  ALL,
  COORDINATOR_TOPICS,
  coordinatorOf,
  COPIES,
  LEDGER,
  partitionsOf,
  READ,
  TRANSACTIONS_TOPIC,
} from './topics.ts'
import { TransactionClients } from './transaction-clients.ts'
import { type Anomaly, type FinalRead, type Scope, TransactionHistory } from './transaction-history.ts'
import type { TransactionLoad } from './transaction-load.ts'

export interface TransactionRunOptions {
  readonly cluster: SimCluster
  readonly config: SwarmConfig
  readonly load: TransactionLoad
  /** The nemesis of the cluster's nodes. */
  readonly nemesis: Nemesis
  /** Runs until the cluster is at rest. @throws Violation */
  awaitRest(): void
}

/** A transaction may stay open this much longer than its timeout. */
const GRACE_MS = 5000
const CALL_MS = 120_000
/** Time for dead members to expire, for a rebalance, and for the transform to catch up. */
const CATCH_UP_MS = 90_000
const LOOK_MS = 500
const OPEN_STATES = ['Ongoing', 'PrepareCommit', 'PrepareAbort']

export class TransactionRun implements Disposable {
  readonly history: TransactionHistory
  /** Whether the final reads have checked the bulk of the records. */
  isChecked: boolean | null = false
  /** The partitions in which a transaction hangs, because its coordinator has lost data. */
  readonly #blocked = new Set<string>()
  readonly #options: TransactionRunOptions
  readonly #watch: ReplicaWatch
  readonly #clients: TransactionClients
  readonly #nemesis: Nemesis
  readonly #examiner: SimNode
  readonly #ambushRng: Rng
  #nextAmbushMs = 0

  /** Starts the clients. Call it before the cluster starts. */
  constructor(options: TransactionRunOptions) {
    const { cluster, load } = options
    const { world } = cluster
    this.#options = options
    this.history = new TransactionHistory(() => world.nowMs)
    this.#ambushRng = world.rng('ambush')
    this.#watch = new ReplicaWatch(cluster, (node) => this.#maybeAmbush(node))
    this.#clients = new TransactionClients(cluster, load, this.history, options.config.protocols)
    this.#examiner = world.addNode('examiner')
    this.#examiner.start(() => {})
    this.#nemesis = new Nemesis(world.scheduler, worldTarget(world))
    if (load.clientFaultsEveryMs > 0) this.#planClientFaults()
  }

  /** How the transactions ended. */
  get outcomes(): Readonly<Record<string, number>> {
    return this.history.book.outcomes
  }

  /** Ends the first phase. The writers die, whatever they are doing. */
  stopWriting(): void {
    const { writers, operator, transformers, reader } = this.#clients
    this.#nemesis.stop()
    this.#nextAmbushMs = Infinity
    for (const machine of writers) machine.kill()
    for (const machine of [...transformers, reader]) machine.restart()
    if (this.#hasTopics) operator.kill()
  }

  /** Call it when the cluster is at rest. @throws Violation */
  check(): void {
    const { cluster } = this.#options
    const { transformers, reader, operator } = this.#clients
    operator.kill()
    awaitRecovery(cluster)
    const hasRecords = this.#hasTopics && READ.some((place) => this.#isWhole(place))
    if (hasRecords) this.#requireEnded()
    const hasTransform = hasRecords && this.#isTransformWhole
    if (hasTransform) this.#perform((env) => this.#awaitTransform(env))
    for (const machine of [...transformers, reader]) machine.kill()
    if (hasRecords) this.#checkRecords(hasTransform)
    const lost = ALL.filter((place) => !this.#isWhole(place))
    if (lost.length > 0)
      this.#reject(this.history.judgeBefore(Math.min(...lost.map((place) => firstLossMs(cluster, place)))))
  }

  [Symbol.dispose](): void {
    this.#watch[Symbol.dispose]()
  }

  get #hasTopics(): boolean {
    return this.#options.cluster.checks.facts.named(COPIES).length > 0
  }

  /** A coordinators' topic is created at its first use. */
  #isWhole(place: TopicPartition): boolean {
    const { cluster } = this.#options
    if (cluster.checks.facts.named(place.topic).length === 0) return true
    return isWhole(cluster, place) && !this.#blocked.has(partitionName(place))
  }

  /** A member may have any transactional id. */
  get #isTransformWhole(): boolean {
    const needed = partitionsOf(LEDGER, COPIES, ...COORDINATOR_TOPICS)
    return this.#options.load.transformers > 0 && needed.every((place) => this.#isWhole(place))
  }

  /** @param hasTransform whether the transform has had to catch up */
  #scope(hasTransform: boolean): Scope {
    const isExempt = ({ topic }: TopicPartition): boolean =>
      topic === COPIES && this.#options.load.transformers > 0 && !hasTransform
    const whole = new Set(ALL.filter((place) => this.#isWhole(place) && !isExempt(place)).map(partitionName))
    const hasKey = (topic: string, key: string): boolean =>
      whole.has(partitionName(coordinatorOf(topic, key)))
    return {
      hasPartition: (key) => whole.has(key),
      hasWriter: (id) => hasKey(TRANSACTIONS_TOPIC, id),
      hasGroup: (group) =>
        hasKey(GROUPS_TOPIC, group) && hasKey(TRANSACTIONS_TOPIC, transactionalIdOf(group)),
    }
  }

  #checkRecords(hasCaughtUp: boolean): void {
    const { cluster, load } = this.#options
    if (load.transformers > 0) this.#requireEnded()
    // A transaction can't end while one of its partitions accepts no marker.
    if (ALL.every((place) => mustWork(cluster, place)))
      this.#perform((env) => this.#examineCoordinators(env, this.#scope(hasCaughtUp)))
    this.#restartBrokers()
    const hasTransform = hasCaughtUp && this.#isTransformWhole
    const scope = this.#scope(hasTransform)
    const reads = this.#perform((env) => this.#readAll(env, scope))
    this.history.addFinalReads(reads, hasTransform)
    this.#reject(this.history.judge(reads, scope))
    this.isChecked = this.history.isMostlyIn(scope)
  }

  #reject(anomaly: Anomaly | null): void {
    if (anomaly !== null)
      this.#violate(anomaly.kind.toLowerCase().replace('g1a', 'aborted-read'), anomaly.details)
  }

  #maybeAmbush({ plan: { name: node } }: ClusterNode): void {
    const { cluster, config, load, nemesis } = this.#options
    const rng = this.#ambushRng
    const atMs = cluster.world.nowMs
    if (load.ambushOneIn === 0 || atMs < this.#nextAmbushMs || rng.below(load.ambushOneIn) !== 0) return
    this.#nextAmbushMs = ambush(nemesis, rng, node, atMs, config.faults)
  }

  #planClientFaults(): void {
    const { cluster, config, load } = this.#options
    const { writers, transformers, reader } = this.#clients
    const clients = [...writers, ...transformers, reader].map(({ name }) => name)
    this.#nemesis.schedule(planClientFaults(cluster, clients, config.chaosMs, load.clientFaultsEveryMs))
  }

  /** Whatever the logs hold now must be stable within a transaction's timeout and the grace. */
  #requireEnded(): void {
    const { cluster, load } = this.#options
    const nameOf = ({ topic, index }: { topic: string; index: number }): string => `${topic}-${index}`
    const ends = new Map(this.#watch.leaders().map((leader) => [nameOf(leader), leader.highWatermark]))
    cluster.world.runFor(load.timeoutMs + GRACE_MS)
    for (const leader of this.#watch.leaders()) {
      const open = leader.log.oldestOpenTransaction
      if (open === null || open.firstOffset >= (ends.get(nameOf(leader)) ?? 0)) continue
      const coordinator = this.#watch.coordinatorOf(open.producerId)
      if (coordinator !== undefined && !this.#isWhole(coordinator)) this.#blocked.add(nameOf(leader))
      if (!this.#isWhole({ topic: leader.topic, partition: leader.index })) continue
      const details = `producer ${open.producerId} still has a transaction open at ${open.firstOffset} of ${nameOf(leader)}`
      this.#violate('transaction-ends', details)
    }
  }

  /** The transform has caught up when its group has committed past the last input. The checker judges its output. */
  async #awaitTransform(env: Env): Promise<void> {
    const { bootstrap, checks } = this.#options.cluster
    await using admin = new Admin({ env, bootstrap })
    const inputs = await this.#read(env, admin, partitionsOf(LEDGER))
    const endMs = env.clock.monoMs() + CATCH_UP_MS
    for (;;) {
      const offsets = new Map(
        (await admin.listGroupOffsets('copiers')).map((at) => [partitionName(at), at.offset]),
      )
      const behind = [...inputs].find(
        ([key, { records }]) => (offsets.get(key) ?? 0) <= (records.at(-1)?.[0] ?? -1),
      )
      if (behind === undefined) return
      if (env.clock.monoMs() > endMs)
        return checks.violate('transform-catches-up', `it stays at ${offsets.get(behind[0])} of ${behind[0]}`)
      await pause(env, LOOK_MS)
    }
  }

  /** No coordinator may have an unfinished transaction, and each id must work. */
  async #examineCoordinators(env: Env, scope: Scope): Promise<void> {
    const { bootstrap, checks } = this.#options.cluster
    await using admin = new Admin({ env, bootstrap })
    const listOpen = async () =>
      (await admin.listTransactions({ states: OPEN_STATES })).filter(({ transactionalId }) =>
        scope.hasWriter(transactionalId),
      )
    let open = await listOpen()
    if (open.length > 0) {
      // TCP may have retransmitted a dead writer's request only now. The transaction that it began gets its time.
      await pause(env, this.#options.load.timeoutMs + GRACE_MS)
      open = await listOpen()
    }
    for (const { transactionalId, state } of open)
      checks.violate('transaction-ends', `${transactionalId} is still in the state ${state}`)
    await this.history.book.lookUpOffsets(admin, (group) => scope.hasGroup(group))
    for (const transactionalId of this.#clients.transactionalIds) {
      if (!scope.hasWriter(transactionalId)) continue
      await using producer = new Producer({ env, bootstrap, transactionalId })
      // Offsets need no history, and their markers roll the coordinators' segments for a last compaction.
      const offsets = [{ topic: LEDGER, partition: 0, offset: 0 }]
      const member = { memberId: '', generationId: -1, groupInstanceId: null }
      await producer.transaction((tx) => {
        for (const group of ['probe0', 'probe1']) tx.addOffsets({ group, ...member, offsets })
      })
    }
  }

  /** The coordinators then load what compaction has left, and the logs recover their transactions. */
  #restartBrokers(): void {
    const { cluster, config } = this.#options
    cluster.world.runFor(2 * config.cleanerMs!)
    const brokers = cluster.brokers.filter(({ isUp }) => isUp)
    for (const node of brokers) {
      // Without flushes, a kill would count as a possible loss.
      if (config.flushPolicy === 'commit' && config.restartFlushPolicy === undefined) node.kill()
      else node.stop(() => {})
    }
    cluster.world.runUntil(() => brokers.every(({ isUp }) => !isUp), CALL_MS, 'the end of all brokers')
    for (const node of brokers) node.start()
    this.#options.awaitRest()
    awaitRecovery(cluster)
  }

  async #readAll(env: Env, scope: Scope): Promise<ReadonlyMap<string, FinalRead>> {
    await using admin = new Admin({ env, bootstrap: this.#options.cluster.bootstrap })
    await this.history.book.lookUpOffsets(admin, (group) => scope.hasGroup(group))
    return await this.#read(
      env,
      admin,
      READ.filter((place) => scope.hasPartition(partitionName(place))),
    )
  }

  async #read(
    env: Env,
    admin: Admin,
    partitions: readonly TopicPartition[],
  ): Promise<Map<string, FinalRead>> {
    await using consumer = new Consumer({
      env,
      bootstrap: this.#options.cluster.bootstrap,
      offsetReset: 'earliest',
    })
    const reads = new Map<string, FinalRead>()
    for (const place of partitions) {
      const records: [number, number][] = []
      for await (const { offset, value } of consumer.assign([{ ...place, from: 'earliest', until: 'end' }]))
        records.push([offset, Number(String(value))])
      const [start] = await admin.listOffsets([{ ...place, at: 'earliest' }])
      const [end] = await admin.listOffsets([{ ...place, at: 'latest' }])
      reads.set(partitionName(place), { records, startOffset: start!.offset, endOffset: end!.offset })
    }
    return reads
  }

  /** All faults have ended, so a client's error is a violation. */
  #perform<T>(task: (env: Env) => Promise<T>): T {
    try {
      return this.#options.cluster.world.perform(this.#examiner, task, CALL_MS)
    } catch (error) {
      if (!(error instanceof MillraceError)) throw error
      return this.#violate('liveness', `a healthy cluster refuses: ${String(error)}`)
    }
  }

  #violate(invariant: string, details: string): never {
    throw this.#options.cluster.world.reportViolation('invariant', `[${invariant}] ${details}`)
  }
}
