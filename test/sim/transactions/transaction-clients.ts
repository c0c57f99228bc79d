/**
 * The clients of a transactional run, each on its own machine: writers, a transform's members, a reader of committed
 * records, and an operator. All but the operator wait until the topics exist.
 */
import type { Env } from '@millrace/base'
import { Admin, MillraceError, partitionName } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import type { SimNode } from '@millrace/sim'
import { runProducerTransactor } from '../../rig/transactions/producer-transactor.ts'
import { runRawTransactor } from '../../rig/transactions/raw-transactor.ts'
import { IMPATIENT, pause, type TransactorOptions, unlessFailed } from '../../rig/transactions/transactor.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { shuffled } from '../fault/shuffled.ts'
import { protocolOf, type ProtocolPlan } from '../groups/protocol-plan.ts'
import {
  ALL,
  COORDINATOR_TOPICS,
  COPIES,
  EAGER_COMPACTION,
  EXPIRING,
  LEDGER,
  newTopics,
  READ,
} from './topics.ts'
import type { TransactionHistory } from './transaction-history.ts'
import type { TransactionLoad } from './transaction-load.ts'

const LOOK_MS = 200
const OPERATOR_MS_MAX = 3000

export class TransactionClients {
  readonly writers: SimNode[] = []
  readonly transformers: SimNode[] = []
  readonly reader: SimNode
  readonly operator: SimNode
  readonly transactionalIds = new Set<string>()
  readonly #cluster: SimCluster
  readonly #load: TransactionLoad
  readonly #history: TransactionHistory
  #hasTopics = false

  /** Starts them all. */
  constructor(
    cluster: SimCluster,
    load: TransactionLoad,
    history: TransactionHistory,
    protocols?: ProtocolPlan,
  ) {
    this.#cluster = cluster
    this.#load = load
    this.#history = history
    for (let i = 1; i <= load.producers; i += 1)
      this.#addWriter(`writer${i}`, `id${i}`, runProducerTransactor)
    if (load.hasRival) this.#addWriter('rival', 'id1', runProducerTransactor)
    for (const generation of load.raw)
      this.#addWriter(`raw-${generation}`, `raw-${generation}`, (options) =>
        runRawTransactor(options, generation),
      )
    for (let i = 1; i <= load.transformers; i += 1)
      this.transformers.push(
        this.#add(`transformer${i}`, (env) => this.#transform(env, `transformer${i}`, protocols)),
      )
    this.reader = this.#add('follower', (env, proc) => this.#follow(env, proc))
    this.operator = cluster.world.addNode('operator')
    this.operator.start((env) => this.#operate(env))
  }

  /** The consumers are in the first broker's rack, if it has one. */
  get #rack(): string | undefined {
    return this.#cluster.brokers[0]!.plan.settings['broker.rack']?.toString()
  }

  /** @param main gets a name that is new with each start */
  #add(name: string, main: (env: Env, proc: string) => Promise<void>): SimNode {
    const machine = this.#cluster.world.addNode(name)
    machine.start(async (env) => {
      while (!this.#hasTopics) await pause(env, LOOK_MS)
      await main(env, `${name}.${machine.startCount}`)
    })
    return machine
  }

  #addWriter(
    name: string,
    transactionalId: string,
    run: (options: TransactorOptions) => Promise<void>,
  ): void {
    const { timeoutMs: transactionTimeoutMs, pauseMsMax } = this.#load
    const { bootstrap } = this.#cluster
    const { book } = this.#history
    // Writers never stop by themselves. They are killed, so that they leave transactions open.
    const { signal } = new AbortController()
    const options = { bootstrap, transactionalId, transactionTimeoutMs, pauseMsMax, book, signal }
    this.transactionalIds.add(transactionalId)
    this.writers.push(
      this.#add(name, (env, proc) => run({ ...options, env, proc, rng: env.rng.fork('fate') })),
    )
  }

  async #transform(env: Env, name: string, protocols?: ProtocolPlan): Promise<void> {
    const { bootstrap } = this.#cluster
    const { timeoutMs: transactionTimeoutMs, pauseMsMax } = this.#load
    const rng = env.rng.fork('fate')
    for (let start = this.#cluster.world.node(name).startCount - 1; ; start += 1) {
      const protocol = protocolOf(protocols, name, start)
      const member = {
        group: 'copiers',
        ...protocol.options({ sessionTimeoutMs: 6000, heartbeatIntervalMs: 500 }),
      }
      const consumer = new Consumer({
        ...IMPATIENT,
        ...member,
        env,
        bootstrap,
        offsetReset: 'earliest',
        rack: this.#rack,
      })
      const run = consumer.transform(
        protocol.subscription([LEDGER]),
        async ({ value }, output) => {
          output.send(COPIES, { partition: 0, value })
          if (rng.below(4) === 0) await pause(env, rng.below(100))
          if (rng.below(30) === 0)
            throw new MillraceError('FLAKY', 'the handler fails after half of its output')
          output.send(COPIES, { partition: 1, value })
        },
        { order: 'partition', onFailure: 'stop', commitIntervalMs: pauseMsMax, transactionTimeoutMs },
      )
      // A run may give up during an outage. Start over, as an application would.
      await unlessFailed(run.done)
      await unlessFailed(consumer.close())
      await pause(env, LOOK_MS)
    }
  }

  async #follow(env: Env, proc: string): Promise<void> {
    const consumer = new Consumer({
      env,
      bootstrap: this.#cluster.bootstrap,
      offsetReset: 'earliest',
      rack: this.#rack,
    })
    const read = async (): Promise<void> => {
      const reader = consumer.assign(READ.map((partition) => ({ ...partition, from: 'earliest' })))
      for await (const batch of reader.batches()) {
        const records = [...batch].map(({ offset, value }) => [offset, Number(String(value))] as const)
        this.#history.add({ proc, f: 'poll', type: 'ok', mops: [['p', { [partitionName(batch)]: records }]] })
      }
    }
    for (;;) {
      await unlessFailed(read())
      this.#history.add({ proc, f: 'crash', type: 'info', mops: [] })
      await pause(env, LOOK_MS)
    }
  }

  async #operate(env: Env): Promise<void> {
    const { bootstrap, brokers } = this.#cluster
    const admin = new Admin({ ...IMPATIENT, env, bootstrap })
    const rng = env.rng.fork('fate')
    for (const topic of newTopics(brokers.length)) {
      while (this.#cluster.checks.facts.named(topic.name).length === 0)
        if ((await unlessFailed(admin.createTopics([topic]))) === null) await pause(env, LOOK_MS)
    }
    this.#hasTopics = true
    const uncompacted = new Set(this.#load.compactsCoordinators ? COORDINATOR_TOPICS : [])
    for (;;) {
      await pause(env, rng.below(OPERATOR_MS_MAX))
      for (const name of uncompacted) {
        const altering = admin.alterConfigs([{ type: 'topic', name, set: EAGER_COMPACTION }])
        if ((await unlessFailed(altering)) !== null) uncompacted.delete(name)
      }
      if (this.#load.hasOperator) await unlessFailed(this.#meddle(admin, rng))
    }
  }

  async #meddle(admin: Admin, rng: Env['rng']): Promise<unknown> {
    const choice = rng.below(4)
    if (choice === 0) return await admin.electLeaders('preferred', null)
    if (choice === 1) {
      const place = { topic: EXPIRING, partition: 0 }
      // This may cut into an open transaction.
      const [end] = await admin.listOffsets([{ ...place, at: 'latest' }], {
        isolationLevel: 'read_uncommitted',
      })
      return await admin.deleteRecords([{ ...place, before: Math.max(0, end!.offset - rng.below(4)) }])
    }
    const ids = this.#cluster.brokers.map(({ id }) => id)
    const replicas = shuffled(ids, rng).slice(0, 3)
    return await admin.alterPartitionReassignments([{ ...ALL[rng.below(ALL.length)]!, replicas }])
  }
}
