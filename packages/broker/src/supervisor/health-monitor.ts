/**
 * Collects the health of the broker's threads for its heartbeats, and passes the controller's demotions to the shards.
 *
 * Owns: each shard's last report. Must not know: how the controller compares brokers.
 * Invariant: nothing here waits for the disk, the thread pool, the metadata or a shard's queue, because each may hang.
 */
import { type Env, NO_OFFSET, type NodeId, type Offset } from '@millrace/base'
import {
  BrokerFault,
  describeBrokerFault,
  isHangFault,
  type RequestOf,
  type ResponseInputOf,
} from '@millrace/protocol'
import type { FlushMonitor, FlushSample } from '@millrace/storage'
import type { BrokerConfig } from '../config.ts'
import type { HealthReport } from '../shard/shard-control.ts'
import type { LaunchedShard } from './shard-launcher.ts'
import type { ShardSlot } from './shard-slot.ts'
import { StallTimer } from './stall-timer.ts'

export interface BrokerHealth {
  /** The longest time for which an fsync or a shard has been stalled. */
  readonly stalledMs: number
  /** The `BrokerFault` for which the controller has demoted this broker. */
  readonly demotedFor: number
}

interface HealthMonitorOptions {
  readonly env: Pick<Env, 'clock' | 'log'>
  readonly config: Pick<BrokerConfig, 'nodeId' | 'faultTimeoutMs' | 'heartbeatIntervalMs'>
  readonly flushes?: Pick<FlushMonitor, 'sample' | 'maybeProbe'>
}

/** How far the metadata has come on its way from the node's replica to the shards. */
interface MetadataFlow {
  /** The last offset that the node's replica has committed. */
  receivedOffset(): Offset
  /** The last offset that the shards were sent. */
  sentOffset(): Offset
}

type HeartbeatFields = Pick<
  RequestOf<'BrokerHeartbeat'>,
  'flushMs' | 'localFault' | 'unreachableBrokers' | 'demotedBrokers'
>

/** A thread's fsync latency is reported for this many heartbeat intervals after its last fsync. */
const SAMPLE_HEARTBEATS = 2
const FLUSH_MS_MAX = 2 ** 31 - 1

export class HealthMonitor {
  /** Null until the broker serves, because opening its logs may take minutes. */
  metadata: MetadataFlow | null = null
  readonly #options: HealthMonitorOptions
  readonly #slots: readonly ShardSlot[]
  readonly #reports = new WeakMap<LaunchedShard, HealthReport>()
  /** When each shard's pending health check was sent. */
  readonly #polledAtMs = new WeakMap<LaunchedShard, number>()
  /** The resolvers of pending `awaitUnlessBlocked` calls, invoked when a shard is found to be blocked. */
  readonly #blockedShardWaiters = new Set<(nothing: null) => void>()
  #demoted: ReadonlyMap<NodeId, number> = new Map()
  readonly #sendingTimer = new StallTimer()
  readonly #applyingTimers = new WeakMap<LaunchedShard, StallTimer>()
  /** What the controller has committed, according to its last response. */
  #committed = { offset: NO_OFFSET, atMs: -Infinity }
  #appliedOffset = NO_OFFSET
  /**
   * This broker treats its metadata as stale until it has applied this offset. The controller has demoted the broker as
   * unhealthy, and the records up to this offset may give its partitions new leaders.
   */
  #staleUntilOffset = NO_OFFSET

  constructor(options: HealthMonitorOptions, slots: readonly ShardSlot[]) {
    this.#options = options
    this.#slots = slots
  }

  get health(): BrokerHealth {
    const blockedMs = this.#slots.map((slot) => this.#blockedMs(slot))
    return {
      stalledMs: Math.max(...blockedMs, ...this.#flushSamples().map(({ stalledMs }) => stalledMs)),
      demotedFor: this.#demotedFor,
    }
  }

  /**
   * The reason why this broker is stuck, if its disk hangs, a shard is blocked or it applies no metadata. Null in all other cases,
   * even if the broker is slow or unreachable.
   */
  get stallReason(): string | null {
    const fault = this.#localFault
    return fault === BrokerFault.none ? null : `this node is stuck: ${describeBrokerFault(fault)}`
  }

  get responsiveSlots(): ShardSlot[] {
    return this.#slots.filter((slot) => slot.isServing && !this.#isBlocked(slot))
  }

  /** Resolves with null if a shard turns out to be blocked before `call` ends, so that monitoring goes on. */
  awaitUnlessBlocked<T>(call: Promise<T>): Promise<T | null> {
    const { promise, resolve } = Promise.withResolvers<null>()
    this.#blockedShardWaiters.add(resolve)
    return Promise.race([call, promise]).finally(() => this.#blockedShardWaiters.delete(resolve))
  }

  /** Builds a heartbeat's health fields from the shards' latest reports, and polls the shards for new reports. */
  nextHeartbeat(): HeartbeatFields {
    const { heartbeatIntervalMs, faultTimeoutMs } = this.#options.config
    const latencies = this.#flushSamples()
      .filter(({ idleMs }) => idleMs <= SAMPLE_HEARTBEATS * heartbeatIntervalMs)
      .map(({ latencyMs }) => latencyMs)
    // A busy thread causes short stalls, which say nothing about the disk. The controller needs the long ones, because it
    // compares a hang with the other brokers' flushes.
    const stalledMs = Math.max(this.health.stalledMs, this.#metadataStalledMs())
    if (stalledMs >= faultTimeoutMs / 4) latencies.push(stalledMs)
    const fields = {
      flushMs: Math.min(FLUSH_MS_MAX, Math.ceil(Math.max(-1, ...latencies))),
      localFault: this.#localFault,
      unreachableBrokers: [...new Set(this.#lastReports().flatMap(({ unreachable }) => unreachable))],
      demotedBrokers: [...this.#demoted].map(([brokerId, fault]) => ({ brokerId, fault })),
    }
    for (const slot of this.#slots) void this.#pollShardHealth(slot)
    if (fields.localFault === BrokerFault.blockedShard) for (const end of this.#blockedShardWaiters) end(null)
    return fields
  }

  /** Applies the demotions in a heartbeat response. */
  onResponse(response: ResponseInputOf<'BrokerHeartbeat'>): void {
    const { demotedBrokers = [], wantsFlushProbe = false, decidedOffset = NO_OFFSET } = response
    const { env, flushes } = this.#options
    this.#committed = { offset: response.committedOffset ?? NO_OFFSET, atMs: env.clock.monoMs() }
    const before = this.#demotedFor
    this.#demoted = new Map(demotedBrokers.map(({ brokerId, fault }) => [brokerId, fault]))
    const fault = this.#demotedFor
    const isHung = fault !== BrokerFault.none && isHangFault(this.#localFault)
    const isNewlySlow = fault === BrokerFault.slowDisk && fault !== before
    // `decidedOffset` can decrease, if the previous controller's last records were never committed.
    if (isHung || isNewlySlow || decidedOffset < this.#staleUntilOffset)
      this.#staleUntilOffset = decidedOffset
    if (wantsFlushProbe) flushes?.maybeProbe(0)
    if (this.#demoted.size > 0) for (const slot of this.#slots) void this.#pollShardHealth(slot)
    if (fault === before) return
    if (fault === BrokerFault.none) env.log.info({}, 'this broker is no longer demoted')
    else
      env.log.error({}, `this broker is demoted, and other replicas take over: ${describeBrokerFault(fault)}`)
  }

  /** Every shard has applied the metadata up to `lastOffset`. */
  onApplied(lastOffset: Offset): void {
    this.#appliedOffset = lastOffset
  }

  get #demotedFor(): number {
    return this.#demoted.get(this.#options.config.nodeId) ?? BrokerFault.none
  }

  get #localFault(): number {
    if (this.#slots.some((slot) => this.#isBlocked(slot))) return BrokerFault.blockedShard
    const { faultTimeoutMs } = this.#options.config
    if (this.health.stalledMs >= faultTimeoutMs) return BrokerFault.hungDisk
    return this.#metadataStalledMs() >= faultTimeoutMs ? BrokerFault.stalledMetadata : BrokerFault.none
  }

  /** How long committed metadata has waited without any progress: on its way to the shards, or in one of them. */
  #metadataStalledMs(): number {
    const { metadata } = this
    if (metadata === null) return 0
    const { env, config } = this.#options
    const nowMs = env.clock.monoMs()
    // A controller that has gone may have been the only source of what it committed last. That is no fault of this broker.
    const isKnown = nowMs - this.#committed.atMs < config.faultTimeoutMs / 2
    const dueOffset = Math.max(metadata.receivedOffset(), isKnown ? this.#committed.offset : NO_OFFSET)
    const sentOffset = metadata.sentOffset()
    const applyingMs = this.#slots.map(({ shard, updates }) => {
      if (shard === null) return 0
      if (!this.#applyingTimers.has(shard)) this.#applyingTimers.set(shard, new StallTimer())
      const hasWork = updates.finished < updates.sent
      const progress = updates.finished + (this.#reports.get(shard)?.createdCount ?? 0)
      return this.#applyingTimers.get(shard)!.sample(hasWork ? progress : null, nowMs)
    })
    return Math.max(
      this.#sendingTimer.sample(sentOffset < dueOffset ? sentOffset : null, nowMs),
      ...applyingMs,
    )
  }

  #isBlocked(slot: ShardSlot): boolean {
    return this.#blockedMs(slot) >= this.#options.config.faultTimeoutMs
  }

  /** The time for which the shard has not responded, or its thread has not ended. */
  #blockedMs({ shard, killedAtMs }: ShardSlot): number {
    const sinceMs = shard === null ? killedAtMs : (this.#polledAtMs.get(shard) ?? null)
    return sinceMs === null ? 0 : this.#options.env.clock.monoMs() - sinceMs
  }

  #lastReports(): HealthReport[] {
    return this.#slots.flatMap(({ shard }) => (shard && this.#reports.get(shard)) ?? [])
  }

  #flushSamples(): FlushSample[] {
    const samples = [this.#options.flushes?.sample(), ...this.#lastReports().map(({ flushes }) => flushes)]
    return samples.filter((sample) => sample !== undefined)
  }

  async #pollShardHealth(slot: ShardSlot): Promise<void> {
    const { shard } = slot
    // A restarted shard creates the partitions that it has got before it listens, and only its reports show that progress.
    const isPolled = slot.isServing || (!slot.isOpening && this.metadata !== null)
    if (shard === null || !isPolled || this.#polledAtMs.has(shard)) return
    this.#polledAtMs.set(shard, this.#options.env.clock.monoMs())
    const verdict = {
      demoted: this.#demoted,
      isMetadataStale: this.#appliedOffset < this.#staleUntilOffset,
    }
    const report = await slot.callUnqueued(() => shard.checkHealth(verdict))
    this.#polledAtMs.delete(shard)
    if (report !== null) this.#reports.set(shard, report)
  }
}
