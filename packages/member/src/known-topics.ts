/**
 * What a member with `from: 'latest'` found when it started: each named topic's partition count, and which topics matched its
 * pattern. Whatever was created later must be read from its beginning, but a member that starts later can't tell that it is new.
 * So members leave this summary in their commit metadata. In the consumer protocol they also append it to their member id, because
 * a group that waits for its only topic has nothing to commit.
 *
 * The text is a list of entries with `~` between them. An entry is `NAME_HASH.ID_HASH.COUNT`, and `ID_HASH` may be empty. A
 * pattern's entry counts the matching topics, and has a Bloom filter of their names in place of `ID_HASH`.
 */
import { getOrInsert, ZERO_UUID } from '@millrace/base'
import type { TopicPartition, Uuid } from '@millrace/base'
import { topicHash } from '@millrace/protocol'
import type { MemberConfig } from './config.ts'
import type { TopicState } from './event.ts'

interface Entry {
  readonly idHash: string
  readonly count: number
}

const SEPARATOR = '~'
const ENTRY = /^(\w+)\.(\w*)\.(\d{1,9})$/
/** Keeps member ids and commit metadata short. Missing topics are listed first. */
const ENTRIES_MAX = 8
const FILTER = /^[\da-f]{1,64}$/
const FILTER_BITS = 251
const FILTER_HASHES = 6
/** With more topics than this, the filter takes over one in a thousand new topics for a known one. */
const FILTER_TOPICS_MAX = 16

/** This member's summary. */
export class OwnTopicSummary {
  readonly #states: ReadonlyMap<string, TopicState>
  /** Includes existing topics, because deleting a topic also deletes the commits that carry its own entry. */
  readonly #entries: readonly string[]

  /** @param states the topics as the member's first metadata refresh found them */
  constructor({ topics, pattern }: MemberConfig, states: ReadonlyMap<string, TopicState>) {
    this.#states = states
    const exists = (topic: string): boolean => (states.get(topic)?.partitionCount ?? 0) > 0
    const named = new Set(topics)
    const matching = [...states.keys()].filter((topic) => exists(topic) && pattern?.(topic))
    const filter = matching.reduce((bits, topic) => bits | filterBitsOf(topic), 0n).toString(16)
    const unnamed = matching.filter((topic) => !named.has(topic))
    const ofPattern =
      pattern?.source === undefined ? [] : [`${patternHash(pattern.source)}.${filter}.${unnamed.length}`]
    const missing = topics.filter((topic) => !exists(topic))
    const existing = [...topics.filter(exists), ...unnamed].slice(0, ENTRIES_MAX / 2)
    const ofTopics = [...missing, ...existing].map((topic) => this.#entryOf(topic))
    this.#entries = [...ofPattern, ...ofTopics].slice(0, ENTRIES_MAX)
  }

  appendTo(memberId: string): string {
    return [memberId, ...this.#entries].join(SEPARATOR)
  }

  /** The text to commit with an offset of this topic. */
  forCommit(topic: string): string {
    return [...new Set([this.#entryOf(topic), ...this.#entries])].join(SEPARATOR)
  }

  #entryOf(topic: string): string {
    const { topicId = ZERO_UUID, partitionCount = 0 } = this.#states.get(topic) ?? {}
    return `${topicHash(topic)}.${idHashOf(topicId)}.${partitionCount}`
  }
}

/** The summaries that the group's other members have left, including former members. */
export class GroupTopicSummaries {
  readonly #texts = new Set<string>()
  readonly #entries = new Map<string, Entry[]>()

  /** @param text a summary, or a member id. Anything that is not an entry is ignored. */
  add(text: string): void {
    for (const part of text.split(SEPARATOR)) {
      const [, nameHash, idHash, count] = ENTRY.exec(part) ?? []
      if (nameHash === undefined || this.#texts.has(part)) continue
      this.#texts.add(part)
      getOrInsert(this.#entries, nameHash, () => []).push({ idHash: idHash!, count: Number(count) })
    }
  }

  hasTopic(topic: string): boolean {
    return this.#entries.has(topicHash(topic))
  }

  /** Whether a member started before the partition was created, or before its topic was created again. */
  isNewPartition({ topic, partition }: TopicPartition, topicId: Uuid): boolean {
    const current = idHashOf(topicId)
    const isNewFor = ({ idHash, count }: Entry): boolean =>
      partition >= count || (idHash !== current && idHash !== '' && current !== '')
    return this.#entries.get(topicHash(topic))?.some(isNewFor) === true
  }

  /**
   * Whether a matching topic without offsets is new. It is if a member with the same pattern did not find it at its start. If that
   * member's filter is too full to tell, it is enough that the group has offsets for as many topics as the member found.
   */
  isNewMatch(source: string, topic: string, topicsWithOffsets: number): boolean {
    const bits = filterBitsOf(topic)
    const isNewFor = ({ idHash: filter, count }: Entry): boolean =>
      (FILTER.test(filter) && (BigInt(`0x${filter}`) & bits) !== bits) ||
      (count > FILTER_TOPICS_MAX && count <= topicsWithOffsets)
    return this.#entries.get(patternHash(source))?.some(isNewFor) === true
  }

  /** Whether a member with this pattern found so many topics that its filter may take a new topic for a known one. */
  hasFullFilter(source: string): boolean {
    return this.#entries.get(patternHash(source))?.some(({ count }) => count > FILTER_TOPICS_MAX) === true
  }
}

function filterBitsOf(topic: string): bigint {
  let bits = 0n
  for (let seed = 0; seed < FILTER_HASHES; seed++)
    bits |= 1n << BigInt(Number.parseInt(topicHash(`${seed} ${topic}`), 36) % FILTER_BITS)
  return bits
}

function idHashOf(topicId: Uuid): string {
  return topicId === ZERO_UUID ? '' : topicHash(topicId)
}

/** No topic name contains a slash, so the hashed text is never a topic's name. */
function patternHash(source: string): string {
  return topicHash(`/${source}`)
}
