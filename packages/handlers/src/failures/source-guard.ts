/**
 * Restricts the topics that a redrive with `to: 'source'` may write to. The source topic comes from a header that any writer of
 * the dead-letter topic can forge, while the redrive writes with its caller's permissions.
 *
 * Topics with committed offsets of the group are allowed, because brokers accept commits only from clients that may read the
 * topic. So are the topics from which a share group has fetched. Its start offsets alone prove nothing, because subscribing needs
 * only Describe. Member assignments can't be trusted, because brokers don't check them.
 */
import { BrokerError, listOffsetsOfGroup } from '@millrace/client'
import type { DeadLetter, HeldLetters, RedriveOptions } from './dead-letter-types.ts'
import type { DeadLetterOperation } from './dead-letter-operation.ts'
import { topicNameProblem } from './topic-names.ts'

/** The most rejected source topics to report. Each dead letter could name a different topic. */
const HELD_TOPICS_MAX = 10

export class SourceGuard {
  readonly #call: DeadLetterOperation
  readonly #options: RedriveOptions
  /** For a redrive to the group, the guard that a redrive to the source would have. */
  #ofOrigins: Promise<SourceGuard> | null = null
  /** Null if the redrive goes to the group's retry topic, which needs no check. */
  readonly #allowedTopics: ReadonlySet<string> | null
  /** Whether the caller was not allowed to see the group's offsets. */
  readonly #isGroupHidden: boolean
  readonly #heldTopics = new Set<string>()
  #firstHeld: DeadLetter | null = null
  #heldCount = 0

  private constructor(
    call: DeadLetterOperation,
    options: RedriveOptions,
    allowed: ReadonlySet<string> | null,
    isGroupHidden = false,
  ) {
    this.#call = call
    this.#options = options
    this.#allowedTopics = allowed
    this.#isGroupHidden = isGroupHidden
  }

  static async start(call: DeadLetterOperation, options: RedriveOptions): Promise<SourceGuard> {
    const { to, allowSources = [] } = options
    if (to !== 'source') return new SourceGuard(call, options, null)
    const { cluster } = call.host
    try {
      const offsets = await listOffsetsOfGroup(cluster, call.group, {
        signal: call.signal,
        isFetchedOnly: true,
        includeExpired: true,
      })
      return new SourceGuard(call, options, new Set([...allowSources, ...offsets.map(({ topic }) => topic)]))
    } catch (error) {
      // Without access to the group's offsets, allow only the topics in `allowSources`. `held` reports the reason.
      if (!(error instanceof BrokerError && error.code === 'GROUP_AUTHORIZATION_FAILED')) throw error
      return new SourceGuard(call, options, new Set(allowSources), true)
    }
  }

  /** Whether a redrive may take a dead letter's record from this topic. A forged header could otherwise hand the group any record. */
  readonly mayRead = async (topic: string): Promise<boolean> => {
    if (this.#allowedTopics !== null) return this.#allowedTopics.has(topic)
    this.#ofOrigins ??= SourceGuard.start(this.#call, { ...this.#options, to: 'source' })
    return (await this.#ofOrigins).mayRead(topic)
  }

  /** Returns whether the dead letter's source topic is allowed. A rejected dead letter is counted in `held`. */
  admit(deadLetter: DeadLetter): boolean {
    const { topic } = deadLetter.failure.origin
    if (this.#allowedTopics === null || this.#allowedTopics.has(topic)) return true
    this.#heldCount++
    this.#firstHeld ??= deadLetter
    if (this.#heldTopics.size < HELD_TOPICS_MAX && topicNameProblem(topic) === null)
      this.#heldTopics.add(topic)
    return false
  }

  get held(): HeldLetters | null {
    if (this.#firstHeld === null) return null
    const { partition, offset } = this.#firstHeld
    const { group, topic } = this.#call
    const [letters, topics] = [this.#heldCount, [...this.#heldTopics]]
    const which =
      letters === 1
        ? `1 dead letter stays in ${topic}, at ${partition}:${offset}. Its header names`
        : `${letters} dead letters stay in ${topic}, the first at ${partition}:${offset}. Their headers name`
    const named = topics.length === 0 ? 'no legal topic' : topics.join(', ')
    const more = topics.length === HELD_TOPICS_MAX ? ' and perhaps more' : ''
    const doubt = this.#isGroupHidden
      ? `This client needs describe on group ${group} to see which topics the group reads`
      : `Group ${group} has no committed offset there, so the header may be forged, or the offsets or the topic are gone`
    const text = `${which} ${named}${more} as the source. ${doubt}`
    return { letters, topics, first: { partition, offset }, text }
  }
}
