/**
 * Schedules the election of preferred replicas during one epoch of the active controller: periodically for all brokers,
 * and at once for a broker that is back in sync.
 *
 * Owns: its timers.
 * Must not know: how a decision is stored.
 */
import type { ConfigOf, Env, NodeId, TimerId } from '@millrace/base'
import {
  balanceLeaders,
  type DecidedChanges,
  type DecisionContext,
  ReturningBrokers,
} from '@millrace/controller'
import type { MetadataImage, MetadataRecord } from '@millrace/metadata'
import type { leaderBalanceArea } from '../config/cluster-keys.ts'

export type LeaderBalanceConfig = ConfigOf<typeof leaderBalanceArea>

interface LeaderBalancerOptions {
  readonly env: Pick<Env, 'timers' | 'clock'>
  readonly config: LeaderBalanceConfig
  /** Null once this node may no longer decide. */
  readonly context: () => Pick<DecisionContext, 'image' | 'config' | 'sessions'> | null
  readonly append: (elections: DecidedChanges) => void
}

/** Pause before a round, so that clients find the new leaders before more partitions move. */
const ROUND_MS = 1000

export class LeaderBalancer {
  readonly #options: LeaderBalancerOptions
  readonly #returning: ReturningBrokers
  /** The brokers that are getting their leaderships back. That takes several rounds if they have very many. */
  readonly #due = new Set<NodeId>()
  #checkTimer: TimerId
  #roundTimer: TimerId | null = null

  constructor(options: LeaderBalancerOptions, image: MetadataImage) {
    this.#options = options
    this.#returning = new ReturningBrokers(image)
    this.#checkTimer = this.#armCheck()
    this.#maybeArmRound()
  }

  /** @param image the one that the records were decided on */
  onRecords(records: readonly MetadataRecord[], image: MetadataImage): void {
    this.#returning.onRecords(records, image)
    this.#maybeArmRound()
  }

  stop(): void {
    const { timers } = this.#options.env
    timers.cancel(this.#checkTimer)
    if (this.#roundTimer !== null) timers.cancel(this.#roundTimer)
  }

  #armCheck(): TimerId {
    const { env, config, context } = this.#options
    return env.timers.after(config.intervalMs, () => {
      this.#checkTimer = this.#armCheck()
      for (const id of context()?.image.brokers.keys() ?? []) this.#due.add(id)
      if (this.#roundTimer === null) this.#runRound()
    })
  }

  #maybeArmRound(): void {
    if (this.#roundTimer !== null || (this.#due.size === 0 && this.#returning.isEmpty)) return
    this.#roundTimer = this.#options.env.timers.after(ROUND_MS, () => {
      this.#roundTimer = null
      this.#runRound()
    })
  }

  #runRound(): void {
    const { env, config, append } = this.#options
    const context = this.#options.context()
    if (context === null) return
    const { image, sessions } = context
    const nowMs = env.clock.monoMs()
    const returned = this.#returning.takeDue(image, sessions, nowMs)
    for (const id of returned) this.#due.add(id)
    if (this.#due.size === 0) return this.#maybeArmRound()
    const decision = balanceLeaders(context, config.imbalancePercentage, this.#due)
    const { records, response } = decision
    for (const id of returned)
      if (records.some((record) => record.type === 'PartitionChangeRecord' && record.leader === id))
        this.#returning.onReturned(image.brokers.get(id)!, nowMs)
    if (!response.isCutShort) this.#due.clear()
    this.#maybeArmRound()
    if (records.length > 0) append(decision)
  }
}
