/**
 * Tells which application each topic and group belongs to, from the lists of topics and groups alone. An application has the name
 * of its group. Pure.
 *
 * Invariant: what an application has left behind has no owner, so that a list never hides it.
 */
import { changelogTopicOf, retryGroup, targetOfScheduleTopic } from '@millrace/base'
import { claimsOf, fitsGroup, type TopicClaim, type TopicKind } from './topic-kinds.ts'

export interface Owner<Kind> {
  readonly application: string
  readonly kind: Kind
}

type Groups = readonly { readonly group: string; readonly type?: string }[]

interface NamedTopic {
  readonly name: string
  readonly isInternal: boolean
}

/** What the lists of a cluster's topics and groups say about a topic. */
export class ApplicationIndex {
  readonly topics: ReadonlySet<string>
  /** By group, as in `listGroups`. */
  readonly types: ReadonlyMap<string, string>

  constructor(topics: Iterable<string>, groups: Groups) {
    this.topics = new Set(topics)
    this.types = new Map(groups.map(({ group, type = '' }) => [group, type]))
  }

  /** The claims that fit their group. A changelog topic or a scheduler's topic fits even if its group is gone. */
  claimsOf(topic: string): TopicClaim[] {
    return claimsOf(topic).filter((claim) =>
      fitsGroup(claim, {
        type: this.types.get(claim.group) ?? null,
        hasState: this.topics.has(changelogTopicOf(claim.group, '_checkpoint')),
      }),
    )
  }
}

/** Also treats `_schemas` as internal, although brokers don't, because deleting it by mistake would lose every schema. */
export function isInternalTopic({ name, isInternal }: NamedTopic): boolean {
  return isInternal || name === '_schemas'
}

/** Leaves out internal topics, and topics of every `TopicKind`. Those hold state, or copies of records that are counted elsewhere. */
export function userTopics<Topic extends NamedTopic>(topics: readonly Topic[], groups: Groups): Topic[] {
  const index = new ApplicationIndex(
    topics.map(({ name }) => name),
    groups,
  )
  return topics.filter((topic) => !isInternalTopic(topic) && index.claimsOf(topic.name).length === 0)
}

/** A scheduler needs no group, but its target topic. One that holds a queue's retries belongs to that queue. */
export function findTopicOwners(topics: readonly string[], groups: Groups): Map<string, Owner<TopicKind>> {
  const index = new ApplicationIndex(topics, groups)
  const ownerOf = (topic: string): Owner<TopicKind> | null => {
    for (const { group, kind } of index.claimsOf(topic)) {
      const target = targetOfScheduleTopic(group)
      if (target === null) {
        if (index.types.has(group)) return { application: group, kind }
      } else if (index.topics.has(target)) {
        const holdsRetries = claimsOf(target).some((each) => each.kind === 'job-retries')
        const application = holdsRetries ? queueOf(target, index.types) : group
        if (application !== undefined) return { application, kind }
      }
    }
    return null
  }
  const owners = new Map<string, Owner<TopicKind>>()
  for (const topic of topics) {
    const owner = ownerOf(topic)
    if (owner !== null) owners.set(topic, owner)
  }
  return owners
}

/** Only a queue has further groups: one that reads its retry topics, and the schedulers of its job retries. */
export function findGroupOwners(groups: Groups): Map<string, Owner<'retry' | 'scheduler'>> {
  const { types } = new ApplicationIndex([], groups)
  const owners = new Map<string, Owner<'retry' | 'scheduler'>>()
  for (const { group, type } of groups) {
    if (type === 'share') {
      const readerType = types.get(retryGroup(group)) ?? 'share'
      if (readerType !== 'share') owners.set(retryGroup(group), { application: group, kind: 'retry' })
    }
    const application = queueOf(targetOfScheduleTopic(group) ?? '', types)
    if (application !== undefined) owners.set(group, { application, kind: 'scheduler' })
  }
  return owners
}

/** The existing share group whose job retries the topic holds. */
function queueOf(topic: string, types: ReadonlyMap<string, string>): string | undefined {
  return claimsOf(topic).find(({ kind, group }) => kind === 'job-retries' && types.get(group) === 'share')
    ?.group
}
