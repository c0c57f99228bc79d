/**
 * Schedules the election of preferred replicas: periodically while this node is the active controller, and again soon
 * if one round did not cover all partitions.
 *
 * Owns: one timer.
 * Must not know: what is decided.
 */
import type { ConfigOf, Env, TimerId } from '@millrace/base'
import type { leaderBalanceArea } from '../config/cluster-keys.ts'

export type LeaderBalanceConfig = ConfigOf<typeof leaderBalanceArea>

/** Pause between rounds, so that clients find the new leaders before more partitions move. */
const NEXT_PART_MS = 1000

export class LeaderBalancer {
  readonly #env: Pick<Env, 'timers'>
  readonly #config: LeaderBalanceConfig
  readonly #balance: (imbalancePercentage: number) => Promise<boolean>
  #timer: TimerId | null = null
  /** Incremented by each start and stop, so that a round from an earlier term does not rearm the timer. */
  #term = 0

  /** @param balance runs one round of elections; resolves to whether another round should follow soon */
  constructor(
    env: Pick<Env, 'timers'>,
    config: LeaderBalanceConfig,
    balance: (imbalancePercentage: number) => Promise<boolean>,
  ) {
    this.#env = env
    this.#config = config
    this.#balance = balance
  }

  start(): void {
    this.stop()
    if (this.#config.isEnabled) this.#arm(this.#config.intervalMs)
  }

  stop(): void {
    this.#term += 1
    if (this.#timer !== null) this.#env.timers.cancel(this.#timer)
    this.#timer = null
  }

  #arm(delayMs: number): void {
    const term = this.#term
    this.#timer = this.#env.timers.after(delayMs, () => {
      this.#timer = null
      void this.#balance(this.#config.imbalancePercentage).then((hasMore) => {
        if (this.#term === term) this.#arm(hasMore ? NEXT_PART_MS : this.#config.intervalMs)
      })
    })
  }
}
