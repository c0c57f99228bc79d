/**
 * What a member with `from: 'end'` found when it started: each named topic's partition count, and how many topics matched its
 * pattern. Whatever was created later must be read from its beginning, but a member that starts later can't tell that it is new.
 * So members leave this summary in their commit metadata. In the consumer protocol they also append it to their member id, because
 * a group that waits for its only topic has nothing to commit.
 *
 * The text is a list of entries with `~` between them. An entry is `NAME_HASH.ID_HASH.COUNT`, and `ID_HASH` may be empty.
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

/** This member's summary. */
export class OwnTopicSummary {
  readonly #states: ReadonlyMap<string, TopicState>
  /** The entries for the pattern and the missing topics. */
  readonly #awaited: readonly string[]
  readonly #existing: readonly string[]

  /** @param states the topics as the member's first metadata refresh found them */
  constructor({ topics, pattern }: MemberConfig, states: ReadonlyMap<string, TopicState>) {
    this.#states = states
    const exists = (topic: string): boolean => (states.get(topic)?.partitionCount ?? 0) > 0
    const named = new Set(topics)
    const matching = [...states.keys()].filter(
      (topic) => !named.has(topic) && exists(topic) && pattern?.(topic),
    )
    const ofPattern =
      pattern?.source === undefined ? [] : [`${patternHash(pattern.source)}..${matching.length}`]
    const missing = topics.filter((topic) => !exists(topic))
    this.#awaited = [...ofPattern, ...missing.map((topic) => this.#entryOf(topic))].slice(0, ENTRIES_MAX)
    this.#existing = [...topics.filter(exists), ...matching]
  }

  appendTo(memberId: string): string {
    const existing = this.#existing.slice(0, ENTRIES_MAX / 2).map((topic) => this.#entryOf(topic))
    return [memberId, ...[...this.#awaited, ...existing].slice(0, ENTRIES_MAX)].join(SEPARATOR)
  }

  /** The text to commit with an offset of this topic. */
  forCommit(topic: string): string {
    return [...new Set([this.#entryOf(topic), ...this.#awaited])].join(SEPARATOR)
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

  /** Whether a member started before the partition was created, or before its topic was created again. */
  isNewPartition({ topic, partition }: TopicPartition, topicId: Uuid): boolean {
    const current = idHashOf(topicId)
    const isNewFor = ({ idHash, count }: Entry): boolean =>
      partition >= count || (idHash !== current && idHash !== '' && current !== '')
    return this.#entries.get(topicHash(topic))?.some(isNewFor) === true
  }

  /**
   * Whether a matching topic without offsets is new. It is if the group has offsets for as many matching topics as a member with
   * the same pattern found at its start.
   */
  isNewMatch(source: string, topicsWithOffsets: number): boolean {
    return this.#entries.get(patternHash(source))?.some(({ count }) => count <= topicsWithOffsets) === true
  }
}

function idHashOf(topicId: Uuid): string {
  return topicId === ZERO_UUID ? '' : topicHash(topicId)
}

/** No topic name contains a slash, so the hashed text is never a topic's name. */
function patternHash(source: string): string {
  return topicHash(`/${source}`)
}
