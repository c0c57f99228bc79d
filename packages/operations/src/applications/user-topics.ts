/** Tells the topics that hold users' own records from those that brokers and clients maintain for them. Pure. */
import { changelogTopicOf } from '@millrace/base'
import { claimsOf, fitsGroup } from './topic-kinds.ts'

interface NamedTopic {
  readonly name: string
  readonly isInternal: boolean
}

/** Also treats `_schemas` as internal, although brokers don't, because deleting it by mistake would lose every schema. */
export function isInternalTopic({ name, isInternal }: NamedTopic): boolean {
  return isInternal || name === '_schemas'
}

/** Leaves out internal topics, and topics of every `TopicKind`. Those hold state, or copies of records that are counted elsewhere. */
export function userTopics<Topic extends NamedTopic>(
  topics: readonly Topic[],
  groups: readonly { readonly group: string; readonly type?: string }[],
): Topic[] {
  const types = new Map(groups.map(({ group, type = '' }) => [group, type]))
  const names = new Set(topics.map(({ name }) => name))
  const evidenceOf = (group: string) => ({
    type: types.get(group) ?? null,
    hasState: names.has(changelogTopicOf(group, '_checkpoint')),
  })
  return topics.filter(
    (topic) =>
      !isInternalTopic(topic) &&
      !claimsOf(topic.name).some((claim) => fitsGroup(claim, evidenceOf(claim.group))),
  )
}
