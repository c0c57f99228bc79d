/** Inspects the cluster through the public API, and does what an application's error tells an operator to do. */
import { Admin, MillraceError } from '@millrace/client'
import { Consumer, type Message } from '@millrace/consumer-client'
import type { SimNode } from '@millrace/sim'
import type { Program } from './application.ts'
import type { DefaultCluster } from './default-cluster.ts'
import { DAY_MS } from './defaults-plan.ts'
import { applyUser, type Ledger, nameOf, TOPICS } from './ledger.ts'
import { BARE_GROUP, WORKER_GROUP } from './workers.ts'

/** The manual's promises. They are not read from the nodes, whose defaults are under test. */
export const RETENTION_MS = 7 * DAY_MS
const REPLICAS = 3
const IN_SYNC_REPLICAS = 2

const CALL_MS = 120_000
const DEAD_LETTER_TOPICS = [`dlq.${WORKER_GROUP}`, `dlq.${BARE_GROUP}`]

export class Operator {
  readonly #cluster: DefaultCluster
  readonly #ledger: Ledger
  readonly #machine: SimNode
  readonly #admin: Admin
  readonly #consumer: Consumer
  /** When the dead letters were last read. Any that are new have arrived since. */
  #lookedAt: number

  constructor(cluster: DefaultCluster, ledger: Ledger) {
    const { world, bootstrap } = cluster
    this.#cluster = cluster
    this.#ledger = ledger
    this.#lookedAt = cluster.nowAt
    this.#machine = cluster.addMachine('operator')
    this.#machine.start(() => {})
    this.#admin = world.perform(this.#machine, (env) => new Admin({ env, bootstrap }), 1)
    this.#consumer = world.perform(this.#machine, (env) => new Consumer({ env, bootstrap }), 1)
  }

  setQueuePaused(isPaused: boolean): void {
    this.#perform(() => {
      const jobs = this.#consumer.jobs(TOPICS.emails, { group: WORKER_GROUP })
      return isPaused ? jobs.pause() : jobs.resume()
    })
  }

  /** Adds the new dead letters to the ledger. From then on, they must stay like any other record. */
  collectDeadLetters(): void {
    const arrivedAt = this.#lookedAt
    this.#lookedAt = this.#cluster.nowAt
    const known = new Set(this.#ledger.recordsOf(...DEAD_LETTER_TOPICS).map(nameOf))
    for (const { topic, partition, offset, value } of this.#read(DEAD_LETTER_TOPICS)) {
      const record = { topic, partition, offset, value: String(value), arrivedAt }
      if (!known.has(nameOf(record))) this.#ledger.records.push(record)
    }
  }

  verifyRecords(): void {
    const ledger = this.#ledger
    const stored = this.#readLedgerTopics()
    const { nowAt } = this.#cluster
    for (const record of ledger.records) {
      if (nowAt - record.arrivedAt >= RETENTION_MS || stored.has(nameOf(record))) continue
      const invariant = record.topic === TOPICS.history ? 'import-stays' : 'record-stays'
      const minutes = Math.round((nowAt - record.arrivedAt) / 60_000)
      ledger.violate(invariant, `${nameOf(record)} is gone ${minutes} minutes after it was written`)
    }
    const users = new Map<string, string>()
    for (const message of this.#read([TOPICS.users])) applyUser(users, message)
    ledger.compareUsers('record-stays', 'the compacted topic', users)
  }

  /** @returns null if the group has no offsets */
  findOffsets(group: string): string | null {
    return this.#perform(() => this.#admin.listGroupOffsets(group)).length > 0 ? `${group} has offsets` : null
  }

  /** @returns a record that is still stored, apart from dead letters and the compacted topic; null if there is none */
  findStoredRecord(): string | null {
    const stored = this.#readLedgerTopics()
    const records = this.#ledger.records.filter(({ topic }) => !DEAD_LETTER_TOPICS.includes(topic))
    return records.map(nameOf).find((name) => stored.has(name)) ?? null
  }

  /** @returns a description of a topic that is less safe than the cluster allows, whoever has created it; null if there is none */
  findUnsafeTopic(): string | null {
    const wanted = Math.min(REPLICAS, this.#cluster.brokers.length)
    return this.#perform(async () => {
      const names = (await this.#admin.listTopics()).map(({ name }) => name)
      for (const { name, partitions } of await this.#admin.describeTopics(names)) {
        const fewest = Math.min(...partitions.map(({ replicas }) => replicas.length))
        if (fewest < wanted) return `${name} has ${fewest} of ${wanted} replicas`
      }
      if (wanted < REPLICAS) return null
      const described = await this.#admin.describeConfigs(names.map((name) => ({ type: 'topic', name })))
      for (const { name, configs } of described) {
        const { value } = configs.find((config) => config.name === 'min.insync.replicas')!
        if (Number(value) < IN_SYNC_REPLICAS) return `${name} has min.insync.replicas=${value}`
      }
      return null
    })
  }

  /**
   * Does what the command in a group's error does, for the topic and the partition that it names.
   * @throws Violation if the error names no such command, or if the group has lost no record
   */
  applyRemedy(program: Program, error: Error): void {
    const { name: group } = program
    const command =
      new RegExp(`millrace group reset-offsets ${group} [^\`\n]*`).exec(error.message)?.[0] ?? ''
    if (program.onReset === undefined || !command.includes('--to earliest'))
      throw this.#ledger.violate('error-names-remedy', `${group} has failed with ${String(error)}`)
    const [, onlyTopic] = /--topic ([\w-]+)/.exec(command) ?? []
    const [, onlyPartitions] = /--(?:partition |topic [\w-]+:)(\d+(?:,\d+)*)/.exec(command) ?? []
    this.#perform(async () => {
      const committed = (await this.#admin.listGroupOffsets(group)).filter(
        ({ topic, partition }) =>
          topic === (onlyTopic ?? topic) && (onlyPartitions?.split(',').includes(String(partition)) ?? true),
      )
      const starts = await this.#admin.listOffsets(
        committed.map(({ topic, partition }) => ({ topic, partition, at: 'earliest' })),
      )
      const mayMissTombstones = this.#ledger.haveTombstonesExpired && onlyTopic === TOPICS.users
      if (!mayMissTombstones && starts.every(({ offset }, i) => offset <= committed[i]!.offset))
        throw this.#ledger.violate(
          'keeps-running',
          `${group} has missed no record, but failed with ${String(error)}`,
        )
      await this.#admin.alterGroupOffsets(group, starts)
      for (const start of starts) program.onReset!(start)
    })
  }

  #readLedgerTopics(): Set<string> {
    const messages = this.#read([...new Set(this.#ledger.records.map(({ topic }) => topic))])
    return new Set(
      messages.map(({ topic, partition, offset, value }) =>
        nameOf({ topic, partition, offset, value: String(value) }),
      ),
    )
  }

  /** A topic that does not exist counts as empty. */
  #read(topics: readonly string[]): Message[] {
    return this.#perform(async () => {
      const names = (await this.#admin.listTopics())
        .map(({ name }) => name)
        .filter((name) => topics.includes(name))
      if (names.length === 0) return []
      return await Array.fromAsync(this.#consumer.read(names, { from: 'earliest', until: 'end' }))
    })
  }

  #perform<T>(task: () => Promise<T>): T {
    try {
      return this.#cluster.world.perform(this.#machine, task, CALL_MS)
    } catch (error) {
      // The operator calls only a healthy cluster, so a client's error is the cluster's fault.
      throw error instanceof MillraceError ? this.#ledger.violate('cluster-heals', String(error)) : error
    }
  }
}
