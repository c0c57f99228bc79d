/**
 * The memory for the closed segments of one shard's logs. Nothing is rejected when it is used up: a log without room makes its
 * segments larger (`LogAppender`).
 *
 * Followers start segments too, and don't know who writes. So a topic counts against the user who has created it. If that user may
 * create any topic, as an administrator does for others, the topic counts alone.
 */
import { type Clock, type Logger, LogLimiter, PrincipalUsage } from '@millrace/base'
import { ConfigHistoryType, type MetadataImage, OWNER_KEY } from '@millrace/metadata'
import type { Permissions } from '@millrace/net'
import { CLUSTER_NAME, topicAction, WILDCARD } from '@millrace/protocol'
import { closedSegmentsMax } from '../heap-shares.ts'
import { onBehalfOf } from './on-behalf.ts'

const RECOUNT_INTERVAL_MS = 1000
const WARNING_INTERVAL_MS = 60_000

interface SegmentBudgetOptions {
  readonly heapBytes: number
  readonly clock: Pick<Clock, 'monoMs'>
  readonly logger: Pick<Logger, 'warn'>
  readonly permissions: Pick<Permissions, 'authorizerFor'>
  readonly image: () => Pick<MetadataImage, 'configs'>
  /** All replicas of the shard, led or followed. */
  readonly partitions: () => Iterable<{
    readonly topic: string
    readonly log: { readonly segmentCount: number }
  }>
}

interface Holders {
  readonly usage: PrincipalUsage
  readonly largest: ReturnType<PrincipalUsage['largest']>
}

export class SegmentBudget {
  readonly #options: SegmentBudgetOptions
  readonly #limit: number
  readonly #logLimiter = new LogLimiter(WARNING_INTERVAL_MS)
  /** Topics without room since the last count. They ask again with each append. */
  readonly #rejected = new Set<string>()
  #total = 0
  /** Computed only while the budget is used up. */
  #holders: Holders | null = null
  #countedAtMs = -Infinity

  constructor(options: SegmentBudgetOptions) {
    this.#options = options
    this.#limit = closedSegmentsMax(options.heapBytes)
  }

  /** @returns whether there is room for one more closed segment of the topic. If so, it counts against the budget. */
  admit(topic: string): boolean {
    this.#maybeRecount()
    if (this.#total < this.#limit) {
      this.#total++
      return true
    }
    if (this.#rejected.has(topic)) return false
    const { usage, largest } = (this.#holders ??= this.#countByHolder())
    const holder = this.#findHolder(topic)
    // A holder that was far beyond the limit at startup must not use up the reserve.
    const limit = { limit: Math.max(this.#limit, largest?.held ?? 0), reserve: this.#limit / 4 }
    if (usage.admits(holder, 1, limit)) {
      usage.add(holder, 1)
      return true
    }
    this.#rejected.add(topic)
    if (this.#logLimiter.shouldLog(this.#options.clock.monoMs()))
      this.#options.logger.warn(
        { topic, segments: usage.total, segmentsMax: this.#limit, largestHolder: largest?.principal },
        'too many segments, so new ones exceed segment.ms and segment.bytes, which delays retention and compaction: raise those keys, or shard.heap.max.bytes',
      )
    return false
  }

  #maybeRecount(): void {
    const nowMs = this.#options.clock.monoMs()
    if (nowMs - this.#countedAtMs < RECOUNT_INTERVAL_MS) return
    this.#countedAtMs = nowMs
    this.#holders = null
    this.#rejected.clear()
    this.#total = 0
    for (const { log } of this.#options.partitions()) this.#total += log.segmentCount - 1
  }

  #countByHolder(): Holders {
    const usage = new PrincipalUsage()
    for (const { topic, log } of this.#options.partitions())
      if (log.segmentCount > 1) usage.add(this.#findHolder(topic), log.segmentCount - 1)
    return { usage, largest: usage.largest() }
  }

  #findHolder(topic: string): string {
    const { image, permissions } = this.#options
    const principal = image().configs.forResource(ConfigHistoryType.TOPIC, topic).get(OWNER_KEY)
    if (principal !== undefined) {
      const authorizer = permissions.authorizerFor(onBehalfOf({ principal, host: WILDCARD }))
      const createsAny =
        authorizer.allows(topicAction('Create', { name: WILDCARD })) ||
        authorizer.allows({ operation: 'Create', type: 'cluster', name: CLUSTER_NAME })
      if (!createsAny) return principal
    }
    return `the topic ${topic}`
  }
}
