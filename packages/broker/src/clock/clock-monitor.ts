/**
 * Passes the clock readings from each heartbeat response to the broker's `TimeEstimate`, and reports the resulting cluster time.
 *
 * A second estimate gives the settled time. Its only clock is the cluster's earliest time, so it doubts a jump of all clocks just as
 * a single node doubts a jump of its own.
 *
 * Owns: the estimates, and the clock checkpoint file, which carries them over a restart.
 * Must not know: shards, what expires.
 */
import type { Env, NodeId } from '@millrace/base'
import type { MetadataImage } from '@millrace/metadata'
import type { ResponseInputOf } from '@millrace/protocol'
import { ClockCheckpoint, type LogDirectory, type SavedClock } from '@millrace/storage'
import type { BrokerConfig } from '../config.ts'
import { type ClockConfig, type ClusterTime, TimeEstimate } from './time-estimate.ts'

interface ClockMonitorOptions {
  readonly env: Pick<Env, 'clock' | 'disk' | 'log'>
  readonly config: Pick<BrokerConfig, 'nodeId' | 'clock'>
  readonly directory: Pick<LogDirectory, 'path' | 'onLogFailed'>
}

const SAVE_INTERVAL_MS = 300_000
/** After a jump, the wait is saved this often, so that it also ends on a node that keeps crashing. */
const SAVE_INTERVAL_AFTER_JUMP_MS = 10_000
const SETTLE_MS = 3_600_000
const UNTRUSTED: SavedClock = { trustedMs: -Infinity, jump: null }
/** At startup, a clock this close to the checkpointed time is trusted not to have jumped. Must exceed `SAVE_INTERVAL_MS`. */
const TRUSTED_DOWNTIME_MS_MAX = 900_000
/** The shards are notified only when the cluster time estimate shifts by at least this much. */
const CHANGE_MS_MIN = 100

const STATE_LOG_MESSAGES = {
  steady: "this node's clock is trusted again",
  outvoted: "this node's clock differs from the cluster's time, which the broker uses instead. Set the clock",
  disputed:
    "the nodes' clocks differ, and no majority decides. Data expires by the earlier time. Set the clocks",
  unconfirmed:
    "no other node confirms this node's clock, which may have jumped, or the node was off. Data expires by the new time after clock.jump.delay.ms. If the clock is wrong, set it now",
} as const

export class ClockMonitor {
  readonly #options: ClockMonitorOptions
  readonly #onTime: (time: ClusterTime) => void
  readonly #checkpoint: ClockCheckpoint
  /** Null at the node's first start. */
  readonly #savedOwnClock: SavedClock | null
  readonly #settledConfig: ClockConfig
  #estimate: TimeEstimate | null = null
  /** Null until the node has known the cluster's time once. */
  #settled: TimeEstimate | null
  #time: ClusterTime
  #peerOffsetsMs: ReadonlyMap<NodeId, number> = new Map()
  /** Null before the first metadata image. */
  #hasOtherBrokers: boolean | null = null
  #state: keyof typeof STATE_LOG_MESSAGES = 'steady'
  #savedAtMs = -Infinity

  constructor(options: ClockMonitorOptions, onTime: (time: ClusterTime) => void) {
    this.#options = options
    this.#onTime = onTime
    this.#checkpoint = new ClockCheckpoint(options.env.disk, options.directory.path)
    this.#settledConfig = { ...options.config.clock, jumpDelayMs: SETTLE_MS }
    const saved = this.#checkpoint.read()
    this.#savedOwnClock = saved?.own ?? null
    // Don't wait for a heartbeat, because logs need the settled time when they load their producers.
    this.#settled = saved?.settled ? this.#restoreEstimate(this.#settledConfig, saved.settled) : null
    this.#time = this.#timeOf(new TimeEstimate(options.config.clock))
  }

  get time(): ClusterTime {
    return this.#time
  }

  /**
   * How far each node's clock is ahead of the estimated cluster time that this broker uses for retention. The map is empty until
   * there is an estimate.
   */
  skewsMs(): Map<NodeId, number> {
    const { env, config } = this.#options
    const { earliestOffsetMs } = this.#time
    if (earliestOffsetMs === -Infinity) return new Map()
    const offsets = [
      ...this.#peerOffsetsMs,
      [config.nodeId, env.clock.wallMs() - env.clock.monoMs()] as const,
    ]
    return new Map(offsets.map(([id, offsetMs]) => [id, Math.round(offsetMs - earliestOffsetMs)]))
  }

  /** Call this only once the image includes this broker's registration. */
  onImage({ brokers }: Pick<MetadataImage, 'brokers'>): void {
    this.#hasOtherBrokers = brokers.size > 1
  }

  onHeartbeat(sentAtMs: number, { clocks = [] }: ResponseInputOf<'BrokerHeartbeat'>): void {
    const { env, config } = this.#options
    const monoMs = env.clock.monoMs()
    const ownOffsetMs = env.clock.wallMs() - monoMs
    const others = clocks.filter(({ nodeId }) => nodeId !== config.nodeId)
    const peers = new Map(
      others.flatMap(({ nodeId, wallMs }) => (wallMs < 0 ? [] : [[nodeId, wallMs - monoMs]])),
    )
    // Wait for the first metadata image, which tells whether this is a single-node cluster.
    if (peers.size === 0 && this.#hasOtherBrokers === null) return
    this.#peerOffsetsMs = peers
    const hasPeers = others.length > 0 || this.#hasOtherBrokers === true
    const estimate = (this.#estimate ??=
      this.#savedOwnClock === null
        ? new TimeEstimate(config.clock, hasPeers ? -Infinity : ownOffsetMs)
        : this.#restoreEstimate(config.clock, this.#savedOwnClock))
    const peerOffsetsMs = [...peers.values()]
    estimate.handleSamples({
      monoMs,
      ownOffsetMs,
      peerOffsetsMs,
      delayMs: monoMs - sentAtMs,
      nodeCount: others.length + 1,
    })
    this.#settle(monoMs, estimate)
    this.#publishIfChanged(this.#timeOf(estimate))
    this.#logStateChange(estimate, ownOffsetMs)
    const hasJumped = (estimate.jump ?? this.#settled?.jump ?? null) !== null
    const saveIntervalMs = hasJumped ? SAVE_INTERVAL_AFTER_JUMP_MS : SAVE_INTERVAL_MS
    if (monoMs - this.#savedAtMs >= saveIntervalMs) void this.saveCheckpoint()
  }

  /** A failure is logged, and at worst delays expiry after a restart. */
  async saveCheckpoint(): Promise<void> {
    const { env, directory } = this.#options
    if (this.#estimate === null) return
    const monoMs = env.clock.monoMs()
    this.#savedAtMs = monoMs
    const error = await this.#checkpoint.save({
      own: this.#estimate.time.isAlone ? toSavedClock(this.#estimate, monoMs) : UNTRUSTED,
      settled: this.#settled && toSavedClock(this.#settled, monoMs),
    })
    if (error === null) return
    env.log.warn({ error }, 'the clock checkpoint could not be written')
    directory.onLogFailed(error)
  }

  #settle(monoMs: number, { time: { earliestOffsetMs, latestOffsetMs } }: TimeEstimate): void {
    if (earliestOffsetMs === -Infinity) return
    // Follow the timestamps back at once. They will look old when the clocks are set right, so that correction needs the wait too.
    if (this.#settled === null || latestOffsetMs < this.#settled.time.earliestOffsetMs)
      this.#settled = new TimeEstimate(this.#settledConfig, earliestOffsetMs)
    const ownOffsetMs = Math.max(earliestOffsetMs, this.#settled.time.earliestOffsetMs)
    this.#settled.handleSamples({ monoMs, ownOffsetMs, peerOffsetsMs: [], delayMs: 0, nodeCount: 1 })
  }

  #timeOf({ time }: TimeEstimate): ClusterTime {
    const settledOffsetMs = this.#settled?.time.earliestOffsetMs ?? -Infinity
    const limitMs = time.earliestOffsetMs === -Infinity ? Infinity : time.earliestOffsetMs
    return { ...time, settledOffsetMs: Math.min(settledOffsetMs, limitMs) }
  }

  #restoreEstimate(config: ClockConfig, { trustedMs, jump }: SavedClock): TimeEstimate {
    const { clock } = this.#options.env
    const monoMs = clock.monoMs()
    const ownOffsetMs = clock.wallMs() - monoMs
    if (Math.abs(monoMs + ownOffsetMs - trustedMs) <= TRUSTED_DOWNTIME_MS_MAX)
      return new TimeEstimate(config, ownOffsetMs)
    const pending = jump && { offsetMs: jump.wallMs - monoMs, sinceMonoMs: monoMs - jump.lastedMs }
    return new TimeEstimate(config, trustedMs - monoMs, pending)
  }

  #publishIfChanged(time: ClusterTime): void {
    const hasMoved = (['earliestOffsetMs', 'latestOffsetMs', 'settledOffsetMs'] as const).some(
      (key) => Math.abs(time[key] - this.#time[key]) >= CHANGE_MS_MIN,
    )
    if (!hasMoved && time.isAlone === this.#time.isAlone) return
    this.#time = time
    this.#onTime(time)
  }

  #logStateChange({ time, jump }: TimeEstimate, ownOffsetMs: number): void {
    const { env, config } = this.#options
    const skewMs = Math.round(ownOffsetMs - time.earliestOffsetMs)
    let state: keyof typeof STATE_LOG_MESSAGES = 'steady'
    if (time.isAlone) state = jump === null ? 'steady' : 'unconfirmed'
    else if (time.latestOffsetMs - time.earliestOffsetMs > config.clock.skewMsMax) state = 'disputed'
    else if (Math.abs(skewMs) > config.clock.skewMsMax) state = 'outvoted'
    if (state === this.#state) return
    this.#state = state
    env.log[state === 'steady' ? 'info' : 'warn']({ skewMs }, STATE_LOG_MESSAGES[state])
  }
}

function toSavedClock({ time, jump }: TimeEstimate, monoMs: number): SavedClock {
  return {
    trustedMs: Math.max(0, monoMs + time.earliestOffsetMs),
    jump: jump && { wallMs: monoMs + jump.offsetMs, lastedMs: monoMs - jump.sinceMonoMs },
  }
}
