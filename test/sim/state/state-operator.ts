/** What an operator does with the application's topics: creates, compacts, resets and reads them. */
import { type Env, storeOfTopic, changelogTopicOf } from '@millrace/base'
import { Admin, MillraceError } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { quietLog } from '../rude/rude-member.ts'
import { sleep } from '../rude/stage.ts'
import { EAGER_COMPACTION } from '../transactions/topics.ts'
import { STORE_NAMES } from './keyed-logic.ts'
import { type Input, SENTINEL } from './state-input.ts'
import { GROUP, NARROW, type Outputs } from './state-member.ts'
import type { StatePlan } from './state-plan.ts'
import type { Evidence } from './state-verdict.ts'
import type { StoredInput } from './timed-input.ts'

interface Row {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  readonly key: string
  /** Undefined for a tombstone. */
  readonly value: unknown
}

const REPARTITION_TOPIC = changelogTopicOf(GROUP, '_by')
const LATE_TOPIC = changelogTopicOf(GROUP, '_late')
const AGAIN_MS = 500
const TRIES_MAX = 120

export class StateOperator {
  readonly admin: Admin
  readonly #plan: StatePlan
  readonly #env: Env
  readonly #consumer: Consumer
  readonly #compacted = new Set<string>()

  constructor(plan: StatePlan, env: Env, bootstrap: string) {
    const client = { bootstrap, env, log: quietLog(() => {}) }
    this.admin = new Admin(client)
    this.#plan = plan
    this.#env = env
    this.#consumer = new Consumer(client)
  }

  async close(): Promise<void> {
    await this.#consumer.close()
    await this.admin.close()
  }

  async createInputs(): Promise<void> {
    await this.#create(this.#plan.inputs, this.#plan.partitions)
    await this.#create([NARROW.name], 1, { 'max.message.bytes': String(NARROW.bytesMax) })
  }

  async createOutputs({ results, late, dead }: Outputs): Promise<void> {
    await this.#create([results], 2)
    await this.#create([late, dead], 1)
  }

  /** Makes the brokers compact the stores' topics that exist by now all the time. */
  async compact(): Promise<void> {
    try {
      for (const name of await this.#ownTopics()) {
        if (this.#compacted.has(name) || name === REPARTITION_TOPIC || name === LATE_TOPIC) continue
        await this.admin.alterConfigs([{ type: 'topic', name, set: EAGER_COMPACTION }])
        this.#compacted.add(name)
      }
    } catch (error) {
      // A fault is in the way. The next call goes on.
      if (!(error instanceof MillraceError)) throw error
    }
  }

  /** Deletes the stores and the offsets, once the sessions and transactions of killed members have ended. */
  async reset(): Promise<void> {
    const { inputs, partitions } = this.#plan
    const places = inputs.flatMap((topic) =>
      Array.from({ length: partitions }, (_, partition) => ({ topic, partition })),
    )
    await this.#persist(async () => {
      const open = await this.admin.listTransactions({ states: ['Ongoing', 'PrepareCommit'] })
      const pending = await this.admin.findPendingOffsets(GROUP, places)
      if (pending.length > 0 || open.some(({ transactionalId }) => transactionalId.startsWith(GROUP)))
        throw new MillraceError('TIMEOUT', 'a transaction is still open')
      if ((await this.admin.listGroups()).length > 0) await this.admin.deleteGroups([GROUP])
    })
    await this.#persist(async () => {
      const names = await this.#ownTopics()
      if (names.length > 0) await this.admin.deleteTopics(names)
    })
    this.#compacted.clear()
  }

  async readInput(): Promise<StoredInput[]> {
    const rows = await this.#read(this.#plan.inputs)
    return rows.map(({ value, ...place }) => ({ ...(value as Input), ...place }))
  }

  async readOutput({ results, late, dead }: Outputs): Promise<Omit<Evidence, 'input'>> {
    const { app, hasOnLate, onFailure } = this.#plan
    const existing = await this.#persist(() => this.#ownTopics())
    const stores = app.kind === 'keyed' ? STORE_NAMES : []
    const storeTopics = existing.filter(
      (name) => name === LATE_TOPIC || stores.some((store) => changelogTopicOf(GROUP, store) === name),
    )
    const rows = Map.groupBy(await this.#read([results, late, dead, ...storeTopics]), ({ topic }) => topic)
    const idsIn = (topic: string): number[] => (rows.get(topic) ?? []).map(({ value }) => (value as Input).id)
    return {
      results: (rows.get(results) ?? []).map(({ key, value }) => ({ key, value })),
      lateIds: idsIn(hasOnLate ? late : LATE_TOPIC),
      deadIds: onFailure === 'dead-letter' ? idsIn(dead) : null,
      stores: new Map(
        stores.map((name) => [
          name,
          new Map(rows.get(changelogTopicOf(GROUP, name))?.map(({ key, value }) => [key, value])),
        ]),
      ),
    }
  }

  #read(topics: readonly string[]): Promise<Row[]> {
    return this.#persist(async () => {
      const rows: Row[] = []
      await using reader = this.#consumer.read(topics, { from: 'earliest', until: 'end' })
      for await (const batch of reader.batches())
        for (const { topic, partition, offset, key, value } of batch)
          if (String(key) !== SENTINEL)
            rows.push({
              topic,
              partition,
              offset,
              key: String(key),
              value: value === null ? undefined : JSON.parse(String(value)),
            })
      return rows
    })
  }

  async #ownTopics(): Promise<string[]> {
    const names = (await this.admin.listTopics()).map(({ name }) => name)
    return names.filter((name) => storeOfTopic(GROUP, name) !== null)
  }

  async #create(names: readonly string[], partitions: number, configs = {}): Promise<void> {
    const replicationFactor = this.#plan.brokers
    const own = { ...configs, 'min.insync.replicas': String(Math.min(2, replicationFactor)) }
    const topics = names.map((name) => ({ name, partitions, replicationFactor, configs: own }))
    await this.#persist(() => this.admin.createTopics(topics, { ifNotExists: true }))
  }

  /** Repeats the call while the cluster recovers from its last fault. */
  async #persist<Result>(call: () => Promise<Result>): Promise<Result> {
    for (let tries = 1; ; tries++) {
      try {
        return await call()
      } catch (error) {
        if (!(error instanceof MillraceError) || tries === TRIES_MAX) throw error
      }
      await sleep(this.#env, AGAIN_MS)
    }
  }
}
