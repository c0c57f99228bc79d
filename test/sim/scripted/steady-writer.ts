/**
 * Sends a record to partition 0 every few milliseconds with a default producer, without waiting for earlier sends. It
 * measures the longest time without an acknowledgement.
 */
import { Producer } from '@millrace/producer-client'
import type { SimNode } from '@millrace/sim'
import type { SimCluster } from '../cluster/sim-cluster.ts'

/** Scenarios strike soon after `waitForNext`, and a write should be under way then. Later, fewer writes show a stall as well. */
const BUSY_MS = 1000
const BUSY_PAUSE_MS = 5
const CALM_PAUSE_MS = 25
const WAIT_MS = 60_000

export class SteadyWriter {
  readonly #cluster: SimCluster
  readonly #machine: SimNode
  readonly #topic: string
  readonly #busyMs: number
  /** The errors of failed sends. */
  readonly errors: string[] = []
  #producer: Producer | null = null
  #next = 0
  #newest = -1
  #acknowledgedAtMs: number
  #longestSilenceMs = 0
  #busyUntilMs = 0

  /** @param busyMs how long it writes at full rate after each `waitForNext` */
  constructor(cluster: SimCluster, topic: string, busyMs = BUSY_MS) {
    const { world, bootstrap } = cluster
    this.#cluster = cluster
    this.#topic = topic
    this.#busyMs = busyMs
    this.#acknowledgedAtMs = world.nowMs
    this.#machine = world.addNode('writer')
    this.#machine.start((env) => {
      this.#producer = new Producer({ bootstrap, env, lingerMs: 0 })
      this.#sendLater()
    })
  }

  /** Longest time without an acknowledgement since the last call. */
  takeLongestSilenceMs(): number {
    const longestMs = Math.max(this.#longestSilenceMs, this.#cluster.world.nowMs - this.#acknowledgedAtMs)
    this.#longestSilenceMs = 0
    return longestMs
  }

  /** Waits until a record that is sent from now on is acknowledged. @throws Violation of kind `stuck` */
  waitForNext(): void {
    const from = this.#next
    this.#cluster.world.runUntil(() => this.#newest >= from, WAIT_MS, 'an acknowledged record')
    this.#busyUntilMs = this.#cluster.world.nowMs + this.#busyMs
  }

  #sendLater(): void {
    const isBusy = this.#cluster.world.nowMs < this.#busyUntilMs
    this.#machine.env.timers.after(isBusy ? BUSY_PAUSE_MS : CALM_PAUSE_MS, () => {
      this.#send()
      this.#sendLater()
    })
  }

  #send(): void {
    const value = this.#next++
    this.#producer!.send(this.#topic, { value: String(value), partition: 0 }).then(
      () => this.#onAcknowledged(value),
      (error: unknown) => this.errors.push(String(error)),
    )
  }

  #onAcknowledged(value: number): void {
    const { nowMs } = this.#cluster.world
    this.#newest = Math.max(this.#newest, value)
    this.#longestSilenceMs = Math.max(this.#longestSilenceMs, nowMs - this.#acknowledgedAtMs)
    this.#acknowledgedAtMs = nowMs
  }
}
