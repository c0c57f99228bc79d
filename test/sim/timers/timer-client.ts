/** A Kafka connection that retries nothing, so that a response which only a move explains fails the scenario. */
import { assert, type Env, type Uuid } from '@millrace/base'
import {
  type ApiName,
  ErrorCode,
  errorCodesIn,
  type RequestInputOf,
  type ResponseOf,
} from '@millrace/protocol'
import { type ClientConnection, connect } from '../../../packages/net/src/index.ts'
import { type BatchOptions, batchOf } from '../../../packages/partition/test/support/batches.ts'
import { PORTS } from '../cluster/node-plan.ts'

const TIMEOUT_MS = 30_000
/** The APIs whose newest version needs topic ids, or is not for clients. */
const VERSIONS: Partial<Record<ApiName, number>> = {
  Produce: 9,
  Fetch: 12,
  OffsetCommit: 8,
  OffsetFetch: 7,
  AddPartitionsToTxn: 3,
  JoinGroup: 3,
  SyncGroup: 3,
}

/** What one run of a timer uses. No other run uses the same partition or key. */
export interface TimerTarget {
  readonly topic: string
  readonly topicId: Uuid
  readonly partition: number
  /** A group id or a transactional id. */
  readonly key: string
}

export class TimerClient {
  readonly env: Env
  readonly target: TimerTarget
  readonly #host: string
  #connection: ClientConnection | null = null

  constructor(env: Env, host: string, target: TimerTarget) {
    this.env = env
    this.target = target
    this.#host = host
  }

  /** @param allowed the error codes that the response may have. @throws AssertionError at any other */
  async ask<N extends ApiName>(
    api: N,
    request: RequestInputOf<N>,
    ...allowed: number[]
  ): Promise<ResponseOf<N>> {
    this.#connection ??= await this.#connect()
    const version = VERSIONS[api]
    const response = await this.#connection.request(api, request, {
      timeoutMs: TIMEOUT_MS,
      ...(version && { version }),
    })
    const errors = errorCodesIn(api, response).filter(
      (code) => code !== ErrorCode.NONE && !allowed.includes(code),
    )
    assert(errors.length === 0, `${api} for ${this.target.key} got the error ${errors[0]}`)
    return response
  }

  async produce(value: string, options: BatchOptions = {}): Promise<void> {
    await this.produceBatch(batchOf([value], { timestamp: Math.floor(this.env.clock.wallMs()), ...options }))
  }

  async produceBatch(records: Uint8Array, ...allowed: number[]): Promise<number> {
    const { topic: name, partition: index } = this.target
    const topicData = [{ name, partitionData: [{ index, records }] }]
    const request = { acks: 1, timeoutMs: TIMEOUT_MS, transactionalId: null, topicData }
    return (await this.ask('Produce', request, ...allowed)).responses[0]!.partitionResponses[0]!.errorCode
  }

  async listOffset(timestamp: -1 | -2): Promise<number> {
    const { topic: name, partition: partitionIndex } = this.target
    const topics = [{ name, partitions: [{ partitionIndex, timestamp }] }]
    return (await this.ask('ListOffsets', { replicaId: -1, topics })).topics[0]!.partitions[0]!.offset
  }

  /** The next request opens another connection. */
  disconnect(): void {
    this.#connection?.close()
    this.#connection = null
  }

  #connect(): Promise<ClientConnection> {
    const { env } = this
    const endpoint = { host: this.#host, port: PORTS.broker }
    return connect({ env, endpoint, wire: 'kafka', clientId: 'timers', connectTimeoutMs: TIMEOUT_MS })
  }
}
