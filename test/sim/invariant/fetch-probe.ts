/**
 * One writer and several readers of bare fetches, with and without sessions, on a healthy cluster.
 *
 * - `[fetch-wakes]`: a waiting fetch gets a new record long before its deadline.
 * - `[current-end]`: a fetch that is sent after an acknowledgement reports no older end offset.
 * - `[same-records]`: a fetch returns what was written.
 */
import { type Env, NO_OFFSET, offset, type Rng } from '@millrace/base'
import { Admin } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import { ErrorCode, type ResponseOf } from '@millrace/protocol'
import {
  type ClientConnection,
  connect,
  ConnectionError,
  type WireName,
} from '../../../packages/net/src/index.ts'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import { PORTS } from '../cluster/node-plan.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { sleep } from '../rude/stage.ts'
import { decodeBatches } from '../tiering/batch-list.ts'

export interface FetchProbeOptions {
  /** The first one leads all partitions. */
  readonly replicas: readonly ClusterNode[]
  /** @param records how many have been written */
  readonly isDone: (records: number) => boolean
  /** Runs before each record is written, when every reader has all earlier ones. */
  readonly beforeWrite?: (rng: Rng) => void
}

interface ReaderKind {
  readonly wire: WireName
  readonly hasSession: boolean
  readonly isolationLevel: 0 | 1
}

const TOPIC = 'probed'
const PARTITIONS = 7
const READERS: readonly ReaderKind[] = [
  { wire: 'kafka', hasSession: false, isolationLevel: 0 },
  { wire: 'kafka', hasSession: true, isolationLevel: 1 },
  { wire: 'native', hasSession: true, isolationLevel: 0 },
]
/** The last version that names topics. */
const FETCH_VERSION = 12
const LONG_POLL_MS = 120_000
/** Allows for a shard's restart, and for the stalls of a simulated disk. */
const WAKE_MS = 25_000
const RETRY_MS = 100

/** @throws Violation */
export function probeFetches(
  cluster: SimCluster,
  { replicas, isDone, beforeWrite }: FetchProbeOptions,
): void {
  const { world, bootstrap } = cluster
  const rng = world.rng('fetch-probe')
  const machine = world.addNode('fetch-probe')
  machine.start(() => {})
  const log = new AcknowledgedLog()
  const assignments = Array.from({ length: PARTITIONS }, () => replicas.map(({ id }) => id))
  const producer = world.perform(
    machine,
    async (env) => {
      await new Admin({ bootstrap, env }).createTopics([{ name: TOPIC, assignments }], { ifNotExists: true })
      return new Producer({ bootstrap, env })
    },
    LONG_POLL_MS,
  )
  const readers = READERS.map((kind) => new Reader(cluster, machine.env, replicas[0]!, kind, log))
  for (const reader of readers) machine.run(() => void reader.run())
  for (let count = 0; !isDone(count); count++) {
    world.runFor(rng.below(8))
    beforeWrite?.(rng)
    const partition = rng.below(PARTITIONS)
    const value = valueAt(partition, log.ends[partition]!)
    const write = async (): Promise<void> => {
      await producer.send(TOPIC, { partition, value })
      log.onAcknowledged(partition)
    }
    world.perform(machine, write, LONG_POLL_MS)
    const hasAll = (): boolean => readers.every(({ isAtEnd }) => isAtEnd)
    world.runUntil(hasAll, WAKE_MS, `[fetch-wakes] that all readers have ${value}`)
  }
  machine.kill()
}

function valueAt(partition: number, at: number): string {
  return `record ${at} of partition ${partition}`
}

class AcknowledgedLog {
  readonly ends = Array.from({ length: PARTITIONS }, () => 0)
  #next = Promise.withResolvers<void>()

  get nextAcknowledgement(): Promise<void> {
    return this.#next.promise
  }

  onAcknowledged(partition: number): void {
    this.ends[partition]! += 1
    this.#next.resolve()
    this.#next = Promise.withResolvers()
  }
}

class Reader {
  readonly #cluster: SimCluster
  readonly #env: Env
  readonly #leader: ClusterNode
  readonly #kind: ReaderKind
  readonly #log: AcknowledgedLog
  readonly #positions = Array.from({ length: PARTITIONS }, () => 0)
  /** The last end offset that the broker has reported; null if it has reported none. A session omits what has not changed. */
  readonly #reportedEnds: (number | null)[] = this.#positions.map(() => null)
  /** Null until the broker has opened one. */
  #session: { readonly id: number; readonly epoch: number; readonly positions: number[] } | null = null

  constructor(cluster: SimCluster, env: Env, leader: ClusterNode, kind: ReaderKind, log: AcknowledgedLog) {
    this.#cluster = cluster
    this.#env = env
    this.#leader = leader
    this.#kind = kind
    this.#log = log
  }

  get isAtEnd(): boolean {
    return this.#log.ends.every((end, partition) => this.#positions[partition]! >= end)
  }

  async run(): Promise<never> {
    const env = this.#env
    const endpoint = { host: this.#leader.plan.name, port: PORTS.broker }
    for (;;) {
      try {
        const { wire } = this.#kind
        await this.#read(await connect({ env, endpoint, wire, clientId: 'probe', connectTimeoutMs: WAKE_MS }))
      } catch (error) {
        // The connection's shard has died.
        if (!(error instanceof ConnectionError)) throw error
        this.#session = null
        await sleep(env, RETRY_MS)
      }
    }
  }

  /** Fetches race with the writes: they wait for a record, or follow an acknowledgement at once. */
  async #read(connection: ClientConnection): Promise<never> {
    const { rng } = this.#env
    for (;;) {
      const pauses = rng.below(2) === 0
      if (pauses) await sleep(this.#env, rng.below(60) / 10)
      else if (this.isAtEnd && rng.below(2) === 0) await this.#log.nextAcknowledgement
      const isOk = await this.#fetch(connection, rng.below(2) === 0 ? LONG_POLL_MS : 0)
      if (!isOk) await sleep(this.#env, RETRY_MS)
    }
  }

  /** @returns false if the response has an error, or lacks an end offset */
  async #fetch(connection: ClientConnection, maxWaitMs: number): Promise<boolean> {
    const { hasSession, isolationLevel } = this.#kind
    const session = this.#session
    const acknowledged = [...this.#log.ends]
    const positions = [...this.#positions]
    const partitions = positions.flatMap((at, partition) =>
      session?.positions[partition] === at
        ? []
        : { partition, fetchOffset: offset(at), partitionMaxBytes: 2 ** 20 },
    )
    const sessionEpoch = hasSession ? (session?.epoch ?? 0) : -1
    const topics = partitions.length === 0 ? [] : [{ topic: TOPIC, partitions }]
    const {
      errorCode,
      sessionId: id,
      responses,
    } = await connection.request(
      'Fetch',
      { maxWaitMs, minBytes: 1, isolationLevel, sessionId: session?.id ?? 0, sessionEpoch, topics },
      { timeoutMs: 2 * LONG_POLL_MS, version: FETCH_VERSION },
    )
    this.#session =
      errorCode === ErrorCode.NONE && id !== 0 ? { id, epoch: sessionEpoch + 1, positions } : null
    if (errorCode !== ErrorCode.NONE) return false
    for (const response of responses.flatMap((topic) => topic.partitions)) this.#onPartition(response)
    for (const [partition, end] of this.#reportedEnds.entries()) {
      if (end !== null && end < acknowledged[partition]!)
        this.#violate(
          'current-end',
          `partition ${partition} ends at ${end}, not at ${acknowledged[partition]}`,
        )
    }
    return !this.#reportedEnds.includes(null)
  }

  #onPartition(response: ResponseOf<'Fetch'>['responses'][number]['partitions'][number]): void {
    const { partitionIndex: partition, errorCode, highWatermark, lastStableOffset, records } = response
    // A leader without a lease reports no end offset.
    const hasEnd = errorCode === ErrorCode.NONE && highWatermark !== NO_OFFSET
    this.#reportedEnds[partition] = hasEnd ? Math.min(highWatermark, lastStableOffset) : null
    const batches = decodeBatches(Buffer.from(records ?? []))
    if (typeof batches === 'string') return this.#violate('same-records', batches)
    for (const { value } of batches.flatMap((batch) => batch.records)) {
      const expected = valueAt(partition, this.#positions[partition]!++)
      if (value !== expected) this.#violate('same-records', `got ${value} instead of ${expected}`)
    }
  }

  #violate(invariant: string, problem: string): void {
    this.#cluster.checks.violate(invariant, `reader ${JSON.stringify(this.#kind)}: ${problem}`)
  }
}
