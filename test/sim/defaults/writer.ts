/** The application that creates the topics and writes to them. No fault hits its machine. */
import { Admin } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import type { SimNode } from '@millrace/sim'
import type { DefaultCluster } from './default-cluster.ts'
import { DAY_MS } from './defaults-plan.ts'
import { type Ledger, TOPICS } from './ledger.ts'

const PAYMENT_PARTITIONS = 3
const JOB_DELAYS_MS = [2000, 2 * DAY_MS, 2000, 10 * DAY_MS]
const IMPORT_AGES_MS = [30 * DAY_MS, 400 * DAY_MS]

export class Writer {
  /** The calls that have not settled. */
  readonly pending: string[] = []
  readonly #cluster: DefaultCluster
  readonly #ledger: Ledger
  readonly #machine: SimNode
  readonly #producer: Producer
  #rounds = 0

  constructor(cluster: DefaultCluster, ledger: Ledger) {
    const { world, bootstrap } = cluster
    this.#cluster = cluster
    this.#ledger = ledger
    this.#machine = cluster.addMachine('writer')
    this.#machine.start(() => {})
    this.#producer = world.perform(this.#machine, (env) => new Producer({ env, bootstrap }), 1)
  }

  /** Like all methods, this returns before the cluster has responded. */
  createTopics(): void {
    const { bootstrap } = this.#cluster
    for (const topic of [TOPICS.orders, TOPICS.tasks]) this.#send(topic, 'good-0')
    this.#sendJob('good-0')
    this.#call('createTopics', async () => {
      await using admin = new Admin({ env: this.#machine.env, bootstrap })
      await admin.createTopics([
        { name: TOPICS.payments, partitions: PAYMENT_PARTITIONS },
        { name: TOPICS.users, configs: { 'cleanup.policy': 'compact' } },
      ])
    })
  }

  /** Writes to every topic. */
  writeRound(): void {
    const round = ++this.#rounds
    this.#send(TOPICS.orders, `order-${round}`)
    for (let key = 0; key < 2 * PAYMENT_PARTITIONS; key++)
      this.#send(TOPICS.payments, `payment-${round}-${key}`, { key: `customer-${key}` })
    const timestamp = this.#cluster.nowAt - IMPORT_AGES_MS[round % IMPORT_AGES_MS.length]!
    this.#send(TOPICS.history, `imported-${round}`, { timestamp })
    for (const kind of ['poison', 'good']) this.#send(TOPICS.tasks, `${kind}-${round}`)
    for (const kind of ['poison', 'flaky', 'good']) this.#sendJob(`${kind}-${round}`)
    this.#scheduleJob(`good-scheduled-${round}`, JOB_DELAYS_MS[round % JOB_DELAYS_MS.length]!)
    // Each key is set, changed in the next round, and deleted in the one after that.
    this.#setUser(`user-${round - 2}`, null)
    this.#setUser(`user-${round - 1}`, 'changed')
    this.#setUser(`user-${round}`, 'new')
  }

  sendToNewTopic(): void {
    this.#send(`events-${this.#rounds}`, 'event')
  }

  #send(topic: string, value: string, fields: { key?: string; timestamp?: number } = {}): void {
    const arrivedAt = this.#cluster.nowAt
    this.#call(`send to ${topic}`, async () => {
      const { partition, offset } = await this.#producer.send(topic, { ...fields, value })
      this.#ledger.records.push({ topic, partition, offset, value, arrivedAt })
    })
  }

  /** A write that fails is a violation, so the ledger need not wait for the response. */
  #sendJob(value: string): void {
    this.#ledger.jobs.push({ value, dueAt: this.#cluster.nowAt })
    this.#send(TOPICS.emails, value)
  }

  #scheduleJob(value: string, delayMs: number): void {
    this.#call('schedule', async () => {
      const { dueAt } = await this.#producer.schedule(TOPICS.emails, { value }, { delayMs })
      this.#ledger.jobs.push({ value, dueAt: Number(dueAt) })
    })
  }

  #setUser(key: string, value: string | null): void {
    const ledger = this.#ledger
    if (value === null) ledger.users.delete(key)
    else ledger.users.set(key, value)
    this.#call(`send to ${TOPICS.users}`, async () => {
      const { offset } = await this.#producer.send(TOPICS.users, { key, value })
      if (offset > ledger.lastUser.offset) ledger.lastUser = { key, offset }
    })
  }

  #call(what: string, call: () => Promise<void>): void {
    this.pending.push(what)
    const onRejected = (error: unknown): void =>
      void this.#ledger.violate('writes-work', `${what} fails: ${String(error)}`)
    this.#machine.run(
      () =>
        void call()
          .catch(onRejected)
          .finally(() => this.pending.splice(this.pending.indexOf(what), 1)),
    )
  }
}
