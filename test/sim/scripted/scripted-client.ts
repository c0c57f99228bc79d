/** A blocking client for scripted scenarios. Methods that end in `Soon` only start their request. */
import { assert } from '@millrace/base'
import { MillraceError } from '@millrace/client'
import type { ConfigAlteration } from '@millrace/client'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { History } from '../workload/history.ts'
import { SimClient, type SimClientOptions } from '../workload/sim-client.ts'

const CALL_MS = 60_000

export class ScriptedClient {
  /** Whether each value is also its record's key, as a compacted topic requires. */
  isKeyed = false
  readonly #cluster: SimCluster
  readonly #client: SimClient

  /** @param name the name of its machine */
  constructor(
    cluster: SimCluster,
    name = 'client',
    options: Pick<SimClientOptions, 'batchBytesMax' | 'rack'> = {},
  ) {
    const { world, checks, bootstrap } = cluster
    this.#cluster = cluster
    this.#client = new SimClient({
      ...options,
      machine: world.addNode(name),
      bootstrap,
      history: new History({
        facts: checks.facts,
        nowMs: () => world.nowMs,
        violate: (invariant, details) => checks.violate(invariant, details),
        isKept: () => true,
        retentionMs: () => Infinity,
      }),
    })
    this.#client.start()
    world.runFor(1)
  }

  /** @throws MillraceError */
  createTopic(
    name: string,
    partitions = 1,
    replicationFactor = 1,
    configs: Readonly<Record<string, string>> = {},
  ): void {
    this.#perform(({ admin }) => admin.createTopics([{ name, partitions, replicationFactor, configs }]))
  }

  /** @throws MillraceError */
  deleteTopic(name: string): void {
    this.#perform(({ admin }) => admin.deleteTopics([name]))
  }

  /** Ignores the outcome. */
  createTopicSoon(name: string): void {
    const { machine } = this.#client
    machine.run(() => {
      const created = this.#client.admin.createTopics([{ name, partitions: 1, replicationFactor: 1 }])
      void created.catch((error: unknown) => {
        if (!(error instanceof MillraceError)) throw error
      })
    })
  }

  /** @returns offsets. @throws MillraceError */
  produce(topic: string, values: readonly string[]): readonly number[] {
    return this.produceSoon(topic, values)()
  }

  /** @param value null: the key's tombstone. @returns the offset. @throws MillraceError */
  produceKeyed(topic: string, key: string, value: string | null): number {
    return this.#perform(async ({ producer }) => {
      const { offset } = await producer.send(topic, { key, value, partition: 0 })
      return offset
    })
  }

  /** @returns a function that waits for the offsets */
  produceSoon(topic: string, values: readonly string[]): () => readonly number[] {
    return this.#begin(async ({ producer }) => {
      const sent = await Promise.all(
        values.map((value) =>
          producer.send(topic, { key: this.isKeyed ? value : null, value, partition: 0 }),
        ),
      )
      return sent.map(({ offset }) => offset)
    })
  }

  /** @returns a function that waits until the reassignment has started and the brokers know of it */
  reassignSoon(topic: string, replicas: readonly number[]): () => void {
    return this.#begin(({ admin }) => admin.alterPartitionReassignments([{ topic, partition: 0, replicas }]))
  }

  /** Forces an unclean election, as an operator would. @throws MillraceError */
  electUncleanly(topic: string): void {
    this.#cluster.checks.image.allowUncleanElection(topic)
    this.#perform(({ admin }) => admin.electLeaders('unclean', [{ topic, partition: 0 }]))
  }

  /** @throws MillraceError */
  alterConfigs(alterations: readonly ConfigAlteration[]): void {
    this.alterConfigsSoon(alterations)()
  }

  /** @returns a function that waits until the brokers know of the change */
  alterConfigsSoon(alterations: readonly ConfigAlteration[]): () => void {
    return this.#begin(({ admin }) => admin.alterConfigs(alterations))
  }

  /** @returns values by offset */
  read(topic: string): ReadonlyMap<number, string> {
    const read = this.#perform((client) => client.readAll([{ topic, partition: 0 }]))
    return new Map([...read].map(([key, value]) => [Number(key.slice(key.indexOf('@') + 1)), value]))
  }

  /** Keeps reading. @returns an array that collects the values as they arrive */
  follow(topic: string): readonly string[] {
    const values: string[] = []
    this.#begin((client) => client.follow({ topic, partition: 0 }, (value) => values.push(value)))
    return values
  }

  deleteBefore(topic: string, before: number): void {
    this.deleteBeforeSoon(topic, before)()
  }

  /** @returns a function that waits for the deletion */
  deleteBeforeSoon(topic: string, before: number): () => void {
    return this.#begin(({ admin }) => admin.deleteRecords([{ topic, partition: 0, before }]))
  }

  /** @returns the ids of the brokers that `listBrokers` shows as demoted */
  demotedBrokers(): number[] {
    const brokers = this.#perform(({ admin }) => admin.listBrokers())
    return brokers.filter(({ demotion }) => demotion !== undefined).map(({ nodeId }) => nodeId)
  }

  beginning(topic: string): number {
    return this.#perform(async ({ admin }) => {
      const [found] = await admin.listOffsets([{ topic, partition: 0, at: 'earliest' }])
      return Number(found!.offset)
    })
  }

  end(topic: string): number {
    return this.#perform(async ({ admin }) => {
      const [found] = await admin.listOffsets([{ topic, partition: 0, at: 'latest' }])
      return Number(found!.offset)
    })
  }

  /** @returns the offset, once it is acknowledged. @throws MillraceError */
  commit(group: string, topic: string, offset: number, metadata?: string): number {
    this.#perform(({ admin }) =>
      admin.alterGroupOffsets(group, [{ topic, partition: 0, offset }], { metadata }),
    )
    return offset
  }

  /** @returns the group's only offset; −1: it has none */
  committed(group: string): number {
    return this.#perform(({ admin }) => admin.listGroupOffsets(group))[0]?.offset ?? -1
  }

  #perform<T>(task: (client: SimClient) => Promise<T>): T {
    return this.#begin(task)()
  }

  #begin<T>(task: (client: SimClient) => Promise<T>): () => T {
    const wait = this.#cluster.world.startTask(this.#client.machine, () => task(this.#client))
    return () => wait(CALL_MS)
  }
}

/** For calls that may fail during a fault. @returns null after a client error */
export function attempt<T>(call: () => T): T | null {
  try {
    return call()
  } catch (error) {
    if (!(error instanceof MillraceError)) throw error
    return null
  }
}

/** @throws AssertionError if an acknowledged record is not at its offset, or any record is read twice */
export function requireRead(client: ScriptedClient, kept: ReadonlyMap<number, string>): void {
  const read = client.read('data')
  const offsets = new Map<string, number>()
  for (const [offset, value] of read) {
    const other = offsets.get(value)
    assert(other === undefined, `${value.slice(0, 12)} is read at ${other} and at ${offset}`)
    offsets.set(value, offset)
  }
  for (const [offset, value] of kept) {
    const found = read.get(offset)?.slice(0, 12) ?? 'nothing'
    assert(
      read.get(offset) === value,
      `offset ${offset} was acknowledged as ${value.slice(0, 12)}, read is ${found}`,
    )
  }
}
