/**
 * The transactional part of a run. Its clients work while faults strike, and have faults of their own. Once the
 * cluster is healthy, every transaction must end in time, the transform must catch up, and the history must be right.
 */
import type { Env, Rng } from '@millrace/base'
import { Admin, MillraceError, partitionName, type TopicPartition } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import type { SimNode } from '@millrace/sim'
import { pause } from '../../rig/transactions/transactor.ts'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { ambush, planClientFaults } from '../fault/client-faults.ts'
import { worldTarget } from '../fault/fault-target.ts'
import { Nemesis } from '../fault/nemesis.ts'
import { isReadableIn } from '../run/end-checks.ts'
import type { SwarmConfig } from '../run/swarm-config.ts'
import { ReplicaWatch } from './replica-watch.ts'
import { ALL, COPIES, LEDGER, partitionsOf, READ } from './topics.ts'
import { TransactionClients } from './transaction-clients.ts'
import { type FinalRead, TransactionHistory } from './transaction-history.ts'
import type { TransactionLoad } from './transaction-load.ts'

export interface TransactionRunOptions {
  readonly cluster: SimCluster
  readonly config: SwarmConfig
  readonly load: TransactionLoad
  /** The nemesis of the cluster's nodes. */
  readonly nemesis: Nemesis
  /** False if faults may have lost acknowledged records of this partition. */
  isKept(topic: string, partition: number): boolean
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
  readonly #options: TransactionRunOptions
  readonly #watch: ReplicaWatch
  readonly #clients: TransactionClients
  readonly #nemesis: Nemesis
  readonly #examiner: SimNode
  readonly #ambushRng: Rng
  #nextAmbushMs = 0
  #isJudged = false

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

  /** How the transactions ended. `judged` is 0 if lost data excused the run from the checks at its end. */
  get outcomes(): Readonly<Record<string, number>> {
    return { ...this.history.book.outcomes, judged: Number(this.#isJudged) }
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
    const { config, load } = this.#options
    const { transformers, reader, operator } = this.#clients
    const canJudge = this.#hasTopics && this.#isWhole
    operator.kill()
    if (canJudge) {
      this.#requireEnded()
      if (load.transformers > 0) this.#perform((env) => this.#awaitTransform(env))
    }
    for (const machine of [...transformers, reader]) machine.kill()
    if (!canJudge) return
    if (load.transformers > 0) this.#requireEnded()
    this.#perform((env) => this.#examineCoordinators(env))
    this.#restartBrokers()
    if (!this.#isWhole) return
    const reads = this.#perform((env) => this.#readAll(env))
    this.history.addFinalReads(reads, load.transformers > 0)
    const anomaly = this.history.judge(reads, config.faults.kinds.includes('wall-jump'))
    if (anomaly !== null)
      this.#violate(anomaly.kind.toLowerCase().replace('g1a', 'aborted-read'), anomaly.details)
    this.#isJudged = true
  }

  [Symbol.dispose](): void {
    this.#watch[Symbol.dispose]()
  }

  get #hasTopics(): boolean {
    return this.#options.cluster.checks.facts.named(COPIES).length > 0
  }

  /** Whether all partitions have their records and work. Only lost data excuses one that does not. */
  get #isWhole(): boolean {
    const { cluster } = this.#options
    const image = cluster.active!.quorum!.image
    return ALL.filter(({ topic }) => image.topics.byName(topic) !== undefined).every((place) => {
      const mayHaveLost = cluster.brokers.some((node) => node.mayHaveLost(place.topic))
      return (
        this.#options.isKept(place.topic, place.partition) &&
        (!mayHaveLost || isReadableIn(cluster, image, place))
      )
    })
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
  async #examineCoordinators(env: Env): Promise<void> {
    const { bootstrap, checks } = this.#options.cluster
    await using admin = new Admin({ env, bootstrap })
    let open = await admin.listTransactions({ states: OPEN_STATES })
    if (open.length > 0) {
      // TCP may have retransmitted a dead writer's request only now. The transaction that it began gets its time.
      await pause(env, this.#options.load.timeoutMs + GRACE_MS)
      open = await admin.listTransactions({ states: OPEN_STATES })
    }
    for (const { transactionalId, state } of open)
      checks.violate('transaction-ends', `${transactionalId} is still in the state ${state}`)
    await this.history.book.lookUpOffsets(admin)
    for (const transactionalId of this.#clients.transactionalIds) {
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
  }

  async #readAll(env: Env): Promise<ReadonlyMap<string, FinalRead>> {
    await using admin = new Admin({ env, bootstrap: this.#options.cluster.bootstrap })
    await this.history.book.lookUpOffsets(admin)
    return await this.#read(env, admin, READ)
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
      for await (const { offset, value } of consumer.assign([{ ...place, from: 'beginning', until: 'end' }]))
        records.push([offset, Number(String(value))])
      const [start] = await admin.listOffsets([{ ...place, at: 'beginning' }])
      const [end] = await admin.listOffsets([{ ...place, at: 'end' }])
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
