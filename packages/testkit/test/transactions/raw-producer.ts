/** A transactional producer that sends each request by hand, so that tests can repeat and reorder them. */
import type { Endpoint } from '@millrace/base'
import type { Cluster } from '@millrace/client'
import { type ApiName, errorCodesIn, errorInfo, type RequestInputOf } from '../../../protocol/src/index.ts'
import { RecordBatchBuilder } from '../../../record/src/index.ts'
import type { Simulation } from '../../src/index.ts'

const TIMEOUT_MS = 3000

export class RawProducer {
  producerId = -1
  producerEpoch = -1
  readonly transactionalId: string
  readonly #sim: Simulation
  readonly #cluster: Cluster
  readonly #sequences = new Map<string, number>()

  constructor(sim: Simulation, cluster: Cluster, transactionalId: string) {
    this.#sim = sim
    this.#cluster = cluster
    this.transactionalId = transactionalId
  }

  get identity() {
    const { transactionalId, producerId, producerEpoch } = this
    return { transactionalId, producerId, producerEpoch }
  }

  async init(transactionTimeoutMs = 60_000): Promise<this> {
    const { transactionalId } = this
    const { producerId, producerEpoch } = await this.ask('InitProducerId', {
      transactionalId,
      transactionTimeoutMs,
    })
    return Object.assign(this, { producerId, producerEpoch })
  }

  /** The broker that coordinates this transactional id, or else the group. */
  coordinator(groupId?: string): Promise<Endpoint & { nodeId: number }> {
    const body = {
      keyType: groupId === undefined ? 1 : 0,
      coordinatorKeys: [groupId ?? this.transactionalId],
    }
    return this.#retrying(async () => {
      const [found] = (await this.#cluster.requestAny('FindCoordinator', body, { timeoutMs: TIMEOUT_MS }))
        .coordinators
      if (found!.errorCode !== 0) throw new Error(errorInfo(found!.errorCode).name)
      return found!
    })
  }

  /** Asks the coordinator until it gives an answer that no client would retry. */
  ask<N extends ApiName>(api: N, body: RequestInputOf<N>, version?: number, groupId?: string) {
    return this.#retrying(async () => this.#send(await this.coordinator(groupId), api, body, version))
  }

  /** With version 5, the producer takes over the epoch of the answer. @returns the error's name */
  async end(committed: boolean, version: number): Promise<string> {
    const { errorCode, producerId, producerEpoch } = await this.ask(
      'EndTxn',
      { ...this.identity, committed },
      version,
    )
    if (errorCode === 0 && version >= 5) Object.assign(this, { producerId, producerEpoch })
    return errorInfo(errorCode).name
  }

  /** @returns the error's name */
  async produce(name: string, index: number, value: string, version: number): Promise<string> {
    const key = `${this.producerEpoch} ${name} ${index}`
    const baseSequence = this.#sequences.get(key) ?? 0
    const builder = new RecordBatchBuilder({ maxBytes: 1000 })
    builder.tryAppend(Date.now(), null, value)
    const records = Buffer.from(builder.build({ ...this.identity, baseSequence, isTransactional: true }))
    const topicData = [{ name, partitionData: [{ index, records }] }]
    const body = { transactionalId: this.transactionalId, acks: -1, timeoutMs: TIMEOUT_MS, topicData }
    const { responses } = await this.#retrying(async () =>
      this.#send(await this.leader(name, index), 'Produce', body, version),
    )
    const { errorCode } = responses[0]!.partitionResponses[0]!
    if (errorCode === 0) this.#sequences.set(key, baseSequence + 1)
    return errorInfo(errorCode).name
  }

  async leader(name: string, index: number): Promise<Endpoint & { nodeId: number }> {
    const { brokers, topics } = await this.#cluster.requestAny('Metadata', { topics: [{ name }] })
    const { leaderId } = topics[0]!.partitions.find(({ partitionIndex }) => partitionIndex === index)!
    return brokers.find(({ nodeId }) => nodeId === leaderId)!
  }

  async state(): Promise<string> {
    const { transactionStates } = await this.ask('DescribeTransactions', {
      transactionalIds: [this.transactionalId],
    })
    return transactionStates[0]!.transactionState
  }

  async #send<N extends ApiName>(
    { host, port }: Endpoint,
    api: N,
    body: RequestInputOf<N>,
    version?: number,
  ) {
    const link = await this.#cluster.link({ host, port })
    const response = await link.request(api, body, { version, timeoutMs: TIMEOUT_MS })
    const retriable = errorCodesIn(api, response as never).find((code) => errorInfo(code).retriable)
    if (retriable !== undefined) throw new Error(`${api}: ${errorInfo(retriable).name}`)
    return response
  }

  async #retrying<T>(attempt: () => Promise<T>): Promise<T> {
    for (let left = 100; ; left--) {
      try {
        return await attempt()
      } catch (error) {
        // Brokers fail in these tests, and coordinators move.
        if (left === 0) throw error
        await this.#sim.sleep(100)
      }
    }
  }
}
