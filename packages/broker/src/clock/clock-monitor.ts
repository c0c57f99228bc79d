/**
 * Passes the clock readings from each heartbeat response to the broker's `TimeEstimate`, and reports the resulting cluster time.
 *
 * Owns: the estimate, and the clock checkpoint file. A node without peers needs that file to notice that its clock jumped while
 * it was down.
 * Must not know: shards, what expires.
 */
import type { Env, NodeId } from '@millrace/base'
import type { MetadataImage } from '@millrace/metadata'
import type { ResponseInputOf } from '@millrace/protocol'
import { ClockCheckpoint, type LogDirectory } from '@millrace/storage'
import type { BrokerConfig } from '../config.ts'
import { type ClusterTime, TimeEstimate } from './time-estimate.ts'

interface ClockMonitorOptions {
  readonly env: Pick<Env, 'clock' | 'disk' | 'log'>
  readonly config: Pick<BrokerConfig, 'nodeId' | 'clock'>
  readonly directory: Pick<LogDirectory, 'path' | 'onLogFailed'>
}

const SAVE_INTERVAL_MS = 300_000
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
  #estimate: TimeEstimate | null = null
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
    this.#time = new TimeEstimate(options.config.clock).time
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
    const estimate = (this.#estimate ??= this.#restoreEstimate(
      monoMs,
      ownOffsetMs,
      others.length > 0 || this.#hasOtherBrokers === true,
    ))
    const peerOffsetsMs = [...peers.values()]
    estimate.handleSamples({
      monoMs,
      ownOffsetMs,
      peerOffsetsMs,
      delayMs: monoMs - sentAtMs,
      nodeCount: others.length + 1,
    })
    this.#publishIfChanged(estimate.time)
    this.#logStateChange(estimate, ownOffsetMs)
    if (monoMs - this.#savedAtMs >= SAVE_INTERVAL_MS) void this.saveCheckpoint()
  }

  /** Writes the checkpoint if this node has no peers. A failure is logged, and at worst delays retention after a restart. */
  async saveCheckpoint(): Promise<void> {
    const { env, directory } = this.#options
    if (this.#estimate?.time.isAlone !== true) return
    const { time, jump } = this.#estimate
    const monoMs = env.clock.monoMs()
    this.#savedAtMs = monoMs
    const error = await this.#checkpoint.save({
      trustedMs: monoMs + time.earliestOffsetMs,
      jump: jump && { wallMs: monoMs + jump.offsetMs, lastedMs: monoMs - jump.sinceMonoMs },
    })
    if (error === null) return
    env.log.warn({ error }, 'the clock checkpoint could not be written')
    directory.onLogFailed(error)
  }

  #restoreEstimate(monoMs: number, ownOffsetMs: number, hasPeers: boolean): TimeEstimate {
    const { clock: config } = this.#options.config
    const saved = this.#checkpoint.read()
    if (saved === null) return new TimeEstimate(config, hasPeers ? -Infinity : ownOffsetMs)
    const { trustedMs, jump } = saved
    if (Math.abs(monoMs + ownOffsetMs - trustedMs) <= TRUSTED_DOWNTIME_MS_MAX)
      return new TimeEstimate(config, ownOffsetMs)
    const pending = jump && { offsetMs: jump.wallMs - monoMs, sinceMonoMs: monoMs - jump.lastedMs }
    return new TimeEstimate(config, trustedMs - monoMs, pending)
  }

  #publishIfChanged(time: ClusterTime): void {
    const hasMoved = (key: 'earliestOffsetMs' | 'latestOffsetMs'): boolean =>
      Math.abs(time[key] - this.#time[key]) >= CHANGE_MS_MIN
    if (!hasMoved('earliestOffsetMs') && !hasMoved('latestOffsetMs') && time.isAlone === this.#time.isAlone)
      return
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
