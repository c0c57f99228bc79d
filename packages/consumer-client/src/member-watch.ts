/**
 * Rejects a consumer's second handler of a topic. Warns of a run or subscription that shares its topic with another consumer's
 * handler, gets no partition, or has too few partitions for its `concurrency`.
 *
 * Invariant: it sets no timer and sends no request, and looks at the member when that takes a step anyway.
 */
import { getOrInsert } from '@millrace/base'
import { ConfigError } from '@millrace/client'
import type { ClientOptions, Cluster } from '@millrace/client'
import type { Route } from '@millrace/handlers'
import type { MemberDriver, MemberObserver } from '@millrace/reader'

export interface MemberWatchOptions {
  readonly cluster: Cluster
  readonly clientOptions: ClientOptions
  readonly group: string
  /** The consumer's method that the application has called. */
  readonly method: string
  /** Null for `subscribe`. */
  readonly route: Route | null
  /** The application's own value, without any default. */
  readonly concurrency?: number | undefined
  /** Whether the application subscribes to a topic. The group's retry topics don't count. */
  readonly includesTopic: (topic: string) => boolean
}

/** A rolling deploy may leave a new member without partitions for a while, but it changes the group more often than this. */
const IDLE_WARN_AFTER_MS = 60_000
const CHECK_INTERVAL_MS = 5000
const NAMED_TOPICS_MAX = 3
const METHODS_WITH_ORDER = ['run', 'runBatches', 'transform']

/** The watches of each process, which may be a simulated one. */
const watchesByProcess = new WeakMap<object, Set<MemberWatch>>()

export class MemberWatch implements MemberObserver {
  readonly #options: MemberWatchOptions
  readonly #watches: Set<MemberWatch>
  /** The named topics, and those that a pattern has brought. */
  readonly #topics = new Set<string>()
  #member: MemberDriver | null = null
  #checkAtMs = 0
  /** Since when the member has had no partition, and in which generation; null while it has one or waits for something. */
  #idle: { readonly sinceMs: number; readonly generationId: number } | null = null

  constructor(options: MemberWatchOptions) {
    this.#options = options
    this.#watches = getOrInsert(watchesByProcess, options.clientOptions.sharing!.process, () => new Set())
  }

  /**
   * @param member null for a run that has only just been started
   * @throws ConfigError if another handler of the consumer has one of the topics
   */
  onJoin(member: MemberDriver | null): void {
    this.#member = member
    this.#topics.clear()
    const named = this.#options.route?.topics ?? member!.options.subscription.topics
    for (const topic of [...named, ...[...this.#watches].flatMap((other) => [...other.#topics])]) {
      const conflict = this.onTopic(topic)
      if (conflict !== null) throw conflict
    }
    this.#watches.add(this)
  }

  onTopic(topic: string): ConfigError | null {
    const own = this.#options
    if (this.#topics.has(topic) || !own.includesTopic(topic)) return null
    for (const other of this.#watches) {
      if (!this.#splitsWith(other, topic)) continue
      const text = `reads ${topic} twice, with ${other.#options.method} and with ${own.method}, so each message goes to only one of the two. To handle every message in both, give each a Consumer with a group of its own. To handle more at once, set concurrency`
      if (own.cluster === other.#options.cluster) return new ConfigError(`this consumer ${text}`)
      this.#warn(`shared:${topic}`, `this process ${text}`)
    }
    this.#topics.add(topic)
    return null
  }

  onSteadyStep(nowMs: number): void {
    const member = this.#member
    if (member === null || nowMs < this.#checkAtMs) return
    this.#checkAtMs = nowMs + CHECK_INTERVAL_MS
    const { cluster, includesTopic, route } = this.#options
    const topics = new Set([
      ...(route ?? member.options.subscription).topics,
      ...member.lookedUpTopics.filter(includesTopic),
    ])
    for (const topic of this.#topics) if (!topics.has(topic)) this.#topics.delete(topic)
    const counts = [...topics].map((topic) => cluster.metadata.topic(topic)?.partitions.length ?? 0)
    const total = counts.reduce((sum, count) => sum + count, 0)
    const isMissing = total === 0 || counts.includes(0)
    const names = topics.size > NAMED_TOPICS_MAX ? `${topics.size} topics` : [...topics].join(', ')
    const partitions = `the ${total === 1 ? 'only partition' : `${total} partitions`} of ${names}`
    if (!isMissing) this.#checkConcurrency(total, partitions)
    const { isJoined, identity, waits } = member.status()
    const { generationId } = identity
    if (isMissing || !isJoined || waits.length > 0 || !this.#isIdle(member)) this.#idle = null
    else if (this.#idle?.generationId !== generationId) this.#idle = { sinceMs: nowMs, generationId }
    else if (nowMs - this.#idle.sinceMs >= IDLE_WARN_AFTER_MS)
      this.#warn(
        `idle:${partitions}`,
        `this member has had no partition for a minute, because other members have ${partitions}. Unless it is a standby, add partitions, or use consumer.work, whose workers share them. A service that needs every message needs a group of its own`,
      )
  }

  onClose(): void {
    this.#watches.delete(this)
  }

  #splitsWith(other: MemberWatch, topic: string): boolean {
    const [own, theirs] = [this.#options, other.#options]
    const isSameGroup =
      own.group === theirs.group &&
      String(own.clientOptions.bootstrap) === String(theirs.clientOptions.bootstrap)
    if (other === this || !isSameGroup || !theirs.includesTopic(topic)) return false
    if (other.#member?.options.work.isLeft?.() === true) return false
    const [handler, otherHandler] = [own.route?.handler, theirs.route?.handler]
    // An application scales by running the same code in several consumers, which makes a new closure for each.
    const isScaling =
      own.cluster === theirs.cluster
        ? typeof handler === 'function' && handler === otherHandler
        : sourceOf(handler) === sourceOf(otherHandler)
    return !isScaling || own.method !== theirs.method
  }

  #checkConcurrency(total: number, partitions: string): void {
    const { route, method, concurrency = 1 } = this.#options
    if (route === null) return
    const { order, aheadMax } = route.settings
    const limit = total * (order === 'partition' ? 1 : aheadMax)
    if (concurrency <= limit) return
    const remedy =
      order !== 'partition'
        ? 'Raise aheadMax'
        : METHODS_WITH_ORDER.includes(method)
          ? "A partition's messages run one after another, unless you set order: 'key' or 'none'. Or add partitions"
          : 'Add partitions, or lower concurrency'
    this.#warn(
      `concurrency:${partitions}`,
      `${method} has concurrency: ${concurrency}, but can use only ${limit} with ${partitions}. ${remedy}`,
    )
  }

  #isIdle({ options: { work, subscribe } }: MemberDriver): boolean {
    // A loop with `onAssigned` may use its group to elect a leader.
    if (this.#options.route === null && subscribe.onAssigned !== undefined) return false
    for (const { topic } of work.held.values()) if (this.#options.includesTopic(topic)) return false
    return true
  }

  #warn(cause: string, text: string): void {
    const { cluster, group } = this.#options
    cluster.warnings.warn(`member:${cause}`, `group ${group}: ${text}`, { group })
  }
}

/** All bound functions have the same text, so only their names tell them apart. */
function sourceOf(handler: unknown): string {
  const text = String(handler)
  return typeof handler === 'function' && text.includes('[native code]') ? handler.name : text
}
