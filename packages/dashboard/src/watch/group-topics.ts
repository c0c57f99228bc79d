/** Recognises a group's internal topics: its retry, dead-letter, redrive, control and changelog topics. Pure. */
import {
  storeOfTopic,
  changelogTopicOf,
  queueControlTopic,
  retryGroup,
  targetOfScheduleTopic,
} from '@millrace/base'
import { deadLetterTopic, redrivenTopic } from '@millrace/consumer-client'
import { parseJobRetryTopic, parseRetryTopic } from '@millrace/operations/lag'
import type { TopicOwner } from '../shared/cluster-view.ts'

/**
 * Finds the group that owns each topic, by the topic's name. To rule out unrelated topics with similar names, the group must
 * exist, and a changelog topic counts only if the group also has a checkpoint topic.
 */
export function topicOwners(
  topics: Iterable<string>,
  groups: readonly { readonly group: string; readonly type?: string }[],
): Map<string, TopicOwner> {
  const types = new Map(groups.map(({ group, type }) => [group, type]))
  const owners = new Map<string, TopicOwner>()
  const all = new Set(topics)
  for (const topic of all) {
    const owner = queueOwnerOf(topic, (group) => types.get(group) === 'share') ?? ownerOf(topic)
    if (owner === null || !types.has(owner.group)) continue
    if (owner.role === 'retry' && types.get(owner.group) === 'share')
      owners.set(topic, { ...owner, reader: retryGroup(owner.group) })
    else if (owner.role !== 'store' || all.has(changelogTopicOf(owner.group, '_checkpoint')))
      owners.set(topic, owner)
  }
  return owners
}

function queueOwnerOf(topic: string, isShareGroup: (group: string) => boolean): TopicOwner | null {
  const target = targetOfScheduleTopic(topic)
  const queue = parseJobRetryTopic(target ?? topic, isShareGroup)
  if (queue !== null)
    return { group: queue.group, role: target === null ? 'job-retries' : 'job-schedule', delayMs: 0 }
  const group = topic.slice(topic.indexOf('.') + 1, topic.lastIndexOf('.'))
  return topic === queueControlTopic(group) && isShareGroup(group)
    ? { group, role: 'control', delayMs: 0 }
    : null
}

function ownerOf(topic: string): TopicOwner | null {
  const [first, last] = [topic.indexOf('.'), topic.lastIndexOf('.')]
  const rest = topic.slice(first + 1)
  if (topic === deadLetterTopic(rest)) return { group: rest, role: 'dead-letters', delayMs: 0 }
  const group = topic.slice(first + 1, last)
  if (storeOfTopic(group, topic) !== null) return { group, role: 'store', delayMs: 0 }
  if (topic === redrivenTopic(group)) return { group, role: 'redriven', delayMs: 0 }
  const retry = parseRetryTopic(topic)
  return retry && { ...retry, role: 'retry' }
}
