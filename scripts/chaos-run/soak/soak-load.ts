/** The clients of a soak: steady writers, the churn, and the reader that follows them all for the ledger. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Admin, MillraceErrorCode } from '@millrace/client'
import type { Cluster } from '../../../test/rig/cluster.ts'
import { PATIENT_CLIENT } from '../../../test/rig/patient-settings.ts'
import { WAIT_MS } from '../../../test/rig/time-limits.ts'
import { FollowingReader } from '../following-reader.ts'
import { NativeWriter } from '../native-writer.ts'
import type { Place } from '../place.ts'
import { Progress } from '../progress.ts'
import { Churn, COMPACTED_TOPIC } from './churn.ts'
import { Ledger } from './ledger.ts'
import { RETENTION_MS } from './soak-cluster.ts'

const TOPIC = 'ledger'
const PLACES: readonly Place[] = [0, 1, 2, 3].map((partition) => ({
  topic: TOPIC,
  partition,
  key: `${TOPIC}-${partition}`,
}))
const PAUSE_MS = 1000
const POLL_MS = 100
/** The records of more than half an hour. */
const LEDGER_CAPACITY = 100_000

export class SoakLoad implements AsyncDisposable {
  readonly ledger = new Ledger({
    capacity: LEDGER_CAPACITY,
    retentionMs: RETENTION_MS,
    nowMs: () => performance.now(),
  })
  readonly churn: Churn
  readonly #bootstrap: string
  readonly #admin: Admin
  /** One for each steady writer, so that a single partition that takes no writes is noticed. */
  readonly #progress = new Map(PLACES.map((place) => [place, new Progress()]))

  constructor(cluster: Cluster) {
    const { bootstrap, brokers } = cluster
    this.#bootstrap = bootstrap
    this.#admin = cluster.admin()
    const ports = brokers.map(({ port }) => port)
    const shared = { admin: this.#admin, ledger: this.ledger, progress: new Progress() }
    this.churn = new Churn({ bootstrap, ports, places: PLACES, ...shared })
  }

  /** What has stood still for longer than an overloaded machine explains. */
  get stalls(): string[] {
    const stalls = [...this.#progress]
      .filter(([, { silentMs }]) => silentMs > WAIT_MS)
      .map(([{ key }]) => `${key} has taken no writes`)
    if ((this.ledger.lagMs ?? 0) > WAIT_MS) stalls.push('an acknowledged record has not reached the reader')
    return stalls.map((stall) => `${stall} for ${WAIT_MS / 1000} s`)
  }

  async createTopics(): Promise<void> {
    const topics = [
      { name: TOPIC, partitions: PLACES.length },
      { name: COMPACTED_TOPIC, partitions: 1, configs: { 'cleanup.policy': 'compact' } },
    ]
    for (const topic of topics)
      await this.#admin.createTopics([topic], { timeoutMs: WAIT_MS }).catch((error: unknown) => {
        // The cluster is new, so an earlier attempt must have created the topic and timed out.
        if ((error as { code?: MillraceErrorCode }).code !== 'TOPIC_ALREADY_EXISTS') throw error
      })
  }

  /**
   * Resolves when the signal has aborted, the writers have ended, and the reader has caught up.
   * @param plantsLoss whether acknowledged records are deleted before the reader starts
   */
  async run(signal: AbortSignal, plantsLoss: boolean): Promise<void> {
    const common = { bootstrap: this.#bootstrap, recorder: this.ledger }
    const writers = [...this.#progress].map(([place, progress]) => {
      const producer = { ...PATIENT_CLIENT, wire: place.partition % 2 === 0 ? 'kafka' : 'auto' } as const
      return new NativeWriter({ ...common, place, progress, producer, idempotent: true, pauseMs: PAUSE_MS })
    })
    // Over Kafka's protocol, most of the reader's partitions are on another shard than its connection.
    const consumer = { ...PATIENT_CLIENT, wire: 'kafka', offsetReset: 'earliest', maxWaitMs: 2000 } as const
    const reader = new FollowingReader({ ...common, places: PLACES, consumer })
    const write = async (): Promise<void> => {
      const churning = this.churn.run(signal).finally(() => writers.forEach((writer) => writer.stop()))
      await Promise.all([churning, ...writers.map((writer) => writer.run())])
      while ((this.ledger.lagMs ?? Infinity) <= WAIT_MS) await delay(POLL_MS)
      this.ledger.finish()
      reader.stop()
    }
    const read = async (): Promise<void> => {
      if (plantsLoss) await this.#deleteFirstRecords(signal)
      await reader.run()
    }
    await Promise.all([write(), read()])
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#admin.close()
  }

  /** Deletes the records of one partition up to its first acknowledged ones. */
  async #deleteFirstRecords(signal: AbortSignal): Promise<void> {
    const [place, progress] = [...this.#progress][0]!
    while (progress.acknowledged === 0 && !signal.aborted) await delay(POLL_MS)
    const { topic, partition, key } = place
    await this.#admin.deleteRecords([{ topic, partition, before: progress.endOffsetOf(key) }])
  }
}
