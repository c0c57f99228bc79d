/**
 * Estimates the cluster's time from clocks of which a minority may be wrong. The result is a range: a broker uses its
 * earliest time for retention, and its latest time for timestamps. So uncertainty can only keep data longer.
 *
 * Every time here is an *offset*: a wall time minus this process's monotonic time. An offset stays the same while a clock runs
 * steadily, so the last result stays valid between reports.
 *
 * Must not know: clocks, connections, files. Invariant: the earliest time is never after the latest.
 */
import { assert } from '@millrace/base'

export interface ClockConfig {
  readonly skewMsMax: number
  readonly jumpDelayMs: number
}

/** Bounds on the cluster's time, as offsets from the monotonic clock; −Infinity if unknown. */
interface TimeRange {
  readonly earliestOffsetMs: number
  readonly latestOffsetMs: number
  /** True if no other node's clock is known. A jump of the local clock may then be a legitimate correction. */
  readonly isAlone: boolean
}

/** What the shard threads get. */
export interface ClusterTime extends TimeRange {
  /** See `Clock.settledMs`. */
  readonly settledOffsetMs: number
}

interface ClockSamples {
  readonly monoMs: number
  readonly ownOffsetMs: number
  /** The clocks of the other nodes that have reported one. */
  readonly peerOffsetsMs: readonly number[]
  /** The heartbeat's round-trip time. The peers' clocks may be ahead of their reported values by up to this much. */
  readonly delayMs: number
  /** The number of nodes, including this node and any that have not reported a clock. */
  readonly nodeCount: number
}

/** A jump of the machine's clock that no other node can confirm. It has been at least this large since `sinceMonoMs`. */
interface PendingJump {
  readonly offsetMs: number
  readonly sinceMonoMs: number
}

/**
 * For this long after a majority of nodes has reported its clocks, reports with fewer clocks are ignored. A newly elected
 * controller knows only a few clocks at first.
 */
const MAJORITY_ESTIMATE_TTL_MS = 60_000

export class TimeEstimate {
  readonly #config: ClockConfig
  #time: TimeRange
  #jump: PendingJump | null
  /** Whether `#time` was derived from other nodes' clocks too. */
  #isConfirmedByPeers = false
  #majorityAtMs = -Infinity

  /**
   * @param offsetMs the initial estimate, as wall time minus monotonic time. It comes from this node's own clock
   *   or its clock checkpoint.
   */
  constructor(config: ClockConfig, offsetMs = -Infinity, jump: PendingJump | null = null) {
    this.#config = config
    this.#time = singleNodeTime(offsetMs)
    this.#jump = jump
  }

  get time(): TimeRange {
    return this.#time
  }

  get jump(): PendingJump | null {
    return this.#jump
  }

  handleSamples(samples: ClockSamples): void {
    const clocks = samples.peerOffsetsMs.length + 1
    const majority = Math.max(2, Math.floor(samples.nodeCount / 2) + 1)
    if (clocks >= majority) this.#majorityAtMs = samples.monoMs
    else if (samples.monoMs - this.#majorityAtMs < MAJORITY_ESTIMATE_TTL_MS) return
    if (clocks === 1) this.#updateFromOwnClock(samples)
    else this.#updateFromPeers(samples, Math.min(clocks, majority))
    assert(this.#time.earliestOffsetMs <= this.#time.latestOffsetMs, 'the range of the time is empty')
  }

  /** Moves the estimate only if at least `votes` clocks are ahead of it, or at least `votes` are behind it. */
  #updateFromPeers({ ownOffsetMs, peerOffsetsMs, delayMs }: ClockSamples, votes: number): void {
    const reachedMs = [ownOffsetMs, ...peerOffsetsMs].toSorted((a, b) => b - a)[votes - 1]!
    const notPassedMs = [ownOffsetMs, ...peerOffsetsMs.map((ms) => ms + delayMs)].toSorted((a, b) => a - b)[
      votes - 1
    ]!
    const { earliestOffsetMs, latestOffsetMs } = this.#time
    this.#time = {
      earliestOffsetMs: this.#isConfirmedByPeers
        ? clampBetween(earliestOffsetMs, reachedMs, notPassedMs)
        : reachedMs,
      latestOffsetMs: this.#isConfirmedByPeers
        ? clampBetween(latestOffsetMs, reachedMs, notPassedMs)
        : notPassedMs,
      isAlone: false,
    }
    this.#isConfirmedByPeers = true
    this.#jump = null
  }

  /**
   * Accepts a jump of the local clock after a delay. Further jumps in the same direction don't restart the delay, or else it
   * might never end on a laptop that often sleeps.
   */
  #updateFromOwnClock({ monoMs, ownOffsetMs }: ClockSamples): void {
    const { skewMsMax, jumpDelayMs } = this.#config
    const { earliestOffsetMs: knownMs, latestOffsetMs } = this.#time
    if (ownOffsetMs - knownMs <= skewMsMax && latestOffsetMs - ownOffsetMs <= skewMsMax)
      return this.#acceptOwnClock(ownOffsetMs)
    const isForward = (offsetMs: number): boolean => offsetMs > knownMs + skewMsMax
    const earlier = this.#jump
    const jump =
      earlier !== null && isForward(earlier.offsetMs) === isForward(ownOffsetMs)
        ? { ...earlier, offsetMs: clampBetween(ownOffsetMs, knownMs, earlier.offsetMs) }
        : { offsetMs: ownOffsetMs, sinceMonoMs: monoMs }
    this.#jump = jump
    this.#time = { ...this.#time, isAlone: true }
    if (monoMs - jump.sinceMonoMs < jumpDelayMs) return
    this.#isConfirmedByPeers = false
    this.#acceptOwnClock(jump.offsetMs)
  }

  #acceptOwnClock(offsetMs: number): void {
    this.#time = singleNodeTime(offsetMs)
    this.#jump = null
  }
}

function singleNodeTime(offsetMs: number): TimeRange {
  return { earliestOffsetMs: offsetMs, latestOffsetMs: offsetMs, isAlone: true }
}

/** Limits `value` to the range between two bounds, which may come in either order. */
function clampBetween(value: number, one: number, other: number): number {
  return Math.min(Math.max(value, Math.min(one, other)), Math.max(one, other))
}
