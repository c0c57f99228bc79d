/**
 * The clients of a run. Writers send values that are unique for their partition, a reader follows them, and in the end
 * fresh clients read every partition from its start to its end. All of it goes into the history.
 */
import type { HistoryRecorder } from '@millrace/checker'
import { Admin, type MillraceErrorCode } from '@millrace/client'
import { WAIT_MS } from '../../test/rig/time-limits.ts'
import { finalRead } from './final-read.ts'
import { FollowingReader } from './following-reader.ts'
import { KcatWriter } from './kcat-writer.ts'
import { NativeWriter, PAUSE_MS } from './native-writer.ts'
import { Progress } from './progress.ts'
import { TransactionWriters } from './transaction-writers.ts'
import type { Place } from './place.ts'
import type { Writer } from './writer.ts'

export interface WorkloadOptions {
  readonly bootstrap: string
  readonly topics: readonly string[]
  /** Partitions of each topic. */
  readonly partitions: number
  readonly replicationFactor: number
  /** Whether the producers may not store anything twice. */
  readonly idempotent: boolean
  /** Path of a kcat that writes to the first partition, too; null: none */
  readonly kcat: string | null
  /** The seed of the transactional writers; null: there are none. */
  readonly transactionSeed: number | null
  /** Slows the writers down by this factor. Default 1. */
  readonly slowdown?: number
  readonly recorder: HistoryRecorder
}

/** Values of kcat begin here: they are unique per partition, and the native writer's begin at 0. */
const KCAT_FIRST_VALUE = 1e12
const TRANSACTIONS_FIRST_VALUE = 2e12

export class Workload {
  readonly progress: Progress
  readonly transactions: TransactionWriters | null
  readonly #options: WorkloadOptions
  readonly #places: readonly Place[]
  readonly #writers: readonly Writer[]
  readonly #reader: FollowingReader

  constructor(options: WorkloadOptions) {
    const { topics, partitions, bootstrap, idempotent, kcat, recorder, transactionSeed: seed } = options
    this.#options = options
    this.#places = topics.flatMap((topic) =>
      Array.from({ length: partitions }, (_, partition) => ({
        topic,
        partition,
        key: `${topic}-${partition}`,
      })),
    )
    const progress = new Progress()
    this.progress = progress
    const { slowdown = 1 } = options
    const writing = { bootstrap, recorder, progress, idempotent }
    const everywhere = { bootstrap, recorder, places: this.#places, firstValue: TRANSACTIONS_FIRST_VALUE }
    this.transactions = seed === null ? null : new TransactionWriters({ ...everywhere, seed, slowdown })
    this.#writers = [
      ...this.#places.map((place) => new NativeWriter({ ...writing, place, pauseMs: PAUSE_MS * slowdown })),
      ...(kcat === null
        ? []
        : [new KcatWriter({ ...writing, place: this.#places[0]!, kcat, firstValue: KCAT_FIRST_VALUE })]),
    ]
    this.#reader = new FollowingReader({ bootstrap, places: this.#places, recorder })
  }

  async createTopics(): Promise<void> {
    const { bootstrap, topics, partitions, replicationFactor } = this.#options
    await using admin = new Admin({ bootstrap })
    const wanted = topics.map((name) => ({ name, partitions, replicationFactor }))
    try {
      await admin.createTopics(wanted, { timeoutMs: WAIT_MS })
    } catch (error) {
      // The cluster is new, so an earlier attempt must have created the topics and timed out.
      if ((error as { code?: MillraceErrorCode }).code !== 'TOPIC_ALREADY_EXISTS') throw error
    }
  }

  /** Writers and the reader, until `stop`. */
  async run(): Promise<void> {
    const reading = this.#reader.run()
    // The plain writers stop last. Otherwise a final abort would count as a pause of the writes that never ended.
    const transacting = this.transactions?.run().finally(() => this.#stopPlainWriters())
    await Promise.all([transacting, ...this.#writers.map((writer) => writer.run())])
    this.#reader.stop()
    await reading
  }

  stop(): void {
    if (this.transactions === null) this.#stopPlainWriters()
    else this.transactions.stop()
  }

  /** To be called when `run` has ended and nothing is broken any more. */
  async readAll(): Promise<void> {
    const { bootstrap, recorder } = this.#options
    await Promise.all(
      this.#places.map((place) =>
        finalRead({ bootstrap, place, recorder, endOffsetMin: this.progress.endOffsetOf(place.key) }),
      ),
    )
  }

  #stopPlainWriters(): void {
    for (const writer of this.#writers) writer.stop()
  }
}
