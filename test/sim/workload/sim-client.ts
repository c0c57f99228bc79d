/**
 * A process with the real clients, on its own machine. It lives as long as the run. Each operation starts in its own
 * event, so the operations of one client overlap.
 */
import { Admin, type ClientOptions, MillraceError } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer, type ProducerOptions } from '@millrace/producer-client'
import type { Env } from '@millrace/base'
import type { SimNode } from '@millrace/sim'
import { isOfFaults, loginOf } from '../security/accounts.ts'
import type { History, Stored } from './history.ts'
import {
  FLUSH_KEYS,
  leastInSync,
  type MemberOperation,
  MINIMUM_KEY,
  type Operation,
  type Outcome,
  RETENTION_KEY,
} from './operation.ts'

export interface SimClientOptions {
  readonly machine: SimNode
  readonly bootstrap: string
  /** Logs in as the user with the name of its machine. */
  readonly hasLogin?: boolean
  readonly history: History
  readonly rack?: string | undefined
  /** The producer's batch size, if not its default. A small one puts several batches of a partition in flight. */
  readonly batchBytesMax?: number | undefined
}

const API_TIMEOUT_MS = 30_000
const REQUEST_TIMEOUT_MS = 10_000
const CONNECT_TIMEOUT_MS = 5000
const VOTER_TIMEOUT_MS = 20_000

export type ClientOperation = Exclude<Operation, MemberOperation>

interface Clients {
  readonly env: Env
  readonly admin: Admin
  readonly producer: Producer
  readonly consumer: Consumer
}

export class SimClient {
  readonly machine: SimNode
  readonly #options: SimClientOptions
  #clients: Clients | null = null

  constructor(options: SimClientOptions) {
    this.machine = options.machine
    this.#options = options
  }

  start(): void {
    this.machine.start((env) => {
      const options = this.#clientOptions(env)
      this.#clients = {
        env,
        admin: new Admin(options),
        producer: new Producer({
          ...options,
          deliveryTimeoutMs: API_TIMEOUT_MS,
          maxBlockMs: API_TIMEOUT_MS,
          ...batchLimits(this.#options.batchBytesMax),
        }),
        consumer: new Consumer({ ...options, offsetReset: 'earliest', rack: this.#options.rack }),
      }
    })
  }

  /** Has no effect before the process runs. */
  perform(operation: ClientOperation): void {
    const { history } = this.#options
    history.invoke(operation)
    this.machine.run(() => {
      this.#act(operation).then(
        (topicId) => history.resolve(operation, 'ok', topicId),
        (error: unknown) => history.resolve(operation, outcomeOf(error), null),
      )
    })
  }

  /** All records of these partitions, by `topic-partition@offset`. */
  async readAll(partitions: readonly Omit<Stored, 'offset' | 'value'>[]): Promise<Map<string, string>> {
    const read = new Map<string, string>()
    const assignments = partitions.map(({ topic, partition }) => ({
      topic,
      partition,
      from: 'earliest' as const,
      until: 'end' as const,
    }))
    if (assignments.length === 0) return read
    for await (const { topic, partition, offset, value } of this.#live.consumer.assign(assignments)) {
      read.set(`${topic}-${partition}@${offset}`, value?.toString('utf8') ?? '')
    }
    return read
  }

  /** Reads the partition from its beginning, and never ends. */
  async follow(partition: Omit<Stored, 'offset' | 'value'>, onValue: (value: string) => void): Promise<void> {
    for await (const { value } of this.#live.consumer.assign([{ ...partition, from: 'earliest' }])) {
      onValue(value?.toString('utf8') ?? '')
    }
  }

  get admin(): Admin {
    return this.#live.admin
  }

  get producer(): Producer {
    return this.#live.producer
  }

  get #live(): Clients {
    if (this.#clients === null) throw new Error(`${this.machine.name} does not run`)
    return this.#clients
  }

  /** @returns the id of a topic that was created */
  async #act(operation: ClientOperation): Promise<string | null> {
    const { admin } = this.#live
    switch (operation.kind) {
      case 'create': {
        const { topic: name, partitions, replicas: replicationFactor = 1 } = operation
        const configs = { ...operation.configs, [MINIMUM_KEY]: String(leastInSync(replicationFactor)) }
        const [created] = await admin.createTopics([{ name, partitions, replicationFactor, configs }])
        return created!.topicId
      }
      case 'delete':
        await admin.deleteTopics([operation.topic])
        return null
      case 'grow':
        await admin.createPartitions([{ name: operation.topic, totalPartitions: operation.partitions }], {
          force: true,
        })
        return null
      case 'alter': {
        const set = { [RETENTION_KEY]: operation.value }
        await admin.alterConfigs([{ type: 'topic', name: operation.topic, set }])
        return null
      }
      case 'minimum': {
        const set = { [MINIMUM_KEY]: String(operation.replicas) }
        await admin.alterConfigs([{ type: 'topic', name: operation.topic, set }])
        return null
      }
      case 'flush-policy': {
        const { of: type, name, value } = operation
        const key = FLUSH_KEYS[type]
        const change = value === null ? { remove: [key] } : { set: { [key]: value } }
        await admin.alterConfigs([{ type, name, ...change }])
        return null
      }
      case 'throttle': {
        const { topic, side, bytesPerSecond } = operation
        const replicas = `${side}.replication.throttled.replicas`
        const rate = `${side}.replication.throttled.rate`
        const isRemoved = bytesPerSecond === null
        await admin.alterConfigs([
          {
            type: 'topic',
            name: topic,
            ...(isRemoved ? { remove: [replicas] } : { set: { [replicas]: '*' } }),
          },
          ...(isRemoved
            ? []
            : [{ type: 'broker', name: '', set: { [rate]: String(bytesPerSecond) } } as const]),
        ])
        return null
      }
      case 'delete-records':
        await this.#deleteRecords(operation)
        return null
      case 'fill':
        await this.#fill(operation)
        return null
      case 'list':
        await admin.listTopics()
        return null
      case 'reassign':
        await this.#reassign(operation)
        return null
      case 'produce':
        await this.#produce(operation)
        return null
      case 'read':
        await this.#read(operation.topic)
        return null
      default:
        await this.#changeVoter(operation)
        return null
    }
  }

  async #produce({ topic, partition, values }: Extract<Operation, { kind: 'produce' }>): Promise<void> {
    const { history } = this.#options
    await Promise.all(
      values.map(async (value) => {
        history.of({ topic, partition }).send(value)
        const { offset } = await this.#live.producer.send(topic, { value, partition })
        history.acknowledge({ topic, partition, offset, value })
      }),
    )
  }

  async #fill({ topic, values }: Extract<Operation, { kind: 'fill' }>): Promise<void> {
    const { history } = this.#options
    await Promise.all(
      values.map(async (value) => {
        await this.#live.producer.send(topic, { value, partition: 0 })
        history.fill(topic, value)
      }),
    )
  }

  async #deleteRecords(operation: Extract<Operation, { kind: 'delete-records' }>): Promise<void> {
    const { history } = this.#options
    const { admin } = this.#live
    const { topic, partition, keep } = operation
    const [end] = await admin.listOffsets([{ topic, partition, at: 'latest' }])
    const before = Math.max(0, Number(end!.offset) - keep)
    history.of(operation).requestDeletion(before, keep === 0)
    await admin.deleteRecords([{ topic, partition, before }])
    history.of(operation).acknowledgeDeletion(before)
  }

  /** Has a timeout, because a partition that may lose data may never reach its former end offset again. */
  async #read(topic: string): Promise<void> {
    const { history } = this.#options
    const { consumer, env } = this.#live
    const abort = new AbortController()
    env.timers.after(API_TIMEOUT_MS, () => {
      abort.abort(new MillraceError('TIMEOUT', 'the end was not reached', true))
    })
    const { signal } = abort
    const reader = consumer.read(topic, { from: 'earliest', until: 'end', signal })
    for await (const { partition, offset, value } of reader) {
      history.of({ topic, partition }).read([offset, value?.toString('utf8') ?? ''])
    }
  }

  async #reassign(operation: Extract<Operation, { kind: 'reassign' }>): Promise<void> {
    const { admin, env } = this.#live
    const { topic, partition, replicas, backMs } = operation
    const [found] = await admin.describeTopics([topic])
    const before = found?.partitions[partition]?.replicas
    await admin.alterPartitionReassignments([{ topic, partition, replicas }])
    if (backMs === null || before?.length !== replicas.length) return
    await new Promise<void>((resolve) => void env.timers.after(backMs, resolve))
    await admin.alterPartitionReassignments([{ topic, partition, replicas: before }])
  }

  async #changeVoter({ kind, node }: ClientOperation & { readonly node: number }): Promise<void> {
    const { admin } = this.#live
    const { voters, observers } = await admin.describeQuorum()
    const known = (kind === 'add-voter' ? observers : voters).find(({ id }) => id === node)
    if (known === undefined) throw new MillraceError('SIMULATED', `${node} can't be changed now`)
    if (kind === 'add-voter') await admin.addVoter(known, { timeoutMs: VOTER_TIMEOUT_MS })
    else await admin.removeVoter(known, { timeoutMs: VOTER_TIMEOUT_MS })
  }

  #clientOptions(env: Env): ClientOptions {
    return {
      bootstrap: this.#options.bootstrap,
      clientId: this.machine.name,
      ...(this.#options.hasLogin && { sasl: loginOf(this.machine.name) }),
      env,
      apiTimeoutMs: API_TIMEOUT_MS,
      requestTimeoutMs: REQUEST_TIMEOUT_MS,
      connectTimeoutMs: CONNECT_TIMEOUT_MS,
    }
  }
}

function batchLimits(
  batchBytesMax: number | undefined,
): Pick<ProducerOptions, 'batchBytes' | 'batchBytesMax'> {
  return batchBytesMax === undefined ? {} : { batchBytes: batchBytesMax, batchBytesMax }
}

/** An error that leaves the outcome unknown is `info`. An error that faults can't explain is a bug. */
function outcomeOf(error: unknown): Outcome {
  if (!isOfFaults(error)) throw error
  return error.retriable || error.code === 'TIMEOUT' || error.code === 'CONNECTION' ? 'info' : 'fail'
}
