/** Recognises the topics that `consumer.run` and redrives keep for a group. Pure. */
import { deadLetterTopic, redrivenTopic, retryTopic } from '@millrace/consumer-client'
import type { TopicOwner } from '../shared/cluster-view.ts'

/** By topic. Other programs use such names too, so a topic counts only if its group exists. */
export function topicOwners(
  topics: Iterable<string>,
  groups: readonly { readonly group: string }[],
): Map<string, TopicOwner> {
  const names = new Set(groups.map(({ group }) => group))
  const owners = new Map<string, TopicOwner>()
  for (const topic of topics) {
    const owner = ownerOf(topic)
    if (owner !== null && names.has(owner.group)) owners.set(topic, owner)
  }
  return owners
}

function ownerOf(topic: string): TopicOwner | null {
  const [first, last] = [topic.indexOf('.'), topic.lastIndexOf('.')]
  const rest = topic.slice(first + 1)
  if (topic === deadLetterTopic(rest)) return { group: rest, role: 'dead-letters', delayMs: 0 }
  const group = topic.slice(first + 1, last)
  if (topic === redrivenTopic(group)) return { group, role: 'redriven', delayMs: 0 }
  const delayMs = Number(topic.slice(last + 1))
  const isDelay = Number.isSafeInteger(delayMs) && delayMs >= 0
  return isDelay && topic === retryTopic(group, delayMs) ? { group, role: 'retry', delayMs } : null
}
