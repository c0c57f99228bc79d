/** One cluster of a run of `--restores`, with a writer, and what was acknowledged to that writer. */
import type { Env } from '@millrace/base'
import { Admin, Cluster } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import type { RequestInputOf, ResponseOf } from '@millrace/protocol'
import type { LoadedConfig } from '@millrace/server'
import type { SimNode, World } from '@millrace/sim'
import { IMPATIENT, pause, unlessFailed } from '../../rig/transactions/transactor.ts'
import { setTrueTime } from '../cluster/cluster-target.ts'
import { PORTS } from '../cluster/node-plan.ts'
import { type LoadedPlans, SimCluster } from '../cluster/sim-cluster.ts'
import type { Location } from './location.ts'

/** The acknowledged values of a topic's only partition, by offset. */
export type Records = Map<number, string>

const CALL_MS = 120_000
const READ_MS = 60_000
const WRITE_PAUSE_MS_MAX = 500
const RETRY_MS = 300

export class Deployment {
  readonly name: string
  readonly cluster: SimCluster
  /** The topics that must be readable. */
  readonly topics = new Map<string, Records>()
  /** Also has the deleted topics, and the records that were deleted. */
  readonly history = new Map<string, Records>()
  readonly storeIds = new Set<string>()
  location: Location
  isLost = false
  readonly #world: World
  readonly #plans: ReadonlyMap<string, LoadedPlans>
  readonly #loaded: LoadedConfig[][]
  readonly #operator: SimNode
  readonly #writer: SimNode

  /** @param plans its configuration for each URL */
  constructor(world: World, name: string, plans: ReadonlyMap<string, LoadedPlans>, location: Location) {
    const first = plans.get(location.url)!
    this.name = name
    this.location = location
    this.#world = world
    this.#plans = plans
    this.#loaded = first.loaded.map((configs) => [...configs])
    this.cluster = new SimCluster(world, { ...first, loaded: this.#loaded })
    this.#operator = world.addNode(`operator-${name}`)
    this.#writer = world.addNode(`writer-${name}`)
    for (const machine of [this.#operator, this.#writer, ...this.cluster.nodes.map((node) => node.machine)])
      setTrueTime(world, machine)
    this.#operator.start(() => {})
    world.scheduler.afterStep.push(() => {
      const storeId = this.cluster.checks.image.latest?.remoteStore?.storeId
      if (storeId !== undefined) this.storeIds.add(storeId)
    })
    this.cluster.start()
    this.#awaitServing()
  }

  perform<T>(task: (env: Env) => Promise<T>): T {
    return this.#world.perform(this.#operator, task, CALL_MS)
  }

  /** @returns null without a response */
  ask(request: RequestInputOf<'Backup'>): ResponseOf<'Backup'> | null {
    const endpoint = { host: this.cluster.brokers[0]!.plan.name, port: PORTS.broker }
    return this.perform(async (env) => {
      const client = new Cluster(this.#clientOptions(env))
      const response = await unlessFailed(client.request(endpoint, 'Backup', request, { timeoutMs: READ_MS }))
      client.close()
      return response
    })
  }

  /** Repeats the change until `isDone`. */
  change(act: (admin: Admin) => Promise<unknown>, isDone: () => boolean = () => false): void {
    this.perform(async (env) => {
      await using admin = new Admin({ ...IMPATIENT, env, bootstrap: this.cluster.bootstrap })
      while (!isDone() && (await unlessFailed(act(admin))) === null) await pause(env, RETRY_MS)
    })
  }

  hasTopic(name: string): boolean {
    return this.cluster.checks.image.latest?.topics.byName(name) !== undefined
  }

  adopt(topic: string, records: Records): void {
    this.topics.set(topic, records)
    this.history.set(topic, new Map(records))
  }

  startWriting(): void {
    this.#writer.start(async (env) => {
      const producer = new Producer({ ...this.#clientOptions(env), deliveryTimeoutMs: 4000 })
      const busy = new Set<string>()
      for (let count = 0; ; await pause(env, env.rng.below(WRITE_PAUSE_MS_MAX))) {
        for (const [topic, records] of this.topics) {
          if (busy.has(topic) || env.rng.below(2) === 0) continue
          const value = `${this.name}${count++}`.padEnd(env.rng.below(400), '.')
          busy.add(topic)
          void unlessFailed(producer.send(topic, { value })).then((sent) => {
            busy.delete(topic)
            if (sent === null) return
            records.set(sent.offset, value)
            this.history.get(topic)!.set(sent.offset, value)
          })
        }
      }
    })
  }

  stopWriting(): void {
    this.#writer.kill()
  }

  stop(): void {
    for (const node of this.cluster.nodes) node.kill()
  }

  start(location = this.location): void {
    this.location = location
    for (const [index, configs] of this.#plans.get(location.url)!.loaded.entries())
      this.#loaded[index]!.splice(0, Infinity, ...configs)
    for (const node of this.cluster.nodes) node.start()
    this.#awaitServing()
  }

  /** @returns the first acknowledged record that a consumer doesn't get, or null */
  findLoss(): string | null {
    for (const [topic, records] of this.topics) {
      const read = this.#readAll(topic)
      for (const [offset, value] of records)
        if (read.get(offset) !== value)
          return `${topic} has ${read.get(offset)?.slice(0, 8) ?? 'nothing'} at offset ${offset} instead of ${value.slice(0, 8)}`
    }
    return null
  }

  #readAll(topic: string): Records {
    return this.perform(async (env) => {
      const read: Records = new Map()
      const consumer = new Consumer({ ...this.#clientOptions(env), apiTimeoutMs: READ_MS })
      const reading = async (): Promise<void> => {
        for await (const { offset, value } of consumer.read(topic, { from: 'earliest', until: 'end' }))
          read.set(offset, String(value))
      }
      await Promise.race([unlessFailed(reading()), pause(env, READ_MS)])
      await unlessFailed(consumer.close())
      return read
    })
  }

  #awaitServing(): void {
    const isServing = (): boolean => this.cluster.nodes.every(({ running }) => running !== null)
    this.#world.runUntil(isServing, CALL_MS, `the start of ${this.name}`)
  }

  #clientOptions(env: Env) {
    return { ...IMPATIENT, env, bootstrap: this.cluster.bootstrap, allowAutoTopicCreation: false }
  }
}
