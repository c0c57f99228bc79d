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
import type { ShardScaler } from './shard-scaler.ts'
import type { ShardSlot } from './shard-slot.ts'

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

type HeartbeatFields = Pick<
  RequestOf<'BrokerHeartbeat'>,
  'flushMs' | 'localFault' | 'unreachableBrokers' | 'demotedBrokers'
>

/** A thread's fsync latency is reported for this many heartbeat intervals after its last fsync. */
const SAMPLE_HEARTBEATS = 2
const FLUSH_MS_MAX = 2 ** 31 - 1

export class HealthMonitor {
  /** Gets the shards' load; null if their number is fixed. */
  scaler: Pick<ShardScaler, 'wantsWork' | 'onLoad'> | null = null
  readonly #options: HealthMonitorOptions
  readonly #slots: readonly ShardSlot[]
  readonly #reports = new WeakMap<LaunchedShard, HealthReport>()
  /** When each shard's pending health check was sent. */
  readonly #polledAtMs = new WeakMap<LaunchedShard, number>()
  /** The resolvers of pending `awaitUnlessBlocked` calls, invoked when a shard is found to be blocked. */
  readonly #blockedShardWaiters = new Set<(nothing: null) => void>()
  #demoted: ReadonlyMap<NodeId, number> = new Map()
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
      stalledMs: Math.max(0, ...blockedMs, ...this.#flushSamples().map(({ stalledMs }) => stalledMs)),
      demotedFor: this.#demotedFor,
    }
  }

  /**
   * The reason why this broker is stuck, if its disk hangs or a shard is blocked. Null in all other cases, even if the broker is
   * slow or unreachable.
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
    const { heartbeatIntervalMs } = this.#options.config
    const { stalledMs } = this.health
    const latencies = this.#flushSamples()
      .filter(({ idleMs }) => idleMs <= SAMPLE_HEARTBEATS * heartbeatIntervalMs)
      .map(({ latencyMs }) => latencyMs)
    const isMeasured = latencies.length > 0 || stalledMs > 0
    const fields = {
      flushMs: isMeasured ? Math.min(FLUSH_MS_MAX, Math.ceil(Math.max(stalledMs, ...latencies))) : -1,
      localFault: this.#localFault,
      unreachableBrokers: [...new Set(this.#lastReports().flatMap(({ unreachable }) => unreachable))],
      demotedBrokers: [...this.#demoted].map(([brokerId, fault]) => ({ brokerId, fault })),
    }
    for (const slot of this.#slots) void this.#pollShardHealth(slot)
    if (fields.localFault === BrokerFault.blockedShard) for (const end of this.#blockedShardWaiters) end(null)
    return fields
  }

  /** Applies the demotions in a heartbeat response. An older controller sends none, which clears all demotions. */
  onResponse(response: ResponseInputOf<'BrokerHeartbeat'>): void {
    const { demotedBrokers = [], wantsFlushProbe = false, decidedOffset = NO_OFFSET } = response
    const { env, flushes } = this.#options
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
    return this.health.stalledMs >= this.#options.config.faultTimeoutMs
      ? BrokerFault.hungDisk
      : BrokerFault.none
  }

  #isBlocked(slot: ShardSlot): boolean {
    return this.#blockedMs(slot) >= this.#options.config.faultTimeoutMs
  }

  #blockedMs({ shard }: ShardSlot): number {
    const sinceMs = shard === null ? undefined : this.#polledAtMs.get(shard)
    return sinceMs === undefined ? 0 : this.#options.env.clock.monoMs() - sinceMs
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
    if (shard === null || !slot.isServing || this.#polledAtMs.has(shard)) return
    this.#polledAtMs.set(shard, this.#options.env.clock.monoMs())
    const verdict = {
      demoted: this.#demoted,
      isMetadataStale: this.#appliedOffset < this.#staleUntilOffset,
      wantsWork: this.scaler?.wantsWork(slot.index) ?? false,
    }
    const report = await slot.callUnqueued(() => shard.checkHealth(verdict))
    this.#polledAtMs.delete(shard)
    if (report !== null) this.#reports.set(shard, report)
    if (report?.load !== undefined && slot.shard === shard) this.scaler?.onLoad(slot.index, report.load)
  }
}
