/**
 * Keeps the topics of a member's pattern up to date. The work is done in the member's heartbeats, a slice at a time.
 *
 * The matches are stored once for the group, and each member gets only those that it may describe. In Kafka, the
 * permissions of whichever member asked last apply to all.
 */
import type { TopicAccess } from '../message.ts'
import { TopicPattern } from '../pattern/topic-pattern.ts'
import type { ConsumerGroup } from './consumer-group.ts'
import type { Context, GroupChange } from './group-change.ts'

export interface Matched {
  /** False while topics remain to be looked at. */
  readonly isComplete: boolean
  readonly permittedMatches: readonly string[] | null
  /** Saves the next heartbeat the work. Call it once the change is written. */
  remember(group: ConsumerGroup): void
}

interface Subscriber {
  readonly memberId: string
  readonly source: string
  readonly access: TopicAccess | undefined
}

/** @throws PatternError */
export function matchPattern(
  { live, topics }: Context,
  change: GroupChange,
  { memberId, source, access }: Subscriber,
): Matched {
  const group = live.consumers.get(change.base.groupId)
  const pattern = group?.pattern(source) ?? new TopicPattern(source)
  const found = pattern.match(topics)
  if (found !== null) change.setMatches(source, found)
  const matches = change.matches(source) ?? []
  const accessKey = access?.key ?? ''
  const member = change.member(memberId)
  const checked = group?.members.get(memberId)?.permittedFor
  const isChecked =
    member?.subscribedTopicRegex === source && checked?.matches === matches && checked.accessKey === accessKey
  return {
    isComplete: found !== null,
    permittedMatches: isChecked ? member.permittedMatches : permittedOf(matches, access),
    remember: (written) => {
      written.keepPattern(source, pattern)
      written.members.get(memberId)!.permittedFor = { matches, accessKey }
    },
  }
}

function permittedOf(matches: readonly string[], access: TopicAccess | undefined): readonly string[] | null {
  const permitted = access === undefined ? matches : matches.filter((topic) => access.mayDescribe(topic))
  return permitted.length === matches.length ? null : permitted
}
