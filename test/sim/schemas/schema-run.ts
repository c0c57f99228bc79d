/**
 * The registry's part of a run. Twenty clients use it while faults strike and its topic is compacted. Their answers are
 * judged at the end, because only then is it known whether lost disks excuse a loss.
 */
import type { Env } from '@millrace/base'
import { Admin, Cluster } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { SCHEMAS_TOPIC } from '@millrace/metadata'
import { Producer } from '@millrace/producer-client'
import type { SimNode } from '@millrace/sim'
import {
  insistingValues,
  NEW_INSISTING_TOPIC,
  Registrar,
  type RegistryCall,
} from '../../rig/registry/registrar.ts'
import { INSISTING_TOPIC, RegistryBook } from '../../rig/registry/registry-book.ts'
import { part } from '../../rig/registry/test-schemas.ts'
import { IMPATIENT, pause, unlessFailed } from '../../rig/transactions/transactor.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { shuffled } from '../fault/shuffled.ts'
import { awaitRecovery, firstLossMs, isWhole } from '../invariant/lost-records.ts'
import { EAGER_COMPACTION } from '../transactions/topics.ts'
import { brokerRegistrar } from './broker-registrar.ts'
import type { SchemaLoad } from './schema-load.ts'

interface SchemaRunOptions {
  readonly cluster: SimCluster
  readonly load: SchemaLoad
  /** Runs until the cluster is at rest. @throws Violation */
  awaitRest(): void
}

const CLIENTS = 20
const PRODUCERS = 4
const LOOK_MS = 200
const OPERATOR_MS_MAX = 3000
/** A dead client's call may go on for this long, at its broker and then at the writer. */
const LAST_CALLS_MS = 21_000
const CALL_MS = 120_000

export class SchemaRun {
  /** Whether the registry had to keep its schemas until the end. */
  isChecked = false
  readonly #options: SchemaRunOptions
  readonly #book = new RegistryBook(() => this.#violationsMs.push(this.#options.cluster.world.nowMs))
  /** When each of the book's violations was noted. */
  readonly #violationsMs: number[] = []
  readonly #machines: SimNode[] = []
  /** The registry was still whole at this time. */
  #examinedMs = 0

  /** Starts the clients. */
  constructor(options: SchemaRunOptions) {
    this.#options = options
    for (let index = 0; index < CLIENTS; index++)
      this.#add(`registrar${index}`, (env) => this.#work(env, index))
    this.#add('operator', (env) => this.#operate(env))
  }

  get outcomes(): Readonly<Record<string, number>> {
    return this.#book.counts
  }

  stop(): void {
    for (const machine of this.#machines) machine.kill()
  }

  /** Call it when the cluster is at rest. @throws Violation */
  check(): void {
    const { cluster } = this.#options
    cluster.world.runFor(LAST_CALLS_MS)
    if (this.#isWhole(SCHEMAS_TOPIC)) this.#examineTwice()
    const exemptFromMs = this.isChecked
      ? Infinity
      : firstLossMs(cluster, { topic: SCHEMAS_TOPIC, partition: 0 })
    const first = this.#book.violations.find(
      (_, at) => this.#violationsMs[at]! < exemptFromMs || this.#violationsMs[at]! <= this.#examinedMs,
    )
    if (first !== undefined) throw cluster.world.reportViolation('invariant', first)
  }

  #examineTwice(): void {
    const { cluster, awaitRest } = this.#options
    const { world } = cluster
    const examiner = this.#add('examiner', async () => {})
    world.perform(examiner, (env) => this.#examine(env), CALL_MS)
    this.#examinedMs = world.nowMs
    // After a restart, the brokers know only what compaction has left.
    const brokers = cluster.brokers.filter(({ isUp }) => isUp)
    for (const node of brokers) node.stop(() => {})
    world.runUntil(() => brokers.every(({ isUp }) => !isUp), CALL_MS, 'the end of all brokers')
    for (const node of brokers) node.start()
    awaitRest()
    awaitRecovery(cluster)
    this.isChecked = this.#isWhole(SCHEMAS_TOPIC)
    if (this.isChecked) world.perform(examiner, (env) => this.#examine(env), CALL_MS)
  }

  #add(name: string, main: (env: Env) => Promise<void>): SimNode {
    const machine = this.#options.cluster.world.addNode(name)
    machine.start(main)
    this.#machines.push(machine)
    return machine
  }

  async #work(env: Env, index: number): Promise<void> {
    const { cluster, load } = this.#options
    const options = { env, bootstrap: cluster.bootstrap, allowAutoTopicCreation: false }
    const client = new Cluster({ ...options, ...(index % 3 !== 0 && IMPATIENT) })
    const producer =
      index < PRODUCERS ? new Producer({ ...options, compression: index % 2 === 0 ? 'none' : 'lz4' }) : null
    const rng = env.rng.fork('fate')
    const call: RegistryCall = (request) => unlessFailed(client.callRegistry(request, client.scope()))
    const registrar = new Registrar(this.#book, call, rng)
    while (!this.#exists(INSISTING_TOPIC)) await pause(env, LOOK_MS)
    for (;;) {
      const { nowMs } = cluster.world
      await pause(
        env,
        Math.ceil((nowMs + 1 + rng.below(load.pauseMsMax)) / load.beatMs) * load.beatMs - nowMs,
      )
      await registrar.step(producer)
    }
  }

  async #operate(env: Env): Promise<void> {
    const { cluster, load } = this.#options
    const admin = new Admin({ ...IMPATIENT, env, bootstrap: cluster.bootstrap })
    const rng = env.rng.fork('fate')
    while (!this.#exists(INSISTING_TOPIC))
      if ((await unlessFailed(admin.createTopics([NEW_INSISTING_TOPIC]))) === null) await pause(env, LOOK_MS)
    const compaction = { type: 'topic', name: SCHEMAS_TOPIC, set: EAGER_COMPACTION } as const
    while ((await unlessFailed(admin.alterConfigs([compaction]))) === null) await pause(env, LOOK_MS)
    if (!load.movesLeader) return
    for (;;) {
      await pause(env, rng.below(OPERATOR_MS_MAX))
      const replicas = shuffled(
        cluster.brokers.map(({ id }) => id),
        rng,
      )
      await unlessFailed(
        admin.alterPartitionReassignments([{ topic: SCHEMAS_TOPIC, partition: 0, replicas }]),
      )
      await unlessFailed(admin.electLeaders('preferred', null))
    }
  }

  /** Every broker must take a new schema, and then have the same versions. */
  async #examine(env: Env): Promise<void> {
    const { bootstrap, brokers } = this.#options.cluster
    const book = this.#book
    const { unanswered } = book.counts
    const client = new Cluster({ env, bootstrap, allowAutoTopicCreation: false })
    await using consumer = new Consumer({ env, bootstrap })
    await using producer = new Producer({ env, bootstrap })
    const registrars = brokers.flatMap(({ id, running }) =>
      running === null ? [] : brokerRegistrar(book, client, id),
    )
    const hasRecords = this.#isWhole(INSISTING_TOPIC)
    for (const registrar of registrars) {
      await registrar.register('probe', part(book.tick()))
      if (hasRecords) await registrar.produce(producer, true)
    }
    const lists = await Promise.all(registrars.map(async (registrar) => (await registrar.list()) ?? []))
    if (book.counts.unanswered > unanswered)
      book.violate('liveness', "a healthy cluster's registry gives no answer")
    book.judgeEnd(lists, hasRecords ? await insistingValues(consumer) : null)
    client.close()
  }

  #exists(topic: string): boolean {
    return this.#options.cluster.checks.facts.named(topic).length > 0
  }

  #isWhole(topic: string): boolean {
    const { cluster } = this.#options
    const partitions = cluster.checks.image.latest!.topics.byName(topic)?.partitions
    return partitions?.every((_, partition) => isWhole(cluster, { topic, partition })) ?? false
  }
}
